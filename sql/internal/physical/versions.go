package physical

import (
	"slices"

	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
)

// Operators are the batch operators of a plan version: for each kind of node, the test that a node must pass to run as
// one. All other nodes run as streaming operators.
type Operators map[logical.Kind]func(n *logical.Node) bool

// batchOperators says which version has introduced each batch operator. A later entry replaces one of the same kind.
var batchOperators = []struct {
	since int
	kind  logical.Kind
	test  func(n *logical.Node) bool
}{
	{contract.BatchV3, logical.KindJoin, func(n *logical.Node) bool { return hasFinalInputs(n) && new(joinSpec(n)).ByEquality() }},
	{contract.BatchV3, logical.KindGroupAggregate, hasFinalInputs},
	{contract.BatchV3, logical.KindLocalGroupAggregate, hasFinalInputs},
	{contract.BatchV3, logical.KindDistinct, hasFinalInputs},
	{contract.BatchV3, logical.KindSort, hasFinalInputs},
	{contract.BatchV3, logical.KindLocalSort, hasFinalInputs},

	{contract.BatchV4, logical.KindJoin, hasFinalInputs},
	{contract.BatchV4, logical.KindOverAggregate, hasFinalInputs},
	{contract.BatchV4, logical.KindSetOp, hasFinalInputs},
	{contract.BatchV4, logical.KindMaterialize, (*logical.Node).Bounded},
	{contract.BatchV4, logical.KindRank, isBatchRank},
	{contract.BatchV4, logical.KindWindowRank, isBatchRank},
	{contract.BatchV4, logical.KindDeduplicate, isBatchRank},
	{contract.BatchV4, logical.KindWindowAggregate, isBatchWindowAggregate},
	{contract.BatchV4, logical.KindSingleValue, isBatchSingleValue},
}

// OperatorsOf returns the batch operators of a plan version. Streaming mode, which is 0, has none.
func OperatorsOf(version int) Operators {
	table := Operators{}
	for _, o := range batchOperators {
		if o.since <= version {
			table[o.kind] = o.test
		}
	}
	return table
}

// Batch reports whether n runs as a batch operator.
func (o Operators) Batch(n *logical.Node) bool { return n.MayBlock && o[n.Kind] != nil && o[n.Kind](n) }

// hasFinalInputs reports whether the inputs of n end, and have no retractions.
func hasFinalInputs(n *logical.Node) bool {
	return !slices.ContainsFunc(n.Inputs, func(in *logical.Node) bool { return in.Updating || !in.Bounded() })
}

// mayWaitForEnd is hasFinalInputs for a node whose streaming operator emits rows by watermarks.
func mayWaitForEnd(n *logical.Node) bool { return hasFinalInputs(n) && !n.HasWatermarks() }

func isBatchWindowAggregate(n *logical.Node) bool {
	return !logical.OpOf[logical.GroupOp](n).ProcessingTime && mayWaitForEnd(n)
}

// isBatchSingleValue is false without keys: the streaming operator then stores only one row.
func isBatchSingleValue(n *logical.Node) bool { return n.PartitionKeys != nil && mayWaitForEnd(n) }

func isBatchRank(n *logical.Node) bool {
	return logical.OpOf[logical.RankOp](n).AtEnd && hasFinalInputs(n) || n.Limit == 0 && mayWaitForEnd(n)
}
