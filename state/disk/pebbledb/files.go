package pebbledb

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2/objstorage/remote"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/disk/internal/packing"
)

var errEnded = errors.New("the subtask has ended")

// files is the file system of one database, and its state of health. sstables are on the real file system. All other files are in
// memory: Pebble ends the process if it cannot write its manifest, and a full disk must only fail the subtask.
type files struct {
	vfs.FS // in memory
	engine *engine
	store  state.Remote // zero if all sstables must be local
	// compacted is called with each sstable that a compaction has written. It may be nil.
	compacted func(*tableFile)

	version      atomic.Int64 // counts changes of the set of sstables, and of where they are
	sublevels    atomic.Int64 // of L0 at the last write, while a compaction runs
	stalled      atomic.Bool  // a task waits for compactions
	remoteTables atomic.Int64
	queuedBytes  atomic.Int64 // of the sstables whose download in the background has not ended
	prepared     atomic.Int64 // sstables with a prepared index
	requests     atomic.Int64 // to the store
	barriers     atomic.Int64 // of the checkpoints that replace earlier ones
	indexShare   atomic.Int64 // which part of an sstable its index and filter took, at the last load
	// wantsCheckpoint says that the disk is at its limit, and that a checkpoint would let much be evicted.
	wantsCheckpoint atomic.Bool
	incremental     atomic.Bool                    // an incremental checkpoint has completed
	stripes         atomic.Pointer[map[prefix]int] // their widths: see stripes.go

	progress atomic.Int64  // counts completed writes and deletions, and reads from the store
	failed   chan struct{} // closed when err is set
	closed   chan struct{}
	err      atomic.Pointer[error]

	// mu guards what follows.
	mu       sync.Mutex
	byName   map[string]*tableFile
	all      map[*tableFile]bool
	restored map[uint64]string // the names of ingested external files, by Pebble's file number
	opened   map[string]*sourceFile

	queued      []*tableFile // for a download in the background
	downloaders int
	downloaded  chan struct{} // closed when they have emptied the queue; nil from then on
}

func newFiles(e *engine) *files {
	return &files{
		FS: vfs.NewMem(), engine: e, failed: make(chan struct{}), closed: make(chan struct{}),
		byName: map[string]*tableFile{}, all: map[*tableFile]bool{}, restored: map[uint64]string{}, opened: map[string]*sourceFile{},
	}
}

// fail records err, unless it is nil or there is an earlier one, and returns the first error.
func (f *files) fail(err error) error {
	if err == nil {
		return f.failure()
	}
	first, onDisk := err, err != errEnded && !errors.As(err, new(*storeError))
	if dir := f.engine.Dir; onDisk && !strings.Contains(err.Error(), dir) { // Pebble does not know where its files are
		first = fmt.Errorf("%s: %w", dir, err)
	}
	if f.err.CompareAndSwap(nil, &first) {
		close(f.failed)
	}
	return f.failure()
}

// failIf is fail that returns nil for nil.
func (f *files) failIf(err error) error {
	if err == nil {
		return nil
	}
	return f.fail(err)
}

func (f *files) failure() error {
	if err := f.err.Load(); err != nil {
		return *err
	}
	return nil
}

// damaged fails the database because of a checksum in t.
func (f *files) damaged(t *tableFile, detail error) error {
	if t.remote.Load() {
		return f.damagedInStore(t, detail)
	}
	name := t.path
	if t.origin != "" {
		name = t.origin
		f.engine.suspects.Store(t.origin, true)
	}
	return f.fail(fmt.Errorf("table file %s is damaged: check the disk: %w", name, detail))
}

// name gives t one more name.
func (f *files) name(name string, t *tableFile) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.byName[path.Base(name)], f.all[t] = t, true
	t.refs++
}

func (f *files) find(name string) *tableFile {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.byName[path.Base(name)]
}

// pin keeps the sstable with one of Pebble's file numbers until unref. It returns nil if Pebble has deleted it.
func (f *files) pin(number uint64) *tableFile {
	f.mu.Lock()
	defer f.mu.Unlock()
	t := f.byNumber(number)
	if t != nil {
		t.refs++
	}
	return t
}

// isRemote reports whether the sstable with one of Pebble's file numbers has no local copy.
func (f *files) isRemote(number uint64) bool {
	if f.remoteTables.Load() == 0 {
		return false
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	t := f.byNumber(number)
	return t != nil && t.remote.Load()
}

// byNumber is called with mu held.
func (f *files) byNumber(number uint64) *tableFile {
	name, ok := f.restored[number]
	if !ok {
		name = fmt.Sprintf("%06d.sst", number)
	}
	return f.byName[name]
}

func (f *files) ref(t *tableFile) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.all[t] = true
	t.refs++
}

// unref deletes t with its last reference.
func (f *files) unref(t *tableFile) {
	f.mu.Lock()
	t.refs--
	last := t.refs == 0 && f.all[t]
	if last {
		delete(f.all, t)
	}
	f.mu.Unlock()
	if last {
		f.discard(t)
	}
}

// removeAll deletes all sstables, even pinned ones.
func (f *files) removeAll() {
	f.mu.Lock()
	all := f.all
	f.all = map[*tableFile]bool{}
	f.mu.Unlock()
	for t := range all {
		f.discard(t)
	}
	f.closeSources(func(string) bool { return true })
	f.engine.limiter.remove(f)
}

// attached notes the file number that Pebble has given to an external file.
func (f *files) attached(number uint64, name string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.restored[number] = path.Base(name)
}

// detached deletes an external file that Pebble no longer needs. Pebble itself never does.
func (f *files) detached(number uint64) {
	f.mu.Lock()
	name, ok := f.restored[number]
	delete(f.restored, number)
	f.mu.Unlock()
	if ok {
		_ = f.Remove(name) // it cannot fail for an sstable
	}
}

// flushCategory is how Pebble labels the output of a memtable flush.
const flushCategory = "pebble-memtable-flush"

// Create implements vfs.FS. After a failure, flushes go to memory, because Pebble retries them forever and whoever waits for one
// cannot be interrupted. Compactions wait until the database is closed, instead of failing in a loop.
func (f *files) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	if !strings.HasSuffix(name, ".sst") || category == flushCategory && f.failure() != nil {
		return f.FS.Create(name, category)
	}
	if err := f.failure(); err != nil {
		<-f.closed
		return nil, err
	}
	if category != flushCategory {
		f.paceCompaction()
	}
	w, err := f.createTable()
	if err != nil {
		return nil, err
	}
	if category != flushCategory {
		w.finished = f.compacted
	}
	f.name(name, w.table)
	f.unref(w.table)
	return w, nil
}

// createTable creates an sstable with one reference and no name.
func (f *files) createTable() (*tableWriter, error) {
	if err := f.failure(); err != nil {
		return nil, err
	}
	f.engine.trim()
	t := f.newTable()
	file, err := f.engine.FS.Create(t.path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return nil, f.writeFailed(err)
	}
	f.ref(t)
	return &tableWriter{File: file, files: f, table: t}, nil
}

func (f *files) writeFailed(err error) error {
	return f.fail(fmt.Errorf("write in %s: %w", f.engine.Dir, err))
}

// Open implements vfs.FS.
func (f *files) Open(name string, opts ...vfs.OpenOption) (vfs.File, error) {
	t := f.find(name)
	if t == nil {
		return f.FS.Open(name, opts...)
	}
	r, err := f.read(t)
	if err != nil {
		return nil, err
	}
	if slices.Contains(opts, vfs.SequentialReadsOption) {
		return tableHandle{tableReader: r, ahead: new(packing.Piece)}, nil
	}
	return tableHandle{tableReader: r}, nil
}

// Stat implements vfs.FS.
func (f *files) Stat(name string) (vfs.FileInfo, error) {
	if t := f.find(name); t != nil {
		return tableInfo{size: t.size}, nil
	}
	return f.FS.Stat(name)
}

// GetDiskUsage implements vfs.FS. Pebble widens a compaction only up to half of the available bytes.
func (f *files) GetDiskUsage(string) (vfs.DiskUsage, error) {
	e := f.engine
	return vfs.DiskUsage{AvailBytes: uint64(min(e.limit()/2/max(e.databases.Load(), 1), 4*e.sizes.stripe))}, nil
}

// Link implements vfs.FS. An ingested sstable keeps its identity, and with it its place in a checkpoint.
func (f *files) Link(oldname, newname string) error {
	t := f.find(oldname)
	if t == nil {
		return f.FS.Link(oldname, newname)
	}
	f.name(newname, t)
	return nil
}

// Remove implements vfs.FS.
func (f *files) Remove(name string) error {
	f.mu.Lock()
	t := f.byName[path.Base(name)]
	delete(f.byName, path.Base(name))
	f.mu.Unlock()
	if t == nil {
		return f.FS.Remove(name)
	}
	f.unref(t)
	return nil
}

// objects shows Pebble the sstables of a checkpoint as external files. It implements remote.Storage.
type objects struct{ files *files }

// ReadObject implements remote.Storage.
func (o objects) ReadObject(_ context.Context, name string) (remote.ObjectReader, int64, error) {
	t := o.files.find(name)
	if t == nil {
		return nil, 0, os.ErrNotExist
	}
	r, err := o.files.read(t)
	if err != nil {
		return nil, 0, err
	}
	return r, t.size, nil
}

// Size implements remote.Storage.
func (o objects) Size(name string) (int64, error) {
	if t := o.files.find(name); t != nil {
		return t.size, nil
	}
	return 0, os.ErrNotExist
}

func (objects) IsNotExistError(err error) bool              { return errors.Is(err, os.ErrNotExist) }
func (objects) CreateObject(string) (io.WriteCloser, error) { return nil, errors.ErrUnsupported }
func (objects) List(_, _ string) ([]string, error)          { return nil, errors.ErrUnsupported }
func (objects) Delete(string) error                         { return errors.ErrUnsupported }
func (objects) Close() error                                { return nil }
