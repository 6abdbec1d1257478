package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec"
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
	threshold := float64(cmp.Or(o.settings.BroadcastThreshold, defaultBroadcastThreshold))
	o.bottomUp(func(n *Node) *Node {
		if n.hashJoin == nil {
			return n
		}
		op := *n.join
		switch {
		case op.hint.strategy != byEstimates:
			op.buildLeft, op.broadcast = op.hint.build == leftSide, op.hint.strategy == broadcasting
		case !o.disabled(BuildSideSelection):
			l, r := o.bytes(n.Inputs[0]), o.bytes(n.Inputs[1])
			op.buildLeft = l < r
			// Without keys, the alternative is a single subtask.
			op.broadcast = min(l, r) <= threshold && (n.single || max(l, r) >= minBroadcastRatio*min(l, r))
		}
		return o.newJoin(n.Inputs[0], n.Inputs[1], op)
	})
}

// checkHints records the hints that their joins cannot follow.
func (o *optimizer) checkHints() {
	for _, n := range inputsFirst(o.sinks...) {
		switch {
		case n.join == nil || n.join.hint.strategy == byEstimates:
		case n.hashJoin == nil:
			o.ignoreHint(n.join.hint.text, "its join is no hash join")
		case n.join.hint.strategy == broadcasting && !n.hashJoin.Broadcast:
			o.ignoreHint(n.join.hint.text, "the preserved side of an outer join cannot be broadcast")
		}
	}
}

// mergeable are the aggregates whose accumulators are small, and do not depend on the order of rows.
var mergeable = strings.Fields("COUNT SUM AVG MIN MAX STDDEV STDDEV_POP STDDEV_SAMP VARIANCE VAR_POP VAR_SAMP")

// splitAggregates is the rule TwoPhaseAggregation: where groups are large, each subtask aggregates its own rows first, and only
// the accumulators are exchanged. That also spreads the work on a hot key, and on an aggregate without keys.
func (o *optimizer) splitAggregates() {
	o.bottomUp(func(n *Node) *Node {
		splits := !slices.ContainsFunc(n.calls, func(c called) bool { return c.call.Distinct || !slices.Contains(mergeable, c.call.Name) })
		if n.group == nil || n.collects == nil || !splits {
			return n
		}
		in, keys := n.Inputs[0], n.group.keys
		partitioned := slices.ContainsFunc(in.hashed, func(by []int) bool { return slices.Equal(by, keys) })
		if partitioned || o.estimate(in).rows < minGroupRows*o.estimate(n).rows {
			return n
		}
		partials, finals := slices.Clone(n.calls), slices.Clone(n.calls)
		for i, c := range n.calls {
			partials[i], finals[i] = c.phases(len(keys) + i)
		}
		local, aggregates := groupNode("LocalGroupAggregate", in, keys, partials)
		spec := exec.GroupSpec{Types: in.types(), Keys: keys, Aggregates: aggregates}
		local.keys, local.single, local.hashed, local.meaning, local.partial = nil, false, nil, "", keys
		local.runAsBatch(func() operators.Operator { return exec.NewHashGroup(spec) })
		return o.aggregated(local, upTo(len(keys)), finals, n.group.global, 0)
	})
}

// phases splits a mergeable aggregate in two. The second phase reads the accumulators of the first from a column.
func (c called) phases(column int) (partial, final called) {
	partial, final = c, c
	partial.spec.Func, final.spec.Func = c.spec.Func.Partial(), c.spec.Func.Final()
	partial.spec.Type, partial.field.Type = partial.spec.Func.Result, partial.spec.Func.Result
	final.spec.Args, final.spec.Filter = []int{column}, -1
	return partial, final
}

// pushLimits is the rule LimitIntoSort: each subtask keeps only the rows that may be within the limit, before one subtask sorts
// them. Without ORDER BY, sources may stop early.
func (o *optimizer) pushLimits() {
	o.bottomUp(func(n *Node) *Node {
		if n.sort == nil || n.collects == nil || n.sort.Limit < 0 || n.sort.Skip+n.sort.Limit < 0 {
			return n
		}
		in, spec := n.Inputs[0], *n.sort
		spec.Skip, spec.Limit = 0, spec.Skip+spec.Limit
		local := &Node{
			Kind: "LocalSort", Text: fmt.Sprintf("limit=[%d]", spec.Limit), Inputs: []*Node{in}, Columns: in.Columns, logical: logical{sort: &spec},
		}
		if len(spec.By) == 0 {
			local.limit = max(1, spec.Limit)
		}
		local.runAsBatch(func() operators.Operator { return exec.NewBatchSort(spec) })
		return o.withInputs(n, local)
	})
}
