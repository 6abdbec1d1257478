package exec

import (
	"sort"
)

// This file keeps the rows of a Top-N partition in order. A small partition is a sorted list. A large one appends to its
// list, and has the order in bagIndex.ranks.

// rankEntry is the position of a row in the list. Its abbreviated key decides most comparisons, which then need not read the row.
type rankEntry struct {
	key abbreviatedKey
	at  int32
}

// search returns the first place whose row follows the given one, or ties with it and has at least the position from.
func (r *rank) search(kept *rowBag, row storedRow, key *abbreviatedKey, from int32) int {
	return r.ranksOf(kept).search(func(e *rankEntry) bool {
		for i := range key {
			if key[i] != e.key[i] {
				return key[i] < e.key[i]
			}
		}
		c := r.rows.compare(r.spec.By, row, r.rows.row(&kept.list, int(e.at)))
		return c < 0 || c == 0 && e.at >= from
	})
}

// rowAt is the row in place n, which counts from 0; the zero row if there are fewer.
func (r *rank) rowAt(kept *rowBag, n int) storedRow {
	if n >= kept.len() {
		return storedRow{}
	}
	if kept.index != nil {
		n = int(kept.index.ranks.at(n).at)
	}
	return r.rows.row(&kept.list, n)
}

// ranksOf returns the order of a large partition, which it creates from the sorted list if there is none.
func (r *rank) ranksOf(kept *rowBag) *sequence[rankEntry] {
	x := kept.indexed()
	if x.ranks == nil {
		x.ranks = &sequence[rankEntry]{}
		for at := range kept.list.n {
			x.ranks.push(rankEntry{r.rows.abbreviate(r.spec.By, r.rows.row(&kept.list, int(at))), at})
		}
	}
	return x.ranks
}

// place adds a row to a partition, and returns its place.
func (r *rank) place(kept *rowBag, row storedRow) int {
	if !kept.large() || r.spec.NewestFirst { // only deduplication, which keeps one row, puts the newest first
		n := sort.Search(kept.len(), func(n int) bool { return r.before(row, r.rows.row(&kept.list, n)) })
		r.rows.insert(&kept.list, n, row)
		return n
	}
	key := r.rows.abbreviate(r.spec.By, row)
	n := r.search(kept, row, &key, kept.list.n)
	kept.index.ranks.insert(n, rankEntry{key, kept.list.n})
	r.rows.put(kept, row)
	return n
}

// find returns the first place that has a row equal to the given one, or -1. The caller must then call drop with that place.
func (r *rank) find(kept *rowBag, row storedRow) int {
	order := func(at int) int { return r.rows.compare(r.spec.By, row, r.rows.row(&kept.list, at)) }
	if !kept.large() || r.spec.NewestFirst {
		for n, _ := sort.Find(kept.len(), order); n < kept.len() && order(n) == 0; n++ {
			if r.rows.equal(row, r.rows.row(&kept.list, n)) {
				return n
			}
		}
		return -1
	}
	key := r.rows.abbreviate(r.spec.By, row)
	if kept.index == nil || kept.index.chains == nil { // they are needed only where rows tie
		if n := r.search(kept, row, &key, 0); n < kept.len() && r.rows.equal(row, r.rowAt(kept, n)) {
			return n
		}
	}
	found := r.rows.unlink(kept, row)
	if found == noRow {
		return -1
	}
	return r.search(kept, row, &key, found)
}

// drop removes the row in place n.
func (r *rank) drop(kept *rowBag, n int) {
	if kept.index == nil {
		r.rows.remove(&kept.list, n)
		return
	}
	r.rows.bury(kept, kept.index.ranks.at(n).at)
	kept.index.ranks.remove(n)
	r.rows.compact(kept)
}
