package batch

import (
	"cmp"
	"slices"
	"sort"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// This file extends hashIndex to inequalities, such as l.b < r.b or a range of time. The build rows of a key are
// chained in the order of the compared column. A lookup finds the start of its range by binary search, and the caller
// follows the chain until beyondRange. A link of a chain is a row number plus 1, and x.next has the next link for each
// row.

// keyRange lets a hash join find candidates by a range of values within a key. It bounds an integer column of one side
// by a column of the other.
type keyRange struct {
	columns [2]int // the compared column of each side
	// bounds returns the values of the other side that may match a value of side s, inclusive.
	bounds func(s int, value int64) (low, high int64)
}

// rangeEntry is a build row in an index with a range.
type rangeEntry struct {
	hash  uint64 // of its key
	value int64
	row   int32
}

// fillSorted sorts rows by key and value, and chains those of each key in that order.
func (x *hashIndex) fillSorted(b *column.Batch, all []int32) {
	x.values = b.Columns[x.ranged.columns[x.side]].Ints
	x.sorted = make([]rangeEntry, 0, len(all))
	for rows := range slices.Chunk(all, column.BatchRows) {
		x.hashes = hashKeys(x.hashes, x.form, b, x.columns[x.side], rows)
		for i, r := range rows {
			x.sorted = append(x.sorted, rangeEntry{x.hashes[i], x.values[r], r})
		}
	}
	slices.SortFunc(x.sorted, func(a, b rangeEntry) int {
		return cmp.Or(cmp.Compare(a.hash, b.hash), cmp.Compare(a.value, b.value), cmp.Compare(a.row, b.row))
	})
	for i := 1; i < len(x.sorted); i++ {
		before, e := x.sorted[i-1], x.sorted[i]
		if before.hash == e.hash {
			x.next[before.row] = e.row + 1
		}
	}
}

// lookupSorted returns the probe rows that have a candidate in their range, and for each the link to the candidate with
// the lowest value. It writes them to found and links, and records the end of each range for beyondRange.
func (x *hashIndex) lookupSorted(b *column.Batch, rows, found, links []int32) (foundRows, firstLinks []int32) {
	probe := 1 - x.side
	n := 0
	x.hashes = hashKeys(x.hashes, x.form, b, x.columns[probe], rows)
	x.highs = rowdata.Resize(x.highs, b.N)
	values := b.Columns[x.ranged.columns[probe]].Ints
	for i, r := range rows {
		h := x.hashes[i]
		low, high := x.ranged.bounds(probe, values[r])
		first := sort.Search(len(x.sorted), func(k int) bool {
			e := &x.sorted[k]
			return e.hash > h || e.hash == h && e.value >= low
		})
		if first < len(x.sorted) && x.sorted[first].hash == h && x.sorted[first].value <= high {
			found[n] = r
			links[n] = x.sorted[first].row + 1
			x.highs[r] = high
			n++
		}
	}
	return found[:n], links[:n]
}

// beyondRange reports whether a link, and so the rest of its chain, lies above the range of row r of the last lookup.
func (x *hashIndex) beyondRange(link, r int32) bool {
	return x.values != nil && x.values[link-1] > x.highs[r]
}
