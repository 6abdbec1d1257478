package batch

import (
	"github.com/weirstream/weir/internal/scratch"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/aggregation"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// singleValue checks a correlated scalar subquery over a bounded input without retractions, by sorting its rows by key.
type singleValue struct {
	blockingOperator
	spec opspec.SingleSpec
}

// NewSingleValue returns a batch operator that fails the job if a requested key has several rows. Of the spec it uses
// Types, Key and Requested.
func NewSingleValue(spec opspec.SingleSpec) operators.Operator {
	o := &singleValue{spec: spec}
	o.out.Form = rowdata.FormOf(spec.Types...)
	return o
}

// Open implements operators.Operator.
func (o *singleValue) Open(ctx *operators.Context) error {
	form := o.out.Form
	key, all := rowdata.Project(form, o.spec.Key), rowdata.UpTo(len(form))
	var requested opspec.Filter
	if o.spec.Requested != nil {
		requested = o.spec.Requested(opspec.NewRuntime(ctx))
	}
	var sorter scratch.RecordSorter
	var buf []byte
	o.open(ctx, func(b *column.Batch) {
		for _, r := range rowdata.RowsOf(b) {
			buf = key.Append(buf[:0], b, o.spec.Key, int(r))
			keyLen := len(buf)
			buf = form.Append(buf, b, all, int(r))
			sorter.Add(buf, keyLen)
		}
	}, func() {
		out := rowdata.NewBuilder(o.spec.Types, o.emit)
		sorted := sorter.Sorted()
		sorter = scratch.RecordSorter{}
		eachPartitioned(sorted, key, func(index int, r scratch.Record) {
			if index == 0 {
				out.Packed(operators.Insert, r.Value())
			} else if index == 1 && aggregation.IsRequested(requested, form, r.Value()) {
				ctx.Fail(aggregation.ErrSeveralRows)
			}
		})
		out.Flush()
	})
	sorter = scratch.NewRecordSorter(o.space.Space, -1)
	return nil
}
