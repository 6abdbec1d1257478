package pebbledb

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/objstorage/objstorageprovider"
	"github.com/cockroachdb/pebble/v2/sstable"

	"github.com/weirstream/weir/internal/writebuf"
)

// Put implements state.Disk.
func (d *database) Put(key, value []byte) error {
	return d.write(d.table(numberOf(key)), key[numberBytes:], writebuf.Value, value)
}

// Delete implements state.Disk.
func (d *database) Delete(key []byte) error {
	return d.write(d.table(numberOf(key)), key[numberBytes:], writebuf.Tombstone, nil)
}

func (d *database) write(t *table, key []byte, kind byte, value []byte) error {
	if err := d.failure(); err != nil {
		return err
	}
	if t.buffer == nil {
		if t.buffer = (&buffer{least: math.MaxUint64}); !t.dirty {
			t.dirty, d.dirty = true, append(d.dirty, t)
		}
	}
	if t.floor != nil && bytes.Compare(key, t.floor) < 0 {
		t.floor = bytes.Clone(key)
	}
	b, short := t.buffer, writebuf.Abbreviate(key)
	before := b.Size()
	b.Add(key, kind, value)
	b.least, b.most = min(b.least, short), max(b.most, short)
	if d.buffered += b.Size() - before; d.buffered+d.flushing < d.engine.sizes.minBuffers/2 {
		return nil
	}
	// One half of the memory fills while the other is flushed. This waits only if the pauses of pace were not enough.
	limit := d.engine.bufferLimit()
	for d.buffered+d.flushing >= limit && len(d.flushes) > 0 && d.await(d.flushes[0]) == nil {
		d.reap()
	}
	if d.buffered >= limit/2 {
		d.flushAll()
		d.midGroup = true
	}
	if len(value) >= max(limit, maxFound) {
		return d.drain()
	}
	return d.failure()
}

// drain waits until the flushes have ended and L0 has room for the next one. It follows a value that exceeds the write buffers, so
// that the subtask makes no further copies of such values while a flush or a compaction of L0 holds its own.
func (d *database) drain() error {
	err := d.await(d.queue(func() error {
		d.throttle()
		return nil
	}))
	d.reap()
	return err
}

// Evicted implements state.EvictionDisk. sstables that end with a key group do not overlap their neighbors, so they share a sublevel.
func (d *database) Evicted() {
	if d.buffered >= d.engine.bufferLimit()/4 || d.midGroup && d.buffered >= d.engine.sizes.ingest {
		d.flushAll()
		d.midGroup = false
	}
}

func (d *database) flushAll() {
	for _, t := range d.dirty {
		t.dirty = false
		d.flush(t)
	}
	d.dirty = d.dirty[:0]
}

// flush queues a task that writes the buffer of t to the database, if it has one.
func (d *database) flush(t *table) {
	b := t.buffer
	if b == nil || d.open() != nil {
		return
	}
	d.charge(int64(b.Size()))
	l, write := d.layoutOf(t), d.ingest
	if z := &d.engine.sizes; b.Size() < z.ingest && !t.files.affordsTable(z.lookupsPerFlush) {
		if flushes := d.memtableFlushes.Load(); t.flushes != flushes {
			t.flushes, t.inMemtable = flushes, 0
		}
		write, t.inMemtable = d.commit, t.inMemtable+int64(b.Size())
		t.files.wroteMemtable()
	}
	t.buffer, d.buffered, d.flushing = nil, d.buffered-b.Size(), d.flushing+b.Size()
	d.track(t, d.change(func() error { return write(l, &b.Buffer) }), b)
}

// track makes look-ups search b until the task that writes it is reaped.
func (d *database) track(t *table, write *task, b *buffer) {
	write.table, write.buffer = t, b
	t.last, t.flushing, t.inUse, d.flushes = write, append(t.flushing, b), true, append(d.flushes, write)
}

// change queues a task that writes to the database.
func (d *database) change(write func() error) *task {
	return d.queue(func() error {
		d.throttle()
		d.listing = nil
		return write()
	})
}

// changeUnbuffered is change for a write to t that no buffer shows. It is newer than all that t has buffered.
func (d *database) changeUnbuffered(t *table, write func() error) {
	d.flush(t)
	t.last = d.change(write)
	t.barrier, t.flushing = t.last, nil
	d.found.forget(t)
}

// commit writes b to the memtable.
func (d *database) commit(l layout, b *writebuf.Buffer) (err error) {
	batch := d.db.NewBatch()
	var whole []byte
	b.Sorted(nil, func(key []byte, v writebuf.Version) {
		switch whole = l.prefixFor(key).with(whole[:0], key); {
		case err != nil:
		case v.Deleted():
			err = batch.Delete(whole, nil)
		default:
			err = batch.Set(whole, v.Value(), nil)
		}
	})
	if d.unflushed = true; err == nil {
		err = batch.Commit(pebble.NoSync)
	}
	return errors.Join(err, batch.Close())
}

// ingest adds b to the database as sstables, which skips the memtable and its flush.
func (d *database) ingest(l layout, b *writebuf.Buffer) error {
	written, err := d.writeTables(l, b)
	for _, w := range written {
		if err == nil {
			err = d.ingestFile(w.file)
		}
		d.unref(w.file)
	}
	return err
}

func (d *database) ingestFile(t *tableFile) error {
	name := fmt.Sprintf("ingest-%d.sst", d.engine.lastFile.Add(1))
	d.name(name, t)
	d.widest = max(d.widest, t.widest)
	return d.db.Ingest(context.Background(), []string{name})
}

// slice is the entries that an sstable has in a range of one table's keys.
type slice struct {
	file   *tableFile
	prefix prefix
	keys   keyRange
}

// writeTables writes b as one sstable for each stripe and each part of the layout that it has keys of. The caller must
// unref them, even after an error.
func (d *database) writeTables(l layout, b *writebuf.Buffer) (written []slice, err error) {
	var w *sstable.Writer
	var whole, last, end []byte
	var part int // of w
	finish := func() {
		if w != nil {
			written[len(written)-1].keys.to = append(bytes.Clone(last), 0)
			if closed := w.Close(); err == nil {
				err = closed
			}
		}
		w = nil
	}
	b.Sorted(nil, func(key []byte, v writebuf.Version) {
		i := l.partOf(key)
		p := l[i].prefix
		if whole = p.with(whole[:0], key); i != part || bytes.Compare(whole, end) >= 0 {
			finish()
			part, end = i, d.stripeEnd(whole)
		}
		if w == nil && err == nil {
			var file *tableWriter
			if file, err = d.createTable(); err == nil {
				w = sstable.NewWriter(objstorageprovider.NewFileWritable(file), d.writerOptions)
				written = append(written, slice{file.table, p, keyRange{from: bytes.Clone(key)}})
			}
		}
		switch last = key; {
		case err != nil:
		case v.Deleted():
			err = w.Delete(whole)
		default:
			file := written[len(written)-1].file
			file.widest, err = max(file.widest, len(v.Value())), w.Set(whole, v.Value())
		}
	})
	finish()
	return written, d.fail(err)
}

// dropsPerFlush bounds the range deletions in the memtable. Each new one makes the next read sort all of them again.
const dropsPerFlush = 128

// Drop implements state.Disk. It writes range deletions, and compactions free the space.
func (d *database) Drop(from, to []byte) error {
	number, asked := rangeOf(from, to)
	t := d.table(number)
	fromStart := bytes.Compare(asked.from, t.floor) <= 0
	all := fromStart && asked.to == nil
	if all && t.buffer != nil {
		d.buffered -= t.buffer.Size()
		t.buffer.Release()
		t.buffer = nil
	}
	d.flush(t)
	keys := keyRange{bytes.Clone(asked.from), bytes.Clone(asked.to)}.intersect(keyRange{from: t.floor})
	if !t.inUse || keys.empty() {
		return d.failure()
	}
	if flushes := d.memtableFlushes.Load(); fromStart && t.droppedAt != flushes {
		// Deletions that follow each other overlap neither one another nor whole sstables, so Pebble would compact nothing,
		// and keep a file for each flush. One deletion in each memtable therefore covers all earlier ones.
		t.droppedAt, keys.from = flushes, nil
	}
	l := t.layout
	t.files.wroteMemtable()
	d.changeUnbuffered(t, func() error {
		for p, some := range l.split(keys) {
			lower, upper := some.under(p)
			if err := d.db.DeleteRange(lower, upper, pebble.NoSync); err != nil {
				return err
			}
		}
		if d.unflushed, d.rangeDrops = true, d.rangeDrops+1; d.rangeDrops < dropsPerFlush {
			return nil
		}
		return d.flushMemtable()
	})
	if t.inUse = !all; fromStart {
		t.floor = keys.to
	}
	return d.failure()
}

// flushMemtable is called by tasks.
func (d *database) flushMemtable() error {
	if !d.unflushed {
		return nil
	}
	d.unflushed, d.rangeDrops, d.listing = false, 0, nil
	return d.db.Flush()
}
