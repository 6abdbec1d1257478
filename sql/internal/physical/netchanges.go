package physical

import (
	"slices"

	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/internal/logical"
)

// This file decides where changes may cancel each other: see opspec.JoinSpec.Consolidates and opspec.Rewrites.

// planRewrites marks the nodes upstream of a sink that writes by key, outside the job's own state.
func (p *Plan) planRewrites() {
	keyed := slices.DeleteFunc(slices.Clone(p.sinks), func(n *logical.Node) bool {
		op := logical.OpOf[logical.SinkOp](n)
		return op == nil || op.Stored || op.Upserts == nil && len(op.Key) == 0
	})
	ordered := orderedNodes(logical.InputsFirst(p.sinks...))
	for _, n := range logical.InputsFirst(keyed...) {
		// An unchanged group that is emitted again would become the newest row downstream.
		p.of(n).rewrites = opspec.Rewrites(n.Kind != logical.KindGroupAggregate || !ordered[n])
		if last := p.of(n).last; last != nil {
			last.Rewrites = true
		}
		for _, feed := range p.of(n).feeds {
			if last := p.of(feed).last; last != nil {
				last.Rewrites = true
			}
		}
	}
}

// changeUse says which changes of its input an operator needs.
type changeUse uint8

const (
	// netChanges: only the sum of the changes in a batch matters.
	netChanges changeUse = iota
	// repeatedChanges: a sink writes by key, and may have got a part of the changes before a restart. It needs the rest, even if
	// all of them are now in one batch. A GROUP BY with mini-batches needs them only where opspec.Rewrites applies.
	repeatedChanges
	// allChanges: each change may show in a result.
	allChanges
)

// passAllDeletes sets opspec.NormalizeSpec.AllDeletes upstream of a multi-way join.
func (p *Plan) passAllDeletes(join *logical.Node) {
	for _, n := range logical.InputsFirst(join) {
		if normalize := p.of(n).normalize; normalize != nil {
			normalize.AllDeletes = true
		}
	}
}

func (p *Plan) planConsolidation() {
	if p.planner.Settings.Batch || p.planner.Settings.SkipErrors { // each failed row is counted, or becomes a dead letter
		return
	}
	nodes := logical.InputsFirst(p.sinks...)
	isNet := NeedsOnlyNetChanges(nodes, p.planner.Settings.MiniBatch)
	for _, n := range nodes {
		p.of(n).consolidates = isNet[n]
		for _, in := range n.Inputs {
			p.of(in).readers = append(p.of(in).readers, n)
		}
	}
}

// NeedsOnlyNetChanges reports for each node whether it and all downstream of it need only the net changes of a batch. nodes has the plan,
// inputs first.
func NeedsOnlyNetChanges(nodes []*logical.Node, miniBatch bool) map[*logical.Node]bool {
	isNet, uses := map[*logical.Node]bool{}, map[*logical.Node]changeUse{}
	for _, n := range slices.Backward(nodes) {
		use := changesUsedBy(n, uses[n], miniBatch)
		isNet[n] = use == netChanges
		for _, in := range n.Inputs {
			uses[in] = max(uses[in], use)
		}
	}
	return isNet
}

// changesUsedBy returns what n needs of its inputs, given what its readers need of it.
func changesUsedBy(n *logical.Node, readers changeUse, miniBatch bool) changeUse {
	// A row that is inserted again renews its time to live, becomes the newest, and gets new non-deterministic values.
	if readers == allChanges || hasTTL(n) || n.Async != nil || choosesByOrder(n) ||
		slices.ContainsFunc(slices.Concat(n.Expressions, n.Conditions()), logical.Unpushable) {
		return allChanges
	}
	switch n.Kind {
	case logical.KindOutput: // EXPLAIN shows the plan with which the query would run
		if miniBatch {
			return netChanges
		}
	case logical.KindSink:
		switch op := logical.OpOf[logical.SinkOp](n); {
		case op.Stored: // its readers see only checkpoints
			return netChanges
		case !miniBatch || feedsSteps(n):
			return allChanges
		case op.Upserts != nil || len(op.Key) > 0:
			return repeatedChanges
		}
		return netChanges
	case logical.KindGroupAggregate:
		if miniBatch {
			return netChanges
		}
		return readers
	case logical.KindAlias, logical.KindUnion, logical.KindCalc, logical.KindCorrelate, logical.KindExpand, logical.KindJoin,
		logical.KindDistinct, logical.KindSetOp, logical.KindRank, logical.KindSinkMaterializer:
		return readers
	}
	return allChanges
}
