package actors

import (
	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/flow"
)

// retuneJob tells a job's master that the settings in its record have changed. It stays within the leader's process.
type retuneJob struct{ Job flow.JobID }

// Retune changes a running job's checkpoint interval, timeout and pause, and its restart strategy, to those of spec.
// They must be valid, and recorded wherever the next leader will look for them.
func (n *Node) Retune(spec JobSpec) {
	n.env.Jobs.update(spec.ID, func(r *jobRecord) { r.spec.Checkpointing, r.spec.Restart = spec.Checkpointing, spec.Restart })
	n.Ask(retuneJob{spec.ID})
}

func (j *job) retune() {
	record, ok := j.env.Jobs.get(j.id)
	if !ok {
		return
	}
	j.spec.Checkpointing, j.spec.Restart = record.spec.Checkpointing, record.spec.Restart
	if j.machine == nil || j.coord == nil {
		return // begin will read them
	}
	if err := j.machine.SetRestart(j.spec.Restart); err != nil {
		j.env.Log.Warn("the job keeps its restart strategy", "job", j.id, "error", err)
	}
	if j.coord.Retune(j.checkpointing()); j.coord.State() != checkpoint.Closed {
		j.post(checkpoint.Tick{})
	}
}
