package pebbledb

import (
	"bytes"
	"errors"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/weirstream/weir/internal/writebuf"
)

const (
	// parallelLookups is how many requests to the store one batch has in flight.
	parallelLookups = 256
	// parallelIndexes is the same for indexes, which take up to a megabyte each.
	parallelIndexes = 48
	// maxRounds is how many remote blocks are fetched ahead for one key. It needs more than one after a false positive of a filter.
	maxRounds = 3
	// maxFoundRemote replaces maxFound, since a value that is dropped may cost a request of its own. The batch loads them all anyway.
	maxFoundRemote = 64 << 20
)

// wantedBlock is a block of a remote sstable that a direct look-up has skipped.
type wantedBlock struct {
	table        *tableFile
	offset, size int64
}

// RemoteWait implements state.RemoteDisk.
func (d *database) RemoteWait() int64 { return d.waited }

// wait times look-ups that may go to the store. They count as a wait if any request was made meanwhile.
type wait struct {
	database        *database
	began, requests int64
}

// startWait reads the clock only if remote is set, and no other wait is being timed.
func (d *database) startWait(remote bool) wait {
	if !remote || d.waiting {
		return wait{}
	}
	d.waiting = true
	return wait{d, d.engine.Clock.Nanos(), d.requests.Load()}
}

func (w wait) end() {
	d := w.database
	if d == nil {
		return
	}
	if d.waiting = false; d.requests.Load() != w.requests {
		d.waited += d.engine.Clock.Nanos() - w.began
	}
}

// lookUpTogether is lookUp for a database with remote sstables. It fetches all that the batch misses at once, so the batch waits for
// the store a few times, and not once for each key.
func (d *database) lookUpTogether(t *table) error {
	if t.remote > 0 { // as of the previous batch
		defer d.yieldToDownloads()()
	}
	defer d.startWait(true).end()
	d.measure()
	l := &d.found
	var pending [][]byte
	l.order = l.asked.Sorted(l.order, func(key []byte, _ writebuf.Version) { pending = append(pending, key) })
	if err := d.loadRemoteIndexes(t, pending); err != nil {
		return err
	}
	for round := 0; round < maxRounds && len(pending) > 0; round++ {
		waiting, passed, blocks, err := d.sortOut(t, pending)
		if err == nil && len(passed) > 0 {
			err = d.await(t.adopted)
		}
		if err != nil {
			return err
		}
		options := pebble.IterOptions{UseL6Filters: d.engine.filtersFit()}
		values, outcomes := make([][]byte, len(passed)), make([]outcome, len(passed))
		err = together(len(passed)+len(blocks), parallelLookups, func(i int) (err error) {
			if i >= len(passed) {
				return d.prefetch(blocks[i-len(passed)])
			}
			values[i], outcomes[i], err = d.seekAlone(options, t.layout.prefixFor(passed[i]).with(nil, passed[i]))
			return err
		})
		if err != nil {
			return err
		}
		for i, key := range passed {
			l.add(key, values[i], outcomes[i], maxFoundRemote)
		}
		pending = waiting
	}
	return nil
}

// loadRemoteIndexes loads the indexes of the remote sstables that may have some of keys, which ascend, as far as the memory has room.
// A look-up then takes one request, for the block that has its key.
func (d *database) loadRemoteIndexes(t *table, keys [][]byte) error {
	t.files.waiting = d.engine.sizes.lookupsPerFlush // a flush of the memtable is far cheaper than remote look-ups through Pebble
	if d.settled(t); d.await(t.files.flush) != nil || !d.settled(t) {
		return d.failure()
	}
	if err := d.refresh(t); err != nil || !d.makeRoomForIndex() {
		return err
	}
	var missing []*candidate
	seen := map[uint64]bool{} // after a rescale, one sstable may be several candidates
	for i := range t.files.all {
		c := &t.files.all[i]
		if c.index != nil || d.direct.indexes[c.number] != nil || seen[c.number] {
			continue
		}
		at, _ := slices.BinarySearchFunc(keys, c.keys.from, bytes.Compare)
		if at < len(keys) && (c.keys.to == nil || bytes.Compare(keys[at], c.keys.to) < 0) && d.isRemote(c.number) {
			missing, seen[c.number] = append(missing, c), true
		}
	}
	loaded := make([]*fileIndex, len(missing))
	err := together(len(missing), parallelIndexes, func(i int) (err error) {
		if !d.engine.hasRoomForIndex() {
			return nil
		}
		if file := d.pin(missing[i].number); file != nil {
			loaded[i], err = d.newIndex(new(blockReader), file, missing[i])
		}
		return err
	})
	for i, x := range loaded {
		if x != nil {
			d.direct.indexes[missing[i].number] = x
		}
	}
	return err
}

// sortOut answers the keys that need no request. Of the others, it returns those that wait for blocks, and those that are left to Pebble.
func (d *database) sortOut(t *table, keys [][]byte) (waiting, passed [][]byte, blocks []wantedBlock, err error) {
	r := &d.direct
	r.wanted = []wantedBlock{}
	defer func() { r.wanted = nil }()
	for _, key := range keys {
		switch value, o, err := d.findDirectly(t, key); {
		case err != nil:
			return nil, nil, nil, err
		case o == unknown:
			passed = append(passed, key)
		case o == postponed:
			waiting = append(waiting, key)
		default:
			d.found.add(key, value, o, maxFoundRemote)
		}
	}
	return waiting, passed, r.wanted, nil
}

// missing reports whether reading b takes a request.
func (d *database) missing(b wantedBlock) bool {
	return b.table.remote.Load() && !d.engine.extents.has(b.table, b.offset, b.size)
}

// postpone reports whether a direct look-up must leave a missing block to lookUpTogether, which passes it on through the extent cache.
func (d *database) postpone(b wantedBlock) bool {
	r, e := &d.direct, d.engine
	if r.wanted == nil || !e.caches(b.size) {
		return false
	}
	if n := len(r.wanted); n == 0 || r.wanted[n-1] != b { // the keys ascend
		r.wanted = append(r.wanted, b)
	}
	return true
}

// seekAlone looks a key up with an iterator of its own. Any goroutine may call it.
func (d *database) seekAlone(options pebble.IterOptions, key []byte) ([]byte, outcome, error) {
	it, err := d.db.NewIter(&options)
	if err != nil {
		return nil, unknown, err
	}
	value, o, err := seek(it, key)
	if len(value) > maxFound {
		value, o = nil, unknown
	}
	return bytes.Clone(value), o, errors.Join(err, it.Close())
}
