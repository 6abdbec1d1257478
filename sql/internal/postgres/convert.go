package postgres

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"math"
	"math/big"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/weirstream/weir/internal/pgtext"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

var text = types.Of(types.Varchar)

var kindNames = map[types.Kind]string{
	unknownKind: "unknown", types.Boolean: "boolean", types.SmallInt: "smallint", types.Int: "integer", types.BigInt: "bigint",
	types.Float: "real", types.Double: "double precision", types.Decimal: "numeric", types.Varchar: "text", types.Varbinary: "bytea",
	types.Date: "date", types.Time: "time", types.Timestamp: "timestamp", types.TimestampLtz: "timestamptz", intervalKind: "interval",
}

func nameOf(k types.Kind) string { return cmp.Or(kindNames[k], markedNames[k], k.String()) }

// ladders are the kinds that are converted implicitly, each to those behind it.
var ladders = [][]types.Kind{
	{types.SmallInt, types.Int, types.BigInt, types.Decimal, types.Float, types.Double},
	{types.Date, types.Timestamp, types.TimestampLtz},
}

func widens(from, to types.Kind) bool {
	return from == to || from == unknownKind || slices.ContainsFunc(ladders, func(l []types.Kind) bool {
		i := slices.Index(l, from)
		return i >= 0 && i < slices.Index(l, to)
	})
}

// Widens reports whether the common type of x and y is that of y, and differs from x in more than the range of an integer.
func Widens(x, y types.Type) bool {
	return x.Kind != y.Kind && x.Kind != unknownKind && !y.IsWhole() && widens(x.Kind, y.Kind)
}

func isWhole(k types.Kind) bool    { return types.Of(k).IsWhole() }
func isFloating(k types.Kind) bool { return types.Of(k).IsFloating() }
func isNumber(k types.Kind) bool   { return types.Of(k).IsNumber() }
func isMoment(k types.Kind) bool   { return slices.Contains(ladders[1], k) }

// storage is the engine's type for the values of a kind. Numerics are spelled.
func storage(k types.Kind) types.Type {
	switch k {
	case types.Decimal, intervalKind:
		return text
	case jsonKind, jsonbKind, charKind:
		return types.Marked(marks[k])
	case types.Array: // the only one that signatures have
		return arrayOf(text)
	case types.Time:
		return types.Type{Kind: k, Precision: types.MaxTimePrecision}
	}
	return types.Of(k)
}

// literalMark is in the field Interval of a string literal that is a column. In a UNION, the other side decides its type.
const literalMark = "literal"

// BranchType is the type t of column i in a branch of a set operation. Only a literal in the branch's own select list leaves the
// choice to the other side. One that has passed through a subquery or VALUES is text.
func BranchType(t types.Type, branch any, i int) types.Type {
	if t.Interval != literalMark {
		return t
	}
	if q, ok := branch.(*ast.Query); ok {
		return BranchType(t, q.Body, i)
	}
	if s, ok := branch.(*ast.Select); ok && i < len(s.Items) {
		if o, ok := s.Items[i].X.(*ast.Operation); ok && (o.Name == "VALUE" || o.Name == "SHOWN") {
			if _, isLiteral := o.Args[0].(*ast.Literal); isLiteral {
				return t
			}
		}
	}
	t.Interval = ""
	return t
}

// IsUntyped reports whether that column is such a literal.
func IsUntyped(t types.Type, branch any, i int) bool {
	return BranchType(t, branch, i).Interval == literalMark
}

// Common is the type of a column of UNION or VALUES, or of the keys of a join if they are compared. Numbers and times must be converted
// to it by Cast.
func Common(x, y types.Type, compared bool) (t types.Type, ok bool) {
	t, ok = types.Common(x, y)
	switch {
	case !ok || x.Kind == types.Null || y.Kind == types.Null:
	case elementMark(x) != "" || elementMark(y) != "":
		ok = types.Same(x, y)
	case t.Kind == types.Array: // Flink's conversions of the elements are not PostgreSQL's
		ok = types.Same(x, y) || t.Elem.IsWhole() || t.Elem.IsText()
	case x.IsText() && !types.Same(x, y):
		if x.Interval == literalMark {
			x = y
		}
		t.Length = anyVarchar.Length
		if x.Kind == types.Char || x.Length > t.Length {
			t.Length = types.MaxLength
		}
	case t.Kind == types.Decimal:
		if isPlain(x) || isPlain(y) {
			t.Interval = pgtext.Numeric
		} else if x.Scale != y.Scale || x.Interval != "" || y.Interval != "" {
			t.Interval = vagueMark
		}
	case t.IsFloating() && x.Kind != y.Kind:
		t.Kind = types.Float
		if compared || x.Kind == types.Double || y.Kind == types.Double {
			t.Kind = types.Double
		}
	case t.IsTimestamp():
		t.Precision = min(t.Precision, 6)
	}
	return t, ok
}

// Cast returns the node that converts x to the result of Common.
func Cast(at ast.At, x ast.Expr, to types.Type) ast.Expr {
	if isMoment(to.Kind) || to.IsNumber() && to.Kind != types.TinyInt {
		return &ast.Operation{At: at, Name: "CAST", Args: []ast.Expr{x}, To: to}
	}
	return &ast.Cast{At: at, X: x, To: to}
}

// known makes a value of unknown kind a text.
func (b *binder) known(v value) value {
	if v.kind == unknownKind {
		return b.convert(v, types.Varchar)
	}
	return v
}

// spell returns a number as a spelled numeric.
func (b *binder) spell(v value) value {
	v = b.certain(b.convert(v, types.Decimal))
	if !v.spelled {
		scale := v.scale
		f := func(a []types.Value) (types.Value, error) { return a[0].(types.Int128).Text(scale), nil }
		v.x, v.spelled = b.call("numeric", text, f, v.x), true
	}
	return v
}

// convert casts a value to a type without a length or a precision.
func (b *binder) convert(v value, to types.Kind) value {
	switch {
	case v.kind == to:
		return v
	case to == types.Array:
		b.fail("this value needs a cast to the type of the array, as in '{}'::integer[]")
	case v.parameter != nil:
		t := storage(to)
		if to == types.Decimal {
			t = types.Of(to)
		} else if to == intervalKind {
			t = types.Marked(types.PostgresInterval)
		}
		return b.convert(b.of(&expr.Literal{T: b.ParameterType(v.parameter, t)}), to)
	case v.kind == unknownKind:
		return b.constant(v, to)
	case v.kind == types.Array && to == types.Varchar:
		return b.arrayText(v)
	case v.printed != nil && to == types.Varchar:
		return b.retyped(value{x: v.printed}, text)
	case marks[v.kind] != "" || marks[to] != "":
		return b.convertMarked(v, to)
	case isWhole(v.kind) && to == types.Decimal:
		return b.of(b.flinkCast(v.x, v.x.Type().AsDecimal().Nullable()))
	case isWhole(v.kind) && isWhole(to) && v.kind < to:
		return b.of(b.flinkCast(v.x, types.Of(to)))
	case v.certainty != exact && isFloating(to):
		v = b.approximate(v)
	case v.certainty != exact && isWhole(to):
		v = b.beforeRounding(v, "round", 0)
	case v.plain && to == types.Varchar:
		b.fail("the decimals of a numeric without a precision are not known: apply ROUND or trim_scale before it becomes text or JSON, %s",
			plainAdvice)
	case v.kind == types.Decimal && to == types.Varchar && v.vague:
		b.NeedsDecimals()
		b.fail("the decimals of this numeric are not known after a subquery or an aggregate: ROUND it before it becomes text")
	case v.kind == types.Decimal:
		v = b.spell(v)
	}
	from, name := v.kind, "cast of "+nameOf(v.kind)+" to "+nameOf(to)
	if converter(from, to, time.UTC) == nil {
		b.fail("cannot cast type %s to %s", nameOf(from), nameOf(to))
	}
	if isMoment(from) && isMoment(to) {
		name = "CAST" // by which filters on the clock are maintained
	}
	x := b.open(name, storage(to), true, func(zone *time.Location) expr.Scalar {
		f := converter(from, to, zone)
		return func(a []types.Value) (types.Value, error) { return f(a[0]) }
	}, v.x)
	if to == types.Decimal {
		return loose(x)
	}
	return value{x: x, kind: to}
}

// constant reads a string literal or NULL as a value of a kind.
func (b *binder) constant(v value, to types.Kind) value {
	l, ok := v.x.(*expr.Literal)
	if !ok || l.Value == nil {
		if to == types.Decimal {
			return b.of(&expr.Literal{T: types.Of(to)})
		}
		return value{x: &expr.Literal{T: storage(to)}, kind: to}
	}
	parsed, err := parse(l.Value.(string), to, cmp.Or(b.Scope.Env.Zone, time.UTC))
	if err != nil {
		b.fail("%v", err)
	}
	x := &expr.Literal{Value: parsed, T: storage(to).Required()}
	if to != types.Decimal {
		return value{x: x, kind: to}
	}
	n := numericOf(parsed)
	t := types.Type{Kind: to, NotNull: true, Precision: max(len(new(big.Int).Abs(n.digits).String()), n.scale), Scale: n.scale}
	if t.Precision > types.MaxDigits {
		return value{x: x, kind: to, spelled: true, scale: n.scale}
	}
	d, _ := types.OfBig(n.digits, t.Precision) // it has that many digits
	return b.of(&expr.Literal{Value: d, T: t})
}

// cast is an explicit cast.
func (b *binder) cast(v value, to types.Type) value {
	v.argument = false
	if to.Mark() != "" {
		return b.castMarked(v, to)
	}
	if to.Kind == types.Array {
		return b.castArray(v, to)
	}
	if to.Kind == types.Decimal && to.Precision > 0 {
		return b.of(b.call("numeric cast", to, func(a []types.Value) (types.Value, error) {
			return numericOf(a[0]).round(to.Scale).exactly(to)
		}, b.beforeRounding(v, "round", to.Scale).x))
	}
	v = b.convert(v, to.Kind)
	switch {
	case to.Interval == ast.UUID:
		v.x = b.call("uuid", text, func(a []types.Value) (types.Value, error) { return parseUUID(a[0]) }, v.x)
	case to.Kind == types.Varchar && to.Length < types.MaxLength:
		to.Interval = ""
		v.x = b.call("varchar", to, func(a []types.Value) (types.Value, error) { return left(a[0].(string), int64(to.Length)), nil }, v.x)
	case to.Kind == types.Varchar:
		v.x = b.flinkCast(v.x, text)
	case to.IsTimestamp() && to.Precision < 6:
		unit := int64(math.Pow10(6 - to.Precision))
		v.x = b.call("round", to, func(a []types.Value) (types.Value, error) {
			since := a[0].(int64) - epoch2000
			return epoch2000 + (since+int64(cmp.Compare(since, 0))*unit/2)/unit*unit, nil
		}, v.x)
	}
	return v
}

func parseUUID(text types.Value) (types.Value, error) {
	if s := pgtext.UUID(text.(string)); s != "" {
		return s, nil
	}
	return nil, fmt.Errorf("invalid input syntax for type uuid: %.60q", text)
}

type conversion func(types.Value) (types.Value, error)

// converter returns nil if there is no such cast.
func converter(from, to types.Kind, zone *time.Location) conversion {
	switch {
	case kindNames[from] == "" || kindNames[to] == "":
	case from == types.Varchar:
		return func(v types.Value) (types.Value, error) { return parse(v.(string), to, zone) }
	case to == types.Varchar:
		return func(v types.Value) (types.Value, error) { return format(v, from, zone), nil }
	case isNumber(from) && isNumber(to):
		return func(v types.Value) (types.Value, error) { return convertNumber(v, from, to) }
	case from == types.Int && to == types.Boolean:
		return func(v types.Value) (types.Value, error) { return v.(int64) != 0, nil }
	case from == types.Boolean && to == types.Int:
		return func(v types.Value) (types.Value, error) { return map[bool]int64{true: 1}[v.(bool)], nil }
	case isMoment(from) && (isMoment(to) || to == types.Time && from != types.Date):
		return func(v types.Value) (types.Value, error) { return momentOf(wallOf(v, from, zone), to, zone) }
	}
	return nil
}

func convertNumber(v types.Value, from, to types.Kind) (types.Value, error) {
	switch v := v.(type) {
	case int64:
		if to == types.Float {
			return float64(float32(v)), nil
		} else if to == types.Double {
			return float64(v), nil
		}
		return whole(v, true, to)
	case float64:
		switch {
		case isWhole(to):
			r := math.RoundToEven(v)
			return whole(int64(r), r >= math.MinInt64 && r < -math.MinInt64, to)
		case to == types.Decimal && from == types.Float:
			return parse(strconv.FormatFloat(v, 'g', 6, 64), to, nil)
		case to == types.Decimal:
			return parse(strconv.FormatFloat(v, 'g', 15, 64), to, nil)
		}
		return floating(v, to, math.IsInf(v, 0), v == 0)
	}
	if isFloating(to) {
		return parse(v.(string), to, nil)
	}
	n := numericOf(v).round(0).digits
	return whole(n.Int64(), n.IsInt64(), to)
}

// whole checks the range of an integer. fits says that n is the true result.
func whole(n int64, fits bool, k types.Kind) (types.Value, error) {
	if !fits || k == types.Int && n != int64(int32(n)) || k == types.SmallInt && n != int64(int16(n)) {
		return nil, fmt.Errorf("%s out of range", nameOf(k))
	}
	return n, nil
}

// floating rounds a result to its kind, and refuses an infinity or a zero that only the range has caused.
func floating(f float64, k types.Kind, mayBeInfinite, mayBeZero bool) (types.Value, error) {
	if k == types.Float {
		f = float64(float32(f))
	}
	if math.IsInf(f, 0) && !mayBeInfinite || f == 0 && !mayBeZero {
		return nil, fmt.Errorf("value out of range for type %s", nameOf(k))
	}
	return f, nil
}

const blanks = " \t\n\r\f\v"

var floatSyntax = regexp.MustCompile(`^(?i:([+-]?(?:\d+\.?\d*|\.\d+))(?:e([+-]?\d{1,3}))?|nan|[+-]?inf(?:inity)?)$`)

// parse reads the text of a value. It takes fewer forms of dates and intervals than PostgreSQL.
func parse(s string, to types.Kind, zone *time.Location) (types.Value, error) {
	switch trimmed := strings.Trim(s, blanks); {
	case to == types.Varchar || to == charKind:
		return s, nil
	case isJSON(to):
		return parseJSON(s, to)
	case to == types.Varbinary:
		digits, isHex := strings.CutPrefix(s, `\x`)
		if raw, err := hex.DecodeString(digits); isHex && err == nil { // other text with a backslash is refused below
			return string(raw), nil
		} else if !strings.Contains(s, `\`) {
			return s, nil
		}
	case to == types.Boolean:
		if i := slices.Index(strings.Fields("f t false true n y no yes off on 0 1"), strings.ToLower(trimmed)); i >= 0 {
			return i%2 == 1, nil
		}
	case isWhole(to):
		if n, err := strconv.ParseInt(trimmed, 10, 64); err == nil { // other text is refused below
			return whole(n, true, to)
		}
	case isFloating(to):
		if m := floatSyntax.FindStringSubmatch(trimmed); m != nil {
			f, err := strconv.ParseFloat(trimmed, 32<<(to-types.Float))
			return floating(f, to, err == nil, !strings.ContainsAny(m[1], "123456789"))
		}
	case to == types.Decimal:
		if m := floatSyntax.FindStringSubmatch(trimmed); m != nil && m[1] != "" && len(trimmed) <= maxNumericDigits {
			n := numericOf(m[1])
			exponent, _ := strconv.Atoi(m[2]) // 0 if there is none
			n.scale -= exponent
			return n.round(max(n.scale, 0)).text()
		}
	case to == intervalKind:
		if i, ok := parseInterval(trimmed); ok {
			return i.value()
		}
	case isMoment(to) || to == types.Time:
		return parseMoment(trimmed, to, zone)
	}
	return nil, invalid(s, to)
}

func invalid(s string, k types.Kind) error {
	return fmt.Errorf("invalid or unsupported input syntax for type %s: %.60q", nameOf(k), s)
}

// format is the cast of a value to text.
func format(v types.Value, k types.Kind, zone *time.Location) string {
	switch {
	case k == types.Boolean:
		return strconv.FormatBool(v.(bool))
	case isWhole(k):
		return strconv.FormatInt(v.(int64), 10)
	case isFloating(k):
		return pgtext.Float(v.(float64), 32<<(k-types.Float))
	case k == types.Varbinary:
		return `\x` + hex.EncodeToString([]byte(v.(string)))
	case k == types.Date:
		return types.DateText(v.(int64))
	case k == types.Time:
		return time.Unix(0, v.(int64)).UTC().Format("15:04:05.999999")
	case k == types.Timestamp:
		return pgtext.Timestamp(wallOf(v, k, zone))
	case k == types.TimestampLtz:
		return pgtext.Instant(time.UnixMicro(v.(int64)).In(zone))
	case k == intervalKind:
		return intervalOf(v).String()
	}
	return v.(string)
}
