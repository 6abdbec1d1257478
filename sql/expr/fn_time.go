package expr

import (
	"math"
	"math/big"
	"strings"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/expr/internal/javatext"
	"github.com/weirstream/weir/sql/types"
)

const (
	nanosPerDay  = 86_400_000_000_000
	millisPerDay = 86_400_000
	standardForm = "yyyy-MM-dd HH:mm:ss"
)

// ltz and ts are the timestamps that most functions give.
var (
	ltz = types.Type{Kind: types.TimestampLtz, Precision: 3}
	ts  = types.Type{Kind: types.Timestamp, Precision: 3}
)

func init() {
	defineClock()
	defineUnix()
	define("EXTRACT(word, any) bigint", prepared(func(c *Call, env *Env) any {
		t := c.Args[1].Type()
		if unit, ok := constantText(c.Args[0]); ok && t.Kind == types.Date && isUnitOfDate(unit) {
			return partOfDate(unit, 1)
		}
		if unit, ok := constantText(c.Args[0]); ok && t.Kind == types.Timestamp && isUnitOfDate(unit) {
			return partOfDay(unit, t, 1)
		}
		return intFunc(func(r *row) int64 { return unitOf(r, r.text(0), t, r.int(1), env.zone()) })
	}))
	for name, unit := range map[string]string{"YEAR": "YEAR", "QUARTER": "QUARTER", "MONTH": "MONTH", "WEEK": "WEEK", "DAYOFYEAR": "DOY",
		"DAYOFMONTH": "DAY", "DAYOFWEEK": "DOW", "HOUR": "HOUR", "MINUTE": "MINUTE", "SECOND": "SECOND"} {
		define(name+"(time) bigint", prepared(func(c *Call, env *Env) any {
			t := c.Args[0].Type()
			if t.Kind == types.Date && isUnitOfDate(unit) {
				return partOfDate(unit, 0)
			}
			if t.Kind == types.Timestamp && !isUnitOfDate(unit) {
				return partOfClock(unit, t)
			}
			if t.Kind == types.Timestamp {
				return partOfDay(unit, t, 0)
			}
			return intFunc(func(r *row) int64 { return unitOf(r, unit, t, r.int(0), env.zone()) })
		}))
	}
	define("DATE_FORMAT(time, text) text?", prepared(formatTime))
	define("DATE_FORMAT(text, text) text?", prepared(func(_ *Call, _ *Env) any {
		var cache datePatterns
		return textFunc(func(r *row) string {
			to := cache.of(r, r.text(1), true)
			m, ok := parseMoment(standardPattern, r.text(0))
			if !ok {
				r.setNull()
				return ""
			}
			return to.Format(m.std())
		})
	}))
	define("TO_DATE(text[, text]) date?", prepared(func(_ *Call, _ *Env) any {
		var cache datePatterns
		return intFunc(func(r *row) int64 {
			if len(r.args) == 1 {
				return orNull(r)(types.ParseDate(r.text(0)))
			}
			// As in Flink, a text with an offset gives the date in UTC, whatever the session's zone.
			parsed, ok := cache.of(r, r.text(1), true).Parse(r.text(0), time.UTC)
			at := parsed.Clock
			if parsed.Zone != nil {
				at = parsed.In(parsed.Zone)
			}
			return orNull(r)(floorDiv(at.Unix(), 86_400), ok)
		})
	}))
	define("TO_TIMESTAMP(text[, text])", prepared(func(_ *Call, _ *Env) any {
		var cache datePatterns
		return intFunc(func(r *row) int64 { return orNull(r)(toTimestamp(r, &cache)) })
	}), returns(func([]Expr) types.Type { return ts }))
	define("CONVERT_TZ(text, text, text) text?", prepared(func(_ *Call, _ *Env) any {
		zones := zoneCache{}
		return textFunc(func(r *row) string {
			m, ok := parseMoment(standardPattern, r.text(0))
			if !ok {
				r.setNull()
				return ""
			}
			at := m.lastInstant(zones.of(r, 1))
			m.days, m.nanos = ltz.Split(ltz.Local(at, zones.of(r, 2)))
			return standardPattern.Format(m.std())
		})
	}))
}

func isUnitOfDate(unit string) bool {
	_, ok := unitOfDate(unit, 0)
	return ok
}

// partOfDate extracts a unit from the DATE in an argument.
func partOfDate(unit string, arg int) intFunc {
	return func(r *row) int64 {
		v, _ := unitOfDate(unit, r.int(arg))
		return v
	}
}

// partOfDay is partOfDate for a TIMESTAMP. Consecutive rows mostly have the same day.
func partOfDay(unit string, t types.Type, arg int) intFunc {
	perDay, day, part := 86_400*t.PerSecond(), int64(math.MinInt64), int64(0)
	return func(r *row) int64 {
		if d := floorDiv(r.int(arg), perDay); d != day {
			day = d
			part, _ = unitOfDate(unit, day)
		}
		return part
	}
}

func orNull(r *row) func(v int64, ok bool) int64 {
	return func(v int64, ok bool) int64 {
		if !ok {
			r.setNull()
		}
		return v
	}
}

func defineClock() {
	clock := func(name string, t types.Type, at func(now time.Time, env *Env) int64) {
		t.NotNull = true
		define(name+"()", prepared(func(_ *Call, env *Env) any {
			return batchFunc(func() int64 { return at(env.now(), env) })
		}), isVolatile, returns(func([]Expr) types.Type { return t }))
	}
	for _, name := range []string{"CURRENT_TIMESTAMP", "NOW", "CURRENT_ROW_TIMESTAMP", "PROCTIME"} {
		clock(name, ltz, instantAt)
	}
	clock("LOCALTIMESTAMP", ts, localAt)
	clock("LOCALTIME", types.Of(types.Time), timeOfDayAt)
	clock("CURRENT_TIME", types.Of(types.Time), timeOfDayAt)
	clock("CURRENT_DATE", types.Of(types.Date), dateAt)
	define("CURRENT_WATERMARK(time)", prepared(func(c *Call, env *Env) any {
		return intFunc(func(r *row) int64 {
			if env.Watermark == nil || env.Watermark() == flow.MinTime {
				r.setNull()
				return 0
			}
			return c.T.OfMillis(int64(min(env.Watermark(), math.MaxInt64/1_000_000)))
		})
	}), seesNulls, isVolatile, returns(func(args []Expr) types.Type { return args[0].Type().Nullable() }))
}

func defineUnix() {
	define("UNIX_TIMESTAMP() bigint!", prepared(func(_ *Call, env *Env) any {
		return batchFunc(func() int64 { return env.now().Unix() })
	}), isVolatile)
	define("UNIX_TIMESTAMP(text[, text]) bigint", prepared(func(_ *Call, env *Env) any {
		var cache datePatterns
		return intFunc(func(r *row) int64 {
			form := standardForm
			if len(r.args) == 2 {
				form = r.text(1)
			}
			parsed, ok := cache.of(r, form, true).Parse(r.text(0), env.zone())
			if !ok {
				return math.MinInt64 // as Flink has it
			}
			if parsed.Zone != nil {
				return ltz.OfStd(parsed.In(parsed.Zone)) / ltz.PerSecond()
			}
			return clockOf(parsed).lastInstant(env.zone()) / ltz.PerSecond()
		})
	}))
	define("FROM_UNIXTIME(bigint[, text]) text?", prepared(func(_ *Call, env *Env) any {
		var cache datePatterns
		var seconds int64 // of the previous row, whose result is text
		var text string
		return textFunc(func(r *row) string {
			form := standardForm
			if len(r.args) == 2 {
				form = r.text(1)
			}
			if text != "" && seconds == r.int(0) && form == cache.text {
				return text
			}
			at := time.Unix(min(max(r.int(0), minSeconds), maxSeconds), 0)
			seconds, text = r.int(0), cache.of(r, form, true).Format(at.In(env.zone()))
			return text
		})
	}))
	define("TO_TIMESTAMP_LTZ(bigint[, int])", intFunc(func(r *row) int64 {
		per := unitsPerSecond(r)
		return ofEpoch(r, floorDiv(r.int(0), per), floorMod(r.int(0), per)*(1e9/per))
	}), returns(epochType))
	define("TO_TIMESTAMP_LTZ(double[, int])", intFunc(func(r *row) int64 {
		per := int64(types.Pow10(r.call.T.Precision).Lo)
		v := floatToWhole(types.BigInt, r.float(0)*(float64(per)/float64(unitsPerSecond(r))))
		r.null = math.IsNaN(r.float(0))
		return ofEpoch(r, floorDiv(v, per), floorMod(v, per)*(1e9/per))
	}), returns(epochType))
	define("TO_TIMESTAMP_LTZ(text[, text, text])", prepared(func(_ *Call, _ *Env) any {
		var cache datePatterns
		zones := zoneCache{}
		return intFunc(func(r *row) int64 {
			at, ok := toTimestamp(r, &cache)
			if len(r.args) == 3 {
				at = ltz.Instant(at, zones.of(r, 2))
			}
			return orNull(r)(at, ok)
		})
	}), returns(func([]Expr) types.Type { return ltz }))
}

// bindToInstant is TO_TIMESTAMP_LTZ. A DECIMAL counts with all its digits. Its CAST to DOUBLE stays in the call, unused, as names of state have it.
func bindToInstant(b *binder, e *ast.Call, args []Expr) (Expr, error) {
	x, err := b.function(e, "TO_TIMESTAMP_LTZ", args)
	if err != nil {
		return nil, err
	}
	c := x.(*Call)
	if l, ok := args[0].(*Literal); ok && l.T.Kind == types.Decimal {
		c.Args[0] = l
	}
	if uncast(c.Args[0]).Type().Kind == types.Decimal {
		c.compile = func(c *Call, kernels []Kernel, env *Env) Kernel {
			exact := *c
			exact.Args = append([]Expr{uncast(c.Args[0])}, c.Args[1:]...)
			return rowByRow(&exact, append([]Kernel{Compile(exact.Args[0], env)}, kernels[1:]...), intFunc(decimalToInstant), true)
		}
	}
	return c, nil
}

// uncast is x of CAST(x AS DOUBLE), and any other expression as it is.
func uncast(x Expr) Expr {
	if c, ok := x.(*Call); ok && c.Name == "CAST" && c.T.Kind == types.Double {
		return c.Args[0]
	}
	return x
}

func decimalToInstant(r *row) int64 {
	var nanos big.Int
	v, per := r.decimal(0).Big(), big.NewInt(unitsPerSecond(r))
	digits := r.call.T.Precision // further ones are cut towards zero, as those of a DOUBLE are
	v.Mul(v, pow10(digits)).Quo(v, per.Mul(per, pow10(r.typeOf(0).Scale))).Mul(v, pow10(9-digits)).DivMod(v, pow10(9), &nanos)
	r.null = !v.IsInt64()
	return ofEpoch(r, v.Int64(), nanos.Int64())
}

// epochType is that of TO_TIMESTAMP_LTZ of a number: it has three digits, or more if a constant precision says so.
func epochType(args []Expr) types.Type {
	t := ltz
	if l, ok := args[len(args)-1].(*Literal); ok && len(args) == 2 && l.Value != nil {
		t.Precision = min(max(int(l.Value.(int64)), t.Precision), 9)
	}
	return t
}

// unitsPerSecond reads the precision of TO_TIMESTAMP_LTZ.
func unitsPerSecond(r *row) int64 {
	if len(r.args) == 1 {
		return 1000
	}
	if r.int(1) < 0 || r.int(1) > 9 {
		r.call.fail("write 0 for seconds, 3 for milliseconds, 6 for microseconds or 9 for nanoseconds", "precision %d is not supported", r.int(1))
	}
	return int64(types.Pow10(int(r.int(1))).Lo)
}

// ofEpoch is a time since 1970 as the result of a call; null outside the years 0 to 9999.
func ofEpoch(r *row, seconds, nanos int64) int64 {
	const secondsPerDay = 86_400
	days := floorDiv(seconds, secondsPerDay)
	if seconds < minSeconds || seconds > maxSeconds || !r.call.T.Holds(days) {
		r.setNull()
		return 0
	}
	return r.call.T.At(days, floorMod(seconds, secondsPerDay)*1e9+nanos)
}

// minSeconds and maxSeconds are the years 0 to 9999.
const (
	minSeconds = -62_167_219_200
	maxSeconds = 253_402_300_799
)

// toTimestamp reads argument 0 by the pattern in argument 1, or in the standard form, which is always taken.
func toTimestamp(r *row, cache *datePatterns) (int64, bool) {
	s := r.text(0)
	if len(r.args) > 1 {
		if m, ok := parseMoment(cache.of(r, r.text(1), false), s); ok {
			return ts.At(m.days, m.nanos), true // an offset is dropped, as in Flink
		}
		m, ok := parseJDBC(javatext.Trim(s))
		return ts.At(m.days, m.nanos), ok
	}
	return ts.ParseTimestamp(s, ' ')
}

// momentOf is v, of the type t, for a pattern.
func momentOf(t types.Type, v int64, zone *time.Location) moment {
	var m moment
	switch t.Kind {
	case types.Date:
		m.days = v
	case types.Time:
		m.nanos = v
	case types.TimestampLtz:
		m.zone = zone
		_, m.offset = t.Std(v).In(zone).Zone()
		m.days, m.nanos = t.Split(t.Local(v, zone))
	default:
		m.days, m.nanos = t.Split(v)
	}
	return m
}

func formatTime(c *Call, env *Env) any {
	var cache datePatterns
	var last moment // and its text: times that come one after the other are often the same in it
	var pattern, text string
	t := c.Args[0].Type()
	_, fixed := constantText(c.Args[1])
	var from, to int64 // of a timestamp with a fixed pattern: the values from ≤ v < to have that text, too
	format := textFunc(func(r *row) string {
		if v := r.int(0); from <= v && v < to {
			return text
		}
		p := cache.of(r, r.text(1), t.Kind == types.Date)
		if fixed && t.IsTimestamp() && p.Unit() >= time.Second {
			size := t.PerSecond()
			if t.Kind == types.Timestamp { // it has no offset that could change within the unit
				size *= int64(p.Unit() / time.Second)
			}
			from = r.int(0) - floorMod(r.int(0), size)
			to = from + size
		}
		m := momentOf(t, r.int(0), env.zone())
		short := m
		short.nanos -= m.nanos % int64(p.Unit())
		if text == "" || short != last || r.text(1) != pattern {
			last, pattern, text = short, r.text(1), p.Format(m.std())
		}
		return text
	})
	return steadyFunc{format, &from, &to}
}

// partOfClock is HOUR, MINUTE or SECOND of a TIMESTAMP.
func partOfClock(unit string, t types.Type) steadyFunc {
	size, count := nanosPer[unit]/int64(time.Second)*t.PerSecond(), int64(60)
	if unit == "HOUR" {
		count = 24
	}
	var from, to, part int64 // the values from ≤ v < to have the same part as the previous one
	extract := func(r *row) int64 {
		if v := r.int(0); v < from || v >= to {
			rest := floorMod(v, size*count)
			part = rest / size
			from = v - rest + part*size
			to = from + size
		}
		return part
	}
	return steadyFunc{intFunc(extract), &from, &to}
}

// unitOf is EXTRACT(unit FROM v).
func unitOf(r *row, unit string, t types.Type, v int64, zone *time.Location) int64 {
	var days, nanos int64
	switch {
	case t.Kind == types.IntervalMonths:
		switch unit {
		case "YEAR":
			return v / 12
		case "MONTH":
			return v % 12
		case "QUARTER":
			return v%12/3 + 1
		}
	case t.Kind == types.IntervalSeconds:
		days, nanos = v/millisPerDay, v%millisPerDay*1_000_000
		if unit == "DAY" {
			return days
		}
	case t.IsTemporal():
		m := momentOf(t, v, zone)
		days, nanos = m.days, m.nanos
	default:
		r.call.fail("", "%s has no %s", kindOf(t), unit)
	}
	switch unit {
	case "HOUR":
		return nanos / 3_600_000_000_000
	case "MINUTE":
		return nanos / 60_000_000_000 % 60
	case "SECOND":
		return nanos / 1_000_000_000 % 60
	case "MILLISECOND":
		return nanos / 1_000_000 % 1000
	case "MICROSECOND":
		return nanos / 1000 % 1_000_000
	case "NANOSECOND":
		return nanos % 1_000_000_000
	case "EPOCH":
		return days*86400 + nanos/1_000_000_000
	}
	out, ok := unitOfDate(unit, days)
	if !ok {
		r.call.fail("write one such as DAY", "unknown unit %s", unit)
	}
	return out
}

func unitOfDate(unit string, days int64) (int64, bool) {
	y, month, day := types.Civil(days)
	year := int64(y)
	switch unit {
	case "YEAR":
		return year, true
	case "QUARTER":
		return int64(month+2) / 3, true
	case "MONTH":
		return int64(month), true
	case "DAY":
		return int64(day), true
	case "DOY":
		return days - types.Days(y, 1, 1) + 1, true
	case "DOW":
		return floorMod(days+4, 7) + 1, true
	case "ISODOW":
		return floorMod(days+3, 7) + 1, true
	case "WEEK", "ISOYEAR":
		thursday := days - floorMod(days+3, 7) + 3
		y, _, _ = types.Civil(thursday)
		if unit == "ISOYEAR" {
			return int64(y), true
		}
		return (thursday-types.Days(y, 1, 1))/7 + 1, true
	case "DECADE":
		return floorDiv(year, 10), true
	case "CENTURY":
		return (year + 99) / 100, true
	case "MILLENNIUM":
		return (year + 999) / 1000, true
	}
	return 0, false
}

func unitWord(e *ast.Call, args []Expr) (string, error) {
	word, _ := constantText(args[0])
	word = strings.TrimPrefix(word, "SQL_TSI_")
	if perUnit[word] == 0 && nanosPer[word] == 0 {
		return "", wrong(e, "unknown unit "+word, "write one such as DAY")
	}
	return word, nil
}

// isMonths says whether a unit counts months.
func isMonths(unit string) bool { return unit == "YEAR" || unit == "QUARTER" || unit == "MONTH" }

func bindTimestampAdd(_ *binder, e *ast.Call, args []Expr) (Expr, error) {
	if err := need(e, args, 3, 3, "TIMESTAMPADD(DAY, 1, timestamp)"); err != nil {
		return nil, err
	}
	unit, err := unitWord(e, args)
	if err != nil {
		return nil, err
	}
	n, x := args[1], args[2]
	if !n.Type().IsNumber() && n.Type().Kind != types.Null || !x.Type().IsTemporal() && x.Type().Kind != types.Null {
		return nil, wrong(e, "TIMESTAMPADD does not take ("+kindOf(n.Type())+", "+kindOf(x.Type())+")", "it is TIMESTAMPADD(DAY, 1, timestamp)")
	}
	if x.Type().Kind == types.Null {
		x = cast(x, types.Of(types.Timestamp))
	}
	t := x.Type()
	if t.Kind == types.Date && nanosPer[unit] > 0 {
		t = types.Of(types.Timestamp)
		x = cast(x, t)
	}
	t.NotNull = n.Type().NotNull && x.Type().NotNull
	months, per := isMonths(unit), perUnit[unit]
	return &Call{Name: "TIMESTAMPADD", Args: []Expr{cast(n, types.Of(types.BigInt)), x}, T: t, Detail: " " + unit,
		compile: func(c *Call, kernels []Kernel, _ *Env) Kernel {
			return rowByRow(c, kernels, intFunc(func(r *row) int64 {
				switch {
				case months:
					return addMonths(t, r.int(1), r.int(0)*per)
				case per > 0:
					return addMillis(t, r.int(1), r.int(0)*per)
				}
				return r.int(1) + r.int(0)*nanosPer[unit]/(1_000_000_000/t.PerSecond())
			}), true)
		}}, nil
}

func bindTimestampDiff(_ *binder, e *ast.Call, args []Expr) (Expr, error) {
	if err := need(e, args, 3, 3, "TIMESTAMPDIFF(DAY, from, to)"); err != nil {
		return nil, err
	}
	unit, err := unitWord(e, args)
	if err != nil {
		return nil, err
	}
	from, to := args[1], args[2]
	for _, x := range []*Expr{&from, &to} {
		switch t := (*x).Type(); {
		case t.Kind == types.Null:
			*x = cast(*x, types.Of(types.Timestamp))
		case !t.IsTemporal():
			return nil, wrong(e, "TIMESTAMPDIFF does not take "+kindOf(t), castHint(*x, "TIMESTAMP"))
		}
	}
	a, b := from.Type(), to.Type()
	t := types.Type{Kind: types.Int, NotNull: a.NotNull && b.NotNull}
	if unit == "MICROSECOND" || unit == "NANOSECOND" {
		t.Kind = types.BigInt
	}
	return &Call{Name: "TIMESTAMPDIFF", Args: []Expr{from, to}, T: t, Detail: " " + unit, compile: func(c *Call, kernels []Kernel, _ *Env) Kernel {
		months, size, per := isMonths(unit), perUnit[unit], nanosPer[unit]
		if !months && t.Kind == types.Int && isDateOrMicros(a) && isDateOrMicros(b) {
			return rowByRow(c, kernels, intFunc(func(r *row) int64 { return int64(int32((r.millis(1) - r.millis(0)) / max(size, 1))) }), true)
		}
		return rowByRow(c, kernels, intFunc(func(r *row) int64 {
			x, y := momentOf(a, r.int(0), time.UTC), momentOf(b, r.int(1), time.UTC)
			if months {
				return monthsBetween(x, y) / size
			}
			if per > 0 && per < 1_000_000 {
				return (y.days-x.days)*(nanosPerDay/per) + (y.nanos-x.nanos)/per
			}
			ms := (y.days-x.days)*millisPerDay + y.nanos/1_000_000 - x.nanos/1_000_000
			return wrap(t.Kind, ms/max(size, 1))
		}), true)
	}}, nil
}

func isDateOrMicros(t types.Type) bool { return t.Kind == types.Date || t.IsTimestamp() && !t.Nanos() }

// millis returns argument i in milliseconds since 1970, rounded down. isDateOrMicros must hold for its type.
func (r *row) millis(i int) int64 {
	v := r.int(i)
	if r.types[i].Kind == types.Date {
		return v * millisPerDay
	}
	return v/1000 + v%1000>>63
}

// monthsBetween are the whole months from a to b. The time of the day counts only where the days of the month are the same.
func monthsBetween(a, b moment) int64 {
	n := monthsOfDays(a.days, b.days)
	if addMonths(types.Of(types.Date), a.days, n) == b.days && b.nanos < a.nanos {
		n--
	}
	return n
}

func monthsOfDays(a, b int64) int64 {
	if b < a {
		return -monthsOfDays(b, a)
	}
	y1, m1, _ := types.Civil(a)
	y2, m2, _ := types.Civil(b)
	n := int64(y2-y1)*12 + int64(m2-m1)
	if addMonths(types.Of(types.Date), a, n) > b {
		n--
	}
	return n
}

// overlaps is (a, b) OVERLAPS (c, d); b and d may be intervals.
func (b *binder) overlaps(e *ast.Binary) (Expr, error) {
	var ends [2][2]Expr
	for i, side := range []ast.Expr{e.L, e.R} {
		pair, ok := side.(*ast.RowExpr)
		if !ok || len(pair.Items) != 2 {
			return nil, wrong(side, "OVERLAPS needs pairs", "write (from, to) OVERLAPS (from, to)")
		}
		x, err := b.all(pair.Items)
		if err != nil {
			return nil, err
		}
		if x[1].Type().IsInterval() {
			if x[1] = temporal("+", x[0], x[1]); x[1] == nil {
				return nil, wrong(side, "OVERLAPS needs times", "")
			}
		}
		if x, _, err = commonOf(side, "OVERLAPS", x); err != nil {
			return nil, err
		}
		least, err := bindExtreme(b, extremeCall("LEAST"), x)
		if err != nil {
			return nil, err
		}
		greatest, err := bindExtreme(b, extremeCall("GREATEST"), x)
		if err != nil {
			return nil, err
		}
		ends[i] = [2]Expr{b.fold(least), b.fold(greatest)}
	}
	l, err := b.compare(e, ">=", ends[0][1], ends[1][0])
	if err != nil {
		return nil, err
	}
	r, err := b.compare(e, ">=", ends[1][1], ends[0][0])
	if err != nil {
		return nil, err
	}
	return logic("AND", b.fold(l), b.fold(r)), nil
}

func extremeCall(name string) *ast.Call { return &ast.Call{Name: ast.Name{Parts: []string{name}}} }
