package opspec

import (
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/internal/prefilter"
	"github.com/weirstream/weir/sql/types"
)

// MirrorSpec describes a materialized table that a job follows. Key is nil if it has none.
type MirrorSpec struct {
	Types []types.Type
	Key   []int
}

// ScanSpec describes a source: what becomes of a table's batches before they are the table's rows.
type ScanSpec struct {
	Source connectors.Source[column.Batch]
	// Calc computes columns, and drops rows.
	Calc CalcSpec
	// Watermark makes the watermark of each row; nil for a table without, or for a job that needs none. Rowtime is its column, and
	// TimeType the type of both.
	Watermark func(*Runtime) Kernel
	Rowtime   int
	TimeType  types.Type
	// Timed passes the rows that need an event time: a null Rowtime fails the job there. nil stands for all rows.
	Timed func(*Runtime) Filter
	// KeyDeletes says that a Delete may have only its key, and so needs no event time.
	KeyDeletes bool
	// SkipNullRetractions says that a retraction has all columns of its row. It is skipped if a NOT NULL column is NULL
	// and the source skips such input, because the row was never inserted.
	SkipNullRetractions bool
	// Delay is taken from what Watermark makes, in milliseconds.
	Delay flow.Time
	// Coalesce lets a watermark wait for the end of the poll, or for the first row that it makes late. The same rows are late, and
	// batches stay whole. The planner sets it where no result depends on more than that.
	Coalesce bool
	// Idleness is after how long without a row a split holds no watermark back; 0 is for never.
	Idleness time.Duration
	// Limit is after how many rows of a subtask its splits end; 0 is for never.
	Limit int
	// Prefilter, unless nil, is for a reader that can apply it.
	Prefilter *prefilter.Filter
}

// SinkSpec describes the end of a query.
type SinkSpec struct {
	Sink connectors.Sink[column.Batch]
	// Types and Names are those of the table: a null in a column that is NOT NULL fails the job. nil for no such check.
	Types []types.Type
	Names []string
	// DropNulls drops such a row instead.
	DropNulls bool
	// Upserts is the key of a table that takes no UpdateBefore; nil for other tables.
	Upserts []int
	// KeyDeletes says that a retraction may have null in all columns but those of Upserts.
	KeyDeletes bool
	// Moves, if not nil, reports whether an update needs a Delete although its key stays.
	Moves func(b *column.Batch, before, after int) bool
	// DeleteDelay is how long a Delete waits for a new row of its key, in milliseconds; 0 writes it at once. It needs Upserts.
	DeleteDelay flow.Time
	// FlushRows and FlushInterval bound a buffer that keeps the last row of each key; there is none if both are 0. It needs Upserts.
	FlushRows     int
	FlushInterval flow.Time
}
