package physical

import (
	"slices"

	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/internal/logical"
)

// A join of two inputs emits the stored partners of a changed row in the order of their arrival. A multi-way join emits them
// in any order. This file finds the joins for which that could change a result, such as the newest row of a key in a sink.

// maxUniqueSteps bounds the nodes that one proof of uniqueness visits.
const maxUniqueSteps = 1000

// orderedNodes returns the nodes upstream of an operator that chooses among several rows by their order. nodes has the
// plan, inputs first.
func orderedNodes(nodes []*logical.Node) map[*logical.Node]bool {
	ordered := map[*logical.Node]bool{}
	for _, n := range slices.Backward(nodes) {
		if ordered[n] || choosesByOrder(n) {
			for _, in := range n.Inputs {
				ordered[in] = true
			}
		}
	}
	return ordered
}

// PinnedNodes returns the nodes that must not be reordered: those of orderedNodes, and those upstream of a sink that gets the
// deletes of a source by key. Which source that is depends on the keys of the joins as they are written.
func PinnedNodes(nodes []*logical.Node) map[*logical.Node]bool {
	pinned := orderedNodes(nodes)
	for _, n := range nodes {
		sink := logical.OpOf[logical.SinkOp](n)
		if sink == nil || !sink.KeyDeletes {
			continue
		}
		in := n.Inputs[0]
		if in.Kind == logical.KindSinkMaterializer {
			in = in.Inputs[0]
		}
		if len(keyOrigins(in, sink.Upserts)) > 0 {
			for _, upstream := range logical.InputsFirst(in) {
				pinned[upstream] = true
			}
		}
	}
	return pinned
}

// choosesByOrder reports whether the result of n depends on the order in which rows of one key have arrived.
func choosesByOrder(n *logical.Node) bool {
	steps := maxUniqueSteps
	switch op := n.Op.(type) {
	case *logical.MaterializerOp:
		return !uniqueThroughJoins(n.Inputs[0], op.Key, &steps)
	case *logical.SinkOp:
		in := n.Inputs[0]
		key := op.Upserts
		if key == nil {
			key = op.Key
		}
		return len(key) > 0 && in.Kind != logical.KindSinkMaterializer && !uniqueThroughJoins(in, key, &steps)
	case *logical.GroupOp:
		byArrival := func(c logical.Call) bool { return !c.IgnoresOrder() && !c.Signature.Ordered }
		return slices.ContainsFunc(n.Calls, byArrival) && !uniqueThroughJoins(n.Inputs[0], op.Keys, &steps)
	}
	return slices.Contains([]logical.Kind{logical.KindDeduplicate, logical.KindOverAggregate, logical.KindMatch, logical.KindProcess}, n.Kind)
}

// IsKeyOf reports whether no two rows of n have the same values in some columns at one time.
func IsKeyOf(n *logical.Node, columns []int) bool {
	return isUnique(n, columns) || uniqueThroughJoins(n, columns, new(maxUniqueSteps))
}

// uniqueThroughJoins reports whether no two rows of n have the same values in some columns at one time. logical.UniqueBy does
// not look through joins, because their changes of a key may overtake each other. It gives up when steps is used up.
func uniqueThroughJoins(n *logical.Node, columns []int, steps *int) bool {
	*steps--
	switch {
	case *steps < 0:
		return false
	case logical.UniqueBy(n, columns):
		return true
	case n.Mapping != nil:
		copied := slices.DeleteFunc(logical.Picked(n.Mapping, columns), func(c int) bool { return c < 0 })
		return uniqueThroughJoins(n.Inputs[0], copied, steps)
	case n.Join() == nil:
		return false
	}
	join, left, right := n.Join(), n.Inputs[logical.LeftSide], n.Inputs[logical.RightSide]
	var ofLeft, ofRight []int
	for _, c := range columns {
		if c < len(left.Columns) {
			ofLeft = append(ofLeft, c)
		} else {
			ofRight = append(ofRight, c-len(left.Columns))
		}
	}
	switch {
	case join.Kind >= opspec.Semi:
		return uniqueThroughJoins(left, ofLeft, steps)
	case join.Keeps(logical.RightSide):
		return false
	case join.Kind == opspec.Inner && uniqueThroughJoins(right, ofRight, steps): // which determines the left join keys
		return uniqueThroughJoins(left, append(ofLeft, join.Keys[logical.LeftSide]...), steps)
	}
	ofRight = append(ofRight, join.Keys[logical.RightSide]...)
	return uniqueThroughJoins(right, ofRight, steps) && uniqueThroughJoins(left, ofLeft, steps)
}
