package plan

import (
	"slices"

	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/types"
)

// A runtime filter drops rows of a hash join's probe side whose key is not on the build side. It is applied as far upstream as
// the key's column can be followed, so that the rows skip exchanges, aggregations and other joins.

// maxFilteredNodes is the size of a plan above which it gets no runtime filters, so that it stays within jobgraph.MaxNodes.
const maxFilteredNodes = jobgraph.MaxNodes / 2

// inputOf is one input of a node.
type inputOf struct {
	node  *Node
	input int
}

// runtimeFilters says where the runtime filters of a job are applied.
type runtimeFilters struct {
	readers map[*Node]int
	uses    map[inputOf][]exec.FilterUse
}

// planRuntimeFilters gives filters to the joins whose build side is itself filtered. Any other is likely to have all keys.
func planRuntimeFilters(sinks []*Node) runtimeFilters {
	f := runtimeFilters{map[*Node]int{}, map[inputOf][]exec.FilterUse{}}
	order, selective := inputsFirst(sinks...), map[*Node]bool{}
	if len(order) > maxFilteredNodes {
		return f
	}
	for _, n := range order {
		selective[n] = n.drops || n.sort != nil && n.sort.Limit >= 0 || n.Kind == "Values"
		for _, in := range n.Inputs {
			f.readers[in]++
			selective[n] = selective[n] || selective[in]
		}
	}
	for _, n := range order {
		spec := n.hashJoin
		if spec == nil {
			continue
		}
		spec.Filters = nil
		probe := 1 - spec.BuildInput()
		if !selective[n.Inputs[1-probe]] || !spec.NeedsMatch(probe) {
			continue
		}
		for k, c := range [][]int{spec.Left.Keys, spec.Right.Keys}[probe] {
			if n.Inputs[probe].Columns[c].Type.Physical() == types.Ints && (k >= len(spec.NullSafe) || !spec.NullSafe[k]) {
				filter := &exec.RuntimeFilter{Key: k}
				spec.Filters = append(spec.Filters, filter)
				f.push(filter, inputOf{n, probe}, c)
			}
		}
	}
	return f
}

// push applies a filter to column c of an input, or further upstream. It does not enter nodes that others read too.
func (f runtimeFilters) push(filter *exec.RuntimeFilter, at inputOf, c int) {
	n := at.node.Inputs[at.input]
	switch join := n.hashJoin; {
	case f.readers[n] > 1:
	case n.make == nil && len(n.Inputs) > 0: // a union, or other names
		for i := range n.Inputs {
			f.push(filter, inputOf{n, i}, c)
		}
		return
	case n.calc != nil && n.through != nil && n.through[c] >= 0:
		f.push(filter, inputOf{n, 0}, n.through[c])
		return
	case n.collects != nil && c < len(n.groupKeys()):
		f.push(filter, inputOf{n, 0}, n.groupKeys()[c])
		return
	case join != nil && c < len(join.Left.Types) && join.NeedsMatch(1):
		f.push(filter, inputOf{n, 0}, c)
		return
	case join != nil && c >= len(join.Left.Types) && join.NeedsMatch(0):
		f.push(filter, inputOf{n, 1}, c-len(join.Left.Types))
		return
	}
	// Waiting stalls everything upstream. If that also feeds something else, it may feed the build side.
	waits := !slices.ContainsFunc(inputsFirst(n), func(n *Node) bool { return f.readers[n] > 1 || n.step != nil })
	f.uses[at] = append(f.uses[at], exec.FilterUse{Filter: filter, Column: c, Waits: waits})
}

// groupKeys returns the input columns by which n groups; nil if it is no aggregation.
func (n *Node) groupKeys() []int {
	switch {
	case n.group != nil:
		return n.group.keys
	case n.Kind == "Distinct":
		return upTo(len(n.Columns))
	}
	return n.partial
}

// filtered adds the runtime filters of an input after the operators that feed it, and returns the operators that feed it then.
func (b *builder) filtered(at inputOf, from []int) (filtered []int) {
	uses, in := b.filters.uses[at], at.node.Inputs[at.input]
	if len(uses) == 0 {
		return from
	}
	const kind = "RuntimeFilter"
	ts := in.types()
	for _, id := range from {
		n := b.graph.AddNode(&jobgraph.Node{
			Kind: kind, Name: b.unique(b.names, kind, " "), UID: b.unique(b.uids, b.scope+kind, "-"), Text: rowsText(in),
			New: func() operators.Operator { return exec.NewRuntimeFilters(ts, uses) }, Check: func() error { return nil },
			Parallelism: b.graph.Nodes[id].Parallelism, Fixed: b.graph.Nodes[id].Fixed,
		})
		b.graph.AddEdge(&jobgraph.Edge{From: id, To: n.ID, Auto: true, Record: recordOf(ts)})
		filtered = append(filtered, n.ID)
	}
	return filtered
}
