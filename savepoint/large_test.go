package savepoint_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/checkpoint/inspect"
	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/savepoint"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/disk"
	"github.com/weirstream/weir/state/schema"
	"github.com/weirstream/weir/timeservice"
)

const keyGroups = 4

// function is the keyed state of the process function "op", with a disk.
type function struct {
	state.Scope
	key     int
	cold    *state.Cold
	backend *state.KeyedBackend[int]
}

func (f *function) StateBackend() *state.Backend { return &f.backend.Backend }
func (f *function) StateScope() *state.Scope     { return &f.Scope }

func (f *function) at(key int) *function {
	f.key = key
	f.backend.At(&f.Scope, flow.HashUint64(uint64(key)), &f.key)
	return f
}

func newFunction(t *testing.T, budget int64, from *state.Restore) *function {
	key, err := codec.KeyFor[int]()
	must(t, err)
	f := &function{cold: disk.InMemory(state.NewBudget(budget)), backend: state.NewBackend(key, flow.KeyGroupRange{To: keyGroups}, keyGroups, timeservice.NewManual(0))}
	t.Cleanup(func() { f.cold.Close() })
	f.backend.Cool(f.cold)
	must(t, f.backend.Restore(from, "op"))
	return f
}

// inBothForms tests an incremental checkpoint of f, and the savepoint that is written from it.
func (f *function) inBothForms(t *testing.T, test func(s *savepoint.Savepoint, c *inspect.Checkpoint)) {
	dir, name := t.TempDir(), checkpoint.SharedStateFile(1, flow.SubtaskID{}, 1)
	store, err := checkpoint.NewDir(dir)
	must(t, err)
	var snap state.Snapshot
	var file bytes.Buffer
	f.cold.Share(&snap, 1, 1)
	f.backend.Snapshot(&snap, "op")
	size, sum, err := snap.WriteFile(&file)
	must(t, err)
	must(t, store.CreateIfAbsent(name, file.Bytes()))
	must(t, checkpoint.CreateManifest(store, "", &checkpoint.Manifest{Job: "job", Run: "run", ID: 1, Term: 1, Vertices: []checkpoint.VertexState{{
		Name: "op", UIDs: []string{"op"}, Parallelism: 1, MaxParallelism: keyGroups,
		Subtasks: []checkpoint.SubtaskState{{Attempt: 1, File: name, Size: size, Sum: checkpoint.Sum(sum)}},
	}}}))
	for range 2 {
		s, err := savepoint.Open(dir)
		must(t, err)
		c, err := inspect.Open(dir)
		must(t, err)
		test(s, c)
		dir = t.TempDir()
		must(t, s.Write(dir))
	}
}

func TestExpiredValuesAreLeftOut(t *testing.T) {
	f, ttl := newFunction(t, 0, nil), state.WithEventTimeTTL(state.TTL{Duration: 100 * time.Millisecond})
	value, list, table := state.NewValue[int](f, "value", ttl), state.NewList[int](f, "list", ttl), state.NewMap[int, int](f, "map", ttl)
	for at := range 6 { // each key has two updates
		f.backend.SetTimestamp(flow.Time(at))
		value.Set(f.at(at/2), at)
		list.Append(f, at)
		table.Put(f, at, at)
		f.cold.MakeRoom()
	}
	f.backend.AdvanceTo(102)
	f.inBothForms(t, func(s *savepoint.Savepoint, c *inspect.Checkpoint) {
		got := fmt.Sprint(all[int, int](t, s, "op", "value"), all[int, []int](t, s, "op", "list"), all[int, map[int]int](t, s, "op", "map"))
		if want := "map[1:3 2:5] map[1:[3] 2:[4 5]] map[1:map[3:3] 2:map[4:4 5:5]]"; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
		if states, err := c.States(); err != nil || slices.ContainsFunc(states, func(s inspect.State) bool { return s.Entries != 2 }) {
			t.Errorf("%+v, %v", states, err)
		}
	})
}

// A list of three times the budget is counted, printed, read and converted in pieces.
func TestLongList(t *testing.T) {
	type narrow struct {
		N    int32
		Text string
	}
	type wide struct {
		N    int64
		Text string
	}
	const budget, elements = 1 << 20, 30_000
	f := newFunction(t, budget, nil)
	list := state.NewList[narrow](f, "list")
	list.Append(f.at(2), narrow{})
	var want []wide
	for i := range int32(elements) {
		v := narrow{i, fmt.Sprintf("%0100d", i)}
		list.Append(f.at(1), v)
		want = append(want, wide{int64(i), v.Text})
	}
	f.inBothForms(t, func(s *savepoint.Savepoint, c *inspect.Checkpoint) {
		states, err := c.Estimate(1) // no sample of the key groups can tell
		if err != nil || states[0].Entries != 2 || states[0].Bytes < 105*elements {
			t.Fatalf("%+v, %v", states, err)
		}
		must(t, c.Pieces(&states[0], schema.ParseLayout(states[0].Format), nil, func(e schema.Entry, _ bool) error {
			line, err := e.AppendJSON(nil)
			if len(line) > budget {
				t.Errorf("a piece has %d bytes", len(line))
			}
			return err
		}))
		var line bytes.Buffer
		var printed struct{ Value []wide }
		must(t, c.Dump(&line, "op", "list", new("1")))
		must(t, json.Unmarshal(line.Bytes(), &printed))
		got := map[string][]wide{"Dump": printed.Value, "Read": all[int, []wide](t, s, "op", "list")[1], "ReadList": nil}
		for e, err := range savepoint.ReadList[int, wide](s, "op", "list") {
			if must(t, err); e.Key == 1 {
				got["ReadList"] = append(got["ReadList"], e.Value)
			}
		}
		must(t, c.Files(&c.Vertices[0], func(_ int, file *state.SnapshotFile) error {
			next := newFunction(t, budget, &state.Restore{Files: []*state.SnapshotFile{file}})
			converted := state.NewList[wide](next, "list")
			if must(t, next.backend.Err()); next.backend.Bytes() > budget/2 {
				t.Errorf("%d bytes are in memory after a restore", next.backend.Bytes())
			}
			got["a job"] = slices.Collect(converted.All(next.at(1)))
			return nil
		}))
		for reader, list := range got {
			if !slices.Equal(list, want) {
				t.Errorf("%s has %d elements that are not the %d appended", reader, len(list), elements)
			}
		}
	})
}
