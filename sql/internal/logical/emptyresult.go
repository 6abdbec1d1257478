package logical

import (
	"maps"
	"slices"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/expr"
)

// This file decides which aggregations without GROUP BY give a materialized table their row for an empty input.
//
// The input of a new table is empty until its first rows arrive. A job that failed on the row of that moment, as on
// 1 / COUNT(*), would never get further. So the row's values are followed downstream, as in constant propagation.

// IsGlobalAggregate reports whether n is a streaming aggregation without keys.
func (n *Node) IsGlobalAggregate() bool {
	group := OpOf[GroupOp](n)
	return group != nil && len(group.Keys) == 0 && !group.AtEnd
}

// WhyNoEmptyResult says why a global aggregate must not emit its row for an empty input; "" if it may. order has the nodes
// of the plan, inputs first.
func (p *Planner) WhyNoEmptyResult(aggregate *Node, order []*Node) string {
	switch {
	case OpOf[GroupOp](aggregate).TTL > 0:
		return "its state has a time to live"
	case aggregate.Async != nil || slices.ContainsFunc(aggregate.Calls, func(c Call) bool { return c.Signature.Remote != nil }):
		return "it runs in a worker process"
	}
	known := map[*Node]constants{aggregate: {}}
	for i, c := range aggregate.Calls {
		var result column.Column
		c.Spec.Func.Accumulator().Result(&result, 0)
		known[aggregate][i] = &expr.Literal{Value: result.Value(c.Field.Type, 0), T: c.Field.Type}
	}
	for _, n := range order[slices.Index(order, aggregate)+1:] {
		out, fails := p.propagate(n, known)
		if fails {
			return "an expression fails for that row, such as a division by COUNT: divide by NULLIF(COUNT(…), 0)"
		}
		known[n] = out
	}
	return ""
}

// constants has the values of some columns of a row.
type constants map[int]*expr.Literal

// propagate returns what is known of the output of n for input rows with known values, and whether n may fail for them.
func (p *Planner) propagate(n *Node, known map[*Node]constants) (out constants, fails bool) {
	in := constants{}
	for i, input := range n.Inputs {
		for c, v := range known[input] {
			if n.Join() != nil && i == RightSide {
				c += len(n.Inputs[LeftSide].Columns)
			}
			in[c] = v
		}
	}
	if len(in) == 0 {
		return nil, false
	}
	for _, condition := range n.Conditions() {
		v, fails := p.valueOf(condition, in)
		if fails || v != nil && v.Value != true && n.IsFilter() {
			return nil, fails
		}
	}
	switch {
	case n.Kind == KindSink:
		for c, t := range OpOf[SinkOp](n).Types {
			fails = fails || t.NotNull && in[c] != nil && in[c].Value == nil
		}
		return nil, fails
	case n.IsProjection():
		out = constants{}
		for i, x := range n.Projection() {
			out[i], fails = p.valueOf(x, in)
			if fails {
				return nil, true
			}
		}
		maps.DeleteFunc(out, func(_ int, v *expr.Literal) bool { return v == nil })
		return out, false
	case n.IsFilter(), n.Kind == KindUnion, n.Join() != nil && n.Join().Kind < opspec.Semi:
		return in, false
	case n.Join() != nil, n.Kind == KindRank, OpOf[SingleOp](n) != nil:
		return known[n.Inputs[0]], false
	}
	return nil, false
}

// valueOf returns the value of x for a row with some known columns; nil if it depends on others. fails is set if x fails for
// that row, or has a division by a known zero.
func (p *Planner) valueOf(x expr.Expr, row constants) (v *expr.Literal, fails bool) {
	if !slices.ContainsFunc(expr.Columns(x), func(c int) bool { return row[c] != nil }) {
		return nil, false
	}
	bound := expr.Rewrite(x, func(x expr.Expr) expr.Expr {
		if c, ok := x.(*expr.Column); ok && row[c.Index] != nil {
			return row[c.Index]
		}
		return nil
	})
	if expr.IsConstant(bound) && expr.Remotes(bound) == nil {
		value, err := expr.Evaluate(bound, p.Env())
		return &expr.Literal{Value: value, T: x.Type()}, err != nil
	}
	return nil, !expr.Walk(x, func(x expr.Expr) bool {
		c, ok := x.(*expr.Call)
		if !ok || c.Name != "/" && c.Name != "%" && c.Name != "MOD" {
			return true
		}
		divisor, fails := p.valueOf(c.Args[1], row)
		return !fails && (divisor == nil || divisor.Value == nil || Numeric(divisor) != 0)
	})
}
