package window

import (
	"slices"
	"time"
	"unsafe"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/internal/groupstate"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/state"
)

// maxMergedKeys bounds the keys of keyed state that are merged with the buffer in memory. With more, all panes go to keyed state.
const maxMergedKeys = 1 << 17

// bufferedHop is panes of HOP in event time, with a write buffer for the latest steps: see windowbuffer.go. A step is due with its first window.
type bufferedHop struct {
	*paneAggregate
	buffer groupstate.WindowBuffer
	merged groupstate.BufferedWindow // the window that is being emitted
	closed flow.Time                 // windows are emitted in full up to this time
	keys   []int                     // the columns of the key, and that of the step
	hashes []uint64
}

// fitsBuffer reports whether windows can use hop. Their steps must be of equal length, and so few that several windows fit the buffer.
func fitsBuffer(s *opspec.WindowSpec) bool {
	return s.Kind == opspec.Hop && s.Rowtime >= 0 && (s.Zone == nil || s.Zone == time.UTC) && s.Size/s.Step <= groupstate.MaxBufferedWindows/2
}

// Open implements operators.Operator.
func (o *bufferedHop) Open(ctx *operators.Context) error {
	err := o.paneAggregate.Open(ctx)
	o.closed, o.keys = o.fired, append(slices.Clone(o.spec.Keys), o.window.Rowtime)
	o.buffer = groupstate.NewWindowBuffer(&o.aggs, o.timers, func(micros int64) flow.Time { return o.dueAt(flow.Time(micros / 1000)) })
	if o.aggs.Words > 0 {
		o.in.Record = o.batch
	}
	return err
}

// dueAt is the last time of the step that has a time.
func (o *bufferedHop) dueAt(t flow.Time) flow.Time {
	return o.window.LastTime(o.window.Floor(int64(t), o.window.Step) + o.window.Step)
}

// overlap is the time from the first window of a step to its last.
func (o *bufferedHop) overlap() flow.Time { return flow.Time(o.window.Size - o.window.Step) }

func (o *bufferedHop) batch(b *column.Batch, _ flow.Time) {
	times := b.Columns[o.window.Rowtime].Ints
	older, newer := o.buffer.Split(o.ctx, times, rowdata.RowsOf(b), o.fired.Add(-o.overlap()))
	if len(older) > 0 {
		o.take(b, older)
	}
	if len(newer) > 0 {
		o.batchKeys.Number(o.out.Form[:len(o.keys)], b, o.keys, newer)
		o.batchKeys.Pack(o.key, b, o.spec.Keys)
		o.input = b
		o.aggs.SetInput(b)
		o.addTo(o.buffer.Find(&o.batchKeys, times), newer)
	}
	if o.buffer.Full(o.ctx) || o.timers.Len() > maxMergedKeys || o.ctx.State().NeedsTrim(o.timers.Len()) {
		o.store()
	}
}

// store moves all panes of the buffer to keyed state.
func (o *bufferedHop) store() {
	o.merged = groupstate.BufferedWindow{}
	o.buffer.Drain(func(due flow.Time, key string) unsafe.Pointer {
		v, _ := o.table.GetOrCreate(key)
		return o.step(key, v, int64(due)).accs
	})
}

// next is when the next window is due that has a step of the buffer; flow.MaxTime for none.
func (o *bufferedHop) next() flow.Time {
	if len(o.buffer.Windows) == 0 {
		return flow.MaxTime
	}
	return o.dueAt(max(o.buffer.Windows[0].Due, o.closed+1))
}

// Watermark implements operators.Operator.
func (o *bufferedHop) Watermark(mark flow.Watermark) bool {
	for len(o.buffer.Windows) > 0 && o.next() <= mark.Time {
		due := o.next()
		if !o.fire(due-1) || !o.mergeStored(due) {
			return false
		}
		o.emitMerged(due)
		o.closed = due
		if o.buffer.Windows[0].Due+o.overlap() <= due {
			o.buffer.DropFirst()
		}
		if o.ctx.Task.Full() {
			return false
		}
	}
	o.closed = max(o.closed, mark.Time)
	return o.fire(mark.Time)
}

// mergeStored puts what keyed state has of a window into merged. It returns false when it pauses.
func (o *bufferedHop) mergeStored(due flow.Time) bool {
	o.divert = func(key string, memo unsafe.Pointer) { o.merge(key, flow.HashString(key), memo) }
	defer func() { o.divert = nil }()
	return o.fire(due)
}

func (o *bufferedHop) merge(key string, hash uint64, memo unsafe.Pointer) {
	o.aggs.Merge(o.buffer.Memo(&o.merged, o.merged.Group(key, hash, o.buffer.Words)), memo)
}

// emitMerged adds the steps of the buffer to merged, and emits the window.
func (o *bufferedHop) emitMerged(due flow.Time) {
	const keysAtOnce = 256 // whose slots are fetched side by side
	for _, w := range o.buffer.Windows {
		for from := 0; from < len(w.Ends) && w.Due <= due; from += keysAtOnce {
			o.hashes = rowdata.Resize(o.hashes, min(keysAtOnce, len(w.Ends)-from))
			for i := range o.hashes {
				o.hashes[i] = flow.HashString(w.Key(from + i))
			}
			o.merged.Fetch(o.hashes)
			for i, hash := range o.hashes {
				o.merge(w.Key(from+i), hash, o.buffer.Memo(w, from+i))
			}
		}
	}
	end := int64(due) + 1
	for i := range o.merged.Ends {
		o.writer.Add(o.merged.Key(i), o.buffer.Memo(&o.merged, i), o.startOf(end)*1000, end*1000, int64(due)*1000)
	}
	o.writer.Flush()
	o.merged.Clear()
}

// Waits implements operators.Waiter.
func (o *bufferedHop) Waits() (operators.Waits, bool) { return o.buffer.Waits(o.next()), true }

// Snapshot implements operators.Operator.
func (o *bufferedHop) Snapshot(s *state.Snapshot, b flow.Barrier) error {
	o.store()
	return o.paneAggregate.Snapshot(s, b)
}

// Trace implements operators.Traceable. A trace shows keyed state, so all groups go there, and the traced row follows them.
func (o *bufferedHop) Trace(t *operators.Tracer, input int, v any, at flow.Time) {
	o.store()
	o.buffer.Traced = true
	o.paneAggregate.Trace(t, input, v, at)
}
