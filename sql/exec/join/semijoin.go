package join

import (
	"errors"
	"math"
	"slices"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/opspec"
)

// existential reports whether a row's first match decides its result for good. That holds in a semi or anti join with a
// condition whose right side is append-only.
func (j *symmetricJoin) existential() bool {
	return j.spec.Kind >= opspec.Semi && j.pairs != nil && j.spec.Right.AppendOnly
}

// stopsAtFirst reports whether matchFirst handles a row of side s. A small other side is cheaper to test in bulk.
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
	for k, passed := range j.testPartners(s, row, v, partners) {
		partner := rows.Row(&left.List, int(partners[k]))
		if passed {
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

// matchKey is match for a semi or anti join without a condition, in which every row matches the whole other side. For a
// large left side it defers the updates of the match counts: the index has their pending sum and the smallest count.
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
	// The counts may differ, because rows that expire do not decrement them.
	all, fewest := left.Positions(&j.positions), int64(math.MaxInt64/2)
	for _, at := range all {
		count := rows.Row(&left.List, int(at)).Word(rowstore.MatchesWord)
		*count += index.Pending
		fewest = min(fewest, *count)
	}
	index.Pending, index.Fewest = 0, fewest+step
	j.match(s, v, row, op, all, nil)
}
