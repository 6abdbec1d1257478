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

// HeapType returns the type that groupState.accs points to, for measuring the heap.
func (g *groupAggregate) HeapType() reflect.Type { return g.aggs.GroupType }

// Retention implements exec.Retainer.
func (g *groupAggregate) Retention() exec.Retention {
	s := &g.spec
	collected := exec.KeptValues(s.Aggregates, opspec.Aggregate.Collects)
	values := exec.KeptValues(s.Aggregates, opspec.Aggregate.HasValues)
	switch {
	case s.DueColumn >= 0:
		return exec.Retention{Bound: exec.BoundByWindow}
	case collected != "":
		return exec.RetainedDespiteTTL(collected+" in a group that keeps getting rows", "use a window")
	case len(s.Keys) > 0:
		return exec.RetainedByTTL(s.TTL, "every group", exec.AdviceTTLOrWindow)
	case values != "":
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

// Trace implements operators.Traceable.
func (g *groupAggregate) Trace(t *operators.Tracer, _ int, v any, _ flow.Time) {
	b := v.(*column.Batch)
	switch {
	case b.RowCount() == 0:
		return
	case g.spec.DueColumn >= 0:
		g.out.HoldTrace(t, 0, v, g.spec.Keys, 0, exec.WaitsForWindow)
	case g.spec.AtEnd:
		g.out.HoldTrace(t, 0, v, g.spec.Keys, 0, exec.WaitsForEnd)
	}
	key := string(g.key.Append(nil, b, g.spec.Keys, int(rowdata.RowsOf(b)[0])))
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
			show("rows", stored.n[0])
			return
		}
		show("left", stored.n[0])
		show("right", stored.n[1])
	})
}

// Waits implements operators.Waiter.
func (g *groupAggregate) Waits() (operators.Waits, bool) {
	return opstate.WaitsOf("window", g.timers), g.spec.DueColumn >= 0 && !g.spec.ProcessingTime
}

// Waits implements operators.Waiter. A materialized group has no timers.
func (o *materializedGroup) Waits() (operators.Waits, bool) { return operators.Waits{}, false }
