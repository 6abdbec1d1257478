package rank

import (
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
)

// emitShift emits the changes caused by the row with rank at, which has just been inserted or, if removing is set, is
// about to be removed. Either way the row is in part.
func (r *topN) emitShift(part *rowstore.Bag, at int, removing bool) {
	if r.emitsOnce() { // nothing is emitted before the partition is due
		return
	}
	for n := max(at, r.spec.Offset); n < min(part.Len(), r.spec.End); n++ {
		// The rows that have rank n with and without the row at.
		with, without := r.rowAt(part, n), r.rowAt(part, n+1)
		if !r.spec.Number { // the rows in between stay in the result
			without = r.rowAt(part, r.spec.End)
		}
		if removing {
			with, without = without, with
		}
		r.emitReplacement(without, with, n)
		if !r.spec.Number {
			return
		}
	}
}

// emitReplacement emits the change of rank n from the row before to the row after, unless emitsOnce. The zero row
// stands for no row.
func (r *topN) emitReplacement(before, after rowstore.Row, n int) {
	switch {
	case r.emitsOnce() || before == after:
	case before.Words == nil:
		r.emitRow(operators.Insert, after, n)
	case after.Words == nil:
		r.emitRow(operators.Delete, before, n)
	case !r.layout.Equal(before, after):
		r.emitRow(operators.UpdateBefore, before, n)
		r.emitRow(operators.UpdateAfter, after, n)
	}
}

// emitRow emits a row with rank n.
func (r *topN) emitRow(op operators.Op, row rowstore.Row, n int) {
	r.emit.Put(0, r.layout, row)
	if r.spec.Number {
		r.emit.PutInt(len(r.spec.Types), int64(n+1))
	}
	r.emit.EndRow(op)
}
