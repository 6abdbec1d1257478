package operators

import (
	"context"
	"io"
	"log/slog"

	"github.com/weirstream/weir/flow"
)

// Coordinator is the part of a job that runs once, in its first slot, and exchanges events with its subtasks. It takes the place
// of the sources' enumerators, and lives for one attempt. Events arrive once and in order.
//
// An actor calls the methods in its own turn, so they must not block.
type Coordinator interface {
	Deliver(from Address, event []byte)
	// Snapshot asks for a call of CoordinatorContext.Saved.
	Snapshot(id flow.CheckpointID)
	// CheckpointEnded reports that a checkpoint has become a restore point, or never will.
	CheckpointEnded(id flow.CheckpointID, completed bool)
	Close()
}

// Results answers the clients of a job that has a Coordinator. It runs on the master, and lives for one attempt. A new
// master begins with empty Results, so subtasks must repeat what they report.
type Results interface {
	// Deliver must not block.
	Deliver(from Address, event []byte)
	// Request answers a client of the job. Any goroutine may call it, also after Close.
	Request(ctx context.Context, request []byte) ([]byte, error)
	Close()
}

// Address names a subtask by the UID of its first operator.
type Address struct {
	UID     string
	Subtask int
}

// CoordinatorContext is a Coordinator's interface to the job. Any goroutine may call its functions, which do not block.
type CoordinatorContext struct {
	Job   flow.JobID
	Log   *slog.Logger
	Fetch func(digest string, size int64, to io.Writer) error // as in Context
	// Restored is the checkpoint that States were saved for; 0 for a fresh start.
	Restored      flow.CheckpointID
	States        map[string][]byte
	ParallelismOf func(uid string) int
	// Send queues an event. Delivery begins when that subtask has sent its first one.
	Send func(to Address, event []byte)
	// SendNow is Send for an event that is no part of the coordinator's state. It never waits for a barrier, so it
	// reaches a subtask that is blocked ahead of one, and may overtake the events of Send.
	SendNow func(to Address, event []byte)
	// Saved takes the states for a checkpoint, by UID. Earlier events reach their subtasks before its barrier does, and
	// later ones after it.
	Saved func(id flow.CheckpointID, states map[string][]byte)
	Fail  func(err error)
}

// CoordinatorLink is a subtask's connection to the job's Coordinator. Calls are made on the subtask's goroutine.
type CoordinatorLink interface {
	Send(event []byte)
	// Flushed reports whether all events have arrived.
	Flushed() bool
	// ParallelismOf returns that of the vertex whose first operator has this UID.
	ParallelismOf(uid string) int
}

// Coordinated is implemented by the heads of all chains of a job that has a Coordinator.
type Coordinated interface {
	// CoordinatorEvent may be called in any phase, and while the operator is blocked.
	CoordinatorEvent(event []byte)
	// BeforeBarrier may emit records, which precede the barrier. Snapshot is called next.
	BeforeBarrier(b flow.Barrier)
}

// FromCoordinator takes the events of a message from the coordinator. A message without any may have flushed the link.
func (t *TaskRunner) FromCoordinator(events [][]byte) {
	for _, event := range events {
		t.chain.Head().(Coordinated).CoordinatorEvent(event)
	}
	t.closeIfDone()
}
