package rules

import (
	"slices"

	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/internal/physical"
)

// This file is the rule ColumnPruning for streaming jobs. It keeps regular joins from storing the columns that the binder's
// pruning by names leaves: those of EXISTS (SELECT * …), and those that only a filter or an earlier join reads.
//
// A join's UID depends on its columns. So the rule ignores what an upgrade may change without losing state, such as the time
// to live and the kind of sink.

func (o *optimizer) pruneStreamingJoins() {
	nodes := logical.InputsFirst(o.sinks...)
	if o.disabled(contract.ColumnPruning) || physical.WhyJoinsStayAsWritten(&o.Settings, nodes) != "" {
		return
	}
	volatile, tried := logical.VolatileColumns(nodes), map[*logical.Node]bool{}
	o.topDown(func(n *logical.Node, visit func(*logical.Node) *logical.Node) *logical.Node {
		t := &prunedTree{optimizer: o, root: n, visit: visit, volatile: volatile, tried: tried}
		if !tried[n] && t.includes(n) {
			if now := t.prune(n, logical.UpTo(len(n.Columns))); t.storesLess {
				o.HasRewrittenJoins = true
				return now.node
			}
		}
		for i, in := range n.Inputs {
			n.Inputs[i] = visit(in)
		}
		return n
	})
}

// prunedTree builds a tree of regular joins, filters and projections again, with fewer columns.
type prunedTree struct {
	*optimizer
	root     *logical.Node
	visit    func(*logical.Node) *logical.Node
	volatile map[*logical.Node][]bool
	tried    map[*logical.Node]bool // the nodes of all trees so far
	// storesLess says that a join has lost a column. Otherwise the plan stays as it is.
	storesLess bool
}

// isSpecialInput reports whether a node has volatile columns, windows or processing time. Streaming rules leave its readers as they are.
func isSpecialInput(in *logical.Node, volatile map[*logical.Node][]bool) bool {
	readsClock := func(f logical.Field) bool { return f.Time == logical.Proctime || f.FromProctime }
	return volatile[in] != nil || in.Windows != nil || slices.ContainsFunc(in.Columns, readsClock)
}

// includes reports whether n is part of the tree, and not one of its inputs.
func (t *prunedTree) includes(n *logical.Node) bool {
	isSpecial := func(in *logical.Node) bool { return isSpecialInput(in, t.volatile) }
	return (n.Kind == logical.KindJoin || isPlainCalc(n)) && (n == t.root || !t.shared(n)) && !slices.ContainsFunc(n.Inputs, isSpecial) &&
		!slices.ContainsFunc(slices.Concat(n.Expressions, n.Conditions()), logical.Unpushable)
}

// prune returns a replacement of n that has at least the used columns, in their order.
func (t *prunedTree) prune(n *logical.Node, used []int) (now pruned) {
	if !t.includes(n) {
		return pruned{t.visit(n), logical.UpTo(len(n.Columns))}
	}
	t.tried[n] = true
	switch {
	case n.IsFilter():
		in := t.prune(n.Inputs[0], slices.Concat(used, columnsIn(n.Expressions)))
		now = pruned{t.Where(in.node, logical.MovedAll(n.Conditions(), in.position)...), in.columns}
	case n.IsProjection():
		now = t.projection(n, used)
	default:
		now = t.join(n, used)
	}
	// The binder may know more than the inputs show, for example that a filter drops all retractions.
	now.node.Updating, now.node.UniqueKeys = n.Updating, slices.Clip(now.node.UniqueKeys)
	for _, key := range logical.MapColumnSets(now.columns, n.UniqueKeys) {
		if !logical.UniqueBy(now.node, key) {
			now.node.UniqueKeys = append(now.node.UniqueKeys, key)
		}
	}
	return now
}

func (t *prunedTree) projection(n *logical.Node, used []int) pruned {
	var kept []int
	for c, x := range n.Projection() {
		if slices.Contains(used, c) || !logical.Movable(x) { // an error still fails the job, or skips the row
			kept = append(kept, c)
		}
	}
	columns := logical.Picked(n.Projection(), kept)
	in := t.prune(n.Inputs[0], columnsIn(columns))
	return pruned{t.Reproject(in.node, logical.MovedAll(columns, in.position), logical.Picked(n.Columns, kept)), kept}
}

func (t *prunedTree) join(n *logical.Node, used []int) pruned {
	l, r := t.stored(n, logical.LeftSide, used), t.stored(n, logical.RightSide, used)
	op, columns := prunedJoin(n, l, r)
	join := t.Join(l.node, r.node, op, n.State.TTLs)
	join.Columns, join.State = logical.Picked(n.Columns, columns), n.State
	return pruned{join, columns}
}

// stored returns an input of a join with only the columns that the join must store. Those include the unique keys, so that the
// retraction of an expired or unseen row cannot remove another row.
func (t *prunedTree) stored(join *logical.Node, side int, used []int) pruned {
	in, wanted := join.Inputs[side], readByJoin(join, side, used)
	for _, k := range slices.Concat(in.UniqueKeys...) {
		isCopy := func(c int) bool { return in.Mapping[c] >= 0 && in.Mapping[c] == in.Mapping[k] }
		if !t.includes(in) || !in.IsProjection() || !slices.ContainsFunc(wanted, isCopy) {
			wanted = append(wanted, k)
		}
	}
	if len(wanted) == 0 { // stored rows have at least one column
		wanted = logical.UpTo(min(1, len(in.Columns)))
	}
	wanted = slices.Compact(slices.Sorted(slices.Values(wanted)))
	t.storesLess = t.storesLess || len(wanted) < len(in.Columns)
	now := t.prune(in, wanted)
	if len(now.columns) == len(wanted) {
		return now
	}
	return pruned{t.Pick(now.node, now.positions(wanted)), wanted}
}
