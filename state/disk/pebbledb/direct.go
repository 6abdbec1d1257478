package pebbledb

import (
	"bytes"
	"maps"
	"math"
	"math/bits"
	"slices"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
	"github.com/cockroachdb/pebble/v2/sstable/block"

	"github.com/weirstream/weir/internal/writebuf"
)

// A look-up that reaches the database has missed the write-back cache, so its block is rarely needed again. Through an iterator, most
// of its time goes into allocating that block and into the block cache, where it evicts indexes and filters. So look-ups read the
// sstables directly where they can: with the index and the filter of each file in memory, and one buffer for all blocks.
//
// Pebble's iterators answer the rest: tables that have entries in the memtable, keys within a file that has range deletions, and
// files whose index the memory has no room for.

// outcome is what a direct look-up has found out.
type outcome uint8

const (
	unknown outcome = iota // ask Pebble
	absent
	deleted
	present
	postponed // its block is remote, and was added to directReads.wanted
)

// loadBytes bounds the sstables whose indexes are loaded between two calls of Work, and so the pause after a restore.
const loadBytes = 32 << 20

// directReads is the state of the direct look-ups of a database. The subtask's goroutine owns it.
type directReads struct {
	listing map[prefix][]listed // nil if it may lack a write that no buffer has
	epoch   int                 // counts listings
	indexes map[uint64]*fileIndex
	bare    bool  // no index has a filter to spare
	loaded  int64 // bytes of sstables since the last Work

	answered, passed int // look-ups since the last ReadAhead

	wanted []wantedBlock // nil unless remote blocks are postponed

	blockReader
}

// tableFiles is the sstables of a table, the newest first.
type tableFiles struct {
	epoch  int
	bounds [][2]uint64 // the abbreviated range of each of all
	all    []candidate
	// buckets has the indexes in all of the sstables that may have a key, by its abbreviation shifted right by shift.
	buckets [][]int32
	shift   int

	inMemtable bool  // the memtable may have entries of the table
	waiting    int   // look-ups since it last got some
	credit     int   // direct look-ups that have not paid for a small sstable yet
	flush      *task // that empties the memtable
	barrier    *task // the last one that a listing has followed
}

type candidate struct {
	listed
	prefix prefix
	index  *fileIndex // nil until it is needed
}

// fileIndex is what a look-up needs of one sstable.
type fileIndex struct {
	reader  *tableReader // nil if the file cannot be read directly
	filter  []byte       // nil for none
	spare   bool         // the filter may be given up: see makeRoomForIndex
	last    []uint64     // an abbreviated upper bound of the keys of each data block
	offsets []uint32     // of the data blocks, and of their end
}

func (x *fileIndex) bytes() int64 { return int64(cap(x.filter) + 8*cap(x.last) + 4*cap(x.offsets)) }

// wroteMemtable is called when a write of the table to the memtable is queued.
func (f *tableFiles) wroteMemtable() { f.inMemtable, f.waiting = true, 0 }

// affordsTable reports whether a small write is worth an sstable, at a price in look-ups. In the memtable, it would
// send the next look-ups through Pebble's cold block cache.
func (f *tableFiles) affordsTable(price int) bool {
	const burst = 32 // sstables
	if f.inMemtable || f.credit < price {
		return false
	}
	f.credit = min(f.credit, burst*price) - price
	return true
}

// findDirectly looks key up in the sstables of t, whose barrier must have finished. The value is valid until the next call.
func (d *database) findDirectly(t *table, key []byte) (value []byte, o outcome, err error) {
	if d.settled(t) {
		if value, o, err = d.search(t, key); err == nil && o == unknown && d.direct.listing == nil { // it was stale
			value, o, err = d.search(t, key)
		}
	}
	if o == unknown {
		d.direct.passed++
		d.iterated = true
	} else {
		t.files.credit++
		d.direct.answered++
	}
	return value, o, d.fail(err)
}

// settled reports whether the sstables have all that the database has of t. It flushes the memtable when that pays.
func (d *database) settled(t *table) bool {
	f := &t.files
	if f.inMemtable {
		if f.waiting++; f.waiting < d.engine.sizes.lookupsPerFlush {
			return false
		}
		f.inMemtable, f.flush = false, d.queue(d.flushMemtable)
	}
	if f.flush != nil && (!f.flush.finished() || d.failure() != nil) {
		return false
	}
	if f.flush != nil || f.barrier != t.barrier {
		f.flush, f.barrier, d.direct.listing = nil, t.barrier, nil
	}
	return true
}

// refresh brings the files of a settled table up to date.
func (d *database) refresh(t *table) error {
	if d.direct.listing == nil {
		if err := d.relist(); err != nil {
			return err
		}
	}
	if t.files.epoch != d.direct.epoch {
		t.files.collect(t.layout, &d.direct)
	}
	return nil
}

func (d *database) search(t *table, key []byte) ([]byte, outcome, error) {
	if err := d.refresh(t); err != nil {
		return nil, unknown, err
	}
	f, short := &t.files, writebuf.Abbreviate(key)
	for _, i := range f.buckets[short>>f.shift] {
		if b := f.bounds[i]; short-b[0] > b[1]-b[0] {
			continue
		}
		c := &f.all[i]
		if bytes.Compare(key, c.keys.from) < 0 || c.keys.to != nil && bytes.Compare(key, c.keys.to) >= 0 {
			continue
		}
		if c.index == nil {
			var err error
			if c.index, err = d.indexOf(c); c.index == nil {
				return nil, unknown, err
			}
		}
		d.key = c.prefix.with(d.key[:0], key)
		if value, o, err := d.searchFile(c.index, d.key, short); o != absent {
			return value, o, err
		}
	}
	return nil, absent, nil
}

func (f *tableFiles) collect(l layout, from *directReads) {
	f.epoch, f.bounds, f.all = from.epoch, f.bounds[:0], f.all[:0]
	for p, keys := range l.split(keyRange{}) {
		for _, s := range slices.Backward(from.listing[p]) {
			if s.keys = s.keys.intersect(keys); s.keys.empty() {
				continue
			}
			most := uint64(math.MaxUint64)
			if s.keys.to != nil {
				most = writebuf.Abbreviate(s.keys.to)
			}
			f.bounds, f.all = append(f.bounds, [2]uint64{writebuf.Abbreviate(s.keys.from), most}), append(f.all, candidate{listed: s, prefix: p})
		}
	}
	const maxBits = 8
	n := min(bits.Len(uint(len(f.all)/2)), maxBits)
	if f.shift = 64 - n; len(f.buckets) != 1<<n {
		f.buckets = make([][]int32, 1<<n)
	}
	for i := range f.buckets {
		f.buckets[i] = f.buckets[i][:0]
	}
	for i, b := range f.bounds {
		for at := b[0] >> f.shift; at <= b[1]>>f.shift; at++ {
			f.buckets[at] = append(f.buckets[at], int32(i))
		}
	}
}

// relist takes a new listing, and frees the indexes of the sstables that are gone.
func (d *database) relist() (err error) {
	r := &d.direct
	if r.listing, err = d.listWithAdoptions(); err != nil {
		return err
	}
	r.epoch, r.bare = r.epoch+1, false
	kept := make(map[uint64]*fileIndex, len(r.indexes))
	for _, all := range r.listing {
		for _, s := range all {
			if x := r.indexes[s.number]; x != nil {
				kept[s.number] = x
				delete(r.indexes, s.number)
			}
		}
	}
	d.dropIndexes()
	r.indexes = kept
	return nil
}

// dropIndexes frees all indexes.
func (d *database) dropIndexes() {
	d.freeIndexes(slices.Collect(maps.Values(d.direct.indexes)))
	d.direct.indexes = nil
}

// freeIndexes lets a task close and delete the files, because that may wait for the disk.
func (d *database) freeIndexes(gone []*fileIndex) {
	if len(gone) == 0 {
		return
	}
	for _, x := range gone {
		d.engine.indexes.Add(-x.bytes())
		d.engine.indexed.Add(-1)
	}
	d.after(func() {
		for _, x := range gone {
			if x.reader != nil {
				_ = x.reader.Close() // it was only read
				d.unref(x.reader.table)
			}
		}
	})
}

// searchFile looks for a key, with its prefix, in one sstable. short is its abbreviation without the prefix.
func (d *database) searchFile(x *fileIndex, key []byte, short uint64) ([]byte, outcome, error) {
	if x.reader == nil {
		return nil, unknown, nil
	}
	if x.filter != nil && !bloom.FilterPolicy(filterBits).MayContain(pebble.TableFilter, x.filter, key) {
		return nil, absent, nil
	}
	i, _ := slices.BinarySearch(x.last, short)
	if i+2 < len(x.last) && x.last[i+2] == short { // many keys begin alike, as the entries of a large map do
		return nil, unknown, nil
	}
	for more := true; more && i < len(x.last); i++ {
		h := block.Handle{Offset: uint64(x.offsets[i]), Length: uint64(x.offsets[i+1]-x.offsets[i]) - block.TrailerLen}
		b := wantedBlock{x.reader.table, int64(h.Offset), int64(h.Length + block.TrailerLen)}
		missing := d.missing(b)
		if missing && d.postpone(b) {
			return nil, postponed, nil
		}
		w := d.startWait(missing)
		it, err := d.direct.openBlock(x.reader, h, true)
		if w.end(); err != nil {
			return nil, unknown, err
		}
		kv := it.SeekGE(key, 0)
		if more = kv == nil && x.last[i] == short; kv == nil || !bytes.Equal(kv.K.UserKey, key) {
			continue
		}
		switch kv.Kind() {
		case pebble.InternalKeyKindSet, pebble.InternalKeyKindSetWithDelete:
			return kv.InPlaceValue(), present, nil
		case pebble.InternalKeyKindDelete, pebble.InternalKeyKindDeleteSized:
			return nil, deleted, nil
		}
		return nil, unknown, nil
	}
	return nil, absent, nil
}
