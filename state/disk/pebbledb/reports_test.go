package pebbledb

import (
	"fmt"
	"io"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	testwait "github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/state"
)

// These tests follow public bug reports about other systems that keep their sstables in an object store.

// fakeReads is a checkpoint file whose reads go through a function.
type fakeReads struct {
	state.RemoteFile
	read func(file io.ReaderAt, into []byte, offset int64) (int, error)
}

func (f *fakeReads) ReadAt(into []byte, offset int64) (int, error) {
	return f.read(f.RemoteFile, into, offset)
}

func (s *FakeStore) through(read func(file io.ReaderAt, into []byte, offset int64) (int, error)) state.Remote {
	return state.Remote{Open: func(name string) (state.RemoteFile, error) { return &fakeReads{&fakeFile{s, name}, read}, nil }}
}

// expectBatch looks up every so many keys of table 0 as one batch.
func expectBatch(t *testing.T, d *database, m plain, keys, every int) {
	t.Helper()
	key := func(i int) []byte { return keyOf(0, i*every) }
	d.ReadAhead(keys/every, key)
	expectGets(t, d, m, keys/every, key)
}

// restoreRange restores the keys from ≤ n < to lazily.
func restoreRange(t *testing.T, store *FakeStore, s saved, from, to int) *database {
	d := open(t, lazy(t, vfs.NewMem(), "state"))
	d.ReadFrom(store.Remote(nil))
	must(t, d.Adopt(0, s.table(0), bare(from), bare(to)))
	return d
}

// https://github.com/apache/flink/pull/26259: ForSt uploaded its restored files again.
func TestRescalesUploadNothing(t *testing.T) {
	store, s, m := stored(t, 3000)
	for _, keys := range []int{3000, 2000, 500} {
		d := restoreRange(t, store, s, 0, keys)
		if s = complete(t, d, store, fmt.Sprint(keys), s); len(s.data) > 0 {
			t.Errorf("with %d keys, %d bytes were uploaded", keys, len(s.data))
		}
		expect(t, d.Scan, m, first, keyOf(0, keys))
	}
}

// https://github.com/apache/flink/pull/26248: after a recovery, reads never filled the cache.
// https://github.com/slatedb/slatedb/issues/1312: the cache kept everything twice.
func TestReadsFillTheCacheOnce(t *testing.T) {
	store, s, m := stored(t, 3000)
	d := restore(t, lazy(t, vfs.NewMem(), "state"), store.Remote(nil), s)
	expectBatch(t, d, m, 3000, 1)
	reads := store.reads.Load()
	if expectBatch(t, d, m, 3000, 3); store.reads.Load() > reads || d.engine.used() > int64(len(s.data)) {
		t.Errorf("%d more requests; the disk has %d bytes for %d", store.reads.Load()-reads, d.engine.used(), len(s.data))
	}
}

// https://github.com/apache/flink/pull/27063: a restore deleted the files of another attempt.
func TestAttemptsShareADirectory(t *testing.T) {
	store, s, m := stored(t, 2000)
	e := lazy(t, vfs.NewMem(), "state")
	old := restore(t, e, store.Remote(nil), s)
	expectBatch(t, old, m, 2000, 7)
	d := restore(t, e, store.Remote(nil), s)
	expectBatch(t, d, m, 2000, 7)
	expectBatch(t, old, m, 2000, 7)
	must(t, old.Close())
	<-old.last.done
	expectBatch(t, d, m, 2000, 1)
}

// https://github.com/apache/horaedb/issues/1217: the cache asked for bytes beyond the end of a file.
// https://github.com/risingwavelabs/risingwave/issues/11433: an offset above 4 GiB overflowed.
func TestReadsStayWithinAHugeFile(t *testing.T) {
	const start = 5 << 30
	store, s, m := stored(t, 2000)
	dir, err := parseDirectory(s.table(0))
	must(t, err)
	for i := range dir.slices {
		dir.slices[i].offset += start
	}
	s.directories[0], s.files[0].Size = dir.encode(), start+s.files[0].Size
	d := restore(t, lazy(t, vfs.NewMem(), "state"), store.through(func(file io.ReaderAt, into []byte, offset int64) (int, error) {
		if offset < start || offset+int64(len(into)) > s.files[0].Size {
			return 0, fmt.Errorf("%w: a read of %d bytes at %d", state.ErrDamaged, len(into), offset)
		}
		return file.ReadAt(into, offset-start)
	}), s)
	expectBatch(t, d, m, 2100, 13)
	expect(t, d.Scan, m, first, firstEnd)
}

// https://github.com/risingwavelabs/risingwave/issues/8559: many small sstables caused a burst of connections.
func TestRequestsInFlightAreBounded(t *testing.T) {
	store, s, m := stored(t, 20_000)
	var running, excess atomic.Int64
	store.before = func() error {
		defer running.Add(-1)
		if running.Add(1) > parallelLookups+2 { // and compactions
			excess.Add(1)
		}
		testwait.Elapse(5 * time.Millisecond) // the latency of the store
		return nil
	}
	if expectBatch(t, restore(t, lazy(t, vfs.NewMem(), "state"), store.Remote(nil), s), m, 20_000, 20); excess.Load() > 0 {
		t.Errorf("%d requests were above the limit", excess.Load())
	}
}

// https://github.com/risingwavelabs/risingwave/issues/24508: failures of the store left wrong bytes in the cache.
// https://github.com/risingwavelabs/risingwave/issues/1233: a response without an error had too few bytes.
func TestBrokenResponsesAreNotCached(t *testing.T) {
	for _, failure := range []error{io.ErrUnexpectedEOF, nil} {
		store, s, m := stored(t, 1000)
		var reads atomic.Int64
		d := restore(t, lazy(t, vfs.NewMem(), "state"), store.through(func(file io.ReaderAt, into []byte, offset int64) (int, error) {
			if reads.Add(1)%3 == 0 {
				return copy(into[:len(into)/2], "<Error>InternalError</Error>"), failure
			}
			return file.ReadAt(into, offset)
		}), s)
		expectBatch(t, d, m, 1000, 9)
		expect(t, d.Scan, m, first, firstEnd)
	}
}

// https://github.com/slatedb/slatedb/issues/1091: a full cache was slow even for what it had.
func TestAFullCacheServesRecentReads(t *testing.T) {
	const limit = 64 << 10
	store, s, m := stored(t, 10_000)
	e := lazy(t, vfs.NewMem(), "state")
	e.DiskLimit = func() int64 { return limit }
	d := restore(t, e, store.Remote(nil), s)
	for n := 20; n < 10_000; n += 20 {
		expectKey(t, d, m, n)
		reads := store.reads.Load()
		if expectKey(t, d, m, max(n-100, 20)); store.reads.Load() > reads || e.used() > limit {
			t.Fatalf("at key %d: %d requests for a recent key, and %d bytes on the disk", n, store.reads.Load()-reads, e.used())
		}
	}
}

// https://github.com/Barre/ZeroFS/issues/453: the garbage collector deleted files that were still being read.
func TestAReaderOutlivesItsCheckpoint(t *testing.T) {
	store, s, m := stored(t, 2000)
	d := restore(t, lazy(t, vfs.NewMem(), "state"), store.Remote(nil), s)
	view, err := d.View()
	must(t, err)
	must(t, d.Drop(first, firstEnd))
	settle(t, d)
	if complete(t, d, store, "2"); store.Get("1") != nil {
		t.Fatal("the first checkpoint still exists")
	}
	expect(t, view.Scan, m, first, firstEnd)
}

// https://github.com/scylladb/scylladb/issues/1181: deleted keys came back from an sstable that another shard had kept.
func TestSharedSSTablesResurrectNothing(t *testing.T) {
	store, s, m := stored(t, 2000)
	left, right := restoreRange(t, store, s, 0, 1001), restoreRange(t, store, s, 1001, 2000)
	for n := 900; n < 1001; n++ {
		delete(m, string(keyOf(0, n)))
		must(t, left.Delete(keyOf(0, n)))
	}
	settle(t, left) // which drops the tombstones
	l, r := save(t, left, "left", []int{0}, s), save(t, right, "right", []int{0}, s)
	store.Put("left", l.data)
	store.Put("right", r.data)
	d := restoreRange(t, store, l, 0, 1001)
	must(t, d.Adopt(0, r.table(0), bare(1001), nil))
	expectBatch(t, d, m, 2000, 1)
	expect(t, d.Scan, m, first, firstEnd)
}
