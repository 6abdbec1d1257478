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
		at := sort.Search(len(x.sorted), func(k int) bool {
			e := &x.sorted[k]
			return e.hash > h || e.hash == h && e.value >= low
		})
		if at < len(x.sorted) && x.sorted[at].hash == h && x.sorted[at].value <= high {
			found[n] = r
			links[n] = x.sorted[at].row + 1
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

// isCandidate reports whether this index finds a pair of rows, which is given as a row number in each of sides. A join
// with one index for each alternative of an OR uses it to emit a pair only once. The pair's join keys are known to be
// equal, so only what the index adds to them is checked: a column that must be NULL, a range, or one more key column,
// the last.
func (k *indexKeys) isCandidate(sides [2]*column.Batch, pair [2]int32) bool {
	for s, at := range k.onlyNull {
		if at != noColumn {
			return sides[s].Columns[at].Null(int(pair[s]))
		}
	}
	last := len(k.form) - 1
	var at [2]int
	if k.ranged != nil {
		at = k.ranged.columns
	} else {
		at = [2]int{k.columns[0][last], k.columns[1][last]}
	}
	l, r := &sides[0].Columns[at[0]], &sides[1].Columns[at[1]]
	switch {
	case l.Null(int(pair[0])) || r.Null(int(pair[1])):
		return false
	case k.ranged == nil:
		return rowdata.EqualValues(l, r, k.form[last], pair[0], pair[1])
	}
	low, high := k.ranged.bounds(0, l.Ints[pair[0]])
	return low <= r.Ints[pair[1]] && r.Ints[pair[1]] <= high
}
