package lifecycle

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"

	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

// fakeLeader is the part of the world that changes jobs, by one step in each tick.
type fakeLeader struct {
	knowsChanges bool // otherwise the cluster has release 0.5
	changes      []*fakeChange
	refusal      error             // of each request
	requested    web.ChangeRequest // the last one
	stopBlocks   bool
	resumed      []string // the jobs that have ended, and that a change has continued
}

type fakeChange struct {
	web.Change
	request web.ChangeRequest
}

func (w *world) Changes(context.Context) (all []web.Change, _ error) {
	if !w.knowsChanges {
		return nil, refusal(http.StatusNotFound, "no such path")
	}
	for _, c := range slices.Backward(w.changes) {
		all = append(all, c.Change)
	}
	return all, nil
}

func (w *world) BeginChange(_ context.Context, r web.ChangeRequest) (web.Change, error) {
	if !w.knowsChanges {
		return web.Change{}, client.ErrOldCluster
	}
	w.requested = r
	if r.Next.FromSavepoint != "" {
		return web.Change{}, w.effect(func() error {
			w.resumed = append(w.resumed, r.Job)
			return w.launch(*r.Next)
		})
	}
	c := web.Change{ID: r.Key, Old: r.Job, Mode: r.Mode, Phase: phaseStopping}
	return c, w.effect(func() error {
		if w.refusal == nil {
			w.changes, w.find(r.Job).Change = append(w.changes, &fakeChange{c, r}), c.ID
		}
		return w.refusal
	})
}

func (w *world) CancelChange(context.Context, string) (web.Change, error) {
	return web.Change{}, w.effect(func() error {
		c := w.changes[len(w.changes)-1]
		if c.Phase == "finishing" {
			return refusal(http.StatusConflict, "its new version is final")
		}
		c.Reason = "the change was cancelled"
		return nil
	})
}

func submissionOf(version string) web.Submission {
	return web.Submission{Program: "count", Params: map[string]string{"version": version}}
}

// changeByHand upgrades or resumes the last job, as a user does.
func (w *world) changeByHand(version string) {
	s := submissionOf(version)
	c := web.Change{ID: client.NewKey(), Old: w.last().ID, Mode: web.UpgradeSavepoint, Phase: phaseStopping}
	w.changes, w.last().Change = append(w.changes, &fakeChange{c, web.ChangeRequest{Next: &s}}), c.ID
}

func (w *world) advance(c *fakeChange) {
	old, next := w.find(c.Old), w.find(c.Job)
	end := func(phase string) { c.Phase, c.Ended, old.Change = phase, 1, "" }
	start := func(s web.Submission, key string) bool {
		s.Key, s.FromSavepoint = key, old.from
		if len(old.history) > 0 {
			s.FromSavepoint = old.history[0].Location
		}
		if key == c.ID && c.Mode == web.UpgradeStateless {
			s.FromSavepoint = ""
		}
		if key == c.ID && c.request.Initial != nil && (c.Mode == web.UpgradeStateless || len(old.history) == 0) {
			s.FromSavepoint = *c.request.Initial
		}
		started := w.launch(s) == nil
		if started {
			c.Job = w.last().ID
		}
		return started
	}
	cancels := c.Mode != web.UpgradeSavepoint
	switch {
	case c.Ended != 0:
	case cancels && slices.Contains(w.running(), old):
		old.State = "CANCELLED"
	case old.State == "RUNNING" && w.stopBlocks:
	case old.State == "RUNNING" && w.stopFails:
		c.Reason = "the disk is full"
		end(web.ChangeRolledBack)
	case old.State == "RUNNING":
		w.store(old, "/"+old.cluster+"/"+old.ID, true, true)
		old.State = "STOPPED"
	case old.State != "STOPPED" && !cancels:
		c.Reason = "the job has ended"
		end(web.ChangeFailed)
	case c.Phase == phaseRollingBack:
		start(submissionOf(old.version), c.ID+"/"+old.ID)
		end(web.ChangeRolledBack)
	case c.Phase == phaseStopping && c.Reason == "" && start(*c.request.Next, c.ID):
		if c.Phase = phaseVerifying; c.request.NoRollback {
			c.Phase = "finishing"
		}
	case next != nil && c.request.NoRollback && next.State == "FAILED":
		c.Reason = "it is broken"
		end(web.ChangeFailed)
	case next != nil && c.request.NoRollback:
		end(web.ChangeDone)
	case next == nil, next.State == "FAILED":
		c.Phase, c.Reason = phaseRollingBack, cmp.Or(c.Reason, "it is broken")
	case len(next.history) > 0:
		c.Reason = ""
		end(web.ChangeDone)
	case c.Reason != "":
		c.Phase, next.State = phaseRollingBack, "CANCELLED"
	}
}

var errNoAnswer = errors.New("timeout")
