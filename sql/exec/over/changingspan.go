package over

import (
	"sort"

	"github.com/weirstream/weir/sql/exec/rowdata"
)

// This file has the mode OnEveryChange for a frame that spec.Span gives. Such a frame may reach past its row, so a
// change also affects earlier rows, and marks do not help. The rows within reach of a change are computed again, from
// the rows within reach of those. With an unbounded edge that is the whole partition, once for each batch.

// replaySpan is replay for spec.Span.
func (o *overAggregate) replaySpan(h *history, dirty []int) []int {
	n := h.rows.Len()
	if n == 0 {
		return nil
	}
	// A removed row lay between a dirty position and its predecessor.
	from, to := o.withinReach(h, max(dirty[0]-1, 0), min(dirty[0]+1, n))
	for dirty = dirty[1:]; len(dirty) > 0; dirty = dirty[1:] {
		nextFrom, nextTo := o.withinReach(h, max(dirty[0]-1, 0), min(dirty[0]+1, n))
		if nextFrom > to {
			break
		}
		to = nextTo
	}
	at, end := o.withinReach(h, from, to)
	rows := make([]rowdata.SortedRow, 0, end-at)
	for r := range h.rows.From(at) {
		if len(rows) == end-at {
			break
		}
		rows = append(rows, rowdata.SortedRow{SortKey: r.sortKey, Row: r.row})
	}
	o.advanceSpan(rows, func(_, result string) {
		if at >= from && at < to {
			o.changes.update(h.rows.At(at), result)
		}
		at++
	})
	return dirty
}

// withinReach widens the positions [from, to), which are not empty, in both directions by the frame's longer offset.
func (o *overAggregate) withinReach(h *history, from, to int) (int, int) {
	s, n := o.spec.Span, h.rows.Len()
	if s.From.Unbounded || s.To.Unbounded {
		return 0, n
	}
	if o.spec.Rows {
		rows := int(min(o.reach(), int64(n)))
		return max(from-rows, 0), min(to+rows, n)
	}
	near := func(a, b int) bool { return o.near(h.rows.At(a), h.rows.At(b)) }
	return sort.Search(from, func(k int) bool { return near(k, from) }), to + sort.Search(n-to, func(k int) bool { return !near(to-1, to+k) })
}

// reach returns the longer offset of the frame.
func (o *overAggregate) reach() int64 {
	s := o.spec.Span
	return max(s.From.Offset, -s.From.Offset, s.To.Offset, -s.To.Offset)
}

// near reports whether two rows are within the reach of a RANGE.
func (o *overAggregate) near(a, b *overRow) bool {
	reach := o.reach()
	if reach == 0 {
		return a.sortKey == b.sortKey
	}
	if a.sortKey > b.sortKey {
		a, b = b, a
	}
	pair := o.rangeValuesOf([]rowdata.SortedRow{{Row: a.row}, {Row: b.row}})
	return pair.search(0, reach, strictlyAfter) == 2 || pair.search(1, -reach, atOrAfter) == 0 // floats may round differently
}
