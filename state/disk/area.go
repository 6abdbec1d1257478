package disk

import (
	"bytes"
	"encoding/binary"
	"sync"

	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/disk/internal/packing"
)

// area is the entries of one subtask. It implements state.Disk.
type area struct {
	store   *Store
	trees   []*tree // by the number of the table
	failed  error   // I4
	cursor  cursor
	lookups lookups
	// For ReadAhead: keys until reads are timed again, and how often in a row they were fast.
	untilProbe, fastProbes int

	buffered     int          // bytes in write buffers
	dirty        []*partition // those that got a write buffer, the oldest first
	todo         []*partition // those that Work has to flush or to merge
	written      int          // bytes that have gone into write buffers and files: a measure of work
	credit       int          // bytes of uploaded runs that compactions may rewrite
	checkpointed int          // bytes of write buffers that a checkpoint has uploaded; Work flushes them first
	unsaved      int          // bytes of the runs that flushes and merges have written since the last barrier

	segments   []*segment // runs are appended to the last
	incoming   *segment   // the file of a checkpoint whose runs are being installed, or nil
	size, live int64      // bytes of all segments, and of the runs in them
	indexes    int64      // bytes of memory that the runs take

	restored packing.Restored

	// mu guards views, which the goroutine of an upload closes.
	mu    sync.Mutex
	views map[*view]bool
}

func newArea(s *Store) *area {
	return &area{store: s, views: map[*view]bool{}}
}

// tableBytes at the front of a key are the number of its table. Trees and runs have keys without them: a run that is adopted gets another number.
const tableBytes = 2

func tableOf(key []byte) int { return int(binary.BigEndian.Uint16(key)) }

// within is a range of keys as the tree of from has them.
func within(from, to []byte) keyRange {
	if to == nil || tableOf(to) > tableOf(from) {
		return keyRange{from: from[tableBytes:]}
	}
	return keyRange{from[tableBytes:], to[tableBytes:]}
}

// withTable puts the table of from in front of the keys that visit gets.
func withTable(from []byte, visit func(key, value []byte) error) func(key, value []byte) error {
	whole := bytes.Clone(from[:tableBytes])
	return func(key, value []byte) error {
		whole = append(whole[:tableBytes], key...)
		return visit(whole, value)
	}
}

func (a *area) tree(table int) *tree {
	if a.trees == nil {
		a.store.writers.Add(1)
	}
	for table >= len(a.trees) {
		a.trees = append(a.trees, newTree())
	}
	return a.trees[table]
}

// Get implements state.Disk.
func (a *area) Get(key []byte, found func(value []byte) error) (_ bool, err error) {
	if a.failed != nil {
		return false, a.failed
	}
	l := a.lookups.take(a.tree(tableOf(key)), key[tableBytes:])
	v := l.partition.buffer.Get(l.key)
	for runs := l.partition.runs; v == nil && err == nil && l.run < len(runs); {
		if v, err = a.cursor.get(runs[l.run], l.page, l.key); v == nil {
			l.run++
			l.aim()
		}
	}
	if err != nil || v == nil || v.Deleted() {
		return false, err
	}
	return true, found(v.Value())
}

// Put implements state.Disk.
func (a *area) Put(key, value []byte) error {
	return a.write(tableOf(key), key[tableBytes:], kindValue, value)
}

// Delete implements state.Disk.
func (a *area) Delete(key []byte) error {
	return a.write(tableOf(key), key[tableBytes:], kindTombstone, nil)
}

func (a *area) write(table int, key []byte, kind byte, value []byte) error {
	if a.failed != nil {
		return a.failed
	}
	p, z := a.tree(table).partitionOf(key), &a.store.sizes
	if !p.dirty {
		p.dirty, a.dirty = true, append(a.dirty, p)
	}
	grown := p.buffer.Add(key, kind, value)
	a.buffered, a.written = a.buffered+grown, a.written+len(key)+len(value)
	p.tree.buffered += grown
	switch n := p.buffer.Size(); {
	case n >= 2*z.partition:
		a.flush(p)
	case n >= z.minFlush:
		a.schedule(p)
	}
	if grown > 0 {
		a.flushTo(a.store.bufferLimit())
	}
	return a.failed
}

// flushTo writes the oldest buffers until the others take limit bytes at most.
func (a *area) flushTo(limit int) {
	for len(a.dirty) > 0 && a.failed == nil && (a.buffered > limit || a.dirty[0].buffer.Empty()) {
		p := a.dirty[0]
		p.dirty, a.dirty = false, a.dirty[1:]
		a.flush(p)
	}
}

// flushed is the number of the partition of key, whose buffer is empty then. A flush may hand the key to a neighbour.
func (a *area) flushed(t *tree, key []byte) int {
	for {
		i := t.search(key)
		if a.failed != nil || t.partitions[i].buffer.Empty() {
			return i
		}
		a.flush(t.partitions[i])
	}
}

// Scan implements state.Disk. visit may write, so each partition is looked for anew.
func (a *area) Scan(from, to []byte, visit func(key, value []byte) error) error {
	m := newMerger()
	defer m.release()
	t, keys, visit := a.tree(tableOf(from)), within(from, to), withTable(from, visit)
	for from, to = keys.from, keys.to; from != nil && before(from, to); {
		i := a.flushed(t, from)
		if a.failed != nil {
			return a.failed
		}
		runs, next := t.partitions[i].runs, t.end(i)
		if err := scanPinned(m, runs, from, to, visit); err != nil {
			return err
		}
		from = next
	}
	return nil
}

// scanPinned keeps the files of runs while they are read.
func scanPinned(m *merger, runs []*run, from, to []byte, visit func(key, value []byte) error) error {
	for _, r := range runs {
		r.segment.refs.Add(1)
		defer r.segment.unref()
	}
	return m.scan(runs, from, to, visit)
}

// Drop implements state.Disk. It reads only the partitions that the range ends in.
func (a *area) Drop(from, to []byte) error {
	t, dropped := a.tree(tableOf(from)), within(from, to)
	for at := dropped.from; at != nil && before(at, dropped.to) && a.failed == nil; {
		i := a.flushed(t, at)
		p := t.partitions[i]
		at = t.end(i)
		switch some, all := dropped.covers(p.runs); {
		case all:
			a.replace(p, nil)
		case some:
			a.mergeAll(p, dropped.has)
		}
	}
	return a.failed
}

// Usage implements state.Disk.
func (a *area) Usage(table int) (stored, pending int64) {
	if table >= len(a.trees) {
		return 0, 0
	}
	return a.trees[table].bytes, int64(a.trees[table].buffered)
}

// Close implements state.Disk.
func (a *area) Close() error {
	a.endViews()
	for _, s := range a.segments {
		s.unref()
	}
	if a.trees != nil {
		a.store.writers.Add(-1)
	}
	a.account(-a.indexes)
	a.lookups.reset()
	a.trees, a.segments, a.dirty, a.todo, a.failed = nil, nil, nil, nil, errEnded
	return nil
}

// account tells the store that the runs take n bytes of memory more.
func (a *area) account(n int64) {
	a.indexes += n
	a.store.indexes.Add(n)
	a.store.budget.Reserve(n)
}

var (
	_ state.SharingDisk   = (*area)(nil)
	_ state.ReadAheadDisk = (*area)(nil)
	_ state.LazyDisk      = (*area)(nil)
)
