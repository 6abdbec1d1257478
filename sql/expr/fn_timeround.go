package expr

import (
	"time"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/types"
)

// nanosPer are the units below a day.
var nanosPer = map[string]int64{"HOUR": 3_600_000_000_000, "MINUTE": 60_000_000_000, "SECOND": 1_000_000_000, "MILLISECOND": 1_000_000,
	"MICROSECOND": 1000, "NANOSECOND": 1}

// roundTime is FLOOR(x TO unit), or CEIL.
func roundTime(e *ast.Call, name string, x, unit Expr, up bool) (Expr, error) {
	word, _ := constantText(unit)
	t := x.Type()
	if t.Kind == types.Null {
		t = types.Of(types.Timestamp)
		x = cast(x, t)
	}
	if _, ok := unitOfDate(word, 0); !ok && nanosPer[word] == 0 || word == "DOY" || word == "DOW" || word == "ISODOW" || word == "ISOYEAR" {
		return nil, wrong(e, name+" does not support the unit "+word, "write one such as DAY")
	}
	if !t.IsTemporal() {
		return nil, wrong(e, name+" TO "+word+" does not take "+kindOf(t), castHint(x, "TIMESTAMP"))
	}
	return &Call{Name: name, Args: []Expr{x}, T: t, Detail: " TO " + word, compile: func(c *Call, kernels []Kernel, env *Env) Kernel {
		if per := nanosPer[word]; t.Kind == types.Timestamp && per >= 1e9 {
			return rowByRow(c, kernels, roundClock(per/1e9*t.PerSecond(), t.PerSecond()/1000, up), true)
		}
		round := func(r *row) int64 { return roundMoment(t, r.int(0), word, up, env.zone()) }
		if t.Kind == types.Timestamp && nanosPer[word] == 0 {
			round = oncePerDay(nanosPerDay/1_000_000_000*t.PerSecond(), round)
		}
		return rowByRow(c, kernels, intFunc(round), true)
	}}, nil
}

// oncePerDay caches the last result of a function of a TIMESTAMP that is the same all day, except perhaps at midnight.
// day is the length of a day in the units of the type.
func oncePerDay(day int64, f intFunc) intFunc {
	var midnight, end, result int64 // the result of the values between the two
	return func(r *row) int64 {
		if v := r.int(0); v <= midnight || v >= end {
			since := floorMod(v, day)
			if since == 0 {
				return f(r)
			}
			midnight, end, result = v-since, v-since+day, f(r)
		}
		return result
	}
}

// roundClock is roundMoment for a TIMESTAMP and a unit from a second to an hour. size and milli are in the units of the
// type.
func roundClock(size, milli int64, up bool) intFunc {
	return func(r *row) int64 {
		rest := floorMod(r.int(0), size)
		return r.int(0) - rest + size*bit(up && rest >= milli)
	}
}

func roundMoment(t types.Type, v int64, unit string, up bool, zone *time.Location) int64 {
	per := nanosPer[unit]
	switch t.Kind {
	case types.Date:
		if per > 0 || unit == "DAY" {
			return v
		}
		return roundDate(v, unit, up)
	case types.Time:
		if per == 0 {
			return v
		}
		return (v + upBy(v, per, up)) % nanosPerDay
	}
	m := momentOf(t, v, zone)
	switch {
	case per > 0:
		m.nanos -= m.nanos % 1_000_000 // Flink rounds milliseconds
		m.nanos += upBy(m.nanos, per, up)
		// The offset stays that of v: in a repeated hour, the local time alone has two instants.
		return t.At(m.days+m.nanos/nanosPerDay, m.nanos%nanosPerDay) - int64(m.offset)*t.PerSecond()
	case unit == "DAY":
		if up && m.nanos > 0 {
			m.days++
		}
		m.nanos = 0
	default:
		m.days, m.nanos = roundDate(m.days, unit, up), 0
	}
	v = t.At(m.days, m.nanos)
	if t.Kind == types.TimestampLtz {
		v = t.Instant(v, zone)
	}
	return v
}

// upBy is what must be added to v to round it to a multiple of per.
func upBy(v, per int64, up bool) int64 {
	rest := v % per
	if up && rest > 0 {
		return per - rest
	}
	return -rest
}

// roundDate is the first day of the unit that a day is in, or of the next one.
func roundDate(days int64, unit string, up bool) int64 {
	year, month, day := types.Civil(days)
	next := 0
	if up {
		next = 1
	}
	group := func(size, first int) int64 { // of years, which begin at first
		return types.Days((year-first)/size*size+first+next*size, 1, 1)
	}
	switch unit {
	case "MILLENNIUM":
		return group(1000, 1)
	case "CENTURY":
		return group(100, 1)
	case "DECADE":
		return group(10, 0)
	case "YEAR":
		if month == 1 && day == 1 {
			next = 0
		}
		return types.Days(year+next, 1, 1)
	case "QUARTER":
		if month == 1 && day == 1 {
			next = 0
		}
		return types.Days(year, (month-1)/3*3+1+3*next, 1)
	case "MONTH":
		if day == 1 {
			next = 0
		}
		return types.Days(year, month+next, 1)
	case "WEEK":
		since := floorMod(days+4, 7) // Sunday
		if up && since > 0 {
			since -= 7
		}
		return days - since
	}
	return days + int64(next)
}
