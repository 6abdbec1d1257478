package opspec

import (
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/internal/prefilter"
	"github.com/weirstream/weir/sql/types"
)

// ScanSpec describes a source, and how the batches of its connector become the rows of the table.
type ScanSpec struct {
	Source connectors.Source[column.Batch]
	// Calc adds computed columns, and applies filters.
	Calc CalcSpec
	// Watermark computes the watermark of each row. It is nil if the table has none, or the job needs none. Rowtime is the
	// column of event time, and TimeType the type of both.
	Watermark func(*Runtime) Kernel
	Rowtime   int
	TimeType  types.Type
	// Timed passes the rows that need an event time, for which a null Rowtime fails the job. If it is nil, all rows do.
	Timed func(*Runtime) Filter
	// KeyDeletes says that a Delete may have only its key, and so needs no event time.
	KeyDeletes bool
	// SkipNullRetractions is for a source whose retractions have all columns of their rows. If such a source skips inserts
	// with NULL in a NOT NULL column, the scan skips the retractions of those rows too, because they were never inserted.
	SkipNullRetractions bool
	// Delay is subtracted from the result of Watermark, in milliseconds.
	Delay flow.Time
	// Coalesce lets the scan delay a watermark until the end of its current poll of the source, or until the first row
	// that the watermark makes late. The same rows are late, but batches need not be cut at each watermark. The planner
	// sets it if results depend on watermarks only through which rows are late.
	Coalesce bool
	// Idleness is the time without a row after which a split no longer holds the watermark back; 0 for never.
	Idleness time.Duration
	// Limit is the number of rows after which the splits of a subtask end; 0 for no limit.
	Limit int
	// Prefilter is pushed down into a reader that can apply it. It may be nil.
	Prefilter *prefilter.Filter
}

// SinkSpec describes the operator that writes the result of a query to a table.
type SinkSpec struct {
	Sink connectors.Sink[column.Batch]
	// Types and Names are those of the table's columns. A null in a NOT NULL column fails the job. If they are nil,
	// nothing is checked.
	Types []types.Type
	Names []string
	// DropNulls drops such a row instead.
	DropNulls bool
	// Upserts is the key of a table that takes upserts, and so no UpdateBefore. It is nil for other tables.
	Upserts []int
	// KeyDeletes says that a retraction may have null in all columns but those of Upserts.
	KeyDeletes bool
	// Truncates says that a row with the op exec.Truncate empties a stored table.
	Truncates bool
	// Copy is the name of such a table. By it, the leader finds the readers that a failure concerns.
	Copy string
	// Moves reports whether an update moves its row within the external system although its key is unchanged, so that the
	// old row needs a Delete. before and after are the indexes of the update's two rows in b. It may be nil.
	Moves func(b *column.Batch, before, after int) bool
	// DeleteDelay is how long a Delete waits for a new row of its key, in milliseconds; 0 writes it at once. It needs Upserts.
	DeleteDelay flow.Time
	// FlushRows and FlushInterval bound a buffer that keeps the last row of each key; there is none if both are 0. It needs Upserts.
	FlushRows     int
	FlushInterval flow.Time
	// Readers, for a materialized table, names those in its job that read it, in the order of the operator's outputs. They
	// are planned later, so the list is complete only when the operator is created. It may be nil.
	Readers *[]string
	// Serving is set for a materialized table that queries can read.
	Serving *ServingSpec
}

// MirrorSpec describes a materialized table that a job reads as a changelog. Key is nil if the table has no primary
// key.
type MirrorSpec struct {
	Types []types.Type
	Key   []int
}

// ServingSpec says what a materialized table stores for its readers, beside its rows.
type ServingSpec struct {
	// LogBytes and LogRetention, in milliseconds, bound the change log. Each subtask has an equal share of the bytes.
	LogBytes     int64
	LogRetention flow.Time
	// Indexes has the columns of each index.
	Indexes [][]rowdata.Order
}
