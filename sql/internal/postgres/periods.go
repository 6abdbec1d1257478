package postgres

import (
	"cmp"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

// This file has the functions of intervals and of times of day, and OVERLAPS. A time of day is stored in nanoseconds.

func definePeriods() {
	functions.define("make_interval int int int int int int float: interval", func(a arguments) (types.Value, error) {
		micros := math.RoundToEven(a.float(6) * float64(second))
		if !(math.Abs(micros) < float64(maxDays*day)) { // or NaN
			return nil, errIntervalRange
		}
		return interval{12*a.int(0) + a.int(1), 7*a.int(2) + a.int(3), a.int(4)*hour + a.int(5)*minute + int64(micros)}.value()
	})
	functions.define("make_time int int float: time", func(a arguments) (types.Value, error) {
		if s := a.float(2); a.int(0) < 0 || a.int(1) < 0 || !(s >= 0 && s < 59.9999995) {
			return nil, errFieldRange
		}
		return assemble([7]int{2000, 1, 1, int(a.int(0)), int(a.int(1)), 0, int(math.RoundToEven(a.float(2) * 1e6))}, types.Time, time.UTC)
	})
	functions.define("justify_hours interval: interval", func(a arguments) (types.Value, error) {
		i := a.interval(0)
		i.days, i.micros = carry(i.days, i.micros, day)
		return i.value()
	})
	functions.define("justify_days interval: interval", func(a arguments) (types.Value, error) {
		i := a.interval(0)
		i.months, i.days = carry(i.months, i.days, 30)
		return i.value()
	})
	functions.define("justify_interval interval: interval", func(a arguments) (types.Value, error) {
		span := a.interval(0).span()
		return interval{span / (30 * day), span % (30 * day) / day, span % day}.value()
	})
	functions.define("date_trunc text interval: interval", truncateInterval)
	functions.define("to_char interval text: text,to_char time text: text", durationToChar)
	functions.define("isfinite date: bool,isfinite timestamp: bool,isfinite timestamptz: bool", func(arguments) (types.Value, error) {
		return true, nil // the dialect has no infinite values
	})
	for op, sign := range map[string]int64{"+": 1, "-": -1} {
		timeOperators.define(op+" time interval: time", func(a arguments) (types.Value, error) {
			return ((a.int(0)/1000+sign*a.interval(1).micros)%day + day) % day * 1000, nil
		})
	}
	timeOperators.define("- time time: interval", func(a arguments) (types.Value, error) {
		return interval{micros: a.int(0)/1000 - a.int(1)/1000}.value()
	})
	timeOperators.define("+ date time: timestamp", func(a arguments) (types.Value, error) { return a.int(0)*day + a.int(1)/1000, nil })
}

// carry moves whole units from the small part of an interval to the large one, and gives both the same sign.
func carry(large, small, unit int64) (_, _ int64) {
	total := large*unit + small
	return total / unit, total % unit
}

func truncateInterval(a arguments) (types.Value, error) {
	i, unit := a.interval(1), unitOf(a.text(0))
	size, known := unitLengths[unit]
	if months, long := map[string]int64{"quarter": 3, "decade": 120, "century": 1200, "millennium": 12000}[unit]; long {
		size, known = interval{months: months}, true
	}
	switch {
	case !known || unit == "week":
		return nil, fmt.Errorf("the unit %.20q is not supported for an interval", a.text(0))
	case size.months > 0:
		i = interval{months: i.months / size.months * size.months}
	case size.days > 0:
		i.micros = 0
	default:
		i.micros -= i.micros % size.micros
	}
	return i.value()
}

// durationToChar is to_char of an interval or a time. Each field of a negative interval has a sign.
func durationToChar(a arguments) (types.Value, error) {
	parts, err := keep(a, a.text(1), parsePicture)
	if err != nil || parts == nil {
		return nil, err
	}
	var i interval
	if a.kinds[0] == types.Time {
		i.micros = a.int(0) / 1000
	} else {
		i = a.interval(0)
	}
	hours := i.micros / hour
	fields := map[string]int64{
		"DD": i.days, "HH24": hours, "HH12": cmp.Or(hours%12, 12), "HH": cmp.Or(hours%12, 12), "MI": i.micros % hour / minute,
		"SS": i.micros % minute / second, "MS": i.micros % second / 1000, "US": i.micros % second,
	}
	var out strings.Builder
	for _, p := range parts {
		upper := strings.ToUpper(p.pattern)
		n, isNumber := fields[upper]
		switch {
		case upper == "":
			out.WriteString(p.literal)
		case upper == "AM" || upper == "PM":
			out.WriteString(p.format(time.UnixMicro(max(i.micros, 0) % day).UTC()))
		case !isNumber:
			return nil, fmt.Errorf("the pattern %s is not supported for an interval or a time", p.pattern)
		case upper == "MS" || upper == "US":
			fmt.Fprintf(&out, "%0*d", map[string]int{"MS": 3, "US": 6}[upper], n)
		case p.compact:
			fmt.Fprint(&out, n)
		case upper != "DD" && n < 0, upper[0] == 'H' && hours < 0: // the sign has a place of its own
			fmt.Fprintf(&out, "%03d", n)
		default:
			fmt.Fprintf(&out, "%02d", n)
		}
	}
	return out.String(), nil
}

// periodsOverlap binds (start, end) OVERLAPS (start, end). An end may be given as an interval.
func (b *binder) periodsOverlap(args []value) value {
	if len(args) != 4 {
		b.noFunction("overlaps", args)
	}
	for i := 1; i < len(args); i += 2 {
		if args[i].kind == intervalKind {
			args[i] = b.arithmetic("+", args[i-1], args[i])
		}
	}
	k := b.listKind("OVERLAPS", args)
	if !isMoment(k) && k != types.Time {
		b.noFunction("overlaps", args)
	}
	bounds := make([]expr.Expr, len(args))
	for i, v := range args {
		bounds[i] = b.convert(v, k).x
	}
	return b.of(b.lenient("overlaps", types.Of(types.Boolean), overlaps, bounds...))
}

// overlaps sorts the bounds of each period. If one is null, the other counts as the start.
func overlaps(a []types.Value) (types.Value, error) {
	period := func(start, end types.Value) (_, _ types.Value) {
		if start == nil || end != nil && end.(int64) < start.(int64) {
			return end, start
		}
		return start, end
	}
	start, end := period(a[0], a[1])
	later, otherEnd := period(a[2], a[3])
	if start == nil || later == nil {
		return nil, nil
	}
	order := cmp.Compare(start.(int64), later.(int64))
	if order > 0 {
		later, end, otherEnd = start, otherEnd, end
	}
	switch {
	case order != 0 && end != nil && later.(int64) < end.(int64):
		return true, nil
	case end == nil || otherEnd == nil:
		return nil, nil
	}
	return order == 0, nil
}
