package leader

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/internal/vault"
	"github.com/weirstream/weir/node/internal/change"
	"github.com/weirstream/weir/node/internal/host"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/web"
)

// This file runs the state machine of each open change: it observes, asks change.Decide, and acts (changes_actions.go).

const (
	changeService = "job-changes"
	// findChanges is how often the service looks for changes without a run. A new change and a new term wake it.
	findChanges = 5 * time.Second
	// observeEvery is how often a run looks at what the records do not have, and actAgain the pause after a failed action.
	observeEvery, actAgain = 50 * time.Millisecond, 500 * time.Millisecond
)

// changeRun is the in-memory state of a change during one term. It outlives a restart of the service.
type changeRun struct {
	*Changes
	id   string
	term flow.Term
	plan *ChangePlan // nil if it must be read from the record

	busy     bool   // a goroutine runs it, and owns the fields below waitsFor
	waitsFor string // failure.Cause

	spawn           func(work func())
	phase           metadata.ChangePhase
	since, failedAt time.Time
	failure         change.Failure
	stopRequest     string // that has no answer yet
}

// Service carries out the open changes while this node leads. They run side by side, so a slow savepoint delays only its own.
func (c *Changes) Service() actors.Service {
	return actors.Service{Name: changeService, Every: findChanges, Start: func(spawn func(func())) func() {
		return func() {
			for _, r := range c.claimRuns() {
				r.spawn = spawn
				spawn(r.run)
			}
		}
	}}
}

// claimRuns returns the runs that need a goroutine, and marks them busy.
func (c *Changes) claimRuns() (idle []*changeRun) {
	c.mu.Lock()
	defer c.mu.Unlock()
	term, open := c.meta.Term(), c.meta.Records.OpenChanges()
	maps.DeleteFunc(c.runs, func(id string, r *changeRun) bool {
		return r.term != term || !slices.ContainsFunc(open, func(x metadata.Change) bool { return x.ID == id })
	})
	if term == 0 {
		return nil
	}
	for _, x := range open {
		if c.runs[x.ID] == nil {
			c.runs[x.ID] = &changeRun{Changes: c, id: x.ID, term: term}
		}
		r := c.runs[x.ID]
		if !r.busy {
			r.busy, idle = true, append(idle, r)
		}
	}
	return idle
}

// keepPlan passes the checked plan of a new change to its run, which then need not decode the plan. It does nothing if the run already
// exists.
func (c *Changes) keepPlan(term flow.Term, id string, p *ChangePlan) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.runs[id] == nil {
		c.runs[id] = &changeRun{Changes: c, id: id, term: term, plan: p}
	}
}

// WaitsFor is the error that holds a change up; "" for none.
func (c *Changes) WaitsFor(id string) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.runs[id] == nil {
		return ""
	}
	return c.runs[id].waitsFor
}

// run returns when the change, the term or the process has ended.
func (r *changeRun) run() {
	defer func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.busy = false
	}()
	for r.Ctx.Err() == nil && r.meta.Term() == r.term {
		changed, pause := r.meta.Records.Changed(), observeEvery
		c, known := r.meta.Records.Change(r.id)
		if !known || c.Ended != 0 {
			return
		}
		a := change.Decide(c, r.observe(&c))
		if a.Op != change.Wait && r.attempt(a) != nil {
			changed, pause = nil, actAgain
		}
		select {
		case <-changed:
		case <-time.After(pause):
		case <-r.Ctx.Done():
		}
	}
}

// attempt performs an action, and notes its outcome. A panic counts as a refusal, so a version that causes one is rolled back.
func (r *changeRun) attempt(a change.Action) (err error) {
	err = errors.New("the leader has panicked: see its log")
	defer func() { r.note(a.Op, err) }()
	return r.perform(a)
}

// note records the result of an action in r.failure, from which change.Decide learns when to give up.
func (r *changeRun) note(op change.Op, err error) {
	switch {
	case err == nil && op < change.Record: // a request that has no answer yet says nothing
		return
	case err == nil:
		r.failure = change.Failure{}
	case op != r.failure.Op:
		r.failure, r.failedAt = change.Failure{Op: op}, time.Now()
	}
	if err != nil {
		r.failure.Cause = secret.Scrub(err.Error())
	}
	if err != nil && !isOutage(err) {
		r.failure.Refusals++
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.waitsFor = r.failure.Cause
}

// isOutage reports whether the same action may succeed later.
func isOutage(err error) bool {
	causes := []error{
		ErrNotLeading, ErrUncertain, metadata.ErrChanged, context.Canceled, context.DeadlineExceeded, vault.ErrUnavailable,
		checkpoint.ErrNoKey, host.ErrFetch,
	}
	return slices.ContainsFunc(causes, func(cause error) bool { return errors.Is(err, cause) }) || IsStoreOutage(err) ||
		errors.As(err, new(*web.Unavailable)) || errors.As(err, new(*web.NotLeader))
}

func (r *changeRun) observe(c *metadata.Change) change.Observation {
	if c.Phase != r.phase {
		r.phase, r.since = c.Phase, time.Now()
	}
	o := change.Observation{Jobs: map[flow.JobID]change.Job{}, Now: r.Clock.Now(), Elapsed: time.Since(r.since), Failure: r.failure}
	o.Failure.For = time.Since(r.failedAt)
	for _, id := range c.Jobs() {
		j, recorded := r.meta.Records.Job(id)
		if recorded {
			r.launch(j)
			o.Jobs[id] = r.observeJob(j)
		}
	}
	return o
}

// launch hands a recorded job to the actors, unless they have it. The answer to the step that has added it may have been lost.
func (r *changeRun) launch(j metadata.Job) {
	err := r.submittedAgain(j, j.Run)
	if err != nil && !isOutage(err) {
		err = r.meta.recordState(r.term, j.ID, scheduler.Failed, secret.Scrub(err.Error()))
	}
	if err != nil {
		r.Log.Debug("the job of a change cannot be loaded yet", "job", j.ID, "error", err)
	}
}

func (r *changeRun) observeJob(j metadata.Job) change.Job {
	status := r.env.Jobs.Status(j.ID)
	slots, _ := r.env.Jobs.SlotsOf(j.ID)
	_, loaded := r.env.Jobs.Spec(j.ID)
	seen := change.Job{
		Recorded: true, Loaded: loaded || r.recovery.waits(j.ID), Ended: j.Ended != 0, State: status.State, Reason: status.Reason,
		Checkpointed: len(j.Checkpoints) > 0, StoppedAt: stoppedAt(j), Outdated: strings.HasPrefix(j.Reason, actors.EndedBefore),
		Interval: time.Duration(OptionsOf(j).Checkpointing.Interval) * time.Millisecond,
		Placed:   status.State == scheduler.Deploying || status.State == scheduler.Running || slots.Held+slots.Waiting > 0,
	}
	if seen.Checkpointed {
		seen.LastCheckpoint = j.Checkpoints[len(j.Checkpoints)-1].Completed
	}
	for _, s := range []scheduler.State{scheduler.Finished, scheduler.Stopped, scheduler.Cancelled, scheduler.Failed} {
		if j.State == s.String() {
			seen.State, seen.Reason = s, j.Reason
		}
	}
	return seen
}

// stoppedAt returns the savepoint or checkpoint after which a job has read no input, or "". It prefers the savepoint, but a leader that was
// lost may have left the last checkpoint without one.
func stoppedAt(j metadata.Job) string {
	for _, all := range [][]metadata.Checkpoint{j.Savepoints, j.Checkpoints} {
		for _, c := range all {
			if (c.Kind == flow.Stop || c.Kind == flow.Final) && len(j.Checkpoints) > 0 && c.ID >= j.Checkpoints[len(j.Checkpoints)-1].ID {
				return c.Path
			}
		}
	}
	return ""
}
