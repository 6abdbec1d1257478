package lifecycle

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/weirstream/weir/internal/jobconfig"
	"github.com/weirstream/weir/kubernetes/api"
	"github.com/weirstream/weir/kubernetes/spec"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

// This file asks a cluster's leader to carry out an upgrade. follow.go waits for the outcome.
//
// The operator can upgrade a job by its own steps, in which it ends the job and submits the next one. Where the result is the same, it
// instead requests a change, in which the leader stops the job, starts the new version, and rolls back if necessary. If the leader does not
// carry the change out, Run.Declined records the version, and the operator takes its own steps for it.

// leaderTimeout is never reached. The operator cancels a late change itself, because the readiness timeout may be edited during an
// upgrade, and does not count the time in which no operator could create pods.
const leaderTimeout = 365 * 24 * time.Hour

// digest returns a hash of its arguments as 32 hex digits, which is the form of a change's key.
func digest(parts ...any) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", parts))
	return hex.EncodeToString(sum[:16])
}

// delegates reports whether an upgrade of old to next can be left to the leader, because the result matches the
// spec.
//
// The leader always takes a savepoint, rolls back to the job that it has stopped, and carries over what was changed
// while that job ran. So the job must stay on its cluster, run with a checkpoint, and be due to end with a savepoint.
// The spec must ask for rollbacks, and the job must be the last stable version, to which the operator would roll back
// too. And the job must have no changed settings or parallelism that the new version would inherit.
func (p *Pass) delegates(ctx context.Context, old *view, next web.Submission) bool {
	switch {
	case old.Cluster != p.Fleet.Target, old.Directory == "", old.Declined == p.Plan.Version:
		return false
	case old.State != "RUNNING", old.Checkpoint == 0, p.endMode(old) != api.Savepoint:
		return false
	case old.checkpoints.Settings.DeleteOnCancel: // the state must be found without the leader if the cluster is lost
		return false
	case !p.Plan.Rollback, p.rollingBack(), old.Settings != digest(old.job.Config.Settings):
		return false
	}
	if _, err := old.cluster.Changes(ctx); err != nil { // as with release 0.5
		return false
	}
	stable, err := spec.Parse(p.Name, p.Status.ReconciliationStatus.LastStableSpec)
	return err == nil && stable.Version == old.Version && getsParallelism(ctx, old, next.Parallelism)
}

// getsParallelism reports whether the leader would give the next version the same parallelism as a job that is
// submitted from scratch. asked is the parallelism in the submission, or 0 for the cluster's default. It reports false
// in case of doubt, as when the job scales automatically.
//
// A value that differs from the old job's replaces all of its parallelism. Otherwise the next version inherits that, so
// no operator may have a parallelism of its own. If asked is 0, the old job's value must also equal the cluster's
// default.
func getsParallelism(ctx context.Context, old *view, asked int) bool {
	scaling, err := old.cluster.Scaling(ctx, old.ID)
	has := old.job.Parallelism
	switch {
	case err != nil, scaling.Mode != "off" && scaling.Mode != "advice":
		return false
	case asked != 0 && asked != has:
		return true
	case slices.ContainsFunc(old.job.Vertices, func(v web.Vertex) bool { return v.Parallelism != min(has, cmp.Or(v.MaxParallelism, has)) }):
		return false
	case asked != 0:
		return true
	}
	settings, err := old.cluster.Settings(ctx)
	isDefault := func(s web.Setting) bool { return s.Key == jobconfig.Parallelism && s.Value == strconv.Itoa(has) }
	return err == nil && slices.ContainsFunc(settings, isDefault)
}

// delegate records an upgrade by the leader, and requests it.
func (p *Pass) delegate(old *view, prepared web.Prepared) error {
	key := digest(p.UID, strconv.FormatInt(p.Generation, 10), old.ID)
	next := p.newRun(p.Fleet.Cluster(old.Cluster), prepared, key)
	old.Change = &api.Change{ID: key, Own: true, Next: *next}
	p.Event(false, changeEvent, fmt.Sprintf("asking the leader to replace job %s by job %s, in change %s", old.ID, next.ID, key))
	for _, note := range prepared.Notes {
		p.Event(false, "SpecNote", note)
	}
	return p.request(old)
}

func changeTask(change *api.Change) string { return "change " + change.ID }

// request sends the change in old.Change to the leader, which has not recorded it yet. It saves the status first (I1).
// Each pass calls it again, with the same key, until the leader confirms or refuses the change, or the operator no
// longer wants it.
func (p *Pass) request(old *view) error {
	c, change := old.cluster, old.Change
	if p.withdraws(change) {
		return p.abandonChange(old.Run)
	}
	prepared, preparation, err := p.prepare(c, &api.Restore{Path: old.newest.Location, Graph: old.Graph}, false)
	if err != nil {
		return err
	}
	s := prepared.Submission
	if web.JobID(s.Program, change.ID) != change.Next.ID { // the file has changed meanwhile
		return p.abandonChange(old.Run)
	}
	if p.Elapsed(change.Next.Sent, submitWindow/2) {
		change.Next.Sent = p.now()
	}
	if err := p.Save(); err != nil {
		return err
	}
	s.FromSavepoint, s.Detached = "", true
	r := web.ChangeRequest{
		Key: change.ID, Job: old.ID, Next: &s, Rescales: true, RefusesDrops: !s.AllowNonRestored, Timeout: leaderTimeout.Milliseconds(),
		Directory: old.StopDirectory,
	}
	begun, err := Do(p.Tasks, p.Now, changeTask(change), func(ctx context.Context) (web.Change, error) { return c.BeginChange(ctx, r) })
	switch status := client.StatusOf(err); {
	case err == nil:
		p.notePhase(old.Run, begun)
		return Waiting("JobStopping", "job %s is stopping with a savepoint", old.ID)
	case errors.Is(err, ErrPending):
		return Waiting("Preparing", "the leader is checking the new version")
	case errors.Is(err, client.ErrOldCluster):
		return p.decline(old.Run, "the cluster has release 0.5 or earlier, or has lost the job's program")
	case status == http.StatusConflict:
		return p.decline(old.Run, err.Error())
	case status == http.StatusBadRequest || status == http.StatusForbidden:
		old.Change = nil
		p.Tasks.Forget(preparation)
		p.retryLater("JobRefused", fmt.Sprintf("the job cannot be started: %v", err))
		return p.delayed()
	}
	return Failure("SubmitFailed", "change %s may not have been recorded, and is requested again: %v", change.ID, err)
}

// withdraws reports whether a change is to be undone. A user's change is left alone unless the resource is being deleted.
func (p *Pass) withdraws(change *api.Change) bool {
	return p.Deleting || change.Own && (!p.wanted(&change.Next) || p.Plan.UpgradeMode == api.Stateless)
}

// abandonChange forgets a request that the leader has not confirmed. The request may still be on its way, and would
// then start a second job (I2). So abandonChange waits until submitWindow has passed since the recorded time of
// sending.
func (p *Pass) abandonChange(run *api.Run) error {
	change := run.Change
	if !p.Elapsed(change.Next.Sent, submitWindow) || p.Tasks.Running(changeTask(change)) {
		return Waiting("JobChanging", "waiting up to %v to be sure that change %s was not recorded", submitWindow, change.ID)
	}
	run.Change, run.Declined = nil, change.Next.Version
	p.restartTimeout()
	return Waiting("JobChanging", "change %s was not recorded", change.ID)
}

// decline leaves an upgrade to the operator's own steps.
func (p *Pass) decline(run *api.Run, why string) error {
	run.Declined, run.Change = run.Change.Next.Version, nil
	text := shorten(fmt.Sprintf("the leader has not replaced job %s, so the operator takes the steps: %s", run.ID, why))
	p.Event(false, changeEvent, text)
	return Waiting("JobChanging", "%s", text)
}
