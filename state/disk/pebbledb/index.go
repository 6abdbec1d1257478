package pebbledb

import (
	"bytes"
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/objstorage"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/sstable/block"
	"github.com/cockroachdb/pebble/v2/sstable/rowblk"

	"github.com/weirstream/weir/internal/writebuf"
	"github.com/weirstream/weir/state/disk/internal/packing"
)

// blockReader reads the blocks of sstables into its own buffers. One goroutine uses it.
type blockReader struct {
	raw, plain []byte
	iter       rowblk.Iter
}

// indexOf returns the index of an sstable, or nil if it cannot be loaded now.
func (d *database) indexOf(c *candidate) (*fileIndex, error) {
	r := &d.direct
	if x := r.indexes[c.number]; x != nil {
		return x, nil
	}
	enough := r.loaded >= loadBytes && d.remoteTables.Load() == 0 // a remote look-up through Pebble takes longer than a load
	if (d.prepared.Load() == 0 || !d.isPrepared(c.number)) && (enough || !d.makeRoomForIndex()) {
		return nil, nil
	}
	t := d.pin(c.number)
	if t == nil { // a compaction has replaced it
		r.listing = nil
		return nil, nil
	}
	if t.prepared.Load() == nil {
		r.loaded += t.size
	}
	defer d.startWait(t.remote.Load()).end()
	x, err := d.newIndex(&r.blockReader, t, c)
	if err == nil {
		r.indexes[c.number] = x
	}
	return x, err
}

// makeRoomForIndex gives up the largest filters below L0 until another index fits, and reports whether it does. A look-up
// without a filter may read a block in vain, but one without an index takes ten times as long.
func (d *database) makeRoomForIndex() bool {
	for r, e := &d.direct, d.engine; !r.bare && e.indexes.Load() >= e.indexLimit(); {
		largest := new(fileIndex)
		for _, x := range r.indexes {
			if x.spare && len(x.filter) > len(largest.filter) {
				largest = x
			}
		}
		e.indexes.Add(-int64(cap(largest.filter)))
		r.bare, largest.filter = largest.filter == nil, nil
	}
	if d.prepared.Load() > 0 && !d.engine.hasRoomForIndex() { // look-ups may not reach them without this index
		for _, t := range d.hold(func(t *tableFile) bool { return t.prepared.Load() != nil }) {
			if !d.engine.hasRoomForIndex() {
				d.takePrepared(t)
			}
			d.unref(t)
		}
	}
	return d.engine.hasRoomForIndex()
}

func (e *engine) hasRoomForIndex() bool {
	return e.indexes.Load() < e.indexLimit() && e.indexed.Load() < maxOpenTables
}

// newIndex loads the index of t, and takes over a reference to t. The caller must add it to d.direct.indexes. Any goroutine may call it.
func (d *database) newIndex(blocks *blockReader, t *tableFile, c *candidate) (*fileIndex, error) {
	e := d.engine
	reader, err := d.read(t)
	if err != nil {
		d.unref(t)
		return nil, err
	}
	reader.tail = &packing.Piece{Offset: t.size}
	x := d.takePrepared(t)
	// The last level has most keys, and its filters only help with absent ones.
	withFilter := !c.lastLevel || e.indexes.Load() < e.indexLimit()/2
	if x == nil {
		x, err = blocks.loadIndex(reader, d.readerOptions, c.prefix, withFilter)
	} else if x.reader = reader; !withFilter {
		x.filter = nil
	}
	if reader.tail = nil; pebble.IsCorruptionError(err) {
		err = d.damaged(t, fmt.Errorf("%w: %s", errChecksum, err.Error()))
	}
	if err != nil || x.reader == nil {
		_ = reader.Close() // it was only read
		d.unref(t)
	}
	if err != nil {
		return nil, err
	}
	if n := len(x.offsets); n > 0 {
		d.indexShare.Store(t.size / (t.size - int64(x.offsets[n-1])))
	}
	x.spare = !c.level0
	d.searched.Store(c.prefix, true)
	e.indexes.Add(x.bytes())
	e.indexed.Add(1)
	return x, nil
}

// prepareIndex is called by a compaction that has written t. It loads the index if look-ups use the table, since they
// need the indexes of all its sstables as soon as it ends. Errors are left to them.
func (d *database) prepareIndex(t *tableFile) {
	if !d.engine.hasRoomForIndex() {
		return
	}
	reader, err := d.read(t)
	if err != nil {
		return
	}
	defer reader.Close()
	p, ok := firstPrefix(reader, d.readerOptions)
	if _, searched := d.searched.Load(p); !ok || !searched {
		return
	}
	// A look-up loads it again, and reports the error.
	if x, err := new(blockReader).loadIndex(reader, d.readerOptions, p, true); err == nil && x.reader != nil {
		d.engine.indexes.Add(x.bytes())
		d.prepared.Add(1)
		t.prepared.Store(x)
	}
}

// takePrepared returns the index that prepareIndex has left for t, or nil. It no longer counts toward the limit.
func (f *files) takePrepared(t *tableFile) *fileIndex {
	x := t.prepared.Swap(nil)
	if x != nil {
		f.engine.indexes.Add(-x.bytes())
		f.prepared.Add(-1)
	}
	return x
}

func (f *files) isPrepared(number uint64) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	t := f.byNumber(number)
	return t != nil && t.prepared.Load() != nil
}

// firstPrefix returns the prefix of the keys of an sstable, unless it has none or cannot be read.
func firstPrefix(from *tableReader, o sstable.ReaderOptions) (_ prefix, ok bool) {
	reader, err := sstable.NewReader(context.Background(), borrowed{from}, o)
	if err != nil {
		return 0, false
	}
	defer reader.Close()
	it, err := reader.NewIter(sstable.NoTransforms, nil, nil, sstable.AssertNoBlobHandles)
	if err != nil {
		return 0, false
	}
	defer it.Close() // the caller only prepares a cache
	if kv := it.First(); kv != nil {
		return prefixOf(kv.K.UserKey), true
	}
	return 0, false
}

// loadIndex reads the index of an sstable whose keys have a prefix.
func (r *blockReader) loadIndex(from *tableReader, o sstable.ReaderOptions, p prefix, withFilter bool) (*fileIndex, error) {
	reader, err := sstable.NewReader(context.Background(), borrowed{from}, o)
	if err != nil {
		return nil, err
	}
	defer reader.Close()
	l, err := reader.Layout()
	if err != nil {
		return nil, err
	}
	if l.Format != sstable.TableFormatPebblev4 || l.RangeDel.Length > 0 || len(l.ValueBlock) > 0 || from.table.size > math.MaxUint32 {
		return new(fileIndex), nil
	}
	x := &fileIndex{reader: from, last: make([]uint64, 0, len(l.Data)), offsets: make([]uint32, 1, len(l.Data)+1)}
	for i, h := range l.Data {
		if h.Offset != uint64(x.offsets[i]) {
			return new(fileIndex), nil
		}
		x.offsets = append(x.offsets, uint32(h.Offset+h.Length+block.TrailerLen))
	}
	for _, h := range l.Index {
		it, err := r.openBlock(from, h, false)
		if err != nil {
			return nil, err
		}
		for kv := it.First(); kv != nil; kv = it.Next() {
			last := uint64(math.MaxUint64) // the bound of the last block may lie beyond the prefix
			if bound := kv.K.UserKey; len(bound) >= prefixBytes && prefixOf(bound) == p {
				last = writebuf.Abbreviate(bound[prefixBytes:])
			}
			x.last = append(x.last, last)
		}
	}
	if len(x.last) != len(l.Data) {
		return new(fileIndex), nil
	}
	if withFilter && len(l.Filter) == 1 {
		filter, err := r.readBlock(from, l.Filter[0].Handle)
		if err != nil {
			return nil, err
		}
		x.filter = bytes.Clone(filter)
	}
	return x, nil
}

// openBlock returns an iterator over a data block or an index block. It is valid until the next block is read.
func (r *blockReader) openBlock(from *tableReader, h block.Handle, data bool) (*rowblk.Iter, error) {
	content, err := r.readBlock(from, h)
	if err != nil {
		return nil, err
	}
	it, c := &r.iter, pebble.DefaultComparer
	it.SetHasValuePrefix(data)
	return it, it.Init(c.Compare, c.ComparePointSuffixes, c.Split, content, block.NoTransforms)
}

// readBlock reads, checks and decompresses a block. The result is valid until the next call.
func (r *blockReader) readBlock(from *tableReader, h block.Handle) ([]byte, error) {
	r.raw = resized(r.raw, int(h.Length+block.TrailerLen))
	if err := from.ReadAt(context.Background(), r.raw, int64(h.Offset)); err != nil {
		return nil, err
	}
	content, err := r.raw[:h.Length], block.ValidateChecksum(block.ChecksumTypeCRC32c, r.raw, h)
	if kind := block.CompressionIndicator(r.raw[h.Length]); err == nil && kind != block.NoCompressionIndicator {
		var n int
		if n, err = block.DecompressedLen(kind, content); err == nil {
			r.plain = resized(r.plain, n)
			content, err = r.plain, block.DecompressInto(kind, content, r.plain)
		}
	}
	if err != nil {
		return nil, from.files.damaged(from.table, fmt.Errorf("%w: %s", errChecksum, err.Error()))
	}
	return content, nil
}

// shrink frees the buffers if they have grown for a huge value.
func (r *blockReader) shrink() {
	if max(cap(r.raw), cap(r.plain)) > maxFound {
		*r = blockReader{}
	}
}

// resized returns a buffer of n bytes. It reuses buf, unless that has grown for a huge value.
func resized(buf []byte, n int) []byte {
	if cap(buf) > max(n, maxFound) {
		buf = nil
	}
	return slices.Grow(buf[:0], n)[:n]
}

// borrowed shows a tableReader to package sstable, and leaves it open. It implements objstorage.Readable.
type borrowed struct{ *tableReader }

func (borrowed) Close() error  { return nil }
func (b borrowed) Size() int64 { return b.table.size }

func (b borrowed) NewReadHandle(objstorage.ReadBeforeSize) objstorage.ReadHandle {
	h := objstorage.MakeNoopReadHandle(b)
	return &h
}
