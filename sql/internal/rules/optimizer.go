package rules

import (
	"slices"

	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/internal/physical"
)

// optimizer rewrites the plan of one job. The plan is a DAG: a node with several readers is computed once, so a rule must
// not specialize it for one of them.
type optimizer struct {
	*logical.Planner
	estimator
	operators physical.Operators
	sinks     []*logical.Node
	readers   map[*logical.Node]int
}

// disabled reports whether the user has switched a rule off.
func (o *optimizer) disabled(r contract.Rule) bool { return slices.Contains(o.Settings.Disabled, r) }

// begin prepares for the next rule.
func (o *optimizer) begin(w *Rewriter) {
	o.estimator, o.readers = newEstimator(w), map[*logical.Node]int{}
	for _, n := range logical.InputsFirst(o.sinks...) {
		for _, in := range n.Inputs {
			o.readers[in]++
		}
	}
}

// shared reports whether n has several readers.
func (o *optimizer) shared(n *logical.Node) bool { return o.readers[n] > 1 }

// bottomUp replaces each node, after its inputs, by one with the same rows and columns.
func (o *optimizer) bottomUp(rewrite func(n *logical.Node) *logical.Node) {
	o.topDown(func(n *logical.Node, visit func(*logical.Node) *logical.Node) *logical.Node {
		n = o.withVisited(n, visit)
		if n.Updating {
			return n
		}
		return rewrite(n)
	})
}

// topDown calls rewrite for each sink. That calls visit for the nodes upstream that it keeps; visit rewrites each once.
func (o *optimizer) topDown(rewrite func(n *logical.Node, visit func(*logical.Node) *logical.Node) *logical.Node) {
	done := map[*logical.Node]*logical.Node{}
	var visit func(n *logical.Node) *logical.Node
	visit = func(n *logical.Node) *logical.Node {
		if done[n] == nil {
			now := rewrite(n, visit)
			done[n], o.readers[now] = now, max(o.readers[now], o.readers[n])
		}
		return done[n]
	}
	for _, s := range o.sinks {
		visit(s) // which is opaque, and so stays the same node
	}
}

// withVisited returns n over its rewritten inputs.
func (o *optimizer) withVisited(n *logical.Node, visit func(*logical.Node) *logical.Node) *logical.Node {
	ins := make([]*logical.Node, len(n.Inputs))
	for i, in := range n.Inputs {
		ins[i] = visit(in)
	}
	return o.WithInputs(n, ins...)
}
