package aggregation

import (
	"reflect"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/matview"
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

const mergedUnchanged = "merged into its group, whose result has not changed"

// HeapType returns the type that groupState.accs points to, for measuring the heap.
func (g *groupAggregate) HeapType() reflect.Type { return g.aggs.GroupType }

// Retention implements exec.Retainer.
func (g *groupAggregate) Retention() exec.Retention {
	s := &g.spec
	// These are texts such as "every value of MIN", or empty if the query has no such aggregate. A time to live cannot
	// remove single collected values from an accumulator. It can remove the other values.
	collected := exec.KeptValues(s.Aggregates, opspec.Aggregate.Collects)
	values := exec.KeptValues(s.Aggregates, opspec.Aggregate.HasValues)
	switch {
	case g.hasWindows():
		return exec.Retention{Bound: exec.BoundByWindow}
	case collected != "":
		return exec.RetainedDespiteTTL(collected+" in a group that keeps getting rows", "use a window")
	case len(s.Keys) > 0:
		return exec.RetainedByTTL(s.TTL, "every group", exec.AdviceTTLOrWindow)
	case values != "": // without keys there is one group, and only its values can grow
		return exec.RetainedByTTL(s.TTL, values, exec.AdviceTTLOrWindow)
	}
	return exec.Retention{Bound: exec.BoundBySize}
}

// Retention implements exec.Retainer.
func (g *remoteGroup) Retention() exec.Retention { return g.inner.Retention() }

// Retention implements exec.Retainer.
func (*materializedGroup) Retention() exec.Retention { return matview.StoreRetention() }

// Retention implements exec.Retainer.
func (o *setOperator) Retention() exec.Retention {
	return exec.RetainedByTTL(o.spec.TTL, "every distinct row", exec.AdviceTTL)
}

// Retention implements exec.Retainer.
func (o *singleValue) Retention() exec.Retention {
	if len(o.spec.Key) == 0 {
		return exec.Retention{Bound: exec.BoundBySize}
	}
	return exec.RetainedByTTL(o.spec.TTL, "every key", exec.AdviceTTL)
}

// holdTrace suspends the trace of a row whose result comes later.
func (g *groupAggregate) holdTrace(t *operators.Tracer, v any) {
	switch {
	case g.hasWindows():
		g.out.HoldTrace(t, onlyInput, v, g.spec.Keys, firstResultColumn, exec.WaitsForWindow)
	case g.spec.AtEnd:
		g.out.HoldTrace(t, onlyInput, v, g.spec.Keys, firstResultColumn, exec.WaitsForEnd)
	}
}

// Trace implements operators.Traceable.
func (g *groupAggregate) Trace(t *operators.Tracer, _ int, v any, _ flow.Time) {
	b := v.(*column.Batch)
	g.holdTrace(t, v)
	if g.held != nil {
		g.held.traced = true
	}
	key := string(g.key.Append(nil, b, g.spec.Keys, exec.TracedRow(b)))
	t.ShowState(func(show opstate.ShowFunc) {
		var results any
		stored := g.table.Find(key)
		if stored != nil && stored.header().Rows > 0 {
			results = g.aggs.TraceValue(stored.accs, g.spec.Aggregates)
		}
		show("aggregates", results)
	})
}

// Trace implements operators.Traceable. The state is how often each input has the row.
func (o *setOperator) Trace(t *operators.Tracer, _ int, v any, _ flow.Time) {
	opstate.TraceKey(t, o.table, v, o.spec.Types, o.all, func(stored *setCounts, show opstate.ShowFunc) {
		if o.spec.Kind == opspec.Distinct {
			show("rows", stored.n[leftInput])
			return
		}
		show("left", stored.n[leftInput])
		show("right", stored.n[rightInput])
	})
}

// Waits implements operators.Waiter.
func (g *groupAggregate) Waits() (waits operators.Waits, inEventTime bool) {
	return opstate.WaitsOf("window", g.timers), g.hasEventTimeWindows()
}

// Waits implements operators.Waiter. A materialized group has no timers.
func (o *materializedGroup) Waits() (waits operators.Waits, inEventTime bool) {
	return operators.Waits{}, false
}

// Account implements operators.Accountable.
func (*groupAggregate) Account() (flow.Outcome, string) {
	return flow.Merged, mergedUnchanged
}

// Account implements operators.Accountable.
func (*remoteGroup) Account() (flow.Outcome, string) {
	return flow.Merged, mergedUnchanged
}

// Trace implements operators.Traceable.
func (o *deferredGroup) Trace(t *operators.Tracer, input int, v any, at flow.Time) {
	o.groupAggregate.Trace(t, input, v, at)
	o.out.HoldTrace(t, onlyInput, v, o.spec.Keys, firstResultColumn, "for the next checkpoint")
}

// Trace implements operators.Traceable.
func (o *materializedGroup) Trace(t *operators.Tracer, input int, v any, at flow.Time) {
	o.groupAggregate.Trace(t, input, v, at)
	o.run.Unmet = ""
	t.IfHeld(func() {
		if o.run.Unmet != "" {
			t.UntilCheckpoint("") // no checkpoint will show a row
		}
	})
	b := v.(*column.Batch)
	o.tracker.Trace(t, o.key.Append(nil, b, o.spec.Keys, exec.TracedRow(b)))
}

// Account implements operators.Accountable.
func (o *materializedGroup) Account() (flow.Outcome, string) {
	if o.run.Unmet != "" {
		return flow.Merged, "merged into its group, whose row is filtered by " + o.run.Unmet
	}
	return flow.Merged, "merged into the table's row for its group"
}

// OutputText implements operators.Presenter.
func (o *materializedGroup) OutputText(v any) string { return o.changes.Text(v) }

// Trace implements operators.Traceable.
func (o *singleValue) Trace(t *operators.Tracer, _ int, v any, _ flow.Time) {
	if o.spec.Batch {
		o.out.HoldTrace(t, onlyInput, v, rowdata.UpTo(len(o.spec.Types)), firstResultColumn, exec.WaitsForEnd)
	}
}

// Account implements operators.Accountable.
func (*singleValue) Account() (flow.Outcome, string) {
	return flow.Stored, "stored; the value of the subquery has not changed"
}

// noteCost reports key k of the current batch if its result reads many values for each of its rows in the batch.
func (g *groupAggregate) noteCost(k int) {
	rows := int(g.groups[k].header().Rows)
	if g.spec.MiniBatch {
		rows /= int(g.batchKeys.Counts[k])
	}
	if rows >= operators.CostlyRows {
		opstate.NoteCostlyKey(g.ctx, g.spec.Types, g.spec.Keys, g.batchKeys.Keys[k], rows)
	}
}

// Visits returns how many pages were read. Tests bound it.
func (g *groupAggregate) Visits() (n int) {
	if g.overflow.trees != nil {
		n += g.overflow.trees.Visits
	}
	if g.paging.trees != nil {
		n += g.paging.trees.Visits
	}
	return n
}
