package physical

import (
	"slices"

	"github.com/weirstream/weir/sql/internal/logical"
)

// isOnlyStored reports whether the groups of n are the rows of a materialized table, each under a key that never changes.
func (p *Plan) isOnlyStored(n *logical.Node, group *logical.GroupOp) bool {
	if len(p.sinks) != 1 || group.Updating || group.TTL > 0 || group.DueColumn >= 0 || group.AtEnd {
		return false
	}
	sink := logical.OpOf[logical.SinkOp](p.sinks[0])
	if sink == nil || !sink.Stored || sink.Upserts == nil || sink.DropNulls || p.planner.Settings.SkipErrors {
		return false
	}
	in := p.sinks[0].Inputs[0]
	if p.of(in).retired {
		in = in.Inputs[0]
	}
	for step := in; step != n && len(step.Inputs) == 1; step = step.Inputs[0] {
		if p.of(step).retractsErrors { // it needs retractions
			return false
		}
	}
	in, origin := beforeProjections(in)
	key := logical.Picked(origin, sink.Upserts)
	slices.Sort(key)
	return in == n && slices.Equal(key, logical.UpTo(len(group.Keys)))
}
