package plan

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/expr"
)

// An outer join of inserts takes back only rows that it has filled with nulls. If a condition above drops those, inserts are all that is
// left, and a sink for inserts can take them.

// insertsOnly says whether a step takes back no row that has values in all of the required columns.
func (n *Node) insertsOnly(required []int, seen map[*Node]bool) bool {
	if !n.changes || seen[n] {
		return !n.changes
	}
	seen[n] = true
	var below []int
	switch {
	case n.make == nil:
		below = required
	case n.drops:
		below = slices.Concat(required, requiredBy(expr.And(n.expressions...)))
	case n.Kind == "Calc":
		for _, c := range required {
			below = append(below, nullWith(n.expressions[c])...)
		}
	case n.Kind == "Join":
		return n.joinsInserts(required, seen)
	default:
		return false
	}
	below = slices.Compact(slices.Sorted(slices.Values(below)))
	return !slices.ContainsFunc(n.Inputs, func(in *Node) bool { return !in.insertsOnly(below, seen) })
}

// joinsInserts is insertsOnly of a join.
func (n *Node) joinsInserts(required []int, seen map[*Node]bool) bool {
	var left, right []int
	for _, c := range required {
		if width := len(n.Inputs[0].Columns); c < width {
			left = append(left, c)
		} else {
			right = append(right, c-width)
		}
	}
	kind := joinKinds[n.how]
	if kind == exec.Anti || left == nil && (kind == exec.RightOuter || kind == exec.FullOuter) || right == nil && (kind == exec.LeftOuter || kind == exec.FullOuter) {
		return false
	}
	return n.Inputs[0].insertsOnly(left, seen) && n.Inputs[1].insertsOnly(right, seen)
}

// requiredBy are columns that have a value wherever a condition is true.
func requiredBy(x expr.Expr) []int {
	c, ok := x.(*expr.Call)
	switch {
	case ok && c.Name == "AND":
		return append(requiredBy(c.Args[0]), requiredBy(c.Args[1])...)
	case ok && c.Name == "OR":
		other := requiredBy(c.Args[1])
		return slices.DeleteFunc(requiredBy(c.Args[0]), func(k int) bool { return !slices.Contains(other, k) })
	case ok && (c.Name == "IS NOT NULL" || c.Name == "IS TRUE" || c.Name == "IS FALSE"):
		return nullWith(c.Args[0])
	}
	return nullWith(x)
}

// strictCalls give null if any argument is null.
var strictCalls = strings.Fields("= <> < <= > >= + - * / % || NOT IN LIKE CAST TRY_CAST FIELD UPPER LOWER ABS")

// nullWith are columns of which each makes an expression null.
func nullWith(x expr.Expr) (columns []int) {
	switch x := x.(type) {
	case *expr.Column:
		return []int{x.Index}
	case *expr.Call:
		for _, a := range x.Args {
			if slices.Contains(strictCalls, x.Name) {
				columns = append(columns, nullWith(a)...)
			}
		}
	}
	return columns
}
