package batch

import (
	"github.com/weirstream/weir/internal/scratch"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/aggregation"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// singleValue checks that a correlated scalar subquery has at most one row for each key, over a bounded input without
// retractions. It sorts the rows by key, and emits the first row of each.
//
// The subquery is computed for all keys, including some that the outer query never asks for. Several rows are an error
// only for a key that it may ask for. The filter spec.Requested passes the rows of such keys, and nil passes all.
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
	add := func(b *column.Batch) {
		for _, r := range rowdata.RowsOf(b) {
			buf = key.Append(buf[:0], b, o.spec.Key, int(r))
			keyLen := len(buf)
			buf = form.Append(buf, b, all, int(r))
			sorter.Add(buf, keyLen)
		}
	}
	finish := func() {
		out := rowdata.NewBuilder(o.spec.Types, o.emit)
		sorted := sorter.Sorted()
		sorter = scratch.RecordSorter{} // drop the reference, so that the memory can be freed
		eachPartitioned(sorted, key, func(index int, r scratch.Record) {
			if index == 0 {
				out.Packed(operators.Insert, r.Value())
			} else if index == 1 && aggregation.IsRequested(requested, form, r.Value()) {
				ctx.Fail(aggregation.ErrSeveralRows)
			}
		})
		out.Flush()
	}
	o.open(ctx, add, finish) // also opens the scratch space, which the sorter needs
	sorter = scratch.NewRecordSorter(o.space.Space, noLimit)
	return nil
}
