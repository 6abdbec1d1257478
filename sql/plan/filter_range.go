package plan

import (
	"slices"

	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

// RangeTest compares a DECIMAL, DATE or timestamp column with a constant. A source that knows the least and greatest value of some rows
// can skip them by it.
type RangeTest struct {
	Column int
	op     string
	value  types.Value
	// The scales of a DECIMAL column and of the constant.
	columnScale, valueScale int
}

// RangeTests are true of each row that is used.
func (f Filter) RangeTests() (common []RangeTest) {
	for reader, all := range f.anyOf {
		var own []RangeTest
		for _, x := range all {
			if t, ok := rangeTestOf(x); ok && (reader == 0 || slices.Contains(common, t)) {
				own = append(own, t)
			}
		}
		common = own
	}
	return common
}

func rangeTestOf(x expr.Expr) (RangeTest, bool) {
	c, ok := x.(*expr.Call)
	if !ok || mirrored[c.Name] == "" {
		return RangeTest{}, false
	}
	l, op, r := c.Args[0], c.Name, c.Args[1]
	if _, ok := l.(*expr.Literal); ok {
		l, op, r = r, mirrored[op], l
	}
	if cast, ok := l.(*expr.Call); ok && cast.Name == "CAST" && keepsDigits(cast.Args[0].Type(), cast.T) {
		l = cast.Args[0]
	}
	of, isColumn := l.(*expr.Column)
	with, isConstant := r.(*expr.Literal)
	if !isColumn || !isConstant || with.Value == nil || of.T.Kind != with.T.Kind {
		return RangeTest{}, false
	}
	ok = of.T.Kind == types.Decimal || of.T.Kind == types.Date || of.T.IsTimestamp() && of.T.Nanos() == with.T.Nanos()
	return RangeTest{of.Index, op, with.Value, of.T.Scale, with.T.Scale}, ok
}

// keepsDigits reports whether a cast between two DECIMAL or two timestamp types rounds no value.
func keepsDigits(from, to types.Type) bool {
	if from.Kind == types.Decimal {
		return to.Kind == types.Decimal && from.Scale <= to.Scale
	}
	return from.IsTimestamp() && from.Kind == to.Kind && from.Precision <= to.Precision
}

// MayHold reports whether the test can be true of a value from low to high, which have the column's type and are not null.
func (t RangeTest) MayHold(low, high types.Value) bool {
	from, to := t.compare(low), t.compare(high)
	switch t.op {
	case "=":
		return from <= 0 && to >= 0
	case "<":
		return from < 0
	case "<=":
		return from <= 0
	case ">":
		return to > 0
	case ">=":
		return to >= 0
	}
	return from != 0 || to != 0
}

// compare orders a value of the column and the constant.
func (t RangeTest) compare(v types.Value) int {
	x, decimal := v.(types.Int128)
	if !decimal {
		return types.Of128(v.(int64)).Cmp(types.Of128(t.value.(int64)))
	}
	a, b := x.Big(), t.value.(types.Int128).Big()
	return a.Mul(a, types.Pow10(t.valueScale).Big()).Cmp(b.Mul(b, types.Pow10(t.columnScale).Big()))
}
