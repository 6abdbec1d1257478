package rules

import (
	"cmp"
	"slices"

	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/internal/physical"
)

// This file is the rule JoinReordering for streaming jobs. It decides which trees of joins are replaced, and streamorder.go
// builds their replacements.
//
// State belongs to the joins, so a script must get the same plan whenever it is submitted. The rule therefore asks no connector
// for statistics. It keeps the written order unless another is clearly better, so that few edits of a query change the order.

const (
	// maxStreamRelations bounds the inputs of one tree. Its search takes n^3 steps.
	maxStreamRelations = 16
	// minRowsSaved is the factor by which the given sizes of tables must favor another order.
	minRowsSaved = 2
)

// streamPlan holds the rule's facts about the plan of a streaming job.
type streamPlan struct {
	pinned   map[*logical.Node]bool
	volatile map[*logical.Node][]bool
	// choice is that of a join without a hint.
	choice logical.MultiJoinChoice
	// flattened has the nodes of the trees that have been considered.
	flattened map[*logical.Node]bool
}

func (o *optimizer) reorderStreamingJoins() {
	nodes := logical.InputsFirst(o.sinks...)
	if o.disabled(contract.JoinReordering) || physical.WhyJoinsStayAsWritten(&o.Settings, nodes) != "" {
		return
	}
	plan := &streamPlan{physical.PinnedNodes(nodes), logical.VolatileColumns(nodes), o.DefaultMultiJoin(), map[*logical.Node]bool{}}
	o.topDown(func(n *logical.Node, visit func(*logical.Node) *logical.Node) *logical.Node {
		g := &joinGraph{optimizer: o, visit: visit, root: n, stream: plan}
		if !plan.flattened[n] && g.flattens(n) {
			if better := g.reordered(); better != nil {
				o.HasRewrittenJoins = true
				return better
			}
		}
		for i, in := range n.Inputs {
			n.Inputs[i] = visit(in)
		}
		if o.HasRewrittenJoins && isPlainCalc(n) {
			n.Distributions = logical.MapColumnSets(n.Mapping, n.Inputs[0].Distributions)
		}
		return n
	})
}

// isPlainCalc reports whether n is an alias, or a filter or projection that leaves each row in its subtask.
func isPlainCalc(n *logical.Node) bool {
	return n.Mapping != nil && (n.IsCalc() || n.Kind == logical.KindAlias) && n.Async == nil
}

// mayMove reports whether n may be part of a tree that is reordered.
func (s *streamPlan) mayMove(n *logical.Node) bool {
	if s.pinned[n] || slices.ContainsFunc(n.Conditions(), func(c expr.Expr) bool { return !logical.Movable(c) }) {
		return false
	}
	if n.Join() == nil {
		return isPlainCalc(n) && n.Updating == n.Inputs[0].Updating
	}
	// A semi join may pass on time attributes and unique keys, on which the operators downstream rely.
	isTimed := slices.ContainsFunc(n.Columns, func(f logical.Field) bool { return f.Time != logical.NoTime })
	return n.Join().MultiJoin == s.choice && slices.Max(n.State.TTLs) == 0 && !isTimed && n.UniqueKeys == nil &&
		s.volatile[n.Inputs[logical.LeftSide]] == nil && s.volatile[n.Inputs[logical.RightSide]] == nil
}

// reordered returns the replacement of the root; nil if it is to stay as it is written.
func (g *joinGraph) reordered() *logical.Node {
	columns := g.flatten(g.root, maxStreamRelations)
	g.simplify()
	if len(columnsIn(g.last)) > 0 { // inlining has made a condition too large to move
		return nil
	}
	g.classify()
	top, joins := g.buildChain(g.newSearch().chain(), columns)
	now := g.Select(g.Where(top.node, g.last...), logical.MovedAll(columns, top.position), g.root.Columns)
	written, proposed := g.burdenOf(g.written), g.burdenOf(joins)
	byKeys := proposed.compareKeys(written)
	isBetter := byKeys < 0 || byKeys == 0 && minRowsSaved*proposed.rows < written.rows && g.knowsSizes(g.root)
	if !isBetter || now.Updating != g.root.Updating {
		return nil
	}
	return now
}

// simplify finds the keys and filters that the conditions imply.
func (g *joinGraph) simplify() {
	var conditions []expr.Expr
	for _, e := range g.edges {
		conditions = append(conditions, commonFactors(e.condition)...)
	}
	// A scalar subquery is a left join without a condition. A comparison with its value rejects the padded rows.
	for _, column := range logical.RequiredBy(expr.And(conditions...)) {
		if r := &g.relations[g.owners[column]]; r.kind == logical.LeftOuter && len(r.on) == 0 {
			r.kind, r.needs = logical.Inner, 0
		}
	}
	g.edges = nil
	g.restrict(conditions)
	for _, c := range conditions {
		for i, r := range g.relations {
			x := implied(c, func(x expr.Expr) bool { return g.relationsOf(x) == 1<<i })
			if x != nil && x != c && r.kind == logical.Inner {
				g.restrict([]expr.Expr{x})
			}
		}
	}
}

// burden describes what makes some joins expensive.
type burden struct {
	// The joins without a key, those of them that emit all pairs, and the other joins with a unique key on neither side.
	keyless, products, manyToMany int
	// earlyFilters are the semi and anti joins whose left key is unique, which lightens the burden. After a join that repeats the
	// key they would store a row for each match.
	earlyFilters int
	// rows estimates the results that further joins have to store.
	rows float64
}

func (b burden) compareKeys(other burden) int {
	return cmp.Or(b.keyless-other.keyless, b.products-other.products, b.manyToMany-other.manyToMany, other.earlyFilters-b.earlyFilters)
}

// burdenOf rates the joins of a tree, whose root is the first.
func (g *joinGraph) burdenOf(joins []*logical.Node) (b burden) {
	for i, n := range joins {
		switch op := n.Join(); {
		case op.Kind >= logical.Semi:
			if physical.IsKeyOf(n.Inputs[0], op.Keys[0]) {
				b.earlyFilters++
			}
		case len(op.NullSafe) == 0:
			b.keyless++
			if len(op.Conditions) == 0 {
				b.products++
			}
		case !physical.IsKeyOf(n.Inputs[0], op.Keys[0]) && !physical.IsKeyOf(n.Inputs[1], op.Keys[1]):
			b.manyToMany++
		}
		if i > 0 {
			b.rows += g.estimate(n).rows
		}
	}
	return b
}

// knowsSizes reports whether the user has given the sizes of all tables upstream of top.
func (o *optimizer) knowsSizes(top *logical.Node) bool {
	return len(o.Settings.Statistics) > 0 && !slices.ContainsFunc(logical.InputsFirst(top), func(n *logical.Node) bool {
		return n.Step() != nil || n.Scan() != nil && o.rewriter.statisticsOf(n.Scan()) == nil
	})
}
