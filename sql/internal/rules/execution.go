package rules

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
)

// The rules in this file choose how operators run. They come last, because other rules do not keep their choices.

const (
	// defaultBroadcastThreshold is Flink's, in bytes.
	defaultBroadcastThreshold = 1 << 20
	// minBroadcastRatio is how many times larger the probe side must be. Otherwise it is cheaper to partition both.
	minBroadcastRatio = 8
	// minGroupRows is the average size of groups from which a local aggregation saves more than it costs.
	minGroupRows = 16
)

// chooseBuildSides is the rule BuildSideSelection: a hash join builds on its smaller input, and broadcasts it if it is small.
// A hint decides instead, also where the rule is disabled.
func (o *optimizer) chooseBuildSides() {
	threshold := float64(cmp.Or(o.Settings.BroadcastThreshold, defaultBroadcastThreshold))
	o.bottomUp(func(n *logical.Node) *logical.Node {
		if n.Join() == nil || !o.operators.Batch(n) {
			return n
		}
		op := *n.Join()
		switch {
		case op.Hint.Strategy != logical.ByEstimates:
			op.BuildLeft, op.Broadcast = op.Hint.Build == logical.LeftSide, op.Hint.Strategy == logical.Broadcasting
		case !o.disabled(contract.BuildSideSelection):
			l, r := o.bytes(n.Inputs[0]), o.bytes(n.Inputs[1])
			op.BuildLeft = l < r
			// Without keys, the alternative is a single subtask.
			op.Broadcast = min(l, r) <= threshold && (n.Singleton || max(l, r) >= minBroadcastRatio*min(l, r))
		}
		op.Broadcast = op.Broadcast && op.CanBroadcast()
		return o.BatchJoin(n.Inputs[0], n.Inputs[1], op)
	})
}

// checkHints records the hints that their joins cannot follow.
func (o *optimizer) checkHints() {
	for _, n := range logical.InputsFirst(o.sinks...) {
		switch {
		case n.Join() == nil || n.Join().Hint.Strategy == logical.ByEstimates:
		case !o.operators.Batch(n):
			o.IgnoreHint(n.Join().Hint.Text, "its join is no hash join")
		case n.Join().Hint.Strategy == logical.Broadcasting && !n.Join().Broadcast:
			o.IgnoreHint(n.Join().Hint.Text, "the preserved side of an outer join cannot be broadcast")
		}
	}
}

// splitAggregates is the rule TwoPhaseAggregation: where groups are large, each subtask aggregates its own rows first, and only
// the accumulators are exchanged. That also spreads the work on a hot key, and on an aggregate without keys.
func (o *optimizer) splitAggregates() {
	o.bottomUp(func(n *logical.Node) *logical.Node {
		splits := !slices.ContainsFunc(n.Calls, func(c logical.Call) bool { return !c.Mergeable() })
		if n.Group() == nil || !o.operators.Batch(n) || !splits {
			return n
		}
		in, keys := n.Inputs[0], n.Group().Keys
		partitioned := slices.ContainsFunc(in.Distributions, func(by []int) bool { return slices.Equal(by, keys) })
		if partitioned || o.estimate(in).rows < minGroupRows*o.estimate(n).rows {
			return n
		}
		partials, finals := slices.Clone(n.Calls), slices.Clone(n.Calls)
		for i, c := range n.Calls {
			partials[i], finals[i] = c.Phases(len(keys) + i)
		}
		return o.Aggregate(logical.LocalGroups(in, keys, partials), logical.UpTo(len(keys)), finals, n.Group().EmitIfEmpty, 0)
	})
}

// pushLimits is the rule LimitIntoSort: each subtask keeps only the rows that may be within the limit, before one subtask sorts
// them. Without ORDER BY, sources may stop early.
func (o *optimizer) pushLimits() {
	o.bottomUp(func(n *logical.Node) *logical.Node {
		if n.Sort() == nil || !o.operators.Batch(n) || n.Sort().Limit < 0 || n.Sort().Skip+n.Sort().Limit < 0 {
			return n
		}
		in, spec := n.Inputs[0], *n.Sort()
		spec.Skip, spec.Limit = 0, spec.Skip+spec.Limit
		local := &logical.Node{
			Kind: logical.KindLocalSort, Text: fmt.Sprintf(logical.LocalSortText, spec.Limit), Inputs: []*logical.Node{in}, Columns: in.Columns,
			Op: &spec, MayBlock: true,
		}
		if len(spec.By) == 0 {
			local.Limit = max(1, spec.Limit)
		}
		return o.WithInputs(n, local)
	})
}
