package web

import (
	"fmt"
	"math"
	"strings"
	"time"
)

// This file writes numbers for people: three digits and a unit, durations in two units at most.

func firstLine(s string) string {
	line, _, _ := strings.Cut(s, "\n")
	return line
}

// errorLine is the first line of an error. If that ends with a colon, it includes the last of the indented lines below it. A driver
// lists its attempts in that way, and the first may only say that the server has no TLS.
func errorLine(s string) string {
	line, rest, _ := strings.Cut(s, "\n")
	if !strings.HasSuffix(line, ":") {
		return line
	}
	last := ""
	for next := range strings.Lines(rest) {
		if last != "" && !strings.HasPrefix(next, "\t") {
			break
		}
		last = next
	}
	return strings.TrimSpace(line + " " + strings.TrimSpace(last))
}

func stateWords(s JobState) string { return strings.ToLower(strings.ReplaceAll(string(s), "_", " ")) }

func plural(n int, one string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %ss", n, one)
}

func isAre(n int) string {
	if n == 1 {
		return "is"
	}
	return "are"
}

func perSecond(n float64) string {
	unit := ""
	for _, u := range []string{"k", "M", "G"} {
		if n < 999.5 {
			break
		}
		n, unit = n/1000, u
	}
	if n >= 99.95 || n == 0 {
		return fmt.Sprintf("%.0f %s/s", n, unit)
	}
	return fmt.Sprintf("%.1f %s/s", n, unit)
}

// spanText writes milliseconds.
func spanText(ms int64) string {
	const year = 31_556_952_000 // on average
	if ms >= 2*year {           // a Duration ends at 292 years
		return fmt.Sprintf("%d years", ms/year)
	}
	d := time.Duration(ms) * time.Millisecond
	switch {
	case d < time.Second:
		return fmt.Sprintf("%d ms", ms)
	case d < 10*time.Second:
		return fmt.Sprintf("%.1f s", d.Seconds())
	}
	units := []struct {
		of   time.Duration
		name string
	}{{24 * time.Hour, "d"}, {time.Hour, "h"}, {time.Minute, "min"}, {time.Second, "s"}}
	for i, u := range units {
		if d < u.of {
			continue
		}
		text := fmt.Sprintf("%d %s", d/u.of, u.name)
		if i+1 < len(units) {
			if rest := d % u.of / units[i+1].of; rest > 0 {
				text += fmt.Sprintf(" %d %s", rest, units[i+1].name)
			}
		}
		return text
	}
	return "0 s"
}

// shortText writes seconds that may be far less than a millisecond.
func shortText(seconds float64) string {
	for i, unit := range []string{"ns", "µs", "ms"} {
		if n := seconds * math.Pow10(9-3*i); n < 999.5 {
			return fmt.Sprintf("%.3g %s", n, unit)
		}
	}
	return spanText(int64(seconds * 1000))
}
