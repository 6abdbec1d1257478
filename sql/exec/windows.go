package exec

import (
	"slices"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/timeservice"
)

// WindowKind is the kind of a window table function.
type WindowKind uint8

// The kinds of windows.
const (
	Tumble WindowKind = iota
	Hop
	Cumulate
	Session
)

func (k WindowKind) String() string {
	return [...]string{"TUMBLE", "HOP", "CUMULATE", "SESSION"}[k]
}

// WindowSpec describes a window table function: rows get the columns window_start, window_end and window_time. Times are in
// milliseconds.
type WindowSpec struct {
	Kind  WindowKind
	Types []types.Type
	// Rowtime is the column of the time that windows go by; -1 is for processing time.
	Rowtime int
	// Size is that of a window, or the gap of sessions. Step is the slide of HOP and the step of CUMULATE.
	Size, Step, Offset int64
	// Partition are the columns whose values have sessions of their own.
	Partition []int
	// Zone is where windows begin and end, for a TIMESTAMP_LTZ and for processing time; nil for a TIMESTAMP.
	Zone *time.Location
}

// Columns are the types of the three columns that a window adds.
func (s *WindowSpec) Columns() []types.Type {
	t := types.Type{Kind: types.Timestamp, Precision: 3, NotNull: true}
	of := t
	if s.Zone != nil {
		of.Kind = types.TimestampLtz
	}
	return []types.Type{t, t, of}
}

// local is the time on the clocks of the zone, as if it were UTC.
func (s *WindowSpec) local(ms int64) int64 {
	if s.Zone == nil {
		return ms
	}
	_, offset := time.UnixMilli(ms).In(s.Zone).Zone()
	return ms + int64(offset)*1000
}

// epoch is the reverse of local.
func (s *WindowSpec) epoch(local int64) int64 { return EpochOf(local, s.Zone) }

// EpochOf is the time in milliseconds at which clocks in a zone show local; nil is UTC. A time that they leave out is that behind the
// gap.
func EpochOf(local int64, zone *time.Location) int64 {
	if zone == nil {
		return local
	}
	t := time.UnixMilli(local).UTC()
	return time.Date(t.Year(), t.Month(), t.Day(), t.Hour(), t.Minute(), t.Second(), t.Nanosecond(), zone).UnixMilli()
}

// each calls f with the windows of a time, which begin at start and end before end, the first first.
func (s *WindowSpec) each(ms int64, f func(start, end int64)) {
	floor := func(step int64) int64 { return s.Offset + FloorDiv(ms-s.Offset, step)*step }
	switch s.Kind {
	case Tumble:
		start := floor(s.Size)
		f(start, start+s.Size)
	case Hop:
		last := floor(s.Step)
		start := last
		for start-s.Step > ms-s.Size {
			start -= s.Step
		}
		for ; start <= last; start += s.Step {
			if start+s.Size > ms {
				f(start, start+s.Size)
			}
		}
	case Cumulate:
		start := floor(s.Size)
		for end := start + s.Step; end <= start+s.Size; end += s.Step {
			if end > ms {
				f(start, end)
			}
		}
	}
}

// window is the operator of windows that do not depend on other rows.
type window struct {
	operators.Stateless
	spec WindowSpec
	in   operators.Input[column.Batch]
	out  Out
}

// NewWindow returns an operator as spec says.
func NewWindow(spec WindowSpec) operators.Operator {
	out := Out{Form: FormOf(append(slices.Clone(spec.Types), spec.Columns()...)...)}
	if spec.Kind == Session {
		return &sessions{spec: spec, out: out}
	}
	return &window{spec: spec, out: out}
}

// Ports implements operators.Operator.
func (o *window) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, []operators.OutputPort{&o.out}
}

// Open implements operators.Operator.
func (o *window) Open(ctx *operators.Context) error {
	next, n := o.out.Next(), len(o.spec.Types)
	unit := int64(0)
	if o.spec.Rowtime >= 0 {
		unit = MillisUnit(o.spec.Types[o.spec.Rowtime])
	}
	wide := &column.Batch{Columns: make([]column.Column, n+3)}
	var rows []int32
	o.in.Record = func(b *column.Batch, t flow.Time) {
		starts, ends, times := &wide.Columns[n], &wide.Columns[n+1], &wide.Columns[n+2]
		now := int64(0)
		if unit == 0 {
			now = int64(ctx.Clock.Now())
		}
		starts.Ints, ends.Ints, times.Ints, rows = starts.Ints[:0], ends.Ints[:0], times.Ints[:0], rows[:0]
		for _, i := range rowsOf(b) {
			ms := now
			if unit != 0 {
				c := &b.Columns[o.spec.Rowtime]
				if c.Nulls != nil && c.Null(int(i)) {
					continue
				}
				ms = FloorDiv(c.Ints[i], unit)
			}
			o.spec.each(o.spec.local(ms), func(start, end int64) {
				starts.Ints, ends.Ints = append(starts.Ints, start*1000), append(ends.Ints, end*1000)
				times.Ints = append(times.Ints, (o.spec.epoch(end)-1)*1000)
				rows = append(rows, i)
			})
		}
		for k := range b.Columns {
			gather(&wide.Columns[k], &b.Columns[k], o.out.Form[k], rows)
		}
		if wide.N, wide.Ops = len(rows), nil; b.Ops != nil {
			wide.Ops = make([]operators.Op, len(rows))
			for k, i := range rows {
				wide.Ops[k] = b.Ops[i]
			}
		}
		next(wide, t)
		for k := range b.Columns {
			wide.Columns[k] = column.Column{}
		}
	}
	return nil
}

// sessions keeps rows until their session has ended.
type sessions struct {
	spec  WindowSpec
	in    operators.Input[column.Batch]
	out   Out
	ctx   *operators.Context
	rows  Form
	key   Form
	all   []int
	unit  int64
	table *table[[]session]
	emit  *Builder
	dues  *timeservice.Timers[string, struct{}]
	wm    flow.Time
}

// session is rows with no gap between them, from the first's time to the gap behind the last's.
type session struct {
	start, end int64
	rows       []string
}

var sessionCoding = coding[[]session]{
	append: func(buf []byte, v *[]session) []byte {
		buf = appendInt(buf, int64(len(*v)))
		for _, s := range *v {
			buf = appendInt(appendInt(appendInt(buf, s.start), s.end), int64(len(s.rows)))
			for _, r := range s.rows {
				buf = appendText(buf, r)
			}
		}
		return buf
	},
	read: func(d *decoder, v *[]session) {
		*v = nil
		for range d.count() {
			s := session{start: d.int(), end: d.int()}
			for range d.count() {
				s.rows = append(s.rows, d.text())
			}
			*v = append(*v, s)
		}
	},
}

// Ports implements operators.Operator.
func (o *sessions) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, []operators.OutputPort{&o.out}
}

// Open implements operators.Operator.
func (o *sessions) Open(ctx *operators.Context) (err error) {
	o.ctx, o.wm = ctx, ctx.RestoredWatermark
	o.rows, o.all = FormOf(o.spec.Types...), upTo(len(o.spec.Types))
	o.key = pick(o.rows, o.spec.Partition)
	if o.spec.Rowtime >= 0 {
		o.unit = MillisUnit(o.spec.Types[o.spec.Rowtime])
	}
	next := o.out.Next()
	o.emit = NewBuilder(append(slices.Clone(o.spec.Types), o.spec.Columns()...), func(b *column.Batch) { next(b, flow.MinTime) })
	c := sessionCoding
	c.name = "session1:" + o.rows.fingerprint()
	if o.table, err = openTable(ctx, "sessions", c); err != nil {
		return err
	}
	o.dues = operators.NewKeyTimers(ctx, "timers", textKey)
	o.table.each(func(key string, v *[]session) {
		for _, s := range *v {
			o.due(key, s.end)
		}
	})
	o.in.Record = o.batch
	return nil
}

// due has a session's end looked at when the watermark, or the clock, has come to it.
func (o *sessions) due(key string, end int64) {
	t := flow.Time(o.spec.epoch(end) - 1)
	o.dues.Register(t, flow.HashString(key), key, struct{}{})
	if o.spec.Rowtime < 0 {
		o.ctx.Task.WakeAt(t)
	}
}

func (o *sessions) batch(b *column.Batch, _ flow.Time) {
	now := int64(o.ctx.Clock.Now())
	var buf []byte
	for _, i := range rowsOf(b) {
		ms := now
		if o.spec.Rowtime >= 0 {
			c := &b.Columns[o.spec.Rowtime]
			if c.Nulls != nil && c.Null(int(i)) {
				continue
			}
			ms = FloorDiv(c.Ints[i], o.unit)
		}
		ms = o.spec.local(ms)
		buf = o.key.Append(buf[:0], b, o.spec.Partition, int(i))
		key := string(buf)
		buf = o.rows.Append(buf[:0], b, o.all, int(i))
		row := string(buf)
		v, _ := o.table.at(key)
		if b.Ops != nil && b.Ops[i].Retracts() {
			o.remove(*v, ms, row)
			continue
		}
		s := session{start: ms, end: ms + o.spec.Size, rows: []string{row}}
		from := 0
		for from < len(*v) && (*v)[from].end < s.start {
			from++
		}
		to := from
		for ; to < len(*v) && (*v)[to].start <= s.end; to++ { // those that touch become one
			t := (*v)[to]
			s.start, s.end = min(s.start, t.start), max(s.end, t.end)
			s.rows = append(t.rows, s.rows...)
		}
		if flow.Time(o.spec.epoch(s.end)-1) <= o.wm && o.spec.Rowtime >= 0 {
			o.ctx.Counters.LateDropped.Add(1)
			if len(*v) == 0 {
				o.table.drop(key)
			}
			continue
		}
		*v = slices.Replace(*v, from, to, s)
		o.due(key, s.end)
	}
}

// remove takes a row out of its session, which goes on as it is.
func (o *sessions) remove(all []session, ms int64, row string) {
	for k := range all {
		if s := &all[k]; s.start <= ms && ms < s.end {
			if at := slices.Index(s.rows, row); at >= 0 {
				s.rows = slices.Delete(s.rows, at, at+1)
			}
			return
		}
	}
}

// fire emits the sessions that have ended by now.
func (o *sessions) fire(now flow.Time) bool {
	n := len(o.rows)
	for k := 0; ; k++ {
		t, ok := o.dues.PopDue(now)
		if !ok {
			break
		}
		v, _ := o.table.at(t.Key)
		kept := (*v)[:0]
		for _, s := range *v {
			end := o.spec.epoch(s.end)
			if flow.Time(end-1) > now {
				kept = append(kept, s)
				continue
			}
			for _, row := range s.rows {
				o.emit.part(0, o.rows, row)
				o.emit.integer(n, s.start*1000)
				o.emit.integer(n+1, s.end*1000)
				o.emit.integer(n+2, (end-1)*1000)
				o.emit.end(operators.Insert)
			}
		}
		clear((*v)[len(kept):])
		if *v = kept; len(kept) == 0 {
			o.table.drop(t.Key)
		}
		if pause(o.ctx, k) {
			o.emit.Flush()
			return false
		}
	}
	o.emit.Flush()
	return true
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
	if next, ok := o.dues.Next(); ok {
		o.ctx.Task.WakeAt(next)
	}
	return done
}

// Finish implements operators.Operator.
func (o *sessions) Finish() bool { return true }

// Snapshot implements operators.Operator.
func (o *sessions) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	o.table.snapshot(s, o.ctx)
	return nil
}

// Close implements operators.Operator.
func (o *sessions) Close() error { return nil }
