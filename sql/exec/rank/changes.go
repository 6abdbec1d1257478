package rank

import (
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
)

// This file turns the changes of a partition into a changelog. A row that enters a partition shifts all later rows down
// by one rank. If the result has the rank as a column, each shifted rank is an update. Otherwise there is at most one
// change: one row enters the first N, and another leaves.

// The values of emitShift's parameter removing.
const (
	afterInsert  = false
	beforeRemove = true
)

// emitShift emits the changes caused by the row with rank at, which has just been inserted or, if removing is set, is
// about to be removed. Either way the row is in part.
func (r *topN) emitShift(part *rowstore.Bag, at int, removing bool) {
	if r.emitsOnce() { // nothing is emitted before the partition is due
		return
	}
	for n := max(at, r.spec.Offset); n < min(part.Len(), r.spec.End); n++ {
		// with is the row that has rank n while the changed row is in part, and without is the one that has it otherwise.
		with, without := r.rowAt(part, n), r.rowAt(part, n+1)
		if !r.spec.Number { // the shifted rows stay in the result, so only the row just after the first N enters or leaves
			without = r.rowAt(part, r.spec.End)
		}
		if removing {
			r.emitReplacement(with, without, n)
		} else {
			r.emitReplacement(without, with, n)
		}
		if !r.spec.Number {
			return
		}
	}
}

// emitReplacement emits the change of rank n from the row before to the row after. The zero Row, whose Words is nil,
// stands for no row. A Top-N that emits each partition only once, when it is due, emits nothing here.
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
