package contract

import (
	"math"
	"slices"

	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

// This file tells a source with an ordered index which part of it a query uses.

// Top says that, of the rows that pass a filter, only the first Rows in an order are used. Rows is 0 if all may be.
type Top struct {
	By   []rowdata.Order
	Rows int
	// Partial says that the order has further keys, which are not columns.
	Partial bool
}

// WithTop returns f with a Top. f must have all conditions that precede the sort.
func WithTop(f Filter, top Top) Filter {
	f.top = top
	return f
}

// TopOf returns what WithTop has set.
func TopOf(f Filter) Top { return f.top }

// Passes reports whether a row surely passes f.
func Passes(f Filter, row []types.Value) bool {
	mayFail := func(x expr.Expr) bool {
		v, err := f.evaluate(x, row)
		return err != nil || v != true
	}
	return slices.ContainsFunc(f.anyOf, func(all []expr.Expr) bool { return !slices.ContainsFunc(all, mayFail) })
}

// BoundsOf returns comparisons of a column, other than <>, that hold for each row which passes f. Their values have the
// column's type.
func BoundsOf(f Filter, column int) []Comparison {
	if len(f.anyOf) != 1 {
		return nil
	}
	return appendBounds(nil, f.anyOf[0], column)
}

func appendBounds(bounds []Comparison, conditions []expr.Expr, column int) []Comparison {
	for _, x := range conditions {
		c, ok := x.(*expr.Call)
		if ok && c.Name == "LET" { // BETWEEN evaluates its operand once
			bounds = appendBounds(bounds, inlined(c), column)
		}
		if !ok || Mirrored[c.Name] == "" || c.Name == "<>" {
			continue
		}
		for side, op := range []string{c.Name, Mirrored[c.Name]} {
			of, with := compared(c.Args[side], c.Args[1-side])
			if of == nil || of.Index != column || with == nil {
				continue
			}
			if bound := boundOf(of, op, with); bound.Value != nil {
				bounds = append(bounds, bound)
			}
		}
	}
	return bounds
}

// PostgreSQL's dialect compares floats by these functions. floatKey gives the bits of the magnitude, with the sign.
const floatKey, floatCast = "float key", "cast of real to double precision"

// compared returns the operands of a comparison as a column and a constant. Either is nil if it is something else.
func compared(x, y expr.Expr) (*expr.Column, *expr.Literal) {
	with, _ := y.(*expr.Literal)
	if c, ok := x.(*expr.Call); ok && c.Name == floatKey && with != nil && with.Value != nil {
		key := with.Value.(int64)
		x, with = c.Args[0], &expr.Literal{Value: math.Copysign(math.Float64frombits(uint64(max(key, -key))), float64(key)), T: c.Args[0].Type()}
	}
	if c, ok := x.(*expr.Call); ok && (c.Name == "CAST" || c.Name == floatCast) && c.T.Kind == types.Double && c.Args[0].Type().IsFloating() {
		x = c.Args[0] // a FLOAT is stored as a DOUBLE
	}
	return UncastColumn(x), with
}

// IsNull reports whether a column is null in each row that passes f.
func IsNull(f Filter, column int) bool {
	return len(f.anyOf) == 1 && slices.ContainsFunc(f.anyOf[0], func(x expr.Expr) bool {
		c, ok := x.(*expr.Call)
		if !ok || c.Name != "IS NULL" {
			return false
		}
		of, ok := c.Args[0].(*expr.Column)
		return ok && of.Index == column
	})
}

// boundOf has no Value unless the column's type can represent the constant.
func boundOf(of *expr.Column, op string, with *expr.Literal) Comparison {
	switch v, isFloat := with.Value.(float64); {
	case isFloat && of.T.IsFloating() && !math.IsNaN(v):
		if op == "<" || op == ">" { // a sort key does not tell -0 from 0
			op += "="
		}
		return Comparison{of.Index, op, v}
	case ComparesAsKey(with.T, of.T):
		return Comparison{of.Index, op, KeyValue(with.Value, with.T, of.T)}
	}
	return Comparison{}
}
