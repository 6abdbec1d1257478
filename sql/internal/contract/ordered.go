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
func BoundsOf(f Filter, column int) (bounds []Comparison) {
	if len(f.anyOf) != 1 {
		return nil
	}
	for _, x := range f.anyOf[0] {
		c, ok := x.(*expr.Call)
		if !ok || Mirrored[c.Name] == "" || c.Name == "<>" {
			continue
		}
		for side, op := range []string{c.Name, Mirrored[c.Name]} {
			of := UncastColumn(c.Args[side])
			with, isConstant := c.Args[1-side].(*expr.Literal)
			if of == nil || of.Index != column || !isConstant {
				continue
			}
			if bound := boundOf(of, op, with); bound.Value != nil {
				bounds = append(bounds, bound)
			}
		}
	}
	return bounds
}

// boundOf has no Value unless the column's type can represent the constant.
func boundOf(of *expr.Column, op string, with *expr.Literal) Comparison {
	switch v, isFloat := with.Value.(float64); {
	case isFloat && of.T.Kind == with.T.Kind && !math.IsNaN(v):
		if op == "<" || op == ">" { // a sort key does not tell -0 from 0
			op += "="
		}
		return Comparison{of.Index, op, v}
	case ComparesAsKey(with.T, of.T):
		return Comparison{of.Index, op, KeyValue(with.Value, with.T, of.T)}
	}
	return Comparison{}
}
