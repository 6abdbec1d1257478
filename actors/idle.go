package actors

import (
	"sync/atomic"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/flow"
)

// This file tells the coordinator whether a job has worked since its last checkpoint: see checkpoint.Config.IdleInterval.

// idleExtension has the message watchWork.
const idleExtension extension = "idle-checkpoints"

// watchWork asks the subtasks of a slot to report their first work after each barrier. It precedes each trigger.
type watchWork struct{ Attempt flow.Attempt }

// workRequest marks a requestSplits as that report. A master of an earlier release, which may have adopted the slot, ignores it.
const workRequest = -6

// watchWork is called when a checkpoint begins. A job whose work cannot be seen counts as busy.
func (j *job) watchWork() {
	switch {
	case !j.checkpointing().Idles():
	case j.graph.Coordination == nil && j.supports(idleExtension):
		j.toSlots(func(a flow.Attempt) any { return watchWork{a} })
	default:
		j.post(checkpoint.Worked{})
	}
}

// workWatch notices the work of a subtask: records, watermarks, and the timers and helper goroutines of its operators. A poll that
// finds nothing is no work.
type workWatch struct {
	watched bool // the master has asked for reports
	worked  bool // since the last barrier
	// catchingUp says that the disk may have work left from before the last checkpoint.
	catchingUp bool
	timerAt    flow.Time // the earliest time that an operator has given to WakeAt; flow.MaxTime for none
	// measured says that the subtask has done no work since its heap was measured. Any goroutine may read it.
	measured atomic.Bool
}

// dormant reports whether a subtask of a job with an idle interval has had no work since its last barrier. It then needs no timer to
// refresh its details, unlike a source, whose lag changes by itself.
func (s *subtask) dormant() bool { return s.work.watched && !s.work.worked && s.runner.Source() == nil }

func (s *subtask) noteWork() {
	if s.work.worked {
		return
	}
	s.work.worked = true
	s.work.measured.Store(false)
	if s.work.watched {
		s.reportWork()
	}
}

// watchWork begins the reports. A barrier from another slot may have overtaken the request, so earlier work is reported too.
func (s *subtask) watchWork() {
	s.work.watched = true
	if s.work.worked {
		s.reportWork()
	}
}

func (s *subtask) reportWork() {
	s.env.send(s.job, requestSplits{Subtask: s.id, UID: needPrefix, Attempt: s.attempt(), Request: workRequest})
}

// catchUp, from a subtask's mailbox to the subtask, asks for a turn of state.Cold.CatchUp. It comes only if nothing else is to be done.
type catchUp struct{}

func (s *subtask) catchUp() {
	more, unsaved := s.cold.CatchUp()
	s.work.catchingUp = more
	if unsaved {
		s.noteWork()
	}
}
