package lifecycle

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/weirstream/weir/kubernetes/api"
	"github.com/weirstream/weir/kubernetes/spec"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

// This file asks a cluster's leader to carry out an upgrade. follow.go waits for the outcome.
//
// If a job stays on its cluster, the operator requests a change, in which the leader ends the job, starts the new version, and rolls back
// if necessary. To move a job to another cluster, the operator takes its own steps: it ends the job and submits the next one. It does the
// same if the leader does not carry a change out, and Run.Declined then records the version.

// leaderTimeout is never reached. The operator cancels a late change itself, because the readiness timeout may be edited during an
// upgrade, and does not count the time in which no operator could create pods.
const leaderTimeout = 365 * 24 * time.Hour

// digest returns a hash of its arguments as 32 hex digits, which is the form of a change's key.
func digest(parts ...any) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", parts))
	return hex.EncodeToString(sum[:16])
}

// delegates reports whether the leader replaces old by the spec's version. The job must stay on its cluster.
func (p *Pass) delegates(ctx context.Context, old *view) bool {
	if old.Cluster != p.Fleet.Target || old.Declined == p.Plan.Version {
		return false
	}
	_, err := old.cluster.Changes(ctx) // release 0.5 has none
	return err == nil
}

// changeMode is endMode for a change. The leader keeps the last checkpoint of any job that it cancels, so a job that does not run needs no
// savepoint.
func (p *Pass) changeMode(old *view) string {
	mode := p.endMode(old)
	if mode == api.Savepoint && !old.works() {
		return api.LastState
	}
	return mode
}

// leaderRollsBack reports whether the operator would return to old, with its state, if the new version failed. The leader can then do that
// by itself. Otherwise a rollback is another change, to the last stable spec.
func (p *Pass) leaderRollsBack(old *view) bool {
	if !p.Plan.Rollback || p.rollingBack() || p.redeploys() || p.Plan.UpgradeMode == api.Stateless {
		return false
	}
	stable, err := spec.Parse(p.Name, p.Status.ReconciliationStatus.LastStableSpec)
	return err == nil && stable.Version == old.Version
}

// delegate records an upgrade by the leader, and requests it.
func (p *Pass) delegate(old *view, prepared web.Prepared) error {
	if err := p.delayed(); err != nil {
		return err
	}
	key := digest(p.UID, strconv.FormatInt(p.Generation, 10), old.ID, p.Plan.Version)
	next := p.newRun(p.Fleet.Cluster(old.Cluster), prepared, key)
	old.Change = &api.Change{ID: key, Own: true, Mode: p.changeMode(old), NoRollback: !p.leaderRollsBack(old), Next: *next}
	change := old.Change
	if p.startsAnew(old) {
		change.Initial = new(cmp.Or(p.Plan.InitialSavepoint, prepared.Submission.FromSavepoint)) // a script may name its own
	}
	if p.redeploys() {
		change.Redeploy = p.Plan.RedeployNonce
	}
	change.NoCheckpoint = change.Mode == api.LastState && change.Redeploy == nil && p.rejects(old)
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
	from := p.stateAfter(old)
	if change.Initial != nil { // the request stays the same, although the old version may have got a checkpoint
		from = nil
	}
	prepared, preparation, err := p.prepare(c, from, false)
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
	r := changeRequest(old.Run, s)
	begun, err := Do(p.Tasks, p.Now, changeTask(change), func(ctx context.Context) (web.Change, error) { return c.BeginChange(ctx, r) })
	switch status := client.StatusOf(err); {
	case err == nil:
		p.notePhase(old.Run, begun)
		return stopping(old.ID, change.Mode)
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

// changeRequest is the request for the change of old, whose new version is s.
func changeRequest(old *api.Run, s web.Submission) web.ChangeRequest {
	change := old.Change
	restores := change.Mode != api.Stateless || change.Initial != nil && *change.Initial != ""
	s.FromSavepoint, s.AllowNonRestored, s.Detached = "", s.AllowNonRestored && restores, true
	r := web.ChangeRequest{
		Key: change.ID, Job: old.ID, Next: &s, Mode: change.Mode, NoRollback: change.NoRollback, NoCheckpoint: change.NoCheckpoint,
		Initial: change.Initial, Resets: true, RefusesDrops: !s.AllowNonRestored, Timeout: leaderTimeout.Milliseconds(),
		Directory: old.StopDirectory,
	}
	if change.Redeploy != nil { // for the operator, the old state counts until the new version has started
		r.Mode = api.Stateless
	}
	return r
}

// withdraws reports whether a change is to be undone. A user's change is left alone unless the resource is being deleted.
func (p *Pass) withdraws(change *api.Change) bool {
	otherMode := change.Redeploy == nil && (p.Plan.UpgradeMode == api.Stateless) != (change.Mode == api.Stateless)
	return p.Deleting || change.Own && (!p.wanted(&change.Next) || otherMode)
}

// abandonChange forgets a request that the leader has not confirmed. The request may still be on its way, and would
// then start a second job (I2). So abandonChange waits until submitWindow has passed since the recorded time of
// sending.
func (p *Pass) abandonChange(run *api.Run) error {
	change := run.Change
	if err := p.mayArrive(change); err != nil {
		return err
	}
	run.Change, run.Declined = nil, change.Next.Version
	p.restartTimeout()
	return Waiting("JobChanging", "change %s was not recorded", change.ID)
}

// mayArrive returns an error as long as the leader may still record a request that it has not confirmed.
func (p *Pass) mayArrive(change *api.Change) error {
	if change.Own && change.Phase == "" && (!p.Elapsed(change.Next.Sent, submitWindow) || p.Tasks.Running(changeTask(change))) {
		return Waiting("JobChanging", "waiting up to %v to be sure that change %s was not recorded", submitWindow, change.ID)
	}
	return nil
}

// decline leaves an upgrade to the operator's own steps.
func (p *Pass) decline(run *api.Run, why string) error {
	run.Declined, run.Change = run.Change.Next.Version, nil
	text := shorten(fmt.Sprintf("the leader has not replaced job %s, so the operator takes the steps: %s", run.ID, why))
	p.Event(false, changeEvent, text)
	return Waiting("JobChanging", "%s", text)
}
