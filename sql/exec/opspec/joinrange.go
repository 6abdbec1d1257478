package opspec

import "github.com/weirstream/weir/sql/types"

// Range has the comparisons by which a join sorts the rows of a large key: one, or two inequalities of opposite directions.
type Range struct {
	Bounds []RangeBound
	// OneOperand says for each side that all bounds have the same operand there.
	OneOperand [2]bool
	// Names identify the operands of each side, with all settings that their values depend on. A stored index is rebuilt if they change.
	Names [2]string
	// Downstream says that the comparisons are not in the join's condition, but in a filter that all its results pass, as after a
	// scalar subquery. They then serve only Updates.
	Downstream bool
}

// RangeBound compares an expression of the left side with one of the right.
type RangeBound struct {
	Operands [2]func(*Runtime) Kernel
	// Op is "=", "<", "<=", ">" or ">=".
	Op   string
	Form types.Physical
}

// Updates lets a join skip the partners of an updated row for which the update changes nothing that its readers keep.
//
// A skipped pair is later retracted with other values than it was inserted with, but only in columns that are not in Read, or if a
// Downstream filter rejects it.
type Updates struct {
	// Read has the columns of each side that matter to anything but the join's Range.
	Read [2][]int
}
