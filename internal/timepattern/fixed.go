package timepattern

import (
	"strings"
	"time"
)

// layout is a pattern such as yyyy-MM-dd HH:mm:ss.SSS, whose numbers are at fixed places. All dialects agree on such a text if its
// numbers are in range. A layout handles only those, and leaves the rest to the general code.
type layout struct {
	text    string // the literals, with zeros for the digits
	numbers []place
}

type place struct{ slot, from, to int }

// fixedRuns has the slots of the runs that a layout may have.
var fixedRuns = map[string]int{"yyyy": year, "MM": month, "dd": day, "HH": hour, "mm": minute, "ss": second, "SSS": nano}

// newLayout returns nil for other patterns.
func newLayout(fields []field) *layout {
	var l layout
	var seen [slots]bool
	for i, f := range fields {
		if f.letter == literal {
			// The general code may take a digit for part of a number, and skips runs of blanks.
			if f.text == "" || strings.ContainsAny(f.text, "0123456789") || i > 0 && fields[i-1].letter == literal {
				return nil
			}
			l.text += f.text
			continue
		}
		slot, ok := fixedRuns[strings.Repeat(string(f.letter), f.n)]
		if !ok || f.pad > 0 || seen[slot] {
			return nil
		}
		seen[slot] = true
		l.numbers = append(l.numbers, place{slot, len(l.text), len(l.text) + f.n})
		l.text += strings.Repeat("0", f.n)
	}
	return &l
}

func (l *layout) format(t time.Time) (string, bool) {
	var v [slots]int
	var m time.Month
	if v[year], m, v[day] = t.Date(); v[year] < 1 || v[year] > 9999 {
		return "", false
	}
	v[hour], v[minute], v[second] = t.Clock()
	v[month], v[nano] = int(m), t.Nanosecond()/1e6
	var room [32]byte
	b := append(room[:0], l.text...)
	for _, p := range l.numbers {
		for i, rest := p.to-1, uint(v[p.slot]); rest > 0; i, rest = i-1, rest/10 {
			b[i] = '0' + byte(rest%10)
		}
	}
	return string(b), true
}

func (l *layout) parse(text string, d Dialect) (time.Time, bool) {
	if n := len(l.text); d == SimpleDateFormat && len(text) > n && text[n]-'0' > 9 {
		text = text[:n] // this dialect ignores trailing text
	}
	if len(text) != len(l.text) {
		return time.Time{}, false
	}
	for i := range len(text) {
		if want := l.text[i]; text[i] != want && (want != '0' || text[i]-'0' > 9) {
			return time.Time{}, false
		}
	}
	v := [slots]int{year: 1970, month: 1, day: 1}
	for _, p := range l.numbers {
		n := 0
		for i := p.from; i < p.to; i++ {
			n = n*10 + int(text[i]-'0')
		}
		v[p.slot] = n
	}
	if v[month] < 1 || v[month] > 12 || v[day] < 1 || v[day] > 31 || v[hour] > 23 || v[minute] > 59 || v[second] > 59 {
		return time.Time{}, false
	}
	at := time.Date(v[year], time.Month(v[month]), v[day], v[hour], v[minute], v[second], v[nano]*1e6, time.UTC)
	return at, v[day] <= 28 || at.Day() == v[day]
}
