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

// isReadOnlyAtCheckpoints reports whether the changes of n reach only materialized tables, through operators that do not depend on when
// they arrive between two barriers.
func (p *Plan) isReadOnlyAtCheckpoints(n *logical.Node) bool {
	if p.planner.Settings.Batch || p.planner.Settings.SkipErrors || hasTTL(n) { // each skipped row is counted
		return false
	}
	reached, stored := map[*logical.Node]bool{n: true}, false
	for _, reader := range logical.InputsFirst(p.sinks...) {
		if !slices.ContainsFunc(reader.Inputs, func(in *logical.Node) bool { return reached[in] }) {
			continue
		}
		if !ignoresArrivalTime(reader) {
			return false
		}
		reached[reader], stored = true, stored || reader.Kind == logical.KindSink
	}
	return stored
}

func ignoresArrivalTime(n *logical.Node) bool {
	if n.Async != nil || hasTTL(n) {
		return false
	}
	switch op := n.Op.(type) {
	case *logical.SinkOp:
		return op.Stored
	case *logical.GroupOp:
		return op.DueColumn < 0
	case *logical.RankOp:
		return op.DueColumn < 0
	case *logical.OverOp:
		return op.Time == logical.OnEveryChange
	}
	return slices.Contains([]logical.Kind{
		logical.KindAlias, logical.KindUnion, logical.KindCalc, logical.KindExpand, logical.KindJoin, logical.KindDistinct,
		logical.KindSetOp, logical.KindSinkMaterializer,
	}, n.Kind)
}

// isRepeatedByJoin reports whether the rows of n reach a join, through filters and projections, in which each may have many partners.
func (p *Plan) isRepeatedByJoin(n *logical.Node) bool {
	return slices.ContainsFunc(p.of(n).readers, func(reader *logical.Node) bool {
		if reader.Kind != logical.KindJoin {
			return reader.Mapping != nil && p.isRepeatedByJoin(reader)
		}
		other := 1 - slices.Index(reader.Inputs, n)
		return !IsKeyOf(reader.Inputs[other], reader.Join().Keys[other])
	})
}
