package join

import (
	"math"
	"slices"

	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// This file finds the partners that a row must be tested against. Normally those are all rows of the other side with
// the same key. For a hot key, sorted indexes narrow them down, if the planner has found one of these in the condition:
//   - spec.Band, a range of time: l.ts BETWEEN r.ts - INTERVAL '1' MINUTE AND r.ts.
//   - spec.AnyOf, comparisons of which at least one must hold: l.a = r.a OR l.b < r.b. A comparison with OrNull also
//     holds if either value is NULL, as NOT IN requires.
//
// Both name their columns by side, in Columns[s]. An index may return too many rows, because the condition still
// decides.

// partners returns the positions of the rows of the other side that a row of side s may match, in arrival order. The
// result is valid until the next call.
func (j *symmetricJoin) partners(s int, row rowstore.Row, v *joinState) []int32 {
	if others := &v.sides[1-s]; !others.IsLarge() {
		return others.Positions(&j.positions)
	}
	return j.probe(s, row, v, math.MaxInt)
}

// probe is partners for a large other side. Where the condition allows, it uses a sorted index instead of visiting all
// rows of a hot key. If it returns limit positions or more, the result may be incomplete.
func (j *symmetricJoin) probe(s int, row rowstore.Row, v *joinState, limit int) []int32 {
	layout, others, found := j.side[s].layout, &v.sides[1-s], j.positions[:0]
	// A NULL in the row satisfies an OrNull comparison with every partner, so no index can narrow them down.
	matchesAll := func(e opspec.Comparison) bool { return e.OrNull && layout.IsNull(row, e.Columns[s]) }
	band := j.spec.Band
	switch {
	case band != nil:
		if !layout.IsNull(row, band.Columns[s]) {
			low, high := j.bandOf(s, row)
			found = j.sortedIndex(1-s, others, band.Columns[1-s]).Between(found, low, high, limit)
		}
	case j.spec.AnyOf != nil && !slices.ContainsFunc(j.spec.AnyOf, matchesAll):
		for _, e := range j.spec.AnyOf {
			order := j.sortedIndex(1-s, others, e.Columns[1-s])
			if !layout.IsNull(row, e.Columns[s]) {
				low, high := e.Bounds(s, layout.SortValue(row, e.Columns[s]))
				found = order.Between(found, low, high, limit)
			}
			if e.OrNull {
				found = order.Between(found, rowstore.NullValue, rowstore.NullValue, limit)
			}
		}
	// In a semi or anti join that stops at the first match, a right row needs only the left rows that are still
	// unmatched. Their index has no sort column: all its entries have the value 0.
	case s == 1 && j.stopsAtFirst(s, v):
		found = j.sortedIndex(0, others, rowstore.NoColumn).Between(found, 0, 0, limit)
	default: // all rows, except for tombstones
		for at := int32(0); at < others.List.N && len(found) < limit; at++ {
			if others.Index == nil || !others.Index.Dead[at] {
				found = append(found, at)
			}
		}
		j.positions = found
		return found
	}
	// Restore the arrival order, and drop the rows that several comparisons have found.
	slices.Sort(found)
	j.positions = slices.Compact(found)
	return j.positions
}

// bandOf returns the bounds of the other side's time for a row of side s, in the unit of its column.
func (j *symmetricJoin) bandOf(s int, row rowstore.Row) (from, to int64) {
	band := j.spec.Band
	units := [2]int64{rowdata.MillisUnit(j.side[0].Types[band.Columns[0]]), rowdata.MillisUnit(j.side[1].Types[band.Columns[1]])}
	return band.Bounds(s, j.side[s].layout.Int(row, band.Columns[s]), units)
}

// sortedIndex returns an index by a column over a large bag of side s, and builds it on first use. Where the first
// match decides a left row for good (existential), an index of the left side covers only the unmatched rows.
func (j *symmetricJoin) sortedIndex(s int, b *rowstore.Bag, column int) *rowstore.SortedIndex {
	onlyUnmatched := s == 0 && j.existential()
	return j.side[s].layout.OrderBy(b, column, onlyUnmatched)
}
