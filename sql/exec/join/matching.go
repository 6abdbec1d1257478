package join

import (
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/opspec"
)

// matchesByKeyOnly reports whether this is a semi or anti join without a condition.
func (j *symmetricJoin) matchesByKeyOnly() bool { return j.spec.Kind >= opspec.Semi && j.pairs == nil }

// hasNullKey reports whether a NULL in its key prevents a row from matching.
func (j *symmetricJoin) hasNullKey(side *joinSide, row rowstore.Row) bool {
	for k, c := range side.Keys {
		if side.layout.IsNull(row, c) && (j.spec.NullSafe == nil || !j.spec.NullSafe[k]) {
			return true
		}
	}
	return false
}

// maxPairs bounds the candidate pairs that are tested together. The pairs of one row are never divided, so it may be
// exceeded.
const maxPairs = 1 << 14

// testCandidates evaluates the condition for the rows of the current batch from i on, each paired with its partners,
// and leaves the results in passed. It stops after about maxPairs pairs, and returns the first row that it has not
// tested.
func (j *symmetricJoin) testCandidates(s, i int, values []*joinState) int {
	side := &j.side[s]
	for j.passed = j.passed[:0]; i < side.input.Len() && len(j.passed) < maxPairs; i++ {
		row, v := side.layout.Row(&side.input, i), values[j.batchKeys.KeyOfRow[i]]
		if !j.hasNullKey(side, row) && !j.stopsAtFirst(s, v) && !v.paged(1-s) {
			j.writeCandidates(s, row, v, j.partners(s, row, v))
		}
	}
	j.pairs.Flush()
	return i
}

// writeCandidates feeds the pairs of row with each of partners to the condition.
func (j *symmetricJoin) writeCandidates(s int, row rowstore.Row, v *joinState, partners []int32) {
	for _, at := range partners {
		j.writePair(j.pairs, s, row, j.side[1-s].layout.Row(&v.sides[1-s].List, int(at)), operators.Insert)
	}
}

// match emits the changes that adding or retracting a row causes. partners are the positions of its candidates. If
// pairs is set, passed[k] is the result of the condition for partners[k].
func (j *symmetricJoin) match(s int, v *joinState, row rowstore.Row, op operators.Op, partners []int32, passed []bool) {
	n := j.matchPartners(s, v, row, op, partners, passed)
	if j.side[s].countsMatches {
		j.recordMatches(s, row, op, n)
	}
}

// matchPartners emits the pairs for match, and updates the partners' match counts. It returns the number of matches.
func (j *symmetricJoin) matchPartners(s int, v *joinState, row rowstore.Row, op operators.Op, partners []int32, passed []bool) (n int64) {
	other, others := &j.side[1-s], &v.sides[1-s].List
	other.layout.Visits += len(partners)
	for k, at := range partners {
		if j.pairs != nil && !passed[k] {
			continue
		}
		n++
		partner := other.layout.Row(others, int(at))
		if other.countsMatches && op == operators.Insert {
			*partner.Word(rowstore.MatchesWord)++
			if *partner.Word(rowstore.MatchesWord) == 1 {
				j.emitMatchChange(1-s, partner, operators.Insert, operators.Delete)
			}
		}
		if j.spec.Kind < opspec.Semi {
			j.writePair(j.emit, s, row, partner, op)
		}
		if other.countsMatches && op == operators.Delete {
			if *partner.Word(rowstore.MatchesWord) == rowstore.Uncounted {
				j.ctx.Fail(errUncounted)
			}
			*partner.Word(rowstore.MatchesWord)--
			if *partner.Word(rowstore.MatchesWord) == 0 {
				j.emitMatchChange(1-s, partner, operators.Delete, operators.Insert)
			}
		}
	}
	return n
}

// recordMatches stores a row's match count n. It emits the row if it is unmatched in an outer or anti join, or matched
// in a semi join.
func (j *symmetricJoin) recordMatches(s int, row rowstore.Row, op operators.Op, n int64) {
	*row.Word(rowstore.MatchesWord) = n
	if n == 0 && !j.defersUnmatched() {
		j.emitUnmatched(s, row, op)
	} else if n > 0 && j.spec.Kind == opspec.Semi {
		j.emitLeft(row, op)
	}
}

// emitMatchChange emits the change when a stored row gains its first match or loses its last. matched is the op for a
// result that requires a match (semi join), and unmatched is the op for one that requires none (outer and anti joins).
func (j *symmetricJoin) emitMatchChange(s int, row rowstore.Row, matched, unmatched operators.Op) {
	if j.spec.Kind == opspec.Semi {
		j.emitLeft(row, matched)
	} else if !j.defersUnmatched() {
		j.emitUnmatched(s, row, unmatched)
	}
}

// writePair writes a row of side s together with one of the other side.
func (j *symmetricJoin) writePair(to *rowstore.Output, s int, row, partner rowstore.Row, op operators.Op) {
	to.Put(j.side[s].firstColumn, j.side[s].layout, row)
	to.Put(j.side[1-s].firstColumn, j.side[1-s].layout, partner)
	to.EndRow(op)
}

// emitLeft emits a result of a semi or anti join, which has only the left columns.
func (j *symmetricJoin) emitLeft(row rowstore.Row, op operators.Op) {
	j.emit.Put(0, j.side[0].layout, row)
	j.emit.EndRow(op)
}

// emitUnmatched emits a row that has no match, if the kind of join preserves such rows.
func (j *symmetricJoin) emitUnmatched(s int, row rowstore.Row, op operators.Op) {
	switch {
	case s == 0 && j.spec.Kind == opspec.Anti:
		j.emitLeft(row, op)
	case j.side[s].outer:
		j.writePair(j.emit, s, row, j.side[1-s].nulls, op)
	}
}

// testPartners evaluates the condition for a row and each of partners. It returns nil if the join does not test pairs.
// It preserves passed, which may hold results for later rows of the batch.
func (j *symmetricJoin) testPartners(s int, row rowstore.Row, v *joinState, partners []int32) []bool {
	if j.pairs == nil {
		return nil
	}
	passed := j.passed
	j.passed = j.tested[:0]
	j.writeCandidates(s, row, v, partners)
	j.pairs.Flush()
	j.passed, j.tested = passed, j.passed
	return j.tested
}
