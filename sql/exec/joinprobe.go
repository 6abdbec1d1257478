package exec

import (
	"errors"
	"math"
	"slices"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
)

// This file finds the rows of the other side that a row of a join can match, without visiting all rows of a hot key.

// Band says that the condition of a join only holds where two timestamps are near each other. It narrows the candidates; the
// condition still decides.
type Band struct {
	// Columns are a TIMESTAMP or TIMESTAMP_LTZ column of the left side, and one of the same kind of the right.
	Columns [2]int
	// Low and High bound the left time minus the right time, in milliseconds, inclusive. Both times are rounded down.
	Low, High int64
}

// Comparison compares a column of the left side of a join with one of the right that has the same stored form.
type Comparison struct {
	Columns [2]int
	// Op is "=", or for columns that are stored as integers also "<", "<=", ">" or ">=".
	Op string
	// OrNull makes the comparison hold if either column is NULL, as NOT IN and ALL need it.
	OrNull bool
}

// bounds returns the range of values of the other side for which the comparison can hold with a value of side s.
func (c Comparison) bounds(s int, value int64) (low, high int64) {
	low, high = value, value
	strict := c.Op == "<" || c.Op == ">"
	switch {
	case c.Op == "=":
	case (c.Op[0] == '<') == (s == 0):
		if high = math.MaxInt64; strict && low < high {
			low++
		}
	default:
		if low = math.MinInt64; strict && low < high {
			high--
		}
	}
	return low, high
}

// partners returns the positions of the rows of the other side that a row of side s may match, in the order of their arrival.
// The result is valid until the next call.
func (j *join) partners(s int, row storedRow, v *joined) []int32 {
	if others := &v.sides[1-s]; !others.large() {
		return others.positions(&j.positions)
	}
	return j.probe(s, row, v, math.MaxInt)
}

// probe is partners for a large other side. If it returns limit positions or more, there may be others.
func (j *join) probe(s int, row storedRow, v *joined, limit int) []int32 {
	own, others, found := j.side[s].rows, &v.sides[1-s], j.positions[:0]
	matchesAll := func(e Comparison) bool { return e.OrNull && own.null(row, e.Columns[s]) }
	switch band := j.spec.Band; {
	case band != nil:
		if !own.null(row, band.Columns[s]) {
			low, high := j.bandOf(s, row)
			found = j.orderOf(1-s, others, band.Columns[1-s]).between(found, low, high, limit)
		}
	case j.spec.AnyOf != nil && !slices.ContainsFunc(j.spec.AnyOf, matchesAll):
		for _, e := range j.spec.AnyOf {
			order := j.orderOf(1-s, others, e.Columns[1-s])
			if !own.null(row, e.Columns[s]) {
				low, high := e.bounds(s, own.sortValue(row, e.Columns[s]))
				found = order.between(found, low, high, limit)
			}
			if e.OrNull {
				found = order.between(found, nullValue, nullValue, limit)
			}
		}
	case s == 1 && j.stopsAtFirst(s, v):
		found = j.orderOf(0, others, noColumn).between(found, 0, 0, limit)
	default:
		for at := int32(0); at < others.list.n && len(found) < limit; at++ {
			if others.index == nil || !others.index.dead[at] {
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
func (j *join) bandOf(s int, row storedRow) (from, to int64) {
	band := j.spec.Band
	units := [2]int64{MillisUnit(j.side[0].Types[band.Columns[0]]), MillisUnit(j.side[1].Types[band.Columns[1]])}
	return band.bounds(s, j.side[s].rows.integer(row, band.Columns[s]), units)
}

// bounds returns the bounds of the other side's time for a time of side s. units are those of the two columns in a millisecond.
func (b *Band) bounds(s int, value int64, units [2]int64) (from, to int64) {
	ms, low, high, unit := flow.Time(FloorDiv(value, units[s])), b.Low, b.High, units[1-s]
	if s == 0 {
		low, high = -high, -low
	}
	return scaled(ms.Add(flow.Time(low)), unit), scaled(ms.Add(flow.Time(high+1)), unit)
}

// orderOf returns the rows of a large bag of side s, sorted by a column.
func (j *join) orderOf(s int, b *rowBag, column int) *rowOrder {
	return j.side[s].rows.orderBy(b, column, s == 0 && j.existential())
}

// test returns for each of some partners of a row whether the pair passes the condition; nil if pairs are not tested.
func (j *join) test(s int, row storedRow, v *joined, partners []int32) []bool {
	if j.pairs == nil {
		return nil
	}
	passed := j.passed
	j.passed = j.tested[:0]
	j.candidates(s, row, v, partners)
	j.pairs.flush()
	j.passed, j.tested = passed, j.passed
	return j.tested
}

// existential reports whether one match settles a row for good: in a semi or anti join with a condition, whose right side is
// never retracted.
func (j *join) existential() bool {
	return j.spec.Kind >= Semi && j.pairs != nil && j.spec.Right.AppendOnly
}

// stopsAtFirst reports whether a row of side s goes to matchFirst. A small other side is cheaper to test in bulk.
func (j *join) stopsAtFirst(s int, v *joined) bool { return j.existential() && v.sides[1-s].large() }

// uncounted is the matchesWord of a row that has an unknown number of matches, one at least.
const uncounted = 1 << 40

var errUncounted = connectors.Permanent(errors.New("the subquery of an EXISTS or IN retracts a row, but the restored state was written " +
	"when its input was append-only: run the query from scratch"))

// matchFirst is match for an existential join. A left row looks for one match, and a right row only at left rows without one.
func (j *join) matchFirst(s int, v *joined, row storedRow, op operators.Op) {
	if s == 0 {
		const growth = 8
		for limit := growth; ; limit *= growth {
			partners := j.probe(s, row, v, limit)
			if slices.Contains(j.test(s, row, v, partners), true) {
				j.counted(s, row, op, uncounted)
				return
			}
			if len(partners) < limit {
				j.counted(s, row, op, 0)
				return
			}
		}
	}
	left, rows, partners := &v.sides[0], j.side[0].rows, j.probe(s, row, v, math.MaxInt)
	for k, passed := range j.test(s, row, v, partners) {
		if partner := rows.row(&left.list, int(partners[k])); passed {
			for _, o := range left.index.orders {
				if o.unmatched {
					o.remove(rows, partner, partners[k])
				}
			}
			*partner.word(matchesWord) = uncounted
			j.turned(0, partner, operators.Insert, operators.Delete)
		}
	}
}

// scaled is ms × unit, saturated.
func scaled(ms flow.Time, unit int64) int64 {
	switch {
	case int64(ms) > math.MaxInt64/unit:
		return math.MaxInt64
	case int64(ms) < math.MinInt64/unit:
		return math.MinInt64
	}
	return int64(ms) * unit
}

// matchKey is match for a semi or anti join without a condition, in which every row matches the whole other side.
func (j *join) matchKey(s int, v *joined, row storedRow, op operators.Op) {
	if s == 0 {
		j.counted(s, row, op, int64(v.sides[1].len()))
		return
	}
	left, rows := &v.sides[0], j.side[0].rows
	if !left.large() {
		j.match(s, v, row, op, left.positions(&j.positions), nil)
		return
	}
	x, step := left.indexed(), int64(1)
	if op == operators.Delete {
		step = -1
	}
	if x.fewest > 0 && x.fewest+step > 0 { // no row gets its first match or loses its last
		x.pending += step
		x.fewest += step
		return
	}
	// The counts may differ, because rows that expire do not decrement them.
	all, fewest := left.positions(&j.positions), int64(math.MaxInt64/2)
	for _, at := range all {
		count := rows.row(&left.list, int(at)).word(matchesWord)
		*count += x.pending
		fewest = min(fewest, *count)
	}
	x.pending, x.fewest = 0, fewest+step
	j.match(s, v, row, op, all, nil)
}
