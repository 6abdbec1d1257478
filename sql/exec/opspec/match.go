package opspec

import (
	"github.com/weirstream/weir/internal/nfa"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// MatchSpec describes MATCH_RECOGNIZE. Its result has the columns of the partition, then the measures.
type MatchSpec struct {
	// OnError says what happens if an expression fails. If it skips errors, a DEFINE condition that fails counts as false,
	// and a match whose MEASURES fail is not emitted.
	OnError   ErrorPolicy
	Types     []types.Type
	Partition []int
	// By is the ORDER BY, which begins with the column of event time. With ProcessingTime, rows are matched in the order
	// of arrival instead.
	By             []rowdata.Order
	ProcessingTime bool
	// Pattern is the PATTERN clause. It refers to its variables by their indexes in Defines, which has the DEFINE
	// condition of each. A nil condition is true for every row.
	Pattern Pattern
	Defines []*MatchExpr
	// Measures are computed for each match.
	Measures []MatchExpr
	// Within is the WITHIN interval in milliseconds; 0 for none. The last row of a match is less than that after the
	// first.
	Within int64
	// Skip is the AFTER MATCH SKIP strategy. For ToFirst and ToLast, SkipTo names the variable: bit i stands for
	// Defines[i].
	Skip   Skip
	SkipTo uint64
	// EmitInTimeOrder makes the operator process a large advance of the watermark in small steps of time, so that the
	// output of all keys stays roughly in the order of time. Otherwise it emits all due rows of one key before those of
	// the next.
	EmitInTimeOrder bool
}

// Skip says where the search for the next match resumes.
type Skip uint8

// The strategies of AFTER MATCH SKIP.
const (
	PastLastRow Skip = iota
	ToNextRow
	ToFirst
	ToLast
)

// Pattern is a row pattern.
type Pattern = nfa.RowPattern

// MatchExpr is an expression over the rows of a match. It is evaluated for a batch of one row, which has a column for
// each of Reads.
type MatchExpr struct {
	Reads  []MatchRead
	Type   types.Type
	Filter func(*Runtime) Filter // of a condition
	Kernel func(*Runtime) Kernel // of a measure
}

// MatchRead is one input of a MatchExpr. It reads the rows that are mapped to some pattern variables, in one of two
// ways.
//
// If Aggregate is nil, it reads Column of one row: the row at Offset from the first of these rows if First is set, and
// otherwise from the last. LAST(A.price, 1) has the Offset 1. Otherwise it computes Aggregate over all these rows, as
// in SUM(A.price).
type MatchRead struct {
	// Vars has a bit for each variable; all bits for the rows of the whole match.
	Vars      uint64
	Column    int
	First     bool
	Offset    int
	Aggregate *Aggregate
	Type      types.Type
}

// Covers reports whether the rows of a variable are read.
func (r *MatchRead) Covers(variable int) bool { return r.Vars>>variable&1 != 0 }
