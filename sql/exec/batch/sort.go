package batch

import (
	"github.com/weirstream/weir/internal/scratch"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// noLimit makes a scratch.RecordSorter deliver all of its records.
const noLimit = -1

// externalSort is ORDER BY for a bounded input without retractions.
type externalSort struct {
	blockingOperator
	spec   opspec.SortSpec
	sorter scratch.RecordSorter
}

// NewSort returns a batch operator that emits its rows in order at the end of its input. Rows that compare equal keep the
// order of their arrival. Of the spec it uses Types, By, Skip and Limit.
func NewSort(spec opspec.SortSpec) operators.Operator {
	o := &externalSort{spec: spec}
	o.out.Form = rowdata.FormOf(spec.Types...)
	return o
}

// Open implements operators.Operator. Each row becomes a record of the sorter: its sort key, followed by the packed
// row.
func (o *externalSort) Open(ctx *operators.Context) error {
	limit := noLimit
	if o.spec.Limit >= 0 {
		limit = o.spec.Skip + o.spec.Limit // an overflow is negative, and so no limit
	}
	order, all := rowdata.NewSortKeyEncoder(o.spec.By, o.spec.Types), rowdata.UpTo(len(o.spec.Types))
	var buf []byte
	o.open(ctx, func(b *column.Batch) {
		for _, r := range rowdata.RowsOf(b) {
			buf = order.Append(buf[:0], b, int(r))
			if o.sorter.Wants(buf) { // false if the row is already known to be beyond the limit
				keyLen := len(buf)
				buf = o.out.Form.Append(buf, b, all, int(r))
				o.sorter.Add(buf, keyLen)
			}
		}
	}, o.emitSorted)
	o.sorter = scratch.NewRecordSorter(o.space.Space, limit)
	return nil
}

// emitSorted emits the rows after the first spec.Skip. The sorter has applied the limit.
func (o *externalSort) emitSorted() {
	out := rowdata.NewBuilder(o.spec.Types, o.emit)
	sorted := o.sorter.Sorted()
	skip, bytes := o.spec.Skip, 0
	for r, ok := sorted.Next(); ok; r, ok = sorted.Next() {
		if skip > 0 {
			skip--
			continue
		}
		out.Packed(operators.Insert, r.Value())
		bytes += len(r.Value())
		if bytes >= copiedBytes {
			out.Flush()
			bytes = 0
		}
	}
	out.Flush()
	o.sorter = scratch.RecordSorter{}
}
