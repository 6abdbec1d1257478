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
// groupstate.WindowBuffer, and move to keyed state only when it is full or a checkpoint is taken.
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

func (o *windowGroup) processBatch(b *column.Batch, _ flow.Time) {
	ends := b.Columns[o.spec.DueColumn].Ints
	older, newer := o.buffer.Split(o.ctx, ends, rowdata.RowsOf(b), o.wm)
	o.processRows(b, older)
	if len(newer) == 0 {
		return
	}
	o.batchKeys.Find(o.key, b, o.spec.Keys, newer)
	o.buffered = rowdata.Resize(o.buffered, len(o.batchKeys.Keys))
	o.pointers = rowdata.Resize(o.pointers, len(o.batchKeys.Keys))
	for k, accs := range o.buffer.Find(&o.batchKeys, ends) {
		o.buffered[k].accs = accs
		o.pointers[k] = &o.buffered[k]
	}
	o.groups = o.pointers
	o.aggs.SetInput(b)
	o.accumulate(b, newer, o.batchKeys.KeyOfRow)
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

// Watermark implements operators.Operator.
func (o *windowGroup) Watermark(mark flow.Watermark) bool {
	if !o.groupAggregate.Watermark(mark) {
		return false
	}
	b := &o.buffer
	for ; len(b.Windows) > 0 && b.Windows[0].Due <= mark.Time; b.DropFirst() {
		w := b.Windows[0]
		for i := range w.Ends {
			o.emitFinal(w.Key(i), &groupState{b.Accumulators(w, i)})
		}
		o.writer.Flush()
	}
	return true
}

// Waits implements operators.Waiter.
func (o *windowGroup) Waits() (operators.Waits, bool) { return o.buffer.Waits(flow.MinTime), true }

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
