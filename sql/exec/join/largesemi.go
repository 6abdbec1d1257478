package join

import (
	"errors"
	"slices"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec/internal/overflow"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
)

// This file has semi and anti joins with a condition, for keys whose left side is paged. Such a join normally counts
// the matches of each left row, which visits all matching pairs. An uncounted side records only whether a row has a
// match.
//
// Each key in the indexes of an uncounted side begins with a class byte, which separates the unmatched rows from the
// matched ones:
//
//   - A new right row can change the result only of unmatched rows, so it searches that class (gainMatch).
//   - A retracted right row searches the matched class. For each row that it has matched, the join looks for another
//     match on the right side, and moves the row to the unmatched class if there is none (loseMatch).
//
// A side is flushed if its bag is empty, so that its trees have all its rows.

var (
	noClasses   = []string{""}
	bothClasses = []string{"\x00", "\x01"} // unmatched and matched
)

var errCountsDropped = connectors.Permanent(errors.New("an EXISTS or IN compares only keys, but its restored state was written " +
	"with a further condition, and has no counts of matches: run the query from scratch"))

// stopsCounting reports whether paged left sides become uncounted. With a time to live they do not, because a right row that has
// expired still counts as a match.
func (j *symmetricJoin) stopsCounting() bool {
	return j.existential() || j.spec.Kind.IsSemiOrAnti() && j.spec.IndexDecides && j.spec.Right.TTL == 0 && !j.defersUnmatched()
}

func (p pagedSide) classes() []string {
	if p.uncounted() {
		return bothClasses
	}
	return noClasses
}

func (p pagedSide) classOf(row rowstore.Row) string {
	if p.uncounted() && matchesOf(row) > 0 {
		return bothClasses[1]
	}
	return p.classes()[0]
}

// dropCount replaces a positive match count by rowstore.Uncounted, if the side is uncounted.
func (p pagedSide) dropCount(row rowstore.Row) {
	if p.uncounted() {
		*row.Word(rowstore.MatchesWord) = min(max(matchesOf(row), 0), 1) * rowstore.Uncounted
	}
}

// hasMatch reports whether a flushed right side has a match for a left row. The first candidate often is one, so it
// tries one candidate, and then ever more, before it scans the side.
func (p pagedSide) hasMatch(row rowstore.Row) bool {
	anyIn := func(source parts) bool {
		for in, positions := range source {
			p.j.visited += len(positions)
			if slices.Contains(p.j.testPartners(0, row, &in.joinState, positions), true) {
				return true
			}
		}
		return false
	}
	const growth = 8
	spans := p.spansFor(row)
	for limit := 1; spans != nil && limit <= p.lookupLimit(); limit *= growth {
		serials, complete := p.serialsIn(spans, noClasses, limit)
		if found := anyIn(p.withSerials(inArrivalOrder(serials))); found || complete {
			return found
		}
	}
	return anyIn(p.all())
}

// gainMatch matches a new right row with a flushed, uncounted left side.
func (p pagedSide) gainMatch(row rowstore.Row) {
	p.changeClass(row, p.spansFor(row), 0, func(left rowstore.Row) bool {
		p.j.emitFirstMatch(0, left)
		return true
	})
}

// loseMatch removes a row from the right side, and updates a flushed, uncounted left side.
func (p pagedSide) loseMatch(row rowstore.Row) {
	j := p.j
	j.tests = operators.Delete
	right := j.pagedSide(p.owner, p.v, 1)
	right.retract(row)
	right.flush()
	spans := p.spansFor(row)
	if j.spec.IndexDecides && j.spec.Range != nil && len(spans) == 1 {
		spans[0] = p.beyond(spans[0], right)
	} else if j.isStored(1, p.owner, p.v, row) { // an equal row has the same matches
		return
	}
	p.changeClass(row, spans, 1, func(left rowstore.Row) bool {
		lost := !right.hasMatch(left)
		if lost {
			j.emitLastMatchLost(0, left)
		}
		return lost
	})
}

// beyond narrows the span of a retracted right row to the left rows that no remaining right row matches. The condition
// must be one inequality, so that the most extreme right row matches every left row that any other does.
//
// For l.v < r.v, if the right row 9 is retracted and the greatest remaining one is 7, only the left rows from 7 up to 9
// lose their match.
func (p pagedSide) beyond(in span, right pagedSide) span {
	const hashBytes = 4
	below := p.isBelow(p.j.spec.Range.Bounds[0])
	var extreme overflow.Entry
	if below {
		extreme = right.index(0).Last()
	} else {
		extreme = right.index(0).First(validOperand)
	}
	if extreme.N == 0 || extreme.Key[:1] != validOperand {
		return in
	}
	covered := p.rangeOf(operands{extreme.Key[:len(extreme.Key)-hashBytes-serialBytes]})
	if below {
		in.from = covered.to
	} else {
		in.to = min(in.to, covered.from)
	}
	return in
}

// changeClass visits the left rows of a class that match a right row. class is 0 for the unmatched rows, and 1 for the
// matched ones. Each row for which moves returns true moves to the other class.
func (p pagedSide) changeClass(row rowstore.Row, spans []span, class int, moves func(left rowstore.Row) bool) {
	if spans == nil {
		spans = []span{everyValue}
	}
	var inClass []int32
	for in, positions := range p.candidates(spans, bothClasses[class:][:1]) {
		p.j.visited += len(positions)
		inClass = slices.DeleteFunc(append(inClass[:0], positions...), func(at int32) bool {
			return (matchesOf(p.layout.Row(&in.sides[0].List, int(at))) > 0) != (class == 1)
		})
		var rows []storedRow
		for k, passed := range p.j.testPartners(1, row, &in.joinState, inClass) {
			if passed {
				rows = append(rows, p.rowOf(in, inClass[k]))
			}
		}
		moved := rows[:0]
		for _, r := range rows {
			if moves(r.Row) {
				moved = append(moved, r)
			}
		}
		p.setInIndexes(moved, false)
		for _, r := range moved {
			*r.Word(rowstore.MatchesWord) ^= rowstore.Uncounted
		}
		p.setInIndexes(moved, true)
	}
}
