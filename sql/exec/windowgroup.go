package exec

import (
	"unsafe"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/state"
)

// windowGroup is a GROUP BY of windows in event time, with a write buffer: see windowbuffer.go.
type windowGroup struct {
	*group
	buffer windowBuffer

	// Of the current batch.
	memos    []grouped
	pointers []*grouped
}

// Open implements operators.Operator.
func (o *windowGroup) Open(ctx *operators.Context) error {
	err := o.group.Open(ctx)
	if o.buffer = newWindowBuffer(&o.aggs, o.dues, o.dueAt); o.aggs.words > 0 {
		o.in.Record = o.batch
	}
	return err
}

func (o *windowGroup) batch(b *column.Batch, _ flow.Time) {
	ends := b.Columns[o.spec.Due].Ints
	older, newer := o.buffer.split(o.ctx, ends, rowsOf(b), o.wm)
	if o.take(b, older); len(newer) == 0 {
		return
	}
	o.found.of(o.key, b, o.spec.Keys, newer)
	o.memos, o.pointers = sized(o.memos, len(o.found.keys)), sized(o.pointers, len(o.found.keys))
	for k, memo := range o.buffer.find(&o.found, ends) {
		o.memos[k].memo, o.pointers[k] = memo, &o.memos[k]
	}
	o.groups = o.pointers
	o.aggs.use(b)
	if o.add(b, newer, o.found.place); o.buffer.full(o.ctx) {
		o.store()
	}
}

// store moves all groups of the buffer to keyed state.
func (o *windowGroup) store() {
	o.buffer.drain(func(due flow.Time, key string) unsafe.Pointer {
		o.dues.add(due, key)
		v, _ := o.table.at(key)
		v.memo = o.aggs.make()
		return v.memo
	})
}

// Watermark implements operators.Operator.
func (o *windowGroup) Watermark(mark flow.Watermark) bool {
	if !o.group.Watermark(mark) {
		return false
	}
	for b := &o.buffer; len(b.windows) > 0 && b.windows[0].due <= mark.Time; b.dropFirst() {
		w := b.windows[0]
		for i := range w.ends {
			o.final(w.key(i), &grouped{b.memo(w, i)})
		}
		o.finals.flush()
	}
	return true
}

// Waits implements operators.Waiter.
func (o *windowGroup) Waits() (operators.Waits, bool) { return o.buffer.waits(flow.MinTime), true }

// Snapshot implements operators.Operator.
func (o *windowGroup) Snapshot(s *state.Snapshot, b flow.Barrier) error {
	o.store()
	return o.group.Snapshot(s, b)
}

// Trace implements operators.Traceable. A trace shows keyed state, so all groups go there, and the traced row follows them.
func (o *windowGroup) Trace(t *operators.Tracer, input int, v any, at flow.Time) {
	o.store()
	o.buffer.traced = true
	o.group.Trace(t, input, v, at)
}
