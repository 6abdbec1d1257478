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

// openSessions is the state of one key.
type openSessions struct {
	all []session // sorted by time
	due flow.Time // the time of the key's timer, if it has a session; at most the end of the first one

	// These are derived from all, and are not stored.
	bytes int   // of the rows in memory
	rows  int32 // their number
	paged bool  // some session is paged, or was since the key was read
}

// count adds n times a row to the size of the rows in memory.
func (v *openSessions) count(l *rowstore.Layout, row rowstore.Row, n int) {
	v.bytes += n * l.Bytes(row)
	v.rows += int32(n)
}

func (v *openSessions) countAll(l *rowstore.Layout, rows *rowstore.List, n int) {
	for i := range rows.Len() {
		v.count(l, l.Row(rows, i), n)
	}
}

// session holds rows that are at most one gap apart. It extends from the time of the first row to one gap after the
// last.
type session struct {
	start, end int64        // in local time
	rows       rowstore.Bag // a multiset, which gets an index for retractions when it is large
	paged      *pagedRows   // nil unless earlier rows are in a tree
}

func (v *openSessions) empty() bool { return len(v.all) == 0 }

// sessionAssigner is the window table function SESSION. It stores rows until their session has ended, and then emits
// them with the window columns.
type sessionAssigner struct {
	spec   opspec.WindowSpec
	in     operators.Input[column.Batch]
	out    exec.Out
	ctx    *operators.Context
	layout *rowstore.Layout // how rows are stored, and the operations on them
	key    rowdata.Form
	unit   int64 // units of the Rowtime column per millisecond
	table  *opstate.Table[openSessions]
	pages  rowPages
	emit   *rowstore.Output
	timers *opstate.Timers
	wm     flow.Time // the current watermark

	// Scratch memory for the current batch.
	batchKeys rowdata.BatchKeys
	input     rowstore.List
}

// codec encodes a key as the time of its timer, and the bounds and rows of each session. If some session is paged, pagedMarker precedes
// the sessions, and each ends with the description of its ranges.
func (o *sessionAssigner) codec() opstate.Codec[openSessions] {
	return opstate.Codec[openSessions]{
		Name: "session2:" + o.layout.Form.Fingerprint(),
		Encode: func(buf []byte, v *openSessions) []byte {
			buf = rowdata.AppendInt(buf, int64(v.due))
			paged := v.paged && lastRangeNumber(v) > 0
			if paged {
				buf = rowdata.AppendInt(buf, pagedMarker)
			}
			buf = rowdata.AppendInt(buf, int64(len(v.all)))
			for i := range v.all {
				s := &v.all[i]
				buf = o.layout.Append(rowdata.AppendInt(rowdata.AppendInt(buf, s.start), s.end), o.layout.LiveRows(&s.rows))
				if paged {
					buf = appendPagedRows(buf, s.paged)
				}
			}
			return buf
		},
		Decode: func(d *rowdata.Decoder, v *openSessions) {
			*v = openSessions{due: flow.Time(d.Int()), paged: readMarker(d, pagedMarker)}
			for range d.Count() {
				s := session{start: d.Int(), end: d.Int(), rows: rowstore.Bag{List: o.layout.Read(d)}}
				if v.paged {
					s.paged = readPagedRows(d)
				}
				v.countAll(o.layout, &s.rows.List, 1)
				v.all = append(v.all, s)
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
	o.ctx = ctx
	o.wm = ctx.RestoredWatermark
	const extraWords = 0 // a stored row has nothing but its columns
	o.layout = rowstore.NewLayout(rowdata.FormOf(o.spec.Types...), extraWords)
	o.key = rowdata.Project(o.layout.Form, o.spec.Partition)
	if !o.inProcessingTime() {
		o.unit = rowdata.MillisUnit(o.spec.Types[o.spec.Rowtime])
	}
	o.emit = rowstore.NewOutput(o.out.Form, o.out.Emitter())
	o.timers = opstate.NewTimers(ctx)
	if o.table, err = opstate.OpenTable(ctx, "sessions", o.codec()); err != nil {
		return err
	}
	if err := o.pages.open(ctx, o.layout); err != nil {
		return err
	}
	o.timers.OneTimePerCall = true // a firing timer sets the next, which may be due before others that wait
	err = o.table.RestoreTimers(ctx, nil, func(key string, v *openSessions) { o.timers.Add(v.due, key) }, o.timers)
	if err != nil {
		return err
	}
	o.scheduleWakeUp()
	o.in.Record = o.processBatch
	return nil
}

// inProcessingTime reports whether rows get the time of their arrival. Otherwise spec.Rowtime is their time column.
func (o *sessionAssigner) inProcessingTime() bool { return o.spec.Rowtime < 0 }

// scheduleWakeUp requests a call of ProcessingTime for the next processing-time session.
func (o *sessionAssigner) scheduleWakeUp() {
	if o.spec.EndsByClock() {
		o.timers.ScheduleWakeUp(o.ctx)
	}
}

func (o *sessionAssigner) processBatch(b *column.Batch, _ flow.Time) {
	rows := rowdata.RowsOf(b)
	ms := o.spec.ArrivalTime(o.ctx.Clock.Now(), o.wm)
	o.batchKeys.Find(o.key, b, o.spec.Partition, rows)
	o.layout.Load(&o.input, b, rows)
	values := o.table.GetOrCreateAll(o.batchKeys.Keys, o.batchKeys.Hashes)
	for i, k := range o.batchKeys.KeyOfRow {
		row := o.layout.Row(&o.input, i)
		at := o.spec.Rowtime
		if at >= 0 {
			if o.layout.IsNull(row, at) {
				continue
			}
			ms = rowdata.ToMillis(o.layout.Int(row, at), o.unit)
		}
		if b.Op(int(rows[i])).Retracts() {
			o.remove(k, values[k], o.spec.LocalTime(ms), row)
		} else {
			o.add(k, values[k], o.spec.LocalTime(ms), row)
		}
	}
	for k, v := range values {
		o.pages.review(o.batchKeys.Keys[k], v, int(o.batchKeys.Counts[k]))
	}
	o.table.RemoveEmpty((*openSessions).empty)
	o.scheduleWakeUp()
}

// add stores a row of key k of the batch, whose local time is start, and merges the sessions that it connects.
func (o *sessionAssigner) add(k int32, v *openSessions, start int64, row rowstore.Row) {
	gap := o.spec.Size
	end := start + gap
	first, to := 0, len(v.all)
	if v.paged && to > 0 && v.all[0].isEnding() {
		first = 1
	}
	// Find the sessions v.all[from:to] that touch [start, end].
	for to > first && v.all[to-1].start > end {
		to--
	}
	from := to
	for from > first && v.all[from-1].end >= start {
		from--
	}
	if from == to { // the row starts a new session
		due := o.spec.LastTime(end)
		if due <= o.wm && !o.inProcessingTime() {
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
	for ; to > from+1; to-- { // merge the following sessions into s
		if later := &v.all[from+1]; later.paged != nil {
			o.pages.join(o.batchKeys.Keys[k], v, s, later)
		} else {
			// AddAll appends to the plain list and would leave an index stale, so the bag is first rebuilt without one.
			s.rows = rowstore.Bag{List: *o.layout.LiveRows(&s.rows)}
			o.layout.AddAll(&s.rows.List, o.layout.LiveRows(&later.rows))
		}
		v.all = slices.Delete(v.all, from+1, from+2)
	}
	o.layout.Put(&s.rows, row)
	v.count(o.layout, row, 1)
}

// remove retracts a row of key k of the batch from its session. The session is not shortened or divided.
func (o *sessionAssigner) remove(k int32, v *openSessions, ms int64, row rowstore.Row) {
	at := slices.IndexFunc(v.all, func(s session) bool { return s.start <= ms && ms < s.end && !s.isEnding() })
	if at < 0 {
		return
	}
	s := &v.all[at]
	before := s.rows.Len()
	o.layout.Retract(&s.rows, row)
	if s.rows.Len() < before {
		v.count(o.layout, row, -1)
	} else if s.paged != nil {
		o.pages.retract(o.batchKeys.Keys[k], s.paged, row)
	}
}

// fireTimers emits the sessions that have ended by now. It returns false if it paused and must be called again.
func (o *sessionAssigner) fireTimers(now flow.Time) bool {
	done := o.table.FireTimers(o.ctx, o.timers, now, (*openSessions).empty, func(t flow.Time, key string, v *openSessions) {
		if v.due != t { // the timer was superseded
			return
		}
		if s := &v.all[0]; s.isEnding() || o.spec.LastTime(s.end) <= t { // otherwise the session has grown since the timer was set
			if s.paged != nil && !o.emitPaged(key, s) {
				o.timers.Add(t, key)
				return
			}
			rows := o.layout.LiveRows(&s.rows)
			o.emitRows(s, rows)
			if len(v.all) > 1 { // otherwise the key is removed
				v.countAll(o.layout, rows, -1)
			}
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

// emitPaged emits rows from the tree of a session, and reports whether none is left. It emits only some, so that the operator can pause,
// unless it goes by its own clock: then no watermark tells the operators downstream to wait for the rest.
func (o *sessionAssigner) emitPaged(key string, s *session) bool {
	for {
		done := o.pages.drain(key, s.paged, func(rows *rowstore.List) { o.emitRows(s, rows) })
		if done || !o.spec.EndsByClock() {
			return done
		}
	}
}

// emitRows emits rows of a session, each followed by window_start, window_end and window_time.
func (o *sessionAssigner) emitRows(s *session, rows *rowstore.List) {
	n, last := len(o.spec.Types), int64(o.spec.LastTime(s.end))
	for i := range rows.Len() {
		o.emit.Put(0, o.layout, o.layout.Row(rows, i))
		o.emit.PutInt(n, s.start*microsPerMilli)
		o.emit.PutInt(n+1, s.end*microsPerMilli)
		o.emit.PutInt(n+2, last*microsPerMilli)
		o.emit.EndRow(operators.Insert)
	}
}

// Watermark implements operators.Operator.
func (o *sessionAssigner) Watermark(w flow.Watermark) bool {
	o.wm = max(o.wm, w.Time)
	return o.spec.EndsByClock() || o.fireTimers(w.Time)
}

// ProcessingTime implements operators.Operator.
func (o *sessionAssigner) ProcessingTime(now flow.Time) bool {
	if !o.spec.EndsByClock() {
		return true
	}
	done := o.fireTimers(now)
	o.scheduleWakeUp()
	return done
}

// Finish implements operators.Operator.
func (o *sessionAssigner) Finish() bool { return true }

// Snapshot implements operators.Operator.
func (o *sessionAssigner) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	o.pages.sets.Checkpoint()
	return o.table.AddToSnapshot(s, o.ctx, &o.out)
}

// Close implements operators.Operator.
func (o *sessionAssigner) Close() error { return nil }
