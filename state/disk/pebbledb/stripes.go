package pebbledb

import (
	"math"
	"math/bits"
)

// The output of a compaction cannot be evicted before it ends, and look-ups then need all its indexes at once. If the
// sstables of L0 overlap like bricks, one compaction takes in the whole table. So the sstables of a large table are cut
// into stripes by the first byte of their keys, and each stripe can be compacted alone. Their width is a power
// of two, so the old boundaries stay when a table grows.

// maxStripes is about the most stripes of a table. A small checkpoint writes an sstable for each.
const maxStripes = 32

// footprint is the sstables of one prefix: their bytes, and the range of the first bytes of their keys.
type footprint struct {
	size        int64
	least, most byte
}

// with adds an sstable, whose bounds have the prefix in front.
func (f footprint) with(size int64, smallest, largest []byte) footprint {
	least, most := byte(0), byte(math.MaxUint8)
	if len(smallest) > prefixBytes && len(largest) > prefixBytes {
		least, most = smallest[prefixBytes], largest[prefixBytes]
	}
	if f.size == 0 {
		return footprint{size, least, most}
	}
	return footprint{f.size + size, min(f.least, least), max(f.most, most)}
}

// setStripes chooses the widths of the stripes for new sstables.
func (f *files) setStripes(all map[prefix]footprint) {
	widths := map[prefix]int{}
	for p, a := range all {
		if n := min(a.size/f.engine.sizes.stripe, maxStripes); n > 1 {
			widths[p] = 1 << bits.Len64(uint64(int64(a.most-a.least)/n))
		}
	}
	f.stripes.Store(&widths)
}

// stripeEnd returns the first key after the stripe of key. Both have a prefix. Any goroutine may call it.
func (f *files) stripeEnd(key []byte) []byte {
	p, end := prefixOf(key), 0
	if widths := f.stripes.Load(); widths != nil {
		end = (*widths)[p]
	}
	if end > 0 && len(key) > prefixBytes {
		end += int(key[prefixBytes]) &^ (end - 1)
	}
	if end == 0 || end > math.MaxUint8 {
		return p.end()
	}
	return p.with(nil, []byte{byte(end)})
}
