package rules

import (
	"cmp"
	"slices"

	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/internal/physical"
)

// This file orders the joins of a streaming job. Each join adds one relation, since only such a chain can become a multi-way join.

// partialChain is an order of some relations.
type partialChain struct {
	tree  *joinTree
	order []int
	// grain is the relation of which each row is in at most one result; -1 for none.
	grain int
	burden
}

// isCheaper compares by keys first, since they are certain and the rows are estimates. other may be nil.
func (c *partialChain) isCheaper(other *partialChain) bool {
	const margin = 0.999 // so that rounding, which differs between processors, decides no tie
	if other == nil {
		return true
	}
	byKeys := c.compareKeys(other.burden)
	return byKeys < 0 || byKeys == 0 && c.rows < margin*other.rows
}

// chain returns the relations in the order in which to join them. From each possible start it repeatedly adds the cheapest one.
func (s *joinSearch) chain() []int {
	var best *partialChain
	for start, leaf := range s.leaves {
		if s.dependent(leaf) != nil {
			continue
		}
		c := &partialChain{tree: leaf, order: []int{start}, grain: start}
		for len(c.order) < len(s.leaves) {
			var cheapest *partialChain
			for i := range s.leaves {
				if next := s.extended(c, i); next != nil && next.isCheaper(cheapest) {
					cheapest = next
				}
			}
			c = cheapest
		}
		if c.isCheaper(best) {
			best = c
		}
	}
	return best.order
}

// extended returns a chain with one more relation; nil if it has that already, or cannot join it yet.
func (s *joinSearch) extended(c *partialChain, i int) *partialChain {
	if c.tree.relations.has(1 << i) {
		return nil
	}
	tree, ok := s.joined(c.tree, s.leaves[i])
	if !ok {
		return nil
	}
	next := &partialChain{&tree, append(slices.Clip(c.order), i), c.grain, c.burden}
	if len(next.order) < len(s.leaves) {
		next.rows += tree.rows
	}
	switch {
	case s.relations[i].kind >= logical.Semi:
		if c.grain >= 0 && s.coversKey(columnsIn(s.relations[i].on), c.grain) {
			next.earlyFilters++
		}
	case len(s.keys) == 0:
		next.keyless++
		next.grain = -1
	case s.determines(c.tree.relations, i):
	case c.grain >= 0 && s.determines(1<<i, c.grain):
		next.grain = i
	default:
		next.manyToMany++
		next.grain = -1
	}
	return next
}

// determines reports whether equalities with some relations cover a unique key of relation i.
func (g *joinGraph) determines(others relationSet, i int) bool {
	var key []int
	for _, class := range g.classes {
		if g.member(class, others) >= 0 {
			key = append(key, class...)
		}
	}
	for _, c := range g.relations[i].on {
		if a, b, _, ok := logical.Equality(c); ok {
			key = append(key, logical.ColumnOf(a), logical.ColumnOf(b))
		}
	}
	return g.coversKey(key, i)
}

// coversKey reports whether some columns of the graph include a unique key of relation i.
func (g *joinGraph) coversKey(columns []int, i int) bool {
	r := &g.relations[i]
	return physical.IsKeyOf(r.node, within(columns, r.first, r.first+len(r.node.Columns)))
}

// buildChain joins the relations in an order, and also returns the joins, the last one first. Each stores only the columns that
// it, a later join or the result reads.
func (g *joinGraph) buildChain(order []int, result []expr.Expr) (top pruned, joins []*logical.Node) {
	leaf := func(i int) *joinTree { return &joinTree{relations: 1 << i} }
	steps, tree := make([]joinStep, len(order)), leaf(order[0])
	for k := 1; k < len(order); k++ {
		right := leaf(order[k])
		steps[k] = g.step(tree, right, g.parent(order[:k], order[k]))
		tree = &joinTree{relations: tree.relations | right.relations, left: tree, right: right}
	}
	top = g.build(leaf(order[0]))
	for k := 1; k < len(order); k++ {
		read := columnsIn(result)
		for _, later := range steps[k:] {
			read = slices.Concat(read, columnsIn(later.on), columnsIn(later.after))
		}
		steps[k].op.MultiJoin = g.stream.choice
		top = g.join(g.narrowed(top, read), g.narrowed(g.build(leaf(order[k])), read), steps[k])
		join := top.node
		for join.Join() == nil {
			join = join.Inputs[0]
		}
		join.MarkReordered()
		joins = slices.Insert(joins, 0, join)
	}
	return top, joins
}

// parent returns the joined relation that has the most join keys for relation i. A multi-way join needs them all from one.
func (g *joinGraph) parent(joined []int, i int) relationSet {
	keys := func(k int) (n int) {
		for _, class := range g.classes {
			if g.member(class, 1<<k) >= 0 && g.member(class, 1<<i) >= 0 {
				n++
			}
		}
		return n
	}
	return 1 << slices.MaxFunc(joined, func(a, b int) int { return cmp.Compare(keys(a), keys(b)) })
}

// narrowed keeps those columns of in that are read, and at least one.
func (g *joinGraph) narrowed(in pruned, read []int) pruned {
	kept := slices.DeleteFunc(slices.Clone(in.columns), func(c int) bool { return !slices.Contains(read, c) })
	if len(kept) == len(in.columns) {
		return in
	}
	if len(kept) == 0 {
		kept = in.columns[:1]
	}
	return pruned{g.Pick(in.node, in.positions(kept)), kept}
}
