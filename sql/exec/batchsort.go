package exec

import (
	"github.com/weirstream/weir/internal/scratch"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
)

// batchSort is ORDER BY for a bounded input without retractions.
type batchSort struct {
	batchOperator
	spec   SortSpec
	sorter scratch.RecordSorter
}

// NewBatchSort returns a batch operator that emits its rows in order at the end of its input. Rows that compare equal keep the
// order of their arrival. Of the spec it uses Types, By, Skip and Limit.
func NewBatchSort(spec SortSpec) operators.Operator {
	o := &batchSort{spec: spec}
	o.out.Form = FormOf(spec.Types...)
	return o
}

// Open implements operators.Operator.
func (o *batchSort) Open(ctx *operators.Context) error {
	limit := -1
	if o.spec.Limit >= 0 {
		limit = o.spec.Skip + o.spec.Limit // an overflow is negative, and so no limit
	}
	order, all := newOrderKey(o.spec.By, o.spec.Types), upTo(len(o.spec.Types))
	var buf []byte
	o.open(ctx, func(b *column.Batch) {
		for _, r := range rowsOf(b) {
			if buf = order.append(buf[:0], b, int(r)); o.sorter.Wants(buf) {
				keyLen := len(buf)
				buf = o.out.Form.Append(buf, b, all, int(r))
				o.sorter.Add(buf, keyLen)
			}
		}
	}, o.emitSorted)
	o.sorter = scratch.NewRecordSorter(o.space.Space, limit)
	return nil
}

func (o *batchSort) emitSorted() {
	out := NewBuilder(o.spec.Types, o.emit)
	sorted, skip := o.sorter.Sorted(), o.spec.Skip
	for r, ok := sorted.Next(); ok; r, ok = sorted.Next() {
		if skip > 0 {
			skip--
			continue
		}
		out.Packed(operators.Insert, r.Value())
	}
	out.Flush()
	o.sorter = scratch.RecordSorter{}
}
