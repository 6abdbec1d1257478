package opspec

import (
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// OverSpec describes aggregates over the rows around each row. The result has the columns of the input, then the aggregates.
type OverSpec struct {
	Types      []types.Type
	Partition  []int
	By         []rowdata.Order
	Aggregates []Aggregate
	// Time is when a row has its result.
	Time OverTime
	// Rows counts the frame in rows; else rows that are equal by the order are in it together.
	Rows bool
	// Preceding is how many rows, or milliseconds of the first column of the order, the frame begins before the row; -1 is for all.
	Preceding int64
	// Span is a frame that Preceding cannot say; nil for none.
	Span *Span
	// Reverse goes through the ordered rows from the last to the first, for LEAD. Time is AtTheEnd then.
	Reverse bool
	// TTL is for how many milliseconds a partition is kept after its last row; 0 is for ever.
	TTL flow.Time
	// Top lets ByChange omit rows that a filter downstream drops anyway; nil emits all.
	Top *OverTop
	// Stepwise keeps the output roughly in the order of time, however far a watermark advances.
	Stepwise bool
}

// OverTop says that only the rows are used whose rank is at most Last.
type OverTop struct {
	// Aggregate is the index of a ROW_NUMBER, RANK or DENSE_RANK in OverSpec.Aggregates.
	Aggregate int
	Last      int64
}

// OverTime is when rows of OVER have their results.
type OverTime uint8

const (
	// ByWatermark orders rows by event time: each has its result when the watermark has passed it, for good. Late rows are dropped.
	ByWatermark OverTime = iota
	// ByArrival takes rows in the order in which they come.
	ByArrival
	// ByChange orders rows by any columns: results change when a row comes in between.
	ByChange
	// AtTheEnd orders rows by any columns when the input has ended.
	AtTheEnd
)

// EndsWithRange reports whether the operator does so. Such an operator needs no time to live.
func (s *OverSpec) EndsWithRange() bool {
	return (s.Time == ByWatermark || s.Time == ByArrival) && !s.Rows && s.Preceding >= 0 && s.Span == nil &&
		!slices.ContainsFunc(s.Aggregates, func(a Aggregate) bool { return a.Func == nil }) // those count all rows
}

// RangeLifetime is for how long a partition outlives its last row. Like Flink it adds half of the range, in which a
// late row still finds its frame.
func (s *OverSpec) RangeLifetime() flow.Time {
	return flow.Time(s.Preceding).Add(flow.Time(s.Preceding/2) + 1)
}

// Lifetime is after how much processing time an idle partition is dropped; 0 for never. A range of processing time
// counts from the arrival of a row, not from its time column: under backpressure that column lags the clock.
func (s *OverSpec) Lifetime() flow.Time {
	if s.Time == ByArrival && s.EndsWithRange() {
		return s.RangeLifetime()
	}
	return s.TTL
}

// Span is a frame of OVER that may reach past the row. It needs all rows of the partition: OverSpec.Time is AtTheEnd.
type Span struct{ From, To Edge }

// Edge is where a Span begins or ends: at the end of the partition, or so many rows, or units of the order, behind the row; before it
// below 0.
type Edge struct {
	Unbounded bool
	Offset    int64
}
