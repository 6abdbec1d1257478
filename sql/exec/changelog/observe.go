package changelog

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
)

// This file lets users inspect the operators of this package. None of it affects results.
//   - Retention says what bounds an operator's state. EXPLAIN prints it. For unbounded state, it names what is kept
//     and gives advice.
//   - Trace is called for a row that a user traces, which arrives as a batch of its own, v. It shows the state that the
//     row meets.

// Retention implements exec.Retainer.
func (o *normalizer) Retention() exec.Retention {
	return exec.RetainedByTTL(o.spec.TTL, "every key until it is deleted", exec.AdviceTTL)
}

// Retention implements exec.Retainer.
func (o *upsertMaterializer) Retention() exec.Retention {
	return exec.RetainedByTTL(o.spec.TTL, "every row until it is retracted", exec.AdviceTTL)
}

// Trace implements operators.Traceable.
func (o *upsertMaterializer) Trace(t *operators.Tracer, _ int, v any, _ flow.Time) {
	opstate.TraceKey(t, o.table, v, o.spec.Types, o.spec.Key, func(kept *opstate.KeyRows, show opstate.ShowFunc) {
		show("kept", opstate.TracePacked(len(kept.Rows), o.spec.Types, func(i int) string { return kept.Rows[i] }))
	})
}

// Trace implements operators.Traceable.
func (o *normalizer) Trace(t *operators.Tracer, _ int, v any, _ flow.Time) {
	opstate.TraceKey(t, o.table, v, o.spec.Types, o.spec.Key, func(kept *lastRow, show opstate.ShowFunc) {
		rowCount := 0
		if kept.row != "" { // a key has at most one row, which is packed into a string
			rowCount = 1
		}
		show("kept", opstate.TracePacked(rowCount, o.spec.Types, func(int) string { return kept.row }))
	})
}

// Account implements operators.Accountable.
func (*converter) Account() (flow.Outcome, string) {
	return flow.Filtered, "filtered: the mapping of operations has no entry for it"
}
