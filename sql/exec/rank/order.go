package rank

import (
	"sort"

	"github.com/weirstream/weir/sql/exec/internal/rowstore"
)

// The rows of a partition are ordered in one of two ways. A small partition is a sorted list. A large one appends to its
// list, and keeps the order in a B-tree of positions in that list, Index.Ranks. The field At of an entry is that position,
// and rows that tie are ordered by it. An entry also has an abbreviated key: a fixed-size prefix of the sort order, which
// decides most comparisons without reading the row.

// search finds the place of row in a large partition, as if row had the list position from. It returns the rank of the
// first stored row that does not sort before that place. So a from of 0 gives the first row that ties with row. key is
// the abbreviated key of row.
func (r *topN) search(part *rowstore.Bag, row rowstore.Row, key *rowstore.AbbreviatedKey, from int32) int {
	return r.ranksOf(part).Search(func(e *rowstore.RankEntry) bool {
		for i := range key {
			if key[i] != e.Key[i] {
				return key[i] < e.Key[i]
			}
		}
		c := r.layout.Compare(r.spec.By, row, r.layout.Row(&part.List, int(e.At)))
		return c < 0 || c == 0 && e.At >= from
	})
}

// rowAt returns the row with rank n, or the zero row if there is none.
func (r *topN) rowAt(part *rowstore.Bag, n int) rowstore.Row {
	if n >= part.Len() {
		return rowstore.Row{}
	}
	if part.Index != nil {
		n = int(part.Index.Ranks.At(n).At)
	}
	return r.layout.Row(&part.List, n)
}

// ranksOf returns the B-tree of a large partition. The first call builds it from the sorted list.
func (r *topN) ranksOf(part *rowstore.Bag) *rowstore.Sequence[rowstore.RankEntry] {
	x := part.EnsureIndex()
	if x.Ranks == nil {
		x.Ranks = &rowstore.Sequence[rowstore.RankEntry]{}
		for at := range part.List.N {
			x.Ranks.Push(rowstore.RankEntry{Key: r.layout.Abbreviate(r.spec.By, r.layout.Row(&part.List, int(at))), At: at})
		}
	}
	return x.Ranks
}

// insertSorted adds a row to a partition, and returns its rank.
func (r *topN) insertSorted(part *rowstore.Bag, row rowstore.Row) int {
	if !part.IsLarge() || r.spec.NewestFirst { // only deduplication, which keeps one row, puts the newest first
		n := sort.Search(part.Len(), func(n int) bool { return r.precedes(row, r.layout.Row(&part.List, n)) })
		r.layout.Insert(&part.List, n, row)
		return n
	}
	key := r.layout.Abbreviate(r.spec.By, row)
	n := r.search(part, row, &key, part.List.N) // after all rows that tie with it
	part.Index.Ranks.Insert(n, rowstore.RankEntry{Key: key, At: part.List.N})
	r.layout.Put(part, row)
	return n
}

// find returns the lowest rank of a row that equals row in all columns, or -1. The caller must then call removeAt with
// that rank, because find may already have taken the row out of the partition's hash index.
func (r *topN) find(part *rowstore.Bag, row rowstore.Row) int {
	order := func(at int) int { return r.layout.Compare(r.spec.By, row, r.layout.Row(&part.List, at)) }
	if !part.IsLarge() || r.spec.NewestFirst {
		for n, _ := sort.Find(part.Len(), order); n < part.Len() && order(n) == 0; n++ {
			if r.layout.Equal(row, r.layout.Row(&part.List, n)) {
				return n
			}
		}
		return -1
	}
	key := r.layout.Abbreviate(r.spec.By, row)
	// Usually the first row with this sort key is the wanted one. If it is not, many rows may tie. Unlink then builds a
	// hash index of whole rows, Chains, which serves this search and the later ones.
	if part.Index == nil || part.Index.Chains == nil {
		n := r.search(part, row, &key, 0)
		if n < part.Len() && r.layout.Equal(row, r.rowAt(part, n)) {
			return n
		}
	}
	found := r.layout.Unlink(part, row) // the row's position in the list
	if found == rowstore.NoRow {
		return -1
	}
	return r.search(part, row, &key, found)
}

// removeAt removes the row with rank n.
func (r *topN) removeAt(part *rowstore.Bag, n int) {
	if part.Index == nil {
		r.layout.Remove(&part.List, n)
		return
	}
	r.layout.MarkDeleted(part, part.Index.Ranks.At(n).At) // leaves a tombstone, so that other positions stay valid
	part.Index.Ranks.Remove(n)
	r.layout.Compact(part) // returns to a sorted list once most rows are tombstones
}
