package operators

import (
	"sync/atomic"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/metrics"
)

// Counters are what an operator counts beside its records: single writer, any reader.
type Counters struct {
	// LateDropped counts the records that came after the watermark had passed all they belong to.
	LateDropped atomic.Int64
	// Rejected counts the input that could not be read as a record, the rows that were skipped because an expression
	// failed, and the records that a sink dropped as refused.
	Rejected atomic.Int64
	// DeadLetters counts those of them that a SQL job has kept as dead letters.
	DeadLetters atomic.Int64
	// FirstReject is the first of them; nil for none.
	FirstReject atomic.Pointer[connectors.Reject]
	// Fired counts windows and timers that have fired.
	Fired atomic.Int64
	// Unfired counts what waited for processing time when the input ended, and was dropped: timers, and what keys had in
	// windows (in slices, where windows overlap).
	Unfired atomic.Int64
	// HeapBytes is about how much memory the operator held when TaskRunner.MeasureHeap was last called.
	HeapBytes atomic.Int64
	// CostlyKey is set by Context.NoteCostlyKey; nil for none.
	CostlyKey atomic.Pointer[CostlyKey]
	// Delivery is used by sinks, and by sources of changes.
	Delivery Delivery
	// User are those of the user's function.
	User metrics.Group
}
