package pebbledb

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/disk/internal/packing"
)

// An sstable that a checkpoint has needs no local copy. Without one it is remote: its blocks are read from the checkpoint store, and
// kept in the extent cache. This file tracks where the store has each sstable, and reads it there.

// source is the copy of an sstable in a checkpoint file.
type source struct {
	file   string // in the store
	shared string // what later checkpoints call the file; "" if they cannot build on it
	offset int64
}

// run is the name of s in state.Remote.Suspects.
func (s source) run() string { return fmt.Sprintf("%s@%d", s.file, s.offset) }

// ReadFrom implements state.RemoteDisk.
func (d *database) ReadFrom(store state.Remote) {
	d.store = store
	d.engine.limiter.add(d.files)
}

// addSource notes that a checkpoint has t, or will when it is complete.
func (f *files) addSource(t *tableFile, s source) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.store.Open != nil && t.origin == "" && !slices.Contains(t.sources, s) {
		t.sources = append(slices.Clip(t.sources), s)
	}
}

// Completed implements state.RemoteDisk. It forgets the sources that are or will be deleted, and lets more sstables be evicted.
func (d *database) Completed(files []state.SharedFile) {
	if d.incremental.Store(true); d.store.Open == nil || d.db == nil {
		return
	}
	has, used := map[string]bool{}, map[string]bool{}
	for _, f := range files {
		has[f.Name] = true
	}
	d.mu.Lock()
	for t := range d.all {
		// Later sources stay: even a checkpoint that seemed to fail may turn out complete under a new leader.
		if i := slices.IndexFunc(t.sources, func(s source) bool { return has[s.shared] }); i >= 0 {
			t.sources, t.confirmed = t.sources[i:], true
		}
		for _, s := range t.sources {
			used[s.file] = true
		}
	}
	d.wantsCheckpoint.Store(false)
	d.mu.Unlock()
	d.closeSources(func(name string) bool { return !used[name] })
	d.after(d.engine.trim)
}

// WantsCheckpoint implements state.RemoteDisk.
func (d *database) WantsCheckpoint() bool { return d.wantsCheckpoint.Load() }

// NewDetach implements state.RemoteDisk (I6).
func (d *database) NewDetach() func(kept []string) error {
	barrier := d.barriers.Add(1)
	return func(kept []string) error {
		doomed := d.hold(func(t *tableFile) bool {
			return len(t.sources) > 0 && !slices.ContainsFunc(t.sources, func(s source) bool { return slices.Contains(kept, s.shared) })
		})
		return uploadOnly(together(len(doomed), parallelDownloads, func(i int) error {
			t := doomed[i]
			defer d.unref(t)
			if d.barriers.Load() != barrier { // the checkpoint was aborted, and kept lacks the files of later ones
				return nil
			}
			return d.detach(t)
		}))
	}
}

// detach makes t local for good, or until a later checkpoint has it.
func (f *files) detach(t *tableFile) error {
	t.moving.Lock()
	defer t.moving.Unlock()
	if err := f.downloadChecked(t); err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	t.sources, t.confirmed = nil, false
	return nil
}

// hold returns the sstables that match, each with one more reference. match is called with mu held.
func (f *files) hold(match func(*tableFile) bool) (held []*tableFile) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for t := range f.all {
		if match(t) {
			t.refs++
			held = append(held, t)
		}
	}
	return held
}

// storeError says that the checkpoint store has not given some bytes, though nothing is known to be damaged. It hides its cause from
// errors.Is, because a file that is missing for a while must not make a job fall back to an older checkpoint.
type storeError struct {
	file  string
	after time.Duration
	cause error
}

func (e *storeError) Error() string {
	return fmt.Sprintf("%s could not be read from the checkpoint store for %v, and this node has no copy: %v", e.file, e.after, e.cause)
}

// uploadOnly is uploadError, except that a store that fails costs only the checkpoint.
func uploadOnly(err error) error {
	if errors.As(err, new(*storeError)) {
		return err
	}
	return uploadError(err)
}

var errNoAnswer = errors.New("it does not answer")

// fetch fills buf from the checkpoint store. It tries again until sizes.stall has passed. After an error buf must not be used again,
// because a request may still write to it.
func (f *files) fetch(t *tableFile, buf []byte, offset int64) error {
	z := &f.engine.sizes
	done, tick := make(chan error, 1), make(chan struct{}, 1)
	var last error
	running := false
	for range z.stall / z.retry { // counting tolerates a process that was suspended
		if err := f.failure(); err != nil {
			return err
		}
		if !running {
			running = true
			f.requests.Add(1)
			// It ends with its request. Nobody waits for it, so that a store that hangs does not keep the subtask from ending.
			go func() { done <- f.readSources(t, buf, offset) }()
		}
		alarm := f.engine.Clock.AfterFunc(z.retry, func() { tick <- struct{}{} })
		for waiting := true; waiting; f.progress.Add(1) { // so that a wait for the store is not taken for a stalled disk
			select {
			case last = <-done:
				if running = false; last != nil && !errors.Is(last, state.ErrDamaged) {
					continue
				}
				alarm.Stop()
				if f.progress.Add(1); last != nil {
					return f.damagedInStore(t, last)
				}
				return nil
			case <-tick:
				waiting = false
			case <-f.failed:
				alarm.Stop()
				return f.failure()
			case <-f.store.Stopped:
				alarm.Stop()
				return f.fail(errEnded)
			}
		}
	}
	return &storeError{f.sourceOf(t).file, z.stall, cmp.Or(last, errNoAnswer)}
}

func (f *files) sourcesOf(t *tableFile) []source {
	f.mu.Lock()
	defer f.mu.Unlock()
	return t.sources
}

// sourceOf is the source of t that is tried first, or the zero source.
func (f *files) sourceOf(t *tableFile) source {
	if all := f.sourcesOf(t); len(all) > 0 {
		return all[0]
	}
	return source{}
}

// damagedInStore fails the database. The next restore downloads the sstable, and so finds out whether the checkpoint is damaged.
func (f *files) damagedInStore(t *tableFile, detail error) error {
	s := f.sourceOf(t)
	f.engine.suspects.Store(s, true)
	err := fmt.Errorf("the table file at byte %d of %s is damaged in the checkpoint store, or in its cache in %s: %s; "+
		"if the job keeps failing, cancel it and restore it from its checkpoint directory, which checks all files",
		s.offset, s.file, f.engine.Dir, detail.Error())
	return f.fail(&state.SuspectError{Run: s.run(), Err: err})
}

// readSources tries each source once. While a checkpoint that has moved t completes, either of two may be the one that exists.
func (f *files) readSources(t *tableFile, buf []byte, offset int64) (first error) {
	for _, s := range f.sourcesOf(t) {
		o := f.openSource(s.file)
		file, err := o.open(f.store, s.file)
		if err == nil {
			var n int
			if n, err = file.ReadAt(buf, s.offset+offset); n == len(buf) {
				return nil
			}
			o.reset(file)
		}
		first = cmp.Or(first, err, io.ErrUnexpectedEOF)
	}
	if n, _, _ := t.readLocal(buf, offset); n == len(buf) { // it was detached meanwhile
		return nil
	}
	return cmp.Or(first, errEnded)
}

// sourceFile is a file of the store that is opened when it is needed, and again after a read has failed.
type sourceFile struct {
	// mu guards what follows. It is held while the file is opened, so that readers share one request.
	mu     sync.Mutex
	file   state.RemoteFile
	closed bool
}

func (f *files) openSource(name string) *sourceFile {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.failure() != nil {
		return &sourceFile{closed: true}
	}
	if f.opened[name] == nil {
		f.opened[name] = new(sourceFile)
	}
	return f.opened[name]
}

func (o *sourceFile) open(store state.Remote, name string) (state.RemoteFile, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.closed {
		return nil, fmt.Errorf("%s is closed", name)
	}
	if o.file == nil {
		file, err := store.Open(name)
		if err != nil {
			return nil, err
		}
		o.file = file
	}
	return o.file, nil
}

func (o *sourceFile) reset(failed state.RemoteFile) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.file == failed {
		_ = o.file.Close() // it was only read
		o.file = nil
	}
}

func (f *files) closeSources(unused func(name string) bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for name, o := range f.opened {
		if !unused(name) {
			continue
		}
		delete(f.opened, name)
		// It ends when the store has answered a request to open the file, if there is one.
		go func() {
			o.mu.Lock()
			defer o.mu.Unlock()
			if o.closed = true; o.file != nil {
				_ = o.file.Close() // it was only read
				o.file = nil
			}
		}()
	}
}

// readRemote reads a part of a remote sstable through the extent cache. A failure fails the database.
func (f *files) readRemote(t *tableFile, into []byte, offset int64) error {
	cache := &f.engine.extents
	hit, before, err := cache.read(t, into, offset)
	if hit || err != nil {
		return f.failIf(err)
	}
	size := int64(len(into))
	keep := f.engine.caches(size)
	if keep {
		// A read that continues an extent is taken for a scan.
		size = max(size, min(2*before, int64(f.engine.sizes.request), f.engine.segmentBytes(), t.size-offset))
	}
	if size >= min(int64(f.engine.sizes.request), t.size)/2 && f.downloadsSoon(t) { // or a compaction or a scan would fetch it all twice
		if err := f.bringLocal(t); err != nil {
			return f.fail(err)
		}
		if n, _, _ := t.readLocal(into, offset); n == len(into) { // otherwise the store still has it
			return nil
		}
	}
	buf := make([]byte, size)
	if err := f.fetch(t, buf, offset); err != nil {
		return f.fail(err)
	}
	if copy(into, buf); !keep {
		return nil
	}
	if err := cache.add(f.engine, t, buf, offset); err != nil {
		return f.writeFailed(err)
	}
	return nil
}

// tailShare is which part of most sstables has their index and their filter, with room to spare.
const tailShare = 24

// readTail reads a part of the end of a remote sstable, where its index and its filter are. It extends tail toward the front as needed,
// in few requests. It adds nothing to the extent cache, since the caller keeps what it has read.
func (f *files) readTail(t *tableFile, tail *packing.Piece, into []byte, offset int64) error {
	const leastTail = 8 << 10
	if hit, _, err := f.engine.extents.read(t, into, offset); hit || err != nil {
		return f.failIf(err)
	}
	if offset < tail.Offset {
		size := max(t.size/max(tailShare, f.indexShare.Load()*2/3), leastTail, 2*int64(len(tail.Data)), t.size-offset)
		data := make([]byte, min(size, t.size))
		missing := len(data) - len(tail.Data)
		if err := f.fetch(t, data[:missing], t.size-int64(len(data))); err != nil {
			return f.fail(err)
		}
		copy(data[missing:], tail.Data)
		*tail = packing.Piece{Offset: t.size - int64(len(data)), Data: data}
	}
	copy(into, tail.Data[offset-tail.Offset:])
	return nil
}

// together calls do for each i below n, on up to so many goroutines, and returns the first error. All calls are made in any case.
func together(n, goroutines int, do func(i int) error) error {
	errs, next := make([]error, n), make(chan int, n)
	for i := range n {
		next <- i
	}
	close(next)
	// It counts the goroutines, which end when nothing is left to do.
	var running sync.WaitGroup
	for range min(n, goroutines) {
		running.Go(func() {
			for i := range next {
				errs[i] = do(i)
			}
		})
	}
	running.Wait()
	return cmp.Or(errs...)
}
