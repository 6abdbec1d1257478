package lifecycle

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/weirstream/weir/kubernetes/api"
	"github.com/weirstream/weir/web"
)

// checkpointPatience is how long a last-state upgrade waits for a fresh checkpoint, which saves the new version from repeating work.
const checkpointPatience = 5 * time.Second

// replace ends a job that is not wanted. If it has a successor, it runs on until that is known to be startable.
func (p *Pass) replace(ctx context.Context, old *view) error {
	overlaps := p.Plan.BlueGreen != nil && old.State == "RUNNING" && old.Version != p.Plan.Version && old.Checkpoint > 0 &&
		!p.rollingBack() && !p.redeploys()
	switch {
	case p.Halted(), old.Ending != "":
		return p.end(old)
	case p.stranded(old.Run) && p.Plan.UpgradeMode != api.Stateless && !p.redeploys():
		return Failure("StateMissing", "job %s keeps running, because its checkpoints are inside its pod: set the checkpoint "+
			"directory with upgradeMode stateless first", old.ID)
	case p.Fleet.MakeRoom && old.Cluster != p.Fleet.Target && !overlaps:
		return p.end(old)
	}
	c, _, err := p.target()
	if err != nil {
		return err
	}
	prepared, _, err := p.prepare(c, p.stateAfter(old), overlaps)
	if err != nil {
		return err
	}
	if overlaps {
		return p.startGreen(old)
	}
	if p.Plan.Cluster != nil {
		slots, err := c.Slots(ctx)
		if err != nil {
			return Failure("ClusterUnreachable", "cluster %s does not report its slots: %v", p.Fleet.Target, err)
		}
		if needed := max(1, p.Plan.Job.Source.Submission.Parallelism); slots.Total < needed {
			return Waiting("WaitingForSlots", "the new version needs %d slots, and there are %d", needed, slots.Total)
		}
	}
	if p.delegates(ctx, old) {
		return p.delegate(old, prepared)
	}
	return p.end(old)
}

// stateAfter returns the state with which the successor of old is compared; nil for initialSavepointPath.
func (p *Pass) stateAfter(old *view) *api.Restore {
	switch {
	case p.startsAnew(old):
		return nil
	case p.discards(old.Version), p.stranded(old.Run):
		return &api.Restore{}
	case old.newest.ID > 0 || !p.rollingBack():
		return &api.Restore{Path: old.newest.Location, Graph: old.Graph}
	}
	return p.record().Restore
}

// stopping reports that a job is being ended in a mode.
func stopping(id, mode string) error {
	if mode == api.Savepoint {
		return Waiting("JobStopping", "job %s is stopping with a savepoint", id)
	}
	return Waiting("JobStopping", "job %s is being cancelled", id)
}

// works reports whether a job processes records. One that is restarting or waiting for slots cannot take a savepoint, but has done nothing
// since its last checkpoint.
func (v *view) works() bool {
	return slices.Contains([]string{"RUNNING", "STOPPING", "DRAINING", "COMMITTING"}, v.State)
}

// startsAnew reports whether initialSavepointPath applies to the successor of old: in a redeployment, and as long as no job of the resource
// has had a checkpoint, unless old will stop with a savepoint.
func (p *Pass) startsAnew(old *view) bool {
	return p.redeploys() || old.Checkpoint == 0 && p.record().Restore == nil && p.changeMode(old) != api.Savepoint
}

// endMode chooses how to end a job.
func (p *Pass) endMode(v *view) string {
	working, settings := v.works(), v.checkpoints.Settings
	switch {
	case p.Deleting && p.Plan.SavepointOnDeletion && working:
		return api.Savepoint
	case p.Deleting:
		return api.LastState
	case p.redeploys(): // the state is discarded only when the nonce is served, because it may be withdrawn until then
		return api.LastState
	case p.discards(v.Version):
		return api.Stateless
	case p.rejects(v):
		return api.LastState
	case settings.DeleteOnCancel && (working || v.Checkpoint > 0):
		return api.Savepoint
	case working && (p.Plan.UpgradeMode == api.Savepoint || settings.Interval == 0):
		return api.Savepoint
	}
	return api.LastState
}

// rejects reports whether a version is rolled back before its first checkpoint, which would commit its output.
func (p *Pass) rejects(v *view) bool { return p.rollingBack() && v.Checkpoint == 0 }

func stopTask(run *api.Run) string { return "stop " + run.Key }

// end ends the job (I3). A later pass sees that it has.
func (p *Pass) end(v *view) error {
	mode := p.endMode(v)
	if mode != v.Ending {
		v.Ending, v.StopFailed = mode, false
		p.Event(false, "Suspend", fmt.Sprintf("ending job %s in mode %s", v.ID, mode))
	}
	if err := p.Save(); err != nil {
		return err
	}
	c, id := v.cluster, v.ID
	if mode == api.Savepoint {
		if v.State != "RUNNING" {
			return Waiting("JobStopping", "job %s is %s, and is to stop with a savepoint", id, v.State)
		}
		stop := web.Stop{Directory: v.StopDirectory}
		_, err := Do(p.Tasks, p.Now, stopTask(v.Run), func(ctx context.Context) (string, error) { return c.Stop(ctx, id, stop) })
		if err != nil && !errors.Is(err, ErrPending) {
			v.StopFailed = true
			return Failure("SavepointFailed", "job %s keeps running, because it cannot stop with a savepoint: %v", id, err)
		}
		return stopping(id, mode)
	}
	fresh := mode == api.LastState && v.State == "RUNNING" && !p.Deleting && !p.redeploys() && !p.rejects(v)
	return p.cancel(v, fresh)
}

func (p *Pass) cancel(v *view, checkpointFirst bool) error {
	c, id := v.cluster, v.ID
	_, err := Do(p.Tasks, p.Now, "cancel "+v.Key, func(ctx context.Context) (any, error) {
		if checkpointFirst {
			brief, stop := context.WithTimeout(ctx, checkpointPatience)
			defer stop()
			_ = c.Checkpoint(brief, id) // otherwise the previous one serves
		}
		return nil, c.Cancel(ctx, id)
	})
	if err != nil && !errors.Is(err, ErrPending) {
		return Failure("CancelFailed", "cannot cancel job %s: %v", id, err)
	}
	if err == nil && v.State != "CANCELLING" {
		p.Tasks.Forget("cancel " + v.Key) // a new leader may not know of the request
	}
	return stopping(id, api.LastState)
}
