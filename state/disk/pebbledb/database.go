package pebbledb

import (
	"bytes"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/sstable"

	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/disk/internal/packing"
)

// database is the entries of one subtask. It implements state.Disk.
type database struct {
	*files
	options       *pebble.Options
	writerOptions sstable.WriterOptions
	readerOptions sstable.ReaderOptions
	db            *pebble.DB // nil until something is flushed: state that fits in memory needs none

	// The subtask's goroutine owns these.
	tables    []*table // by number
	owners    map[prefix]*table
	layouts   []layout // of all tables, for views; nil after a change
	dirty     []*table // that may have a buffer
	flushes   []*task  // that were not reaped, the oldest first
	last      *task
	buffered  int  // bytes in the tables' current buffers
	flushing  int  // bytes in the buffers of flushes
	midGroup  bool // the last flush came in the middle of an eviction
	found     lookups
	direct    directReads
	key       []byte
	calls     int      // of Work
	measured  [2]int64 // the versions at the last two measurements
	entries   int64    // in sstables
	restored  packing.Restored
	adoptions []adoption
	waited    int64         // see RemoteWait
	waiting   bool          // a wait is being timed
	eager     int64         // bytes that the restore has downloaded for small tables
	delay     time.Duration // see pace.go
	paused    bool          // since the last call of Paused
	iterated  bool          // a read has used the block cache since the last accounting
	ended     bool

	// Tasks own these.
	throttled  int64 // the version at which L0 was last checked
	memtables  int64 // bytes that the engine was told of
	unflushed  bool  // the memtable may have entries
	widest     int   // bytes of the largest value that was ingested since L0 last needed no compaction
	rangeDrops int
	listing    map[prefix][]listed // nil after a write

	hurry           chan struct{} // gets an element when somebody waits for a task
	searched        sync.Map      // the prefixes that have had direct look-ups
	memtableFlushes atomic.Int64

	// viewsMu guards views.
	viewsMu sync.Mutex
	views   map[*view]bool
}

var (
	_ state.PebbleDisk    = (*database)(nil)
	_ state.RemoteDisk    = (*database)(nil)
	_ state.PacedDisk     = (*database)(nil)
	_ state.EvictionDisk  = (*database)(nil)
	_ state.ReadAheadDisk = (*database)(nil)
)

func newDatabase(e *engine) *database {
	d := &database{
		files: newFiles(e), owners: map[prefix]*table{},
		views: map[*view]bool{}, hurry: make(chan struct{}, 1),
	}
	d.compacted = d.prepareIndex
	d.options = newOptions(d.files, e.sizes)
	d.options.EventListener = d.listener()
	defaults := d.options.Clone()
	defaults.EnsureDefaults()
	format := defaults.FormatMajorVersion.MaxTableFormat()
	d.writerOptions, d.readerOptions = defaults.MakeWriterOptions(0, format), defaults.MakeReaderOptions()
	return d
}

// WritesSSTables implements state.PebbleDisk.
func (d *database) WritesSSTables() {}

// open opens the Pebble database unless it is open, and returns the first error.
func (d *database) open() error {
	if d.db != nil || d.failure() != nil {
		return d.failure()
	}
	db, err := d.engine.open(d)
	d.db = db
	return d.fail(err)
}

// Get implements state.Disk.
func (d *database) Get(key []byte, found func(value []byte) error) (bool, error) {
	if err := d.failure(); err != nil {
		return false, err
	}
	t, key := d.table(numberOf(key)), key[numberBytes:]
	v, err := d.newest(t, key)
	if err != nil {
		return false, err
	}
	if v == nil {
		v = d.found.get(t, key)
	}
	switch {
	case v != nil && !v.Deleted():
		return true, found(v.Value())
	case v != nil || !t.inUse:
		return false, nil
	}
	if err := d.await(t.barrier); err != nil {
		return false, err
	}
	switch value, o, err := d.findDirectly(t, key); {
	case err != nil || o == absent || o == deleted:
		return false, err
	case o == present:
		return true, found(value[:len(value):len(value)])
	}
	defer d.startWait(d.remoteTables.Load() > 0).end()
	if err := d.await(t.adopted); err != nil {
		return false, err
	}
	d.key = t.layout.prefixFor(key).with(d.key[:0], key)
	value, closer, err := d.db.Get(d.key)
	if errors.Is(err, pebble.ErrNotFound) {
		return false, nil
	} else if err != nil {
		return false, d.fail(err)
	}
	defer closer.Close() // it only releases the value's memory
	return true, found(value[:len(value):len(value)])
}

// Scan implements state.Disk.
func (d *database) Scan(from, to []byte, visit func(key, value []byte) error) error {
	number, keys := rangeOf(from, to)
	t := d.table(number)
	d.flush(t)
	if err := d.await(t.last); err != nil || !t.inUse {
		return err
	}
	d.reap()
	d.iterated = true
	it, err := d.db.NewIter(nil)
	if err != nil {
		return d.fail(err)
	}
	defer it.Close() // scan has returned its error
	stopped, err := scan(it, t.layout, keys.intersect(keyRange{from: t.floor}), from[:numberBytes], visit)
	if stopped != nil {
		return stopped
	}
	return d.fail(err)
}

// scan visits some keys of a table, each with head in place of its prefix. stopped is the error of visit, and err that of Pebble.
func scan(it *pebble.Iterator, l layout, keys keyRange, head []byte, visit func(key, value []byte) error) (stopped, err error) {
	key := bytes.Clone(head)
	for p, some := range l.split(keys) {
		it.SetBounds(some.under(p))
		for ok := it.First(); ok; ok = it.Next() {
			value, err := it.ValueAndErr()
			if err != nil {
				return nil, err
			}
			key = append(key[:len(head)], it.Key()[prefixBytes:]...)
			if err := visit(key, value[:len(value):len(value)]); err != nil {
				return err, nil
			}
		}
		if err := it.Error(); err != nil {
			return nil, err
		}
	}
	return nil, nil
}

// Work implements state.Disk. The work itself is done in the background, so this only keeps the books and the pace.
func (d *database) Work() error {
	const accountEvery = 8 // calls
	if d.db != nil {
		d.reap()
		d.pace()
		d.direct.loaded = 0
		d.direct.shrink()
		if d.calls++; d.calls%accountEvery == 1 {
			d.measure()
			d.engine.account(d.iterated)
			d.iterated = false
		}
	}
	return d.failure()
}

// Usage implements state.Disk.
func (d *database) Usage(number int) (stored, pending int64) {
	if number >= len(d.tables) {
		return 0, 0
	}
	d.measure()
	t := d.tables[number]
	if t.buffer != nil {
		pending = int64(t.buffer.Size())
	}
	if !t.inUse {
		return 0, pending
	}
	for _, b := range t.flushing {
		pending += int64(b.Size())
	}
	if t.flushes == d.memtableFlushes.Load() {
		pending += t.inMemtable
	}
	return t.stored, pending
}

// RemoteBytes implements state.RemoteDisk.
func (d *database) RemoteBytes(number int) int64 {
	if d.measure(); number >= len(d.tables) || !d.tables[number].inUse {
		return 0
	}
	return d.tables[number].remote
}

// measure sums up the sstables of each table if they have changed, and lets go of those that were compacted. Pebble reports a change
// just before it publishes it, so each version is measured twice.
func (d *database) measure() {
	version := d.version.Load()
	if version == d.measured[0] || d.db == nil || d.failure() != nil {
		return
	}
	levels, err := d.db.SSTables()
	if d.fail(err) != nil {
		return
	}
	for _, t := range d.tables {
		t.stored, t.remote = 0, 0
	}
	var all int64
	footprints := map[prefix]footprint{}
	for _, level := range levels {
		for i := range level {
			all += int64(level[i].TableStats.NumEntries)
			p := prefixOf(level[i].Smallest.UserKey)
			footprints[p] = footprints[p].with(int64(level[i].Size), level[i].Smallest.UserKey, level[i].Largest.UserKey)
			if t := d.owners[p]; t != nil {
				if t.stored += int64(level[i].Size); d.isRemote(uint64(level[i].BackingSSTNum)) {
					t.remote += int64(level[i].Size)
				}
			}
		}
	}
	d.measureAdoptions()
	d.setStripes(footprints)
	d.engine.entries.Add(all - d.entries)
	d.measured, d.entries = [2]int64{d.measured[1], version}, all
	if len(d.direct.indexes) > 0 {
		_ = d.fail(d.relist()) // the next call of the subtask returns it
	}
}

// Close implements state.Disk. It does not wait for the disk: the database is closed and deleted in the background.
func (d *database) Close() error {
	if d.ended {
		return nil
	}
	_ = d.fail(errEnded) // running tasks and compactions stop at their next write
	close(d.closed)
	e := d.engine
	e.entries.Add(-d.entries)
	d.dropIndexes()
	for _, f := range d.flushes {
		d.releasePending(f.buffer.pending)
	}
	d.ended, d.tables, d.owners, d.dirty, d.flushes, d.found = true, nil, nil, nil, nil, lookups{}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.closing[d] = d.after(func() {
		d.closeViews()
		if d.db != nil {
			_ = d.db.Close() // nothing in it counts any more
		}
		d.setMemtables(0)
		d.removeAll()
		e.mu.Lock()
		defer e.mu.Unlock()
		if delete(e.closing, d); d.db != nil {
			e.leave()
		}
	})
	return nil
}
