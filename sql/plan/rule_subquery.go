package plan

import (
	"slices"

	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/expr"
)

// keyAntiJoins is the rule NullAwareAntiJoin. The binder plans l NOT IN (SELECT r …) as an anti join on
// l = r OR l IS NULL OR r IS NULL, which is no key. The rule splits it in two: one anti join with the key l = r, and one with
// at most two rows per correlation key, which say whether the subquery has a null and whether it has any row.
func (o *optimizer) keyAntiJoins() {
	o.bottomUp(func(n *Node) *Node {
		if n.join == nil || n.join.kind != exec.Anti || len(n.join.conditions) != 1 {
			return n
		}
		l, r, op := n.Inputs[0], n.Inputs[1], *n.join
		width, branches := len(l.Columns), disjuncts(op.conditions[0])
		if _, _, ok := asKey(branches[0], width); !ok || len(branches) < 2 {
			return n
		}
		var summary, unknown []expr.Expr
		var fields []Field
		add := func(x expr.Expr, name string) expr.Expr {
			summary, fields = append(summary, x), append(fields, Field{Name: name, Type: x.Type()})
			return &expr.Column{Index: width + len(summary) - 1, Name: name, T: x.Type()}
		}
		for _, k := range op.keys[1] {
			add(r.column(k), r.Columns[k].Name)
		}
		for _, b := range branches[1:] {
			switch c, ok := b.(*expr.Call); {
			case !ok || c.Name != "IS NULL" || !movable(b) || sideOf(b, width) < 0:
				return n
			case sideOf(b, width) == leftSide:
				unknown = append(unknown, b)
			default:
				unknown = append(unknown, add(shifted(b, -width), "$null"))
			}
		}
		if len(summary) == 0 {
			add(expr.And(), "$there")
		}
		known := op
		known.keys[1], known.hint = upTo(len(op.keys[1])), joinHint{}
		l = o.joinOn(l, r, op, branches[:1])
		return o.joinOn(l, o.distinct(o.projecting(r, summary, fields), 0), known, []expr.Expr{orAll(unknown)})
	})
}

// maxReducedShare is the share of an aggregation's groups up to which a semi join upstream of it pays.
const maxReducedShare = 0.25

// reduceAggregates is the rule SemiJoinReduction, a simple form of magic sets. A decorrelated subquery aggregates all groups,
// although the join downstream may ask for few. If a small table bounds the keys that are asked for, the rule filters the
// input of the aggregation by a semi join with that table.
func (o *optimizer) reduceAggregates() {
	o.bottomUp(func(n *Node) *Node {
		if n.join == nil {
			return n
		}
		for _, side := range []int{rightSide, leftSide} {
			for k, key := range n.join.keys[side] {
				if n.join.keeps(side) || n.join.nullSafe[k] {
					continue
				}
				ins := slices.Clone(n.Inputs)
				if ins[side] = o.reduced(ins[side], key, ins[1-side], n.join.keys[1-side][k]); ins[side] != nil {
					return o.withInputs(n, ins...)
				}
			}
		}
		return n
	})
}

// reduced returns n without most of the groups whose key is not among the values of a column of other. It returns nil if n
// is no aggregation by that key, or if too many groups would stay.
func (o *optimizer) reduced(n *Node, key int, other *Node, column int) *Node {
	switch {
	case o.shared(n) || n.changes || key < 0:
		return nil
	case n.through != nil:
		if in := o.reduced(n.Inputs[0], n.through[key], other, column); in != nil {
			return o.withInputs(n, in)
		}
		return nil
	case n.group == nil || key >= len(n.group.keys) || !identical(n.Columns[key].Type):
		return nil
	}
	in, key := n.Inputs[0], n.group.keys[key]
	by, column := o.narrowest(other, column)
	if by == nil || o.estimate(by).rows > maxReducedShare*o.estimate(in).rows {
		return nil
	}
	semi := o.newJoin(in, by, joinOp{kind: exec.Semi, keys: [2][]int{{key}, {column}}, nullSafe: []bool{false}})
	if o.estimate(semi).rows > maxReducedShare*o.estimate(in).rows {
		return nil
	}
	o.readers[by] = 2
	return o.withInputs(n, semi)
}

// narrowest returns the input of the joins in n that has the fewest values in a column, and includes all that n has there.
func (o *optimizer) narrowest(n *Node, column int) (best *Node, at int) {
	switch {
	case column < 0:
		return nil, 0
	case !o.joinsBelow(n):
		return n, column
	case n.join == nil:
		return o.narrowest(n.Inputs[0], n.through[column])
	}
	try := func(side, column int) {
		x, c := o.narrowest(n.Inputs[side], column)
		if x != nil && (best == nil || o.estimate(x).columns[c].distinct < o.estimate(best).columns[at].distinct) {
			best, at = x, c
		}
	}
	side := leftSide
	if width := len(n.Inputs[0].Columns); column >= width {
		side, column = rightSide, column-width
	}
	try(side, column)
	if k := slices.Index(n.join.keys[side], column); k >= 0 && !n.join.keeps(side) {
		try(1-side, n.join.keys[1-side][k])
	}
	return best, at
}

// joinsBelow reports whether n is a join with one reader, apart from filters and projections.
func (o *optimizer) joinsBelow(n *Node) bool {
	for !o.shared(n) && n.through != nil {
		n = n.Inputs[0]
	}
	return !o.shared(n) && n.join != nil
}
