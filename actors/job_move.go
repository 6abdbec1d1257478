package actors

import (
	"fmt"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/state/disk"
)

// A job that has chosen no state backend starts on the heap, and moves to disk when a process runs short of memory. The
// move is a rescale that keeps the graph and loads nothing ahead. A subtask asks for it (Heap.Move). If memory runs out
// first, the subtask fails (Heap.Fail), and the job restarts on disk from its last checkpoint.

// AutoBackend says whether a job moves from the heap to disk by itself. With the zero value it does not.
type AutoBackend struct {
	// Enabled is set for a job that was submitted without a backend. Incremental says whether its checkpoints are
	// incremental after the move.
	Enabled     bool `json:"Enabled"`
	Incremental bool `json:"Incremental"`
	// Moved says that the move has happened. JobSpec.Backend is then pebble.
	Moved bool `json:"Moved"`
}

// MoveRecorder is implemented by a Journal whose jobs may have an AutoBackend.
type MoveRecorder interface {
	// MoveToDisk records that the next master of a job begins with pebble.
	MoveToDisk(term flow.Term, job flow.JobID) error
}

// MovedBackend is the name that Env.Cold gets for pebble if the job has moved there by itself.
const MovedBackend = "moved"

const (
	// moveExtension has no messages. It says that a slot knows MovedBackend.
	moveExtension extension = "move-to-disk"
	// moveRequest marks a requestSplits as a request to move. Its UID has movePrefix and the reason, so it names no
	// source, and earlier masters ignore it.
	moveRequest = -5
	movePrefix  = "\x03"
	// heapSite is the slotFailed.Site of a heapError.
	heapSite = "heap"
	// outOfMemory is the reason of a move after such an error. Only that one may go back to an earlier checkpoint.
	outOfMemory = "a node has run out of memory"
)

// heapError is a lack of memory that a move to disk may cure.
type heapError struct{ error }

func (e *heapError) Unwrap() error { return e.error }

// backendFor is deploy.Backend for a slot with or without moveExtension.
func (j *job) backendFor(extended bool) string {
	if j.spec.Auto.Moved && extended {
		return MovedBackend
	}
	return j.spec.Backend
}

func (j *job) mayMove() bool {
	return j.machine != nil && j.spec.Auto.Enabled && j.spec.Backend == "" && !j.graph.Batch
}

// moveToDisk begins the move if the job is free for it, and not about to end. Subtasks repeat their requests.
func (j *job) moveToDisk(reason string) {
	if !j.mayMove() || j.rescaling != nil || !j.machine.CanYield() || j.machine.State() == scheduler.Draining {
		return
	}
	if reason != outOfMemory && j.awaitsPeriodicCheckpoint() {
		return
	}
	j.moves++
	j.beginRescale(&rescale{
		request: fmt.Sprintf("move %d %s", j.moves, j.self.Id), graph: j.graph, code: j.spec.Code,
		toDisk: strings.TrimPrefix(reason, movePrefix),
	})
}

// journalRescale records what r changes. It runs on a helper goroutine.
func (j *job) journalRescale(r *rescale) error {
	if recorder, ok := j.env.Journal.(MoveRecorder); ok && r.toDisk != "" {
		return recorder.MoveToDisk(j.term, j.id)
	}
	if j.env.Journal == nil || r.leaving != "" {
		return nil
	}
	return j.env.Journal.Rescale(j.term, j.id, r.code)
}

func (s *JobSpec) movedToDisk() {
	s.Backend, s.Auto.Moved, s.Checkpointing.Incremental = disk.Pebble, true, s.Auto.Incremental
}
