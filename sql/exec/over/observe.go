package over

import (
	"reflect"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/opspec"
)

// This file has what the operators report about themselves. None of it affects results.
//
//   - Retention says what bounds the size of the state, for EXPLAIN and for warnings. For unbounded state it names what
//     is kept, and gives advice.
//   - Trace is called before a traced row is processed, with v as a batch of that one row. It shows the state of the
//     row's key. HoldTrace suspends the trace until a result with the same values in the given columns is emitted.
//   - Waits reports the number of pending timers and the time of the next one. Its second result is false if there is
//     nothing in event time to report.

// Arguments of HoldTrace: the input at which the row arrived, and where the given columns start in the result.
const onlyInput, firstResultColumn = 0, 0

// HeapType returns the type that partition.accs points to, for measuring the heap.
func (o *overAggregate) HeapType() reflect.Type { return o.aggs.GroupType }

// Retention implements exec.Retainer.
func (o *overAggregate) Retention() exec.Retention {
	s := &o.spec
	// values is a text such as "every value of MIN", or empty if all accumulators have a fixed size.
	values := exec.KeptValues(s.Aggregates, func(a opspec.Aggregate) bool { return a.Collects() || a.HasValues() })
	switch {
	case s.Time == opspec.OnEveryChange:
		return exec.RetainedDespiteTTL("every row of a partition that keeps getting rows", "order append-only input by a time attribute")
	// EndsWithRange: the frame is a bounded RANGE of time, so a partition is dropped when that has passed.
	case s.EndsWithRange() && s.Time == opspec.ByArrival:
		return exec.Retention{Bound: exec.BoundByClock}
	case s.EndsWithRange():
		return exec.Retention{Bound: exec.BoundByWatermark}
	case !o.hasBoundedFrame() && values != "":
		return exec.RetainedDespiteTTL(values+" in a partition that keeps getting rows", "limit the frame with PRECEDING")
	case len(s.Partition) > 0:
		return exec.RetainedByTTL(s.TTL, "every partition", exec.AdviceTTL+", or use a RANGE of time")
	}
	return exec.Retention{Bound: exec.BoundBySize}
}

// Trace implements operators.Traceable.
func (o *overAggregate) Trace(t *operators.Tracer, _ int, v any, _ flow.Time) {
	o.out.HoldTrace(t, onlyInput, v, o.all, firstResultColumn, exec.WaitsForWatermark)
	opstate.TraceKey(t, o.table, v, o.spec.Types, o.spec.Partition, func(stored *partition, show opstate.ShowFunc) {
		show("waiting", opstate.TraceSorted(stored.pending(), o.spec.Types))
		show("aggregates", o.aggs.TraceValue(stored.accs, o.spec.Aggregates))
	})
}

// Waits implements operators.Waiter.
func (o *overAggregate) Waits() (waits operators.Waits, ok bool) {
	return opstate.WaitsOf("timers", o.timers), o.timers.Len() > 0
}

// Visits returns how many results were computed, and how many rows were read from pages. Tests bound it.
func (o *overAggregate) Visits() int { return o.results + o.visits }
