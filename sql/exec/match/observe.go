package match

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
)

// Retention implements exec.Retainer.
func (m *matchOperator) Retention() exec.Retention {
	switch {
	case m.spec.Within == 0:
		return exec.RetainedDespiteTTL("every partial match", "add WITHIN to the pattern")
	case m.spec.ProcessingTime:
		return exec.Retention{Bound: exec.BoundByClock}
	}
	return exec.Retention{Bound: exec.BoundByWatermark}
}

// Trace implements operators.Traceable.
func (m *matchOperator) Trace(t *operators.Tracer, _ int, v any, _ flow.Time) {
	m.out.HoldTrace(t, 0, v, m.spec.Partition, 0, "for the next match of its partition")
	opstate.TraceKey(t, m.table, v, m.spec.Types, m.spec.Partition, func(stored *matchState, show opstate.ShowFunc) {
		show("waiting", opstate.TraceSorted(sortedRowsOf(stored.waiting.All()), m.spec.Types))
		show("matching", opstate.TraceSorted(sortedRowsOf(stored.open.Rows), m.spec.Types))
	})
}

// Waits implements operators.Waiter.
func (m *matchOperator) Waits() (operators.Waits, bool) {
	return opstate.WaitsOf("timers", m.timers), !m.spec.ProcessingTime
}
