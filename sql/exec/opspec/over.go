package opspec

import (
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// OverSpec describes an OVER aggregation. The result has the columns of the input, then the aggregates.
type OverSpec struct {
	Types      []types.Type
	Partition  []int
	By         []rowdata.Order
	Aggregates []Aggregate
	// Time says when the result of a row is emitted.
	Time OverTime
	// Rows is set for a ROWS frame. Otherwise it is a RANGE frame, which includes all peers of the row.
	Rows bool
	// Preceding is how far before the row the frame begins, in rows or in milliseconds of the first sort column; -1 for
	// UNBOUNDED.
	Preceding int64
	// Span is a frame that Preceding cannot express, such as one that ends at 2 FOLLOWING; nil for none.
	Span *Span
	// Reverse processes the sorted rows from the last to the first, for LEAD. Time must be AtTheEnd.
	Reverse bool
	// TTL is for how many milliseconds a partition is kept after its last row; 0 is for ever.
	TTL flow.Time
	// Top is set if a filter downstream keeps only the first ranks, as in WHERE rownum <= 10. With OnEveryChange, the
	// operator may then omit the other rows. It is nil if all rows are needed.
	Top *OverTop
	// Deferred says that the results are read only from checkpoints, so that they may wait for the next barrier. Time must be
	// OnEveryChange, and TTL must be 0.
	Deferred bool
	// EmitInTimeOrder makes the operator process a large advance of the watermark in small steps of time, so that the
	// output of all keys stays roughly in the order of time. Otherwise it emits all due rows of one key before those of
	// the next.
	EmitInTimeOrder bool
}

// EndsWithRange reports whether the frame is a bounded RANGE of time, so that a partition can be dropped once its last
// row has left the range. Such an operator needs no time to live.
func (s *OverSpec) EndsWithRange() bool {
	return (s.Time == ByWatermark || s.Time == ByArrival) && !s.Rows && s.Preceding >= 0 && s.Span == nil &&
		!slices.ContainsFunc(s.Aggregates, func(a Aggregate) bool { return a.Func == nil }) // functions such as RANK depend on all earlier rows
}

// RangeLifetime is for how long a partition is kept after its last row, if EndsWithRange. As in Flink it is one and a
// half times the range, so that a late row still finds the rows of its frame.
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

// OverTop says that only the rows with a rank of at most Last are used.
type OverTop struct {
	// Aggregate is the index of a ROW_NUMBER, RANK or DENSE_RANK in OverSpec.Aggregates.
	Aggregate int
	Last      int64
}

// OverTime says how OVER orders rows, and when it emits their results.
type OverTime uint8

const (
	// ByWatermark orders rows by event time. The final result of a row is emitted when the watermark has passed it. Late
	// rows are dropped.
	ByWatermark OverTime = iota
	// ByArrival processes rows in the order of arrival.
	ByArrival
	// OnEveryChange orders rows by any columns. Results are updated when a row is inserted among the others.
	OnEveryChange
	// AtTheEnd orders rows by any columns when the input has ended.
	AtTheEnd
)

// Span is a frame of OVER that may reach past the row. It needs all rows of the partition, so OverSpec.Time must be
// AtTheEnd or OnEveryChange.
type Span struct{ From, To Edge }

// Edge is one bound of a Span. Offset counts rows, or units of the sort column: it is negative for PRECEDING, and
// positive for FOLLOWING.
type Edge struct {
	Unbounded bool
	Offset    int64
}
