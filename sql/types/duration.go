package types

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// durationUnits are those of Flink's options, longest first.
var durationUnits = []struct {
	names string
	unit  time.Duration
}{
	{"milliseconds millisecond millis milli ms", time.Millisecond},
	{"microseconds microsecond micros micro µs us", time.Microsecond},
	{"nanoseconds nanosecond nanos nano ns", time.Nanosecond},
	{"minutes minute min m", time.Minute},
	{"seconds second sec s", time.Second},
	{"hours hour h", time.Hour},
	{"days day d", 24 * time.Hour},
}

// ParseDuration reads a duration as Flink's options have it: 10 s, 5min, 1 h, 500 (milliseconds).
func ParseDuration(text string) (time.Duration, error) {
	s := strings.ToLower(strings.TrimSpace(text))
	digits := strings.TrimRight(s, "abcdefghijklmnopqrstuvwxyzµ ")
	unit := strings.TrimSpace(s[len(digits):])
	n, err := strconv.ParseInt(digits, 10, 64)
	if err != nil || n < 0 {
		return 0, errors.New("a duration is a number with its unit, such as '10 s' or '5 min'")
	}
	if unit == "" {
		return time.Duration(n) * time.Millisecond, nil
	}
	for _, u := range durationUnits {
		if slices.Contains(strings.Fields(u.names), unit) {
			if n > int64(1<<63-1)/int64(u.unit) {
				return 0, errors.New("that is too long")
			}
			return time.Duration(n) * u.unit, nil
		}
	}
	return 0, fmt.Errorf("%q is not a unit of time; write ms, s, min, h or d", unit)
}
