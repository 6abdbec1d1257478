package types

import (
	"strconv"
	"time"
)

// Units of TIMESTAMP and TIME, as their physical forms count.
const (
	microsPerDay = 86_400_000_000
	nanosPerDay  = 86_400_000_000_000
)

// Nanos says whether a timestamp counts nanoseconds, and not microseconds.
func (t Type) Nanos() bool { return t.Precision > 6 }

// nanoDays is how many days from 1970 nanoseconds reach: to the years 1677 and 2262.
const nanoDays = 106_751

// Holds says whether the timestamp type t can hold times of a day since 1970.
func (t Type) Holds(day int64) bool { return !t.Nanos() || day < nanoDays && day > -nanoDays }

// PerSecond is how many units of t, a TIMESTAMP, a TIMESTAMP_LTZ or a TIME, a second has.
func (t Type) PerSecond() int64 {
	if t.Kind == Time || t.Nanos() {
		return 1_000_000_000
	}
	return 1_000_000
}

// Std is v, a value of the timestamp type t, as a time in UTC.
func (t Type) Std(v int64) time.Time {
	if t.Nanos() {
		return time.Unix(floorDiv(v, 1_000_000_000), floorMod(v, 1_000_000_000)).UTC()
	}
	return time.UnixMicro(v).UTC()
}

// OfStd is the value of the timestamp type t for a time, cut to t's precision. Only the instant counts, not its zone.
func (t Type) OfStd(at time.Time) int64 {
	v := at.UnixMicro()
	if t.Nanos() {
		v = at.UnixNano()
	}
	return t.Cut(v)
}

// Cut is v, a value of the timestamp type t, with no more digits behind the point than t has.
func (t Type) Cut(v int64) int64 {
	have := 6
	if t.Nanos() {
		have = 9
	}
	if t.Precision >= have {
		return v
	}
	unit := int64(pow10[have-t.Precision].Lo)
	return floorDiv(v, unit) * unit
}

// Millis is v, a value of the timestamp type t, in milliseconds since 1970.
func (t Type) Millis(v int64) int64 { return floorDiv(v, t.PerSecond()/1000) }

// OfMillis is the value of the timestamp type t for milliseconds since 1970.
func (t Type) OfMillis(ms int64) int64 { return ms * (t.PerSecond() / 1000) }

func floorDiv(a, b int64) int64 {
	q := a / b
	if a%b != 0 && (a < 0) != (b < 0) {
		q--
	}
	return q
}

func floorMod(a, b int64) int64 { return a - floorDiv(a, b)*b }

// DateText is 2025-01-31 for days since 1970.
func DateText(days int64) string { return string(appendDate(make([]byte, 0, 16), days)) }

func appendDate(b []byte, days int64) []byte {
	y, m, d := Civil(days)
	if y < 0 {
		b, y = append(b, '-'), -y
	}
	b = appendPadded(b, int64(y), 4)
	b = appendPadded(append(b, '-'), int64(m), 2)
	return appendPadded(append(b, '-'), int64(d), 2)
}

// Civil is the date of a day since 1970, in the Gregorian calendar at all times.
func Civil(days int64) (year, month, day int) {
	z := days + 719468
	era := floorDiv(z, 146097)
	doe := z - era*146097
	yoe := (doe - doe/1460 + doe/36524 - doe/146096) / 365
	doy := doe - (365*yoe + yoe/4 - yoe/100)
	mp := (5*doy + 2) / 153
	day, month = int(doy-(153*mp+2)/5+1), int(mp+3)
	if month > 12 {
		month -= 12
	}
	year = int(yoe + era*400)
	if month <= 2 {
		year++
	}
	return year, month, day
}

// Days is the day since 1970 of a date. Months beyond 1 to 12 and days beyond the month's count on.
func Days(year, month, day int) int64 {
	month--
	y := int64(year) + floorDiv(int64(month), 12)
	m := floorMod(int64(month), 12) + 1
	if m <= 2 {
		y--
	}
	era := floorDiv(y, 400)
	yoe := y - era*400
	mp := (m + 9) % 12
	doy := (153*mp+2)/5 + int64(day) - 1
	return era*146097 + yoe*365 + yoe/4 - yoe/100 + doy - 719468
}

// DaysIn is how many days a month has.
func DaysIn(year, month int) int { return int(Days(year, month+1, 1) - Days(year, month, 1)) }

func appendPadded(b []byte, v int64, width int) []byte {
	if width == 2 && uint64(v) < 100 {
		return append(b, '0'+byte(v/10), '0'+byte(v%10))
	}
	var room [20]byte
	s := strconv.AppendInt(room[:0], v, 10)
	for i := len(s); i < width; i++ {
		b = append(b, '0')
	}
	return append(b, s...)
}

// TimeText is 10:00:00 for nanoseconds of the day, with digits behind the point.
func TimeText(nanos int64, digits int) string { return string(appendTime(nil, nanos, digits)) }

func appendTime(b []byte, nanos int64, digits int) []byte {
	s := nanos / 1_000_000_000
	b = appendPadded(b, s/3600, 2)
	b = appendPadded(append(b, ':'), s/60%60, 2)
	b = appendPadded(append(b, ':'), s%60, 2)
	if digits > 0 {
		b = appendPadded(append(b, '.'), nanos%1_000_000_000/int64(pow10[9-digits].Lo), digits)
	}
	return b
}

// TimestampText is 2025-01-31 10:00:00.123 for v, a value of the timestamp type t, with sep between date and time. It is the
// local time that v would be in UTC: shift a TIMESTAMP_LTZ first, with Local.
func (t Type) TimestampText(v int64, sep byte) string {
	day, unit := int64(microsPerDay), int64(1000)
	if t.Nanos() {
		day, unit = nanosPerDay, 1
	}
	b := make([]byte, 0, 32)
	b = append(appendDate(b, floorDiv(v, day)), sep)
	return string(appendTime(b, floorMod(v, day)*unit, t.Precision))
}

// Local is the local time in a zone of v, a value of the TIMESTAMP_LTZ type t: as a TIMESTAMP of the same precision.
func (t Type) Local(v int64, zone *time.Location) int64 {
	if zone == nil || zone == time.UTC {
		return v
	}
	_, offset := t.Std(v).In(zone).Zone()
	return v + int64(offset)*t.PerSecond()
}

// Instant is the instant at which a zone's clocks show v, a value of the timestamp type t. Of two such instants it is the
// first; a time that clocks leave out counts on from before the gap.
func (t Type) Instant(v int64, zone *time.Location) int64 {
	if zone == nil || zone == time.UTC {
		return v
	}
	at := t.Std(v)
	_, before := at.Add(-24 * time.Hour).In(zone).Zone()
	guess := v - int64(before)*t.PerSecond()
	_, offset := t.Std(guess).In(zone).Zone()
	if offset == before {
		return guess
	}
	if other := v - int64(offset)*t.PerSecond(); t.Local(other, zone) == v {
		return other
	}
	return guess
}
