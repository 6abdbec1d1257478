package scheduler

import (
	"fmt"
	"slices"

	"github.com/weirstream/weir/flow"
)

func (j *Job) onSubtaskDrained(ev SubtaskDrained) {
	if r := j.running(ev.Subtask, ev.Attempt); r != nil && !r.drained[ev.Subtask] {
		r.drained[ev.Subtask] = true
		if j.census.drained++; j.staging != nil {
			j.stageDrained(r)
		}
	}
}

func (j *Job) onSubtaskClosed(ev SubtaskClosed) {
	if r := j.running(ev.Subtask, ev.Attempt); r != nil && j.state == Committing {
		r.closed[ev.Subtask] = true
		j.touch(r)
	}
}

func (j *Job) onCheckpointCompleted(ev CheckpointCompleted) {
	if !j.state.live() {
		return
	}
	j.retained = slices.Clone(ev.Retained)
	if !ev.Stalled {
		j.repeated = nil
	}
	if ev.Kind != flow.Periodic && j.state != Committing {
		if !j.forwarded { // it came after this checkpoint had begun
			j.refuseStop(fmt.Sprintf("the job is %v: it is about to end", Committing))
		}
		j.become(Committing)
		j.finalKind, j.asked = ev.Kind, false
		for _, s := range j.slots {
			j.closeSlot(s)
		}
	}
	j.move()
}

func (j *Job) onCheckpointFailed(ev CheckpointFailed) {
	if !j.state.live() || j.state == Committing {
		return
	}
	tolerated := ev.InARow <= j.cfg.TolerableCheckpointFailures
	if ev.Kind != flow.Periodic {
		// It was given up since. But if the coordinator has refused the stop for it, the job must not stop after all.
		if !j.asked && (tolerated || !j.forwarded) {
			return
		}
		j.asked, j.askAt = false, j.now.Add(CheckpointRetry)
	}
	j.move()
	if tolerated {
		return
	}
	cause := fmt.Sprintf("%v (%v) failed: %s; %d failed in a row, and execution.checkpointing.tolerable-failed-checkpoints is %d",
		ev.ID, ev.Kind, ev.Cause, ev.InARow, j.cfg.TolerableCheckpointFailures)
	if ev.Kind != flow.Periodic { // after a periodic one, a stop is asked for once the job runs again
		if j.state == Stopping && j.ending.Requester == "" { // nobody would hear that it goes on, or ask again
			j.giveUp("not stopped: " + cause)
			return
		} else if j.state == Stopping {
			// The sources have ended at the barrier: going on takes a restart, and whoever asked may ask again.
			j.become(Restarting)
			cause = "not stopped: " + cause
		}
		j.dropStop()
	}
	j.failAll(cause)
}

func (j *Job) onCheckpointsSettled(ev CheckpointsSettled) {
	for _, r := range j.regions {
		if r.attempt <= ev.Attempt && r.settled != r.attempt {
			r.settled = r.attempt
			j.touch(r)
		}
	}
}

// newest is the checkpoint to restore; 0 for none.
func (j *Job) newest() flow.CheckpointID {
	if len(j.retained) == 0 {
		return 0
	}
	return j.retained[len(j.retained)-1]
}
