package rank

import (
	"math"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// This file lets users inspect the operators of this package. None of it affects results.
//   - Retention says what bounds an operator's state. EXPLAIN prints it. For unbounded state, it names what is kept
//     and gives advice.
//   - Trace is called for a row that a user traces, which arrives as a batch of its own, v. It shows the state that the
//     row meets. If the operator stores the row and emits it later, HoldTrace suspends the trace. The trace resumes at
//     the first emitted row that has the same values. HoldTrace's last argument completes the note "it waits …".
//   - Waits reports the timers that wait for the watermark, and whether the operator uses event time at all.
//
// A topN has a due column if it emits each partition only once, when the watermark reaches the time in that column. The
// column is the end of the window in a window Top-N, and the event time in a deduplication that keeps the first row.

// Arguments of HoldTrace. These operators have one input, whose columns come first in the result.
const onlyInput, firstInResult = 0, 0

// Retention implements exec.Retainer.
func (r *topN) Retention() exec.Retention {
	s := &r.spec
	switch {
	case r.hasDueColumn() && !s.MarkEmitted:
		// A partition is emitted and deleted when its window ends. With MarkEmitted its key would stay, marked as emitted,
		// so that later rows of the key are dropped.
		return exec.Retention{Bound: exec.BoundByWindow}
	case s.End == math.MaxInt && !s.OnlySkips(): // N has no limit
		return exec.RetainedDespiteTTL("every row", "add a LIMIT")
	case s.Updating: // with retractions, any row may move up into the first N
		return exec.RetainedByTTL(s.TTL, "every row until it is retracted", exec.AdviceTTL)
	case len(s.Partition) > 0:
		return exec.RetainedByTTL(s.TTL, "every key", exec.AdviceTTLOrWindow)
	}
	return exec.Retention{Bound: exec.BoundBySize}
}

// Retention implements exec.Retainer.
func (o *sorter) Retention() exec.Retention {
	if o.byEventTime() {
		return exec.Retention{Bound: exec.BoundByWatermark}
	}
	return exec.RetainedDespiteTTL("every row", "order by event time")
}

// Trace implements operators.Traceable.
func (o *sorter) Trace(t *operators.Tracer, _ int, v any, _ flow.Time) {
	o.out.HoldTrace(t, onlyInput, v, o.all, firstInResult, "for its turn in the order")
	t.ShowState(func(show opstate.ShowFunc) {
		show("waiting", opstate.TraceSorted(o.rows.All(), o.spec.Types))
		show("retracted", len(o.retracted)) // these are removed from the list later, in bulk
	})
}

// Trace implements operators.Traceable.
func (r *topN) Trace(t *operators.Tracer, _ int, v any, _ flow.Time) {
	if r.hasDueColumn() {
		allColumns := rowdata.UpTo(len(r.spec.Types))
		r.out.HoldTrace(t, onlyInput, v, allColumns, firstInResult, "for a place among the first rows, which the watermark decides")
	}
	opstate.TraceKey(t, r.table, v, r.spec.Types, r.spec.Partition, func(stored *topNState, show opstate.ShowFunc) {
		show("top", r.layout.TraceValue(r.layout.LiveRows(&stored.rows), r.spec.Types))
	})
}

// Waits implements operators.Waiter.
func (r *topN) Waits() (waits operators.Waits, usesEventTime bool) {
	return opstate.WaitsOf("timers", r.timers), r.hasDueColumn()
}

// Visits returns how many rows were compared or moved, and how many pages were read. Tests bound it.
func (r *topN) Visits() int {
	if r.tails == nil {
		return r.layout.Visits
	}
	return r.layout.Visits + r.tails.Visits
}
