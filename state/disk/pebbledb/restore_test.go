package pebbledb

import (
	"context"
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/weirstream/weir/state"
)

// These tests follow what has gone wrong with RocksDB in Flink.

var first, firstEnd = []byte{0, 0}, []byte{0, 1}

// bare is a key without the number of its table.
func bare(n int) []byte { return keyOf(0, n)[numberBytes:] }

// settle compacts all, so that no compaction changes the sstables later.
func settle(t testing.TB, d *database) {
	t.Helper()
	d.flushAll()
	must(t, d.await(d.change(func() error {
		return errors.Join(d.flushMemtable(), d.db.Compact(context.Background(), []byte{0}, []byte{0xff, 0xff, 0xff, 0xff, 0xff}, false))
	})))
	d.db.TestOnlyWaitForCleaning()
}

func onDisk(t testing.TB, s saved) saved {
	s.files[0].Path = filepath.Join(t.TempDir(), s.files[0].Name)
	must(t, os.WriteFile(s.files[0].Path, s.data, 0o600))
	return s
}

type unreadable struct{}

func (unreadable) ReadAt([]byte, int64) (int, error) { return 0, io.ErrClosedPipe }

// A checkpoint uploads only new sstables, also the first one after a restore.
func TestIncrementalAfterRestore(t *testing.T) {
	e, m := tiny(t, vfs.NewMem(), "state"), plain{}
	d := open(t, e)
	fill(t, d, m, 0, 0, 2000, "a")
	settle(t, d)
	whole := save(t, d, "1", []int{0})
	restored := open(t, e)
	restored.options.DisableAutomaticCompactions = true
	must(t, restored.Adopt(0, whole.table(0), nil, nil))
	fill(t, restored, m, 0, 500, 520, "b")
	next := save(t, restored, "2", []int{0}, whole)
	if len(next.data) > len(whole.data)/10 {
		t.Errorf("1 %% has changed, and %d of %d bytes were uploaded", len(next.data), len(whole.data))
	}
	last := open(t, e)
	must(t, last.Adopt(0, next.table(0), nil, nil))
	expect(t, last.Scan, m, first, firstEnd)
}

// A restore from local files copies nothing and leaves them as they are, and does not mind that they are deleted afterwards. The
// links go once their sstables are compacted.
func TestRestoreLinks(t *testing.T) {
	e, m := tiny(t, vfs.Default, t.TempDir()), plain{}
	d := open(t, e)
	fill(t, d, m, 0, 0, 1000, "a")
	s := onDisk(t, save(t, d, "1", []int{0}))
	s.files[0].Reader = unreadable{}
	for attempt := range 2 {
		d = open(t, e)
		d.options.DisableTableStats, d.options.DisableAutomaticCompactions = true, true // they would hold files for a while
		must(t, d.Adopt(0, s.table(0), nil, nil))
		if attempt == 0 {
			must(t, d.Close())
		}
	}
	must(t, os.Remove(s.files[0].Path))
	expect(t, d.Scan, m, first, firstEnd)
	fill(t, d, m, 0, 0, 1000, "b")
	settle(t, d)
	d.mu.Lock()
	defer d.mu.Unlock()
	for f := range d.all {
		if f.origin != "" {
			t.Errorf("%s still links the checkpoint", f.path)
		}
	}
}

// After a scale-out, each subtask has stale entries of the other in its sstables. They must not come back with a scale-in, and a
// subtask fetches only the sstables that it needs.
func TestScaleOutAndIn(t *testing.T) {
	e, m := tiny(t, vfs.NewMem(), "state"), plain{}
	d := open(t, e)
	fill(t, d, m, 0, 0, 4000, "a")
	settle(t, d)
	whole := save(t, d, "1", []int{0})
	bounds := [][]byte{nil, bare(1777), nil}
	var halves []saved
	for i, name := range []string{"2-0", "2-1"} {
		half := open(t, e)
		must(t, half.Adopt(0, whole.table(0), bounds[i], bounds[i+1]))
		if stored, _ := half.Usage(0); stored == 0 || stored >= int64(len(whole.data)) {
			t.Errorf("subtask %d has %d of %d bytes", i, stored, len(whole.data))
		}
		from := 1757 + 20*i // next to the boundary
		fill(t, half, m, 0, from, from+20, name)
		must(t, half.Drop(keyOf(0, from+5), keyOf(0, from+10)))
		maps.DeleteFunc(m, func(k, _ string) bool { return k >= string(keyOf(0, from+5)) && k < string(keyOf(0, from+10)) })
		halves = append(halves, save(t, half, name, []int{0}, whole))
	}
	d = open(t, e)
	for i, half := range halves {
		must(t, d.Adopt(0, half.table(0), bounds[i], bounds[i+1]))
	}
	expect(t, d.Scan, m, first, firstEnd)
}

// Unrelated subtasks number their files and tables alike. That must not mix them up, now or in the next checkpoint.
func TestSameFileNumbers(t *testing.T) {
	e, m := tiny(t, vfs.NewMem(), "state"), plain{}
	merged := open(t, e)
	var parts []saved
	for i, name := range []string{"a", "b", "c"} {
		d := open(t, e)
		fill(t, d, m, 0, 300*i, 300*i+300, name)
		parts = append(parts, save(t, d, name, []int{0}))
		must(t, merged.Adopt(0, parts[i].table(0), bare(300*i), bare(300*i+300)))
	}
	fill(t, merged, m, 0, 250, 650, "d")
	d := open(t, e)
	must(t, d.Adopt(0, save(t, merged, "d", []int{0}, parts...).table(0), nil, nil))
	expect(t, d.Scan, m, first, firstEnd)
}

// One stored table can be restored as two, as inherited timers are. They are independent afterwards.
func TestOneTableAdoptedTwice(t *testing.T) {
	e, m := tiny(t, vfs.NewMem(), "state"), plain{}
	d := open(t, e)
	fill(t, d, m, 0, 0, 300, "a")
	s := save(t, d, "1", []int{0})
	d = open(t, e)
	must(t, errors.Join(d.Adopt(1, s.table(0), nil, nil), d.Adopt(0, s.table(0), nil, nil), d.Drop([]byte{0, 1}, []byte{0, 2})))
	expect(t, d.Scan, m, first, firstEnd)
	expect(t, d.Scan, nil, []byte{0, 1}, []byte{0, 2})
}

// A checkpoint must not build on one that was written but never completed, because its file is deleted.
func TestAbortedCheckpoint(t *testing.T) {
	e, m := tiny(t, vfs.NewMem(), "state"), plain{}
	d := open(t, e)
	fill(t, d, m, 0, 0, 500, "a")
	complete := save(t, d, "1", []int{0})
	fill(t, d, m, 0, 400, 900, "b")
	save(t, d, "aborted", []int{0}, complete)
	s := save(t, d, "3", []int{0}, complete)
	d = open(t, e)
	must(t, d.Adopt(0, s.table(0), nil, nil))
	expect(t, d.Scan, m, first, firstEnd)
}

// A queue, such as timers, does not keep or upload what was dropped from its front.
func TestQueueFreesItsFront(t *testing.T) {
	e, m := tiny(t, vfs.NewMem(), "state"), plain{}
	d := open(t, e)
	fill(t, d, m, 0, 0, 3000, "a")
	full := save(t, d, "1", []int{0})
	for n := 10; n <= 2900; n += 10 {
		must(t, d.Drop(first, keyOf(0, n)))
	}
	settle(t, d)
	rest := save(t, d, "2", []int{0})
	if stored, _ := d.Usage(0); max(int(stored), len(rest.data)) > len(full.data)/5 {
		t.Errorf("of %d bytes, %d are on disk and %d in the checkpoint", len(full.data), stored, len(rest.data))
	}
	maps.DeleteFunc(m, func(k, _ string) bool { return k < string(keyOf(0, 2900)) })
	expect(t, d.Scan, m, first, firstEnd)
}

// FuzzDirectory reads good sstables with any directory. That ends in entries or in an error, and never in a panic.
func FuzzDirectory(f *testing.F) {
	d := open(f, tiny(f, vfs.NewMem(), "state"))
	fill(f, d, plain{}, 0, 0, 200, "a")
	s := save(f, d, "1", []int{0})
	f.Add(s.directories[0], bare(50))
	f.Fuzz(func(_ *testing.T, directory, from []byte) {
		if scan, err := openStored(state.StoredRuns{Directory: directory, Files: s.files}); err == nil {
			_, _ = entriesOf(scanner(scan), from, nil)
		}
	})
}
