package aggregation

import (
	"unsafe"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/internal/groupstate"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/state"
)

// windowGroup is a GROUP BY of event-time windows with a write buffer. The groups of new windows stay in a
// groupstate.WindowBuffer, and move to keyed state only when it is full or a checkpoint is taken. A window that ends
// before that is emitted from the buffer, and never costs an access to keyed state. Each window is entirely in one
// place, and those in keyed state are older than those in the buffer.
type windowGroup struct {
	*groupAggregate
	buffer groupstate.WindowBuffer

	// Scratch memory for the current batch: the buffered groups, in the form that groupAggregate.groups needs.
	buffered []groupState
	pointers []*groupState
}

// Open implements operators.Operator.
func (o *windowGroup) Open(ctx *operators.Context) error {
	err := o.groupAggregate.Open(ctx)
	o.buffer = groupstate.NewWindowBuffer(&o.aggs, o.timers, o.dueAt)
	if o.aggs.Words > 0 { // only accumulators without pointers can be buffered
		o.in.Record = o.processBatch
	}
	return err
}

// processBatch passes late rows, and those of windows in keyed state, to groupAggregate. It accumulates the others in
// the buffer.
func (o *windowGroup) processBatch(b *column.Batch, _ flow.Time) {
	ends := b.Columns[o.spec.DueColumn].Ints
	forState, forBuffer := o.buffer.Split(o.ctx, ends, rowdata.RowsOf(b), o.wm)
	o.processRows(b, forState)
	if len(forBuffer) == 0 {
		return
	}
	o.batchKeys.Find(o.key, b, o.spec.Keys, forBuffer)
	o.buffered = rowdata.Resize(o.buffered, len(o.batchKeys.Keys))
	o.pointers = rowdata.Resize(o.pointers, len(o.batchKeys.Keys))
	for k, accs := range o.buffer.Find(&o.batchKeys, ends) {
		o.buffered[k].accs = accs
		o.pointers[k] = &o.buffered[k]
	}
	o.groups = o.pointers
	o.aggs.SetInput(b)
	o.accumulate(b, forBuffer, o.batchKeys.KeyOfRow)
	if o.buffer.Full(o.ctx) {
		o.moveToState()
	}
}

// moveToState moves all groups of the buffer to keyed state.
func (o *windowGroup) moveToState() {
	o.buffer.Drain(func(due flow.Time, key string) unsafe.Pointer {
		o.timers.Add(due, key)
		v, _ := o.table.GetOrCreate(key)
		v.accs = o.aggs.NewGroup()
		return v.accs
	})
}

// Watermark implements operators.Operator. It emits the windows that have ended: first from keyed state, then from the
// buffer.
func (o *windowGroup) Watermark(mark flow.Watermark) bool {
	if !o.groupAggregate.Watermark(mark) {
		return false
	}
	b := &o.buffer
	for ; len(b.Windows) > 0 && b.Windows[0].Due <= mark.Time; b.DropFirst() {
		w := b.Windows[0]
		for i := range w.NumGroups() {
			o.emitFinal(w.Key(i), &groupState{b.Accumulators(w, i)})
		}
		o.writer.Flush()
	}
	return true
}

// Waits implements operators.Waiter. It reports the pending windows of keyed state and of the buffer, for monitoring.
func (o *windowGroup) Waits() (waits operators.Waits, inEventTime bool) {
	return o.buffer.Waits(flow.MinTime), true
}

// Snapshot implements operators.Operator.
func (o *windowGroup) Snapshot(s *state.Snapshot, b flow.Barrier) error {
	o.moveToState()
	return o.groupAggregate.Snapshot(s, b)
}

// Trace implements operators.Traceable. A trace shows keyed state, so all groups go there, and the traced row follows them.
func (o *windowGroup) Trace(t *operators.Tracer, input int, v any, at flow.Time) {
	o.moveToState()
	o.buffer.Traced = true
	o.groupAggregate.Trace(t, input, v, at)
}
