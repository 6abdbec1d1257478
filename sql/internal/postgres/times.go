package postgres

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"math/big"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/weirstream/weir/sql/types"
)

// epoch2000 is PostgreSQL's epoch, in microseconds since 1970.
const epoch2000 = 10957 * day

var (
	errFieldRange = errors.New("date/time field value out of range")
	errTimeRange  = errors.New("date or timestamp out of range: the years 1 to 9999 are supported")
)

// wallOf returns what a clock in zone shows at a date or timestamp, as a time in UTC.
func wallOf(v types.Value, k types.Kind, zone *time.Location) time.Time {
	n := v.(int64)
	switch k {
	case types.Date:
		n *= day
	case types.TimestampLtz:
		n += offsetAt(n, zone)
	}
	return time.UnixMicro(n).UTC()
}

func offsetAt(instant int64, zone *time.Location) int64 {
	_, seconds := time.UnixMicro(instant).In(zone).Zone()
	return int64(seconds) * second
}

// momentOf is the reverse of wallOf. A time that a zone repeats is the later one; one that it skips has the offset before the gap.
func momentOf(wall time.Time, k types.Kind, zone *time.Location) (types.Value, error) {
	if wall.Year() < 1 || wall.Year() > 9999 {
		return nil, errTimeRange
	}
	n, days := wall.UnixMicro(), types.Days(wall.Year(), int(wall.Month()), wall.Day())
	switch k {
	case types.Date:
		return days, nil
	case types.Time:
		return (n - days*day) * 1000, nil
	case types.TimestampLtz:
		if after := offsetAt(n+day, zone); offsetAt(n-after, zone) == after {
			return n - after, nil
		}
		return n - offsetAt(n-day, zone), nil
	}
	return n, nil
}

var momentSyntax = regexp.MustCompile(
	`^(\d{4})-(\d\d?)-(\d\d?)(?:[ T](\d\d?):(\d\d)(?::(\d\d)(?:\.(\d{1,6})0*)?)?)? ?(Z|UTC|([+-])(0\d|1[0-5])(?::?([0-5]\d))?)?$`)

// parseMoment reads ISO 8601. Only a timestamptz heeds an offset.
func parseMoment(s string, k types.Kind, zone *time.Location) (types.Value, error) {
	full := s
	if k == types.Time {
		full = "2000-01-01 " + s
	}
	m := momentSyntax.FindStringSubmatch(full)
	if m == nil || m[4] == "" && (k == types.Time || m[9] == "-") {
		return nil, invalid(s, k)
	}
	m[7] = (m[7] + "000000")[:6]
	var n [12]int
	for i := range n {
		n[i], _ = strconv.Atoi(m[i]) // what is left out is 0
	}
	if m[8] != "" {
		offset := (n[10]*60 + n[11]) * 60
		if m[9] == "-" {
			offset = -offset
		}
		zone = time.FixedZone("", offset)
	}
	return assemble([7]int(n[1:8]), k, zone)
}

// assemble takes the fields from the year to the microseconds.
func assemble(f [7]int, k types.Kind, zone *time.Location) (types.Value, error) {
	if f[1] < 1 || f[1] > 12 || f[2] < 1 || f[2] > types.DaysIn(f[0], f[1]) || f[3] > 23 || f[4] > 59 || f[5] > 59 {
		return nil, errFieldRange
	}
	return momentOf(time.Date(f[0], time.Month(f[1]), f[2], f[3], f[4], f[5], f[6]*1000, time.UTC), k, zone)
}

// zoneAbbreviations are the hours east of UTC of some abbreviations, as in PostgreSQL's default list. They have no summer time.
var zoneAbbreviations = map[string]int{
	"PST": -8, "PDT": -7, "MST": -7, "MDT": -6, "CST": -6, "CDT": -5, "EST": -5, "EDT": -4, "BST": 1, "CET": 1, "CEST": 2, "EET": 2, "EEST": 3,
	"JST": 9,
}

// namedZone refuses other abbreviations, and offsets: PostgreSQL has its own list of the first, and reverses the sign of the second.
func namedZone(name string) (*time.Location, error) {
	if strings.EqualFold(name, "UTC") || strings.EqualFold(name, "GMT") {
		return time.UTC, nil
	}
	if hours, ok := zoneAbbreviations[strings.ToUpper(name)]; ok {
		return time.FixedZone(name, hours*3600), nil
	}
	zone, err := time.LoadLocation(name)
	if err != nil || !strings.Contains(name, "/") {
		return nil, fmt.Errorf("time zone %.60q is not supported: write UTC, or a name such as Europe/Paris", name)
	}
	return zone, nil
}

func defineTimes() {
	functions.define("date_trunc text timestamptz: timestamptz,date_trunc text timestamp: timestamp", truncate)
	functions.define("date_trunc text timestamptz text: timestamptz", func(a arguments) (_ types.Value, err error) {
		if a.zone, err = keep(a, a.text(2), namedZone); err != nil {
			return nil, err
		}
		return truncate(a)
	})
	functions.define("timezone text timestamptz: timestamp,timezone text timestamp: timestamptz", func(a arguments) (types.Value, error) {
		zone, err := keep(a, a.text(0), namedZone)
		if err != nil {
			return nil, err
		}
		return momentOf(wallOf(a.values[1], a.kinds[1], zone), types.Timestamp+types.TimestampLtz-a.kinds[1], zone)
	})
	functions.define("extract text date: numeric,extract text timestamp: numeric,extract text timestamptz: numeric,"+
		"extract text interval: numeric,extract text time: numeric", extract)
	functions.define("date_part text timestamp: float,date_part text timestamptz: float,date_part text interval: float,"+
		"date_part text time: float",
		func(a arguments) (types.Value, error) {
			v, err := extract(a)
			if err != nil {
				return nil, err
			}
			return partAsFloat(a, v.(string))
		})
	functions.define("to_timestamp float: timestamptz", func(a arguments) (types.Value, error) {
		micros := math.RoundToEven((a.float(0) - float64(epoch2000/second)) * float64(second))
		if !(math.Abs(micros) < 1<<62) { // or NaN
			return nil, errTimeRange
		}
		return momentOf(time.UnixMicro(int64(micros)+epoch2000).UTC(), types.TimestampLtz, time.UTC)
	})
	functions.define("make_date int int int: date", func(a arguments) (types.Value, error) {
		return assemble([7]int{int(a.int(0)), int(a.int(1)), int(a.int(2))}, types.Date, a.zone)
	})
	const fields = " int int int int int float"
	functions.define("make_timestamp"+fields+": timestamp", func(a arguments) (types.Value, error) { return ofFields(a, types.Timestamp) })
	functions.define("make_timestamptz"+fields+": timestamptz,make_timestamptz"+fields+" text: timestamptz",
		func(a arguments) (types.Value, error) { return ofFields(a, types.TimestampLtz) })
	functions.define("date_bin interval timestamp timestamp: timestamp,date_bin interval timestamptz timestamptz: timestamptz", bin)
	functions.define("to_char timestamptz text: text,to_char timestamp text: text", toChar)
	functions.define("age timestamptz timestamptz: interval,age timestamp timestamp: interval", age)
	functions.define("to_date text text: date", func(a arguments) (types.Value, error) { return fromChar(a, types.Date) })
	functions.define("to_timestamp text text: timestamptz", func(a arguments) (types.Value, error) { return fromChar(a, types.TimestampLtz) })
}

// age subtracts two times field by field. A borrowed month has the days of the earlier time's month.
func age(a arguments) (types.Value, error) {
	late, early, sign := a.wall(0), a.wall(1), int64(1)
	if a.int(0) < a.int(1) {
		late, early, sign = early, late, -1
	}
	fields := func(t time.Time) interval {
		return interval{int64(12*t.Year() + int(t.Month())), int64(t.Day()), t.Sub(t.Truncate(24 * time.Hour)).Microseconds()}
	}
	d := fields(late).plus(fields(early), -1)
	if d.micros < 0 {
		d.days, d.micros = d.days-1, d.micros+day
	}
	if d.days < 0 {
		d.months, d.days = d.months-1, d.days+int64(time.Date(early.Year(), early.Month()+1, 0, 0, 0, 0, 0, time.UTC).Day())
	}
	return interval{}.plus(d, sign).value()
}

// ofFields is make_timestamp or make_timestamptz.
func ofFields(a arguments, k types.Kind) (_ types.Value, err error) {
	if len(a.values) > 6 {
		if a.zone, err = keep(a, a.text(6), namedZone); err != nil {
			return nil, err
		}
	}
	var f [7]int
	for i := range 5 {
		f[i] = int(a.int(i))
	}
	if s := a.float(5); f[3] < 0 || f[4] < 0 || s < 0 || s > 60 || math.IsNaN(s) {
		return nil, errFieldRange
	}
	f[6] = int(math.RoundToEven(a.float(5) * 1e6))
	return assemble(f, k, a.zone)
}

// partAsFloat rounds as date_part does, which adds the fraction of a second in floating point.
func partAsFloat(a arguments, exact string) (types.Value, error) {
	micros := numericOf(exact).digits.Int64()
	seconds, fraction := float64(micros/second), float64(micros%second)
	switch unit := unitOf(a.text(0)); {
	case unit == "second":
		return seconds + fraction/1e6, nil
	case unit == "millisecond":
		return seconds*1000 + fraction/1000, nil
	case unit == "epoch" && a.kinds[1] == intervalKind:
		i := a.interval(1)
		return float64(i.micros)/1e6 + float64(i.months/12*31557600) + float64(i.months%12*30*86400) + float64(i.days*86400), nil
	case unit == "epoch":
		return float64(micros) / 1e6, nil
	}
	return strconv.ParseFloat(exact, 64)
}

func bin(a arguments) (types.Value, error) {
	stride := a.interval(0)
	if stride.months != 0 || stride.span() <= 0 {
		return nil, errors.New("the stride of date_bin must be positive, and have no months or years")
	}
	n := stride.span()
	return momentOf(time.UnixMicro(a.int(1)-((a.int(1)-a.int(2))%n+n)%n).UTC(), a.kinds[1], time.UTC)
}

func unsupportedUnit(unit string, k types.Kind) error {
	return fmt.Errorf("unit %.40q is not supported for type %s", unit, nameOf(k))
}

func truncate(a arguments) (types.Value, error) {
	t, unit := a.wall(1), unitOf(a.text(0))
	if size := unitLengths[unit].micros; size > 0 { // the offset stays
		return a.int(1) - (t.UnixMicro()%size+size)%size, nil
	}
	year, month, date := t.Date()
	switch unit {
	case "day":
	case "week":
		date -= isoDay(t) - 1
	case "month":
		date = 1
	case "quarter":
		month, date = month-(month-1)%3, 1
	case "year":
		month, date = 1, 1
	case "decade":
		year, month, date = year-year%10, 1, 1
	case "century":
		year, month, date = year-(year-1)%100, 1, 1
	default:
		return nil, unsupportedUnit(a.text(0), a.kinds[1])
	}
	return momentOf(time.Date(year, month, date, 0, 0, 0, 0, time.UTC), a.kinds[1], a.zone)
}

func isoDay(t time.Time) int { return cmp.Or(int(t.Weekday()), 7) }

// fieldScale is the number of decimals of a field.
func fieldScale(unit string, k types.Kind) int {
	if k == types.Date {
		return 0
	}
	return map[string]int{"epoch": 6, "second": 6, "millisecond": 3}[unitOf(unit)]
}

func extract(a arguments) (types.Value, error) {
	unit, k := unitOf(a.text(0)), a.kinds[1]
	var n int64
	var ok bool
	switch {
	case k == intervalKind:
		n, ok = intervalField(a.interval(1), unit)
	case k == types.Time:
		n, ok = intervalField(interval{micros: a.int(1) / 1000}, unit)
		ok = ok && (unit == "epoch" || unitLengths[unit].micros > 0)
	case unit == "epoch" && k == types.Date:
		n, ok = a.int(1)*(day/second), true
	case unit == "epoch":
		n, ok = a.int(1), true
	case unitLengths[unit].micros > 0 && k != types.Date:
		n, ok = intervalField(interval{micros: (a.wall(1).UnixMicro()%day + day) % day}, unit)
	default:
		n, ok = dateField(a.wall(1), unit)
	}
	if !ok {
		return nil, unsupportedUnit(a.text(0), k)
	}
	return numeric{big.NewInt(n), fieldScale(unit, k)}.text()
}

// intervalField returns a field without its decimal point.
func intervalField(i interval, unit string) (n int64, ok bool) {
	switch unit {
	case "epoch": // a year has 365.25 days
		return i.span() + i.months/12*(5*day+6*hour), true
	case "year":
		return i.months / 12, true
	case "month":
		return i.months % 12, true
	case "day":
		return i.days, true
	case "hour":
		return i.micros / hour, true
	case "minute":
		return i.micros % hour / minute, true
	}
	return i.micros % minute, unitLengths[unit].micros > 0
}

func dateField(t time.Time, unit string) (_ int64, ok bool) {
	isoYear, week := t.ISOWeek()
	n := 0
	switch unit {
	case "century":
		n = (t.Year() + 99) / 100
	case "decade":
		n = t.Year() / 10
	case "year":
		n = t.Year()
	case "quarter":
		n = (int(t.Month()) + 2) / 3
	case "month":
		n = int(t.Month())
	case "week":
		n = week
	case "isoyear":
		n = isoYear
	case "day":
		n = t.Day()
	case "doy":
		n = t.YearDay()
	case "dow":
		n = int(t.Weekday())
	case "isodow":
		n = isoDay(t)
	default:
		return 0, false
	}
	return int64(n), true
}
