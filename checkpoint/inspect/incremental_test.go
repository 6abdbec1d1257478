package inspect

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/disk"
	"github.com/weirstream/weir/timeservice"
)

// testdata/incremental was written with this flag by the release that brought incremental checkpoints, and testdata/runs by the one that brought runs into
// them. testdata/runs2 has runs in format 2. They are never written anew.
var writeIncremental = flag.String("write-incremental", "", "write what testdata/incremental has to this folder")

const incrementalGroups = 8

// keeper has a table and two states of a process function.
type keeper struct {
	state.Scope
	key  int32
	b    *state.KeyedBackend[int32]
	last state.Value[string]
	seen state.Map[string, int64]
	rows *state.Table[string, int64]
}

func (k *keeper) StateBackend() *state.Backend { return &k.b.Backend }
func (k *keeper) StateScope() *state.Scope     { return &k.Scope }

func (k *keeper) at(key int32) *keeper {
	k.key = key
	k.b.At(&k.Scope, flow.HashUint64(uint64(key)), &k.key)
	return k
}

func keyOf[K comparable](t *testing.T) codec.Key[K] {
	k, err := codec.KeyFor[K]()
	if err != nil {
		t.Fatal(err)
	}
	return k
}

func newKeeper(t *testing.T, cold *state.Cold, from *state.Restore) *keeper {
	all := flow.KeyGroupRange{To: incrementalGroups}
	k := &keeper{
		b:    state.NewBackend(keyOf[int32](t), all, incrementalGroups, timeservice.NewManual(0)),
		rows: state.NewKeyedTable(keyOf[string](t), codec.MustFor[int64](), all, incrementalGroups),
	}
	k.b.Cool(cold)
	k.rows.Rows.Cool(cold)
	if err := k.b.Restore(from, "process"); err != nil {
		t.Fatal(err)
	}
	k.last, k.seen = state.NewValue[string](k, "last"), state.NewMap[string, int64](k, "seen")
	if err := k.b.Err(); err != nil {
		t.Fatal(err)
	}
	if err := k.rows.Rows.Restore(from, "fold", "rows"); err != nil {
		t.Fatal(err)
	}
	return k
}

func (k *keeper) set(key int32, v int64) {
	k.last.Set(k.at(key), fmt.Sprint("at ", v))
	k.seen.Put(k, "v", v)
	text := fmt.Sprint("k", key)
	row, _ := k.rows.Upsert(flow.HashString(text), &text)
	*row = v
}

func (k *keeper) drop(key int32) {
	k.last.Clear(k.at(key))
	text := fmt.Sprint("k", key)
	k.rows.Delete(flow.HashString(text), &text)
}

// incrementalLines is what both states have in the end.
func incrementalLines() (rows, last []string) {
	for key := int32(-5); key < 20; key++ {
		v := int64(key) * 10
		if key%6 == 0 {
			v++
		}
		if key%5 != 0 {
			rows = append(rows, fmt.Sprintf(`{"key":"k%d","value":%d}`, key, v))
			last = append(last, fmt.Sprintf(`{"key":%d,"value":"at %d"}`, key, v))
		}
	}
	slices.Sort(rows)
	slices.Sort(last)
	return rows, last
}

func writeIncrementally(t *testing.T, dir string, cold *state.Cold) {
	store, err := checkpoint.NewDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	cold.FileCost = -1 << 20
	k := newKeeper(t, cold, nil)
	for key := int32(-5); key < 20; key++ {
		k.set(key, int64(key)*10)
	}
	subtask := flow.SubtaskID{}
	var last flow.CheckpointID
	for id := flow.CheckpointID(1); id <= 3; id++ {
		if id == 2 {
			for key := int32(-5); key < 20; key += 5 {
				k.drop(key)
			}
		}
		if id == 3 {
			for key := int32(0); key < 20; key += 6 {
				if key%5 != 0 {
					k.set(key, int64(key)*10+1)
				}
			}
		}
		cold.MakeRoom()
		s := &state.Snapshot{Compress: true}
		cold.Share(s, id, last)
		k.b.Snapshot(s, "process")
		k.rows.Rows.Snapshot(s, state.Section{Operator: "fold", Name: "rows"})
		file := checkpoint.SharedStateFile(id, subtask, 1)
		w, err := store.Create(file)
		if err != nil {
			t.Fatal(err)
		}
		size, sum, err := s.WriteFile(w)
		if err == nil {
			err = w.Commit()
		}
		if err != nil {
			t.Fatal(err)
		}
		cold.Wrote(id, s.Lineage(filepath.Base(file), size, sum))
		last = id
		if id < 3 {
			continue
		}
		m := &checkpoint.Manifest{Job: "keeper", Run: "r", ID: id, Term: 1, Vertices: []checkpoint.VertexState{{
			Name: "process", UIDs: []string{"process", "fold"}, Parallelism: 1, MaxParallelism: incrementalGroups,
			Subtasks: []checkpoint.SubtaskState{{Attempt: 1, File: file, Size: size, Sum: checkpoint.Sum(sum), Older: checkpoint.OlderFiles(s.Older())}},
		}}}
		if err := checkpoint.CreateManifest(store, "", m); err != nil {
			t.Fatal(err)
		}
	}
}

// TestIncremental reads an incremental checkpoint, of which only the newest file is whole in itself: as a person does, and as a job with either backend.
func TestIncremental(t *testing.T) {
	if *writeIncremental != "" {
		writeIncrementally(t, *writeIncremental, onPebble(t))
	}
	runs, sstables := t.TempDir(), t.TempDir()
	writeIncrementally(t, runs, disk.InMemory(state.NewBudget(0)))
	writeIncrementally(t, sstables, onPebble(t))
	for _, dir := range []string{"testdata/incremental", "testdata/runs", "testdata/runs2", "testdata/pebble1", runs, sstables} {
		rows, last := incrementalLines()
		c, err := Open(dir)
		if err != nil {
			t.Fatal(err)
		}
		all, err := c.States()
		if err != nil || len(all) != 3 {
			t.Fatal(all, err)
		}
		for _, s := range all {
			want, entries := rows, len(rows)
			if s.Name == "state/last" {
				want = last
			}
			if s.Name == "state/seen" {
				entries = 25
			}
			var out bytes.Buffer
			if err := c.Dump(&out, s.Operator, s.Name, nil); err != nil {
				t.Fatal(err)
			}
			got := strings.Split(strings.TrimSpace(out.String()), "\n")
			slices.Sort(got)
			if s.Name != "state/seen" && !slices.Equal(got, want) || s.Entries != int64(entries) || len(got) != entries || s.Bytes < int64(entries) {
				t.Errorf("%s: %s has %d entries in %d bytes:\n%s\nwant\n%s", dir, s.Name, s.Entries, s.Bytes, strings.Join(got, "\n"), strings.Join(want, "\n"))
			}
		}
		if err := checkpoint.VerifyAt(c.store, c.at, c.Manifest); err != nil {
			t.Error(err)
		}
		restoreIncremental(t, c, len(rows))
	}
}

// onPebble returns a disk of the backend pebble, for tables that have no memory.
func onPebble(t *testing.T) *state.Cold {
	store, err := disk.OpenTemp(t.TempDir(), disk.MinBudget)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { store.Close() })
	store.Budget().SetLimit(0)
	cold, err := store.SubtaskOn(disk.Pebble)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { cold.Close() })
	return cold
}

func restoreIncremental(t *testing.T, c *Checkpoint, keys int) {
	err := c.Files(&c.Vertices[0], func(_ int, f *state.SnapshotFile) error {
		for _, cold := range []*state.Cold{nil, disk.InMemory(state.NewBudget(0)), onPebble(t)} {
			k := newKeeper(t, cold, &state.Restore{Files: []*state.SnapshotFile{f}})
			if v := k.last.Get(k.at(6)); v != "at 61" || k.rows.Rows.Count() != keys || k.last.Get(k.at(5)) != "" {
				t.Errorf("restored: %q for 6, %d rows", v, k.rows.Rows.Count())
			}
			if cold != nil && f.HasRuns() != (cold.Adopted() == 2) {
				t.Errorf("%d tables were adopted", cold.Adopted())
			}
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
}

// A job that goes on from runs in format 1 must not name them in a directory of format 2: their filters would hide keys.
func TestCheckpointBehindFormat1(t *testing.T) {
	c, err := Open(filepath.Join("testdata", "runs"))
	if err != nil {
		t.Fatal(err)
	}
	cold, was := disk.InMemory(state.NewBudget(0)), c.Vertices[0].Subtasks[0]
	cold.FileCost = -1 << 20
	files, err := checkpoint.LineageOfAll(c.store, "", c.ID, was.File)
	if err != nil || len(files) != 3 {
		t.Fatal(files, err)
	}
	cold.Wrote(c.ID, files)
	var next bytes.Buffer
	s := &state.Snapshot{}
	err = c.Files(&c.Vertices[0], func(_ int, f *state.SnapshotFile) error {
		k := newKeeper(t, cold, &state.Restore{Files: []*state.SnapshotFile{f}})
		cold.Share(s, c.ID+1, c.ID)
		k.b.Snapshot(s, "process")
		_, _, err := s.WriteFile(&next)
		return err
	})
	if err != nil || len(s.Older()) > 0 {
		t.Fatalf("the next checkpoint builds on %v: %v", s.Older(), err)
	}
	f, err := state.OpenSnapshot("next", bytes.NewReader(next.Bytes()), int64(next.Len()))
	if err != nil {
		t.Fatal(err)
	}
	k := newKeeper(t, disk.InMemory(state.NewBudget(0)), &state.Restore{Files: []*state.SnapshotFile{f}})
	for key := int32(-5); key < 20; key++ {
		if v := k.last.Get(k.at(key)); (v == "") != (key%5 == 0) {
			t.Errorf("key %d has %q", key, v)
		}
	}
	newer := bytes.ReplaceAll(next.Bytes(), []byte("WEIRSNP3"), []byte("WEIRSNP5"))
	if _, err := state.OpenSnapshot("newer", bytes.NewReader(newer), int64(len(newer))); err == nil || !strings.Contains(err.Error(), "upgrade") {
		t.Errorf("a file of a newer release: %v", err)
	}
}

func TestEstimate(t *testing.T) {
	c, err := Open(filepath.Join("testdata", "runs"))
	if err != nil {
		t.Fatal(err)
	}
	exact, _ := c.Estimate(c.Bytes())
	half, err := c.Estimate(c.Bytes() - 1)
	if err != nil || len(half) != 3 {
		t.Fatal(half, err)
	}
	for i, s := range half {
		if want := exact[i].Entries; exact[i].Estimated || !s.Estimated || s.Entries < want*6/10 || s.Entries > want*14/10 {
			t.Errorf("%+v is estimated as %+v", exact[i], s)
		}
	}
}

// TestFixtureIsThere keeps testdata/incremental from being lost: it shows that what was written is read for ever.
func TestFixtureIsThere(t *testing.T) {
	files, err := filepath.Glob(filepath.Join("testdata", "incremental", "shared", "*.state"))
	if err != nil || len(files) != 3 {
		t.Error(files, err)
	}
	if _, err := os.Stat(filepath.Join("testdata", "incremental", "chk-3", "manifest.json")); err != nil {
		t.Error(err)
	}
}
