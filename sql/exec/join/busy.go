package join

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// This file decides whether a large side of a key is busy. A busy side stays in its bag, or returns to it from its
// trees (large.go). A bag is fast to search, but each checkpoint writes all of it. A tree is slow to search, but a
// checkpoint writes only its changed pages.
//
// To compare those costs, each large side has a credit, whose unit is the cost of copying one row:
//
//   - The side earns credit for each search that it would need in a tree. That is each retraction of one of its rows,
//     and each probe from the other side if the join can search a bag (searchesBags).
//   - It pays for each checkpoint, in proportion to its rows.
//   - In a join with an opspec.Range it also pays for each probe, which scans the bag, because only a tree has the
//     index.
//
// A side that only grows earns nothing, so a table is paged by the time that it is filled.

const (
	// searchCredit is added to a side's credit for each search.
	searchCredit = 16
	// A checkpoint costs checkpointDebit for each row of the side. A scan costs one unit for each scannedPerDebit rows.
	checkpointDebit, scannedPerDebit = 2, 8
	// A side can have up to fullCredit for each of its rows. A paged side returns to its bag only at that maximum, but
	// remains busy down to 1/fullCredit for each row, so that it does not move back and forth.
	fullCredit = 4
	// maxBusyRows is the most rows of a busy side. It bounds the pause while a side moves between its bag and its trees.
	maxBusyRows = 1 << 19
	// maxBufferedRows may wait in the bag of a side that grows quickly, so that several share the change of an index page.
	maxBufferedRows = 1 << 13
	// maxWatchedKeys bounds sidePaging.traffic in a job without checkpoints.
	maxWatchedKeys = 1 << 16
)

// traffic describes the recent use of a large side. It is not stored.
type traffic struct {
	rows, credit int
	changes      int // since the last checkpoint
}

func (t *traffic) busy() bool {
	return t != nil && t.credit > t.rows/fullCredit && t.rows <= maxBusyRows
}

// searchesBags reports whether probe.go narrows the candidates of a large bag.
func (j *symmetricJoin) searchesBags() bool {
	return j.spec.Band != nil || j.spec.AnyOf != nil || j.existential()
}

// placeSides accounts for a batch from side s before it is processed, and moves large sides to where they then belong.
func (j *symmetricJoin) placeSides(s int, b *column.Batch, rows []int32, values []*joinState) {
	var retractions []int32
	small := min(j.maxRows, maxScannedRows)
	for k, v := range values {
		if v.large == nil && v.sides[0].List.Len() <= small && v.sides[1].List.Len() <= small || j.defersUnmatched() {
			continue
		}
		if retractions == nil {
			retractions = j.countRetractions(b, rows)
		}
		key, changes := j.batchKeys.Keys[k], int(j.batchKeys.Counts[k])
		j.credit(key, v, s, searchCredit*int(retractions[k])).changes += changes
		switch partners := v.rows(1 - s); {
		case j.spec.Range != nil:
			t := j.credit(key, v, 1-s, -changes*partners/scannedPerDebit)
			if v.paged(1-s) || !t.busy() && partners > maxScannedRows && v.rows(s)+changes > 1 { // only a tree has the index
				j.pagedSide(key, v, 1-s).expectProbes(int64(changes))
			}
		case j.searchesBags():
			j.credit(key, v, 1-s, searchCredit*changes)
		}
	}
}

// countRetractions returns a count for each key of the current batch.
func (j *symmetricJoin) countRetractions(b *column.Batch, rows []int32) []int32 {
	j.retractions = rowdata.Resize(j.retractions, len(j.batchKeys.Keys))
	clear(j.retractions)
	for i := 0; b.Ops != nil && i < len(rows); i++ {
		if b.Ops[rows[i]].Retracts() {
			j.retractions[j.batchKeys.KeyOfRow[i]]++
		}
	}
	return j.retractions
}

// credit adds amount, which may be negative, to the credit of side s, and returns the side's traffic. If the side is
// paged, its credit is full, and it fits in memory, it moves back to its bag.
func (j *symmetricJoin) credit(key string, v *joinState, s, amount int) *traffic {
	side := &j.side[s]
	t := side.traffic[key]
	if t == nil {
		if side.traffic == nil || len(side.traffic) >= maxWatchedKeys {
			side.traffic = map[string]*traffic{}
		}
		t = &traffic{}
		side.traffic[strings.Clone(key)] = t
	}
	t.rows = v.rows(s)
	t.credit = min(max(t.credit+amount, 0), fullCredit*t.rows)
	if v.paged(s) && t.busy() && t.credit == fullCredit*t.rows && j.fitsInBag(v, s) {
		if p := j.pagedSide(key, v, s); !v.large[0].uncounted() || j.existential() {
			p.moveToBag()
		} else if s == 0 {
			p.resumeCounting()
		}
	}
	return t
}

func (j *symmetricJoin) fitsInBag(v *joinState, s int) bool {
	return int(v.large[s].bytes) < j.maxBytes()/2
}

// resumeCounting is moveToBag for the uncounted left side of a NOT IN (largesemi.go). A row in a bag can lose a match
// only if its matches were counted. So the right side moves to its bag too, and the matches of each left row are
// counted again. Nothing moves if the right side does not fit in memory, or if it is larger than the left side and not
// busy.
func (p pagedSide) resumeCounting() {
	j, v := p.j, p.v
	if !j.stopsCounting() || j.spec.AnyOf == nil || !j.fitsInBag(v, 1) || v.rows(1) > v.rows(0) && !j.side[1].traffic[p.owner].busy() {
		return
	}
	j.pagedSide(p.owner, v, 1).moveToBag()
	p.moveToBag()
	for i := range v.sides[0].Len() {
		row := p.layout.Row(&v.sides[0].List, i)
		if matchesOf(row) > 0 {
			passed := j.testPartners(0, row, v, j.partners(0, row, v))
			*row.Word(rowstore.MatchesWord) = int64(len(slices.DeleteFunc(passed, func(ok bool) bool { return !ok })))
		}
	}
}

// debitCheckpoint charges each large side for a checkpoint, and forgets the sides that have no credit left.
func (j *symmetricJoin) debitCheckpoint() {
	for s := range j.side {
		for key, t := range j.side[s].traffic {
			t.credit, t.changes = t.credit-checkpointDebit*t.rows, 0
			if t.credit <= 0 {
				delete(j.side[s].traffic, key)
			}
		}
	}
}

// moveToBag ends the paging of the side.
func (p pagedSide) moveToBag() {
	var all rowstore.List
	p.layout.Reserve(&all, p.v.rows(p.s))
	for in := range p.all() {
		p.layout.AddAll(&all, &in.sides[p.s].List)
	}
	p.layout.AddAll(&all, p.layout.LiveRows(&p.v.sides[p.s]))
	p.log().Drop()
	for i := range p.indexes {
		p.index(i).Drop()
	}
	p.v.sides[p.s], *p.largeSide = rowstore.Bag{List: all}, largeSide{}
}
