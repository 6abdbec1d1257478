package rules

import (
	"slices"

	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/logical"
)

// pushPredicates is the rule PredicatePushdown. It moves each movable condition as far upstream as it keeps its meaning.
// On the way it turns outer joins into inner ones, and derives conditions for the other side of a join key. What arrives
// at a scan is offered to the connector later: see package physical.
func (o *optimizer) pushPredicates() {
	o.topDown(func(n *logical.Node, visit func(*logical.Node) *logical.Node) *logical.Node {
		return pusher{o, visit}.into(n, nil)
	})
}

type pusher struct {
	*optimizer
	visit func(*logical.Node) *logical.Node
}

// push returns the rows of n that meet some movable conditions.
func (p pusher) push(n *logical.Node, conditions []expr.Expr) *logical.Node {
	if p.shared(n) || len(conditions) == 0 {
		return p.Where(p.visit(n), conditions...)
	}
	return p.into(n, conditions)
}

// into is push for a node that may be specialized.
func (p pusher) into(n *logical.Node, conditions []expr.Expr) *logical.Node {
	switch {
	case n.Updating:
		return p.Where(p.withVisited(n, p.visit), conditions...)
	case n.IsFilter():
		own, fixed := logical.Split(n.Conditions(), logical.Movable)
		return p.Where(p.push(n.Inputs[0], append(own, conditions...)), fixed...)
	case n.IsProjection():
		var below, above []expr.Expr
		projection := n.Projection()
		for _, c := range conditions {
			if x := expr.Over(c, projection); logical.Movable(x) {
				below = append(below, p.folded(x)...)
			} else {
				above = append(above, c)
			}
		}
		return p.Where(p.WithInputs(n, p.push(n.Inputs[0], below)), above...)
	case n.Join() != nil:
		return p.intoJoin(n, conditions)
	}
	from := groupingColumns(n)
	below, above := logical.Split(conditions, func(c expr.Expr) bool {
		return n.Kind == logical.KindUnion || readsOnly(c, func(k int) bool { return from(k) >= 0 && logical.Identical(n.Columns[k].Type) })
	})
	ins := make([]*logical.Node, len(n.Inputs))
	for i, in := range n.Inputs {
		ins[i] = p.push(in, logical.MovedAll(below, from))
	}
	return p.Where(p.WithInputs(n, ins...), above...)
}

// groupingColumns maps the columns by which n treats rows independently to the same columns of its inputs, and all others
// to -1. A condition on such columns keeps or drops whole groups.
func groupingColumns(n *logical.Node) func(column int) int {
	var keys []int
	switch {
	case n.Group() != nil:
		return func(c int) int {
			if c < len(n.Group().Keys) {
				return n.Group().Keys[c]
			}
			return -1
		}
	case n.Kind == logical.KindUnion, n.Kind == logical.KindDistinct, n.Kind == logical.KindSetOp, n.Kind == logical.KindCorrelate:
		keys = logical.UpTo(len(n.Inputs[0].Columns))
	case (n.Kind == logical.KindOverAggregate || n.Kind == logical.KindRank) && n.PartitionKeys != nil:
		keys = n.PartitionKeys[0]
	}
	return func(c int) int {
		if slices.Contains(keys, c) {
			return c
		}
		return -1
	}
}

func (p pusher) intoJoin(n *logical.Node, conditions []expr.Expr) *logical.Node {
	op, width := *n.Join(), len(n.Inputs[0].Columns)
	op.Kind = strictestKind(op.Kind, conditions, width)
	var below [2][]expr.Expr
	// offer pushes a condition, or else what it implies, to those sides for which that is allowed.
	offer := func(c expr.Expr, allowed func(side int) bool) (taken bool) {
		own := logical.SideOf(c, width)
		for side := range below {
			if x := impliedFor(c, side, width); x != nil && allowed(side) {
				below[side], taken = append(below[side], expr.Conjuncts(logical.Shifted(x, -side*width))...), taken || own == side
			}
		}
		return taken
	}
	var on, above []expr.Expr
	for _, c := range logical.AllConjuncts(op.Conditions) {
		if !logical.Movable(c) || !offer(c, func(side int) bool { return !op.Keeps(side) }) {
			on = append(on, c)
		}
	}
	for _, c := range conditions {
		switch {
		case offer(c, func(side int) bool { return !op.Pads(side) }):
		case op.Kind == logical.Inner:
			on = append(on, c)
		default:
			above = append(above, c)
		}
	}
	var derived [2][]expr.Expr
	for side := range below {
		if other := 1 - side; !op.Keeps(other) {
			derived[other] = acrossKeys(n, slices.Concat(p.holding(n.Inputs[side]), below[side]), side)
		}
	}
	l, r := p.push(n.Inputs[0], append(below[0], derived[0]...)), p.push(n.Inputs[1], append(below[1], derived[1]...))
	return p.Where(p.JoinOn(l, r, op, on), above...)
}

// strictestKind returns the kind of join that is enough under conditions which may reject the rows padded with nulls.
func strictestKind(kind logical.JoinKind, conditions []expr.Expr, width int) logical.JoinKind {
	if kind == logical.Inner || kind >= logical.Semi {
		return kind
	}
	padLeft, padRight := kind != logical.LeftOuter, kind != logical.RightOuter
	for _, c := range conditions {
		for _, column := range logical.RequiredBy(c) {
			padLeft, padRight = padLeft && column >= width, padRight && column < width
		}
	}
	switch {
	case padLeft && padRight:
		return logical.FullOuter
	case padLeft:
		return logical.RightOuter
	case padRight:
		return logical.LeftOuter
	}
	return logical.Inner
}

// impliedFor returns a condition on one side of a join that holds wherever c does, or nil. For
// (a.x = 1 AND b.y = 2) OR (a.x = 3 AND b.y = 4) and the side a, that is a.x = 1 OR a.x = 3.
func impliedFor(c expr.Expr, side, width int) expr.Expr {
	return implied(c, func(x expr.Expr) bool { return logical.SideOf(x, width) == side })
}

// implied is impliedFor with any test for the parts of c that may be used.
func implied(c expr.Expr, usable func(expr.Expr) bool) expr.Expr {
	if usable(c) {
		return c
	}
	call, ok := c.(*expr.Call)
	if !ok || call.Name != "AND" && call.Name != "OR" {
		return nil
	}
	l, r := implied(call.Args[0], usable), implied(call.Args[1], usable)
	switch {
	case call.Name == "OR" && (l == nil || r == nil):
		return nil
	case call.Name == "OR":
		return expr.Or(l, r)
	case l == nil:
		return r
	case r == nil:
		return l
	}
	return expr.And(l, r)
}

// acrossKeys rewrites the conditions on the keys of one side of a join for the keys of the other side.
func acrossKeys(n *logical.Node, conditions []expr.Expr, side int) []expr.Expr {
	from, to := n.Inputs[side], n.Inputs[1-side]
	partner := make([]expr.Expr, len(from.Columns))
	for k, c := range n.Join().Keys[side] {
		other := to.Column(n.Join().Keys[1-side][k])
		if t := from.Columns[c].Type; logical.Identical(t) && t.Nullable().String() == other.Type().Nullable().String() {
			partner[c] = other
		}
	}
	onKeys, _ := logical.Split(conditions, func(c expr.Expr) bool { return readsOnly(c, func(k int) bool { return partner[k] != nil }) })
	return logical.Substituted(onKeys, partner)
}

// holding returns movable conditions that all rows of n meet.
func (p pusher) holding(n *logical.Node) []expr.Expr {
	from := func(in *logical.Node) []expr.Expr {
		if p.shared(in) { // which keeps the walk linear
			return nil
		}
		return p.holding(in)
	}
	switch {
	case n.IsFilter():
		own, _ := logical.Split(n.Conditions(), logical.Movable)
		return append(own, from(n.Inputs[0])...)
	case n.IsProjection(), n.Group() != nil:
		through := n.Mapping
		if n.Group() != nil {
			through = n.Group().Keys
		}
		kept, _ := logical.Split(from(n.Inputs[0]), func(c expr.Expr) bool {
			return readsOnly(c, func(k int) bool { return logical.MapColumn(through, k) >= 0 })
		})
		return logical.MovedAll(kept, func(k int) int { return logical.MapColumn(through, k) })
	case n.Join() != nil:
		var all []expr.Expr
		if !n.Join().Pads(logical.LeftSide) {
			all = from(n.Inputs[0])
		}
		if n.Join().Kind < logical.Semi && !n.Join().Pads(logical.RightSide) {
			all = append(all, logical.MovedAll(from(n.Inputs[1]), func(k int) int { return k + len(n.Inputs[0].Columns) })...)
		}
		return all
	}
	return nil
}
