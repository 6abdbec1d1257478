package pebbledb

import (
	"bytes"
	"cmp"
	"errors"
	"slices"
	"sync"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/sstable"

	"github.com/weirstream/weir/internal/writebuf"
	"github.com/weirstream/weir/state"
)

// storedFile is a shared checkpoint file that contains sstables of a database.
type storedFile struct {
	state.SharedFile
	// share is how many of its bytes this database is responsible for. After a rescale the others belong to other subtasks.
	share int64
}

// place is where a checkpoint has an sstable.
type place struct {
	in     *storedFile
	offset int64
}

// upload is some tables of a database as they were at a barrier. It implements state.StepwiseUpload.
//
// The changed rows in memory become sstables on the upload's goroutine. The database ingests these when the checkpoint is written,
// so a change is sorted once and uploaded once.
type upload struct {
	database *database
	tables   []*frozenTable
	byNumber map[int]*frozenTable
	frozen   *task // the last that pins sstables

	reading  pins // all sstables, until the checkpoint is written
	awaiting pins // those with rows, until they are installed

	// The upload's goroutine owns these until Write returns.
	rows     writebuf.Buffer // what Add was given and is in no sstable yet
	number   int             // of their table
	fresh    []freshSlice
	uploaded map[*tableFile]*place
	stored   *storedFile // that those are in; Written fills it in
}

type frozenTable struct {
	layout layout
	slices []slice // the oldest first; a task sets them
	rows   []slice // newer than those
}

type freshSlice struct {
	slice
	number int
}

// pins keeps sstables from being deleted.
type pins struct {
	// mu guards what follows: tasks, the upload's goroutine and the subtask all use it.
	mu       sync.Mutex
	held     []*tableFile
	released bool
}

// hold takes over a reference to t.
func (p *pins) hold(f *files, t *tableFile) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.released {
		f.unref(t)
		return
	}
	p.held = append(p.held, t)
}

// release returns the references, and makes hold drop later ones.
func (p *pins) release() (held []*tableFile) {
	p.mu.Lock()
	defer p.mu.Unlock()
	held, p.held, p.released = p.held, nil, true
	return held
}

// NewUpload implements state.SharingDisk.
func (d *database) NewUpload() state.DiskUpload {
	d.flushAll() // now, so that one flush of the memtable serves all tables
	return &upload{database: d, byNumber: map[int]*frozenTable{}, uploaded: map[*tableFile]*place{}, stored: new(storedFile)}
}

var _ state.StepwiseUpload = (*upload)(nil)

// Freeze implements state.DiskUpload. It only queues a task, so the barrier does not wait for the disk.
func (u *upload) Freeze(number int) error {
	d := u.database
	if err := d.failure(); err != nil {
		return err
	}
	t := d.table(number)
	f := &frozenTable{layout: d.layoutOf(t)}
	u.tables, u.byNumber[number] = append(u.tables, f), f
	if d.flush(t); t.inUse {
		live := keyRange{from: t.floor}
		u.frozen = d.queue(func() error { return u.pin(f, live) })
	}
	return d.failure()
}

var errTwoTables = errors.New("internal error: an sstable has keys of two tables")

// listed is an sstable of the database, with the keys that it has under one prefix.
type listed struct {
	number    uint64
	keys      keyRange
	lastLevel bool
}

// pin finds the sstables of a table, and keeps them.
func (u *upload) pin(f *frozenTable, live keyRange) error {
	d := u.database
	if err := d.flushMemtable(); err != nil {
		return err
	}
	for d.failure() == nil {
		if err := d.list(); err != nil {
			return err
		}
		if u.pinListed(f, live) {
			break
		}
		d.listing = nil // a compaction has replaced some
	}
	return nil
}

func (u *upload) pinListed(f *frozenTable, live keyRange) bool {
	d := u.database
	f.slices = nil
	for p, keys := range f.layout.split(live) {
		for _, l := range d.listing[p] {
			some := l.keys.intersect(keys)
			if some.empty() {
				continue
			}
			t := d.pin(l.number)
			if t == nil {
				return false
			}
			u.reading.hold(d.files, t)
			f.slices = append(f.slices, slice{t, p, some})
		}
	}
	return true
}

// list fills d.listing, unless it is current.
func (d *database) list() (err error) {
	if d.listing == nil {
		d.listing, err = d.listTables()
	}
	return err
}

// listTables returns the sstables of each prefix, the oldest first.
func (d *database) listTables() (map[prefix][]listed, error) {
	levels, err := d.db.SSTables()
	if err != nil {
		return nil, err
	}
	listing := map[prefix][]listed{}
	slices.SortStableFunc(levels[0], func(a, b pebble.SSTableInfo) int { return cmp.Compare(a.LargestSeqNum, b.LargestSeqNum) })
	for depth, level := range slices.Backward(levels) {
		for i := range level {
			t := &level[i]
			p, end := prefixOf(t.Smallest.UserKey), t.Largest.UserKey
			if !t.Largest.IsExclusiveSentinel() {
				end = append(bytes.Clone(end), 0)
			}
			keys := keyRange{t.Smallest.UserKey[prefixBytes:], end[prefixBytes:]}
			if prefixOf(end) != p {
				if keys.to = nil; !bytes.Equal(end, p.end()) {
					return nil, errTwoTables
				}
			}
			listing[p] = append(listing[p], listed{uint64(t.BackingSSTNum), keys, depth == len(levels)-1})
		}
	}
	return listing, nil
}

// Add implements state.DiskUpload.
func (u *upload) Add(key, value []byte, deleted bool) error {
	if numberOf(key) != u.number || u.rows.Size() >= u.database.engine.sizes.rows {
		if err := u.flushRows(); err != nil {
			return err
		}
	}
	u.number = numberOf(key)
	if deleted {
		u.rows.Add(key[numberBytes:], writebuf.Tombstone, nil)
	} else {
		u.rows.Add(key[numberBytes:], writebuf.Value, value)
	}
	return nil
}

func (u *upload) flushRows() error {
	if u.rows.Empty() {
		return nil
	}
	d, f := u.database, u.byNumber[u.number]
	written, err := d.writeTables(f.layout, &u.rows)
	for _, w := range written {
		d.ref(w.file)
		u.reading.hold(d.files, w.file)
		u.awaiting.hold(d.files, w.file)
		f.rows, u.fresh = append(f.rows, w), append(u.fresh, freshSlice{w, u.number})
	}
	u.rows.Reset()
	return uploadError(err)
}

// copyBytes is how much of an sstable is copied at once.
const copyBytes = 256 << 10

// Write implements state.DiskUpload.
func (u *upload) Write(to state.RunTarget) (directories [][]byte, older []state.SharedFile, err error) {
	if err := cmp.Or(u.flushRows(), uploadError(u.database.await(u.frozen))); err != nil {
		return nil, nil, err
	}
	u.rows = writebuf.Buffer{}
	older = u.filesToKeep(to)
	buf := make([]byte, copyBytes)
	for _, f := range u.tables {
		dir := directory{layout: f.layout}
		for _, s := range slices.Concat(f.slices, f.rows) {
			at := cmp.Or(u.uploaded[s.file], s.file.stored.Load())
			if at == nil || at.in != u.stored && !slices.Contains(older, at.in.SharedFile) {
				at = &place{u.stored, to.Offset}
				if err := u.copy(s.file, buf, to.Write); err != nil {
					return nil, nil, err
				}
				u.uploaded[s.file], to.Offset = at, to.Offset+s.file.size
			}
			file := 1 + slices.Index(older, at.in.SharedFile) // the new file is none of the older ones
			dir.slices = append(dir.slices, storedSlice{file, at.offset, s.file.size, s.file.sum, s.prefix, s.keys})
		}
		directories = append(directories, dir.encode())
	}
	return directories, older, nil
}

// copy uploads t. It fails if the local disk has changed it, so that damage does not get into a checkpoint.
func (u *upload) copy(t *tableFile, buf []byte, write func([]byte) error) error {
	d := u.database
	r, err := d.read(t)
	if err != nil {
		return uploadError(err)
	}
	defer r.Close()
	intact, err := r.copyTo(buf, write)
	if err == nil && !intact {
		_ = d.damaged(t, errChecksum) // it is returned below
	}
	return cmp.Or(uploadError(d.failure()), err)
}

// filesToKeep chooses the older files that the checkpoint builds on. The sstables in the others are uploaded again.
func (u *upload) filesToKeep(to state.RunTarget) []state.SharedFile {
	live, share := map[state.SharedFile]int64{}, map[state.SharedFile]int64{}
	for _, f := range u.tables {
		for _, s := range f.slices {
			if at := s.file.stored.Load(); at != nil {
				live[at.in.SharedFile] += s.file.size
				share[at.in.SharedFile] = at.in.share
			}
		}
	}
	return to.Keep(live, share, u.database.engine.sizes.file/8)
}

// Release implements state.DiskUpload.
func (u *upload) Release() {
	for _, t := range u.reading.release() {
		u.database.unref(t)
	}
}

// Abandon implements state.DiskUpload. The files are deleted by a task, after those that ingest them.
func (u *upload) Abandon() {
	d := u.database
	if held := u.awaiting.release(); len(held) > 0 {
		d.after(func() {
			for _, t := range held {
				d.unref(t)
			}
		})
	}
}

// Install implements state.DiskUpload.
func (u *upload) Install(file state.SharedFile, current state.CurrentKeys) error {
	defer u.Abandon()
	u.Written(file)
	for {
		if done, err := u.InstallSome(current); done || err != nil {
			return err
		}
	}
}

// Written implements state.StepwiseUpload.
func (u *upload) Written(file state.SharedFile) {
	*u.stored = storedFile{file, file.Size}
	for t, at := range u.uploaded {
		t.stored.Store(at)
	}
	u.uploaded, u.tables, u.byNumber = nil, nil, nil
}

// InstallSome implements state.StepwiseUpload. A step is one sstable.
func (u *upload) InstallSome(current state.CurrentKeys) (done bool, err error) {
	d := u.database
	if len(u.fresh) == 0 || d.open() != nil {
		return true, d.failure()
	}
	s := u.fresh[0]
	u.fresh = u.fresh[1:]
	t := d.table(s.number)
	switch some, all := current(s.number, s.keys.from, s.keys.to[:len(s.keys.to)-1]); {
	case all:
		d.changeUnbuffered(t, func() error { return d.ingestFile(s.file) })
		t.inUse, t.floor = true, nil
	case some:
		err = d.each(s.file, func(key []byte, kind byte, value []byte) error {
			if ok, _ := current(s.number, key, key); !ok {
				return nil
			}
			return d.write(t, key, kind, value)
		})
	}
	return len(u.fresh) == 0, d.fail(err)
}

// each visits the values and tombstones of an sstable that writeTables has written.
func (d *database) each(t *tableFile, visit func(key []byte, kind byte, value []byte) error) error {
	r, err := d.read(t)
	if err != nil {
		return err
	}
	defer r.Close()
	var data []byte
	if intact, err := r.copyTo(make([]byte, t.size), func(all []byte) error { data = all; return nil }); err != nil {
		return err
	} else if !intact {
		return d.damaged(t, errChecksum)
	}
	reader, err := sstable.NewMemReader(data, d.readerOptions)
	if err != nil {
		return err
	}
	defer reader.Close()
	it, err := reader.NewIter(sstable.NoTransforms, nil, nil, sstable.AssertNoBlobHandles)
	if err != nil {
		return err
	}
	defer it.Close()
	for kv := it.First(); kv != nil; kv = it.Next() {
		kind := byte(writebuf.Value)
		if kv.Kind() == pebble.InternalKeyKindDelete {
			kind = writebuf.Tombstone
		}
		value, _, err := kv.Value(nil)
		if err == nil {
			err = visit(kv.K.UserKey[prefixBytes:], kind, value)
		}
		if err != nil {
			return err
		}
	}
	return it.Error()
}
