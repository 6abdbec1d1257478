package physical

import (
	"slices"

	"github.com/weirstream/weir/sql/exec/aggregation"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/internal/logical"
)

// storedGroup returns the aggregation that can keep the rows of a materialized table's sink in its own state, or nil.
func (p *Plan) storedGroup(top *logical.Node) (_ *logical.Node, spec aggregation.MaterializedGroupSpec) {
	sink := logical.OpOf[logical.SinkOp](top)
	if sink == nil || !sink.Stored || len(sink.Upserts) == 0 || len(p.sinks) != 1 {
		return nil, spec
	}
	n, key := top.Inputs[0], sink.Upserts
	if p.of(n).retired {
		n = n.Inputs[0]
	}
	for n = n.SkipAliases(); n.IsCalc() && n.Async == nil; n = n.Inputs[0].SkipAliases() {
		spec.Calcs = slices.Insert(spec.Calcs, 0, *p.calcSpec(n))
		if n.IsFilter() {
			continue
		}
		if n.Mapping == nil || slices.Contains(key, -1) {
			return nil, spec
		}
		key = logical.Picked(n.Mapping, key)
	}
	group := logical.OpOf[logical.GroupOp](n)
	if group == nil || !p.keepsSmallGroups(n, group) || !slices.Equal(key, logical.UpTo(len(group.Keys))) {
		return nil, spec
	}
	spec.Group, spec.Sink, spec.Description = group.GroupSpec, sink.SinkSpec, descriptionOf(n)
	spec.Group.Partials = p.combining(n) != nil
	return n, spec
}

// keepsSmallGroups reports whether an aggregation keeps each group as long as it has rows, in accumulators that do not grow.
func (p *Plan) keepsSmallGroups(n *logical.Node, group *logical.GroupOp) bool {
	mayGrow := func(a opspec.Aggregate) bool { return !a.Func.Bounded }
	return !p.of(n).batch && group.TTL == 0 && group.DueColumn < 0 && !group.AtEnd && !slices.ContainsFunc(group.Aggregates, mayGrow)
}

// addSink adds a sink and all upstream of it. An aggregation that can do the sink's work takes its place.
func (b *builder) addSink(n *logical.Node) {
	group, spec := b.storedGroup(n)
	if group == nil {
		b.unchainIfIndexed(n, b.add(n))
		return
	}
	spec.Basis, spec.Meanings = basisOf(group)
	added := b.add(group)
	b.unchainIfIndexed(n, added)
	step, sink := b.graph.Nodes[added[0]], about(n)
	step.Kind, step.UID, step.New = kindSink, b.Scope+b.uid(n), creating(aggregation.NewMaterializedGroup, spec)
	step.Name, step.Text = b.unique(b.names, nameOf(n), " "), rowsText(n)
	step.About.Title, step.About.Writes = step.About.Title+", "+sink.Title, sink.Writes
}

// unchainIfIndexed makes the operator of a table with indexes the head of its chain, as matview.Tracker requires.
func (b *builder) unchainIfIndexed(sink *logical.Node, operators []int) {
	if op := logical.OpOf[logical.SinkOp](sink); op != nil && op.Serving != nil && len(op.Serving.Indexes) > 0 {
		b.graph.Nodes[operators[0]].NoChainBefore = true
	}
}

// keepsTableRows reports whether n computes a materialized table, and its state grows only with that table or with the
// tables that it reads. That is not so for state of an insert-only stream, from which no row is ever deleted.
func (p *Plan) keepsTableRows(n *logical.Node) bool {
	readsStream := slices.ContainsFunc(logical.InputsFirst(n), func(up *logical.Node) bool {
		return len(up.Inputs) == 0 && !up.Updating && !p.bounded(up)
	})
	return slices.ContainsFunc(p.sinks, func(top *logical.Node) bool {
		sink := logical.OpOf[logical.SinkOp](top)
		group, _ := p.storedGroup(top)
		return sink != nil && sink.Stored && (n == top || n == group || !readsStream)
	})
}
