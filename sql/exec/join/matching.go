package join

import (
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/opspec"
)

// This file matches one row against its partners, and emits the changes of the result. op is Insert if the row is being
// added, and Delete if it is being retracted.
//
// The condition is evaluated for many pairs at once. writeCandidates writes pairs to j.pairs. When that buffer is full
// or flushed, its callback evaluates the condition, and appends one bool for each pair to j.passed.

// matchesByKeyOnly reports whether this is a semi or anti join without a condition.
func (j *symmetricJoin) matchesByKeyOnly() bool { return j.spec.Kind.IsSemiOrAnti() && !j.testsPairs() }

// hasNullKey reports whether a NULL in its key prevents a row from matching. In a null-safe key column, which is
// compared by IS NOT DISTINCT FROM, it does not.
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
// and leaves the results in j.passed. values has the state of each distinct key of the batch. It stops after about
// maxPairs pairs, and returns the first row that it has not tested.
func (j *symmetricJoin) testCandidates(s int, b *column.Batch, rows []int32, i int, values []*joinState) (end int) {
	side := &j.side[s]
	for j.passed = j.passed[:0]; i < side.input.Len() && len(j.passed) < maxPairs; i++ {
		row, v := side.layout.Row(&side.input, i), values[j.batchKeys.KeyOfRow[i]]
		// Skip the rows that processBatch does not pass to match. A row with a NULL key matches nothing, and matchFirst
		// and processPaged test their own pairs.
		if !j.hasNullKey(side, row) && !j.stopsAtFirst(s, v) && !v.paged(1-s) {
			j.tests = b.Op(int(rows[i]))
			j.writeCandidates(s, row, v, j.partners(s, row, v))
		}
	}
	j.pairs.Flush() // completes j.passed
	return i
}

// writeCandidates feeds the pairs of row with each of partners to the condition.
func (j *symmetricJoin) writeCandidates(s int, row rowstore.Row, v *joinState, partners []int32) {
	for _, at := range partners {
		j.writePair(j.pairs, s, row, j.side[1-s].layout.Row(&v.sides[1-s].List, int(at)), j.tests)
	}
}

// match emits the changes that adding or retracting a row causes. partners are the positions of its candidates. If the
// join tests pairs, passed[k] is the result of the condition for partners[k]. Otherwise all partners count as matches.
func (j *symmetricJoin) match(s int, v *joinState, row rowstore.Row, op operators.Op, partners []int32, passed []bool) {
	n := j.matchPartners(s, v, row, op, partners, passed)
	if j.side[s].countsMatches {
		j.recordMatches(s, row, op, n)
	}
}

// matchPartners emits the pairs for match, and updates the partners' match counts. It returns the number of matches.
func (j *symmetricJoin) matchPartners(s int, v *joinState, row rowstore.Row, op operators.Op, partners []int32, passed []bool) (n int64) {
	other, others := &j.side[1-s], &v.sides[1-s].List
	other.layout.Visits += len(partners) // a measure of work, for tests
	j.visited += len(partners)
	for k, at := range partners {
		if j.testsPairs() && !passed[k] {
			continue
		}
		n++
		partner := other.layout.Row(others, int(at))
		if other.countsMatches && op == operators.Insert {
			*partner.Word(rowstore.MatchesWord)++
			if *partner.Word(rowstore.MatchesWord) == 1 {
				j.emitFirstMatch(1-s, partner)
			}
		}
		if j.spec.Kind.EmitsPairs() {
			j.writePair(j.emit, s, row, partner, op)
		}
		if other.countsMatches && op == operators.Delete {
			// While the right input was append-only, a semi or anti join stopped counting at a row's first match. Such
			// a count cannot be decremented. This happens only after a restore with a changed query.
			if *partner.Word(rowstore.MatchesWord) == rowstore.Uncounted {
				j.ctx.Fail(errUncounted)
			}
			*partner.Word(rowstore.MatchesWord)--
			if *partner.Word(rowstore.MatchesWord) == 0 {
				j.emitLastMatchLost(1-s, partner)
			}
		}
	}
	return n
}

// recordMatches stores a row's match count n. A semi join emits the row if it has a match. An outer or anti join emits
// the row if it has none, unless the join holds unmatched rows back until they expire (defersUnmatched).
func (j *symmetricJoin) recordMatches(s int, row rowstore.Row, op operators.Op, n int64) {
	*row.Word(rowstore.MatchesWord) = n
	if n == 0 && !j.defersUnmatched() {
		j.emitUnmatched(s, row, op)
	} else if n > 0 && j.spec.Kind == opspec.Semi {
		j.emitLeft(row, op)
	}
}

// emitFirstMatch emits the change when a stored row gains its first match. A semi join inserts the row. An outer or
// anti join retracts the unmatched row, unless it has held that row back.
func (j *symmetricJoin) emitFirstMatch(s int, row rowstore.Row) {
	if j.spec.Kind == opspec.Semi {
		j.emitLeft(row, operators.Insert)
	} else if !j.defersUnmatched() {
		j.emitUnmatched(s, row, operators.Delete)
	}
}

// emitLastMatchLost emits the change when a stored row loses its last match. It undoes emitFirstMatch.
func (j *symmetricJoin) emitLastMatchLost(s int, row rowstore.Row) {
	if j.spec.Kind == opspec.Semi {
		j.emitLeft(row, operators.Delete)
	} else if !j.defersUnmatched() {
		j.emitUnmatched(s, row, operators.Insert)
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
// The result is valid until the next call.
func (j *symmetricJoin) testPartners(s int, row rowstore.Row, v *joinState, partners []int32) []bool {
	if !j.testsPairs() {
		return nil
	}
	// The callback of j.pairs appends to j.passed, which may still hold the results for later rows of the batch. Set those
	// aside, and let the callback fill j.tested instead.
	batchResults := j.passed
	j.passed = j.tested[:0]
	j.writeCandidates(s, row, v, partners)
	j.pairs.Flush()
	j.tested = j.passed
	j.passed = batchResults
	return j.tested
}
