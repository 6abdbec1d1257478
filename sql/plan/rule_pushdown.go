package plan

import (
	"slices"

	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/expr"
)

// pushPredicates is the rule PredicatePushdown. It moves each movable condition as far upstream as it keeps its meaning.
// On the way it turns outer joins into inner ones, and derives conditions for the other side of a join key. What arrives
// at a scan is offered to the connector later: see demand.go.
func (o *optimizer) pushPredicates() {
	o.topDown(func(n *Node, visit func(*Node) *Node) *Node { return pusher{o, visit}.into(n, nil) })
}

type pusher struct {
	*optimizer
	visit func(*Node) *Node
}

// push returns the rows of n that meet some movable conditions.
func (p pusher) push(n *Node, conditions []expr.Expr) *Node {
	if p.shared(n) || len(conditions) == 0 {
		return p.where(p.visit(n), conditions...)
	}
	return p.into(n, conditions)
}

// into is push for a node that may be specialized.
func (p pusher) into(n *Node, conditions []expr.Expr) *Node {
	switch {
	case n.changes:
		return p.where(p.withVisited(n, p.visit), conditions...)
	case n.drops:
		own, fixed := split(n.conditions(), movable)
		return p.where(p.push(n.Inputs[0], append(own, conditions...)), fixed...)
	case n.isProjection():
		var below, above []expr.Expr
		projection := n.projection()
		for _, c := range conditions {
			if x := expr.Over(c, projection); movable(x) {
				below = append(below, p.folded(x)...)
			} else {
				above = append(above, c)
			}
		}
		return p.where(p.withInputs(n, p.push(n.Inputs[0], below)), above...)
	case n.join != nil:
		return p.intoJoin(n, conditions)
	}
	from := n.groupingColumns()
	below, above := split(conditions, func(c expr.Expr) bool {
		return n.Kind == "Union" || readsOnly(c, func(k int) bool { return from(k) >= 0 && identical(n.Columns[k].Type) })
	})
	ins := make([]*Node, len(n.Inputs))
	for i, in := range n.Inputs {
		ins[i] = p.push(in, movedAll(below, from))
	}
	return p.where(p.withInputs(n, ins...), above...)
}

// groupingColumns maps the columns by which n treats rows independently to the same columns of its inputs, and all others
// to -1. A condition on such columns keeps or drops whole groups.
func (n *Node) groupingColumns() func(column int) int {
	var keys []int
	switch {
	case n.group != nil:
		return func(c int) int {
			if c < len(n.group.keys) {
				return n.group.keys[c]
			}
			return -1
		}
	case n.Kind == "Union", n.Kind == "Distinct", n.Kind == "SetOp", n.Kind == "Correlate":
		keys = upTo(len(n.Inputs[0].Columns))
	case (n.Kind == "OverAggregate" || n.Kind == "Rank") && n.keys != nil:
		keys = n.keys[0]
	}
	return func(c int) int {
		if slices.Contains(keys, c) {
			return c
		}
		return -1
	}
}

func (p pusher) intoJoin(n *Node, conditions []expr.Expr) *Node {
	op, width := *n.join, len(n.Inputs[0].Columns)
	op.kind = strictestKind(op.kind, conditions, width)
	var below [2][]expr.Expr
	// offer pushes a condition, or else what it implies, to those sides for which that is allowed.
	offer := func(c expr.Expr, allowed func(side int) bool) (taken bool) {
		own := sideOf(c, width)
		for side := range below {
			if x := impliedFor(c, side, width); x != nil && allowed(side) {
				below[side], taken = append(below[side], expr.Conjuncts(shifted(x, -side*width))...), taken || own == side
			}
		}
		return taken
	}
	var on, above []expr.Expr
	for _, c := range allConjuncts(op.conditions) {
		if !movable(c) || !offer(c, func(side int) bool { return !op.keeps(side) }) {
			on = append(on, c)
		}
	}
	for _, c := range conditions {
		switch {
		case offer(c, func(side int) bool { return !op.pads(side) }):
		case op.kind == exec.Inner:
			on = append(on, c)
		default:
			above = append(above, c)
		}
	}
	var derived [2][]expr.Expr
	for side := range below {
		if other := 1 - side; !op.keeps(other) {
			derived[other] = n.acrossKeys(slices.Concat(p.holding(n.Inputs[side]), below[side]), side)
		}
	}
	l, r := p.push(n.Inputs[0], append(below[0], derived[0]...)), p.push(n.Inputs[1], append(below[1], derived[1]...))
	return p.where(p.joinOn(l, r, op, on), above...)
}

// strictestKind returns the kind of join that is enough under conditions which may reject the rows padded with nulls.
func strictestKind(kind exec.JoinKind, conditions []expr.Expr, width int) exec.JoinKind {
	if kind == exec.Inner || kind >= exec.Semi {
		return kind
	}
	padLeft, padRight := kind != exec.LeftOuter, kind != exec.RightOuter
	for _, c := range conditions {
		for _, column := range requiredBy(c) {
			padLeft, padRight = padLeft && column >= width, padRight && column < width
		}
	}
	switch {
	case padLeft && padRight:
		return exec.FullOuter
	case padLeft:
		return exec.RightOuter
	case padRight:
		return exec.LeftOuter
	}
	return exec.Inner
}

// impliedFor returns a condition on one side of a join that holds wherever c does, or nil. For
// (a.x = 1 AND b.y = 2) OR (a.x = 3 AND b.y = 4) and the side a, that is a.x = 1 OR a.x = 3.
func impliedFor(c expr.Expr, side, width int) expr.Expr {
	if sideOf(c, width) == side {
		return c
	}
	call, ok := c.(*expr.Call)
	if !ok || call.Name != "AND" && call.Name != "OR" {
		return nil
	}
	l, r := impliedFor(call.Args[0], side, width), impliedFor(call.Args[1], side, width)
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
func (n *Node) acrossKeys(conditions []expr.Expr, side int) []expr.Expr {
	from, to := n.Inputs[side], n.Inputs[1-side]
	partner := make([]expr.Expr, len(from.Columns))
	for k, c := range n.join.keys[side] {
		other := to.column(n.join.keys[1-side][k])
		if t := from.Columns[c].Type; identical(t) && t.Nullable().String() == other.Type().Nullable().String() {
			partner[c] = other
		}
	}
	onKeys, _ := split(conditions, func(c expr.Expr) bool { return readsOnly(c, func(k int) bool { return partner[k] != nil }) })
	return substituted(onKeys, partner)
}

// holding returns movable conditions that all rows of n meet.
func (p pusher) holding(n *Node) []expr.Expr {
	from := func(in *Node) []expr.Expr {
		if p.shared(in) { // which keeps the walk linear
			return nil
		}
		return p.holding(in)
	}
	switch {
	case n.drops:
		own, _ := split(n.conditions(), movable)
		return append(own, from(n.Inputs[0])...)
	case n.isProjection(), n.group != nil:
		through := n.through
		if n.group != nil {
			through = n.group.keys
		}
		kept, _ := split(from(n.Inputs[0]), func(c expr.Expr) bool { return readsOnly(c, func(k int) bool { return moved(through, k) >= 0 }) })
		return movedAll(kept, func(k int) int { return moved(through, k) })
	case n.join != nil:
		var all []expr.Expr
		if !n.join.pads(leftSide) {
			all = from(n.Inputs[0])
		}
		if n.join.kind < exec.Semi && !n.join.pads(rightSide) {
			all = append(all, movedAll(from(n.Inputs[1]), func(k int) int { return k + len(n.Inputs[0].Columns) })...)
		}
		return all
	}
	return nil
}
