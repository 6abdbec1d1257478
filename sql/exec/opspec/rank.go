package opspec

import (
	"math"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// RankSpec describes a Top-N. It emits the rows of each partition whose row number n, in the order By, satisfies Offset
// < n ≤ End.
type RankSpec struct {
	Types     []types.Type
	Partition []int
	By        []rowdata.Order
	// Offset is the number of rows to skip, and End the last row number, or math.MaxInt for no limit.
	Offset, End int
	// Number appends the row number as a BIGINT column.
	Number bool
	// NewestFirst ranks a row before older ones that are equal in the order.
	NewestFirst bool
	// Updating says that the input has retractions. All rows are then stored, because any may move into the top N.
	Updating bool
	// OnlyMovesUp says that the changes are updates that never move a row down. Rows outside the top N then need not be stored.
	OnlyMovesUp bool
	// DueColumn is a column with a time, such as the end of a window. The final rows of a partition are emitted when the
	// watermark reaches that time minus Early milliseconds. If DueColumn is -1, each change is emitted at once.
	DueColumn int
	Early     flow.Time
	// ToEpoch converts a value of DueColumn from milliseconds of local time to the time of watermarks; nil if they are the
	// same.
	ToEpoch func(ms int64) int64
	// AtEnd says that all partitions are emitted at the end of the input, which has no retractions. DueColumn is -1 then.
	AtEnd bool
	// MarkEmitted keeps a marker for each partition that was emitted, so that its later rows are dropped.
	MarkEmitted bool
	// MiniBatch emits at most one change of each rank for all rows of a batch.
	MiniBatch bool
	TTL       flow.Time // in milliseconds; 0 for none
}

// ResultTypes returns the types of the output.
func (s *RankSpec) ResultTypes() []types.Type {
	ts := slices.Clone(s.Types)
	if s.Number {
		ts = append(ts, types.Type{Kind: types.BigInt, NotNull: true})
	}
	return ts
}

// Capacity is the number of rows that a partition keeps; math.MaxInt for all.
func (s *RankSpec) Capacity() int {
	switch {
	case s.OnlySkips():
		return s.Offset
	case !s.Updating || s.End == math.MaxInt:
		return s.End
	case s.OnlyMovesUp:
		return s.End + 1 // between an UpdateBefore and its UpdateAfter, the extra row fills the last rank
	}
	return math.MaxInt
}

// OnlySkips reports whether a row that has passed the offset stays in the result as it is, so that it need not be stored.
func (s *RankSpec) OnlySkips() bool {
	return s.End == math.MaxInt && !s.Updating && !s.Number && s.DueColumn < 0 && !s.AtEnd
}

// StampsRows reports whether each row is stored with its arrival time, so that rows can expire one by one.
func (s *RankSpec) StampsRows() bool { return s.Updating && s.TTL > 0 }

// SortSpec describes an ORDER BY of all rows, at a parallelism of 1.
type SortSpec struct {
	Types []types.Type
	By    []rowdata.Order
	// Rowtime is the column of event time that the order begins with. Rows are emitted as the watermark passes them, and a
	// row that is older than an emitted one is dropped. It is -1 for bounded input, whose rows are emitted at its end,
	// unless they were retracted.
	Rowtime int
	// Skip is the OFFSET, and Limit the most rows to emit, or -1 for all.
	Skip, Limit int
	// AppendOnly says that the input has no retractions. With a Limit, rows that cannot be in the result are then dropped early.
	AppendOnly bool
}
