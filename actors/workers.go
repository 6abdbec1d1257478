package actors

import (
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/weirstream/weir/actors/internal/workpool"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/timeservice"
)

// Workers share the cores of a process among its subtasks. They are a work-stealing pool that runs the subtasks'
// mailboxes, and the CPU budget for their flushes (pacing.go).
type Workers struct {
	pool    *workpool.Pool
	flushes flushBudget
}

// NewWorkers makes a worker for each core that Go may use now.
func NewWorkers(clock timeservice.Clock) *Workers {
	pool := workpool.New(clock, Throughput)
	return &Workers{pool: pool, flushes: flushBudget{cores: pool.Size()}}
}

// BorrowThreads sets the function that gets spare threads while jobs compete for all cores. It must precede the first subtask.
func (ws *Workers) BorrowThreads(borrow func() (giveBack func())) { ws.pool.BorrowThreads(borrow) }

// NoteLookup says that the process answers look-ups, for which even a single job must leave room.
func (ws *Workers) NoteLookup() { ws.pool.NoteGuest() }

// For returns the worker of a subtask. Consecutive vertices in a slot get different workers, so that even a job of
// parallelism 1 uses several cores.
func (ws *Workers) For(slot int, vertex flow.VertexID) *workpool.Worker {
	return ws.pool.Worker(slot + int(vertex))
}

// leastBurstPeriod is the shortest period of waves at which a burst takes at most half of what they leave of the budget.
const leastBurstPeriod = 6 * workpool.BurstTime

// dispatcher returns what runs the subtask's mailbox. The chains of a jar wait for their JVM, so they must run side by side.
func (s *subtask) dispatcher(slot int) actor.Dispatcher {
	if s.env.Workers == nil {
		return s.env.Dispatcher
	}
	s.turns = s.env.Workers.For(slot, s.id.Vertex).Join(s.jobID, &s.stats.turns)
	if s.waves.period < leastBurstPeriod || s.graph.Bounded || s.graph.Coordination != nil {
		return s.turns
	}
	return &burstDispatcher{s.turns, &s.outbox.behind}
}

// burstDispatcher lets the waves of a job run on one core, except while the subtask has a backlog.
type burstDispatcher struct {
	*workpool.Client
	behind *atomic.Bool
}

// Schedule implements actor.Dispatcher.
func (d *burstDispatcher) Schedule(pass func()) {
	if d.behind.Load() {
		d.Client.Schedule(pass)
	} else {
		d.ScheduleInBurst(pass)
	}
}
