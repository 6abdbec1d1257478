package exec

import (
	"slices"
	"time"
	"unsafe"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/state"
)

// maxMergedKeys bounds the keys of keyed state that are merged with the buffer in memory. With more, all panes go to keyed state.
const maxMergedKeys = 1 << 17

// hop is panes of HOP in event time, with a write buffer for the latest steps: see windowbuffer.go. A step is due with its first window.
type hop struct {
	*panes
	buffer windowBuffer
	merged bufferedWindow // the window that is being emitted
	closed flow.Time      // windows are emitted in full up to this time
	keys   []int          // the columns of the key, and that of the step
	hashes []uint64
}

// buffers says whether windows are for hop. Their steps must be of equal length, and so few that several windows fit the buffer.
func (s *WindowSpec) buffers() bool {
	return s.Kind == Hop && s.Rowtime >= 0 && (s.Zone == nil || s.Zone == time.UTC) && s.Size/s.Step <= maxHeldWindows/2
}

// Open implements operators.Operator.
func (o *hop) Open(ctx *operators.Context) error {
	err := o.panes.Open(ctx)
	o.closed, o.keys = o.fired, append(slices.Clone(o.spec.Keys), o.window.Rowtime)
	o.buffer = newWindowBuffer(&o.aggs, o.dues, func(micros int64) flow.Time { return o.dueAt(flow.Time(micros / 1000)) })
	if o.aggs.words > 0 {
		o.in.Record = o.batch
	}
	return err
}

// dueAt is the last time of the step that has a time.
func (o *hop) dueAt(t flow.Time) flow.Time {
	return o.window.last(o.window.floor(int64(t), o.window.Step) + o.window.Step)
}

// overlap is the time from the first window of a step to its last.
func (o *hop) overlap() flow.Time { return flow.Time(o.window.Size - o.window.Step) }

func (o *hop) batch(b *column.Batch, _ flow.Time) {
	times := b.Columns[o.window.Rowtime].Ints
	older, newer := o.buffer.split(o.ctx, times, rowsOf(b), o.fired.Add(-o.overlap()))
	if len(older) > 0 {
		o.take(b, older)
	}
	if len(newer) > 0 {
		o.found.number(o.out.Form[:len(o.keys)], b, o.keys, newer)
		o.found.pack(o.key, b, o.spec.Keys)
		o.input = b
		o.aggs.use(b)
		o.addTo(o.buffer.find(&o.found, times), newer)
	}
	if o.buffer.full(o.ctx) || o.dues.Len() > maxMergedKeys || o.ctx.State().NeedsTrim(o.dues.Len()) {
		o.store()
	}
}

// store moves all panes of the buffer to keyed state.
func (o *hop) store() {
	o.merged = bufferedWindow{}
	o.buffer.drain(func(due flow.Time, key string) unsafe.Pointer {
		v, _ := o.table.at(key)
		return o.step(key, v, int64(due)).memo
	})
}

// next is when the next window is due that has a step of the buffer; flow.MaxTime for none.
func (o *hop) next() flow.Time {
	if len(o.buffer.windows) == 0 {
		return flow.MaxTime
	}
	return o.dueAt(max(o.buffer.windows[0].due, o.closed+1))
}

// Watermark implements operators.Operator.
func (o *hop) Watermark(mark flow.Watermark) bool {
	for len(o.buffer.windows) > 0 && o.next() <= mark.Time {
		due := o.next()
		if !o.fire(due-1) || !o.mergeStored(due) {
			return false
		}
		o.emitMerged(due)
		if o.closed = due; o.buffer.windows[0].due+o.overlap() <= due {
			o.buffer.dropFirst()
		}
		if o.ctx.Task.Full() {
			return false
		}
	}
	o.closed = max(o.closed, mark.Time)
	return o.fire(mark.Time)
}

// mergeStored puts what keyed state has of a window into merged. It returns false when it pauses.
func (o *hop) mergeStored(due flow.Time) bool {
	o.divert = func(key string, memo unsafe.Pointer) { o.merge(key, flow.HashString(key), memo) }
	defer func() { o.divert = nil }()
	return o.fire(due)
}

func (o *hop) merge(key string, hash uint64, memo unsafe.Pointer) {
	o.aggs.merge(o.buffer.memo(&o.merged, o.merged.group(key, hash, o.buffer.words)), memo)
}

// emitMerged adds the steps of the buffer to merged, and emits the window.
func (o *hop) emitMerged(due flow.Time) {
	const keysAtOnce = 256 // whose slots are fetched side by side
	for _, w := range o.buffer.windows {
		for from := 0; from < len(w.ends) && w.due <= due; from += keysAtOnce {
			o.hashes = sized(o.hashes, min(keysAtOnce, len(w.ends)-from))
			for i := range o.hashes {
				o.hashes[i] = flow.HashString(w.key(from + i))
			}
			o.merged.fetch(o.hashes)
			for i, hash := range o.hashes {
				o.merge(w.key(from+i), hash, o.buffer.memo(w, from+i))
			}
		}
	}
	end := int64(due) + 1
	for i := range o.merged.ends {
		o.finals.add(o.merged.key(i), o.buffer.memo(&o.merged, i), o.startOf(end)*1000, end*1000, int64(due)*1000)
	}
	o.finals.flush()
	o.merged.clear()
}

// Waits implements operators.Waiter.
func (o *hop) Waits() (operators.Waits, bool) { return o.buffer.waits(o.next()), true }

// Snapshot implements operators.Operator.
func (o *hop) Snapshot(s *state.Snapshot, b flow.Barrier) error {
	o.store()
	return o.panes.Snapshot(s, b)
}

// Trace implements operators.Traceable. A trace shows keyed state, so all groups go there, and the traced row follows them.
func (o *hop) Trace(t *operators.Tracer, input int, v any, at flow.Time) {
	o.store()
	o.buffer.traced = true
	o.panes.Trace(t, input, v, at)
}
