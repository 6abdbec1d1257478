package match

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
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
	m.out.HoldTrace(t, onlyInput, v, m.spec.Partition, firstResultColumn, "for the next match of its partition")
	opstate.TraceKey(t, m.table, v, m.spec.Types, m.spec.Partition, func(stored *matchState, show opstate.ShowFunc) {
		show("waiting", opstate.TraceSorted(sortedRowsOf(stored.waiting.All()), m.spec.Types))
		show("matching", opstate.TraceSorted(sortedRowsOf(stored.open.Rows), m.spec.Types))
	})
}

// Waits implements operators.Waiter.
func (m *matchOperator) Waits() (waits operators.Waits, inEventTime bool) {
	return opstate.WaitsOf("timers", m.timers), !m.spec.ProcessingTime
}
