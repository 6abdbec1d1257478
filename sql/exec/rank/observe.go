package rank

import (
	"math"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// Retention implements exec.Retainer.
func (r *topN) Retention() exec.Retention {
	s := &r.spec
	switch {
	case s.DueColumn >= 0 && !s.MarkEmitted:
		return exec.Retention{Bound: exec.BoundByWindow}
	case s.End == math.MaxInt:
		return exec.RetainedDespiteTTL("every row", "add a LIMIT")
	case s.Updating:
		return exec.RetainedByTTL(s.TTL, "every row until it is retracted", exec.AdviceTTL)
	case len(s.Partition) > 0:
		return exec.RetainedByTTL(s.TTL, "every key", exec.AdviceTTLOrWindow)
	}
	return exec.Retention{Bound: exec.BoundBySize}
}

// Retention implements exec.Retainer.
func (o *sorter) Retention() exec.Retention {
	if o.spec.Rowtime >= 0 {
		return exec.Retention{Bound: exec.BoundByWatermark}
	}
	return exec.RetainedDespiteTTL("every row", "order by event time")
}

// Trace implements operators.Traceable.
func (o *sorter) Trace(t *operators.Tracer, _ int, v any, _ flow.Time) {
	o.out.HoldTrace(t, 0, v, o.all, 0, "for its turn in the order")
	t.ShowState(func(show opstate.ShowFunc) {
		show("waiting", opstate.TraceSorted(o.rows.All(), o.spec.Types))
		show("retracted", len(o.retracted)) // these are removed from the list later, in bulk
	})
}

// Trace implements operators.Traceable.
func (r *topN) Trace(t *operators.Tracer, _ int, v any, _ flow.Time) {
	if r.spec.DueColumn >= 0 {
		r.out.HoldTrace(t, 0, v, rowdata.UpTo(len(r.spec.Types)), 0, "for a place among the first rows, which the watermark decides")
	}
	opstate.TraceKey(t, r.table, v, r.spec.Types, r.spec.Partition, func(stored *topNState, show opstate.ShowFunc) {
		show("top", r.layout.TraceValue(r.layout.LiveRows(&stored.rows), r.spec.Types))
	})
}

// Waits implements operators.Waiter.
func (r *topN) Waits() (operators.Waits, bool) {
	return opstate.WaitsOf("timers", r.timers), r.spec.DueColumn >= 0
}
