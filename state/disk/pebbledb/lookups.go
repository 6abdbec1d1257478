package pebbledb

import (
	"bytes"
	"errors"

	"github.com/cockroachdb/pebble/v2"

	"github.com/weirstream/weir/internal/writebuf"
)

const (
	// minBatch is from how many keys on a batch is worth an iterator.
	minBatch = 4
	// maxFound is about the most bytes of values that are read ahead. Get reads the others.
	maxFound = 1 << 20
)

// lookups holds what the database had for the keys of the latest batch. It is valid while all later writes to the table are still
// in buffers, which Get searches first.
type lookups struct {
	table  *table // nil: there is nothing
	asked  writebuf.Buffer
	values writebuf.Buffer // an absent key has a tombstone
	order  []uint64
}

func (l *lookups) get(t *table, key []byte) writebuf.Version {
	if l.table != t {
		return nil
	}
	return l.values.Get(key)
}

// add keeps the result of a look-up, if there is one and fewer than room bytes are kept.
func (l *lookups) add(key, value []byte, o outcome, room int) {
	switch {
	case o == absent || o == deleted:
		l.values.Add(key, writebuf.Tombstone, nil)
	case o == present && len(value) <= maxFound && l.values.Size() <= room:
		l.values.Add(key, writebuf.Value, value)
	}
}

func (l *lookups) forget(t *table) {
	if l.table == t {
		l.table = nil
	}
}

// ReadAhead implements state.ReadAheadDisk. It looks the keys up in their order with one iterator, which keeps its files and index
// blocks from one key to the next. That gains nothing while nearly all look-ups read their block directly.
func (d *database) ReadAhead(n int, key func(i int) []byte) {
	least, remote := minBatch, d.remoteTables.Load() > 0
	if remote {
		least = 1 // even one key may need the indexes of many sstables
	}
	if n < least || d.db == nil {
		return
	}
	d.reap()
	const rarely = 8 // one look-up in so many
	direct := d.direct.answered > rarely*d.direct.passed
	if d.direct.answered, d.direct.passed = 0, 0; direct && !remote {
		return
	}
	l := &d.found
	if l.values.Cap() > 2*maxFound {
		l.values = writebuf.Buffer{}
	}
	l.table = nil
	l.asked.Reset()
	l.values.Reset()
	var t *table
	for i := range n {
		k := key(i)
		if k == nil {
			continue
		}
		if t == nil {
			t = d.table(numberOf(k))
		}
		if t != d.table(numberOf(k)) {
			continue
		}
		if v, err := d.newest(t, k[numberBytes:]); v == nil && err == nil { // Get returns the error
			l.asked.Add(k[numberBytes:], writebuf.Value, nil)
		}
	}
	if l.asked.Len() < least || !t.inUse || d.await(t.barrier) != nil {
		return
	}
	lookUp := d.lookUp
	if remote {
		lookUp = d.lookUpTogether
	}
	if d.fail(lookUp(t)) == nil { // otherwise Get returns the error
		l.table = t
	}
}

func (d *database) lookUp(t *table) error {
	if err := d.await(t.adopted); err != nil {
		return err
	}
	d.measure()
	it, err := d.db.NewIter(&pebble.IterOptions{UseL6Filters: d.engine.filtersFit()})
	if err != nil {
		return err
	}
	l := &d.found
	l.order = l.asked.Sorted(l.order, func(key []byte, _ writebuf.Version) {
		if err != nil || l.values.Size() > maxFound {
			return
		}
		var value []byte
		var o outcome
		if value, o, err = d.findDirectly(t, key); err == nil && o == unknown {
			d.key = t.layout.prefixFor(key).with(d.key[:0], key)
			value, o, err = seek(it, d.key)
		}
		l.add(key, value, o, maxFound)
	})
	return errors.Join(err, it.Close())
}

func seek(it *pebble.Iterator, key []byte) ([]byte, outcome, error) {
	if !it.SeekPrefixGE(key) || !bytes.Equal(it.Key(), key) {
		return nil, absent, it.Error()
	}
	value, err := it.ValueAndErr()
	return value, present, err
}
