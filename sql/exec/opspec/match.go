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
	// By begins with the column of event time; Clock says that rows are taken as they come instead.
	By    []rowdata.Order
	Clock bool
	// Pattern's variables have the numbers of Defines; a nil one is true of every row.
	Pattern Pattern
	Defines []*MatchExpr
	// Measures are computed of a match.
	Measures []MatchExpr
	// Within is how many milliseconds behind the first row the last may be, less than that; 0 for no limit.
	Within int64
	// Skip says where to look for the next match, and SkipTo the variables of the last two.
	Skip   Skip
	SkipTo uint64
	// Stepwise keeps the output roughly in the order of time, however far a watermark advances.
	Stepwise bool
}

// Skip says where to go on behind a match.
type Skip uint8

// The ways to go on.
const (
	PastLastRow Skip = iota
	ToNextRow
	ToFirst
	ToLast
)

// Pattern is a row pattern.
type Pattern = nfa.RowPattern

// MatchExpr is an expression over the rows of a match: a kernel over a batch of one row, with a column for each of Reads.
type MatchExpr struct {
	Reads  []MatchRead
	Type   types.Type
	Filter func(*Runtime) Filter // of a condition
	Kernel func(*Runtime) Kernel // of a measure
}

// MatchRead is a value of the rows that are mapped to some variables: a column of the row at an offset from the first or the
// last, or an aggregate over all.
type MatchRead struct {
	// Vars has a bit for each variable; all bits for the rows of the whole match.
	Vars      uint64
	Column    int
	First     bool
	Offset    int
	Aggregate *Aggregate
	Type      types.Type
}

func (r *MatchRead) Covers(variable int) bool { return r.Vars>>variable&1 != 0 }
