package stream

import "github.com/weirstream/weir/operators"

// Change is an entry of a changelog: a row that is added to a result or retracted from it. Operators whose results are
// not final, such as LeftJoin, TopN, KeepLast and GroupAggregate, emit changes. The current result consists of the rows
// that were added and not retracted.
//
// The changes of a row stay in order: if the next operator has a different parallelism, each subtask sends all its
// output to one downstream subtask. Rebalance and similar partitionings give up that order, and the job then reports a
// note.
//
//	Op Op
//	Value T
type Change[T any] = operators.Change[T]

// Op is the kind of a Change. It corresponds to Flink's RowKind.
//
//	Retracts() bool // true for UpdateBefore and Delete
//	Weight() int64  // +1 or -1: the effect on the number of rows
type Op = operators.Op

const (
	// Insert adds a row.
	Insert = operators.Insert
	// UpdateBefore retracts the old version of a row. An UpdateAfter follows.
	UpdateBefore = operators.UpdateBefore
	// UpdateAfter adds the new version of the row that was just retracted.
	UpdateAfter = operators.UpdateAfter
	// Delete retracts a row.
	Delete = operators.Delete
)

// Inserts converts a stream to an insert-only changelog.
func Inserts[T any](s Stream[T], opts ...Option) Stream[Change[T]] {
	return MapInto(s, func(v *T, out *Change[T]) { out.Op, out.Value = Insert, *v }, opts...)
}
