package logical

import (
	"cmp"
	"slices"

	"github.com/weirstream/weir/sql/expr"
)

// ClockUse finds a function of the current time in the plan upstream of top; "" if there is none. filters says that its value
// decides which rows a filter or a join passes. A ClockFilter does not count, nor do the computed columns of tables, which are data of
// the source.
func ClockUse(top *Node) (function string, filters bool) {
	derived := map[*Node][]string{} // for each column, the function from which it is computed
	for _, n := range InputsFirst(top) {
		var in []string
		for _, input := range n.Inputs {
			in = append(in, derived[input]...)
		}
		conditions := n.Conditions()
		if op := OpOf[ClockFilterOp](n); op != nil { // it follows the clock, but not the columns that were computed from that
			conditions, in = slices.Concat(op.Enter, op.Stay), append(in, "")
		}
		if op := OpOf[UnnestOp](n); op != nil { // such as generate_series up to today
			conditions = []expr.Expr{&expr.Column{Index: op.Column}}
		}
		if join := n.Join(); join != nil {
			for k, left := range join.Keys[LeftSide] {
				right := len(n.Inputs[LeftSide].Columns) + join.Keys[RightSide][k]
				conditions = append(conditions, &expr.Column{Index: left}, &expr.Column{Index: right})
			}
		}
		for _, x := range conditions {
			if name := ClockIn(x, in); name != "" {
				return name, true
			}
		}
		derived[n] = clockColumns(n, in)
		function = cmp.Or(function, cmp.Or(derived[n]...))
	}
	return function, false
}

// NotesLastChange reports whether a call over the rows of in is like MAX(NOW()), whose result is not meant to be retracted.
func NotesLastChange(call Call, in *Node) bool {
	if call.Signature.Name != "MAX" && call.Signature.Name != "LAST_VALUE" || call.Spec.Filter >= 0 {
		return false
	}
	for column := call.Spec.Args[0]; in.IsProjection(); in = in.Inputs[0] {
		x := in.Projection()[column]
		forwarded, isColumn := x.(*expr.Column)
		if isColumn {
			column = forwarded.Index
			continue
		}
		readsRow := false
		expr.Walk(x, func(x expr.Expr) bool { _, is := x.(*expr.Column); readsRow = readsRow || is; return !readsRow })
		return !readsRow
	}
	return false
}

// clockColumns returns for each column of n the clock function from which it is computed. in has those of its inputs' columns.
func clockColumns(n *Node, in []string) []string {
	out := make([]string, len(n.Columns))
	switch {
	case n.IsProjection():
		for c, x := range n.Projection() {
			out[c] = ClockIn(x, in)
		}
	case n.IsFilter(), n.Join() != nil, n.Kind == KindRank, n.Kind == KindDeduplicate, n.Kind == KindDistinct, n.Kind == KindStabilize,
		n.Kind == KindClockFilter, n.Kind == KindSingleValue, n.Kind == KindCorrelate, n.Kind == KindExpand, n.Kind == KindOverAggregate,
		n.Kind == KindWindowFunction, n.Kind == KindLookupJoin, n.Kind == KindTemporalJoin:
		copy(out, in)
	case n.Kind == KindValues:
		copy(out, OpOf[ValuesOp](n).Clocks)
	case n.Kind == KindUnion, n.Kind == KindSetOp:
		for c, name := range in {
			out[c%len(out)] = cmp.Or(out[c%len(out)], name)
		}
	case OpOf[GroupOp](n) != nil:
		keys := copy(out, Picked(in, OpOf[GroupOp](n).Keys))
		for i, call := range n.Calls {
			out[keys+i] = cmp.Or(Picked(in, call.Spec.Args)...)
			if call.Spec.Filter >= 0 {
				out[keys+i] = cmp.Or(out[keys+i], in[call.Spec.Filter])
			}
		}
	}
	return out
}

// ClockIn returns a clock function that x calls, or from which one of its columns is computed.
func ClockIn(x expr.Expr, columns []string) (name string) {
	expr.Walk(x, func(x expr.Expr) bool {
		switch x := x.(type) {
		case *expr.Column:
			if x.Index < len(columns) {
				name = columns[x.Index]
			}
		case *expr.Call:
			if expr.IsClock(x) {
				name = x.Name
			}
		}
		return name == ""
	})
	return name
}
