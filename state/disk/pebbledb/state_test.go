package pebbledb_test

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/tool"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/disk"
	"github.com/weirstream/weir/state/disk/pebbledb"
	"github.com/weirstream/weir/timeservice"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// function returns the state of a process function on a new store, whose tables have 256 KiB of memory.
func function(t *testing.T, backend string, clock timeservice.Clock, from *state.Restore, opts ...state.Option) *task {
	store, err := disk.OpenTemp(t.TempDir(), disk.MinBudget)
	check(t, err)
	t.Cleanup(func() { store.Close() })
	store.Budget().SetLimit(256 << 10)
	key, err := codec.KeyFor[string]()
	check(t, err)
	f := &task{b: state.NewBackend(key, flow.KeyGroupRange{To: groups}, groups, clock)}
	f.cold, err = store.SubtaskOn(backend)
	check(t, err)
	t.Cleanup(func() { f.cold.Close() })
	f.b.Cool(f.cold)
	check(t, f.b.Restore(from, "op"))
	f.table = state.NewMap[string, int64](f, "map", opts...)
	check(t, f.b.Err())
	return f
}

func (t *task) checkpoint(test *testing.T, incremental bool) *state.SnapshotFile {
	s := &state.Snapshot{Compress: true}
	if incremental {
		t.cold.Share(s, 1, 0)
	}
	t.b.Snapshot(s, "op")
	var out bytes.Buffer
	_, _, err := s.WriteFile(&out)
	check(test, err)
	f, err := state.OpenSnapshot("1", bytes.NewReader(out.Bytes()), int64(out.Len()))
	check(test, err)
	return f
}

// One key's map is several times the memory, while it is written and after a restore from either kind of snapshot.
func TestMapLargerThanMemory(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes a second")
	}
	const entries, most = 30_000, 512 << 10 // in memory they take 2 MiB
	name := func(n int64) string { return fmt.Sprint("entry ", n) }
	bounded := func(f *task, when string) {
		if bytes := f.b.Bytes(); bytes > most {
			t.Fatalf("%s: %d bytes of memory", when, bytes)
		}
	}
	f := function(t, disk.Pebble, timeservice.Wall{}, nil)
	f.at("hot") // all in one call of the function
	for n := range int64(entries) {
		f.table.Put(f, name(n), n)
	}
	bounded(f, "filled")
	for n := int64(0); n < entries; n += 100 {
		f.table.Put(f.at("hot"), name(n), -n)
		f.table.Delete(f, name(n+99))
	}
	for backend, incremental := range map[string]bool{disk.Pebble: true, disk.Runs: false} {
		r := function(t, backend, timeservice.Wall{}, &state.Restore{Files: []*state.SnapshotFile{f.checkpoint(t, incremental)}})
		n := int64(0)
		for k, v := range r.table.All(r.at("hot")) {
			if k != name(n) || v != map[bool]int64{true: -n, false: n}[n%100 == 0] {
				t.Fatalf("%s: entry %d is %q = %d", backend, n, k, v)
			}
			n += 1 + n%100/98
		}
		if v, _ := r.table.Get(r, name(12345)); n != entries || v != 12345 || r.table.Len(r) != entries/100*99 {
			t.Errorf("%s: the loop ends at %d of %d entries, and one is %d", backend, n, r.table.Len(r), v)
		}
		bounded(r, "restored on "+backend)
	}
}

// Expired entries are removed from the disk though their keys never come again.
func TestExpiredStateLeavesTheDisk(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes a second")
	}
	const keys = 30_000
	clock := timeservice.NewManual(0)
	f := function(t, disk.Pebble, clock, nil, state.WithTTL(state.TTL{Duration: time.Second}))
	for n := range keys {
		clock.Set(flow.Time(n))
		f.table.Put(f.at(fmt.Sprint(n)), "entry", 1)
		f.cold.MakeRoom()
	}
	clock.Set(0) // now every entry that is still stored counts
	left := 0
	for n := 0; n < keys; n += 10 {
		left += 10 * f.table.Len(f.at(fmt.Sprint(n)))
	}
	if left < 1000 || left > keys/3 {
		t.Errorf("%d of %d keys are stored, and 1000 are alive", left, keys)
	}
}

// Pebble's own tool accepts the sstables in a checkpoint, and finds the keys in them.
func TestPebbleToolReadsCheckpoint(t *testing.T) {
	const keys = 10_000
	f := function(t, disk.Pebble, timeservice.Wall{}, nil)
	for n := range keys {
		f.table.Put(f.at(fmt.Sprintf("<user %d>", n)), "entry", 1)
	}
	var files []string
	dir := t.TempDir()
	check(t, pebbledb.SSTables(f.checkpoint(t, true), func(content *io.SectionReader) error {
		data, err := io.ReadAll(content)
		check(t, err)
		files = append(files, filepath.Join(dir, fmt.Sprintf("%06d.sst", len(files)+1)))
		return os.WriteFile(files[len(files)-1], data, 0o600)
	}))
	run := func(args ...string) string {
		var out strings.Builder
		for _, c := range tool.New().Commands {
			if c.Name() == "sstable" {
				c.SetOut(&out)
				c.SetErr(&out)
				c.SetArgs(append(args, files...))
				check(t, c.Execute())
			}
		}
		return out.String()
	}
	if out := run("check"); out != strings.Join(files, "\n")+"\n" {
		t.Errorf("sstable check:\n%s", out)
	}
	found := map[string]bool{}
	for _, rest := range strings.Split(run("scan", "--value=null"), "<user ")[1:] {
		n, _, _ := strings.Cut(rest, ">")
		found[n] = true
	}
	if len(found) != keys {
		t.Errorf("sstable scan finds %d of %d keys in %d files", len(found), keys, len(files))
	}
}
