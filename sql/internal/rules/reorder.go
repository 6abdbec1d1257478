package rules

import (
	"math/bits"
	"slices"

	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/logical"
)

// reorderJoins is the rule JoinReordering. It flattens each tree of joins into a joinGraph, finds the cheapest order
// (joinsearch.go), and builds the tree again.
func (o *optimizer) reorderJoins() {
	o.topDown(func(n *logical.Node, visit func(*logical.Node) *logical.Node) *logical.Node {
		g := &joinGraph{optimizer: o, visit: visit, root: n}
		if !g.flattens(n) {
			return o.withVisited(n, visit)
		}
		columns := g.flatten(n, maxRelations)
		g.classify()
		top := g.build(g.search())
		filtered := o.Where(top.node, logical.MovedAll(g.last, top.position)...)
		return o.Select(filtered, logical.MovedAll(columns, top.position), n.Columns)
	})
}

// relationSet has a bit for each relation of a joinGraph.
type relationSet uint64

// maxRelations is the most relations of one joinGraph. Larger trees are reordered in parts.
const maxRelations = 64

func (s relationSet) has(other relationSet) bool { return s&other == other }

func (s relationSet) first() int { return bits.TrailingZeros64(uint64(s)) }

func (s relationSet) single() bool { return s&(s-1) == 0 }

// relation is an input of a joinGraph.
type relation struct {
	node  *logical.Node
	first int // of its columns among those of the graph
	// kind is Inner, or the kind of the join whose right input the relation is. Such a join has its own conditions. It
	// commutes with the others once its left input has the relations in needs.
	kind  logical.JoinKind
	on    []expr.Expr
	needs relationSet
}

// edge is a condition that applies as soon as its relations are joined.
type edge struct {
	condition expr.Expr
	relations relationSet
}

// joinGraph is a tree of inner, left, semi and anti joins, flattened. Its expressions number the columns of all relations
// consecutively.
type joinGraph struct {
	*optimizer
	visit     func(*logical.Node) *logical.Node
	root      *logical.Node
	relations []relation
	columns   []expr.Expr // a reference to each column
	owners    []int       // the relation of each column
	edges     []edge
	// classes are sets of columns of inner relations that must all be equal. Any two of them make a join key.
	classes [][]int
	// last are the conditions that may fail. They apply after all joins, in their order, so they see no additional rows.
	last []expr.Expr
	// inlined counts the projections with computed columns that were flattened.
	inlined int
	// spreads estimate the values of each column.
	spreads []spread
	// stream is nil in batch mode. written are the joins that were flattened, the topmost first.
	stream  *streamPlan
	written []*logical.Node
}

// Inlining a projection copies its expressions. These limits keep the copies small.
const (
	maxInlined     = 3
	maxInlinedText = 300 // bytes of one expression
)

// flattens reports whether n is a join that can be reordered, apart from filters and projections.
func (g *joinGraph) flattens(n *logical.Node) bool {
	for inlined := g.inlined; (n == g.root || !g.shared(n)) && g.mayMove(n); n = n.Inputs[0] {
		switch {
		case !expr.IsDeterministic(expr.And(n.Conditions()...)):
			return false
		case n.Join() != nil:
			same := !slices.ContainsFunc(n.Join().Keys[0], func(k int) bool { return !logical.Identical(n.Inputs[0].Columns[k].Type) })
			return same && n.Join().Kind != logical.FullOuter && n.Join().Band == nil && n.Join().Hint == logical.JoinHint{}
		case n.Mapping == nil:
			return false
		case slices.Contains(n.Mapping, -1):
			large := func(x expr.Expr) bool { return !logical.Movable(x) || len(x.String()) > maxInlinedText }
			inlined++
			if inlined > maxInlined || slices.ContainsFunc(n.Expressions, large) {
				return false
			}
		}
	}
	return false
}

func (g *joinGraph) mayMove(n *logical.Node) bool {
	if g.stream != nil {
		return g.stream.mayMove(n)
	}
	return !n.Updating
}

// flatten adds n as at most room relations, and returns its columns.
func (g *joinGraph) flatten(n *logical.Node, room int) []expr.Expr {
	if room < 2 || !g.flattens(n) {
		return g.add(n)
	}
	if g.stream != nil {
		g.stream.flattened[n] = true
	}
	switch {
	case n.IsFilter():
		columns := g.flatten(n.Inputs[0], room)
		g.restrict(logical.Substituted(n.Conditions(), columns))
		return columns
	case n.IsProjection():
		if slices.Contains(n.Mapping, -1) {
			g.inlined++
		}
		return logical.Substituted(n.Projection(), g.flatten(n.Inputs[0], room))
	}
	g.written = append(g.written, n)
	op, start := n.Join(), len(g.relations)
	kind, main := op.Kind, logical.LeftSide
	if kind == logical.RightOuter {
		kind, main = logical.LeftOuter, logical.RightSide
	}
	var sides [2][]expr.Expr
	sides[main] = g.flatten(n.Inputs[main], room-1)
	middle := len(g.relations)
	if kind == logical.Inner {
		sides[1-main] = g.flatten(n.Inputs[1-main], room-(middle-start))
	} else {
		sides[1-main] = g.add(n.Inputs[1-main])
	}
	both := slices.Concat(sides[0], sides[1])
	var on []expr.Expr
	for k, nullSafe := range op.NullSafe {
		on = append(on, g.equals(sides[0][op.Keys[0][k]], sides[1][op.Keys[1][k]], nullSafe))
	}
	on = append(on, logical.Substituted(logical.AllConjuncts(op.Conditions), both)...)
	if kind == logical.Inner {
		g.restrict(on)
		return both
	}
	r, preserved := &g.relations[middle], relationSet(1)<<middle-relationSet(1)<<start
	r.kind, r.on = kind, on
	for _, c := range on {
		r.needs |= g.relationsOf(c) & preserved
		if !logical.Movable(c) {
			r.needs = preserved
		}
	}
	if r.needs == 0 {
		r.needs = 1 << start
	}
	g.guard(r)
	if kind >= logical.Semi {
		return sides[0]
	}
	return both
}

// guard keeps the conditions of r that may fail from seeing rows which an earlier condition of that kind rejects.
func (g *joinGraph) guard(r *relation) {
	if !slices.ContainsFunc(r.on, func(c expr.Expr) bool { return !logical.Movable(c) }) {
		return
	}
	guards, _ := logical.Split(g.last, func(c expr.Expr) bool { return r.needs.has(g.relationsOf(c)) && expr.IsDeterministic(c) })
	r.on = append(guards, r.on...)
}

// add makes n a relation, and returns its columns.
func (g *joinGraph) add(n *logical.Node) []expr.Expr {
	r := relation{node: g.visit(n), first: len(g.columns)}
	columns := logical.ColumnsAt(n.Columns, r.first)
	g.columns, g.owners = append(g.columns, columns...), append(g.owners, slices.Repeat([]int{len(g.relations)}, len(columns))...)
	g.relations = append(g.relations, r)
	return columns
}

func (g *joinGraph) relationsOf(x expr.Expr) (s relationSet) {
	for _, c := range expr.Columns(x) {
		s |= 1 << g.owners[c]
	}
	return s
}

func (g *joinGraph) restrict(conditions []expr.Expr) {
	for _, c := range conditions {
		if s := g.relationsOf(c); s != 0 && logical.Movable(c) {
			g.edges = append(g.edges, edge{c, s})
		} else {
			g.last = append(g.last, c)
		}
	}
}

// classify turns the equalities of columns into classes, and applies the conditions on one inner relation to it.
func (g *joinGraph) classify() {
	inner := func(column int) bool { return column >= 0 && g.relations[g.owners[column]].kind == logical.Inner }
	filters := make([][]expr.Expr, len(g.relations))
	g.edges = slices.DeleteFunc(g.edges, func(e edge) bool {
		if i := e.relations.first(); e.relations.single() && g.relations[i].kind == logical.Inner {
			filters[i] = append(filters[i], e.condition)
			return true
		}
		l, r, nullSafe, ok := logical.Equality(e.condition)
		if !ok || nullSafe || !inner(logical.ColumnOf(l)) || !inner(logical.ColumnOf(r)) {
			return false
		}
		class := []int{logical.ColumnOf(l), logical.ColumnOf(r)}
		g.classes = slices.DeleteFunc(g.classes, func(other []int) bool {
			meets := slices.Contains(other, class[0]) || slices.Contains(other, class[1])
			if meets {
				class = append(class, other...)
			}
			return meets
		})
		slices.Sort(class)
		g.classes = append(g.classes, slices.Compact(class))
		return true
	})
	for _, class := range g.classes {
		for k := 1; k < len(class); k++ {
			if i := g.owners[class[k]]; i == g.owners[class[k-1]] {
				filters[i] = append(filters[i], g.equals(g.columns[class[k-1]], g.columns[class[k]], false))
			}
		}
	}
	for i := range g.relations {
		r := &g.relations[i]
		r.node = g.Where(r.node, logical.MovedAll(filters[i], func(c int) int { return c - r.first })...)
	}
}

// build makes the joins of a tree. The result says which columns of the graph it has.
func (g *joinGraph) build(t *joinTree) pruned {
	if t.left == nil {
		r := g.relations[t.relations.first()]
		return pruned{r.node, logical.UpTo(r.first + len(r.node.Columns))[r.first:]}
	}
	return g.join(g.build(t.left), g.build(t.right), g.step(t.left, t.right, 0))
}

// joinStep is a join with its conditions, and those of the filter after it.
type joinStep struct {
	op        logical.JoinOp
	on, after []expr.Expr
}

// step plans the join of two trees. Where it can, it takes the left keys from the preferred relations.
func (g *joinGraph) step(l, r *joinTree, preferred relationSet) (s joinStep) {
	for _, class := range g.classes {
		a, b := g.member(class, preferred), g.member(class, r.relations)
		if a < 0 {
			a = g.member(class, l.relations)
		}
		if a >= 0 && b >= 0 {
			s.on = append(s.on, g.equals(g.columns[a], g.columns[b], false))
		}
	}
	for _, e := range g.edges {
		if g.completes(e, l, r) {
			s.after = append(s.after, e.condition)
		}
	}
	if dependent := g.dependent(r); dependent != nil {
		s.op.Kind, s.on = dependent.kind, dependent.on
	} else {
		s.on, s.after = append(s.on, s.after...), nil
	}
	return s
}

func (g *joinGraph) join(l, r pruned, s joinStep) pruned {
	both := pruned{columns: slices.Concat(l.columns, r.columns)}
	both.node = g.Where(g.JoinOn(l.node, r.node, s.op, logical.MovedAll(s.on, both.position)), logical.MovedAll(s.after, both.position)...)
	both.columns = both.columns[:len(both.node.Columns)]
	return both
}

// dependent returns the relation of a leaf that is the right input of an outer, semi or anti join; else nil.
func (g *joinGraph) dependent(t *joinTree) *relation {
	if r := &g.relations[t.relations.first()]; t.left == nil && r.kind != logical.Inner {
		return r
	}
	return nil
}

// completes reports whether the join of l and r is the first that can apply an edge.
func (g *joinGraph) completes(e edge, l, r *joinTree) bool {
	return (l.relations | r.relations).has(e.relations) && !l.relations.has(e.relations) &&
		(r.left == nil || !r.relations.has(e.relations))
}

// member returns the column of a class that has the fewest values among those of some relations, or -1.
func (g *joinGraph) member(class []int, among relationSet) int {
	best := -1
	for _, c := range class {
		if among.has(1<<g.owners[c]) && (best < 0 || g.spreads[c].distinct < g.spreads[best].distinct) {
			best = c
		}
	}
	return best
}
