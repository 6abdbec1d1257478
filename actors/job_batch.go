package actors

import (
	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/scheduler"
)

// A batch job takes only its final checkpoint, which commits the sinks. This file refuses everything that needs another.

const noCheckpoints = "a batch job takes no checkpoint or savepoint before its end: let it finish, or cancel it"

// checkpointing returns the checkpoint settings that apply to the job.
func (j *job) checkpointing() checkpoint.Config {
	c := j.spec.Checkpointing
	if j.graph.Batch {
		c.Interval, c.Unaligned = 0, false
	}
	return c
}

// refusesTrigger answers a request for a checkpoint that the job cannot take, and reports whether ev is one.
func (j *job) refusesTrigger(ev checkpoint.Event) bool {
	t, ok := ev.(checkpoint.Trigger)
	if !ok || !j.graph.Batch || t.Kind != flow.Periodic {
		return false
	}
	if t.Requester != "" {
		j.env.Jobs.answer(j.id, Answer{Request: t.Requester, Err: noCheckpoints})
	}
	return true
}

// stopBatch handles a request to stop a batch job, and reports whether it has. A stop that expects no answer, as after
// Ctrl-C, cancels the job. Draining needs only the final checkpoint, but it needs all sources to be running.
func (j *job) stopBatch(m StopJob) bool {
	switch {
	case j.machine == nil || !j.graph.Batch || m.Drain && !j.graph.Staged || j.machine.State() >= scheduler.Draining:
		return false
	case m.Request == "":
		j.post(scheduler.CancelRequested{})
	default:
		j.env.Jobs.answer(j.id, Answer{Request: m.Request, Err: noCheckpoints})
	}
	return true
}
