package join

import (
	"errors"
	"math"
	"slices"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
)

// This file has two shortcuts for semi joins (EXISTS, IN) and anti joins (NOT EXISTS, NOT IN), which only ask whether a
// left row has a match. They keep a hot key from costing a visit of every partner for every row. matchFirst stops at
// the first match, and matchKey counts partners without visiting them. Both replace the general method match.

// existential reports whether a row's first match decides its result for good. That holds in a semi or anti join with a
// condition whose right side is append-only.
func (j *symmetricJoin) existential() bool {
	return j.spec.Kind.IsSemiOrAnti() && j.testsPairs() && j.spec.Right.AppendOnly
}

// stopsAtFirst reports whether matchFirst handles a row of side s. A small other side is cheaper to test in bulk.
func (j *symmetricJoin) stopsAtFirst(s int, v *joinState) bool {
	return j.existential() && v.sides[1-s].IsLarge()
}

// errUncounted fails a job that would have to decrement a match count which matchFirst did not keep.
var errUncounted = connectors.Permanent(errors.New("the subquery of an EXISTS or IN retracts a row, but the restored state was written " +
	"when its input was append-only: run the query from scratch"))

// matchFirst matches a row in an existential join. A left row looks for one match, and a right row looks only at the
// left rows that have none yet. A matched left row gets the count rowstore.Uncounted, which stands for "at least one".
func (j *symmetricJoin) matchFirst(s int, v *joinState, row rowstore.Row, op operators.Op) {
	if s == 0 {
		// Test the first 8 partners, then the first 64, and so on, until one matches or all were tested.
		const growth = 8
		for limit := growth; ; limit *= growth {
			partners := j.probe(s, row, v, limit)
			j.visited = len(partners)
			if slices.Contains(j.testPartners(s, row, v, partners), true) {
				j.recordMatches(s, row, op, rowstore.Uncounted)
				return
			}
			if len(partners) < limit {
				j.recordMatches(s, row, op, 0)
				return
			}
		}
	}
	left, rows, partners := &v.sides[0], j.side[0].layout, j.probe(s, row, v, math.MaxInt)
	j.visited = len(partners)
	for k, passed := range j.testPartners(s, row, v, partners) {
		partner := rows.Row(&left.List, int(partners[k]))
		if passed {
			// Take the left row out of the indexes of unmatched rows, so that later right rows do not visit it.
			for _, o := range left.Index.Orders {
				if o.Unmatched {
					o.Remove(rows, partner, partners[k])
				}
			}
			*partner.Word(rowstore.MatchesWord) = rowstore.Uncounted
			j.emitFirstMatch(0, partner)
		}
	}
}

// matchKey matches a row in a semi or anti join without a condition, where every partner is a match.
//
// A right row changes the match count of every left row by one. For a large left side, that change is only added to
// index.Pending, so the true count of a row is its MatchesWord plus Pending. index.Fewest is a lower bound of the true
// counts. The rows are visited only when a count may reach or leave 0, because only that changes the result.
func (j *symmetricJoin) matchKey(s int, v *joinState, row rowstore.Row, op operators.Op) {
	if s == 0 {
		j.recordMatches(s, row, op, int64(v.sides[1].Len()))
		return
	}
	left, rows := &v.sides[0], j.side[0].layout
	if !left.IsLarge() {
		j.match(s, v, row, op, left.Positions(&j.positions), nil)
		return
	}
	index, step := left.EnsureIndex(), int64(1)
	if op == operators.Delete {
		step = -1
	}
	if index.Fewest > 0 && index.Fewest+step > 0 { // no row gets its first match or loses its last
		index.Pending += step
		index.Fewest += step
		return
	}
	// Apply Pending to each row, find the smallest count, and let match apply this step. The counts may differ, because
	// right rows that expire do not decrement them.
	all, fewest := left.Positions(&j.positions), int64(math.MaxInt64/2) // halved, so that adding step cannot overflow
	for _, at := range all {
		count := rows.Row(&left.List, int(at)).Word(rowstore.MatchesWord)
		*count += index.Pending
		fewest = min(fewest, *count)
	}
	index.Pending, index.Fewest = 0, fewest+step
	j.match(s, v, row, op, all, nil)
}
