package leader

import (
	"errors"
	"fmt"

	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/scheduler"
)

// A job is lost if TaskManagers run it and the metadata has no record of it. That happens when the metadata has gone back
// to before its submission. The leader cannot continue such a job, so it lists it as failed and leaves its files alone.

// lostRun is the run in the record of a lost job. No submission has it.
const lostRun = "lost"

// IsLost reports whether a record only stands in for a job whose own record is lost.
func IsLost(j metadata.Job) bool { return j.Run == lostRun }

// RecordLost is actors.Env.Lost. It does nothing for a job that has a record.
func (m *Metadata) RecordLost(term flow.Term, id flow.JobID) error {
	m.lostMu.Lock()
	defer m.lostMu.Unlock()
	if j, known := m.Records.Job(id); known && (!IsLost(j) || j.Ended != 0) {
		return nil
	}
	j := metadata.Job{
		ID: id, Name: string(id), Run: lostRun, Parallelism: 1, Options: []byte("{}"),
		Submitted: m.Clock.Now(), State: scheduler.Failing.String(), Started: true,
	}
	switch err := m.Do(term, &metadata.AddJob{Job: j}); {
	case errors.Is(err, metadata.ErrExists): // it has just been submitted again
		return nil
	case err != nil:
		return err
	}
	why := whyLost(id)
	m.Log.Error("a running job is missing from the metadata", "job", id, "error", why)
	return m.recordState(term, id, scheduler.Failed, why.Error())
}

func whyLost(id flow.JobID) error {
	return fmt.Errorf("the job was running, but the cluster's metadata has no record of it: a jobmanager was started with an older "+
		"or empty data directory. Its checkpoints are kept in the checkpoint store: submit it again with --from-savepoint %s", JobDir(id))
}

// forgetLost frees the id of a lost job for a submission with the same key. The caller holds lostMu.
func (m *Metadata) forgetLost(term flow.Term, id flow.JobID) error {
	if j, known := m.Records.Job(id); !known || !IsLost(j) {
		return nil
	}
	if err := m.recordState(term, id, scheduler.Failed, ""); err != nil && !errors.Is(err, metadata.ErrEnded) {
		return err
	}
	return m.Do(term, &metadata.RemoveJob{ID: id})
}
