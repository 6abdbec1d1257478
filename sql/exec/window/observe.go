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

// HeapType returns the type that pane.accs points to, for measuring the heap.
func (o *paneAggregate) HeapType() reflect.Type { return o.aggs.GroupType }

// Retention implements exec.Retainer.
func (*paneAggregate) Retention() exec.Retention { return exec.Retention{Bound: exec.BoundByWindow} }

// Retention implements exec.Retainer.
func (*sessionAssigner) Retention() exec.Retention { return exec.Retention{Bound: exec.BoundByWindow} }

// Trace implements operators.Traceable.
func (o *sessionAssigner) Trace(t *operators.Tracer, _ int, v any, _ flow.Time) {
	o.out.HoldTrace(t, 0, v, rowdata.UpTo(len(o.spec.Types)), 0, exec.WaitsForWindow)
	opstate.TraceKey(t, o.table, v, o.spec.Types, o.spec.Partition, func(stored *openSessions, show opstate.ShowFunc) {
		show("sessions", operators.ListState(len(stored.all), func(i int) string {
			s := &stored.all[i]
			return opstate.TraceWindow(s.start, s.end, "rows", o.layout.TraceValue(o.layout.LiveRows(&s.rows), o.spec.Types))
		}))
	})
}

// Trace implements operators.Traceable. The trace continues with the next window of the row's key.
func (o *paneAggregate) Trace(t *operators.Tracer, _ int, v any, _ flow.Time) {
	o.out.HoldTrace(t, 0, v, o.spec.Keys, 0, exec.WaitsForWindow)
	opstate.TraceKey(t, o.table, v, o.spec.Types, o.spec.Keys, func(stored *keyPanes, show opstate.ShowFunc) {
		show("panes", operators.ListState(len(stored.all), func(i int) string {
			p := &stored.all[i]
			return opstate.TraceWindow(p.start, p.end, "aggregates", o.aggs.TraceValue(p.accs, o.spec.Aggregates))
		}))
	})
}

// Waits implements operators.Waiter.
func (o *paneAggregate) Waits() (operators.Waits, bool) {
	if o.window.Kind == opspec.Session {
		return opstate.WaitsOf("session", o.timers), !o.inProcessingTime()
	}
	return opstate.WaitsOf("window", o.timers), !o.inProcessingTime()
}

// Waits implements operators.Waiter.
func (o *sessionAssigner) Waits() (operators.Waits, bool) {
	return opstate.WaitsOf("session", o.timers), o.spec.Rowtime >= 0
}
