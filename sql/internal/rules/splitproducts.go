package rules

import (
	"slices"

	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/types"
)

// This file lets streamaggregate.go split SUM(o.quantity * p.price), which reads both inputs of a join. All facts of a partial group
// meet the same price, so the partial call sums the quantities, and the final call multiplies that sum by the price, its weight.
// That is exact for integers, which wrap around in the same way, and for decimals that leave room for the digits of the sum.

// noWeight stands for the weight of a call that is not factored.
const noWeight = -1

// factored is an aggregation whose sums of products have been reduced to one of their factors.
type factored struct {
	in    *logical.Node
	calls []logical.Call
	// weights has, for each call, the column of in with its other factor.
	weights []int
}

// unfactored returns the calls of an aggregation as they are.
func unfactored(n *logical.Node) factored {
	return factored{n.Inputs[0], n.Calls, slices.Repeat([]int{noWeight}, len(n.Calls))}
}

// factor rewrites each SUM(a * b) of the aggregation n whose factors come from different inputs of joins. One factor
// remains the argument of the SUM, and the other becomes its weight.
//
// It is not known yet which input will be the facts, so the caller tries both. first, 0 or 1, says which factor of the
// first such product comes from the facts. Each further product must have a factor from the same inputs. ok is false if
// one does not, or if there is no such product.
func (g *splitGroup) factor(n *logical.Node, first int) (f factored, ok bool) {
	f = unfactored(n)
	base, columns, fields := f.in, logical.ColumnsAt(f.in.Columns, 0), slices.Clone(f.in.Columns)
	for ; base.IsProjection() && g.mayCross(base); base = base.Inputs[0] {
		columns = logical.Substituted(columns, base.Projection())
		if slices.ContainsFunc(columns, logical.Unpushable) {
			return f, false
		}
	}
	add := func(x expr.Expr) int {
		b := logical.NewBound(x, func(c int) (logical.Field, bool) { return base.Columns[c], true })
		columns, fields = append(columns, x), append(fields, b.Field)
		return len(columns) - 1
	}
	var facts []*logical.Node
	f.calls = slices.Clone(f.calls)
	for i := range f.calls {
		c := &f.calls[i]
		factors := factorsOf(*c, columns)
		if factors == nil {
			continue
		}
		read := [2][]*logical.Node{inputsRead(base, expr.Columns(factors[0])), inputsRead(base, expr.Columns(factors[1]))}
		if len(read[0]) == 0 || len(read[1]) == 0 || slices.Equal(read[0], read[1]) {
			continue
		}
		if facts == nil {
			facts = read[first]
		}
		own := slices.IndexFunc(read[:], func(inputs []*logical.Node) bool { return slices.Equal(inputs, facts) })
		if own < 0 {
			return f, false
		}
		term := factors[own]
		if c.Spec.Type.Kind == types.Decimal { // a sum of integers would wrap around
			term, ok = expr.Assign(term, term.Type().AsDecimal())
			if !ok {
				return f, false
			}
		}
		c.Spec.Args, c.Signature.Args, f.weights[i] = []int{add(term)}, []types.Type{term.Type()}, add(factors[1-own])
		sum, err := aggregate.Bind(c.Signature)
		if err != nil {
			return f, false
		}
		c.Text, c.Spec.Type, c.Field.Type = "SUM("+fields[c.Spec.Args[0]].Name+")", sum.Result, sum.Result
	}
	if facts == nil {
		return f, false
	}
	f.in = g.Reproject(base, columns, fields)
	g.isNet[f.in] = true
	return f, true
}

// factorsOf returns the two factors if c sums a product that can be factored, or else nil. columns has the expression
// of each column of the call's input. The product must be exact, and must be the one that expr.Product builds, since
// weighted multiplies with that function.
func factorsOf(c logical.Call, columns []expr.Expr) []expr.Expr {
	if c.Signature.Name != "SUM" || c.Signature.Distinct || c.Signature.Remote != nil {
		return nil
	}
	x, isCall := columns[c.Spec.Args[0]].(*expr.Call)
	if !isCall || x.Name != "*" || !x.T.IsExact() || x.T.Kind == types.Decimal && x.T.Precision > maxSplitDigits {
		return nil
	}
	if again := expr.Product(x.Args[0], x.Args[1]); !expr.Equal(again, x) || !types.Same(again.Type(), x.T) {
		return nil
	}
	return x.Args
}

// inputsRead returns the inputs of the joins directly upstream of n from which some of its columns are computed.
func inputsRead(n *logical.Node, columns []int) []*logical.Node {
	switch {
	case len(columns) == 0:
		return nil
	case isPlainCalc(n):
		return inputsRead(n.Inputs[0], sortedSet(columnsIn(logical.Picked(n.Projection(), columns))))
	case n.Kind == logical.KindJoin:
		width := len(n.Inputs[logical.LeftSide].Columns)
		return slices.Concat(inputsRead(n.Inputs[logical.LeftSide], within(columns, 0, width)),
			inputsRead(n.Inputs[logical.RightSide], within(columns, width, len(n.Columns))))
	}
	return []*logical.Node{n}
}

// weighted appends to rows a column with the product of the columns partial and weight, and returns its position. term
// is the type of the values that were summed in partial.
func (o *optimizer) weighted(rows *logical.Node, partial, weight int, term types.Type) (_ *logical.Node, column int, ok bool) {
	sum := rows.Column(partial)
	if term.Kind == types.Decimal { // with all digits of the sum's type, the product would lose some of its scale
		sum, ok = expr.Assign(sum, types.DecimalOf(term.Precision+types.MaxDigits-maxSplitDigits, term.Scale))
		if !ok {
			return rows, 0, false
		}
	}
	rows, column = o.withValue(rows, expr.Product(sum, rows.Column(weight)))
	return rows, column, true
}
