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

// maxMergedKeys bounds the keys in keyed state that are merged with the buffer in memory. Beyond it, all panes move to
// keyed state.
const maxMergedKeys = 1 << 17

// bufferedHop aggregates event-time HOP windows, and keeps the newest panes in an in-memory write buffer instead of
// keyed state. They move to keyed state only at a checkpoint, or when the buffer is full.
//
// The buffer was made for tumbling windows, so each element of buffer.Windows is here one pane, with a group for each
// key. Its Due is the pane's last millisecond, when the first window that contains it ends. The embedded paneAggregate
// has the older panes, in keyed state. To emit a window, the panes from both places are merged by key into the hash
// table merged.
type bufferedHop struct {
	*paneAggregate
	buffer groupstate.WindowBuffer
	merged groupstate.BufferedWindow // the window that is being emitted
	closed flow.Time                 // all windows up to this time are completely emitted
	keys   []int                     // the key columns, and the column with the pane's time
	hashes []uint64                  // scratch memory of emitMerged
}

// fitsBuffer reports whether bufferedHop can compute the windows. Their panes must be of equal length, and few enough
// that several windows fit into the buffer.
func fitsBuffer(s *opspec.WindowSpec) bool {
	inEventTime := s.Rowtime >= 0
	return s.Kind == opspec.Hop && inEventTime && (s.Zone == nil || s.Zone == time.UTC) &&
		s.Size/s.Step <= groupstate.MaxBufferedWindows/2
}

// Open implements operators.Operator.
func (o *bufferedHop) Open(ctx *operators.Context) error {
	err := o.paneAggregate.Open(ctx)
	o.closed = o.fired
	o.keys = append(slices.Clone(o.spec.Keys), o.window.Rowtime)
	o.buffer = groupstate.NewWindowBuffer(&o.aggs, o.timers, func(micros int64) flow.Time {
		return o.dueAt(flow.Time(micros / microsPerMilli))
	})
	if o.aggs.Words > 0 { // only accumulators without pointers can be buffered
		o.in.Record = o.processBatch
	}
	return err
}

// dueAt returns the last millisecond of the pane that contains t.
func (o *bufferedHop) dueAt(t flow.Time) flow.Time {
	return o.window.LastTime(o.window.Floor(int64(t), o.window.Step) + o.window.Step)
}

// overlap returns the time between the ends of the first and the last window that contain a pane.
func (o *bufferedHop) overlap() flow.Time { return flow.Time(o.window.Size - o.window.Step) }

// processBatch passes late rows, and those of panes in keyed state, to paneAggregate. It accumulates the others in the
// buffer.
func (o *bufferedHop) processBatch(b *column.Batch, _ flow.Time) {
	times := b.Columns[o.window.Rowtime].Ints
	lateUntil := o.fired.Add(-o.overlap()) // all windows of the panes up to this time have ended
	forState, forBuffer := o.buffer.Split(o.ctx, times, rowdata.RowsOf(b), lateUntil)
	if len(forState) > 0 {
		o.processRows(b, forState)
	}
	if len(forBuffer) > 0 {
		// Group the rows by key and time, so that each group lies in one pane, but pack only the key. The output starts with
		// the key and a timestamp too, so its form fits these columns.
		o.batchKeys.AssignNumbers(o.out.Form[:len(o.keys)], b, o.keys, forBuffer)
		o.batchKeys.Pack(o.key, b, o.spec.Keys)
		o.input = b
		o.aggs.SetInput(b)
		o.addByKey(o.buffer.Find(&o.batchKeys, times), forBuffer)
	}
	// The timers count the keys in keyed state, all of which mergeStored may have to copy to memory.
	if o.buffer.Full(o.ctx) || o.timers.Len() > maxMergedKeys || o.ctx.State().NeedsTrim(o.timers.Len()) {
		o.moveToState()
	}
}

// moveToState moves all panes of the buffer to keyed state.
func (o *bufferedHop) moveToState() {
	o.merged = groupstate.BufferedWindow{}
	o.buffer.Drain(func(due flow.Time, key string) unsafe.Pointer {
		v, _ := o.table.GetOrCreate(key)
		return o.stepPane(key, v, int64(due)).accs
	})
}

// nextDue returns when the next window with a buffered pane is due, or flow.MaxTime if there is none.
func (o *bufferedHop) nextDue() flow.Time {
	if len(o.buffer.Windows) == 0 {
		return flow.MaxTime
	}
	return o.dueAt(max(o.buffer.Windows[0].Due, o.closed+1))
}

// Watermark implements operators.Operator. It emits the windows that contain a buffered pane one at a time. Before
// each, fireTimers emits the earlier windows, which are entirely in keyed state.
func (o *bufferedHop) Watermark(mark flow.Watermark) bool {
	for len(o.buffer.Windows) > 0 && o.nextDue() <= mark.Time {
		due := o.nextDue()
		if !o.fireTimers(due-1) || !o.mergeStored(due) {
			return false
		}
		o.emitMerged(due)
		o.closed = due
		if o.buffer.Windows[0].Due+o.overlap() <= due { // no later window contains the oldest pane
			o.buffer.DropFirst()
		}
		if o.ctx.Task.Full() {
			return false
		}
	}
	o.closed = max(o.closed, mark.Time)
	return o.fireTimers(mark.Time)
}

// mergeStored adds the panes in keyed state to merged, for the window that ends at due. It fires their timers, and
// diverts the results that would be emitted. It returns false if it paused.
func (o *bufferedHop) mergeStored(due flow.Time) bool {
	o.divert = func(key string, accs unsafe.Pointer) { o.merge(key, flow.HashString(key), accs) }
	defer func() { o.divert = nil }()
	return o.fireTimers(due)
}

// merge adds accumulators to the key's group in merged.
func (o *bufferedHop) merge(key string, hash uint64, accs unsafe.Pointer) {
	o.aggs.Merge(o.buffer.Accumulators(&o.merged, o.merged.Group(key, hash, o.buffer.Words)), accs)
}

// emitMerged adds the buffered panes of a window to merged, and emits the window.
func (o *bufferedHop) emitMerged(due flow.Time) {
	const keysAtOnce = 256 // their hash slots are prefetched together
	for _, w := range o.buffer.Windows {
		for from := 0; from < w.NumGroups() && w.Due <= due; from += keysAtOnce {
			o.hashes = rowdata.Resize(o.hashes, min(keysAtOnce, w.NumGroups()-from))
			for i := range o.hashes {
				o.hashes[i] = flow.HashString(w.Key(from + i))
			}
			o.merged.Prefetch(o.hashes)
			for i, hash := range o.hashes {
				o.merge(w.Key(from+i), hash, o.buffer.Accumulators(w, from+i))
			}
		}
	}
	end := int64(due) + 1
	for i := range o.merged.NumGroups() {
		accs := o.buffer.Accumulators(&o.merged, i)
		o.writer.Add(o.merged.Key(i), accs, o.startOf(end)*microsPerMilli, end*microsPerMilli, int64(due)*microsPerMilli)
	}
	o.writer.Flush()
	o.merged.Clear()
}

// Waits implements operators.Waiter. It reports the pending windows of keyed state and of the buffer, for monitoring.
func (o *bufferedHop) Waits() (waits operators.Waits, inEventTime bool) {
	return o.buffer.Waits(o.nextDue()), true
}

// Snapshot implements operators.Operator.
func (o *bufferedHop) Snapshot(s *state.Snapshot, b flow.Barrier) error {
	o.moveToState()
	return o.paneAggregate.Snapshot(s, b)
}

// Trace implements operators.Traceable. A trace shows keyed state, so all groups go there, and the traced row follows them.
func (o *bufferedHop) Trace(t *operators.Tracer, input int, v any, at flow.Time) {
	o.moveToState()
	o.buffer.Traced = true
	o.paneAggregate.Trace(t, input, v, at)
}
