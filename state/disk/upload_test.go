package disk

import (
	"io"
	"runtime"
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
