package exec

import (
	"slices"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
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
	if s.Zone == nil || s.Zone == time.UTC {
		return ms
	}
	return ms + offsetAt(ms, s.Zone)
}

// offsetAt is by how many milliseconds the clocks of a zone are ahead of UTC at a time.
func offsetAt(ms int64, zone *time.Location) int64 {
	_, seconds := time.UnixMilli(ms).In(zone).Zone()
	return int64(seconds) * 1000
}

// last is the last time of a window that ends at end by the clocks of the zone.
func (s *WindowSpec) last(end int64) flow.Time { return flow.Time(EpochOf(end, s.Zone) - 1) }

// floor is the start of the step, of a length, that has a time.
func (s *WindowSpec) floor(ms, step int64) int64 { return s.Offset + FloorDiv(ms-s.Offset, step)*step }

// EpochOf is the time in milliseconds at which a window ends that ends at local by the clocks of a zone; nil is UTC. Of a time that the
// clocks show twice it is the later one. A time that they leave out is moved on by the length of the gap.
func EpochOf(local int64, zone *time.Location) int64 {
	if zone == nil || zone == time.UTC {
		return local
	}
	after := offsetAt(local+millisPerDay, zone)
	if offsetAt(local-1-after, zone) == after {
		return local - after
	}
	return local - offsetAt(local-millisPerDay, zone)
}

// epochTime is a value of a time column, of which unit are a millisecond, as the time of watermarks. toEpoch may be nil.
func epochTime(v, unit int64, toEpoch func(ms int64) int64) flow.Time {
	if toEpoch != nil {
		return flow.Time(toEpoch(millis(v, unit)))
	}
	return flow.Time(millis(v, unit))
}

// each calls f with the windows of a time, which begin at start and end before end, the first first.
func (s *WindowSpec) each(ms int64, f func(start, end int64)) {
	switch s.Kind {
	case Tumble:
		start := s.floor(ms, s.Size)
		f(start, start+s.Size)
	case Hop:
		last := s.floor(ms, s.Step)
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
		start := s.floor(ms, s.Size)
		for end := start + s.Step; end <= start+s.Size; end += s.Step {
			if end > ms {
				f(start, end)
			}
		}
	}
}

// stepWindows are the windows of the local times from from up to until, as values of their columns.
type stepWindows struct {
	from, until         int64
	starts, ends, times []int64
}

// at returns the windows of a time. All times of a step have the same ones if the size is a multiple of the step.
func (w *stepWindows) at(s *WindowSpec, ms int64) *stepWindows {
	if w.from <= ms && ms < w.until {
		return w
	}
	w.starts, w.ends, w.times = w.starts[:0], w.ends[:0], w.times[:0]
	s.each(ms, func(start, end int64) {
		w.starts, w.ends, w.times = append(w.starts, start*1000), append(w.ends, end*1000), append(w.times, int64(s.last(end))*1000)
	})
	if s.Kind != Tumble && s.Size%s.Step == 0 {
		w.from = s.floor(ms, s.Step)
		w.until = w.from + s.Step
	}
	return w
}

// window is the operator of windows that do not depend on other rows.
type window struct {
	operators.Stateless
	spec WindowSpec
	in   operators.Input[column.Batch]
	out  Out
	unit int64 // of Rowtime
	step stepWindows

	// Of the current batch.
	starts, ends, times []int64
	rows                []int32 // of the input, one for each row of the result
	filled              int     // so many places of starts, ends and times have the same window
	copies, result      column.Batch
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
	next := o.out.Next()
	if o.spec.Rowtime >= 0 {
		o.unit = MillisUnit(o.spec.Types[o.spec.Rowtime])
	}
	o.in.Record = func(b *column.Batch, t flow.Time) {
		if len(rowsOf(b)) == 0 {
			return
		}
		rowtime, now := &column.Column{}, int64(0)
		if o.spec.Rowtime >= 0 {
			rowtime = &b.Columns[o.spec.Rowtime]
		} else {
			now = int64(ctx.Clock.Now())
		}
		if o.spec.Kind == Tumble && rowtime.Nulls == nil {
			o.tumble(b, rowtime, now)
			next(o.widened(b), t)
			return
		}
		for rows := rowsOf(b); len(rows) > 0; {
			rows = o.repeat(b, rows, rowtime, now)
			next(o.widened(&o.copies), t)
		}
	}
	return nil
}

// widened is a batch with the columns of the windows behind its own.
func (o *window) widened(b *column.Batch) *column.Batch {
	columns := append(o.result.Columns[:0], b.Columns...)
	o.result = *b
	o.result.Columns = append(columns, column.Column{Ints: o.starts}, column.Column{Ints: o.ends}, column.Column{Ints: o.times})
	return &o.result
}

// tumble finds the one window of each row. The rows stay where they are. ms is the time of all rows if windows go by the clock.
func (o *window) tumble(b *column.Batch, rowtime *column.Column, ms int64) {
	o.starts, o.ends, o.times = sized(o.starts, b.N), sized(o.ends, b.N), sized(o.times, b.N)
	if o.oneWindow(b, rowtime, ms) {
		return
	}
	o.filled = 0
	starts, ends, times := o.starts, o.ends, o.times
	var start, end, last int64 // of the row before
	for _, r := range rowsOf(b) {
		if o.unit != 0 {
			ms = millis(rowtime.Ints[r], o.unit)
		}
		if local := o.spec.local(ms); local < start || local >= end {
			o.spec.each(local, func(from, to int64) { start, end, last = from, to, int64(o.spec.last(to)) })
		}
		starts[r], ends[r], times[r] = start*1000, end*1000, last*1000
	}
}

// oneWindow is tumble for the usual batch, whose rows are all in one window. It returns false for another.
func (o *window) oneWindow(b *column.Batch, rowtime *column.Column, ms int64) bool {
	rows, size := rowsOf(b), o.spec.Size
	if o.unit != 0 {
		ms = millis(rowtime.Ints[rows[0]], o.unit)
	}
	start := o.spec.floor(o.spec.local(ms), size)
	if o.unit != 0 && (o.spec.Zone != nil && o.spec.Zone != time.UTC || !within(rowtime.Ints, rows, start*o.unit, size*o.unit)) {
		return false
	}
	if o.filled < b.N || o.starts[0] != start*1000 {
		last := int64(o.spec.last(start + size))
		for i := range b.N {
			o.starts[i], o.ends[i], o.times[i] = start*1000, (start+size)*1000, last*1000
		}
		o.filled = b.N
	}
	return true
}

// repeat copies rows once for each of their windows, until a batch is full. It returns the rows that are left.
func (o *window) repeat(b *column.Batch, rows []int32, rowtime *column.Column, ms int64) []int32 {
	o.starts, o.ends, o.times, o.rows = o.starts[:0], o.ends[:0], o.times[:0], o.rows[:0]
	o.filled = 0
	for ; len(rows) > 0 && len(o.rows) < column.BatchRows; rows = rows[1:] {
		if rowtime.Null(int(rows[0])) {
			continue
		}
		if o.unit != 0 {
			ms = millis(rowtime.Ints[rows[0]], o.unit)
		}
		w := o.step.at(&o.spec, o.spec.local(ms))
		o.starts, o.ends, o.times = append(o.starts, w.starts...), append(o.ends, w.ends...), append(o.times, w.times...)
		for range w.starts {
			o.rows = append(o.rows, rows[0])
		}
	}
	copyRows(&o.copies, b, o.out.Form, o.rows)
	return rows
}
