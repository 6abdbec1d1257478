package join

import (
	"errors"
	"math"
	"slices"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// partners returns the positions of the rows of the other side that a row of side s may match, in the order of their arrival.
// The result is valid until the next call.
func (j *symmetricJoin) partners(s int, row rowstore.Row, v *joinState) []int32 {
	if others := &v.sides[1-s]; !others.IsLarge() {
		return others.Positions(&j.positions)
	}
	return j.probe(s, row, v, math.MaxInt)
}

// probe is partners for a large other side. If it returns limit positions or more, there may be others.
func (j *symmetricJoin) probe(s int, row rowstore.Row, v *joinState, limit int) []int32 {
	own, others, found := j.side[s].rows, &v.sides[1-s], j.positions[:0]
	matchesAll := func(e opspec.Comparison) bool { return e.OrNull && own.IsNull(row, e.Columns[s]) }
	switch band := j.spec.Band; {
	case band != nil:
		if !own.IsNull(row, band.Columns[s]) {
			low, high := j.bandOf(s, row)
			found = j.orderOf(1-s, others, band.Columns[1-s]).Between(found, low, high, limit)
		}
	case j.spec.AnyOf != nil && !slices.ContainsFunc(j.spec.AnyOf, matchesAll):
		for _, e := range j.spec.AnyOf {
			order := j.orderOf(1-s, others, e.Columns[1-s])
			if !own.IsNull(row, e.Columns[s]) {
				low, high := e.Bounds(s, own.SortValue(row, e.Columns[s]))
				found = order.Between(found, low, high, limit)
			}
			if e.OrNull {
				found = order.Between(found, rowstore.NullValue, rowstore.NullValue, limit)
			}
		}
	case s == 1 && j.stopsAtFirst(s, v):
		found = j.orderOf(0, others, rowstore.NoColumn).Between(found, 0, 0, limit)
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
	return band.Bounds(s, j.side[s].rows.Int(row, band.Columns[s]), units)
}

// orderOf returns the rows of a large bag of side s, sorted by a column.
func (j *symmetricJoin) orderOf(s int, b *rowstore.Bag, column int) *rowstore.SortedIndex {
	return j.side[s].rows.OrderBy(b, column, s == 0 && j.existential())
}

// test returns for each of some partners of a row whether the pair passes the condition; nil if pairs are not tested.
func (j *symmetricJoin) test(s int, row rowstore.Row, v *joinState, partners []int32) []bool {
	if j.pairs == nil {
		return nil
	}
	passed := j.passed
	j.passed = j.tested[:0]
	j.candidates(s, row, v, partners)
	j.pairs.Flush()
	j.passed, j.tested = passed, j.passed
	return j.tested
}

// existential reports whether one match settles a row for good: in a semi or anti join with a condition, whose right side is
// never retracted.
func (j *symmetricJoin) existential() bool {
	return j.spec.Kind >= opspec.Semi && j.pairs != nil && j.spec.Right.AppendOnly
}

// stopsAtFirst reports whether a row of side s goes to matchFirst. A small other side is cheaper to test in bulk.
func (j *symmetricJoin) stopsAtFirst(s int, v *joinState) bool {
	return j.existential() && v.sides[1-s].IsLarge()
}

var errUncounted = connectors.Permanent(errors.New("the subquery of an EXISTS or IN retracts a row, but the restored state was written " +
	"when its input was append-only: run the query from scratch"))

// matchFirst is match for an existential join. A left row looks for one match, and a right row only at left rows without one.
func (j *symmetricJoin) matchFirst(s int, v *joinState, row rowstore.Row, op operators.Op) {
	if s == 0 {
		const growth = 8
		for limit := growth; ; limit *= growth {
			partners := j.probe(s, row, v, limit)
			if slices.Contains(j.test(s, row, v, partners), true) {
				j.recordMatches(s, row, op, rowstore.Uncounted)
				return
			}
			if len(partners) < limit {
				j.recordMatches(s, row, op, 0)
				return
			}
		}
	}
	left, rows, partners := &v.sides[0], j.side[0].rows, j.probe(s, row, v, math.MaxInt)
	for k, passed := range j.test(s, row, v, partners) {
		if partner := rows.Row(&left.List, int(partners[k])); passed {
			for _, o := range left.Index.Orders {
				if o.Unmatched {
					o.Remove(rows, partner, partners[k])
				}
			}
			*partner.Word(rowstore.MatchesWord) = rowstore.Uncounted
			j.emitMatchChange(0, partner, operators.Insert, operators.Delete)
		}
	}
}

// matchKey is match for a semi or anti join without a condition, in which every row matches the whole other side.
func (j *symmetricJoin) matchKey(s int, v *joinState, row rowstore.Row, op operators.Op) {
	if s == 0 {
		j.recordMatches(s, row, op, int64(v.sides[1].Len()))
		return
	}
	left, rows := &v.sides[0], j.side[0].rows
	if !left.IsLarge() {
		j.match(s, v, row, op, left.Positions(&j.positions), nil)
		return
	}
	x, step := left.EnsureIndex(), int64(1)
	if op == operators.Delete {
		step = -1
	}
	if x.Fewest > 0 && x.Fewest+step > 0 { // no row gets its first match or loses its last
		x.Pending += step
		x.Fewest += step
		return
	}
	// The counts may differ, because rows that expire do not decrement them.
	all, fewest := left.Positions(&j.positions), int64(math.MaxInt64/2)
	for _, at := range all {
		count := rows.Row(&left.List, int(at)).Word(rowstore.MatchesWord)
		*count += x.Pending
		fewest = min(fewest, *count)
	}
	x.Pending, x.Fewest = 0, fewest+step
	j.match(s, v, row, op, all, nil)
}

// This file finds the rows of the other side that a row of a join can match, without visiting all rows of a hot key.
