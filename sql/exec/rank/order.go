package rank

import (
	"sort"

	"github.com/weirstream/weir/sql/exec/internal/rowstore"
)

// search returns the first place whose row follows the given one, or ties with it and has at least the position from.
func (r *topN) search(kept *rowstore.Bag, row rowstore.Row, key *rowstore.AbbreviatedKey, from int32) int {
	return r.ranksOf(kept).Search(func(e *rowstore.RankEntry) bool {
		for i := range key {
			if key[i] != e.Key[i] {
				return key[i] < e.Key[i]
			}
		}
		c := r.rows.Compare(r.spec.By, row, r.rows.Row(&kept.List, int(e.At)))
		return c < 0 || c == 0 && e.At >= from
	})
}

// rowAt is the row in place n, which counts from 0; the zero row if there are fewer.
func (r *topN) rowAt(kept *rowstore.Bag, n int) rowstore.Row {
	if n >= kept.Len() {
		return rowstore.Row{}
	}
	if kept.Index != nil {
		n = int(kept.Index.Ranks.At(n).At)
	}
	return r.rows.Row(&kept.List, n)
}

// ranksOf returns the order of a large partition, which it creates from the sorted list if there is none.
func (r *topN) ranksOf(kept *rowstore.Bag) *rowstore.Sequence[rowstore.RankEntry] {
	x := kept.EnsureIndex()
	if x.Ranks == nil {
		x.Ranks = &rowstore.Sequence[rowstore.RankEntry]{}
		for at := range kept.List.N {
			x.Ranks.Push(rowstore.RankEntry{Key: r.rows.Abbreviate(r.spec.By, r.rows.Row(&kept.List, int(at))), At: at})
		}
	}
	return x.Ranks
}

// place adds a row to a partition, and returns its place.
func (r *topN) place(kept *rowstore.Bag, row rowstore.Row) int {
	if !kept.IsLarge() || r.spec.NewestFirst { // only deduplication, which keeps one row, puts the newest first
		n := sort.Search(kept.Len(), func(n int) bool { return r.precedes(row, r.rows.Row(&kept.List, n)) })
		r.rows.Insert(&kept.List, n, row)
		return n
	}
	key := r.rows.Abbreviate(r.spec.By, row)
	n := r.search(kept, row, &key, kept.List.N)
	kept.Index.Ranks.Insert(n, rowstore.RankEntry{Key: key, At: kept.List.N})
	r.rows.Put(kept, row)
	return n
}

// find returns the first place that has a row equal to the given one, or -1. The caller must then call drop with that place.
func (r *topN) find(kept *rowstore.Bag, row rowstore.Row) int {
	order := func(at int) int { return r.rows.Compare(r.spec.By, row, r.rows.Row(&kept.List, at)) }
	if !kept.IsLarge() || r.spec.NewestFirst {
		for n, _ := sort.Find(kept.Len(), order); n < kept.Len() && order(n) == 0; n++ {
			if r.rows.Equal(row, r.rows.Row(&kept.List, n)) {
				return n
			}
		}
		return -1
	}
	key := r.rows.Abbreviate(r.spec.By, row)
	if kept.Index == nil || kept.Index.Chains == nil { // they are needed only where rows tie
		if n := r.search(kept, row, &key, 0); n < kept.Len() && r.rows.Equal(row, r.rowAt(kept, n)) {
			return n
		}
	}
	found := r.rows.Unlink(kept, row)
	if found == rowstore.NoRow {
		return -1
	}
	return r.search(kept, row, &key, found)
}

// drop removes the row in place n.
func (r *topN) drop(kept *rowstore.Bag, n int) {
	if kept.Index == nil {
		r.rows.Remove(&kept.List, n)
		return
	}
	r.rows.MarkDeleted(kept, kept.Index.Ranks.At(n).At)
	kept.Index.Ranks.Remove(n)
	r.rows.Compact(kept)
}

// This file keeps the rows of a Top-N partition in order. A small partition is a sorted list. A large one appends to its
// list, and has the order in bagIndex.ranks.
