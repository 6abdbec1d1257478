package window

import (
	"slices"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// microsPerMilli converts between window bounds, in milliseconds, and timestamp columns, in microseconds.
const microsPerMilli = 1000

// stepWindows caches the windows of the local times in [from, until). The slices have the values of the columns
// window_start, window_end and window_time, in microseconds.
type stepWindows struct {
	from, until         int64
	starts, ends, times []int64
}

// at sets w to the windows that contain the local time ms, and returns w. If the size is a multiple of the step, all
// times of a step have the same windows, so they are computed once.
func (w *stepWindows) at(s *opspec.WindowSpec, ms int64) *stepWindows {
	if w.from <= ms && ms < w.until {
		return w
	}
	w.starts, w.ends, w.times = w.starts[:0], w.ends[:0], w.times[:0]
	s.EachWindow(ms, func(start, end int64) {
		w.starts = append(w.starts, start*microsPerMilli)
		w.ends = append(w.ends, end*microsPerMilli)
		w.times = append(w.times, int64(s.LastTime(end))*microsPerMilli)
	})
	if s.Kind != opspec.Tumble && s.Size%s.Step == 0 {
		w.from = s.Floor(ms, s.Step)
		w.until = w.from + s.Step
	}
	return w
}

// assigner adds the window columns for TUMBLE, HOP and CUMULATE. It needs no state.
type assigner struct {
	operators.Stateless
	spec opspec.WindowSpec
	in   operators.Input[column.Batch]
	out  exec.Out
	unit int64 // units of the Rowtime column per millisecond; 0 for processing time
	step stepWindows
	wm   flow.Time // the current watermark

	// Scratch memory for the current batch.
	starts, ends, times []int64      // the three window columns
	rows                []int32      // for each row of the result, its row in the input
	filled              int          // the length of the prefix of starts, ends and times that repeats one window
	copies, result      column.Batch // the repeated input columns; the batch that is emitted
}

// New returns a window table function. Its result has the input's columns, then window_start, window_end and
// window_time.
func New(spec opspec.WindowSpec) operators.Operator {
	out := exec.Out{Form: rowdata.FormOf(append(slices.Clone(spec.Types), spec.Columns()...)...)}
	if spec.Kind == opspec.Session {
		return &sessionAssigner{spec: spec, out: out}
	}
	return &assigner{spec: spec, out: out}
}

// Ports implements operators.Operator.
func (o *assigner) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, []operators.OutputPort{&o.out}
}

// Open implements operators.Operator. It installs the handler of batches. With TUMBLE each row has one window, so the
// input batch only gains three columns. Otherwise, or if rows with a NULL time must be dropped, the rows are copied
// once for each of their windows.
func (o *assigner) Open(ctx *operators.Context) error {
	next := o.out.Next()
	o.wm = ctx.RestoredWatermark
	if o.spec.Rowtime >= 0 { // the index of the time column; -1 for processing time
		o.unit = rowdata.MillisUnit(o.spec.Types[o.spec.Rowtime])
	}
	o.in.Record = func(b *column.Batch, t flow.Time) {
		if len(rowdata.RowsOf(b)) == 0 {
			return
		}
		rowtime, now := &column.Column{}, int64(0)
		if o.spec.Rowtime >= 0 {
			rowtime = &b.Columns[o.spec.Rowtime]
		} else {
			now = o.spec.ArrivalTime(ctx.Clock.Now(), o.wm)
		}
		if o.spec.Kind == opspec.Tumble && rowtime.Nulls == nil {
			o.tumble(b, rowtime, now)
			next(o.withWindowColumns(b), t)
			return
		}
		for rows := rowdata.RowsOf(b); len(rows) > 0; {
			rows = o.repeat(b, rows, rowtime, now)
			next(o.withWindowColumns(&o.copies), t)
		}
	}
	return nil
}

// Watermark implements operators.Operator.
func (o *assigner) Watermark(w flow.Watermark) bool {
	o.wm = max(o.wm, w.Time)
	return true
}

// hasTimeColumn reports whether rows bring their event time. Otherwise windows are in processing time.
func (o *assigner) hasTimeColumn() bool { return o.unit != 0 }

// withWindowColumns returns b with starts, ends and times appended as columns.
func (o *assigner) withWindowColumns(b *column.Batch) *column.Batch {
	columns := append(o.result.Columns[:0], b.Columns...)
	o.result = *b
	o.result.Columns = append(columns, column.Column{Ints: o.starts}, column.Column{Ints: o.ends}, column.Column{Ints: o.times})
	return &o.result
}

// tumble computes the single window of each row, without copying rows. With processing time, ms is the time of all
// rows.
func (o *assigner) tumble(b *column.Batch, rowtime *column.Column, ms int64) {
	o.starts = rowdata.Resize(o.starts, b.N)
	o.ends = rowdata.Resize(o.ends, b.N)
	o.times = rowdata.Resize(o.times, b.N)
	if o.tumbleUniform(b, rowtime, ms) {
		return
	}
	o.filled = 0
	starts, ends, times := o.starts, o.ends, o.times
	var start, end, last int64 // the window of the previous row, and its last epoch millisecond
	for _, r := range rowdata.RowsOf(b) {
		if o.hasTimeColumn() {
			ms = rowdata.ToMillis(rowtime.Ints[r], o.unit)
		}
		local := o.spec.LocalTime(ms)
		if local < start || local >= end {
			o.spec.EachWindow(local, func(from, to int64) { start, end, last = from, to, int64(o.spec.LastTime(to)) })
		}
		starts[r], ends[r], times[r] = start*microsPerMilli, end*microsPerMilli, last*microsPerMilli
	}
}

// tumbleUniform is the fast path of tumble for the usual batch, whose rows are all in one window. It returns false for
// any other batch.
func (o *assigner) tumbleUniform(b *column.Batch, rowtime *column.Column, ms int64) bool {
	rows, size := rowdata.RowsOf(b), o.spec.Size
	if o.hasTimeColumn() {
		ms = rowdata.ToMillis(rowtime.Ints[rows[0]], o.unit)
	}
	start := o.spec.Floor(o.spec.LocalTime(ms), size)
	shifted := o.spec.Zone != nil && o.spec.Zone != time.UTC // start is in local time, and cannot be compared with the column
	if o.hasTimeColumn() && (shifted || !rowdata.AllWithin(rowtime.Ints, rows, start*o.unit, size*o.unit)) {
		return false
	}
	// The columns may still hold this window from the previous batch.
	if o.filled < b.N || o.starts[0] != start*microsPerMilli {
		last := int64(o.spec.LastTime(start + size))
		for i := range b.N {
			o.starts[i], o.ends[i], o.times[i] = start*microsPerMilli, (start+size)*microsPerMilli, last*microsPerMilli
		}
		o.filled = b.N
	}
	return true
}

// repeat copies each row once for each of its windows, until a batch is full. It returns the remaining rows. With
// processing time, ms is the time of all rows.
func (o *assigner) repeat(b *column.Batch, rows []int32, rowtime *column.Column, ms int64) []int32 {
	o.starts, o.ends, o.times, o.rows = o.starts[:0], o.ends[:0], o.times[:0], o.rows[:0]
	o.filled = 0
	for ; len(rows) > 0 && len(o.rows) < column.BatchRows; rows = rows[1:] {
		if rowtime.Null(int(rows[0])) {
			continue
		}
		if o.hasTimeColumn() {
			ms = rowdata.ToMillis(rowtime.Ints[rows[0]], o.unit)
		}
		w := o.step.at(&o.spec, o.spec.LocalTime(ms))
		o.starts = append(o.starts, w.starts...)
		o.ends = append(o.ends, w.ends...)
		o.times = append(o.times, w.times...)
		for range w.starts {
			o.rows = append(o.rows, rows[0])
		}
	}
	rowdata.CopyRows(&o.copies, b, o.out.Form, o.rows)
	return rows
}
