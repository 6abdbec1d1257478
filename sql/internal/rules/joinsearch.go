package rules

import (
	"slices"

	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/logical"
)

// joinTree is an order of joins. A leaf has one relation and no inputs.
type joinTree struct {
	relations   relationSet
	left, right *joinTree
	rows, cost  float64
}

// maxExhaustive is the most relations for which all orders are compared. That takes 3^n steps.
const maxExhaustive = 11

// The cost of a hash join, in rows of its probe side.
const (
	buildCost  = 3
	outputCost = 2
	// minNestedRows is assumed for each side of a join without keys, where too low an estimate is expensive.
	minNestedRows = 30
)

// joinSearch finds a cheap order for a joinGraph.
type joinSearch struct {
	*joinGraph
	leaves     []*joinTree
	neighbors  []relationSet // that share a condition with each relation
	edges      []searchEdge
	dependents map[*relation][]searchEdge
	keys       []keyPair // of the last call of joined
}

// searchEdge is an edge with its estimates.
type searchEdge struct {
	edge
	selectivity float64
	// sides and pair describe the operands of an equality; sides are 0 for other conditions.
	sides [2]relationSet
	pair  keyPair
}

// search uses dynamic programming for few relations. For more, or if a cross product is needed, it is greedy.
func (g *joinGraph) search() *joinTree {
	s := g.newSearch()
	if len(s.leaves) <= maxExhaustive {
		if best := s.exhaustive(); best != nil {
			return best
		}
	}
	return s.greedy()
}

func (g *joinGraph) newSearch() *joinSearch {
	s := &joinSearch{joinGraph: g, neighbors: make([]relationSet, len(g.relations)), dependents: map[*relation][]searchEdge{}}
	for i, r := range g.relations {
		e := g.estimate(r.node)
		g.spreads, s.leaves = append(g.spreads, e.columns...), append(s.leaves, &joinTree{relations: 1 << i, rows: e.rows})
	}
	for _, class := range g.classes {
		var all relationSet
		domain := g.spreads[class[0]].domain
		for _, c := range class {
			all, domain = all|1<<g.owners[c], min(domain, g.spreads[c].domain)
		}
		for _, c := range class {
			if v := &g.spreads[c]; !v.unique || !v.known { // equal columns draw from the same values
				v.domain, v.distinct, v.unique = domain, min(v.distinct, domain), v.unique && v.domain == domain
			}
		}
		s.connect(all)
	}
	for _, e := range g.edges {
		s.edges = append(s.edges, s.estimated(e))
		s.connect(e.relations)
	}
	for i := range g.relations {
		r := &g.relations[i]
		for _, c := range r.on {
			s.dependents[r] = append(s.dependents[r], s.estimated(edge{c, g.relationsOf(c)}))
		}
		for k := range g.relations {
			if r.needs.has(1 << k) {
				s.connect(1<<k | 1<<i)
			}
		}
	}
	return s
}

func (s *joinSearch) connect(all relationSet) {
	for rest := all; rest != 0; rest &= rest - 1 {
		s.neighbors[rest.first()] |= all
	}
}

func (s *joinSearch) connected(l, r relationSet) bool {
	for ; l != 0; l &= l - 1 {
		if s.neighbors[l.first()]&r != 0 {
			return true
		}
	}
	return false
}

func (s *joinSearch) estimated(e edge) searchEdge {
	out := searchEdge{edge: e, selectivity: joinSelectivity(e.condition, s.spreads)}
	if l, r, _, ok := logical.Equality(e.condition); ok && s.relationsOf(l) != 0 && s.relationsOf(r) != 0 {
		for side, x := range []expr.Expr{l, r} {
			out.sides[side] = s.relationsOf(x)
			out.pair[side] = spreadOf(x, s.spreads, s.leaves[out.sides[side].first()].rows)
		}
	}
	return out
}

// exhaustive returns the cheapest bushy tree without cross products, or nil if there is none.
func (s *joinSearch) exhaustive() *joinTree {
	best := make([]*joinTree, 1<<len(s.leaves))
	for _, leaf := range s.leaves {
		best[leaf.relations] = leaf
	}
	for set := range relationSet(len(best)) {
		for l := (set - 1) & set; l > 0; l = (l - 1) & set {
			r := set &^ l
			if l > r || best[l] == nil || best[r] == nil || !s.connected(l, r) {
				continue
			}
			if t, ok := s.joined(best[l], best[r]); ok && (best[set] == nil || t.cost < best[set].cost) {
				found := t
				best[set] = &found
			}
		}
	}
	return best[len(best)-1]
}

// greedy repeatedly joins the two trees whose join adds the fewest rows and the least cost. Cross products come last.
func (s *joinSearch) greedy() *joinTree {
	trees := slices.Clone(s.leaves)
	for len(trees) > 1 {
		var best joinTree
		bestScore, bestConnected := 0.0, false
		for i, l := range trees {
			for _, r := range trees[i+1:] {
				connected := s.connected(l.relations, r.relations)
				if bestConnected && !connected {
					continue
				}
				t, ok := s.joined(l, r)
				// A join that shrinks its larger input makes all later ones cheaper.
				score := (t.cost - l.cost - r.cost) * t.rows / max(l.rows, r.rows)
				if ok && (best.left == nil || connected && !bestConnected || score < bestScore) {
					best, bestScore, bestConnected = t, score, connected
				}
			}
		}
		trees[slices.Index(trees, best.left)] = &best
		trees = slices.DeleteFunc(trees, func(t *joinTree) bool { return t == best.right })
	}
	return trees[0]
}

// joined estimates the join of two trees. ok is false if they cannot be joined yet.
func (s *joinSearch) joined(l, r *joinTree) (t joinTree, ok bool) {
	if s.dependent(l) != nil {
		l, r = r, l
	}
	dependent := s.dependent(r)
	if s.dependent(l) != nil || dependent != nil && !l.relations.has(dependent.needs) {
		return t, false
	}
	kind, on, after := logical.Inner, 1.0, 1.0
	s.keys = s.keys[:0]
	apply := func(e *searchEdge) {
		switch {
		case e.sides[0] != 0 && l.relations.has(e.sides[0]) && r.relations.has(e.sides[1]):
			s.keys = append(s.keys, e.pair)
		case e.sides[0] != 0 && l.relations.has(e.sides[1]) && r.relations.has(e.sides[0]):
			s.keys = append(s.keys, keyPair{e.pair[1], e.pair[0]})
		default:
			on *= e.selectivity
		}
	}
	for _, class := range s.classes {
		if a, b := s.member(class, l.relations), s.member(class, r.relations); a >= 0 && b >= 0 {
			s.keys = append(s.keys, keyPair{s.spreads[a], s.spreads[b]})
		}
	}
	for i := range s.edges {
		switch e := &s.edges[i]; {
		case !s.completes(e.edge, l, r):
		case dependent != nil:
			after *= e.selectivity
		default:
			apply(e)
		}
	}
	if dependent != nil {
		kind = dependent.kind
		for i := range s.dependents[dependent] {
			apply(&s.dependents[dependent][i])
		}
	}
	rows := joinRows(kind, l.rows, r.rows, s.keys, on)
	work := max(l.rows, r.rows) + buildCost*min(l.rows, r.rows)
	if len(s.keys) == 0 {
		work = outputCost * max(l.rows, minNestedRows) * max(r.rows, minNestedRows)
		if s.atMostOneRow(l) || s.atMostOneRow(r) {
			work = outputCost * max(l.rows, r.rows)
		}
	}
	t = joinTree{relations: l.relations | r.relations, left: l, right: r, rows: max(1, rows*after)}
	t.cost = l.cost + r.cost + work + outputCost*rows
	return t, true
}

// atMostOneRow reports whether a tree is a scalar subquery or the like.
func (s *joinSearch) atMostOneRow(t *joinTree) bool {
	return t.left == nil && logical.UniqueBy(s.relations[t.relations.first()].node, nil)
}
