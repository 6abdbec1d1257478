package join

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// Retention implements exec.Retainer.
func (j *symmetricJoin) Retention() exec.Retention {
	const advice = exec.AdviceTTL + ", or join within a time interval"
	s := &j.spec
	switch {
	case s.Windows:
		return exec.Retention{Bound: exec.BoundByWindow}
	case s.Interval && s.ProcessingTime:
		return exec.Retention{Bound: exec.BoundByClock}
	case s.Interval:
		return exec.Retention{Bound: exec.BoundByWatermark}
	case s.Left.TTL > 0:
		return exec.RetainedByTTL(s.Right.TTL, "every row of its right input", advice)
	case s.Right.TTL > 0:
		return exec.RetainedByTTL(0, "every row of its left input", advice)
	}
	return exec.RetainedByTTL(0, "every row of both inputs", advice)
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
	if o.spec.StoreResultsBy == nil {
		return exec.Retention{Bound: exec.BoundBySize}
	}
	return exec.RetainedByTTL(o.spec.TTL, "every row until it is retracted", exec.AdviceTTL)
}

// Trace implements operators.Traceable.
func (j *symmetricJoin) Trace(t *operators.Tracer, input int, v any, _ flow.Time) {
	j.out.HoldTrace(t, input, v, rowdata.UpTo(len(j.side[input].Types)), input*len(j.spec.Left.Types), exec.WaitsForMatch)
	opstate.TraceKey(t, j.table, v, j.side[input].Types, j.side[input].Keys, func(stored *joinState, show opstate.ShowFunc) {
		for s, name := range []string{"left", "right"} {
			show(name, j.side[s].layout.TraceValue(j.side[s].layout.LiveRows(&stored.sides[s]), j.side[s].Types))
		}
	})
}

// Trace implements operators.Traceable.
func (o *temporalJoin) Trace(t *operators.Tracer, input int, v any, _ flow.Time) {
	if input == 1 {
		o.out.HoldTrace(t, 1, v, o.all[1], len(o.spec.Left.Types), exec.WaitsForMatch)
	} else if !o.spec.ProcessingTime {
		o.out.HoldTrace(t, 0, v, o.all[0], 0, exec.WaitsForWatermark)
	}
	side := []*opspec.Side{&o.spec.Left, &o.spec.Right}[input]
	opstate.TraceKey(t, o.table, v, side.Types, side.Keys, func(stored *temporalState, show opstate.ShowFunc) {
		waiting := stored.waiting.All()
		show("waiting", opstate.TracePacked(len(waiting), o.spec.Left.Types, func(i int) string { return waiting[i].row }))
		show("versions", opstate.TracePacked(len(stored.versions), o.spec.Right.Types, func(i int) string { return stored.versions[i].row }))
	})
}

// Waits reports the timers that wait for the watermark.
func (o *temporalJoin) Waits() (operators.Waits, bool) {
	return opstate.WaitsOf("join", o.timers), !o.spec.ProcessingTime
}

// Waits reports the timers that wait for the watermark.
func (j *symmetricJoin) Waits() (operators.Waits, bool) {
	if j.spec.Kind == opspec.Inner && !j.spec.Windows { // an inner join emits its results at once
		return operators.Waits{Kind: "join", Next: flow.MaxTime}, j.spec.Interval && !j.spec.ProcessingTime
	}
	return opstate.WaitsOf("join", j.timers), j.spec.Interval && !j.spec.ProcessingTime
}
