package pebbledb

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	testwait "github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/disk/internal/cryptfs"
	"github.com/weirstream/weir/timeservice"
)

// lazy returns an engine that downloads nothing in the background.
func lazy(t *testing.T, fs vfs.FS, dir string) *engine {
	e := tiny(t, fs, dir)
	e.sizes.downloadDelay, e.sizes.request = time.Hour, 128<<10
	return e
}

// stored returns a store with the checkpoint of a table of so many keys.
func stored(t *testing.T, keys int) (*FakeStore, saved, plain) {
	store, m := new(FakeStore), plain{}
	d := open(t, tiny(t, vfs.NewMem(), "before"))
	fill(t, d, m, 0, 0, keys, "secret")
	settle(t, d)
	s := save(t, d, "1", []int{0})
	store.Put("1", s.data)
	s.files[0].Reader = &fakeFile{store, "1"}
	return store, s, m
}

func restore(t *testing.T, e *engine, store state.Remote, s saved) *database {
	t.Helper()
	d := open(t, e)
	d.options.DisableTableStats = true // they read the end of each sstable
	d.ReadFrom(store)
	must(t, d.Adopt(0, s.table(0), nil, nil))
	must(t, d.await(d.last))
	return d
}

// complete takes a checkpoint that builds on the previous one, if any, and deletes all files that it does not name.
func complete(t *testing.T, d *database, store *FakeStore, name string, before ...saved) saved {
	t.Helper()
	detach := d.NewDetach()
	s := save(t, d, name, []int{0}, before...)
	var names []string
	var shared []state.SharedFile
	for _, f := range s.files {
		names, shared = append(names, f.Name), append(shared, f.Shared)
	}
	must(t, detach(names))
	store.Put(name, s.data)
	store.Delete(func(name string) bool { return !slices.Contains(names, name) })
	d.Completed(shared)
	must(t, d.await(d.last))
	return s
}

func expectKey(t *testing.T, d *database, m plain, n int) {
	t.Helper()
	if got, err := get(d, keyOf(0, n)); err != nil || got != m[string(keyOf(0, n))] {
		t.Fatalf("key %d is %q, want %q: %v", n, got, m[string(keyOf(0, n))], err)
	}
}

func TestRestoreReadsOnDemand(t *testing.T) {
	store, s, m := stored(t, 5000)
	d := restore(t, lazy(t, vfs.NewMem(), "state"), store.Remote(nil), s)
	if n := store.reads.Load(); n > 0 {
		t.Errorf("the restore has made %d requests", n)
	}
	expectKey(t, d, m, 1234)
	reads := store.reads.Load()
	if n := store.bytes.Load(); n == 0 || n > int64(len(s.data))/10 || d.RemoteBytes(0) < int64(len(s.data))*9/10 {
		t.Errorf("of %d bytes, one look-up has read %d, and %d are remote", len(s.data), n, d.RemoteBytes(0))
	}
	defer d.engine.cache.Reserve(1 << 30)() // it evicts all blocks from memory
	if expectKey(t, d, m, 1234); store.reads.Load() != reads {
		t.Error("the same look-up has gone to the store again")
	}
	expect(t, d.Scan, m, first, firstEnd)
	if next := complete(t, d, store, "2", s); len(next.data) > 0 {
		t.Errorf("nothing has changed, and %d bytes were uploaded", len(next.data))
	}
}

func TestRestoreDownloadsInTheBackground(t *testing.T) {
	store, s, m := stored(t, 5000)
	store.FailEvery = 5
	e := tiny(t, vfs.NewMem(), "state")
	d := restore(t, e, store.Remote(nil), s)
	n := 0
	testwait.For(t, "all is downloaded", func() error {
		expectKey(t, d, m, n*37%5000)
		n++
		if remote, cached := d.remoteTables.Load(), e.extents.bytes.Load(); remote > 0 || cached > 0 {
			return fmt.Errorf("%d sstables are still remote, and the cache has %d bytes", remote, cached)
		}
		return nil
	})
	store.Delete(func(string) bool { return true })
	expect(t, d.Scan, m, first, firstEnd)
}

// A checkpoint that does not build on the restored one lets the store delete that, although sstables are still remote.
func TestRestoredCheckpointIsDeleted(t *testing.T) {
	for name, replace := range map[string]func(t *testing.T, d *database, store *FakeStore){
		"by one without sstables": func(t *testing.T, d *database, store *FakeStore) {
			must(t, d.NewDetach()(nil))
			store.Delete(func(string) bool { return true })
		},
		"by a full one": func(t *testing.T, d *database, store *FakeStore) { complete(t, d, store, "2") },
		"by a full one, with a small disk": func(t *testing.T, d *database, store *FakeStore) {
			d.engine.DiskLimit = func() int64 { return 16 << 10 }
			if complete(t, d, store, "2"); d.engine.used() > 16<<10 {
				t.Errorf("%d bytes are on the disk", d.engine.used())
			}
		},
		"by one that seemed to have failed": func(t *testing.T, d *database, store *FakeStore) {
			d.engine.DiskLimit = func() int64 { return 16 << 10 }
			store.Put("2", save(t, d, "2", []int{0}).data)
			d.Completed([]state.SharedFile{{Name: "1"}}) // the next barrier builds on it
			store.Delete(func(name string) bool { return name == "1" })
		},
		"after an aborted one": func(t *testing.T, d *database, store *FakeStore) {
			d.engine.DiskLimit = func() int64 { return 16 << 10 }
			save(t, d, "aborted", []int{0})
			complete(t, d, store, "3")
		},
	} {
		t.Run(name, func(t *testing.T) {
			store, s, m := stored(t, 3000)
			d := restore(t, lazy(t, vfs.NewMem(), "state"), store.Remote(nil), s)
			replace(t, d, store)
			expect(t, d.Scan, m, first, firstEnd)
		})
	}
}

func bytesIn(t *testing.T, fs vfs.FS, dir string) (sum int64) {
	names, err := fs.List(dir)
	must(t, err)
	for _, name := range names {
		if info, err := fs.Stat(fs.PathJoin(dir, name)); err == nil {
			sum += info.Size()
		}
	}
	return sum
}

func TestStateOfFiveTimesTheLimit(t *testing.T) {
	const limit, rounds, each = 64 << 10, 60, 250
	mem, store, m, rng := vfs.NewMem(), new(FakeStore), plain{}, rand.New(rand.NewPCG(1, 2))
	e := lazy(t, mem, "state")
	e.DiskLimit = func() int64 { return limit }
	d := open(t, e)
	d.ReadFrom(store.Remote(nil))
	var last []saved
	within := 0
	for round := range rounds {
		fill(t, d, m, 0, round*each, (round+1)*each, "a")
		at := rng.IntN(round*each + 1)
		fill(t, d, m, 0, at, at+30, fmt.Sprint(round))
		batch := make([]int, 40)
		for i := range batch {
			batch[i] = rng.IntN((round + 2) * each)
		}
		d.ReadAhead(len(batch), func(i int) []byte { return keyOf(0, batch[i]) })
		for _, n := range batch {
			expectKey(t, d, m, n)
		}
		must(t, d.Work())
		if last = []saved{complete(t, d, store, fmt.Sprint(round), last...)}; bytesIn(t, mem, "state") <= limit {
			within++ // a compaction may have written more since the barrier
		}
	}
	if size, _ := d.Usage(0); size < 5*limit || within < rounds*3/4 {
		t.Errorf("the state has %d bytes, and the disk was within its limit after %d checkpoints of %d", size, within, rounds)
	}
	expect(t, d.Scan, m, first, firstEnd)
}

func TestMissesOfABatchAreFetchedTogether(t *testing.T) {
	const keys = 100
	for _, indexed := range []bool{false, true} {
		store, s, m := stored(t, 20_000)
		var waiting, roundTrips atomic.Int64
		e := lazy(t, vfs.NewMem(), "state")
		d := restore(t, e, store.Remote(nil), s)
		if indexed { // look-ups have loaded the indexes before the sstables were evicted
			for _, f := range d.hold(func(*tableFile) bool { return true }) {
				must(t, d.bringLocal(f))
				defer d.unref(f)
			}
			for n := 0; n < 20_000; n += 20 {
				expectKey(t, d, m, n)
			}
			for _, f := range d.hold(func(*tableFile) bool { return true }) {
				d.evict(f)
				d.unref(f)
			}
		}
		store.before = func() error {
			if waiting.Add(1) == 1 {
				roundTrips.Add(1)
			}
			testwait.Elapse(30 * time.Millisecond) // the latency of the store
			waiting.Add(-1)
			return nil
		}
		before := store.reads.Load()
		d.ReadAhead(keys, func(i int) []byte { return keyOf(0, i*199) })
		ahead := store.reads.Load() - before
		for i := range keys {
			expectKey(t, d, m, i*199)
		}
		if all := store.reads.Load() - before; all != ahead || ahead < 10 || roundTrips.Load() > ahead/3 || indexed && ahead > keys {
			t.Errorf("indexed %v: %d requests, of which %d were ahead, in %d round trips", indexed, all, ahead, roundTrips.Load())
		}
	}
}

func TestStoreIsAway(t *testing.T) {
	hang := make(chan struct{})
	defer close(hang)
	for want, fault := range map[string]func() error{
		"it does not answer":  func() error { <-hang; return nil },
		"file does not exist": func() error { return fs.ErrNotExist },
	} {
		store, s, _ := stored(t, 1000)
		store.before = fault
		e := lazy(t, vfs.NewMem(), "state")
		d := restore(t, e, store.Remote(nil), s)
		e.sizes.retry = e.sizes.stall // one try
		e.Clock = hurried{e.Clock}
		_, err := get(d, keyOf(0, 1))
		if err == nil || !strings.HasPrefix(err.Error(), "1 could not be read from the checkpoint store") ||
			!strings.Contains(err.Error(), want) || errors.Is(err, fs.ErrNotExist) || errors.Is(err, state.ErrDamaged) {
			t.Errorf("%s: %v", want, err)
		}
	}
}

func TestStoreComesBack(t *testing.T) {
	store, s, m := stored(t, 1000)
	store.before = func() error {
		if store.reads.Load() < 20 {
			return fs.ErrNotExist
		}
		return nil
	}
	expectKey(t, restore(t, lazy(t, vfs.NewMem(), "state"), store.Remote(nil), s), m, 1)
}

func TestStopEndsTheWaitForTheStore(t *testing.T) {
	store, s, _ := stored(t, 1000)
	hang, stop := make(chan struct{}), make(chan struct{})
	defer close(hang)
	store.before = func() error { close(stop); <-hang; return nil }
	if _, err := get(restore(t, lazy(t, vfs.NewMem(), "state"), store.Remote(stop), s), keyOf(0, 1)); !errors.Is(err, errEnded) {
		t.Error(err)
	}
}

// Damage that a lazy read finds fails the subtask. The next restore reports it, so that the job can fall back.
func TestDamagedInTheStore(t *testing.T) {
	store, s, _ := stored(t, 1000)
	s.data[20] ^= 4
	e := lazy(t, vfs.NewMem(), "state")
	_, err := entriesOf(restore(t, e, store.Remote(nil), s).Scan, first, firstEnd)
	if err == nil || !strings.Contains(err.Error(), "at byte 0 of 1 is damaged in the checkpoint store") {
		t.Error(err)
	}
	d := open(t, e)
	d.ReadFrom(store.Remote(nil))
	if err := d.Adopt(0, s.table(0), nil, nil); !errors.Is(err, state.ErrDamaged) {
		t.Errorf("the next restore: %v", err)
	}
	suspect, ok := errors.AsType[*state.SuspectError](err)
	if !ok {
		t.Fatalf("no run is named: %v", err)
	}
	d = open(t, lazy(t, vfs.NewMem(), "other"))
	d.ReadFrom(state.Remote{Open: store.Remote(nil).Open, Suspects: []string{suspect.Run}})
	if err := d.Adopt(0, s.table(0), nil, nil); !errors.Is(err, state.ErrDamaged) {
		t.Errorf("a restore in another process: %v", err)
	}
}

// lazyReads are the ways to read all keys of a restored table. Each checks what it finds, and returns the first error.
var lazyReads = map[string]func(t *testing.T, d *database, m plain) error{
	"scan": func(t *testing.T, d *database, m plain) error {
		got, err := entriesOf(d.Scan, first, firstEnd)
		want, _ := entriesOf(m.scan, first, firstEnd)
		if err == nil && len(got) != len(want) || !slices.Equal(got, want[:min(len(got), len(want))]) {
			t.Errorf("a scan has found %d of %d entries, or wrong ones: %v", len(got), len(want), err)
		}
		return err
	},
	"look-ups": lookUpAll,
	"batch": func(t *testing.T, d *database, m plain) error {
		d.ReadAhead(len(m), func(i int) []byte { return keyOf(0, i) })
		return lookUpAll(t, d, m)
	},
}

func lookUpAll(t *testing.T, d *database, m plain) error {
	for n := range len(m) {
		got, err := get(d, keyOf(0, n))
		if err != nil {
			return err
		}
		if want := m[string(keyOf(0, n))]; got != want {
			t.Fatalf("key %d is %q, want %q", n, got, want)
		}
	}
	return nil
}

// A wrong bit never gives a wrong value, wherever it is. The next restore then tells one bad read from lasting damage.
func TestFlippedBitInALazyRead(t *testing.T) {
	store, s, m := stored(t, 300)
	size := int64(len(s.data))
	for how, read := range lazyReads {
		noticed := map[bool]int{}
		for n, at := 0, size-1; at >= 0; n, at = n+1, at-1-(size-at)/4 { // most are in the index and the footer
			lasting, flipped := n%2 == 0, new(atomic.Bool)
			store := &FakeStore{files: store.files, after: func(b []byte, offset int64) {
				if offset <= at && at < offset+int64(len(b)) && (!flipped.Swap(true) || lasting) {
					b[at-offset] ^= 1 << (n % 8)
				}
			}}
			s.files[0].Reader = &fakeFile{store, "1"}
			e := lazy(t, vfs.NewMem(), "state")
			err := read(t, restore(t, e, store.Remote(nil), s), m)
			if err == nil {
				continue
			}
			if noticed[lasting]++; !strings.Contains(err.Error(), " of 1 is damaged in the checkpoint store") {
				t.Fatalf("%s, byte %d of %d: the file is not named: %v", how, at, size, err)
			}
			next := open(t, e)
			next.ReadFrom(store.Remote(nil))
			err = next.Adopt(0, s.table(0), nil, nil)
			if !lasting && err == nil {
				err = errors.Join(next.await(next.last), read(t, next, m))
			}
			if lasting && !errors.Is(err, state.ErrDamaged) || !lasting && err != nil {
				t.Fatalf("%s, byte %d of %d, lasting %v: the next restore: %v", how, at, size, lasting, err)
			}
		}
		if noticed[true] == 0 || noticed[false] == 0 {
			t.Errorf("%s has noticed %v flips, by whether they last: the test shows nothing", how, noticed)
		}
	}
}

func TestCacheIsEncrypted(t *testing.T) {
	for _, encrypted := range []bool{false, true} {
		store, s, m := stored(t, 3000)
		dir, on := t.TempDir(), vfs.Default
		if encrypted {
			on = cryptfs.Wrap(on)
		}
		d := restore(t, lazy(t, on, dir), store.Remote(nil), s)
		expect(t, d.Scan, m, first, firstEnd)
		defer d.engine.cache.Reserve(1 << 30)()
		expect(t, d.Scan, m, first, firstEnd)
		names, _ := filepath.Glob(filepath.Join(dir, "*.cache"))
		if len(names) != 1 {
			t.Fatalf("the cache has the files %q", names)
		}
		if data, err := os.ReadFile(names[0]); err != nil || len(data) < len(s.data)/2 || bytes.Contains(data, []byte("secret")) == encrypted {
			t.Errorf("encrypted %v: %d bytes: %v", encrypted, len(data), err)
		}
	}
}

// hurried makes each alarm ring after 100 ms at most.
type hurried struct{ timeservice.Clock }

func (c hurried) AfterFunc(d time.Duration, f func()) timeservice.Alarm {
	return c.Clock.AfterFunc(min(d, 100*time.Millisecond), f)
}

// nested is like stored, with several large sstables. Two small ones lie within each, so Pebble probes for them.
func nested(t *testing.T, large, keys int) (*FakeStore, saved, plain) {
	store, m, e := new(FakeStore), plain{}, tiny(t, vfs.NewMem(), "before")
	e.sizes.minBuffers, e.sizes.maxBuffers, e.sizes.ingest = 1<<20, 1<<20, 0
	before := open(t, e)
	before.options.DisableAutomaticCompactions = true
	for margin := 0; margin < keys/2; margin += 100 {
		for i := range large {
			fill(t, before, m, 0, i*keys+margin, (i+1)*keys-margin, fmt.Sprint(margin))
			before.flushAll()
		}
	}
	s := save(t, before, "1", []int{0})
	store.Put("1", s.data)
	s.files[0].Reader = unreadable{}
	return store, s, m
}

func TestTheFirstLookupCostsTheSameForTenTimesTheState(t *testing.T) {
	const keys = 500
	var requests []int64
	for _, large := range []int{2, 20} {
		store, s, m := nested(t, large, keys)
		d := restoreRange(t, store, s, 0, large*keys)
		expectKey(t, d, m, 7)
		if requests = append(requests, store.reads.Load()); d.RemoteBytes(0) != int64(len(s.data)) {
			t.Errorf("%d of %d bytes are remote", d.RemoteBytes(0), len(s.data))
		}
		fill(t, d, m, 0, 240, 260, "new")
		d.flushAll()
		if expectBatch(t, d, m, 2*keys, 1); d.last.finished() {
			t.Error("look-ups have waited for the ingestion")
		}
		expect(t, d.Scan, m, first, firstEnd)
		expectBatch(t, d, m, 2*keys, 1)
	}
	if requests[0] != requests[1] {
		t.Errorf("requests: %v", requests)
	}
}

func TestProbesOfARestoreAreFetchedAhead(t *testing.T) {
	const large = 20
	store, s, m := nested(t, large, 500)
	all := make(chan struct{})
	var arrived atomic.Int64
	store.before = func() error { // it answers only when all requests are under way
		if arrived.Add(1) == large {
			close(all)
		}
		<-all
		return nil
	}
	d := open(t, lazy(t, vfs.NewMem(), "state"))
	d.options.DisableTableStats, d.options.DisableAutomaticCompactions = true, true
	d.ReadFrom(store.Remote(nil))
	must(t, d.Adopt(0, s.table(0), nil, nil))
	if must(t, d.await(d.last)); store.reads.Load() > 2*large {
		t.Errorf("%d requests for %d probed sstables", store.reads.Load(), 2*large)
	}
	expect(t, d.Scan, m, first, firstEnd)
}

func TestAFullDiskAsksForCheckpoints(t *testing.T) {
	const limit, keys, each = 64 << 10, 15_000, 100
	store, m, e := new(FakeStore), plain{}, lazy(t, vfs.NewMem(), "state")
	e.DiskLimit = func() int64 { return limit }
	d := open(t, e)
	d.ReadFrom(store.Remote(nil))
	var last []saved
	var most, checkpoints int64
	for at := 0; at < keys; at += each {
		fill(t, d, m, 0, at, at+each, "a")
		must(t, d.await(d.last))
		if most = max(most, e.used()); d.WantsCheckpoint() {
			last, checkpoints = []saved{complete(t, d, store, fmt.Sprint(at), last...)}, checkpoints+1
		}
	}
	if size, _ := d.Usage(0); size < 4*limit || most > limit*3/2 || checkpoints > keys/each/3 {
		t.Errorf("the state has %d bytes, and the disk had up to %d, with %d checkpoints", size, most, checkpoints)
	}
	fill(t, d, m, 0, keys, keys*3/2, "b")
	if must(t, d.await(d.last)); d.byteDelay() == 0 {
		t.Errorf("writes are not slowed down with %d bytes on the disk", e.used())
	}
	expect(t, d.Scan, m, first, firstEnd)
}

// countingClock counts its readings.
type countingClock struct {
	timeservice.Clock
	readings atomic.Int64
}

func (c *countingClock) Nanos() int64 { return c.readings.Add(1) }

func TestOnlyRequestsReadTheClock(t *testing.T) {
	store, s, m := stored(t, 1000)
	e, clock := lazy(t, vfs.NewMem(), "state"), &countingClock{Clock: timeservice.Wall{}}
	e.Clock = clock
	d := restore(t, e, store.Remote(nil), s)
	expectKey(t, d, m, 7)
	before := clock.readings.Load()
	if expectKey(t, d, m, 7); d.RemoteWait() == 0 || clock.readings.Load() != before {
		t.Errorf("the first look-up has waited for %d, and the second read the clock %d times", d.RemoteWait(), clock.readings.Load()-before)
	}
}

func TestADiskWithRoomAgainWantsNoCheckpoint(t *testing.T) {
	var limit atomic.Int64
	e := lazy(t, vfs.NewMem(), "state")
	e.DiskLimit = limit.Load
	d := open(t, e)
	d.ReadFrom(new(FakeStore).Remote(nil))
	fill(t, d, plain{}, 0, 0, 2000, "a")
	settle(t, d)
	for _, full := range []bool{true, false} {
		if limit.Store(1 << 20); full {
			limit.Store(8 << 10)
		}
		if e.trim(); d.WantsCheckpoint() != full {
			t.Errorf("with %d of %d bytes, a checkpoint is wanted: %v", e.used(), e.limit(), !full)
		}
	}
}

func TestEagerRestore(t *testing.T) {
	store, s, m := stored(t, 5000)
	for _, limit := range []int64{int64(len(s.data)) / 2, 0} {
		e := lazy(t, vfs.NewMem(), "state")
		e.EagerRestore, e.DiskLimit = true, func() int64 { return limit }
		d := restore(t, e, store.Remote(nil), s)
		if remote := d.remoteTables.Load(); remote > 0 != (limit > 0) {
			t.Errorf("with a limit of %d bytes, %d sstables are remote", limit, remote)
		}
		expect(t, d.Scan, m, first, firstEnd)
	}
}

func TestRestoreFetchesEachByteOnce(t *testing.T) {
	store, s, m := stored(t, 5000)
	e := lazy(t, vfs.NewMem(), "state")
	e.sizes.downloadDelay = 0
	for range parallelDownloads { // as if other subtasks were downloading
		e.limiter.downloads <- struct{}{}
	}
	d := open(t, e)
	d.ReadFrom(store.Remote(nil))
	must(t, d.Adopt(0, s.table(0), nil, nil))
	file := d.adoptions[0].slices[0].file
	testwait.Until(t, "the downloads have begun", func() bool { return d.downloadsSoon(file) })
	reader, err := d.read(file)
	must(t, err)
	must(t, reader.ReadAt(t.Context(), make([]byte, file.size), 0)) // as a compaction does
	must(t, reader.Close())
	if file.remote.Load() || d.last.finished() {
		t.Errorf("still remote: %v; ingested before the downloads: %v", file.remote.Load(), d.last.finished())
	}
	for range parallelDownloads {
		<-e.limiter.downloads
	}
	testwait.Until(t, "all is ingested", d.last.finished)
	if expect(t, d.Scan, m, first, firstEnd); store.bytes.Load() > int64(len(s.data)) {
		t.Errorf("%d bytes were fetched for a checkpoint of %d", store.bytes.Load(), len(s.data))
	}
}

func TestEagerRestoreEndsWithItsSubtask(t *testing.T) {
	store, s, _ := stored(t, 5000)
	e := lazy(t, vfs.NewMem(), "state")
	e.EagerRestore = true
	stopped := make(chan struct{})
	close(stopped)
	d := open(t, e)
	d.ReadFrom(store.Remote(stopped))
	err := d.Adopt(0, s.table(0), nil, nil)
	if !errors.Is(err, errEnded) {
		t.Errorf("the restore returns %v", err)
	}
}

func TestEagerRestoreStopsWhenTheDiskFills(t *testing.T) {
	store, s, m := stored(t, 5000)
	e := lazy(t, vfs.NewMem(), "state")
	var limit atomic.Int64
	e.EagerRestore, e.DiskLimit = true, limit.Load
	store.before = func() error { // as if other subtasks had taken the room
		limit.Store(1)
		return nil
	}
	d := open(t, e)
	d.ReadFrom(store.Remote(nil))
	must(t, d.Adopt(0, s.table(0), nil, nil))
	if reads, remote := store.reads.Load(), d.remoteTables.Load(); reads == 0 || reads > parallelDownloads || remote == 0 {
		t.Errorf("%d sstables were downloaded, and %d are remote", reads, remote)
	}
	expect(t, d.Scan, m, first, firstEnd)
}

func TestFlushDoesNotWaitForDownloads(t *testing.T) {
	store, s, _ := stored(t, 5000)
	e := lazy(t, vfs.NewMem(), "state")
	e.sizes.minBuffers, e.sizes.maxBuffers = 64<<10, 64<<10
	d := open(t, e)
	d.ReadFrom(store.Remote(nil))
	must(t, d.Adopt(0, s.table(0), nil, nil))
	for n := 0; len(d.flushes) == 0 || d.buffered == 0; n++ {
		must(t, d.Delete(keyOf(0, n)))
	}
	flush := d.flushes[0]
	d.pace()
	testwait.Until(t, "the flush that slows the subtask down has ended", flush.finished)
}

// firstTimer is the wall clock, and tells the duration of its first timer.
type firstTimer struct {
	timeservice.Wall
	duration atomic.Pointer[time.Duration]
}

func (c *firstTimer) AfterFunc(d time.Duration, f func()) timeservice.Alarm {
	c.duration.CompareAndSwap(nil, &d)
	return c.Wall.AfterFunc(d, f)
}

// The suspect may be in a table that is restored later, or by another subtask.
func TestDownloadsWaitForTheCheckOfSuspects(t *testing.T) {
	store, s, _ := stored(t, 5000)
	for want, suspects := range map[time.Duration][]string{0: nil, tinySizes.retry: {"other@0"}} {
		e, clock, remote := lazy(t, vfs.NewMem(), "state"), new(firstTimer), store.Remote(nil)
		e.Clock, e.sizes.downloadDelay, remote.Suspects = clock, 0, suspects
		d := restore(t, e, remote, s)
		if got := *clock.duration.Load(); got != want {
			t.Errorf("with the suspects %q, the downloads begin after %v, want %v", suspects, got, want)
		}
		testwait.Until(t, "all is downloaded", func() bool { return d.remoteTables.Load() == 0 })
	}
}
