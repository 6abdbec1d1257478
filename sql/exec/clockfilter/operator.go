package clockfilter

import (
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/state"
)

type filter struct {
	operators.Stateless
	spec   opspec.ClockFilterSpec
	in     operators.Input[column.Batch]
	out    exec.Out
	emit   *rowdata.Builder
	ctx    *operators.Context
	table  *opstate.Table[keyRows]
	timers *opstate.Timers

	periods       periodFinder
	keyForm       rowdata.Form
	all           []int // the indexes of all columns
	batchKeys     rowdata.BatchKeys
	inserts, live []int32
	buf           []byte
}

// New returns the operator.
func New(spec opspec.ClockFilterSpec) operators.Operator {
	form := rowdata.FormOf(spec.Types...)
	return &filter{spec: spec, out: exec.Out{Form: form}, keyForm: rowdata.Project(form, spec.Key), all: rowdata.UpTo(len(form))}
}

// Ports implements operators.Operator.
func (o *filter) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, []operators.OutputPort{&o.out}
}

// Open implements operators.Operator.
func (o *filter) Open(ctx *operators.Context) (err error) {
	o.ctx, o.in.Record, o.emit = ctx, o.processBatch, rowdata.NewBuilder(o.spec.Types, o.out.Emitter())
	if o.spec.Enter != nil {
		o.periods.enter = o.spec.Enter(opspec.NewRuntime(ctx))
	}
	if o.spec.Stay != nil {
		o.periods.stay = o.spec.Stay(opspec.NewRuntime(ctx))
	}
	if o.table, err = opstate.OpenTable(ctx, "rows", codecOf(o.out.Form)); err != nil {
		return err
	}
	o.timers = opstate.NewTimers(ctx)
	err = o.table.RestoreTimers(ctx, nil, func(key string, v *keyRows) {
		if next := v.next(); next != flow.MaxTime {
			o.timers.Add(next, key)
		}
	}, o.timers)
	o.timers.ScheduleWakeUp(ctx)
	return err
}

func (o *filter) processBatch(b *column.Batch, _ flow.Time) {
	now, rows := o.ctx.Clock.Now(), rowdata.RowsOf(b)
	retracts := func(i int32) bool { return b.Op(int(i)).Retracts() }
	o.inserts = slices.DeleteFunc(append(o.inserts[:0], rows...), retracts)
	o.periods.find(b, o.inserts, now)
	o.live = slices.DeleteFunc(append(o.live[:0], rows...), func(i int32) bool {
		return !retracts(i) && o.periods.from[i] >= o.periods.until[i]
	})
	if len(o.live) == 0 {
		o.ctx.Explain(exec.FilteredBy("the condition on the current time"))
	}
	o.batchKeys.Find(o.keyForm, b, o.spec.Key, o.live)
	values := o.table.GetOrCreateAll(o.batchKeys.Keys, o.batchKeys.Hashes)
	for n, i := range o.live {
		v := values[o.batchKeys.KeyOfRow[n]]
		o.buf = o.out.Form.Append(o.buf[:0], b, o.all, int(i))
		if op := b.Op(int(i)); op.Retracts() {
			o.retract(v, op)
		} else {
			o.insert(v, op, i, now)
		}
	}
	for k, v := range values {
		o.schedule(o.batchKeys.Keys[k], v, flow.MinTime)
	}
	o.table.RemoveEmpty(isEmpty)
	o.timers.ScheduleWakeUp(o.ctx)
	o.emit.Flush()
}

// find returns the index in v of the row that is packed in o.buf, or -1.
func (o *filter) find(v *keyRows) int {
	return slices.IndexFunc(v.rows, func(r timedRow) bool { return r.row == string(o.buf) })
}

// insert adds the row in o.buf, which is row i of its batch. A further copy shares the period of the first.
func (o *filter) insert(v *keyRows, op operators.Op, i int32, now flow.Time) {
	at := o.find(v)
	if at < 0 {
		r := timedRow{row: string(o.buf), from: o.periods.from[i], until: o.periods.until[i]}
		if r.from == now {
			r.from = emitted
		}
		if o.isFinal(&r) {
			o.emit.Packed(op, r.row)
			return
		}
		at, v.rows = len(v.rows), append(v.rows, r)
	}
	r := &v.rows[at]
	r.copies++
	if r.from == emitted {
		o.emit.Packed(op, r.row)
	}
}

// isFinal reports whether a row is in the result for good, so that it need not be stored.
func (o *filter) isFinal(r *timedRow) bool {
	return r.from == emitted && r.until == flow.MaxTime && !o.spec.Updating
}

// retract removes one copy of the row in o.buf. A row that is not stored has left the result, or was never in it.
func (o *filter) retract(v *keyRows, op operators.Op) {
	at := o.find(v)
	if at < 0 {
		return
	}
	r := &v.rows[at]
	if r.from == emitted {
		o.emit.Packed(op, r.row)
	}
	r.copies--
	if r.copies == 0 {
		v.rows = slices.Delete(v.rows, at, at+1)
	}
}

// schedule makes sure that a key is visited at its next change. The timers up to fired are gone.
func (o *filter) schedule(key string, v *keyRows, fired flow.Time) {
	if next := v.next(); next != flow.MaxTime {
		v.timer.Set(o.timers, next, fired, key)
	} else {
		v.timer = opstate.SingleTimer{} // it may have fired, and must not stand in for a later one
	}
}

// ProcessingTime implements operators.Operator.
func (o *filter) ProcessingTime(now flow.Time) bool {
	done := o.table.FireTimers(o.ctx, o.timers, now, isEmpty, func(_ flow.Time, key string, v *keyRows) {
		o.advance(v, now)
		o.schedule(key, v, now)
	})
	o.emit.Flush()
	if done {
		o.timers.ScheduleWakeUp(o.ctx)
	}
	return done
}

// advance retracts the rows of a key whose period is over, and then emits those whose period has begun.
func (o *filter) advance(v *keyRows, now flow.Time) {
	for _, r := range v.rows {
		if r.until <= now && r.from == emitted {
			o.emitCopies(operators.Delete, &r)
		}
	}
	for i := range v.rows {
		if r := &v.rows[i]; r.from != emitted && r.from <= now && r.until > now {
			r.from = emitted
			o.emitCopies(operators.Insert, r)
		}
	}
	v.rows = slices.DeleteFunc(v.rows, func(r timedRow) bool { return r.until <= now || o.isFinal(&r) })
}

func (o *filter) emitCopies(op operators.Op, r *timedRow) {
	for range r.copies {
		o.emit.Packed(op, r.row)
	}
}

// Snapshot implements operators.Operator.
func (o *filter) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	return o.table.AddToSnapshot(s, o.ctx, &o.out)
}

// Retention implements exec.Retainer.
func (o *filter) Retention() exec.Retention {
	if o.spec.Updating && o.spec.Stay == nil {
		return exec.RetainedDespiteTTL("every row until it is retracted", "also give the time a lower bound")
	}
	return exec.Retention{Bound: exec.BoundByClock}
}

// Trace implements operators.Traceable.
func (o *filter) Trace(t *operators.Tracer, _ int, v any, _ flow.Time) {
	if b := v.(*column.Batch); b.Op(exec.TracedRow(b)).Retracts() {
		t.Explain(flow.Stored, exec.RetractedUnmatched)
	} else {
		o.out.HoldTrace(t, 0, v, o.all, 0, "for the time at which it meets the condition")
	}
}
