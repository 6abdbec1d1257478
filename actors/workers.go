package actors

import (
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

// For returns the dispatcher of a subtask. Consecutive vertices in a slot get different workers, so that even a job of
// parallelism 1 uses several cores.
func (ws *Workers) For(slot int, vertex flow.VertexID) actor.Dispatcher {
	return ws.pool.Worker(slot + int(vertex))
}
