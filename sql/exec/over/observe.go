package over

import (
	"reflect"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/opspec"
)

// HeapType returns the type that partition.accs points to, for measuring the heap.
func (o *overAggregate) HeapType() reflect.Type { return o.aggs.GroupType }

// Retention implements exec.Retainer.
func (o *overAggregate) Retention() exec.Retention {
	s := &o.spec
	values := exec.KeptValues(s.Aggregates, func(a opspec.Aggregate) bool { return a.Collects() || a.HasValues() })
	switch {
	case s.Time == opspec.OnEveryChange:
		return exec.RetainedDespiteTTL("every row of a partition that keeps getting rows", "order append-only input by a time attribute")
	case s.EndsWithRange() && s.Time == opspec.ByArrival:
		return exec.Retention{Bound: exec.BoundByClock}
	case s.EndsWithRange():
		return exec.Retention{Bound: exec.BoundByWatermark}
	case s.Preceding < 0 && values != "":
		return exec.RetainedDespiteTTL(values+" in a partition that keeps getting rows", "limit the frame with PRECEDING")
	case len(s.Partition) > 0:
		return exec.RetainedByTTL(s.TTL, "every partition", exec.AdviceTTL+", or use a RANGE of time")
	}
	return exec.Retention{Bound: exec.BoundBySize}
}

// Trace implements operators.Traceable.
func (o *overAggregate) Trace(t *operators.Tracer, _ int, v any, _ flow.Time) {
	o.out.HoldTrace(t, 0, v, o.all, 0, exec.WaitsForWatermark)
	opstate.TraceKey(t, o.table, v, o.spec.Types, o.spec.Partition, func(stored *partition, show opstate.ShowFunc) {
		show("waiting", opstate.TraceSorted(stored.pending(), o.spec.Types))
		show("aggregates", o.aggs.TraceValue(stored.accs, o.spec.Aggregates))
	})
}

// Waits implements operators.Waiter.
func (o *overAggregate) Waits() (operators.Waits, bool) {
	return opstate.WaitsOf("timers", o.timers), o.timers.Len() > 0
}
