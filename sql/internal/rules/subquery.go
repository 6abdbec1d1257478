package rules

import (
	"slices"

	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/logical"
)

// keyAntiJoins is the rule NullAwareAntiJoin. The binder plans l NOT IN (SELECT r …) as an anti join on
// l = r OR l IS NULL OR r IS NULL, which is no key. The rule splits it in two: one anti join with the key l = r, and one with
// at most two rows per correlation key, which say whether the subquery has a null and whether it has any row.
func (o *optimizer) keyAntiJoins() {
	o.bottomUp(func(n *logical.Node) *logical.Node {
		if n.Join() == nil || n.Join().Kind != logical.Anti || len(n.Join().Conditions) != 1 {
			return n
		}
		l, r, op := n.Inputs[0], n.Inputs[1], *n.Join()
		width, branches := len(l.Columns), disjuncts(op.Conditions[0])
		if _, _, ok := logical.AsKey(branches[0], width); !ok || len(branches) < 2 {
			return n
		}
		var summary, unknown []expr.Expr
		var fields []logical.Field
		add := func(x expr.Expr, name string) expr.Expr {
			summary, fields = append(summary, x), append(fields, logical.Field{Name: name, Type: x.Type()})
			return &expr.Column{Index: width + len(summary) - 1, Name: name, T: x.Type()}
		}
		for _, k := range op.Keys[1] {
			add(r.Column(k), r.Columns[k].Name)
		}
		for _, b := range branches[1:] {
			switch c, ok := b.(*expr.Call); {
			case !ok || c.Name != "IS NULL" || !logical.Movable(b) || logical.SideOf(b, width) < 0:
				return n
			case logical.SideOf(b, width) == logical.LeftSide:
				unknown = append(unknown, b)
			default:
				unknown = append(unknown, add(logical.Shifted(b, -width), "$null"))
			}
		}
		if len(summary) == 0 {
			add(expr.And(), "$there")
		}
		known := op
		known.Keys[1], known.Hint = logical.UpTo(len(op.Keys[1])), logical.JoinHint{}
		l = o.JoinOn(l, r, op, branches[:1])
		return o.JoinOn(l, o.Distinct(o.Select(r, summary, fields), 0), known, []expr.Expr{orAll(unknown)})
	})
}

// maxReducedShare is the share of an aggregation's groups up to which a semi join upstream of it pays.
const maxReducedShare = 0.25

// reduceAggregates is the rule SemiJoinReduction, a simple form of magic sets. A decorrelated subquery aggregates all groups,
// although the join downstream may ask for few. If a small table bounds the keys that are asked for, the rule filters the
// input of the aggregation by a semi join with that table.
func (o *optimizer) reduceAggregates() {
	o.bottomUp(func(n *logical.Node) *logical.Node {
		if n.Join() == nil {
			return n
		}
		for _, side := range []int{logical.RightSide, logical.LeftSide} {
			for k, key := range n.Join().Keys[side] {
				if n.Join().Keeps(side) || n.Join().NullSafe[k] {
					continue
				}
				ins := slices.Clone(n.Inputs)
				ins[side] = o.reduced(ins[side], key, ins[1-side], n.Join().Keys[1-side][k])
				if ins[side] != nil {
					return o.WithInputs(n, ins...)
				}
			}
		}
		return n
	})
}

// reduced returns n without most of the groups whose key is not among the values of a column of other. It returns nil if n
// is no aggregation by that key, or if too many groups would stay.
func (o *optimizer) reduced(n *logical.Node, key int, other *logical.Node, column int) *logical.Node {
	switch {
	case o.shared(n) || n.Updating || key < 0:
		return nil
	case n.Mapping != nil:
		if in := o.reduced(n.Inputs[0], n.Mapping[key], other, column); in != nil {
			return o.WithInputs(n, in)
		}
		return nil
	case n.Group() == nil || key >= len(n.Group().Keys) || !logical.Identical(n.Columns[key].Type):
		return nil
	}
	in, key := n.Inputs[0], n.Group().Keys[key]
	by, column := o.narrowest(other, column)
	if by == nil || o.estimate(by).rows > maxReducedShare*o.estimate(in).rows {
		return nil
	}
	semi := o.BatchJoin(in, by, logical.JoinOp{Kind: logical.Semi, Keys: [2][]int{{key}, {column}}, NullSafe: []bool{false}})
	if o.estimate(semi).rows > maxReducedShare*o.estimate(in).rows {
		return nil
	}
	o.readers[by] = 2
	return o.WithInputs(n, semi)
}

// narrowest returns the input of the joins in n that has the fewest values in a column, and includes all that n has there.
func (o *optimizer) narrowest(n *logical.Node, column int) (best *logical.Node, at int) {
	switch {
	case column < 0:
		return nil, 0
	case !o.joinsBelow(n):
		return n, column
	case n.Join() == nil:
		return o.narrowest(n.Inputs[0], n.Mapping[column])
	}
	try := func(side, column int) {
		x, c := o.narrowest(n.Inputs[side], column)
		if x != nil && (best == nil || o.estimate(x).columns[c].distinct < o.estimate(best).columns[at].distinct) {
			best, at = x, c
		}
	}
	side := logical.LeftSide
	if width := len(n.Inputs[0].Columns); column >= width {
		side, column = logical.RightSide, column-width
	}
	try(side, column)
	if k := slices.Index(n.Join().Keys[side], column); k >= 0 && !n.Join().Keeps(side) {
		try(1-side, n.Join().Keys[1-side][k])
	}
	return best, at
}

// joinsBelow reports whether n is a join with one reader, apart from filters and projections.
func (o *optimizer) joinsBelow(n *logical.Node) bool {
	for !o.shared(n) && n.Mapping != nil {
		n = n.Inputs[0]
	}
	return !o.shared(n) && n.Join() != nil
}
