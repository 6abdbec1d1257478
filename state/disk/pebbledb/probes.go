package pebbledb

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/weirstream/weir/internal/writebuf"
)

// To find the level of a slice that lies strictly within an older sstable, Pebble looks for a key in that one. It probes
// for one slice after the other, with three requests each. So a restore first fetches what the probes will read, in
// parallel, into the extent cache. A wrong guess costs only time.

// readBefore is how many bytes Pebble reads at once of the index of an external file, backward from its end.
const readBefore = 512 << 10

// probedBy returns the sstable that Pebble reads to ingest s, or nil. L0 must be sorted by age.
func probedBy(s slice, levels [][]pebble.SSTableInfo) *pebble.SSTableInfo {
	lower, upper := s.bounds()
	for _, level := range levels {
		for i := range level {
			t := &level[i]
			if encloses(t, lower, upper) {
				return t
			} else if bytes.Compare(t.Smallest.UserKey, upper) < 0 && bytes.Compare(lower, t.Largest.UserKey) < 0 {
				return nil
			}
		}
	}
	return nil
}

func encloses(t *pebble.SSTableInfo, lower, upper []byte) bool {
	return bytes.Compare(t.Smallest.UserKey, lower) < 0 && bytes.Compare(upper, t.Largest.UserKey) < 0
}

// prepareProbes prepares the ingestion of the first n slices of rest, or of as many as the cache has room for. It
// returns their number.
func (d *database) prepareProbes(rest []slice, n int) (ready int, err error) {
	if d.remoteTables.Load() == 0 {
		return n, nil
	}
	levels, err := d.db.SSTables()
	if err != nil {
		return 0, err
	}
	slices.SortFunc(levels[0], func(a, b pebble.SSTableInfo) int { return cmp.Compare(a.LargestSeqNum, b.LargestSeqNum) })
	var probed []*pebble.SSTableInfo
	for room := d.engine.limit() / extentShare / 2; ready < n && room >= 0; ready++ {
		if t := probedBy(rest[ready], levels); t != nil && !slices.Contains(probed, t) {
			probed, room = append(probed, t), room-probedTail(int64(t.Size))
		}
	}
	return ready, together(len(probed), parallelIndexes, func(i int) error { return d.fetchProbed(probed[i], rest) })
}

// probedTail is how much a probe reads of the end of an sstable.
func probedTail(size int64) int64 {
	const footer = 16 << 10 // bytes: more than what follows the index
	return min(size, max(size/tailShare, readBefore+footer))
}

// fetchProbed caches the index of an sstable, and the first block of each slice within it.
func (d *database) fetchProbed(info *pebble.SSTableInfo, later []slice) error {
	e, t := d.engine, d.pin(uint64(info.BackingSSTNum))
	if t == nil {
		return nil
	}
	defer d.unref(t)
	tail := probedTail(t.size)
	if !t.remote.Load() || tail > e.segmentBytes() || e.extents.has(t, t.size-tail, tail) {
		return nil
	}
	if err := d.prefetch(wantedBlock{t, t.size - tail, tail}); err != nil {
		return err
	}
	reader, err := d.read(t)
	if err != nil {
		return err
	}
	defer reader.Close()
	x, err := new(blockReader).loadIndex(reader, d.readerOptions, prefixOf(info.Smallest.UserKey), false)
	if err != nil {
		return d.failure() // the probe reports damage
	}
	var blocks []wantedBlock
	for _, s := range later {
		lower, upper := s.bounds()
		if i, _ := slices.BinarySearch(x.last, writebuf.Abbreviate(s.keys.from)); i < len(x.last) && encloses(info, lower, upper) {
			end := x.offsets[min(i+2, len(x.last))] // the key may lie between two blocks
			blocks = append(blocks, wantedBlock{t, int64(x.offsets[i]), int64(end - x.offsets[i])})
		}
	}
	return together(len(blocks), parallelDownloads, func(i int) error { return d.prefetch(blocks[i]) })
}

// prefetch brings a part of a remote sstable into the extent cache.
func (f *files) prefetch(b wantedBlock) error {
	cache := &f.engine.extents
	if cache.has(b.table, b.offset, b.size) {
		return nil
	}
	buf := make([]byte, b.size)
	if err := f.fetch(b.table, buf, b.offset); err != nil {
		return f.fail(err)
	}
	if err := cache.add(f.engine, b.table, buf, b.offset); err != nil {
		return f.writeFailed(err)
	}
	return nil
}
