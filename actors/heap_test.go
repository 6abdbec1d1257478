package actors

import (
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/timeservice"
)

func TestManySubtasksAreMeasuredInTurns(t *testing.T) {
	const subtasks = 3 * measuredAtOnce
	clock := timeservice.NewManual(0)
	env := &Env{Clock: clock}
	env.Heap.subtasks = map[*subtask]*heapAccount{}
	var all []*subtask
	asked := 0
	for i := range subtasks {
		s, meter := &subtask{env: env, stats: new(SubtaskStats)}, newMeter(clock)
		meter.busy.Store(int64(subtasks - i))
		s.stats.mailbox.Store(newMailbox(0, nil, nil, meter))
		all = append(all, s)
		env.Heap.subtasks[s] = &heapAccount{send: func(func()) {
			if i != asked {
				t.Errorf("subtask %d is asked before the busier %d", i, asked)
			}
			asked++
		}}
	}
	env.Heap.Measure()
	all[subtasks-1].closeHeap()
	for _, want := range []int{measuredAtOnce, 2 * measuredAtOnce, subtasks - 1, subtasks - 1} {
		if asked != want {
			t.Errorf("at %d, %d subtasks were asked, want %d", clock.Now(), asked, want)
		}
		clock.Set(clock.Now() + flow.Duration(measurePause))
	}
	asked = 0
	for _, a := range env.Heap.subtasks {
		a.asked.Store(false)
		a.send = func(func()) { asked++ }
	}
	env.Heap.MeasureAll()
	if asked != subtasks-1 {
		t.Errorf("MeasureAll has asked %d subtasks, want %d", asked, subtasks-1)
	}
}
