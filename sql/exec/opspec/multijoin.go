package opspec

import (
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/types"
)

// MultiJoinSpec describes an equi-join of many changelogs. The inputs form a tree.
type MultiJoinSpec struct {
	Inputs []MultiJoinInput
	// Condition filters the joined rows; nil for none. It reads the columns of all inputs, in their order.
	Condition func(*Runtime) Filter
	// PairCondition returns the terms of Condition that read no other inputs than a and b, or nil. It may be nil itself. The filter
	// passes the rows for which it fails, and affects only the speed.
	PairCondition func(a, b int) func(*Runtime) Filter
	// Output has, for each column of the result, its position among the columns of all inputs.
	Output []int
	// The result is hash-partitioned by the columns PartitionKeys of the input PartitionInput.
	PartitionInput int
	PartitionKeys  []int
	// Rewrites emits the results of changes that cancel each other within a round.
	Rewrites Rewrites
}

// NoParent is MultiJoinInput.Parent of the root.
const NoParent = -1

// MultiJoinInput is one input of a multi-way join. Each but the root is joined with another one, its parent.
type MultiJoinInput struct {
	Types  []types.Type
	Parent int
	// Keys are the columns of this input that must equal the ParentKeys of the parent. A NULL equals nothing. Rows arrive
	// partitioned by Keys. Those of the root are the ParentKeys of one of its children.
	Keys, ParentKeys []int
	// Outer says that a row of the parent without a match is padded with NULLs. The children of such an input are Outer too.
	Outer bool
	// Unique says that few rows have the same Keys, normally one. It affects the speed and the stored format, not the result.
	Unique bool
	// Distinct says that equal rows are rare, so that an insertion need not look for one. It affects only speed and size.
	Distinct bool
	// TTL is for how many milliseconds a row is kept after its arrival; 0 for ever. The only row of a key of an Outer input also stays
	// while the parent has rows with that key, because those were emitted without padding.
	TTL flow.Time
}

// Predecessor is the multi-way join of an earlier version of a query, whose rows another one takes over.
type Predecessor struct {
	UID    string
	Inputs []MultiJoinInput
	Heirs  []Heir
	// Replays emits the results of those rows. Otherwise they count as emitted already.
	Replays bool
}

// Heir says that the input To gets the rows of the predecessor's input From. Columns has the column of From for each column of To.
type Heir struct {
	From    int   `json:"from"`
	To      int   `json:"to"`
	Columns []int `json:"columns"`
}

// Rerooted returns the same join with another root, which must not be Outer. The inputs between the two roots get other
// Keys, so the caller must set their Unique again.
func Rerooted(inputs []MultiJoinInput, root int) []MultiJoinInput {
	all := slices.Clone(inputs)
	for child := root; inputs[child].Parent != NoParent; child = inputs[child].Parent {
		was := inputs[child]
		parent := &all[was.Parent]
		parent.Parent, parent.Keys, parent.ParentKeys = child, was.ParentKeys, was.Keys
	}
	all[root].Parent, all[root].ParentKeys = NoParent, nil
	return all
}
