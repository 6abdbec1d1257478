package postgres

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"math/big"
	"regexp"
	"strings"
	"time"

	"github.com/weirstream/weir/sql/types"
)

// Microseconds of the units.
const (
	second = int64(time.Second / time.Microsecond)
	minute = 60 * second
	hour   = 60 * minute
	day    = 24 * hour
)

// maxDays bounds each part of an interval, so that sums of them cannot overflow. It is more than the range of timestamps.
const maxDays = 10_000 * 366

var errIntervalRange = errors.New("interval out of range")

// interval has three parts, because months and days differ in length.
type interval struct{ months, days, micros int64 }

func intervalOf(v types.Value) interval {
	b := []byte(v.(string))
	part := func(i int) int64 { return int64(binary.BigEndian.Uint64(b[8*i:])) }
	return interval{part(0), part(1), part(2)}
}

func (i interval) value() (types.Value, error) {
	if max(i.months, -i.months) > maxDays/30 || max(i.days, -i.days) > maxDays || max(i.micros, -i.micros) > maxDays*day {
		return nil, errIntervalRange
	}
	var b []byte
	for _, part := range []int64{i.months, i.days, i.micros} {
		b = binary.BigEndian.AppendUint64(b, uint64(part))
	}
	return string(b), nil
}

// span is the length by which intervals are compared.
func (i interval) span() int64 { return (i.months*30+i.days)*day + i.micros }

func (i interval) plus(j interval, sign int64) interval {
	return interval{i.months + sign*j.months, i.days + sign*j.days, i.micros + sign*j.micros}
}

// scaled applies f to each part. Fractions are carried into the smaller parts, with 30 days to a month.
func (i interval) scaled(f func(float64) float64) (types.Value, error) {
	toMicros := func(x float64) float64 { return math.RoundToEven(x*1e6) / 1e6 }
	months, ofMonth := math.Modf(f(float64(i.months)))
	days, ofDay := math.Modf(f(float64(i.days)))
	carried, rest := math.Modf(toMicros(ofMonth * 30))
	seconds := toMicros((ofDay + rest) * 86400)
	overflow := math.Trunc(seconds / 86400)
	micros := math.RoundToEven(f(float64(i.micros)) + (seconds-overflow*86400)*1e6)
	if !(math.Abs(months)+math.Abs(days)+math.Abs(micros) < 1<<62) { // or NaN
		return nil, errIntervalRange
	}
	return interval{int64(months), int64(days + carried + overflow), int64(micros)}.value()
}

func (i interval) String() string {
	var parts []string
	afterNegative := false
	sign := func(n int64) string {
		plus := afterNegative && n > 0
		afterNegative = n < 0
		if plus {
			return "+"
		} else if n < 0 {
			return "-"
		}
		return ""
	}
	for k, n := range []int64{i.months / 12, i.months % 12, i.days} {
		unit := []string{"year", "mon", "day"}[k]
		if n != 1 {
			unit += "s"
		}
		if n != 0 {
			parts = append(parts, fmt.Sprintf("%s%d %s", sign(n), max(n, -n), unit))
		}
	}
	if n := max(i.micros, -i.micros); n != 0 || parts == nil {
		parts = append(parts, fmt.Sprintf("%s%02d%s", sign(i.micros), n/hour, time.UnixMicro(n).UTC().Format(":04:05.999999")))
	}
	return strings.Join(parts, " ")
}

// unitSpellings has the other names of each unit of time. Those of three letters and more may also end with an s.
var unitSpellings = map[string]string{
	"y": "year", "yr": "year", "mon": "month", "w": "week", "d": "day", "h": "hour", "hr": "hour", "m": "minute", "min": "minute",
	"s": "second", "sec": "second", "ms": "millisecond", "msec": "millisecond", "us": "microsecond", "usec": "microsecond",
}

func unitOf(name string) string {
	name = strings.ToLower(name)
	if len(name) > 2 {
		name = strings.TrimSuffix(name, "s")
	}
	if unit, ok := unitSpellings[name]; ok {
		return unit
	}
	return name
}

var unitLengths = map[string]interval{
	"year": {months: 12}, "month": {months: 1}, "week": {days: 7}, "day": {days: 1}, "hour": {micros: hour}, "minute": {micros: minute},
	"second": {micros: second}, "millisecond": {micros: 1000}, "microsecond": {micros: 1},
}

var intervalPart = regexp.MustCompile(`^([+-]?)(?:(\d{1,15}(?:\.\d{1,6})?) *([a-zA-Z]+)|` +
	`(\d{1,8}):([0-5]\d)(?::([0-5]\d(?:\.\d{1,6})?))?)(?: +|$)`)

// parseInterval reads amounts with units, and a time: '1 day 2 hours', '-3 days 04:05:06'.
func parseInterval(s string) (sum interval, ok bool) {
	seen := map[string]bool{}
	for s != "" {
		m := intervalPart.FindStringSubmatch(s)
		if m == nil {
			return sum, false
		}
		amounts := map[string]string{unitOf(m[3]): m[2]}
		if m[2] == "" {
			amounts = map[string]string{"hour": m[4], "minute": m[5], "second": "0" + m[6]}
		}
		for unit, amount := range amounts {
			size, known := unitLengths[unit]
			n := numericOf(m[1]+amount).combine("*", numeric{digits: big.NewInt(max(size.micros, 1))}).trimmed()
			if !known || seen[unit] || n.scale > 0 || n.digits.CmpAbs(big.NewInt(maxDays*day)) > 0 {
				return sum, false
			}
			size.micros, seen[unit] = min(size.micros, 1), true
			sum = sum.plus(size, n.digits.Int64())
		}
		s = s[len(m[0]):]
	}
	return sum, len(seen) > 0
}

func defineTimeOperators() {
	for op, sign := range map[string]int64{"+": 1, "-": -1} {
		if op == "-" {
			timeOperators.define("- date date: int", func(a arguments) (types.Value, error) { return a.int(0) - a.int(1), nil })
			timeOperators.define("- timestamp timestamp: interval,- timestamptz timestamptz: interval", func(a arguments) (types.Value, error) {
				d := a.int(0) - a.int(1)
				return interval{days: d / day, micros: d % day}.value()
			})
		}
		timeOperators.define(op+" date int: date", func(a arguments) (types.Value, error) {
			return momentOf(a.wall(0).AddDate(0, 0, int(sign*a.int(1))), types.Date, a.zone)
		})
		shifts := op + " timestamp interval: timestamp," + op + " timestamptz interval: timestamptz"
		timeOperators.define(shifts, func(a arguments) (types.Value, error) {
			return shift(a.values[0], a.kinds[0], interval{}.plus(a.interval(1), sign), a.zone)
		})
		timeOperators.define(op+" interval interval: interval", func(a arguments) (types.Value, error) {
			return a.interval(0).plus(a.interval(1), sign).value()
		})
	}
	timeOperators.define("* interval float: interval", func(a arguments) (types.Value, error) {
		return a.interval(0).scaled(func(part float64) float64 { return part * a.float(1) })
	})
	timeOperators.define("/ interval float: interval", func(a arguments) (types.Value, error) {
		return a.interval(0).scaled(func(part float64) float64 { return part / a.float(1) })
	})

}

// shift adds the months and then the days to the local time, and the rest to the instant.
func shift(v types.Value, k types.Kind, by interval, zone *time.Location) (_ types.Value, err error) {
	if by.months != 0 {
		t := wallOf(v, k, zone)
		first := t.AddDate(0, int(by.months), 1-t.Day())
		if v, err = momentOf(first.AddDate(0, 0, min(t.Day(), types.DaysIn(first.Year(), int(first.Month())))-1), k, zone); err != nil {
			return nil, err
		}
	}
	if by.days != 0 {
		if v, err = momentOf(wallOf(v, k, zone).AddDate(0, 0, int(by.days)), k, zone); err != nil {
			return nil, err
		}
	}
	return momentOf(time.UnixMicro(v.(int64)+by.micros).UTC(), k, time.UTC)
}
