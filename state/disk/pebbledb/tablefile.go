package pebbledb

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/weirstream/weir/state/disk/internal/packing"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// tableFile is one sstable. Its content never changes after it is written, but it may move between the disk and the checkpoint store.
type tableFile struct {
	number       int64       // unique in the engine, and ascending
	path         string      // on the real file system
	origin       string      // the checkpoint file that path is a hard link to, or ""
	reader       io.ReaderAt // in place of path, for an sstable that is read without a disk
	offset, size int64       // offset is within path or reader
	sum          uint32      // CRC-32C
	widest       int         // bytes of the largest value, if writeTables has written it
	stored       packing.Ref
	reads        atomic.Int64
	written      atomic.Int64              // size, from when this database has finished writing the sstable
	prepared     atomic.Pointer[fileIndex] // see prepareIndex
	awaited      atomic.Bool               // an ingestion is going to read it, so it stays local

	// files.mu guards these.
	queued    bool     // for a download in the background, which has not ended
	refs      int      // names and pins
	sources   []source // the oldest first; the slice is replaced, never modified
	confirmed bool     // the first source is in a completed checkpoint

	// extentCache.mu guards these.
	extents []extent
	deleted bool

	// moving is held while the local copy is made or deleted. It guards discarded.
	moving    sync.Mutex
	discarded bool
	// mu guards what follows. Readers hold it while they use handle.
	mu      sync.RWMutex
	remote  atomic.Bool // there is no local copy
	handle  vfs.File    // of path, while there are readers and a local copy
	readers int
}

func (f *files) newTable() *tableFile {
	e := f.engine
	number := e.lastFile.Add(1)
	return &tableFile{number: number, path: e.FS.PathJoin(e.Dir, fmt.Sprintf("%06d.sst", number))}
}

// setRemote makes the readers of t use the store.
func (f *files) setRemote(t *tableFile) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.remote.Store(true)
	t.closeHandle()
	f.remoteTables.Add(1)
	f.version.Add(1)
}

// setLocal makes the readers of t use its path.
func (f *files) setLocal(t *tableFile) (err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.readers > 0 {
		if t.handle, err = f.engine.FS.Open(t.path); err != nil {
			t.handle = nil
			return f.fail(err)
		}
	}
	t.remote.Store(false)
	f.remoteTables.Add(-1)
	f.version.Add(1)
	return nil
}

func (t *tableFile) closeHandle() {
	if t.handle != nil {
		_ = t.handle.Close() // it was only read
		t.handle = nil
	}
}

// discard frees all that t has on the disk. A file that cannot be deleted goes with the store's directory.
func (f *files) discard(t *tableFile) {
	if t.reader != nil {
		return
	}
	t.moving.Lock()
	defer t.moving.Unlock()
	if t.discarded { // an upload has taken a reference while the database was being closed
		return
	}
	t.discarded = true
	f.takePrepared(t)
	e := f.engine
	if f.progress.Add(1); t.remote.Load() {
		f.remoteTables.Add(-1)
		e.extents.forget(e, t, true)
		return
	}
	_ = e.FS.Remove(t.path) // or it goes with the store's directory
	if t.origin == "" {
		e.limiter.local.Add(-t.size)
	}
}

// tableWriter writes an sstable. It computes the checksum, and skips syncs.
type tableWriter struct {
	vfs.File
	files    *files
	table    *tableFile
	buf      []byte           // Pebble writes 4 KiB at a time
	finished func(*tableFile) // nil, or called by a Close without an error
}

// Write implements vfs.File.
func (w *tableWriter) Write(b []byte) (int, error) {
	if len(w.buf)+len(b) > bufferBytes {
		if err := w.flush(); err != nil {
			return 0, err
		}
	}
	if len(b) >= bufferBytes {
		return w.write(b)
	}
	if w.buf == nil {
		w.buf = writeBuffers.Get().(*[bufferBytes]byte)[:0]
	}
	w.buf = append(w.buf, b...)
	return len(b), nil
}

// Close implements vfs.File.
func (w *tableWriter) Close() error {
	err := errors.Join(w.flush(), w.File.Close())
	if w.table.written.Store(w.table.size); w.buf != nil {
		writeBuffers.Put((*[bufferBytes]byte)(w.buf[:bufferBytes]))
		w.buf = nil
	}
	if err == nil && w.finished != nil {
		w.finished(w.table)
	}
	return err
}

// writeBuffers has the buffers of the tableWriters that are closed.
var writeBuffers = sync.Pool{New: func() any { return new([bufferBytes]byte) }}

func (w *tableWriter) flush() error {
	_, err := w.write(w.buf)
	w.buf = w.buf[:0]
	return err
}

func (w *tableWriter) write(b []byte) (int, error) {
	t := w.table
	t.moving.Lock() // against discard, which needs the size
	defer t.moving.Unlock()
	if err := w.files.failure(); err != nil {
		return 0, err
	}
	sum := crc32.Update(t.sum, castagnoli, b) // first, because a vfs.File may overwrite b
	n, err := w.File.Write(b)
	if err != nil {
		return n, w.files.writeFailed(err)
	}
	t.size, t.sum = t.size+int64(n), sum
	w.files.engine.limiter.local.Add(int64(n))
	w.files.progress.Add(1)
	return n, nil
}

// Sync implements vfs.File.
func (w *tableWriter) Sync() error { return nil }

// SyncData implements vfs.File.
func (w *tableWriter) SyncData() error { return nil }

// SyncTo implements vfs.File.
func (w *tableWriter) SyncTo(int64) (fullSync bool, err error) { return true, nil }

// tableReader reads an sstable, wherever it is at the moment. It implements remote.ObjectReader.
type tableReader struct {
	files *files
	table *tableFile
	tail  *packing.Piece // nil unless one goroutine is reading the index: see readTail
}

func (f *files) read(t *tableFile) (_ *tableReader, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.reader == nil && t.handle == nil && !t.remote.Load() {
		if t.handle, err = f.engine.FS.Open(t.path); err != nil {
			t.handle = nil
			return nil, f.fail(err)
		}
	}
	t.readers++
	return &tableReader{files: f, table: t}, nil
}

// Close implements remote.ObjectReader.
func (r *tableReader) Close() error {
	t := r.table
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.readers--; t.readers == 0 {
		t.closeHandle()
	}
	return nil
}

// ReadAt implements remote.ObjectReader.
func (r *tableReader) ReadAt(_ context.Context, into []byte, offset int64) error {
	t := r.table
	if offset < 0 || offset > t.size-int64(len(into)) {
		return r.files.damaged(t, fmt.Errorf("%w: it refers to %d bytes at byte %d", errChecksum, len(into), offset))
	}
	t.reads.Add(1)
	n, local, err := t.readLocal(into, offset)
	switch {
	case !local && r.tail != nil:
		return r.files.readTail(t, r.tail, into, offset)
	case !local:
		return r.files.readRemote(t, into, offset)
	case n == len(into):
		return nil
	case t.origin != "":
		r.files.engine.suspects.Store(t.origin, true)
	}
	return r.files.fail(fmt.Errorf("read %d bytes at byte %d of %s: %w", len(into), t.offset+offset, t.path, err))
}

// readLocal reads unless t is remote, or has no readers.
func (t *tableFile) readLocal(into []byte, offset int64) (n int, local bool, err error) {
	if t.reader != nil {
		n, err = t.reader.ReadAt(into, t.offset+offset)
		return n, true, err
	}
	t.mu.RLock()
	defer t.mu.RUnlock()
	if t.handle == nil {
		return 0, false, nil
	}
	n, err = t.handle.ReadAt(into, t.offset+offset)
	return n, true, err
}

var errChecksum = errors.New("the checksum does not match")

// copyTo passes the sstable to write in pieces of the size of buf. It reports whether they have the right checksum.
func (r *tableReader) copyTo(buf []byte, write func([]byte) error) (intact bool, err error) {
	sum := uint32(0)
	for at := int64(0); at < r.table.size; at += int64(len(buf)) {
		buf = buf[:min(int64(len(buf)), r.table.size-at)]
		if err := r.ReadAt(context.Background(), buf, at); err != nil {
			return false, err
		}
		sum = crc32.Update(sum, castagnoli, buf)
		if err := write(buf); err != nil {
			return false, err
		}
	}
	return sum == r.table.sum, nil
}

// tableHandle shows Pebble an sstable that it takes for a local file. It has the methods of vfs.File that Pebble reads with.
type tableHandle struct {
	vfs.File // nil
	*tableReader
	ahead *packing.Piece // nil unless one compaction reads the sstable from its start to its end
}

// bufferBytes is how much of a local sstable is written at once, and read at once by a compaction.
const bufferBytes = 64 << 10

// ReadAt implements vfs.File.
func (h tableHandle) ReadAt(into []byte, offset int64) (int, error) {
	if part := (packing.Range{Offset: offset, Size: int64(len(into))}); h.ahead != nil && part.Size < bufferBytes {
		if !h.ahead.Has(part) {
			size := int64(bufferBytes)
			if h.table.remote.Load() {
				size = int64(h.files.engine.sizes.request)
			}
			part.Size = max(part.Size, min(size, h.table.size-offset))
			if err := h.ahead.Fetch(tableHandle{tableReader: h.tableReader}, part); err != nil {
				return 0, err
			}
		}
		return h.ahead.ReadAt(into, offset)
	}
	if err := h.tableReader.ReadAt(context.Background(), into, offset); err != nil {
		return 0, err
	}
	return len(into), nil
}

func (h tableHandle) Prefetch(_, _ int64) error   { return nil }
func (h tableHandle) Close() error                { return h.tableReader.Close() }
func (h tableHandle) Fd() uintptr                 { return vfs.InvalidFd }
func (h tableHandle) Stat() (vfs.FileInfo, error) { return tableInfo{size: h.table.size}, nil }

// tableInfo has the one method of vfs.FileInfo that Pebble calls for an sstable.
type tableInfo struct {
	vfs.FileInfo // nil
	size         int64
}

func (i tableInfo) Size() int64 { return i.size }
