package disk

import (
	"fmt"
	"io"
	"runtime"
	"slices"
	"testing"
	"weak"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
)

// checkpointed is a table above an area whose checkpoints keep runs, however small it is.
type checkpointed struct {
	t     *testing.T
	cold  *state.Cold
	key   codec.Key[int64]
	table *state.Table[int64, int64]
}

func newCheckpointed(t *testing.T, a *area, memory int64) checkpointed {
	key, err := codec.KeyFor[int64]()
	must(t, err)
	c := checkpointed{t, state.NewCold(a, state.NewBudget(memory)), key, state.NewKeyedTable(key, codec.MustFor[int64](), flow.KeyGroupRange{To: 8}, 8)}
	c.cold.FileCost = 0
	c.table.Rows.Cool(c.cold)
	return c
}

func (c checkpointed) change(keys int64) {
	for k := range keys {
		v, _ := c.table.Upsert(c.key.Hash(&k), &k)
		*v++
	}
}

func (c checkpointed) write(s *state.Snapshot) {
	c.table.Rows.Snapshot(s, state.Section{Operator: "op", Name: "sums"})
	_, _, err := s.WriteFile(io.Discard)
	must(c.t, err)
}

func TestWrittenNativeCheckpointHoldsNothing(t *testing.T) {
	a := smallArea(t)
	c := newCheckpointed(t, a, 0)
	c.change(3000)
	c.cold.MakeRoom()
	c.change(1)
	a.flushTo(0)
	var runs []weak.Pointer[run]
	for _, p := range a.trees[0].partitions {
		runs = append(runs, weak.Make(p.runs[0]))
	}
	s := new(state.Snapshot)
	if !c.cold.Native(s) {
		t.Fatal("the checkpoint is not native")
	}
	c.write(s)
	c.table.Rows.Reset()
	if n := bytesIn(t, a.store.dir); n > 0 {
		t.Errorf("an empty table has %d bytes of files", n)
	}
	runtime.GC()
	alive := 0
	for _, r := range runs {
		if r.Value() != nil {
			alive++
		}
	}
	if alive > len(runs)/2 { // cursors keep a few
		t.Errorf("%d of %d dropped runs are still in memory", alive, len(runs))
	}
	runtime.KeepAlive(c.cold)
}

// The runs that wait for their step must not count as garbage of their file.
func TestInstallCopiesNoRuns(t *testing.T) {
	a := smallArea(t)
	c := newCheckpointed(t, a, 1<<30)
	c.change(5000)
	s := new(state.Snapshot)
	c.cold.Share(s, 1, 1)
	c.write(s)
	c.cold.Wrote(1, []state.SharedFile{{Name: "1"}})
	for range 1000 {
		c.cold.MakeRoom()
	}
	if a.live == 0 || a.written > 0 {
		t.Errorf("%d bytes were written to install %d", a.written, a.live)
	}
}

// Damage that moved into another file would be blamed on that one, and each restore would link the checkpoint's file again.
func TestMoveChecksLinkedRuns(t *testing.T) {
	a := smallArea(t)
	must(t, a.Put([]byte("\x00\x00key"), []byte("value")))
	a.flushTo(0)
	p := a.trees[0].partitions[0]
	s := p.runs[0].segment
	s.linked, s.sealed = "checkpoint", true
	_, err := s.file.WriteAt([]byte("damage"), 0)
	must(t, err)
	err = a.move(p, 0, make([]byte, p.runs[0].size()))
	if _, suspect := a.store.suspects.Load(s.linked); err == nil || !suspect {
		t.Errorf("the error is %v, and suspect is %v", err, suspect)
	}
}

func TestATableSettlesInTheCheckpointAfterABurst(t *testing.T) {
	c := newCheckpointed(t, smallArea(t), 1<<30)
	for i, step := range []struct {
		changes           int64
		unsettled, inRuns bool
	}{{0, false, false}, {5000, true, false}, {0, false, true}, {1, false, true}} {
		c.change(step.changes)
		s, id := new(state.Snapshot), flow.CheckpointID(i+1)
		c.cold.Share(s, id, id)
		c.write(s)
		if s.Unsettled() != step.unsettled || s.InRuns("op", "sums") != step.inRuns {
			t.Errorf("checkpoint %d: unsettled %v, in runs %v", id, s.Unsettled(), s.InRuns("op", "sums"))
		}
	}
}

// A burst leaves write buffers, merges and a half evicted shard. None of that may fall to the checkpoints of later changes.
func TestCatchingUpLeavesNothingToSmallChanges(t *testing.T) {
	for _, memory := range []int64{256 << 10, 16 << 20} {
		a := smallArea(t)
		a.store.sizes = defaultSizes
		c, keys := newCheckpointed(t, a, memory), int64(0)
		var id flow.CheckpointID
		// checkpoint returns the size of its file. It then acts as a subtask without input.
		checkpoint := func() (_ int64, again bool) {
			s := new(state.Snapshot)
			id++
			c.cold.Share(s, id, max(id-1, 1))
			c.table.Rows.Snapshot(s, state.Section{Operator: "op", Name: "sums"})
			c.cold.MakeRoom()
			size, sum, err := s.WriteFile(io.Discard)
			must(t, err)
			c.cold.Wrote(id, s.Lineage(fmt.Sprint(id), size, sum))
			for more := true; more; {
				more, again = c.cold.CatchUp()
			}
			return size, again || s.Unsettled()
		}
		add := func(k int64) {
			v, _ := c.table.Upsert(c.key.Hash(&k), &k)
			*v++
		}
		for ; keys < 100_000 || a.written == 0; keys++ { // with more memory, the burst ends when the first eviction begins
			add(keys)
			if keys%100 == 0 {
				c.cold.MakeRoom()
			}
		}
		for again := true; again; {
			_, again = checkpoint()
			if id > 10 {
				t.Fatalf("%d keys: the state does not settle", keys)
			}
		}
		var sizes []int64
		for k := range int64(4) {
			add(k)
			size, again := checkpoint()
			sizes = append(sizes, size)
			if again {
				t.Errorf("%d keys: change %d asks for a second checkpoint", keys, k)
			}
		}
		for range 100 {
			checkpoint()
		}
		if idle, _ := checkpoint(); slices.Max(sizes) > idle+int64(a.store.sizes.minFlush) {
			t.Errorf("%d keys: the checkpoints of single changes have %d bytes, and one without changes has %d", keys, sizes, idle)
		}
	}
}

func TestFindLikelyAgreesWithGet(t *testing.T) {
	key, err := codec.KeyFor[uint64]()
	must(t, err)
	table := state.NewKeyedTable(key, codec.MustFor[string](), flow.KeyGroupRange{To: 8}, 8)
	cold := state.NewCold(smallArea(t), state.NewBudget(64<<10))
	table.Rows.Cool(cold)
	var keys, hashes []uint64
	for k := range uint64(6000) {
		keys, hashes = append(keys, k), append(hashes, key.Hash(&k))
		if k%2 == 1 {
			v, _ := table.Upsert(key.Hash(&k), &k)
			*v = fmt.Sprint(k)
			cold.MakeRoom()
		}
	}
	values, found := make([]*string, len(keys)), 0
	state.FindLikely(table, hashes, keys, values)
	for k, v := range values {
		if v == nil {
			continue
		}
		found++
		if k%2 == 0 || *v != fmt.Sprint(k) {
			t.Errorf("key %d has %q", k, *v)
		}
	}
	if inMemory := table.Rows.Len(); inMemory == 0 || found < inMemory*9/10 {
		t.Errorf("%d of %d rows in memory were found", found, inMemory)
	}
}
