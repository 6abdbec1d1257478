package rules

import (
	"slices"

	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/internal/logical"
)

// expandDistinct is the rule DistinctAggregateExpansion. The values that a DISTINCT aggregate collects cannot spill, but groups
// can. So one aggregation groups by the keys and the distinct arguments, and a second one by the keys. The other aggregates run
// in two phases. That needs all DISTINCT aggregates to have the same arguments and filter.
func (o *optimizer) expandDistinct() {
	o.bottomUp(func(n *logical.Node) *logical.Node {
		at := slices.IndexFunc(n.Calls, func(c logical.Call) bool { return c.Signature.Distinct })
		if n.Group() == nil || !o.operators.Batch(n) || at < 0 {
			return n
		}
		shared := n.Calls[at].Spec
		if slices.ContainsFunc(n.Calls, func(c logical.Call) bool {
			other := !slices.Equal(c.Spec.Args, shared.Args) || c.Spec.Filter != shared.Filter
			return c.Signature.Distinct && other || !c.IgnoresOrder()
		}) {
			return n
		}
		keys := slices.Clone(n.Group().Keys)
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
		var partials []logical.Call
		finals := slices.Clone(n.Calls)
		for i, c := range n.Calls {
			if !c.Signature.Distinct {
				var partial logical.Call
				partial, finals[i] = c.Phases(len(keys) + len(partials))
				partial.Spec.Name = "partial " + c.Spec.Name // so that the node is not merged with one that has whole results
				partials = append(partials, partial)
				continue
			}
			f := &finals[i]
			f.Signature.Distinct, f.Spec.Args, f.Spec.Filter = false, args, filter
			var err error
			// The plan stays as it is, which is right too.
			if f.Spec.Func, err = aggregate.Bind(f.Signature); err != nil {
				return n
			}
		}
		inner := o.Aggregate(n.Inputs[0], keys, partials, false, 0)
		return o.Aggregate(inner, logical.UpTo(len(n.Group().Keys)), finals, n.Group().EmitIfEmpty, 0)
	})
}
