package aggregation

import (
	"slices"
	"unsafe"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/internal/accum"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/remote"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/state"
)

// remoteGroup is a GROUP BY with aggregates that run in a worker. It processes each batch twice. First a rehearsal makes the calls
// on the pump's goroutine, with copies of the accumulators. Then the group itself takes the batch, and is given the recorded answers.
// So state never waits for a call, and a snapshot has the state before the batch, with the batch.
type remoteGroup struct {
	remote.Queue
	inner  *groupAggregate
	dryRun groupAggregate // has only the remote aggregates, and no state
	remote []int          // the places of those in inner
	rows   []int32        // of the call, without the late ones

	input  flow.Watermark
	firing bool      // input completes windows, and is not passed on yet
	alarm  flow.Time // the processing time that inner has yet to see; flow.MinTime for none
	ahead  int       // rows that precede the alarm
}

// NewRemoteGroup is NewGroup for a streaming job with aggregates that run in a worker. It must be the head of a chain. The
// aggregates of windows must not need the worker for their results: see aggregate.Remote.Unfinished. columns is as in CalcSpec.
func NewRemoteGroup(spec opspec.GroupSpec, columns string) operators.Operator {
	spec.Aggregates = slices.Clone(spec.Aggregates) // Open replaces their functions
	g := &remoteGroup{inner: &groupAggregate{spec: spec}, Queue: remote.Queue{Form: rowdata.FormOf(spec.Types...), Columns: columns, MaxRows: remote.MaxCallRows}}
	g.inner.out.Form = rowdata.FormOf(g.inner.result()...)
	if len(spec.Keys) > 0 {
		g.Keys = spec.Keys
	}
	return g
}

// Ports implements operators.Operator.
func (g *remoteGroup) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&g.In}, []operators.OutputPort{&g.inner.out}
}

// Open implements operators.Operator.
func (g *remoteGroup) Open(ctx *operators.Context) error {
	var specs []opspec.Aggregate
	for i, s := range g.inner.spec.Aggregates {
		if s.Func.Rehearse != nil {
			s.Func, g.inner.spec.Aggregates[i].Func = s.Func.Rehearse(ctx)
			specs, g.remote = append(specs, s), append(g.remote, i)
		}
	}
	if err := g.inner.Open(ctx); err != nil {
		return err
	}
	r := &g.dryRun
	r.spec, r.key, r.aggs, r.emit, r.dryRun = g.inner.spec, g.inner.key, accum.New(specs), func(*column.Batch) {}, true
	r.latest.Columns, r.values.Columns = make([]column.Column, len(specs)), make([]column.Column, len(specs))
	r.batchOut.Columns, g.alarm = make([]column.Column, len(r.key)+len(specs)), flow.MinTime
	return g.OpenQueue(ctx, g.next)
}

// next begins a call. Windows fire in ProcessingTime, where the subtask lets them pause and takes no snapshot in between.
func (g *remoteGroup) next() {
	for !g.Busy && !g.Stopped {
		if !g.Ending && (g.firing || g.alarm != flow.MinTime && g.ahead <= 0) {
			g.Ctx.Task.WakeAt(g.Ctx.Clock.Now())
			return
		}
		if !g.TakeCall() {
			return
		}
		g.ahead -= g.Call.N
		if g.selectRows() {
			g.copyGroups()
			g.StartCall(g.Call.N, g.runDry, func() {
				g.inner.accept(&g.Call, g.rows)
				g.Ctx.State().Trim()
				g.advanceWatermark()
			})
		} else {
			g.Call.N = 0
			g.advanceWatermark()
		}
	}
}

// selectRows drops the rows that are late at their place among the watermarks, and reports whether any are left.
func (g *remoteGroup) selectRows() bool {
	in, all, from := g.inner, column.All(g.Call.N), 0
	keep := func(to int) {
		rows := all[from:to]
		from = to
		if len(rows) > 0 && in.spec.Due >= 0 && !in.spec.Clock {
			rows = in.notLate(&g.Call, rows)
		}
		g.rows = append(g.rows, rows...)
	}
	g.rows = g.rows[:0]
	for _, m := range g.CallMarks {
		keep(m.Rows)
		in.wm = max(in.wm, m.Time)
	}
	keep(len(all))
	return len(g.rows) > 0
}

// copyGroups gives the rehearsal the remote accumulators of the call's keys.
func (g *remoteGroup) copyGroups() {
	r, from := &g.dryRun, &g.inner.aggs
	r.batchKeys.Find(r.key, &g.Call, r.spec.Keys, g.rows)
	copies := make([]groupState, len(r.batchKeys.Keys))
	r.groups = rowdata.Resize(r.groups, len(copies))
	var buf []byte
	for k, key := range r.batchKeys.Keys {
		copies[k].accs, r.groups[k] = r.aggs.NewGroup(), &copies[k]
		v := g.inner.table.Get(r.batchKeys.Hashes[k], &key)
		if v == nil || v.empty() {
			continue
		}
		*copies[k].header() = *v.header()
		for i, at := range g.remote {
			start := len(buf) // a copy may share the memory of buf
			var err error
			if buf, err = from.Specs[at].Func.Append(buf, unsafe.Add(v.accs, from.Offsets[at])); err == nil {
				_, err = r.aggs.Specs[i].Func.Read(buf[start:], unsafe.Add(copies[k].accs, r.aggs.Offsets[i]))
			}
			if err != nil {
				panic(err) // I3 of package aggregate
			}
		}
	}
}

// runDry makes the calls that accept will make. It runs on the pump's goroutine.
func (g *remoteGroup) runDry() {
	r := &g.dryRun
	r.aggs.SetInput(&g.Call)
	if r.spec.Due >= 0 {
		r.add(&g.Call, g.rows, r.batchKeys.KeyOfRow)
		return
	}
	r.update(&g.Call, g.rows)
	r.flush(&g.Call)
}

// advanceWatermark advances to the last watermark among the rows that are done.
func (g *remoteGroup) advanceWatermark() {
	if len(g.CallMarks) == 0 {
		return
	}
	g.input = g.CallMarks[len(g.CallMarks)-1].Watermark
	due, ok := g.inner.timers.Next()
	g.firing = ok && !g.inner.spec.Clock && due <= g.input.Time
	if !g.firing {
		g.EmitWatermark(g.input)
	}
}

// ProcessingTime implements operators.Operator. Windows in processing time, and expiry, wait for the rows that came earlier.
func (g *remoteGroup) ProcessingTime(now flow.Time) bool {
	if g.alarm == flow.MinTime && (g.inner.spec.Clock || g.inner.spec.TTL > 0) {
		g.alarm, g.ahead = now, g.Waiting()
	}
	if g.Busy || g.Stopped {
		return true
	}
	if g.firing {
		if !g.inner.Watermark(g.input) {
			return false
		}
		g.firing = false
		g.EmitWatermark(g.input)
	}
	if g.ahead <= 0 && !g.fireProcessingTime() {
		return false
	}
	g.next()
	return true
}

// fireProcessingTime passes the alarm on, and reports whether inner is done with it.
func (g *remoteGroup) fireProcessingTime() bool {
	if g.alarm != flow.MinTime && !g.inner.ProcessingTime(g.alarm) {
		return false
	}
	g.alarm = flow.MinTime
	return true
}

// Watermark is called for the end of the input, which waits for all rows.
func (g *remoteGroup) Watermark(w flow.Watermark) bool {
	g.Ending = true
	g.next()
	return !g.Busy && g.fireProcessingTime() && g.inner.Watermark(w)
}

// Waits implements operators.Waiter.
func (g *remoteGroup) Waits() (operators.Waits, bool) { return g.inner.Waits() }

// Snapshot implements operators.Operator.
func (g *remoteGroup) Snapshot(s *state.Snapshot, b flow.Barrier) error {
	if err := g.Queue.Snapshot(s, b); err != nil {
		return err
	}
	return g.inner.Snapshot(s, b)
}
