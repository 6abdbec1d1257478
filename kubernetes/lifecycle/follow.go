package lifecycle

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/weirstream/weir/kubernetes/api"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

// This file follows a job through the changes that its leader carries out, for the operator or for a user (I5).
//
// Run.Change records the change in the resource's status, and its field Own says that the operator has requested it. Each pass looks the
// change up at the leader, and calls attend while it is in progress, or conclude once it has ended. The parameter slot points to the field
// of the status that holds the job, so that the job's successor can be stored there.
//
// A view holds the cluster's latest report of a job. Pass.show copies it to the status, and Pass.serve also checks the job's health and
// runs its triggers. The heirs of a job are the jobs that its change may have started: the new version, or the old one after a rollback.

const changeEvent = "JobChange"

// Phases of a web.Change in progress.
const phaseStopping, phaseVerifying, phaseRollingBack = "stopping", "verifying", "rolling-back"

// Changes lists the job changes of a cluster, the newest first. A cluster of release 0.5 has none.
func Changes(ctx context.Context, c Cluster) ([]web.Change, error) {
	all, err := c.Changes(ctx)
	if err != nil && client.StatusOf(err) != http.StatusNotFound {
		return nil, Failure("ClusterUnreachable", "the cluster does not list the changes of its jobs: %v", err)
	}
	return all, nil
}

// track returns the present view of the job in *slot. If the leader has replaced that job, it first puts the successor in *slot. It returns
// an error while a change is in progress.
func (p *Pass) track(ctx context.Context, slot **api.Run) (*view, error) {
	for {
		seen, err := p.observe(ctx, *slot)
		if err == nil && !(*slot).Changing() {
			err = p.noticeChange(ctx, *slot, seen)
		}
		if err != nil || !(*slot).Changing() {
			return seen, err
		}
		if err := p.follow(ctx, slot, seen); err != nil {
			return nil, err
		}
	}
}

// noticeChange records a change that a user has made. That includes resuming a job that has ended.
func (p *Pass) noticeChange(ctx context.Context, run *api.Run, seen *view) error {
	if run == nil || !run.Ended() && (seen == nil || seen.job.Change == "") {
		return nil
	}
	home := p.Fleet.Cluster(run.Cluster)
	if home == nil || home.Phase != api.Running {
		return nil
	}
	_, all, err := p.changesOf(ctx, home.ID)
	if err != nil && (seen != nil || p.resumes(run)) { // a job that stays ended does not need its cluster
		return err
	}
	at := slices.IndexFunc(all, func(c web.Change) bool { return c.Old == run.ID && (c.Ended == 0 || c.Job != "") })
	if at < 0 {
		return nil
	}
	id := all[at].ID
	run.Change = &api.Change{ID: id, Mode: all[at].Mode, Next: renamed(run, web.JobID(programOf(run), id))}
	p.Event(true, "ChangedOutside", fmt.Sprintf("job %s is changed outside the operator, in change %s: the resource follows it, and "+
		"the next upgrade returns to the spec", run.ID, id))
	return nil
}

func (p *Pass) changesOf(ctx context.Context, cluster string) (Cluster, []web.Change, error) {
	c, err := p.Connect(cluster)
	if err != nil {
		return nil, nil, err
	}
	all, err := Changes(ctx, c)
	return c, all, err
}

// follow takes the next step for the change of the job in *slot. It returns nil once the job in *slot has no change. old is the view of the
// old version, or nil if that version had already ended.
func (p *Pass) follow(ctx context.Context, slot **api.Run, old *view) error {
	run := *slot
	home := p.Fleet.Cluster(run.Cluster)
	switch {
	case home == nil:
		loseChange(run)
		return nil
	case home.Phase == api.Stopping:
		return givenUp(home, run)
	}
	c, all, err := p.changesOf(ctx, home.ID)
	if err != nil {
		return err
	}
	if run.Terminal() {
		old = nil
	}
	at := slices.IndexFunc(all, func(c web.Change) bool { return c.ID == run.Change.ID })
	switch {
	case at < 0 && old == nil: // the leader does not know the change, but the old job has ended, so an heir may run
		return p.findHeir(ctx, c, slot)
	case at < 0 && run.Change.Own && run.Change.Phase == "": // the request has not reached the leader yet
		p.show(old)
		return p.request(old)
	case at < 0: // the leader has forgotten a change that left the old job running, so it is not asked for that version again
		run.Declined, run.Change = run.Change.Next.Version, nil
		return nil
	}
	p.notePhase(run, all[at])
	if all[at].Ended != 0 {
		return p.conclude(ctx, c, slot, all[at])
	}
	return p.attend(ctx, c, run, old, all[at])
}

func describe(c web.Change) string {
	return shorten(strings.TrimSuffix(fmt.Sprintf("change %s of job %s is in phase %s: %s", c.ID, c.Old, c.Phase, c.Reason), ": "))
}

// notePhase copies the leader's record of a change to the status.
func (p *Pass) notePhase(run *api.Run, seen web.Change) {
	change := run.Change
	if !change.Own && seen.Job != "" && change.Next.State == "" && !slices.ContainsFunc(heirsOf(run), hasID(seen.Job)) {
		change.Next = renamed(&change.Next, seen.Job) // its program has another name
	}
	if change.Phase != seen.Phase {
		change.Phase = seen.Phase
		p.Event(seen.Reason != "", changeEvent, describe(seen))
	}
}

// attend looks after a change in progress. The result is never nil.
func (p *Pass) attend(ctx context.Context, c Cluster, run *api.Run, old *view, seen web.Change) error {
	change, current := run.Change, old
	if seen.Job == change.Next.ID {
		var err error
		current, err = p.observe(ctx, &change.Next)
		if err != nil {
			return err
		}
	}
	if run == p.record().Run {
		p.show(current)
	}
	if p.withdraws(change) && seen.Reason == "" && (seen.Phase == phaseStopping || seen.Phase == phaseVerifying) {
		return p.withdraw(ctx, c, run)
	}
	switch {
	case old != nil && (change.Own || p.Deleting) && change.Mode == api.Savepoint && p.endMode(old) != api.Savepoint:
		// The leader would wait for the savepoint.
		return p.end(old)
	case seen.WaitsFor != "":
		return Failure("ChangeBlocked", "%s, and waits: %s", describe(seen), seen.WaitsFor)
	case change.Own && seen.Reason != "":
		return Waiting("RollingBack", "%s", describe(seen))
	case change.Own && seen.Phase == phaseStopping:
		return stopping(run.ID, change.Mode)
	case change.Own && seen.Phase == phaseVerifying && current != nil:
		if err := p.serve(current); err != nil {
			return err
		}
	}
	return Waiting("JobChanging", "%s", describe(seen))
}

// withdraw asks the leader to undo a change (I3).
func (p *Pass) withdraw(ctx context.Context, c Cluster, run *api.Run) error {
	run.Change.Withdrawn = true
	if err := p.Save(); err != nil {
		return err
	}
	_, err := c.CancelChange(ctx, run.ID)
	if err != nil && client.StatusOf(err) != http.StatusConflict { // a version that has become final is replaced afterwards
		return Failure("CancelFailed", "cannot cancel change %s: %v", run.Change.ID, err)
	}
	return Waiting("JobChanging", "change %s is being cancelled", run.Change.ID)
}

// conclude puts the job that a change has left in *slot.
func (p *Pass) conclude(ctx context.Context, c Cluster, slot **api.Run, seen web.Change) error {
	run := *slot
	change := run.Change
	switch {
	case seen.Job != "":
		if err := p.succeed(ctx, c, slot, seen.Job); err != nil {
			return err
		}
	case change.Own:
		if seen.Phase == web.ChangeFailed {
			run.Ending = cmp.Or(run.Ending, change.Mode) // so it is resumed even if the spec has been reverted
		}
		return p.decline(run, seen.Reason)
	}
	run.Change = nil
	p.restartTimeout()
	for _, warning := range seen.Warnings {
		p.Event(true, changeEvent, shorten(warning))
	}
	if !change.Own || change.Withdrawn || seen.Phase == web.ChangeDone || !p.wanted(&change.Next) {
		return nil
	}
	p.retryLater("JobFailed", seen.Reason)
	return p.delayed()
}

// postpones reports whether it is too early to judge the spec's version, because the outcome of a change must be awaited. trouble is the
// error of this pass's step. To judge a version is to accept it as stable, or to consider rolling it back.
//
// While the leader verifies the operator's own change, the operator's timeout applies. But once the new version has a checkpoint, the
// leader is about to make it final, and a rollback would be wrong. In the other phases, only a failure of the step ends the wait.
func postpones(change *api.Change, trouble error) bool {
	if change.Own && change.Phase == phaseVerifying {
		return change.Next.Checkpoint > 0
	}
	return !change.Own || trouble == nil || ProblemOf(trouble).Waiting
}
