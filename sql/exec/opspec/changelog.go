package opspec

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/types"
)

// Conflict says which row of a key is visible when the key has several, as in ON CONFLICT DO.
type Conflict uint8

// The actions of ON CONFLICT DO.
const (
	KeepNewest Conflict = iota // DEDUPLICATE
	KeepOldest                 // NOTHING
	// FailOnConflict is ERROR, and fails the job. In an updating input, the new row of a key may overtake the retraction of the
	// old one. So a conflict counts only if it still exists at a checkpoint or at the end of the input. Until then the
	// oldest row is visible.
	FailOnConflict
)

// MaterializerSpec describes an upsert materializer, which makes only one row of each key of a changelog visible.
type MaterializerSpec struct {
	Types      []types.Type
	Key        []int
	OnConflict Conflict
	// InsertsOnly says that the input has no retractions.
	InsertsOnly bool
	TTL         flow.Time // in milliseconds; 0 for none
	// Volatile marks the non-deterministic columns, whose values may differ between a row and its retraction; nil for
	// none.
	Volatile []bool
	// Upserts says that the result is applied by key. A retraction for a key without rows is then passed on: the state may have expired.
	Upserts bool
	// Deletes adds a second input, whose columns are those of Key. Each of its keys is deleted unless it has a row.
	Deletes bool
}

// NormalizeSpec describes the conversion of upserts to a changelog. In the input, each row replaces the previous row of
// its key, and a Delete needs only the key.
type NormalizeSpec struct {
	Types []types.Type
	Key   []int
	TTL   flow.Time // in milliseconds; 0 for none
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
	// UpsertsOutput is for exec.UpsertCalcSpec. It is the changelog with UpdateBefore for every retraction, and Delete for a delete by key.
	// UpdateAfter is only for a row whose earlier version the state may have missed or lost; all others are Insert.
	UpsertsOutput
	// DeletesOutput has only the deletes by key.
	DeletesOutput
	// NormalizeOutputs is the number of outputs.
	NormalizeOutputs
)

// OpCodes maps ops to the strings that stand for them in a column. Several strings may stand for one op, and one string
// for several.
type OpCodes []OpCode

// OpCode is one entry of OpCodes.
type OpCode struct {
	Text string
	Op   operators.Op
}
