package batch

import (
	"cmp"
	"math/big"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// overFrame decides which rows of a sorted partition lie in the frame of a row, for OVER. The frame's bounds are From
// and To of the Span. Each is unbounded, or an offset from the row: negative for PRECEDING, and positive for FOLLOWING.
//
// In the methods, i is the row whose frame is meant, and k the row that is tested. Both are numbered within their
// chunk. The cursor current must have the batch with row i loaded, and other the batch with row k.
type overFrame struct {
	opspec.Span
	rows   bool          // ROWS, not RANGE
	peers  int           // the column that numbers the groups of peers, which are rows that tie in the order
	by     rowdata.Order // the first ORDER BY column
	byType types.Type    // its type

	edge, step big.Int // scratch memory for decimals
}

func newOverFrame(spec *opspec.OverSpec) overFrame {
	// The default frame is UNBOUNDED PRECEDING to CURRENT ROW.
	f := overFrame{Span: opspec.Span{From: opspec.Edge{Unbounded: true}}, rows: spec.Rows, peers: len(spec.Types)}
	if spec.Span != nil {
		f.Span = *spec.Span
	}
	if len(spec.By) > 0 {
		f.by, f.byType = spec.By[0], spec.Types[spec.By[0].Column]
	}
	return f
}

// startsAfter reports whether the frame of row i starts after row k. The frame's start is bounded.
func (f *overFrame) startsAfter(current *chunkCursor, i int, other *chunkCursor, k int) bool {
	return f.compare(other, k, current, i, f.From.Offset) < 0
}

// endsBefore reports whether the frame of row i ends before row k.
func (f *overFrame) endsBefore(current *chunkCursor, i int, other *chunkCursor, k int) bool {
	return !f.To.Unbounded && f.compare(other, k, current, i, f.To.Offset) > 0
}

// compare returns a negative number, 0 or a positive number if row k lies before, at or after the boundary that is
// offset away from row i.
func (f *overFrame) compare(other *chunkCursor, k int, current *chunkCursor, i int, offset int64) int {
	if f.rows {
		return cmp.Compare(int64(k-i), offset)
	}
	a, b := other.batch.Columns, current.batch.Columns
	k, i = k-other.first, i-current.first // now positions in the cursors' batches
	at := f.by.Column
	if offset != 0 && !a[at].Null(k) && !b[at].Null(i) {
		if f.by.Desc {
			return -f.compareValues(&a[at], k, &b[at], i, -offset)
		}
		return f.compareValues(&a[at], k, &b[at], i, offset)
	}
	return cmp.Compare(a[f.peers].Ints[k], b[f.peers].Ints[i]) // with no offset, or a NULL, only the order counts
}

// compareValues compares a[k] with b[i] + offset, which may lie outside the range of their type. For dates and times,
// offset is in milliseconds.
func (f *overFrame) compareValues(a *column.Column, k int, b *column.Column, i int, offset int64) int {
	var x, y int64
	t := f.byType
	switch {
	case t.IsWhole(): // an integer
		x, y = a.Ints[k], b.Ints[i]
	case t.IsFloating():
		return cmp.Compare(rowdata.OrderedFloat(a.Floats[k]), rowdata.OrderedFloat(b.Floats[i]+float64(offset)))
	case t.IsNumber(): // DECIMAL: scale the offset like the values
		f.edge.Mul(types.Pow10(t.Scale).Big(), f.step.SetInt64(offset)).Add(&f.edge, b.Value(t, i).(types.Int128).Big())
		return a.Value(t, k).(types.Int128).Big().Cmp(&f.edge)
	case t.Kind == types.Date:
		x, y = a.Ints[k]*rowdata.MillisPerDay, b.Ints[i]*rowdata.MillisPerDay
	default:
		x, y = rowdata.FloorDiv(a.Ints[k], rowdata.MillisUnit(t)), rowdata.FloorDiv(b.Ints[i], rowdata.MillisUnit(t))
	}
	edge := y + offset
	if (edge > y) == (offset > 0) {
		return cmp.Compare(x, edge)
	}
	return cmp.Compare(0, offset) // the sum has overflowed
}
