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

// MaterializerSpec describes an upsert materializer, like SinkUpsertMaterializer in Flink. Its input may have several
// rows with the same key at a time. It stores them all, and emits a changelog in which each key has only one: the
// visible row.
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
	// Upserts says that the consumer applies the result by key. A retraction for a key without rows is then passed on,
	// because the state of the key may have expired while the consumer still has its row.
	Upserts bool
	// Deletes adds a second input, whose columns are those of Key. Each of its keys is deleted unless it has a row.
	Deletes bool
	// Rewrites passes on an update that leaves the visible row as it was.
	Rewrites Rewrites
}

// NormalizeSpec describes the conversion of upserts to a changelog. In the input, each row replaces the previous row of
// its key, and a Delete needs only the key.
type NormalizeSpec struct {
	Types []types.Type
	Key   []int
	TTL   flow.Time // in milliseconds; 0 for none
	// Upserts says that the input has no UpdateBefore.
	Upserts bool
	// MarksInserts says that the source marks the first row of each key as an Insert. An UpdateAfter for an unknown key
	// then shows that the state has missed a row.
	MarksInserts bool
	// Filtered says that a reader of UpsertsOutput drops rows by columns outside the key.
	Filtered bool
	// AllDeletes gives DeletesOutput the deletes of known rows too. An operator downstream may cancel such a delete against the
	// first update that the job has seen of the row, while the sink has an older version.
	AllDeletes bool
	// Outputs says which outputs are read. If none is set, ChangelogOutput is.
	Outputs [NormalizeOutputs]bool
}

// The outputs of a normalize operator.
//
// A sink may have a row that the operator's state lacks: the source began at its latest offset, the state expired or
// was dropped, or the row was written after the checkpoint that the job restored. The operator cannot retract such a
// row, because it does not know its columns. It passes on a "delete by key" instead, of which only the key counts.
//
// After a restore, every delete is passed on by key. The failed run may have written a version of the row to the sink
// that the restored run never emits, because a filter drops it or a join finds no match.
const (
	// ChangelogOutput has inserts, and retractions of the rows as they were inserted.
	ChangelogOutput = iota
	// UpsertsOutput is for filters and projections that lead to an upsert sink (exec.UpsertCalcSpec). Its ops mean:
	//   - UpdateBefore: the retraction of a whole row, whether it was updated or deleted
	//   - Delete: a delete by key
	//   - UpdateAfter: a row of which the sink may have an earlier version that the state lacks
	//   - Insert: any other row
	UpsertsOutput
	// DeletesOutput has only the deletes by key.
	DeletesOutput
	// NormalizeOutputs is the number of outputs.
	NormalizeOutputs
)

// OpCodes maps ops to the strings that stand for them in a column, such as "c" for Insert. Several strings may stand
// for one op, and one string for several ops.
type OpCodes []OpCode

// OpCode is one entry of OpCodes.
type OpCode struct {
	Text string
	Op   operators.Op
}
