package plan

import (
	"slices"

	"github.com/weirstream/weir/sql/aggregate"
)

// expandDistinct is the rule DistinctAggregateExpansion. The values that a DISTINCT aggregate collects cannot spill, but groups
// can. So one aggregation groups by the keys and the distinct arguments, and a second one by the keys. The other aggregates run
// in two phases. That needs all DISTINCT aggregates to have the same arguments and filter.
func (o *optimizer) expandDistinct() {
	if !o.spillsAll() {
		return
	}
	o.bottomUp(func(n *Node) *Node {
		at := slices.IndexFunc(n.calls, func(c called) bool { return c.call.Distinct })
		if n.group == nil || n.collects == nil || at < 0 {
			return n
		}
		shared := n.calls[at].spec
		if slices.ContainsFunc(n.calls, func(c called) bool {
			other := !slices.Equal(c.spec.Args, shared.Args) || c.spec.Filter != shared.Filter
			return c.call.Distinct && other || !slices.Contains(mergeable, c.call.Name)
		}) {
			return n
		}
		keys := slices.Clone(n.group.keys)
		keyOf := func(column int) int {
			if column >= 0 && !slices.Contains(keys, column) {
				keys = append(keys, column)
			}
			return slices.Index(keys, column)
		}
		args, filter := make([]int, len(shared.Args)), keyOf(shared.Filter)
		for i, a := range shared.Args {
			args[i] = keyOf(a)
		}
		var partials []called
		finals := slices.Clone(n.calls)
		for i, c := range n.calls {
			if !c.call.Distinct {
				var partial called
				partial, finals[i] = c.phases(len(keys) + len(partials))
				partial.spec.Name = "partial " + c.spec.Name // so that the node is not merged with one that has whole results
				partials = append(partials, partial)
				continue
			}
			f := &finals[i]
			f.call.Distinct, f.spec.Args, f.spec.Filter = false, args, filter
			var err error
			if f.spec.Func, err = aggregate.Bind(f.call); err != nil {
				return n
			}
		}
		return o.aggregated(o.aggregated(n.Inputs[0], keys, partials, false, 0), upTo(len(n.group.keys)), finals, n.group.global, 0)
	})
}
