package join

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// This file lets users inspect the operators of this package. None of it affects results.
//   - Retention says what bounds an operator's state. EXPLAIN prints it. For unbounded state, it names what is kept
//     and gives advice.
//   - Trace is called for a row that a user traces, which arrives as a batch of its own, v. It shows the state that the
//     row meets. If the row's result comes later, HoldTrace suspends the trace until an emitted row repeats the traced
//     row's values.
//   - Waits reports the timers that wait for the watermark, and whether the operator uses event time at all.

// Retention implements exec.Retainer.
func (j *symmetricJoin) Retention() exec.Retention {
	const advice = exec.AdviceTTL + ", or join within a time interval"
	const noTTL = 0
	s := &j.spec
	switch {
	case s.Windows:
		return exec.Retention{Bound: exec.BoundByWindow}
	case s.Interval && s.ProcessingTime:
		return exec.Retention{Bound: exec.BoundByClock}
	case s.Interval:
		return exec.Retention{Bound: exec.BoundByWatermark}
	case s.Left.TTL > 0: // bounded only if the right side has a time to live too
		return exec.RetainedByTTL(s.Right.TTL, "every row of its right input", advice)
	case s.Right.TTL > 0: // the left side has none
		return exec.RetainedByTTL(noTTL, "every row of its left input", advice)
	}
	return exec.RetainedByTTL(noTTL, "every row of both inputs", advice)
}

// Retention implements exec.Retainer.
func (o *temporalJoin) Retention() exec.Retention {
	if o.spec.Right.TTL > 0 {
		return exec.Retention{Bound: exec.BoundByTTL}
	}
	return exec.RetainedDespiteTTL("the last version of every key until it is deleted", "give the versioned table a STATE_TTL hint")
}

// Retention implements exec.Retainer.
func (o *lookupJoin) Retention() exec.Retention {
	if o.spec.StoreResultsBy == nil { // the join has no state
		return exec.Retention{Bound: exec.BoundBySize}
	}
	return exec.RetainedByTTL(o.spec.TTL, "every row until it is retracted", exec.AdviceTTL)
}

// noteCost reports key k of the current batch if the current row has visited many partners.
func (j *symmetricJoin) noteCost(side *joinSide, k int32) {
	if j.visited >= operators.CostlyRows {
		j.reportCost(side, k)
	}
}

// reportCost is a function of its own, so that noteCost is inlined.
func (j *symmetricJoin) reportCost(side *joinSide, k int32) {
	opstate.NoteCostlyKey(j.ctx, side.Types, side.Keys, j.batchKeys.Keys[k], j.visited)
}

// Visits returns how many stored rows and pages the join has read. Tests bound it.
func (j *symmetricJoin) Visits() int {
	return j.side[0].layout.Visits + j.side[1].layout.Visits + j.trees.Visits
}

// Trace implements operators.Traceable.
func (j *symmetricJoin) Trace(t *operators.Tracer, input int, v any, _ flow.Time) {
	allColumns := rowdata.UpTo(len(j.side[input].Types))
	firstInResult := input * len(j.spec.Left.Types) // the right side's columns follow the left side's
	switch b := v.(*column.Batch); {
	case j.matchesNothing(input, b):
		t.Explain(flow.Filtered, exec.NullJoinKey)
	case b.Op(exec.TracedRow(b)).Retracts():
		t.Explain(flow.Stored, exec.RetractedUnmatched)
	default:
		j.out.HoldTrace(t, input, v, allColumns, firstInResult, exec.WaitsForMatch)
	}
	opstate.TraceKey(t, j.table, v, j.side[input].Types, j.side[input].Keys, func(stored *joinState, show opstate.ShowFunc) {
		for s, name := range []string{"left", "right"} {
			show(name, j.side[s].layout.TraceValue(j.side[s].layout.LiveRows(&stored.sides[s]), j.side[s].Types))
		}
	})
}

// Trace implements operators.Traceable.
func (o *temporalJoin) Trace(t *operators.Tracer, input int, v any, _ flow.Time) {
	const probeInput, tableInput = 0, 1
	firstInResult := input * len(o.spec.Left.Types) // the table's columns follow the probe row's
	if input == tableInput {
		o.out.HoldTrace(t, tableInput, v, o.all[tableInput], firstInResult, exec.WaitsForMatch)
	} else if !o.spec.ProcessingTime { // only in event time does a probe row wait
		o.out.HoldTrace(t, probeInput, v, o.all[probeInput], firstInResult, exec.WaitsForWatermark)
	}
	side := []*opspec.Side{&o.spec.Left, &o.spec.Right}[input]
	opstate.TraceKey(t, o.table, v, side.Types, side.Keys, func(stored *temporalState, show opstate.ShowFunc) {
		waiting := stored.waiting.All()
		show("waiting", opstate.TracePacked(len(waiting), o.spec.Left.Types, func(i int) string { return waiting[i].row }))
		show("versions", opstate.TracePacked(len(stored.versions), o.spec.Right.Types, func(i int) string { return stored.versions[i].row }))
	})
}

// Waits implements operators.Waiter.
func (o *temporalJoin) Waits() (waits operators.Waits, usesEventTime bool) {
	return opstate.WaitsOf("join", o.timers), !o.spec.ProcessingTime
}

// Waits implements operators.Waiter.
func (j *symmetricJoin) Waits() (waits operators.Waits, usesEventTime bool) {
	if j.spec.Kind == opspec.Inner && !j.spec.Windows { // it emits results at once, so its timers delay nothing
		return operators.Waits{Kind: "join", Next: flow.MaxTime}, j.spec.Interval && !j.spec.ProcessingTime
	}
	return opstate.WaitsOf("join", j.timers), j.spec.Interval && !j.spec.ProcessingTime
}

// Waits implements operators.Waiter. A held window counts as one timer.
func (j *windowJoin) Waits() (waits operators.Waits, usesEventTime bool) {
	waits, usesEventTime = j.symmetricJoin.Waits()
	if len(j.held) > 0 {
		waits.Next, waits.Count = min(waits.Next, j.held[0].due.Add(1)), waits.Count+int64(len(j.held))
	}
	return waits, usesEventTime
}

// matchesNothing reports whether a NULL in its key keeps a traced row out of every result.
func (j *symmetricJoin) matchesNothing(input int, b *column.Batch) bool {
	for i, k := range j.side[input].Keys {
		if b.Columns[k].Null(exec.TracedRow(b)) && (i >= len(j.spec.NullSafe) || !j.spec.NullSafe[i]) {
			return !j.spec.Kind.Keeps(input)
		}
	}
	return false
}

const notFound = "filtered: the lookup has found no row that meets the condition of the join"

// Account implements operators.Accountable.
func (*lookupJoin) Account() (flow.Outcome, string) {
	return flow.Filtered, notFound
}

// Account implements operators.Accountable.
func (*asyncLookupJoin) Account() (flow.Outcome, string) {
	return flow.Filtered, notFound
}
