package batch

import (
	"math"
	"math/bits"
	"slices"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// This file indexes the build side of a hash join. Most joins have one index, on the join key. A condition with
// alternatives, such as l.a = r.a OR l.b = r.b, has one for each alternative.

const (
	// indexRowBytes is an upper estimate of the memory that a hashIndex takes for a row.
	indexRowBytes = 32
	// An integer key is indexed by a bitmap of its range, if the range has at most denseFactor values for each row, or
	// denseSpan values in total.
	denseFactor, denseSpan = 96, 1 << 20
)

// noColumn stands for no column in indexKeys.mustBeNull.
const noColumn = -1

// indexKeys defines one index of a hash join: which rows of the two sides are candidates for each other.
type indexKeys struct {
	columns  [2][]int // the key columns of the left and of the right side
	form     rowdata.Form
	nullSafe []bool // for each key, whether NULL matches NULL
	// mustBeNull restricts a side to the rows in which the given column is NULL, unless it is noColumn. NOT IN needs
	// such an index, because there a NULL is a candidate for every row of the other side.
	mustBeNull [2]int
	// ranged narrows the candidates within a key to a range of values; nil for no range.
	ranged *keyRange
}

// usable returns the rows of side s that can have candidates, given their NULLs. The result may use the memory of *buf.
func (k *indexKeys) usable(s int, b *column.Batch, rows []int32, buf *[]int32) []int32 {
	// keep narrows rows to those in which c is NULL, or to those in which it is not.
	const nulls, nonNulls = true, false
	keep := func(c *column.Column, wantNull bool) {
		*buf = rowdata.Resize(*buf, len(rows))
		n := 0
		for _, r := range rows {
			(*buf)[n] = r
			if c.Null(int(r)) == wantNull {
				n++
			}
		}
		rows = (*buf)[:n]
	}
	if k.mustBeNull[s] != noColumn {
		keep(&b.Columns[k.mustBeNull[s]], nulls)
	}
	if k.ranged != nil {
		keep(&b.Columns[k.ranged.columns[s]], nonNulls)
	}
	for i, at := range k.columns[s] {
		c := &b.Columns[at]
		if c.Nulls != nil && !k.nullSafe[i] {
			keep(c, nonNulls)
		}
	}
	return rows
}

// isCandidate reports whether this index finds a pair of rows, which is given as a row number in each of sides. A join
// with one index for each alternative of an OR uses it to emit a pair only once. The pair's join keys are known to be
// equal, so only what the index adds to them is checked. In ON l.k = r.k AND (l.a = r.a OR l.b < r.b OR ...):
//   - l.a = r.a adds one more key column, the last.
//   - l.b < r.b adds a range.
//   - l.a IS NULL, which NOT IN adds to l.a = r.a, is a column that must be NULL.
func (k *indexKeys) isCandidate(sides [2]*column.Batch, pair [2]int32) bool {
	for s, nullColumn := range k.mustBeNull {
		if nullColumn != noColumn {
			return sides[s].Columns[nullColumn].Null(int(pair[s]))
		}
	}
	last := len(k.form) - 1
	var compared [2]int // a column of each side
	if k.ranged != nil {
		compared = k.ranged.columns
	} else {
		compared = [2]int{k.columns[0][last], k.columns[1][last]}
	}
	l, r := &sides[0].Columns[compared[0]], &sides[1].Columns[compared[1]]
	switch {
	case l.Null(int(pair[0])) || r.Null(int(pair[1])):
		return false
	case k.ranged == nil:
		return rowdata.EqualValues(l, r, k.form[last], pair[0], pair[1])
	}
	low, high := k.ranged.bounds(0, l.Ints[pair[0]])
	return low <= r.Ints[pair[1]] && r.Ints[pair[1]] <= high
}

// hashIndex finds the rows of a join's build side by key. Rows with the same key form a chain, in arrival order. A link
// of a chain is a row number plus 1, and 0 ends the chain. One of three structures leads from a key to its first link.
type hashIndex struct {
	*indexKeys
	side int     // the build side
	next []int32 // for each row, the next link of its chain

	// An integer key with a small range has a bitmap with a bit for each value from low on. The number of set bits before
	// a value's bit is its index in heads. Such chains have only equal keys.
	low   int64
	dense []denseWord
	heads []int32

	// Other keys have an open-addressing table. The upper half of a slot is a 32-bit tag of the hash, and the lower
	// half is the first link. An empty slot is 0. Different keys may share a chain, so keys must still be compared.
	slots []uint64
	shift uint // hash >> shift is the first slot to try

	// An index with a range has its rows sorted by key hash and value, for binary search. Keys must still be compared.
	sorted []rangeEntry
	values []int64 // the range column of the build side
	highs  []int64 // for each row of the last lookup, the upper bound of its range

	// Scratch memory.
	hashes []uint64
	rows   []int32
}

// denseWord is 64 bits of the bitmap of a hashIndex.
type denseWord struct {
	bits uint64
	rank int32 // the number of set bits in earlier words
}

// newHashIndex indexes all rows of b, which are of side s.
func newHashIndex(keys *indexKeys, s int, b *column.Batch) *hashIndex {
	x := &hashIndex{indexKeys: keys, side: s, next: make([]int32, b.N)}
	all := make([]int32, 0, b.N)
	rowRanges(b.N, func(rows []int32) { all = append(all, keys.usable(s, b, rows, &x.rows)...) })
	slices.Reverse(all) // so that inserting at the front of a chain gives arrival order
	if keys.ranged != nil {
		x.fillSorted(b, all)
		return x
	}
	integerKey := len(keys.form) == 1 && keys.form[0] == types.Ints && !keys.nullSafe[0]
	if !integerKey || !x.fillDense(b.Columns[keys.columns[s][0]].Ints, all) {
		x.fillSlots(b, all)
	}
	return x
}

// fillDense builds the bitmap index, and reports whether the range of the values is small enough for one.
func (x *hashIndex) fillDense(values []int64, rows []int32) bool {
	low, high := int64(math.MaxInt64), int64(math.MinInt64)
	for _, r := range rows {
		low, high = min(low, values[r]), max(high, values[r])
	}
	span := uint64(high) - uint64(low)
	if len(rows) == 0 || span >= max(denseFactor*uint64(len(rows)), denseSpan) {
		return false
	}
	// Set the bit of each value, count the set bits before each word, and then chain the rows of each value.
	dense := make([]denseWord, span/64+1)
	for _, r := range rows {
		v := uint64(values[r] - low)
		dense[v>>6].bits |= 1 << (v & 63)
	}
	n := int32(0)
	for i := range dense {
		dense[i].rank = n
		n += int32(bits.OnesCount64(dense[i].bits))
	}
	heads := make([]int32, n)
	for _, r := range rows {
		v := uint64(values[r] - low)
		head := &heads[dense[v>>6].headIndex(v)]
		x.next[r] = *head
		*head = r + 1
	}
	x.low, x.dense, x.heads = low, dense, heads
	return true
}

// headIndex returns the index in heads for the value at offset v from low, whose bit is in w.
func (w *denseWord) headIndex(v uint64) int32 {
	return w.rank + int32(bits.OnesCount64(w.bits&(1<<(v&63)-1)))
}

// fillSlots builds the open-addressing table.
func (x *hashIndex) fillSlots(b *column.Batch, all []int32) {
	width := bits.Len(uint(len(all) + len(all)/2 + 1)) // the table is at most two thirds full
	x.slots = make([]uint64, 1<<width)
	x.shift = uint(64 - width)
	for rows := range slices.Chunk(all, column.BatchRows) {
		x.hashes = hashKeys(x.hashes, x.form, b, x.columns[x.side], rows)
		for i, h := range x.hashes {
			slot := x.slot(h)
			x.next[rows[i]] = int32(*slot)
			*slot = (h^h>>32)<<32 | uint64(rows[i]+1) // the tag, and the new first link
		}
	}
}

// slot returns the slot of a hash, which is empty if no row has it.
func (x *hashIndex) slot(h uint64) *uint64 {
	for at, tag := h>>(x.shift&63), uint32(h^h>>32); ; at = (at + 1) & uint64(len(x.slots)-1) {
		slot := &x.slots[at]
		if *slot == 0 || uint32(*slot>>32) == tag {
			return slot
		}
	}
}

// lookup returns the rows of the probe side that have candidates, and the first link for each. It writes them to found
// and links, whose capacity must be at least len(rows).
func (x *hashIndex) lookup(b *column.Batch, rows, found, links []int32) (foundRows, firstLinks []int32) {
	probe := 1 - x.side
	n := 0
	rows = x.usable(probe, b, rows, &x.rows)
	found, links = found[:len(rows)], links[:len(rows)]
	if x.ranged != nil {
		return x.lookupSorted(b, rows, found, links)
	}
	if x.dense == nil {
		x.hashes = hashKeys(x.hashes, x.form, b, x.columns[probe], rows)
		for i, h := range x.hashes {
			found[n], links[n] = rows[i], int32(*x.slot(h))
			if links[n] != 0 {
				n++
			}
		}
		return found[:n], links[:n]
	}
	// The bitmap: first select the rows whose bit is set, without branching on the bit. Then fetch their links.
	values, dense, low := b.Columns[x.columns[probe][0]].Ints, x.dense, x.low
	for _, r := range rows {
		v := uint64(values[r] - low)
		if v>>6 < uint64(len(dense)) {
			found[n] = r
			n += int(dense[v>>6].bits >> (v & 63) & 1)
		}
	}
	for i, r := range found[:n] {
		v := uint64(values[r] - low)
		links[i] = x.heads[dense[v>>6].headIndex(v)]
	}
	return found[:n], links[:n]
}

// skipMarked follows a chain from link, and returns the first link whose row is not marked, or 0. A semi or anti join
// marks the build rows that have a match, and need not visit them again. The skipped rows are made to point at the
// result, which keeps the join linear when both sides have a hot key.
func (x *hashIndex) skipMarked(link int32, marked []bool) int32 {
	if link == 0 || !marked[link-1] {
		return link
	}
	to := x.next[link-1]
	for to != 0 && marked[to-1] {
		to = x.next[to-1]
	}
	for link != to { // shorten the path from each skipped row, because a lookup by range may start at any of them
		link, x.next[link-1] = x.next[link-1], to
	}
	return to
}
