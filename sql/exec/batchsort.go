package exec

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/scratch"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/state"
)

// batchSort is ORDER BY for a bounded input without retractions.
type batchSort struct {
	operators.Stateless
	spec   SortSpec
	in     operators.Input[column.Batch]
	out    Out
	space  *scratch.Space
	sorter scratch.RecordSorter
	emit   func(b *column.Batch)
	done   bool
}

// NewBatchSort returns a batch operator that emits its rows in order at the end of its input. Rows that compare equal keep the
// order of their arrival. Of the spec it uses Types, By, Skip and Limit.
func NewBatchSort(spec SortSpec) operators.Operator {
	return &batchSort{spec: spec, out: Out{Form: FormOf(spec.Types...)}}
}

// Ports implements operators.Operator.
func (o *batchSort) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, []operators.OutputPort{&o.out}
}

// Open implements operators.Operator.
func (o *batchSort) Open(ctx *operators.Context) error {
	limit := -1
	if o.spec.Limit >= 0 {
		limit = o.spec.Skip + o.spec.Limit // an overflow is negative, and so no limit
	}
	o.space, o.emit = ctx.OpenScratch(), o.out.emitter()
	o.sorter = scratch.NewRecordSorter(o.space, limit)
	order, all := newOrderKey(o.spec.By, o.spec.Types), upTo(len(o.spec.Types))
	var buf []byte
	o.in.Record = func(b *column.Batch, _ flow.Time) {
		for _, r := range rowsOf(b) {
			if buf = order.append(buf[:0], b, int(r)); o.sorter.Wants(buf) {
				keyLen := len(buf)
				buf = o.out.Form.Append(buf, b, all, int(r))
				o.sorter.Add(buf, keyLen)
			}
		}
	}
	return nil
}

// Watermark implements operators.Operator.
func (o *batchSort) Watermark(w flow.Watermark) bool {
	if w.Time != flow.MaxTime || o.done {
		return true
	}
	out := NewBuilder(o.spec.Types, func(b *column.Batch) {
		o.space.Check()
		o.emit(b)
	})
	sorted, skip := o.sorter.Sorted(), o.spec.Skip
	for r, ok := sorted.Next(); ok; r, ok = sorted.Next() {
		if skip > 0 {
			skip--
			continue
		}
		out.Packed(operators.Insert, r.Value())
	}
	out.Flush()
	o.done, o.sorter = true, scratch.RecordSorter{}
	_ = o.space.Close() // nothing is read from the file any more
	return true
}

// Snapshot implements operators.Operator.
func (o *batchSort) Snapshot(_ *state.Snapshot, b flow.Barrier) error {
	return operators.BatchSnapshot(b)
}

// Close implements operators.Operator.
func (o *batchSort) Close() error { return o.space.Close() }
