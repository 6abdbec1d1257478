package actors

import (
	"time"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/scheduler"
)

// Journal keeps what must outlive the process that leads. A cluster replicates it among its leaders-to-be; a process that
// is alone needs none. Its calls block, and are made on helper goroutines. They fail when the term is over: another process
// leads, or will.
type Journal interface {
	// Complete records that a checkpoint has its manifest, in the directory at of the store. Nobody is told of the checkpoint before: a leader that does not
	// know of its successor cannot make one count.
	Complete(term flow.Term, job flow.JobID, m *checkpoint.Manifest, at string) error
	// Rescale records the parallelism that the next master of a job begins with.
	Rescale(term flow.Term, job flow.JobID, code Code) error
	// Save records how a job stands, and where its newest savepoints are, those that are recorded already among them.
	Save(term flow.Term, job flow.JobID, s Status, savepoints []checkpoint.Stats) error
}

// JobRecord is what a new leader is told of a job.
type JobRecord struct {
	Spec   JobSpec
	Status Status
	// Completed are the checkpoints that were recorded as complete.
	Completed []flow.CheckpointID
	// Elsewhere is the directory of the newest of them if it is a savepoint outside the job's own directory.
	Elsewhere string
}

// saveAgain is after how long the journal is tried again.
const saveAgain = time.Second

// save writes the job's status to the journal; one write at a time, so that the last one stands. done, if not nil, is called
// when a status no older than this one is written.
func (j *job) save(done func()) {
	if j.env.Journal == nil {
		if done != nil {
			done()
		}
		return
	}
	if done != nil {
		j.saved = append(j.saved, done)
	}
	j.unsaved = true
	if !j.saving {
		j.write()
	}
}

func (j *job) write() {
	j.saving, j.unsaved = true, false
	waiting := j.saved
	j.saved = nil
	status, savepoints := j.env.Jobs.Status(j.id), j.env.Jobs.savepoints(j.id)
	var err error
	j.env.async(j.self, j.life, func() { err = j.env.Journal.Save(j.term, j.id, status, savepoints) }, func() {
		j.saving = false
		if err != nil {
			j.env.Log.Warn("the state of a job cannot be recorded", "job", j.id, "error", err)
			j.saved = append(waiting, j.saved...)
			j.env.later(j.self, j.life, saveAgain, func() {
				if !j.saving {
					j.write()
				}
			})
			return
		}
		for _, done := range waiting {
			done()
		}
		if j.unsaved && !j.saving {
			j.write()
		}
	})
}

// worthSaving reports whether a change of state is to survive the leader. A job that was cancelled must not go on with the next one.
func worthSaving(s scheduler.State) bool {
	return s.Terminal() || s == scheduler.Running || s == scheduler.Cancelling
}
