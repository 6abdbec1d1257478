package opstate

import (
	"fmt"
	"slices"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// alarms emits each row when its index says so. It does not look at its table first, so it shows any entry that is there twice or is foreign.
type alarms struct {
	operators.Stateless
	in    operators.Input[exectest.Change]
	out   operators.Output[exectest.Change]
	byKey bool
	fills *int // counts the keys that restores have read

	table *Table[int64]
	index *Timers
}

func (o *alarms) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, []operators.OutputPort{&o.out}
}

func (o *alarms) Open(ctx *operators.Context) (err error) {
	o.out.Next()
	o.table, err = OpenTable(ctx, "rows", Codec[int64]{"time", func(b []byte, v *int64) []byte { return rowdata.AppendInt(b, *v) }, func(d *rowdata.Decoder, v *int64) { *v = d.Int() }})
	if err != nil {
		return err
	}
	if o.index = NewTimers(ctx); o.byKey {
		o.index = NewPerKeyTimers(ctx)
	}
	o.index.capacity = 4 << 10 // so that keys are both in the buffer and in timers
	add := o.index.Add
	o.in.Record = func(c *exectest.Change, t flow.Time) {
		v, _ := o.table.GetOrCreate(c.Row)
		*v = int64(t)
		add(t, c.Row)
	}
	return o.table.RestoreTimers(ctx, nil, func(key string, v *int64) { *o.fills++; add(flow.Time(*v), key) }, o.index)
}

func (o *alarms) Watermark(w flow.Watermark) bool {
	for last := flow.MinTime; o.index.takeDue(w.Time); {
		for k, key := range o.index.keys {
			if at := o.index.times[k]; at < last || at > w.Time {
				panic(fmt.Sprint("the time ", at, " follows ", last))
			}
			last = o.index.times[k]
			o.table.Remove(key)
			o.out.Emit(new(exectest.Inserted(key)), last)
		}
	}
	return true
}

// ringAlarms has a subtask for each memory budget of a phase; -1 is the heap. Each key must be emitted once, in its phase.
func ringAlarms(t *testing.T, byKey bool, phases ...[]int64) (fills int) {
	const groups, keys, span = 32, 600, 10 // in each phase
	var snaps []*ot.Snapshot
	want := map[int][]string{}
	for phase, budgets := range phases {
		var got []string
		from := snaps
		snaps = nil
		for subtask, memory := range budgets {
			h := ot.Open(t, ot.Setup{
				New: func() operators.Operator { return &alarms{byKey: byKey, fills: &fills} }, MaxParallelism: groups, Subtask: subtask, Parallelism: len(budgets),
				Disk: memory >= 0, Incremental: true, Memory: memory, Restore: from, Kept: len(from) == len(budgets),
			})
			for i := range keys {
				key, at := fmt.Sprint(phase, "-", i), phase*span+i%(5*span)
				if flow.Range(subtask, len(budgets), groups).Contains(flow.KeyGroup(flow.HashString(key), groups)) {
					ot.Push(h, 0, exectest.Inserted(key), flow.Time(at))
					want[at/span] = append(want[at/span], key)
				}
			}
			h.Watermark(0, flow.Time((phase+1)*span-1))
			snaps = append(snaps, h.Snapshot())
			for _, c := range ot.Take[exectest.Change](h, 0) {
				got = append(got, c.Row)
			}
		}
		slices.Sort(got)
		if slices.Sort(want[phase]); !slices.Equal(got, want[phase]) {
			t.Fatalf("phase %d has emitted %d keys, which are not the %d that were due", phase, len(got), len(want[phase]))
		}
	}
	return fills
}

func TestRescaleKeepsIndexes(t *testing.T) {
	const heap, some, plenty = -1, 20 << 10, 1 << 30
	none := func(subtasks int) []int64 { return make([]int64, subtasks) }
	for _, byKey := range []bool{false, true} {
		if fills := ringAlarms(t, byKey, none(1), none(2), none(1), none(3), none(3), none(2), none(1)); fills > 0 {
			t.Errorf("by key %v: the restores have read %d keys", byKey, fills)
		}
		if ringAlarms(t, byKey, none(1), none(8), none(32)) == 0 && !byKey {
			t.Error("the blocks of others pile up without bound")
		}
		ringAlarms(t, byKey, []int64{0, heap, plenty}, []int64{some, 0}, []int64{some, heap}, []int64{heap, 0, some}, none(1), none(20), none(2), []int64{heap})
	}
}
