package actors

import (
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/timeservice"
)

func TestUsageReachesTheLeaderAndPlacesJobs(t *testing.T) {
	clock, there, id := timeservice.NewManual(1), NewStats(), flow.SubtaskID{}
	s := there.subtask("busy", id, &jobgraph.Vertex{})
	s.attach(1, newMeter(clock), clock.Now(), runsAt{place: scheduler.Place{TaskManager: "a"}})
	s.feedRates(clock.Nanos())
	s.steps = []*operators.Counters{{}}
	s.steps[0].HeapBytes.Store(100)
	s.turns.CPU.Store(int64(3 * time.Second))
	s.turns.Waited.Store(int64(time.Second))
	clock.Set(4001)

	m := &jobManager{
		env: &Env{Stats: NewStats()}, pool: scheduler.NewSlotPool(scheduler.ByLoad), jobs: map[flow.JobID]*actor.PID{"busy": nil},
		members: map[scheduler.TaskManagerID]*member{"a": {}, "b": {}},
	}
	m.env.Stats.take(there.report(true))
	want := PlacedUsage{SubtaskUsage{3 * time.Second, time.Second, 0.75, 0.25, 100}, "a", false}
	if local, reported := there.Usage("busy")[id], m.env.Stats.Usage("busy")[id]; local != want || reported != want {
		t.Errorf("measured %+v, reported %+v, want %+v", local, reported, want)
	}
	for tm := range m.members {
		m.pool.Join(scheduler.TaskManager{ID: tm, Slots: 2})
	}
	m.weighMembers()
	m.pool.Request("small", make([]scheduler.Want, 1))
	if m.pool.Taken("b") != 1 {
		t.Error("a new job is placed beside the busy one")
	}
}

// timedSource is the dispatcher and the actor of a source whose polls take 1 ms, and whose turns are over after 3 ms.
type timedSource struct {
	actor.MessageInvoker
	clock *timeservice.Manual
	pass  func()
	polls int
}

func (*timedSource) Open() bool             { return true }
func (*timedSource) Next(bool) any          { return poll{} }
func (*timedSource) Throughput() int        { return Throughput }
func (s *timedSource) Schedule(pass func()) { s.pass = pass }
func (s *timedSource) TurnOver(began int64) bool {
	return s.clock.Nanos()-began >= int64(3*time.Millisecond)
}

func (s *timedSource) InvokeUserMessage(any) {
	s.polls++
	s.clock.Set(s.clock.Now() + 1)
}

func TestPassEndsWithItsTurnAndTheSubtaskStaysBusy(t *testing.T) {
	s := &timedSource{clock: timeservice.NewManual(1)}
	m := newMailbox(0, s, nil, newMeter(s.clock))
	m.RegisterHandlers(s, s)
	m.Start()
	m.Wake()
	s.pass()
	s.clock.Set(s.clock.Now() + 10)
	s.pass()
	if busy, _ := m.meter.shares(); s.polls != 6 || busy != 1 {
		t.Errorf("%d polls in two turns, and busy for %v of the time", s.polls, busy)
	}
}
