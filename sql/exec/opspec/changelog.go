package opspec

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/types"
)

// OpCodes are the texts that stand for ops in a column. Several texts may stand for one op, and one text for several.
type OpCodes []OpCode

// OpCode is a text and its op.
type OpCode struct {
	Text string
	Op   operators.Op
}

// Conflict says which row of a key is seen when the key has several: the choices of ON CONFLICT DO.
type Conflict uint8

// The choices.
const (
	KeepNewest Conflict = iota // DEDUPLICATE
	KeepOldest                 // NOTHING
	// Refuse fails the job. Where rows change, the new row of a key may overtake the retraction of the old one. So such a conflict counts
	// if it is still there at a checkpoint or at the end of the input. Until then the oldest row is seen.
	Refuse
)

// MaterializerSpec describes a changelog of which only one row of each key is to be seen.
type MaterializerSpec struct {
	Types      []types.Type
	Key        []int
	OnConflict Conflict
	// InsertsOnly says that no row is taken away.
	InsertsOnly bool
	TTL         flow.Time
	// Volatile marks the columns whose value a retraction may not repeat; nil for none.
	Volatile []bool
	// Upserts says that the result is applied by key. A retraction for a key without rows is then passed on: the state may have expired.
	Upserts bool
	// Deletes adds a second input, whose columns are those of Key. Each of its keys is deleted unless it has a row.
	Deletes bool
}

// NormalizeSpec describes a table whose rows come by primary key: each takes the place of the one before, and a Delete needs no more than
// the key.
type NormalizeSpec struct {
	Types []types.Type
	Key   []int
	TTL   flow.Time
	// Upserts says that the input has no UpdateBefore.
	Upserts bool
	// MarksInserts says that the first row of a key is an Insert.
	MarksInserts bool
	// Filtered says that a reader of UpsertsOutput drops rows by columns outside the key.
	Filtered bool
	// Outputs says which outputs are read. If none is set, ChangelogOutput is.
	Outputs [NormalizeOutputs]bool
}

// The outputs of a normalize operator.
//
// A sink may have a row that the state lacks: the source began at its latest offset, the state expired or was dropped, or the row was
// written after the checkpoint that the job restored. The delete of such a row cannot be a retraction, so it is passed on by key. After a
// restore every delete is, because the lost attempt may have written a version of the row that this one filters out or finds no match for.
const (
	// ChangelogOutput has inserts, and retractions of the rows as they were inserted.
	ChangelogOutput = iota
	// UpsertsOutput is for UpsertCalcSpec. It is the changelog with UpdateBefore for every retraction, and Delete for a delete by key.
	// UpdateAfter is only for a row whose earlier version the state may have missed or lost; all others are Insert.
	UpsertsOutput
	// DeletesOutput has only the deletes by key.
	DeletesOutput
	// NormalizeOutputs is the number of outputs.
	NormalizeOutputs
)
