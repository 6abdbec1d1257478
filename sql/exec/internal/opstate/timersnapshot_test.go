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

// timerOperator emits each row when its timer fires. It does not check its table first, so it reveals a timer that is
// duplicated or belongs to another subtask.
type timerOperator struct {
	operators.Stateless
	in    operators.Input[exectest.Change]
	out   operators.Output[exectest.Change]
	byKey bool
	fills *int // counts the keys that restores have read

	ctx    *operators.Context
	table  *Table[int64]
	timers *Timers
}

func (o *timerOperator) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, []operators.OutputPort{&o.out}
}

func (o *timerOperator) Open(ctx *operators.Context) (err error) {
	o.out.Next()
	o.ctx = ctx
	o.table, err = OpenTable(ctx, "rows", Codec[int64]{
		Name:   "time",
		Encode: func(b []byte, v *int64) []byte { return rowdata.AppendInt(b, *v) },
		Decode: func(d *rowdata.Decoder, v *int64) { *v = d.Int() },
	})
	if err != nil {
		return err
	}
	o.timers = NewTimers(ctx)
	if o.byKey {
		o.timers = NewPerKeyTimers(ctx)
	}
	o.timers.capacity = 4 << 10 // so that keys are both in the buffer and in timers
	add := o.timers.Add
	o.in.Record = func(c *exectest.Change, t flow.Time) {
		v, _ := o.table.GetOrCreate(c.Row)
		*v = int64(t)
		add(t, c.Row)
	}
	return o.table.RestoreTimers(ctx, nil, func(key string, v *int64) { *o.fills++; add(flow.Time(*v), key) }, o.timers)
}

func (o *timerOperator) Watermark(w flow.Watermark) bool {
	for last := flow.MinTime; o.timers.takeDue(w.Time); {
		for k, key := range o.timers.keys {
			if at := o.timers.times[k]; at < last || at > w.Time {
				panic(fmt.Sprint("the time ", at, " follows ", last))
			}
			last = o.timers.times[k]
			o.table.Remove(key)
			o.out.Emit(new(exectest.Inserted(key)), last)
		}
	}
	return true
}

// runPhases runs a job that is rescaled between phases. A phase lists the memory budget of each subtask, where -1
// stands for the heap backend. Each key must be emitted once, in the phase in which it is due. It returns how many keys
// the restores have read to rebuild timers.
func runPhases(t *testing.T, byKey bool, phases ...[]int64) (fills int) {
	const groups, keys, span = 32, 600, 10 // in each phase
	var snaps []*ot.Snapshot
	want := map[int][]string{}
	for phase, budgets := range phases {
		var got []string
		from := snaps
		snaps = nil
		for subtask, memory := range budgets {
			h := ot.Open(t, ot.Setup{
				New:            func() operators.Operator { return &timerOperator{byKey: byKey, fills: &fills} },
				MaxParallelism: groups, Subtask: subtask, Parallelism: len(budgets),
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
		slices.Sort(want[phase])
		if !slices.Equal(got, want[phase]) {
			t.Fatalf("phase %d has emitted %d keys, which are not the %d that were due", phase, len(got), len(want[phase]))
		}
	}
	return fills
}

func TestRescaleKeepsTimers(t *testing.T) {
	const heap, some, plenty = -1, 20 << 10, 1 << 30
	none := func(subtasks int) []int64 { return make([]int64, subtasks) }
	for _, byKey := range []bool{false, true} {
		if fills := runPhases(t, byKey, none(1), none(2), none(1), none(3), none(3), none(2), none(1)); fills > 0 {
			t.Errorf("by key %v: the restores have read %d keys", byKey, fills)
		}
		if runPhases(t, byKey, none(1), none(8), none(32)) == 0 && !byKey {
			t.Error("the blocks of others pile up without bound")
		}
		runPhases(t, byKey, []int64{0, heap, plenty}, []int64{some, 0}, []int64{some, heap}, []int64{heap, 0, some},
			none(1), none(20), none(2), []int64{heap})
	}
}
