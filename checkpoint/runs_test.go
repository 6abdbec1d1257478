package checkpoint_test

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/disk"
)

const runKeys, runGroups = 60_000, 16

// counting is a subtask with one table of counters, four times as large as its memory.
type counting struct {
	t       *testing.T
	root    string
	disk    *disk.Store
	store   checkpoint.Store
	copies  *checkpoint.SubtaskCopies
	key     codec.Key[int64]
	cold    *state.Cold
	table   *state.Table[int64, [24]int64]
	want    []int64
	id      flow.CheckpointID // the last complete one
	lineage []state.SharedFile
}

func (c *counting) must(err error) {
	if c.t.Helper(); err != nil {
		c.t.Fatal(err)
	}
}

func newCounting(t *testing.T) *counting {
	c := &counting{t: t, root: t.TempDir(), want: make([]int64, runKeys)}
	var errs [3]error
	c.disk, errs[0] = disk.Open(filepath.Join(c.root, "state"), disk.MinBudget)
	c.store, errs[1] = checkpoint.NewDir(filepath.Join(c.root, "store"))
	c.key, errs[2] = codec.KeyFor[int64]()
	c.must(errors.Join(errs[:]...))
	t.Cleanup(func() { c.cold.Close(); c.disk.Close() })
	c.open(flow.KeyGroupRange{To: runGroups})
	c.add(0, 1)
	return c
}

func (c *counting) open(own flow.KeyGroupRange) {
	c.cold, c.table = c.disk.Subtask(), state.NewKeyedTable(c.key, codec.MustFor[[24]int64](), own, runGroups)
	c.table.Rows.Cool(c.cold)
}

// each visits some of the subtask's keys.
func (c *counting) each(from, step int64, visit func(hash uint64, k int64)) {
	for k := from; k < runKeys; k += step {
		if hash := c.key.Hash(&k); c.table.Rows.Groups().Contains(flow.KeyGroup(hash, runGroups)) {
			visit(hash, k)
			c.cold.MakeRoom()
		}
	}
}

func (c *counting) add(from, step int64) {
	c.each(from, step, func(hash uint64, k int64) {
		v, _ := c.table.Upsert(hash, &k)
		v[0] += k
		c.want[k] += k
	})
}

// check reads all keys, and returns what the subtask would fail with.
func (c *counting) check() (err error) {
	defer func() {
		if r := recover(); r != nil {
			err = r.(*state.DiskError)
		}
	}()
	c.each(0, 1, func(hash uint64, k int64) {
		if v := c.table.Get(hash, &k); v == nil || v[0] != c.want[k] {
			c.t.Fatalf("key %d has %v, want %d", k, v, c.want[k])
		}
	})
	return nil
}

func fileOf(id flow.CheckpointID) string { return checkpoint.SharedStateFile(id, flow.SubtaskID{}, 1) }

// write writes checkpoint id, which is not complete by that.
func (c *counting) write(id flow.CheckpointID) []state.SharedFile {
	s := &state.Snapshot{}
	c.cold.Share(s, id, c.id)
	c.table.Rows.Snapshot(s, state.Section{Operator: "op", Name: "counts"})
	w, err := c.store.Create(fileOf(id))
	c.must(err)
	local := c.copies.Begin(id, c.id)
	size, sum, err := s.WriteFile(io.MultiWriter(w, local))
	c.must(errors.Join(err, w.Commit(), local.End(true, sum)))
	files := s.Lineage(path.Base(fileOf(id)), size, sum)
	c.cold.Wrote(id, files)
	return files
}

// complete takes checkpoint id, deletes all files that it does not name, and returns the bytes that it wrote.
func (c *counting) complete(id flow.CheckpointID) int64 {
	c.lineage = c.write(id)
	c.id = id
	all, err := c.store.List("")
	c.must(err)
	for _, f := range all {
		if !slices.ContainsFunc(c.lineage, func(s state.SharedFile) bool { return s.Name == path.Base(f.Name) }) {
			c.must(c.store.Delete(f.Name))
		}
	}
	return c.lineage[0].Size
}

func (c *counting) restore(from checkpoint.Store, own flow.KeyGroupRange) error {
	c.cold.Close()
	c.open(own)
	c.cold.Wrote(c.id, c.lineage)
	f, err := checkpoint.Recovery{Store: from, Groups: own, Copies: c.copies, Checkpoint: c.id, Sum: checkpoint.Sum(c.lineage[0].Sum)}.Open(fileOf(c.id))
	if err != nil {
		return err
	}
	defer f.Close()
	return c.table.Rows.Restore(&state.Restore{Files: []*state.SnapshotFile{f.SnapshotFile}}, "op", "counts")
}

// copied is the bytes of the subtask's files that are no links to the store's.
func (c *counting) copied() (n int64) {
	stat := func(pattern string) (all []os.FileInfo) {
		names, _ := filepath.Glob(filepath.Join(c.root, pattern))
		for _, name := range names {
			info, err := os.Stat(name)
			c.must(err)
			all = append(all, info)
		}
		return all
	}
	for _, own := range stat("state/*") {
		if !slices.ContainsFunc(stat("store/shared/*"), func(f os.FileInfo) bool { return os.SameFile(f, own) }) {
			n += own.Size()
		}
	}
	return n
}

// damage changes a byte in the first page of the first file that matches.
func (c *counting) damage(pattern string) {
	names, _ := filepath.Glob(filepath.Join(c.root, pattern))
	f, err := os.OpenFile(names[0], os.O_WRONLY, 0)
	c.must(err)
	_, err = f.WriteAt([]byte("damage"), 100)
	c.must(errors.Join(err, f.Close()))
}

// remoteStore hides that a store is on this machine, and counts the bytes that are read.
type remoteStore struct {
	checkpoint.Store
	read atomic.Int64
}

type remoteFile struct {
	checkpoint.File
	read *atomic.Int64
}

func (s *remoteStore) Open(name string) (checkpoint.File, error) {
	f, err := s.Store.Open(name)
	if err != nil {
		return nil, err
	}
	return remoteFile{f, &s.read}, nil
}

func (f remoteFile) ReadAt(b []byte, at int64) (int, error) {
	f.read.Add(int64(len(b)))
	return f.File.ReadAt(b, at)
}

var allRunGroups, halfOfRunGroups = flow.KeyGroupRange{To: runGroups}, flow.KeyGroupRange{From: 4, To: 12}

func TestRunsAreLinked(t *testing.T) {
	c := newCounting(t)
	whole := c.complete(1)
	if c.must(c.restore(c.store, allRunGroups)); c.copied() > 0 {
		t.Errorf("a restart has copied %d bytes", c.copied())
	}
	if c.must(c.restore(c.store, halfOfRunGroups)); c.copied() > whole/8 {
		t.Errorf("a rescale has copied %d bytes of %d", c.copied(), whole)
	}
	c.add(0, 100)
	if size := c.complete(2); size > whole/8 {
		t.Errorf("the checkpoint behind a rescale has %d bytes of %d", size, whole)
	}
	c.must(c.restore(c.store, halfOfRunGroups))
	c.must(c.store.DeleteAll("shared"))
	c.must(c.check())
}

func TestOnlyNeededRunsAreFetched(t *testing.T) {
	c := newCounting(t)
	whole, remote := c.complete(1), &remoteStore{Store: c.store}
	c.must(c.restore(remote, flow.KeyGroupRange{From: 4, To: 8}))
	if c.must(c.check()); remote.read.Load() > whole*2/5 {
		t.Errorf("%d bytes of %d were fetched for a quarter of the keys", remote.read.Load(), whole)
	}
}

// A linked file is not read at a restore. The subtask fails when it meets the damage, and the next restore finds that the checkpoint is damaged.
func TestDamagedRunInTheStore(t *testing.T) {
	c := newCounting(t)
	c.complete(1)
	c.damage("store/shared/*")
	c.must(c.restore(c.store, allRunGroups))
	if err := c.check(); err == nil || !strings.Contains(err.Error(), filepath.FromSlash(fileOf(1))+" is damaged") {
		t.Fatalf("the subtask goes on with %v", err)
	}
	if err := c.restore(c.store, allRunGroups); !checkpoint.IsDamage(err) {
		t.Errorf("the next restore: %v", err)
	}
}

func TestDamagedRunInALocalCopy(t *testing.T) {
	c := newCounting(t)
	c.copies = checkpoint.NewLocalCopies(filepath.Join(c.root, "copies")).Of("job", flow.SubtaskID{})
	c.complete(1)
	c.add(0, 100)
	c.complete(2)
	c.damage("copies/*/2-*")
	remote := &remoteStore{Store: c.store}
	if c.must(c.restore(remote, allRunGroups)); remote.read.Load() > 0 {
		t.Errorf("%d bytes were fetched in spite of the copies", remote.read.Load())
	}
	if c.check() == nil {
		t.Fatal("the damage was not noticed")
	}
	c.must(c.restore(remote, allRunGroups))
	c.must(c.check())
}

// TestManyCheckpoints gives up some checkpoints, also in a row. Files must stay few, and not much larger than the state.
func TestManyCheckpoints(t *testing.T) {
	c := newCounting(t)
	whole, written, most := c.complete(1), int64(0), 0
	const last = 100
	for id := flow.CheckpointID(2); id <= last; id++ {
		if c.add(int64(id), 100); id%20 > 16 {
			c.write(id)
			continue
		}
		written += c.complete(id)
		kept := int64(0)
		for _, f := range c.lineage {
			kept += f.Size
		}
		if most = max(most, len(c.lineage)); most > 33 || kept > 6*whole {
			t.Fatalf("%v consists of %d files with %d bytes; the first had %d", id, len(c.lineage), kept, whole)
		}
	}
	report := fmt.Sprintf("each change of 1 %% has cost %.1f %% of the state, in up to %d files", 100*float64(written)/float64(whole)/last, most)
	if t.Log(report); written > whole*last/20 {
		t.Error("that is more than 5 %")
	}
	c.must(c.restore(c.store, allRunGroups))
	c.must(c.check())
}
