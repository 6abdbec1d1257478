package logical

import (
	"slices"

	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

// contradictory reports whether a filter, with the filters and projections upstream of it, compares a value with
// constants so that no row passes, as in a = 1 AND a > 2.
func contradictory(n *Node) bool {
	var all []comparison
	for ; n.IsCalc(); n = n.Inputs[0].SkipAliases() {
		for _, x := range n.Conditions() {
			if c, ok := comparisonOf(x); ok {
				all = append(all, c)
			}
		}
		if excludeAll(all) {
			return true
		}
		if !n.IsFilter() {
			all = onInput(all, n.Expressions)
		}
	}
	return excludeAll(all)
}

// comparison is a condition x op value. IS NULL and IS NOT NULL have no value.
type comparison struct {
	x     expr.Expr
	op    string
	value types.Value
}

// mirrored has the operator that gives the same result for swapped operands.
var mirrored = map[string]string{"=": "=", "<>": "<>", "<": ">", "<=": ">=", ">": "<", ">=": "<="}

func comparisonOf(x expr.Expr) (_ comparison, ok bool) {
	c, ok := x.(*expr.Call)
	switch {
	case !ok || !expr.IsDeterministic(c):
		return comparison{}, false
	case c.Name == "IS NULL" || c.Name == "IS NOT NULL":
		return comparison{x: c.Args[0], op: c.Name}, true
	case mirrored[c.Name] == "":
		return comparison{}, false
	}
	left, op, right := c.Args[0], c.Name, c.Args[1]
	if _, constant := left.(*expr.Literal); constant {
		left, op, right = right, mirrored[op], left
	}
	l, ok := right.(*expr.Literal)
	if !ok || l.Value == nil || !sameOrder(left.Type(), l.T) {
		return comparison{}, false
	}
	return comparison{left, op, l.Value}, true
}

// sameOrder reports whether types.Compare gives the result of SQL's operators for values of a and b. NaN breaks that.
func sameOrder(a, b types.Type) bool {
	exact := a.Comparable() && a.Physical() != types.Floats && a.Nullable().String() == b.Nullable().String()
	return exact || a.IsWhole() && b.IsWhole() || a.IsText() && b.IsText()
}

// onInput returns the comparisons of a projection's columns that it copies or sets to a constant, in terms of its input.
func onInput(all []comparison, columns []expr.Expr) (moved []comparison) {
	for _, c := range all {
		if column, ok := c.x.(*expr.Column); ok {
			c.x = columns[column.Index]
			if _, computed := c.x.(*expr.Call); !computed {
				moved = append(moved, c)
			}
		}
	}
	return moved
}

// excludeAll reports whether there is an expression of which no value meets all its comparisons.
func excludeAll(all []comparison) bool {
	byExpr := map[string][]comparison{}
	for _, c := range all {
		key := c.x.String()
		if l, ok := c.x.(*expr.Literal); ok && byExpr[key] == nil {
			byExpr[key] = []comparison{{l, "=", l.Value}}
			if l.Value == nil {
				byExpr[key][0].op = "IS NULL"
			}
		}
		byExpr[key] = append(byExpr[key], c)
	}
	for _, some := range byExpr { // the answer does not depend on the order
		if noValueMeets(some) {
			return true
		}
	}
	return false
}

// noValueMeets is for the comparisons of one expression.
func noValueMeets(all []comparison) bool {
	isNull := func(c comparison) bool { return c.op == "IS NULL" }
	if slices.ContainsFunc(all, isNull) {
		return slices.ContainsFunc(all, func(c comparison) bool { return !isNull(c) })
	}
	compare := func(a, b types.Value) int { return types.Compare(all[0].x.Type(), a, b) }
	var low, high types.Value
	for _, c := range all {
		if (c.op == "=" || c.op == ">" || c.op == ">=") && (low == nil || compare(c.value, low) > 0) {
			low = c.value
		}
		if (c.op == "=" || c.op == "<" || c.op == "<=") && (high == nil || compare(c.value, high) < 0) {
			high = c.value
		}
	}
	if low == nil || high == nil || compare(low, high) < 0 {
		return false
	}
	excludesLow := func(c comparison) bool {
		return (c.op == "<>" || c.op == "<" || c.op == ">") && compare(c.value, low) == 0
	}
	return compare(low, high) > 0 || slices.ContainsFunc(all, excludesLow)
}
