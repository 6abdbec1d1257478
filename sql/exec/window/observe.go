package window

import (
	"reflect"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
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

// HeapType returns the type that pane.accs points to, for measuring the heap.
func (o *paneAggregate) HeapType() reflect.Type { return o.aggs.GroupType }

// Retention implements exec.Retainer.
func (*paneAggregate) Retention() exec.Retention { return exec.Retention{Bound: exec.BoundByWindow} }

// Retention implements exec.Retainer.
func (*sessionAssigner) Retention() exec.Retention { return exec.Retention{Bound: exec.BoundByWindow} }

// Trace implements operators.Traceable.
func (o *sessionAssigner) Trace(t *operators.Tracer, _ int, v any, _ flow.Time) {
	o.out.HoldTrace(t, onlyInput, v, rowdata.UpTo(len(o.spec.Types)), firstResultColumn, exec.WaitsForWindow)
	opstate.TraceKey(t, o.table, v, o.spec.Types, o.spec.Partition, func(stored *openSessions, show opstate.ShowFunc) {
		show("sessions", operators.ListState(len(stored.all), func(i int) string {
			s := &stored.all[i]
			return opstate.TraceWindow(s.start, s.end, "rows", o.layout.TraceValue(o.layout.LiveRows(&s.rows), o.spec.Types))
		}))
	})
}

// Trace implements operators.Traceable. The trace continues with the next window of the row's key.
func (o *paneAggregate) Trace(t *operators.Tracer, _ int, v any, _ flow.Time) {
	o.out.HoldTrace(t, onlyInput, v, o.spec.Keys, firstResultColumn, exec.WaitsForWindow)
	opstate.TraceKey(t, o.table, v, o.spec.Types, o.spec.Keys, func(stored *keyPanes, show opstate.ShowFunc) {
		show("panes", operators.ListState(len(stored.all), func(i int) string {
			p := &stored.all[i]
			return opstate.TraceWindow(p.start, p.end, "aggregates", o.aggs.TraceValue(p.accs, o.spec.Aggregates))
		}))
	})
}

// Waits implements operators.Waiter.
func (o *paneAggregate) Waits() (waits operators.Waits, inEventTime bool) {
	if o.window.Kind == opspec.Session {
		return opstate.WaitsOf("session", o.timers), !o.inProcessingTime()
	}
	return opstate.WaitsOf("window", o.timers), !o.inProcessingTime()
}

// Waits implements operators.Waiter.
func (o *sessionAssigner) Waits() (waits operators.Waits, inEventTime bool) {
	return opstate.WaitsOf("session", o.timers), !o.inProcessingTime()
}

// Account implements operators.Accountable.
func (*assigner) Account() (flow.Outcome, string) {
	return flow.Filtered, "filtered: its time is in no window"
}
