package change

import (
	"slices"
	"strconv"

	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/scheduler"
)

// modelJob is a job in which each checkpoint commits the next number. The name of a savepoint is that number.
type modelJob struct {
	Job
	id       flow.JobID
	version  string
	position int
	deleted  bool // its checkpoints
}

func (w *world) job(id flow.JobID) *modelJob {
	all := slices.Concat(w.jobs, w.sideJobs)
	return all[slices.IndexFunc(all, func(j *modelJob) bool { return j.id == id })]
}

func (w *world) newest() *modelJob { return w.jobs[len(w.jobs)-1] }

func (w *world) side() *modelJob { return w.sideJobs[len(w.sideJobs)-1] }

// current is the job that a client would replace. A bounded one may be newer, and not yet in the catalog, or rolled back.
func (w *world) current() *modelJob {
	if !w.bounded {
		return w.newest()
	}
	return w.jobs[slices.IndexFunc(w.jobs, func(j *modelJob) bool { return w.entry(j) == w.store.Object(tableKey) })]
}

// entry is the expected text in the catalog while a job runs.
func (w *world) entry(j *modelJob) string {
	if w.kind == metadata.ChangeTables {
		return j.version + " in " + string(j.id)
	}
	return j.version
}

// add starts a job whose command has been applied.
func (w *world) add(j *modelJob) {
	if j.version == sideKey {
		w.check(!w.side().live(), "I1: %s starts while %s runs", j.id, w.side().id)
		w.sideJobs = append(w.sideJobs, j)
		return
	}
	w.check(!w.newest().live(), "I1: %s starts while %s runs", j.id, w.newest().id)
	w.jobs, w.slots[j.version] = append(w.jobs, j), true
}

// work advances the jobs that may run.
func (w *world) work() {
	switch side := w.side(); {
	case side.live() && side.State == scheduler.Cancelling && w.rand.IntN(2) == 0:
		side.State, side.Ended = scheduler.Cancelled, true
	case side.live() && side.Loaded && side.State != scheduler.Cancelling:
		side.State, side.Placed = scheduler.Running, true
	}
	j := w.newest()
	switch {
	case !j.live() || !j.Loaded:
	case w.bounded && j.version != "v0":
		w.compute(j)
	default:
		w.stream(j)
	}
}

func (w *world) stream(j *modelJob) {
	flaw := w.flaws[j.version]
	if w.kind == metadata.ChangeTables || w.store.Object(tableKey) == j.version {
		flaw = "" // it was only a problem of the start
	}
	switch {
	case j.State == scheduler.Cancelling && j.StoppedAt == "" && flaw != "crashes" && flaw != "hangs" && w.chance(0.2):
		w.checkpoint(j) // it was in progress
	case j.State == scheduler.Cancelling:
		j.State, j.Ended = scheduler.Cancelled, true
	case w.kind == metadata.ChangeUpgrade && w.chance(0.03): // its restart strategy gives up
		j.State, j.Ended = scheduler.Failed, true
	case j.StoppedAt != "":
		j.State, j.Ended = scheduler.Stopped, true
	case j.State == scheduler.Stopping:
		w.checkpoint(j)
		j.StoppedAt = strconv.Itoa(j.position)
	case j.State != scheduler.Running:
		j.State, j.Placed = scheduler.Running, true
	case flaw == "crashes":
		j.State, j.Ended = scheduler.Failed, true
	case flaw == "" || flaw == "slow" && w.rand.IntN(10) == 0:
		w.checkpoint(j)
	}
}

// compute advances a bounded job, whose checkpoints commit nothing.
func (w *world) compute(j *modelJob) {
	switch {
	case j.State == scheduler.Cancelling && !w.chance(0.2):
		j.State, j.Ended = scheduler.Cancelled, true
	case j.State != scheduler.Cancelling && w.rand.IntN(3) > 0:
		j.State, j.Placed, j.Checkpointed = scheduler.Running, true, true
	case w.flaws[j.version] == "crashes":
		j.State, j.Ended = scheduler.Failed, true
	default:
		j.State, j.Ended = scheduler.Finished, true
	}
}

func (w *world) checkpoint(j *modelJob) {
	w.check(j.position == w.committed, "I2: %s commits number %d after %d", j.id, j.position+1, w.committed)
	j.position, w.committed, j.Checkpointed, j.LastCheckpoint = j.position+1, w.committed+1, true, flow.Duration(w.now)
}

// interrupt is the loss of a worker or of the leader. A request to stop is forgotten.
func (w *world) interrupt() {
	for _, j := range []*modelJob{w.newest(), w.side()} {
		if j.live() && j.State != scheduler.Cancelling {
			j.State, j.Placed = scheduler.Restarting, false
		}
	}
}
