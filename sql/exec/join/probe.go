package join

import (
	"math"
	"slices"

	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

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
	case s == 1 && j.stopsAtFirst(s, v): // only the left rows that are still unmatched
		found = j.sortedIndex(0, others, rowstore.NoColumn).Between(found, 0, 0, limit)
	default:
		for at := int32(0); at < others.List.N && len(found) < limit; at++ {
			if others.Index == nil || !others.Index.Dead[at] {
				found = append(found, at)
			}
		}
		j.positions = found
		return found
	}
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

// sortedIndex returns an index by a column over a large bag of side s. For the left side of an existential join, it
// covers only the unmatched rows.
func (j *symmetricJoin) sortedIndex(s int, b *rowstore.Bag, column int) *rowstore.SortedIndex {
	return j.side[s].layout.OrderBy(b, column, s == 0 && j.existential())
}
