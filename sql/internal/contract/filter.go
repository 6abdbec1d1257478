package contract

import (
	"slices"

	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

// Filter says which rows of a table a job uses. A source may leave the others out. It need not: the job checks each row itself.
// Columns are named by their places among those that the source is asked for.
type Filter struct {
	anyOf [][]expr.Expr
	env   *expr.Env
	top   Top
}

// NewFilter returns the filter that passes a row if it meets all conditions of one list.
func NewFilter(anyOf [][]expr.Expr, env *expr.Env) Filter { return Filter{anyOf: anyOf, env: env} }

// Comparison compares a column with a constant that is not null. Op is =, <>, <, <=, > or >=.
type Comparison struct {
	Column int
	Op     string
	Value  types.Value
}

// Comparisons are true of each row that is used. They are about whole numbers, dates and texts.
func (f Filter) Comparisons() (common []Comparison) {
	for reader, all := range f.anyOf {
		var own []Comparison
		for _, x := range all {
			if c, ok := ComparisonOf(x); ok && (reader == 0 || slices.Contains(common, c)) {
				own = append(own, c)
			}
		}
		common = own
	}
	return common
}

// StoredComparisons are Comparisons, and those of timestamps. exact says that a row which passes them is used.
func (f Filter) StoredComparisons() (all []Comparison, exact bool) {
	all = f.Comparisons()
	for _, t := range f.RangeTests() {
		c := Comparison{t.Column, t.op, t.value}
		if _, isTime := t.value.(int64); isTime && !slices.Contains(all, c) {
			all = append(all, c)
		}
	}
	return all, len(f.anyOf) == 1 && len(all) == len(f.anyOf[0])
}

// Mirrored has for each comparison the one that holds when its sides are swapped.
var Mirrored = map[string]string{"=": "=", "<>": "<>", "<": ">", "<=": ">=", ">": "<", ">=": "<="}

// ComparisonOf reads a condition that compares a column with a constant.
func ComparisonOf(x expr.Expr) (Comparison, bool) {
	c, ok := x.(*expr.Call)
	if !ok || Mirrored[c.Name] == "" {
		return Comparison{}, false
	}
	l, op, r := c.Args[0], c.Name, c.Args[1]
	if _, ok := l.(*expr.Literal); ok {
		l, op, r = r, Mirrored[op], l
	}
	if cast, ok := l.(*expr.Call); ok && cast.Name == "CAST" && widens(cast.Args[0].Type(), cast.T) {
		l = cast.Args[0]
	}
	of, isColumn := l.(*expr.Column)
	with, isConstant := r.(*expr.Literal)
	if !isColumn || !isConstant || with.Value == nil || !of.T.IsWhole() && of.T.Kind != types.Varchar && of.T.Kind != types.Date {
		return Comparison{}, false
	}
	return Comparison{of.Index, op, with.Value}, true
}

// widens says that a cast leaves all values as they are.
func widens(from, to types.Type) bool {
	return from.IsWhole() && to.IsWhole() && from.Kind <= to.Kind || from.IsText() && to.Kind == types.Varchar && to.Length == types.MaxLength
}

// On is the part of the filter that reads no other columns than the given ones. ok is false if that part passes every row.
func (f Filter) On(columns []int) (part Filter, ok bool) {
	part.env = f.env
	for _, all := range f.anyOf {
		part.anyOf = append(part.anyOf, slices.DeleteFunc(slices.Clone(all), func(x expr.Expr) bool {
			return slices.ContainsFunc(expr.Columns(x), func(c int) bool { return !slices.Contains(columns, c) })
		}))
	}
	return part, !slices.ContainsFunc(part.anyOf, func(all []expr.Expr) bool { return len(all) == 0 })
}

// MayPass says whether a row with these values may be used. A condition that cannot be worked out is left to the job. Several
// goroutines may call it at once.
func (f Filter) MayPass(row []types.Value) bool {
	fails := func(x expr.Expr) bool {
		v, err := f.evaluate(x, row)
		return err == nil && v != true
	}
	return slices.ContainsFunc(f.anyOf, func(all []expr.Expr) bool { return !slices.ContainsFunc(all, fails) })
}

func (f Filter) evaluate(x expr.Expr, row []types.Value) (types.Value, error) {
	return expr.Evaluate(expr.Rewrite(x, func(x expr.Expr) expr.Expr {
		if c, ok := x.(*expr.Column); ok {
			return &expr.Literal{Value: row[c.Index], T: c.T}
		}
		return nil
	}), f.env)
}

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
	if !ok || Mirrored[c.Name] == "" {
		return RangeTest{}, false
	}
	l, op, r := c.Args[0], c.Name, c.Args[1]
	if _, ok := l.(*expr.Literal); ok {
		l, op, r = r, Mirrored[op], l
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
