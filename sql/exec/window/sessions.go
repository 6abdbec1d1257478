package window

import (
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/state"
)

// sessionAssigner keeps rows until their session has ended.
type sessionAssigner struct {
	spec   opspec.WindowSpec
	in     operators.Input[column.Batch]
	out    exec.Out
	ctx    *operators.Context
	rows   *rowstore.Layout
	key    rowdata.Form
	unit   int64
	table  *opstate.Table[openSessions]
	emit   *rowstore.Output
	timers *opstate.Timers
	wm     flow.Time

	// Of the current batch.
	batchKeys rowdata.BatchKeys
	input     rowstore.List
}

// openSessions are the sessions of a key, in the order of time.
type openSessions struct {
	all []session
	due flow.Time // when the key is on the agenda, if it has a session: not after the end of the first
}

// session is rows with no gap between them, from the first's time to the gap behind the last's.
type session struct {
	start, end int64
	rows       rowstore.Bag
}

func (v *openSessions) empty() bool { return len(v.all) == 0 }

func (o *sessionAssigner) codec() opstate.Codec[openSessions] {
	return opstate.Codec[openSessions]{
		Name: "session2:" + o.rows.Form.Fingerprint(),
		Encode: func(buf []byte, v *openSessions) []byte {
			buf = rowdata.AppendInt(rowdata.AppendInt(buf, int64(v.due)), int64(len(v.all)))
			for i := range v.all {
				s := &v.all[i]
				buf = o.rows.Append(rowdata.AppendInt(rowdata.AppendInt(buf, s.start), s.end), o.rows.LiveRows(&s.rows))
			}
			return buf
		},
		Decode: func(d *rowdata.Decoder, v *openSessions) {
			*v = openSessions{due: flow.Time(d.Int())}
			for range d.Count() {
				v.all = append(v.all, session{d.Int(), d.Int(), rowstore.Bag{List: o.rows.Read(d)}})
			}
		},
	}
}

// Ports implements operators.Operator.
func (o *sessionAssigner) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, []operators.OutputPort{&o.out}
}

// Open implements operators.Operator.
func (o *sessionAssigner) Open(ctx *operators.Context) (err error) {
	o.ctx, o.wm = ctx, ctx.RestoredWatermark
	o.rows = rowstore.NewLayout(rowdata.FormOf(o.spec.Types...), 0)
	o.key = rowdata.Project(o.rows.Form, o.spec.Partition)
	if o.spec.Rowtime >= 0 {
		o.unit = rowdata.MillisUnit(o.spec.Types[o.spec.Rowtime])
	}
	o.emit, o.timers = rowstore.NewOutput(o.out.Form, o.out.Emitter()), opstate.NewTimers(ctx)
	if o.table, err = opstate.OpenTable(ctx, "sessions", o.codec()); err != nil {
		return err
	}
	o.timers.Stepwise = true
	err = o.table.RestoreTimers(ctx, nil, func(key string, v *openSessions) { o.timers.Add(v.due, key) }, o.timers)
	if err != nil {
		return err
	}
	o.wake()
	o.in.Record = o.batch
	return nil
}

func (o *sessionAssigner) wake() {
	if o.spec.Rowtime < 0 {
		o.timers.ScheduleWakeUp(o.ctx)
	}
}

func (o *sessionAssigner) batch(b *column.Batch, _ flow.Time) {
	rows, ms := rowdata.RowsOf(b), int64(o.ctx.Clock.Now())
	o.batchKeys.Find(o.key, b, o.spec.Partition, rows)
	o.rows.Load(&o.input, b, rows)
	values := o.table.GetOrCreateAll(o.batchKeys.Keys, o.batchKeys.Hashes)
	for i, k := range o.batchKeys.KeyOfRow {
		row := o.rows.Row(&o.input, i)
		if at := o.spec.Rowtime; at >= 0 {
			if o.rows.IsNull(row, at) {
				continue
			}
			ms = rowdata.ToMillis(o.rows.Int(row, at), o.unit)
		}
		if b.Op(int(rows[i])).Retracts() {
			o.remove(values[k], o.spec.LocalTime(ms), row)
		} else {
			o.add(k, values[k], o.spec.LocalTime(ms), row)
		}
	}
	o.table.RemoveEmpty((*openSessions).empty)
	o.wake()
}

// add puts a row of key k of the batch into its session. Sessions that touch become one.
func (o *sessionAssigner) add(k int32, v *openSessions, start int64, row rowstore.Row) {
	end, to := start+o.spec.Size, len(v.all)
	for to > 0 && v.all[to-1].start > end {
		to--
	}
	from := to
	for from > 0 && v.all[from-1].end >= start {
		from--
	}
	if from == to {
		due := o.spec.LastTime(end)
		if due <= o.wm && o.spec.Rowtime >= 0 {
			o.ctx.Counters.LateDropped.Add(1)
			return
		}
		if v.empty() || due < v.due {
			v.due = due
			o.timers.Add(due, o.batchKeys.Keys[k])
		}
		v.all = slices.Insert(v.all, from, session{start: start, end: end})
		to++
	}
	s := &v.all[from]
	s.start, s.end = min(s.start, start), max(end, v.all[to-1].end)
	for ; to > from+1; to-- {
		s.rows = rowstore.Bag{List: *o.rows.LiveRows(&s.rows)}
		o.rows.AddAll(&s.rows.List, o.rows.LiveRows(&v.all[from+1].rows))
		v.all = slices.Delete(v.all, from+1, from+2)
	}
	o.rows.Put(&s.rows, row)
}

// remove takes a row out of its session, which goes on as it is.
func (o *sessionAssigner) remove(v *openSessions, ms int64, row rowstore.Row) {
	if k := slices.IndexFunc(v.all, func(s session) bool { return s.start <= ms && ms < s.end }); k >= 0 {
		o.rows.Retract(&v.all[k].rows, row)
	}
}

// fire emits the sessions that have ended by now.
func (o *sessionAssigner) fire(now flow.Time) bool {
	done := o.table.FireTimers(o.ctx, o.timers, now, (*openSessions).empty, func(t flow.Time, key string, v *openSessions) {
		if v.due != t {
			return
		}
		if o.spec.LastTime(v.all[0].end) <= t {
			o.emitSession(&v.all[0])
			v.all[0] = session{}
			v.all = v.all[1:]
		}
		if !v.empty() {
			v.due = o.spec.LastTime(v.all[0].end)
			o.timers.Add(v.due, key)
		}
	})
	o.emit.Flush()
	return done
}

// emitSession emits the rows of a session.
func (o *sessionAssigner) emitSession(s *session) {
	n, last := len(o.spec.Types), int64(o.spec.LastTime(s.end))
	rows := o.rows.LiveRows(&s.rows)
	for i := range rows.Len() {
		o.emit.Put(0, o.rows, o.rows.Row(rows, i))
		o.emit.PutInt(n, s.start*1000)
		o.emit.PutInt(n+1, s.end*1000)
		o.emit.PutInt(n+2, last*1000)
		o.emit.EndRow(operators.Insert)
	}
}

// Watermark implements operators.Operator.
func (o *sessionAssigner) Watermark(w flow.Watermark) bool {
	o.wm = max(o.wm, w.Time)
	return o.spec.Rowtime < 0 || o.fire(w.Time)
}

// ProcessingTime implements operators.Operator.
func (o *sessionAssigner) ProcessingTime(now flow.Time) bool {
	if o.spec.Rowtime >= 0 {
		return true
	}
	done := o.fire(now)
	o.wake()
	return done
}

// Finish implements operators.Operator.
func (o *sessionAssigner) Finish() bool { return true }

// Snapshot implements operators.Operator.
func (o *sessionAssigner) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	return o.table.AddToSnapshot(s, o.ctx, &o.out)
}

// Close implements operators.Operator.
func (o *sessionAssigner) Close() error { return nil }
