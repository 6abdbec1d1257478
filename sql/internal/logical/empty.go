package logical

import (
	"slices"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/expr"
)

// AggregateOfNothing returns the row of an aggregation without keys, if its input is known to have no rows; else nil.
// A streaming operator emits nothing before its first row, so the planner computes that result, as Flink's does.
func AggregateOfNothing(in *Node, calls []Call) *Node {
	if slices.ContainsFunc(calls, func(c Call) bool { return c.Signature.Remote != nil }) || !in.NeverHasRows() {
		return nil
	}
	fields, row := make([]Field, len(calls)), make([]*column.Column, len(calls))
	for i, c := range calls {
		fields[i], row[i] = c.Field, &column.Column{}
		c.Spec.Func.Accumulator().Result(row[i], 0)
	}
	return NewValues(fields, [][]*column.Column{row})
}

// NeverHasRows reports whether n is known to have no rows, whatever its tables have.
func (n *Node) NeverHasRows() bool { return n.empty(map[*Node]bool{}) }

// empty is NeverHasRows. known has the answers so far.
func (n *Node) empty(known map[*Node]bool) bool {
	answer, ok := known[n]
	if ok {
		return answer
	}
	input := func(i int) bool { return n.Inputs[i].empty(known) }
	switch op := n.Op.(type) {
	case *FilterOp:
		answer = slices.ContainsFunc(n.Conditions(), neverTrue) || contradictory(n) || input(0)
	case *RankOp:
		answer = op.End <= op.Offset || input(0)
	case *JoinOp:
		keepsLeft := op.Kind == LeftOuter || op.Kind == FullOuter || op.Kind == Anti
		keepsRight := op.Kind == RightOuter || op.Kind == FullOuter
		noPairs := slices.ContainsFunc(n.Conditions(), neverTrue) || input(0) || input(1)
		answer = noPairs && (!keepsLeft || input(0)) && (!keepsRight || input(1))
	case *SetOp:
		answer = input(0) || (op.Kind == opspec.Intersect || op.Kind == opspec.IntersectAll) && input(1)
	case *GroupOp:
		answer = len(op.Keys) > 0 && input(0)
	case *WindowOp, *PaneOp, *OverOp, *UnnestOp, *ExpandOp, *LookupJoinOp, *TemporalJoinOp, *MatchOp, *StreamSortOp:
		answer = input(0)
	default:
		answer = n.Kind == KindUnion && input(0) && input(1) || n.Mapping != nil && input(0)
	}
	known[n] = answer
	return answer
}

// neverTrue reports whether constants decide that a condition is FALSE or NULL.
func neverTrue(x expr.Expr) bool {
	switch x := x.(type) {
	case *expr.Literal:
		return x.Value != true
	case *expr.Call:
		switch x.Name {
		case "AND":
			return slices.ContainsFunc(x.Args, neverTrue)
		case "OR":
			return !slices.ContainsFunc(x.Args, func(arg expr.Expr) bool { return !neverTrue(arg) })
		case "=", "<>", "<", "<=", ">", ">=":
			return slices.ContainsFunc(x.Args, isNullLiteral)
		}
	}
	return false
}

func isNullLiteral(x expr.Expr) bool {
	l, ok := x.(*expr.Literal)
	return ok && l.Value == nil
}
