package join

import (
	"math"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
)

// This file connects a regular join to its pages. When state has a memory budget and one side of a key grows too large,
// the older rows of that side move from joinState to pages: separate state entries of a bounded size, which the backend
// can evict. v.paged(s) says whether side s has pages. Pages are numbered from 1, and the number 0 means no page.

// pageOut moves the oldest rows of side s to pages, for each key of the current batch that has grown too large.
func (j *symmetricJoin) pageOut(s int, values []*joinState) {
	const sampled = 8 // rows that estimate the size; fewer are never worth a page
	side, limit := &j.side[s], pagingThreshold(j.ctx.State())
	if limit == math.MaxInt { // state has no memory budget
		return
	}
	for k, v := range values {
		bag := &v.sides[s]
		if bag.Len() < min(sampled, pageRows) {
			continue
		}
		size := 0
		for i := range sampled {
			size += side.layout.Bytes(side.layout.Row(&bag.List, (bag.List.Len()-1)*(i+1)/sampled))
		}
		size = size * bag.Len() / sampled
		// A side gets its first pages when it reaches the limit. From then on, rows move as soon as they fill a page.
		if size >= limit || v.paged(s) && (size >= pageBytes || bag.Len() >= pageRows) {
			j.pageOutKey(j.batchKeys.Keys[k], s, v)
		}
	}
}

// pageOutKey moves the oldest rows of one side of a key to pages. It writes only full pages.
func (j *symmetricJoin) pageOutKey(key string, s int, v *joinState) {
	side, pages := &j.side[s], j.pagesOf(key, s)
	all := *side.layout.LiveRows(&v.sides[s])
	moved, size := 0, 0
	sublist := func(from, to int) *rowstore.List {
		return &rowstore.List{First: side.layout.Row(&all, from), N: int32(to - from)}
	}
	for i := 0; i < all.Len() && moved < maxMovedRows; i++ {
		size += side.layout.Bytes(side.layout.Row(&all, i))
		if size >= pageBytes || i+1-moved == pageRows {
			indexed := !side.AppendOnly // only retractions need to find a row by its hash
			pages.add(sublist(moved, i+1), indexed)
			v.setPaged(s, true)
			moved, size = i+1, 0
		}
	}
	// Copy the remaining rows to a new list, so that the memory of the old one is freed.
	v.sides[s] = rowstore.Bag{}
	if moved < all.Len() {
		side.layout.AddAll(&v.sides[s].List, sublist(moved, all.Len()))
	}
}

// matchPaged matches a row whose other side has pages, and emits the changes. It visits the partners in arrival order:
// page by page, and then those in v.
func (j *symmetricJoin) matchPaged(s int, key string, v *joinState, row rowstore.Row, op operators.Op) {
	pages, matches := j.pagesOf(key, 1-s), int64(0)
	var part joinState // holds one page at a time
	for n, next := pages.first(), int64(0); n != 0; n = next {
		rows := &part.sides[1-s].List
		*rows, next = pages.read(n)
		partners := part.sides[1-s].Positions(&j.positions)
		found := j.matchPartners(s, &part, row, op, partners, j.testPartners(s, row, &part, partners))
		matches += found
		if found > 0 && j.side[1-s].countsMatches {
			pages.write(n, rows) // the partners' match counts have changed
		}
	}
	partners := j.partners(s, row, v)
	matches += j.matchPartners(s, v, row, op, partners, j.testPartners(s, row, v, partners))
	if j.side[s].countsMatches {
		j.recordMatches(s, row, op, matches)
	}
}

// retractPaged removes the newest row that equals row from a side that has pages.
func (j *symmetricJoin) retractPaged(s int, key string, v *joinState, row rowstore.Row) {
	before := v.sides[s].Len()
	j.side[s].layout.Retract(&v.sides[s], row)
	if v.sides[s].Len() == before { // the row was not among the newest rows, which are in v
		pages := j.pagesOf(key, s)
		pages.retract(row)
		v.setPaged(s, pages.first() != 0)
	}
}

// expirePaged removes the expired rows from the pages of a side.
func (j *symmetricJoin) expirePaged(s int, key string, v *joinState, until flow.Time) {
	pages := j.pagesOf(key, s)
	pages.expire(until)
	v.setPaged(s, pages.first() != 0)
}

// scheduleRestoredPages schedules the expiry of the paged rows of restored keys.
func (j *symmetricJoin) scheduleRestoredPages(keys []string) {
	for _, key := range keys {
		for s := range j.side {
			pages, last := j.pagesOf(key, s), flow.MinTime
			for n := pages.first(); n != 0 && j.side[s].TTL > 0; {
				var bag rowstore.Bag
				bag.List, n = pages.read(n)
				last = j.scheduleTTL(s, key, &bag, last)
			}
		}
	}
}

// maxMovedRows bounds the rows of one key that move to pages after one batch, and so the pause. It exceeds the batch
// size, so that paging keeps up with the input.
const maxMovedRows = 4 * column.BatchRows
