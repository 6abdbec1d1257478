package logical

import "github.com/weirstream/weir/sql/expr"

// Node is an operator of a logical plan, like a RelNode in Calcite. A plan is a DAG: several nodes may read one, so that
// equal parts of a query run once. Columns are identified by their position.
type Node struct {
	// Kind is the type of the operator.
	Kind Kind
	// Op has the operator's arguments: see ops.go. It is nil for a union and an alias, which need no operator.
	Op     Op
	Inputs []*Node
	// Columns are the columns of the output.
	Columns []Field

	// Expressions are the columns of a projection or a scan, or the conditions of a filter.
	Expressions []expr.Expr
	// Calls are the aggregate functions of an aggregation or an OVER.
	Calls []Call
	// Limit is the number of rows that a LIMIT without ORDER BY takes; 0 for other nodes.
	Limit int
	// Branches is the number of inputs of a union, including those of nested unions.
	Branches int

	// How the operator runs.

	// PartitionKeys has, for each input, the columns by which it is hash-partitioned.
	// It is nil if rows stay in their subtask.
	PartitionKeys [][]int
	// Singleton says that the operator has one subtask, which gets all rows.
	Singleton bool
	// MayBlock says that the node was planned with Mode.Blocking, and so may run as a batch operator.
	MayBlock bool
	// Async is set if the operator calls a worker process without waiting for the answer.
	Async *Async
	// State describes what the operator stores.
	State State

	// What is known about the output. The Planner derives it from the inputs.

	// Updating is the changelog mode: true if the output has retractions, false if it is insert-only.
	Updating bool
	// UniqueKeys are the sets of columns in which no two rows are equal.
	UniqueKeys [][]int
	// Distributions are the sets of columns by which the output is already hash-partitioned.
	Distributions [][]int
	// Windows locates the window columns. It is nil unless the rows come from a window table function.
	Windows *Windows
	// Mapping has, for each column, the input column that it copies, or -1 if it is computed. It is nil unless the node
	// is a filter, a projection or an alias.
	Mapping []int
	// reads are the input columns that a projection, a filter or a window function computes with.
	reads []int
	// computed has the columns that Planner.Compute has added, by the text of their expressions.
	computed map[string]int

	// How the node is shown and recognized.

	// Text is the operator's arguments as EXPLAIN shows them; for a scan or a sink, the table's name. UIDs hash it (I2).
	Text string
	// ShownKeys are the names of the grouping keys or sort keys, for the title of the operator.
	ShownKeys []string
	// Digest is equal for nodes of one Kind that compute the same from the same inputs, so that they can be merged. It is
	// empty for a node that is never merged.
	Digest string
}

// Reads returns the input columns that a projection, a filter or a window function computes with. They may repeat.
func (n *Node) Reads() []int { return n.reads }

// Name returns the operator's name in EXPLAIN.
func (n *Node) Name() string {
	if op := OpOf[CustomOp](n); op != nil {
		return op.Name
	}
	return n.Kind.String()
}

// KeyBy partitions each input by some of its columns. Without columns, one subtask gets all rows.
func (n *Node) KeyBy(columns ...[]int) {
	if len(columns[0]) == 0 {
		n.Singleton = true
		return
	}
	n.PartitionKeys = columns
}
