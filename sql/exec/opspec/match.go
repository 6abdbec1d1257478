package opspec

import (
	"github.com/weirstream/weir/internal/nfa"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// MatchSpec describes MATCH_RECOGNIZE. Its result has the columns of the partition, then the measures.
type MatchSpec struct {
	// OnError applies to DEFINE, where a skipped row does not fit the variable, and to MEASURES, where the match is not
	// emitted.
	OnError   ErrorPolicy
	Types     []types.Type
	Partition []int
	// By is the ORDER BY, which begins with the column of event time. With Clock, rows are matched in the order of arrival
	// instead.
	By             []rowdata.Order
	ProcessingTime bool
	// The variables of Pattern are indexes into Defines. A nil definition is true for every row.
	Pattern Pattern
	Defines []*MatchExpr
	// Measures are computed for each match.
	Measures []MatchExpr
	// Within is the WITHIN interval in milliseconds; 0 for none. The last row of a match is less than that after the
	// first.
	Within int64
	// Skip is the AFTER MATCH SKIP strategy. SkipTo has a bit for each variable that ToFirst or ToLast refers to.
	Skip   Skip
	SkipTo uint64
	// EmitInTimeOrder keeps the output roughly in the order of time, however far a watermark advances.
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

// MatchRead is one input of a MatchExpr. It reads the rows that are mapped to some variables: either Column of the row
// at Offset from the first or the last of them, or an Aggregate over all of them.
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
