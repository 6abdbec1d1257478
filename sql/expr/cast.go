package expr

import (
	"math"
	"math/big"
	"slices"
	"time"

	"github.com/weirstream/weir/sql/expr/internal/javatext"
	"github.com/weirstream/weir/sql/types"
)

// cast is e as a value of another type, where nothing can go wrong: an implicit cast. e itself, when it has the form.
func cast(e Expr, to types.Type) Expr {
	from := e.Type()
	to.NotNull = from.NotNull
	if types.Same(from, to) {
		return e
	}
	if l, ok := e.(*Literal); ok {
		if l.Value == nil {
			return &Literal{T: to.Nullable()}
		}
		if hasZone(from) != hasZone(to) { // the session's is not known here
			return newCast(e, to, false)
		}
		if valueBytes(to, l.Value, true) > maxFoldedBytes+valueBytes(from, l.Value, false) {
			return newCast(e, to, false)
		}
		if v, msg := convert(from, to, nil)(l.Value); msg == "" {
			return &Literal{Value: v, T: to}
		}
	}
	return newCast(e, to, false)
}

// hasZone says whether values of t, or some in them, are shown in the session's zone.
func hasZone(t types.Type) bool {
	if t.Kind == types.TimestampLtz || t.Elem != nil && hasZone(*t.Elem) || t.Key != nil && hasZone(*t.Key) {
		return true
	}
	return slices.ContainsFunc(t.Fields, func(f types.Field) bool { return hasZone(f.Type) })
}

// newCast is CAST(e AS to), or TRY_CAST.
func newCast(e Expr, to types.Type, try bool) *Call {
	name := "CAST"
	to.NotNull = e.Type().NotNull && !try
	if try {
		name = "TRY_CAST"
	}
	return &Call{Name: name, Args: []Expr{e}, T: to, Detail: ":" + to.Nullable().String(), compile: compileCast}
}

// CanCast says whether CAST from one type to another is allowed; of a text that is none, rows fail and not the query.
func CanCast(from, to types.Type) bool {
	switch {
	case from.Kind == types.Null || types.Same(from, to):
		return true
	case to.IsText():
		return from.Kind != types.Symbol
	case to.IsBytes():
		return from.IsText() || from.IsBytes() || from.Kind == types.Raw
	case to.Kind == types.Boolean:
		return from.IsText() || from.IsWhole() || from.Kind == types.Boolean
	case to.IsNumber():
		return from.IsText() || from.IsNumber() || from.Kind == types.Boolean
	case to.Kind == types.Date:
		return from.IsText() || from.IsTimestamp() || from.Kind == types.Date
	case to.Kind == types.Time:
		return from.IsText() || from.IsTimestamp() || from.Kind == types.Time
	case to.IsTimestamp():
		return from.IsText() || from.IsTemporal()
	case to.IsInterval():
		return from.Kind == to.Kind
	case from.Kind != to.Kind:
		return false
	case to.Kind == types.Row:
		if len(from.Fields) != len(to.Fields) {
			return false
		}
		for i := range to.Fields {
			if !CanCast(from.Fields[i].Type, to.Fields[i].Type) {
				return false
			}
		}
		return true
	case to.Kind == types.Array || to.Kind == types.Multiset || to.Kind == types.Map:
		return CanCast(*from.Elem, *to.Elem) && (to.Kind != types.Map || CanCast(*from.Key, *to.Key))
	}
	return false
}

func compileCast(c *Call, args []Kernel, env *Env) Kernel {
	from, to := c.Args[0].Type(), c.T
	if k := quickCast(from, to, args[0]); k != nil {
		return k
	}
	f := convert(from, to, env.zone())
	try, padded, nested := c.Name == "TRY_CAST", isPadded(to), isNested(&from)
	general := func(r *row) types.Value {
		v := r.value(0)
		if padded {
			r.reserve(valueBytes(to, v, true))
		}
		if nested {
			r.reserve(int64(len(r.text(0))))
		}
		v, msg := f(v)
		if msg != "" && !try {
			c.fail("write TRY_CAST to get NULL instead", "%s", msg)
		}
		return v
	}
	invalid := func(r *row) {
		if !try {
			general(r) // fails with the message
		}
		r.setNull()
	}
	if unboxed := unboxedCast(from, to, env.zone(), invalid); unboxed != nil {
		return rowByRow(c, args, unboxed, true)
	}
	return rowByRow(c, args, valueFunc(general), true)
}

// converter makes a value, which is not null, one of another type. The text is what is wrong with the value; empty for nothing. A
// number that has no room may be null without a word, as in Flink.
type converter func(v types.Value) (types.Value, string)

func same(v types.Value) (types.Value, string) { return v, "" }

func notA(v string, to types.Type) (types.Value, string) {
	return nil, "'" + shorten(v) + "' is not a valid " + to.Nullable().String()
}

// convert is the cast from one type to another. zone is the session's.
func convert(from, to types.Type, zone *time.Location) converter {
	switch {
	case to.IsText():
		return toText(from, to, zone)
	case to.IsBytes():
		return func(v types.Value) (types.Value, string) { return fit(to, v.(string), "\x00"), "" }
	case to.Kind == types.Boolean:
		return toBoolean(from, to)
	case to.IsWhole():
		return toWhole(from, to)
	case to.IsFloating():
		return toFloat(from, to)
	case to.Kind == types.Decimal:
		return toDecimal(from, to)
	case to.IsTemporal():
		return toTemporal(from, to, zone)
	case to.Kind == types.Array || to.Kind == types.Row:
		return toList(from, to, zone)
	case to.Kind == types.Map || to.Kind == types.Multiset:
		return toEntries(from, to, zone)
	}
	return same
}

func toText(from, to types.Type, zone *time.Location) converter {
	if from.IsText() && to.Length == types.MaxLength {
		return same
	}
	return func(v types.Value) (types.Value, string) { return fit(to, types.Text(from, v, zone), " "), "" }
}

// fit cuts a text, or bytes, to the length of its type; CHAR and BINARY are filled up with pad.
func fit(t types.Type, s, pad string) string {
	if t.IsText() {
		s = javatext.FirstRunes(s, t.Length)
	} else if len(s) > t.Length {
		s = s[:t.Length]
	}
	if t.Kind == types.Char || t.Kind == types.Binary {
		have := len(s)
		if t.IsText() {
			have = javatext.RuneCount(s)
		}
		if have < t.Length {
			s += repeat(pad, t.Length-have)
		}
	}
	return s
}

func toBoolean(from, to types.Type) converter {
	if !from.IsText() {
		return func(v types.Value) (types.Value, string) {
			if b, ok := v.(bool); ok {
				return b, ""
			}
			return v.(int64) != 0, ""
		}
	}
	return func(v types.Value) (types.Value, string) {
		s := v.(string)
		if b, ok := types.ParseBool(s); ok && types.Trim(s) == s { // Flink trims numbers and dates, but not booleans
			return b, ""
		}
		return notA(s, to)
	}
}

func toWhole(from, to types.Type) converter {
	switch {
	case from.IsText():
		return func(v types.Value) (types.Value, string) {
			n, ok := types.ParseWhole(v.(string))
			if !ok || wrap(to.Kind, n) != n {
				return notA(v.(string), to)
			}
			return n, ""
		}
	case from.Kind == types.Boolean:
		return func(v types.Value) (types.Value, string) { return bit(v.(bool)), "" }
	case from.IsFloating():
		return func(v types.Value) (types.Value, string) { return floatToWhole(to.Kind, v.(float64)), "" }
	case from.Kind == types.Decimal:
		return func(v types.Value) (types.Value, string) {
			return wrap(to.Kind, decimalToWhole(v.(types.Int128), from.Scale)), ""
		}
	}
	return func(v types.Value) (types.Value, string) { return wrap(to.Kind, v.(int64)), "" }
}

// floatToWhole stops at the limits of INT and BIGINT; shorter ones are cut from an INT, as in Java.
func floatToWhole(k types.Kind, f float64) int64 {
	switch {
	case f != f:
		return 0
	case k == types.BigInt:
		if f >= math.MaxInt64 {
			return math.MaxInt64
		}
		return int64(max(f, math.MinInt64))
	}
	return wrap(k, int64(min(max(f, math.MinInt32), math.MaxInt32)))
}

// decimalToWhole cuts off what stands behind the point, and then to 64 bits.
func decimalToWhole(x types.Int128, scale int) int64 {
	if v, ok := x.Int64(); ok && scale <= types.SmallDecimal {
		return v / int64(types.Pow10(scale).Lo)
	}
	return lowBits(new(big.Int).Quo(x.Big(), pow10(scale)))
}

func toFloat(from, to types.Type) converter {
	bits := 64
	if to.Kind == types.Float {
		bits = 32
	}
	cut := func(f float64) float64 {
		if bits == 32 {
			return float64(float32(f))
		}
		return f
	}
	switch {
	case from.IsText():
		return func(v types.Value) (types.Value, string) {
			f, ok := types.ParseFloat(v.(string), bits)
			if !ok {
				return notA(v.(string), to)
			}
			return f, ""
		}
	case from.Kind == types.Boolean:
		return func(v types.Value) (types.Value, string) { return float64(bit(v.(bool))), "" }
	case from.Kind == types.Decimal:
		return func(v types.Value) (types.Value, string) { return cut(v.(types.Int128).Float(from.Scale)), "" }
	case from.IsFloating():
		return func(v types.Value) (types.Value, string) { return cut(v.(float64)), "" }
	case bits == 32: // by way of a DOUBLE it would be rounded twice
		return func(v types.Value) (types.Value, string) { return float64(float32(v.(int64))), "" }
	}
	return func(v types.Value) (types.Value, string) { return cut(float64(v.(int64))), "" }
}

func toDecimal(from, to types.Type) converter {
	null := func(x types.Int128, ok bool) (types.Value, string) {
		if !ok {
			return nil, ""
		}
		return x, ""
	}
	switch {
	case from.IsText():
		return func(v types.Value) (types.Value, string) {
			x, ok, fits := types.ParseDecimal(types.Trim(v.(string)), to.Scale, to.Precision)
			if !ok || !fits {
				return notA(v.(string), to)
			}
			return x, ""
		}
	case from.Kind == types.Boolean:
		return func(v types.Value) (types.Value, string) {
			return null(types.Of128(bit(v.(bool))).Rescale(0, to.Scale, to.Precision))
		}
	case from.IsFloating():
		return func(v types.Value) (types.Value, string) { // a FLOAT shows what it has beyond its own digits
			return null(doubleToDecimal(v.(float64), to.Scale, to.Precision))
		}
	case from.Kind == types.Decimal:
		return func(v types.Value) (types.Value, string) {
			return null(v.(types.Int128).Rescale(from.Scale, to.Scale, to.Precision))
		}
	}
	return func(v types.Value) (types.Value, string) {
		return null(types.Of128(v.(int64)).Rescale(0, to.Scale, to.Precision))
	}
}

// doubleToDecimal rounds f as it is written. It reports false if the result has no room.
func doubleToDecimal(f float64, scale, precision int) (types.Int128, bool) {
	if math.IsNaN(f) || math.IsInf(f, 0) {
		return types.Int128{}, false
	}
	digits, written := shortestDigits(f)
	return types.Of128(digits).Rescale(written, scale, precision)
}

func toTemporal(from, to types.Type, zone *time.Location) converter {
	if from.IsText() {
		return parseTemporal(to, zone)
	}
	switch {
	case from.Kind == types.Time && to.Kind == types.Time && to.Precision < from.Precision:
		return func(v types.Value) (types.Value, string) { return cutTime(v.(int64), to), "" }
	case from.Kind == to.Kind && !to.IsTimestamp():
		return same
	case from.Kind == types.Date:
		return func(v types.Value) (types.Value, string) {
			if !to.Holds(v.(int64)) {
				return outside(to)
			}
			at := to.At(v.(int64), 0)
			if to.Kind == types.TimestampLtz {
				at = to.Instant(at, zone)
			}
			return at, ""
		}
	case from.Kind == types.Time:
		return func(v types.Value) (types.Value, string) {
			at := to.At(0, v.(int64))
			if to.Kind == types.TimestampLtz {
				at = to.Instant(at, zone)
			}
			return at, ""
		}
	}
	return func(v types.Value) (types.Value, string) {
		at := v.(int64)
		if from.Kind == types.TimestampLtz && to.Kind != types.TimestampLtz {
			at = from.Local(at, zone)
		}
		days, nanos := from.Split(at)
		switch to.Kind {
		case types.Date:
			return days, ""
		case types.Time:
			return cutTime(nanos, to), ""
		}
		if !to.Holds(days) {
			return outside(to)
		}
		at = to.At(days, nanos)
		if from.Kind == types.Timestamp && to.Kind == types.TimestampLtz {
			at = to.Instant(at, zone)
		}
		return at, ""
	}
}

// cutTime drops the digits of a time of the day that its type does not have.
func cutTime(nanos int64, t types.Type) int64 {
	return nanos - nanos%int64(types.Pow10(9-t.Precision).Lo)
}

// parseTime reads a time of the day. As in Flink, it keeps milliseconds whatever the precision of the type, and no more.
func parseTime(s string) (int64, bool) {
	nanos, ok := types.ParseTime(s)
	return cutTime(nanos, types.Type{Kind: types.Time, Precision: types.MaxTimePrecision}), ok
}

func outside(to types.Type) (types.Value, string) {
	return nil, "a " + to.Nullable().String() + " covers the years 1677 to 2262; for others use TIMESTAMP(6)"
}

func parseTemporal(to types.Type, zone *time.Location) converter {
	return func(v types.Value) (types.Value, string) {
		s := v.(string)
		at, ok := int64(0), false
		switch to.Kind {
		case types.Date:
			at, ok = types.ParseDate(s)
		case types.Time:
			at, ok = parseTime(s)
		default:
			if at, ok = to.ParseTimestamp(s, ' '); ok && to.Kind == types.TimestampLtz {
				at = to.Instant(at, zone)
			}
		}
		if !ok {
			return notA(s, to)
		}
		return at, ""
	}
}

func toList(from, to types.Type, zone *time.Location) converter {
	fields := make([]converter, len(to.Fields))
	for i, f := range to.Fields {
		fields[i] = convert(from.Fields[i].Type, f.Type, zone)
	}
	var elem converter
	if to.Kind == types.Array {
		elem = convert(*from.Elem, *to.Elem, zone)
	}
	return func(v types.Value) (types.Value, string) {
		list := v.([]types.Value)
		out := make([]types.Value, len(list))
		for i, x := range list {
			f := elem
			if f == nil {
				f = fields[i]
			}
			if x == nil {
				continue
			}
			var msg string
			if out[i], msg = f(x); msg != "" {
				return nil, msg
			}
		}
		return out, ""
	}
}

func toEntries(from, to types.Type, zone *time.Location) converter {
	value := convert(*from.Elem, *to.Elem, zone)
	key := value
	if to.Kind == types.Map {
		key = convert(*from.Key, *to.Key, zone)
	} else {
		value = same
	}
	return func(v types.Value) (types.Value, string) {
		var out []types.Entry
		for _, e := range v.([]types.Entry) {
			var msg string
			if e.Key != nil {
				if e.Key, msg = key(e.Key); msg != "" {
					return nil, msg
				}
			}
			if e.Value != nil {
				if e.Value, msg = value(e.Value); msg != "" {
					return nil, msg
				}
			}
			out = append(out, e)
		}
		return out, ""
	}
}
