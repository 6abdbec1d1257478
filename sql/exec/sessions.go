package exec

import (
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/state"
)

// sessions keeps rows until their session has ended.
type sessions struct {
	spec  WindowSpec
	in    operators.Input[column.Batch]
	out   Out
	ctx   *operators.Context
	rows  *layout
	key   Form
	unit  int64
	table *table[openSessions]
	emit  *rowOutput
	dues  *agenda
	wm    flow.Time

	// Of the current batch.
	found distincts
	input rowList
}

// openSessions are the sessions of a key, in the order of time.
type openSessions struct {
	all []session
	due flow.Time // when the key is on the agenda, if it has a session: not after the end of the first
}

// session is rows with no gap between them, from the first's time to the gap behind the last's.
type session struct {
	start, end int64
	rows       rowBag
}

func (v *openSessions) empty() bool { return len(v.all) == 0 }

func (o *sessions) coding() coding[openSessions] {
	return coding[openSessions]{
		name: "session2:" + o.rows.form.fingerprint(),
		append: func(buf []byte, v *openSessions) []byte {
			buf = appendInt(appendInt(buf, int64(v.due)), int64(len(v.all)))
			for i := range v.all {
				s := &v.all[i]
				buf = o.rows.append(appendInt(appendInt(buf, s.start), s.end), o.rows.plain(&s.rows))
			}
			return buf
		},
		read: func(d *decoder, v *openSessions) {
			*v = openSessions{due: flow.Time(d.int())}
			for range d.count() {
				v.all = append(v.all, session{d.int(), d.int(), rowBag{list: o.rows.read(d)}})
			}
		},
	}
}

// Ports implements operators.Operator.
func (o *sessions) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, []operators.OutputPort{&o.out}
}

// Open implements operators.Operator.
func (o *sessions) Open(ctx *operators.Context) (err error) {
	o.ctx, o.wm = ctx, ctx.RestoredWatermark
	o.rows = newLayout(FormOf(o.spec.Types...), 0)
	o.key = pick(o.rows.form, o.spec.Partition)
	if o.spec.Rowtime >= 0 {
		o.unit = MillisUnit(o.spec.Types[o.spec.Rowtime])
	}
	o.emit, o.dues = newRowOutput(o.out.Form, o.out.emitter()), newAgenda(ctx)
	if o.table, err = openTable(ctx, "sessions", o.coding()); err != nil {
		return err
	}
	o.dues.stepwise = true
	err = o.table.openIndexes(ctx, nil, func(key string, v *openSessions) { o.dues.add(v.due, key) }, o.dues)
	if err != nil {
		return err
	}
	o.wake()
	o.in.Record = o.batch
	return nil
}

func (o *sessions) wake() {
	if o.spec.Rowtime < 0 {
		o.dues.wake(o.ctx)
	}
}

func (o *sessions) batch(b *column.Batch, _ flow.Time) {
	rows, ms := rowsOf(b), int64(o.ctx.Clock.Now())
	o.found.of(o.key, b, o.spec.Partition, rows)
	o.rows.load(&o.input, b, rows)
	values := o.table.all(o.found.keys, o.found.hashes)
	for i, k := range o.found.place {
		row := o.rows.row(&o.input, i)
		if at := o.spec.Rowtime; at >= 0 {
			if o.rows.null(row, at) {
				continue
			}
			ms = millis(o.rows.integer(row, at), o.unit)
		}
		if b.Op(int(rows[i])).Retracts() {
			o.remove(values[k], o.spec.local(ms), row)
		} else {
			o.add(k, values[k], o.spec.local(ms), row)
		}
	}
	o.table.sweep((*openSessions).empty)
	o.wake()
}

// add puts a row of key k of the batch into its session. Sessions that touch become one.
func (o *sessions) add(k int32, v *openSessions, start int64, row storedRow) {
	end, to := start+o.spec.Size, len(v.all)
	for to > 0 && v.all[to-1].start > end {
		to--
	}
	from := to
	for from > 0 && v.all[from-1].end >= start {
		from--
	}
	if from == to {
		due := o.spec.last(end)
		if due <= o.wm && o.spec.Rowtime >= 0 {
			o.ctx.Counters.LateDropped.Add(1)
			return
		}
		if v.empty() || due < v.due {
			v.due = due
			o.dues.add(due, o.found.keys[k])
		}
		v.all = slices.Insert(v.all, from, session{start: start, end: end})
		to++
	}
	s := &v.all[from]
	s.start, s.end = min(s.start, start), max(end, v.all[to-1].end)
	for ; to > from+1; to-- {
		s.rows = rowBag{list: *o.rows.plain(&s.rows)}
		o.rows.addAll(&s.rows.list, o.rows.plain(&v.all[from+1].rows))
		v.all = slices.Delete(v.all, from+1, from+2)
	}
	o.rows.put(&s.rows, row)
}

// remove takes a row out of its session, which goes on as it is.
func (o *sessions) remove(v *openSessions, ms int64, row storedRow) {
	if k := slices.IndexFunc(v.all, func(s session) bool { return s.start <= ms && ms < s.end }); k >= 0 {
		o.rows.retract(&v.all[k].rows, row)
	}
}

// fire emits the sessions that have ended by now.
func (o *sessions) fire(now flow.Time) bool {
	done := o.table.due(o.ctx, o.dues, now, (*openSessions).empty, func(t flow.Time, key string, v *openSessions) {
		if v.due != t {
			return
		}
		if o.spec.last(v.all[0].end) <= t {
			o.give(&v.all[0])
			v.all[0] = session{}
			v.all = v.all[1:]
		}
		if !v.empty() {
			v.due = o.spec.last(v.all[0].end)
			o.dues.add(v.due, key)
		}
	})
	o.emit.flush()
	return done
}

// give emits the rows of a session.
func (o *sessions) give(s *session) {
	n, last := len(o.spec.Types), int64(o.spec.last(s.end))
	rows := o.rows.plain(&s.rows)
	for i := range rows.len() {
		o.emit.put(0, o.rows, o.rows.row(rows, i))
		o.emit.integer(n, s.start*1000)
		o.emit.integer(n+1, s.end*1000)
		o.emit.integer(n+2, last*1000)
		o.emit.end(operators.Insert)
	}
}

// Watermark implements operators.Operator.
func (o *sessions) Watermark(w flow.Watermark) bool {
	o.wm = max(o.wm, w.Time)
	return o.spec.Rowtime < 0 || o.fire(w.Time)
}

// ProcessingTime implements operators.Operator.
func (o *sessions) ProcessingTime(now flow.Time) bool {
	if o.spec.Rowtime >= 0 {
		return true
	}
	done := o.fire(now)
	o.wake()
	return done
}

// Finish implements operators.Operator.
func (o *sessions) Finish() bool { return true }

// Snapshot implements operators.Operator.
func (o *sessions) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	return o.table.snapshot(s, o.ctx, &o.out)
}

// Close implements operators.Operator.
func (o *sessions) Close() error { return nil }
