package join

import (
	"slices"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
)

// This file matches an arriving row when the other side of its key is paged, which means stored in trees (large.go).
// Visiting all rows of such a side is expensive, so the code visits as few as it can:
//
//   - A span is a range of one of the side's indexes. A list of spans selects the candidates for a match. A nil list
//     selects all rows, and an empty list selects none.
//   - A paged left side of a semi or anti join may be uncounted: its rows record only whether they have a match
//     (largesemi.go).
//   - Without a condition, all rows of a side gain or lose a match together. Their counts then change through
//     largeSide.pending, and largeSide.fewest shows whether any count can reach or leave 0.
//   - An update arrives as a retraction and then an insertion, its two halves. If both are in one batch, the join may
//     skip the partners for which the update changes nothing (opspec.Updates).

// halfUpdate is the state that an update's retraction passes to its insertion. symmetricJoin.halfUpdates holds it under
// the insertion's index in the batch.
type halfUpdate struct {
	spans   []span       // the retraction has visited only these, so the insertion must do the same
	retract rowstore.Row // or else the retraction is postponed until after the insertion
}

// processPaged matches row i of the current batch, which is rows[i] of b, against the paged other side, and adds it to
// its own side s or retracts it there. v is the state of the row's key.
//
// The cases that do not call updateState count the row off in batchKeys.Counts themselves.
func (j *symmetricJoin) processPaged(s int, b *column.Batch, rows []int32, i int, v *joinState, op operators.Op) {
	side, k := &j.side[s], j.batchKeys.KeyOfRow[i]
	row, other := side.layout.Row(&side.input, i), j.pagedSide(j.batchKeys.Keys[k], v, 1-s)
	other.probes = int(j.batchKeys.Counts[k])
	half, isSecondHalf := j.halfUpdates[i]
	delete(j.halfUpdates, i)
	next := j.insertionAfter(s, b, rows, i, v)
	switch {
	case other.uncounted() && next >= 0:
		// The retraction waits until after its insertion, so that no left row loses its match only to regain it.
		j.halfUpdates[next] = halfUpdate{retract: row}
		j.batchKeys.Counts[k]--
	case other.uncounted() && op == operators.Delete:
		other.flush()
		other.loseMatch(row)
		j.batchKeys.Counts[k]--
	case other.uncounted():
		other.flush()
		other.gainMatch(row)
		j.updateState(s, k, v, row, op)
		if isSecondHalf {
			other.loseMatch(half.retract)
		}
	default:
		if next >= 0 {
			other.flush()
			half.spans = other.spansForUpdate(row, side.layout.Row(&side.input, next))
			j.halfUpdates[next] = half
		}
		other.match(row, op, half.spans)
		j.updateState(s, k, v, row, op)
	}
}

// insertionAfter returns the index of the insertion that completes an update which row i begins, or -1 if the join must
// process row i by itself. The insertion must be the batch's next row of the same key, row i must retract a stored row,
// and spec.Updates must allow skipping partners.
func (j *symmetricJoin) insertionAfter(s int, b *column.Batch, rows []int32, i int, v *joinState) int {
	side, k := &j.side[s], j.batchKeys.KeyOfRow[i]
	if j.spec.Updates == nil || side.countsMatches || !b.Op(int(rows[i])).Retracts() || j.spec.Rewrites.In(j.ctx) {
		return -1
	}
	next := i + 1 + slices.Index(j.batchKeys.KeyOfRow[i+1:len(rows)], k)
	if next == i || b.Op(int(rows[next])).Retracts() || !j.isStored(s, j.batchKeys.Keys[k], v, side.layout.Row(&side.input, i)) {
		return -1
	}
	return next
}

// match is symmetricJoin.match for a row of the other side: it emits the row's changes, and records its number of
// matches if its side counts them. If spans is not nil, it replaces the spans that the condition would select.
func (p pagedSide) match(row rowstore.Row, op operators.Op, spans []span) {
	j, s, matches := p.j, 1-p.s, int64(0)
	switch {
	case s == 0 && j.matchesByKeyOnly():
		// Every right row matches: those in the trees, and those that are still buffered.
		matches = p.rows + int64(p.v.sides[1].Len())
	case s == 0 && j.stopsCounting():
		// One match decides the result of the left row, so the search ends at the first.
		if !j.existential() { // only a paged side can lose a match that was not counted
			j.pagedSide(p.owner, p.v, 0)
		}
		p.flush()
		if p.hasMatch(row) {
			matches = rowstore.Uncounted
		}
	default:
		p.flush()
		matches = p.matchEach(row, op, spans)
	}
	if j.side[s].countsMatches {
		j.recordMatches(s, row, op, matches)
	}
}

// matchEach emits the changes for each match of a row of the other side, updates the match counts of p's rows, and
// returns the number of matches that it has visited. p must be flushed. spans is as in match.
func (p pagedSide) matchEach(row rowstore.Row, op operators.Op, spans []span) (matches int64) {
	j, s, step := p.j, 1-p.s, int64(1)
	if op == operators.Delete {
		step = -1
	}
	if spans == nil {
		spans = p.spansFor(row)
	}
	if j.matchesByKeyOnly() && p.fewest > 0 && p.fewest+step > 0 { // no row gets its first match or loses its last
		spans = []span{}
	}
	// A visit to all rows is the chance to make the lower bound fewest exact.
	findsFewest := j.matchesByKeyOnly() && spans == nil
	if findsFewest {
		p.fewest = noFewest
	}
	if spans == nil || len(spans) > 0 {
		for in, positions := range p.candidates(spans, noClasses) {
			for i := 0; findsFewest && i < len(positions); i++ {
				p.fewest = min(p.fewest, matchesOf(p.rowOf(in, positions[i]).Row))
			}
			matches += j.matchPartners(s, &in.joinState, row, op, positions, j.testPartners(s, row, &in.joinState, positions))
		}
	}
	if p.countsMatches && !p.storesEachCount() {
		p.pending += step
		p.fewest += step
	}
	return matches
}
