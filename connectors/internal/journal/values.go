package journal

import (
	"fmt"
	"math"

	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/sql/types"
)

// microseconds is the least precision of the times in a store.
const microseconds = 6

// rules are the replica.TypeRules of all stores. Their strings have no maximum length.
type rules struct{}

func (rules) Holds(f replica.Field, t types.Type) bool  { return Holds(f.Type, t) }
func (rules) Widens(f replica.Field, t types.Type) bool { return Holds(t, f.Type) }

func (rules) NewField(c types.Field, lastID *int) (replica.Field, error) {
	t := elementOf(c.Type)
	if !t.IsNumber() && !t.IsTemporal() && !IsText(t) && !t.IsBytes() && t.Kind != types.Boolean {
		return replica.Field{}, fmt.Errorf("column %s has the type %s, which the sink does not support; cast it to STRING", c.Name, c.Type)
	}
	if c.Type.IsTemporal() && c.Type.Kind != types.Date { // so the text of a value stays the same when its column is widened
		c.Type.Precision = max(c.Type.Precision, microseconds)
	}
	*lastID++
	return replica.Field{ID: *lastID, Field: types.Field{Name: c.Name, Type: c.Type}}, nil
}

// elementOf returns the type of the innermost elements of an array, and any other type as it is.
func elementOf(t types.Type) types.Type {
	for t.Kind == types.Array {
		t = *t.Elem
	}
	return t
}

// IsText reports whether the values of a type are stored as the strings that they are.
func IsText(t types.Type) bool { return t.IsText() || t.Kind == types.Variant || t.Kind == types.Null }

// Holds reports whether a column of the type to can store every value of the type from.
func Holds(to, from types.Type) bool {
	switch {
	case from.Kind == types.Array:
		return to.Kind == types.Array && Holds(*to.Elem, *from.Elem)
	case from.IsExact() && to.Kind == types.Decimal:
		from = from.AsDecimal()
		return to.Scale >= from.Scale && to.Precision-to.Scale >= from.Precision-from.Scale
	case from.IsWhole():
		return to.IsWhole() && to.Kind >= from.Kind
	case from.IsFloating():
		return to.IsFloating() && to.Kind >= from.Kind
	case IsText(from):
		return IsText(to)
	case from.IsBytes():
		return to.IsBytes()
	}
	return to.Kind == from.Kind && to.Precision >= from.Precision
}

var integerBits = map[types.Kind]int{types.TinyInt: 8, types.SmallInt: 16, types.Int: 32, types.BigInt: 64}

// convert gives a value the type of its field, and reports whether that keeps it as it is.
func convert(from, to *types.Type, v types.Value) (types.Value, bool) {
	switch {
	case v == nil, from.Kind == to.Kind && from.Kind != types.Array && from.Precision == to.Precision && from.Scale == to.Scale:
		return v, true
	case from.Kind == types.Array && to.Kind == types.Array:
		list, fits := make([]types.Value, len(v.([]types.Value))), true
		for i := 0; fits && i < len(list); i++ {
			list[i], fits = convert(from.Elem, to.Elem, v.([]types.Value)[i])
		}
		return list, fits
	case from.IsExact() && to.IsExact():
		return convertExact(from, to, v)
	case from.IsFloating() && to.IsFloating():
		x := v.(float64)
		return v, to.Kind == types.Double || float64(float32(x)) == x || math.IsNaN(x)
	case from.IsTimestamp() && from.Kind == to.Kind && (from.Nanos() || to.Nanos()):
		at := from.Std(v.(int64))
		converted := to.OfStd(at)
		return converted, to.Std(converted).Equal(at) && Infinity(*from, v) == 0
	}
	return v, from.Kind == to.Kind || IsText(*from) && IsText(*to) || from.IsBytes() && to.IsBytes()
}

func convertExact(from, to *types.Type, v types.Value) (types.Value, bool) {
	x, isDecimal := v.(types.Int128)
	if !isDecimal {
		x = types.Of128(v.(int64))
	}
	scaled, fits := x.Rescale(from.Scale, to.Scale, to.AsDecimal().Precision)
	back, _ := scaled.Rescale(to.Scale, from.Scale, types.MaxDigits)
	fits = fits && back == x
	if to.Kind == types.Decimal {
		return scaled, fits
	}
	n, isSmall := scaled.Int64()
	unused := 64 - integerBits[to.Kind]
	return n, fits && isSmall && n<<unused>>unused == n
}

// Infinity returns 1 or -1 for a date or timestamp that stands for PostgreSQL's infinity or -infinity, and 0 for all other values.
func Infinity(t types.Type, v types.Value) int {
	x, isInteger := v.(int64)
	switch limit := infinity(t); {
	case !isInteger || limit == 0:
	case x == limit:
		return 1
	case x == -limit:
		return -1
	}
	return 0
}

func infinity(t types.Type) int64 {
	switch {
	case t.Kind == types.Date:
		return math.MaxInt32
	case t.IsTimestamp():
		return math.MaxInt64
	}
	return 0
}
