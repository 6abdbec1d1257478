package physical

import (
	"slices"

	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec/batch"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/types"
)

// A runtime filter drops rows of a hash join's probe side whose key is not on the build side. It is applied as far upstream as
// the key's column can be followed, so that the rows skip exchanges, aggregations and other joins.

// maxFilteredNodes is the size of a plan above which it gets no runtime filters, so that it stays within jobgraph.MaxNodes.
const maxFilteredNodes = jobgraph.MaxNodes / 2

// inputOf is one input of a node.
type inputOf struct {
	node  *logical.Node
	input int
}

// runtimeFilters says where the runtime filters of a job are applied.
type runtimeFilters struct {
	plan    *Plan
	readers map[*logical.Node]int
	uses    map[inputOf][]batch.FilterUse
}

// planRuntimeFilters gives filters to the joins whose build side is itself filtered. Any other is likely to have all keys.
func (p *Plan) planRuntimeFilters() runtimeFilters {
	f := runtimeFilters{p, map[*logical.Node]int{}, map[inputOf][]batch.FilterUse{}}
	order, selective := logical.InputsFirst(p.sinks...), map[*logical.Node]bool{}
	if len(order) > maxFilteredNodes {
		return f
	}
	for _, n := range order {
		selective[n] = n.IsFilter() || n.Sort() != nil && n.Sort().Limit >= 0 || n.Kind == logical.KindValues
		for _, in := range n.Inputs {
			f.readers[in]++
			selective[n] = selective[n] || selective[in]
		}
	}
	for _, n := range order {
		spec := p.of(n).hashJoin
		if spec == nil {
			continue
		}
		probe := 1 - spec.BuildInput()
		if !selective[n.Inputs[1-probe]] || !spec.NeedsMatch(probe) {
			continue
		}
		for k, c := range [][]int{spec.Left.Keys, spec.Right.Keys}[probe] {
			if n.Inputs[probe].Columns[c].Type.Physical() == types.Ints && (k >= len(spec.NullSafe) || !spec.NullSafe[k]) {
				filter := &batch.RuntimeFilter{Key: k}
				spec.Filters = append(spec.Filters, filter)
				f.push(filter, inputOf{n, probe}, c)
			}
		}
	}
	return f
}

// push applies a filter to column c of an input, or further upstream. It does not enter nodes that others read too.
func (f runtimeFilters) push(filter *batch.RuntimeFilter, at inputOf, c int) {
	n := at.node.Inputs[at.input]
	switch join := f.plan.of(n).hashJoin; {
	case f.readers[n] > 1:
	case n.Op == nil && len(n.Inputs) > 0: // a union, or other names
		for i := range n.Inputs {
			f.push(filter, inputOf{n, i}, c)
		}
		return
	case n.IsCalc() && n.Mapping != nil && n.Mapping[c] >= 0:
		f.push(filter, inputOf{n, 0}, n.Mapping[c])
		return
	case f.plan.of(n).batch && c < len(groupKeys(n)):
		f.push(filter, inputOf{n, 0}, groupKeys(n)[c])
		return
	case join != nil && c < len(join.Left.Types) && join.NeedsMatch(1):
		f.push(filter, inputOf{n, 0}, c)
		return
	case join != nil && c >= len(join.Left.Types) && join.NeedsMatch(0):
		f.push(filter, inputOf{n, 1}, c-len(join.Left.Types))
		return
	}
	// Waiting stalls everything upstream. If that also feeds something else, it may feed the build side.
	waits := !slices.ContainsFunc(logical.InputsFirst(n), func(n *logical.Node) bool { return f.readers[n] > 1 || n.Step() != nil })
	f.uses[at] = append(f.uses[at], batch.FilterUse{Filter: filter, Column: c, Waits: waits})
}

// groupKeys returns the input columns by which n groups; nil if it is no aggregation.
func groupKeys(n *logical.Node) []int {
	switch {
	case n.Group() != nil:
		return n.Group().Keys
	case n.Kind == logical.KindDistinct:
		return logical.UpTo(len(n.Columns))
	case n.Kind == logical.KindLocalGroupAggregate:
		return logical.OpOf[logical.LocalGroupOp](n).Keys
	}
	return nil
}

// filtered adds the runtime filters of an input after the operators that feed it, and returns the operators that feed it then.
func (b *builder) filtered(at inputOf, from []int) (filtered []int) {
	uses, in := b.filters.uses[at], at.node.Inputs[at.input]
	if len(uses) == 0 {
		return from
	}
	kind := logical.KindRuntimeFilter.String()
	ts := in.Types()
	for _, id := range from {
		n := b.graph.AddNode(&jobgraph.Node{
			Kind: kind, Name: b.unique(b.names, kind, " "), UID: b.unique(b.uids, b.Scope+kind, "-"), Text: rowsText(in),
			New: func() operators.Operator { return batch.NewRuntimeFilters(ts, uses) }, Check: func() error { return nil },
			Parallelism: b.graph.Nodes[id].Parallelism, Fixed: b.graph.Nodes[id].Fixed, About: wordings[logical.KindRuntimeFilter].about(in),
		})
		b.graph.AddEdge(&jobgraph.Edge{From: id, To: n.ID, Auto: true, Record: RecordOf(ts)})
		filtered = append(filtered, n.ID)
	}
	return filtered
}
