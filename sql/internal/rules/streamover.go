package rules

import (
	"slices"

	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/internal/physical"
	"github.com/weirstream/weir/sql/types"
)

// This file replaces a streaming OVER whose frame is the whole partition by a join with a GROUP BY. For
//
//	SELECT id, MAX(cents) OVER (PARTITION BY shop) FROM orders
//
// the operator of OVER reads all orders of a shop whenever one changes. The join reads them only if their maximum changes, and its
// index serves a filter that compares the orders with the aggregate.
//
// A changed row may reach the join before the aggregate that includes it does. So the rule needs readers that see only net changes,
// and that cannot fail for such a transient row.

func (o *optimizer) joinWholePartitions() {
	nodes := logical.InputsFirst(o.sinks...)
	if o.Settings.StreamingVersion < contract.StreamingV4 || o.disabled(contract.TwoPhaseAggregation) ||
		!slices.ContainsFunc(nodes, (*logical.Node).AggregatesWholePartitions) || physical.WhyJoinsStayAsWritten(&o.Settings, nodes) != "" {
		return
	}
	volatile, written := logical.VolatileColumns(nodes), map[*logical.Node]logical.Node{}
	for _, n := range nodes {
		if !n.AggregatesWholePartitions() || isSpecialInput(n.Inputs[0], volatile) || mayFailDownstream(n, logical.InputsFirst(o.sinks...)) {
			continue
		}
		if joined := o.joinedWithGroups(n); joined != nil {
			written[n], *n = *n, *joined
		}
	}
	// What the readers need is found with all joins in place: an OVER needs each change of its input, and hides its unique keys.
	for restored := true; restored; {
		restored = false
		isNet := physical.NeedsOnlyNetChanges(logical.InputsFirst(o.sinks...), o.Settings.MiniBatch)
		for n, over := range written {
			if !isNet[n] {
				*n, restored = over, true
				delete(written, n)
			}
		}
	}
	o.NeedsVersion4 = o.NeedsVersion4 || len(written) > 0
}

// mayFailDownstream reports whether an expression can fail for a row that comes from n. nodes has the plan, inputs first.
func mayFailDownstream(n *logical.Node, nodes []*logical.Node) bool {
	reached := map[*logical.Node]bool{n: true}
	for _, reader := range nodes {
		if !slices.ContainsFunc(reader.Inputs, func(in *logical.Node) bool { return reached[in] }) {
			continue
		}
		reached[reader] = true
		if slices.ContainsFunc(slices.Concat(reader.Expressions, reader.Conditions()), logical.MayFail) {
			return true
		}
	}
	return false
}

// joinedWithGroups returns a node with the rows and columns of an OVER; nil if a GROUP BY might give other results.
func (o *optimizer) joinedWithGroups(n *logical.Node) *logical.Node {
	in, op := n.Inputs[0], logical.OpOf[logical.OverOp](n)
	keys, calls := op.Partition, slices.Clone(n.Calls)
	isOdd := func(t types.Type) bool { return !logical.Identical(t) }
	if op.TTL > 0 || len(sortedSet(keys)) < len(keys) || slices.ContainsFunc(logical.Picked(in.Types(), keys), isOdd) {
		return nil
	}
	for i := range calls {
		c := &calls[i]
		if !c.IgnoresOrder() || c.Signature.Rounds() || c.Signature.Remote != nil {
			return nil
		}
		c.Signature.Over = false
		var err error
		// OVER has the variant that cannot retract.
		c.Spec.Func, err = aggregate.Bind(c.Signature)
		if err != nil { // GROUP BY lacks this function, so the OVER stays
			return nil
		}
	}
	width := len(in.Columns)
	if len(keys) == 0 { // an aggregation without keys has a row for an empty input, with NULLs that the types of n may rule out
		keys = make([]int, 1)
		in, keys[0] = o.withValue(in, &expr.Literal{Value: int64(0), T: types.Type{Kind: types.Int, NotNull: true}})
	}
	groups := o.Aggregate(in, keys, calls, false, 0)
	join := o.Join(in, groups, logical.JoinOp{
		Kind: logical.Inner, Keys: [2][]int{keys, logical.UpTo(len(keys))}, NullSafe: slices.Repeat([]bool{true}, len(keys)),
		MultiJoin: o.DefaultMultiJoin(),
	}, slices.Repeat(n.State.TTLs, 2))
	// The groups and the join keep or lose their state together. So no other query may share the groups.
	groups.MarkSplit([]*logical.Node{join})
	groups.Digest, logical.OpOf[logical.GroupOp](groups).MiniBatch = "", true
	picked := o.Pick(join, slices.Delete(logical.UpTo(len(join.Columns)), width, len(in.Columns)+len(keys)))
	picked.Columns = n.Columns
	return picked
}
