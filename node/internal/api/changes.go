package api

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/node/internal/leader"
	"github.com/weirstream/weir/security"
	"github.com/weirstream/weir/web"
)

// This file serves the requests for changes. A change replaces a job by its next version: in an upgrade, a resumption, or a statement on
// materialized tables. begin completes the request and checks the user's rights, and leader.Changes then records it and carries it out. The
// client chooses the change's key, so a repeated request finds the same change.

const (
	// upgradeTimeout is the default of web.ChangeRequest.Timeout.
	upgradeTimeout = time.Minute
	// stepPatience is how long a client's question waits for the next step of a change.
	stepPatience = 2 * time.Second
)

// TableChanger is the API of a binary with SQL.
type TableChanger interface {
	leader.TableChanger
	// DescribeTables completes a request from its Plan.Tables: the subject, the old jobs, the claims, and FromScratch.
	DescribeTables(ctx context.Context, r *leader.ChangeRequest) error
	// Signed returns the text that the catalog stores when the user of ctx changes an object.
	Signed(ctx context.Context, c web.ObjectChange) (string, error)
	// SignedFor returns a stored text whose author may also act for a new owner, so that the leader can still refresh the table.
	SignedFor(owner, key, text string) (string, error)
}

// changes checks the rights for changes of jobs, and shows them. It is a web.Changer.
type changes struct {
	api    *API
	meta   *leader.Metadata
	runner *leader.Changes
}

// tableChanger is nil in a binary without SQL.
func (a *changes) tableChanger() TableChanger {
	tables, _ := a.api.Cluster().(TableChanger)
	return tables
}

// BeginChange implements web.Changer.
func (a *changes) BeginChange(ctx context.Context, asked web.ChangeRequest) (web.Change, error) {
	text, err := json.Marshal(asked)
	if err != nil {
		return web.Change{}, err
	}
	digest := metadata.Digest(string(text))
	_, repeated := a.meta.Records.Change(asked.Key)
	if !repeated {
		err = a.begin(ctx, asked, digest)
	}
	c, recorded := a.meta.Records.Change(asked.Key) // a repetition of the request may have been faster
	switch {
	case !recorded:
		return web.Change{}, a.refusal(err)
	case c.Request != digest || c.User != submitter(ctx):
		return web.Change{}, web.Invalidf("another change has the key %s: use a new one", asked.Key)
	}
	return a.view(c), nil
}

// refusal gives an error of the leader its HTTP status.
func (a *changes) refusal(err error) error {
	switch {
	case errors.Is(err, leader.ErrOldJobManager): // as from that release itself
		return web.NotFoundf("%v", err)
	case errors.Is(err, metadata.ErrChanged):
		return web.Conflictf("%v", err)
	case errors.As(err, new(*web.Conflict)), errors.As(err, new(*web.Unavailable)), errors.As(err, new(*web.NotLeader)):
		return err
	}
	return a.api.submitError(err)
}

func (a *changes) begin(ctx context.Context, asked web.ChangeRequest, digest string) (err error) {
	r := leader.ChangeRequest{
		Change: metadata.Change{ID: asked.Key, User: submitter(ctx), Request: digest, Directory: asked.Directory},
		Plan: leader.ChangePlan{
			Objects: asked.Objects, Tables: asked.Tables, Rescales: asked.Rescales, Resets: asked.Resets, RefusesDrops: asked.RefusesDrops,
			Initial: asked.Initial,
		},
	}
	u, known := security.UserOf(ctx)
	if known {
		r.Plan.User = &u
	}
	switch {
	case a.tableChanger() == nil && (asked.Tables != "" || len(asked.Objects) > 0):
		err = errors.New("the leader's binary has no SQL")
	case asked.Tables != "" && asked.Next != nil && asked.Next.FromSavepoint != "":
		err = errors.New("a materialized table cannot start from a savepoint")
	case asked.Tables != "":
		r.Change.Kind = metadata.ChangeTables
		err = a.api.describeTables(ctx, &r)
	default:
		err = a.describeJob(ctx, asked, &r)
	}
	if err == nil {
		err = a.authorize(ctx, &r)
	}
	if err != nil {
		return err
	} else if asked.Next == nil {
		return a.runner.Begin(ctx, r)
	}
	return a.api.withSubmission(ctx, *asked.Next, func(resolved web.Submission, next leader.Submission) error {
		r.Next = &next
		if asked.Initial != nil && planRestores(resolved, *asked.Initial) {
			r.Plan.Initial = new("")
		}
		if err := a.checkState(ctx, resolved, &r); err != nil {
			return err
		}
		if err := a.checkDroppedSinks(ctx, resolved, &r); err != nil {
			return err
		}
		a.keepOwner(ctx, &r)
		if err := a.api.checkUpgrade(&r); err != nil {
			return err
		}
		return a.runner.Begin(ctx, r)
	})
}

// describeJob completes the request for an upgrade, or for resuming a job.
func (a *changes) describeJob(ctx context.Context, asked web.ChangeRequest, r *leader.ChangeRequest) error {
	j, err := a.meta.Find(asked.Job)
	if err != nil {
		return err
	}
	shown := a.api.job(j)
	shown.Table = a.api.owners.tableOfJob(shown.ID, shown.Name)
	if err := web.RefuseTableJob(shown); err != nil {
		return err
	}
	c := &r.Change
	c.Old, c.Kind = []metadata.Replaced{{Job: j.ID}}, metadata.ChangeResume
	switch {
	case asked.Next.FromSavepoint == "":
		c.Kind, c.Timeout = metadata.ChangeUpgrade, cmp.Or(flow.Time(asked.Timeout), flow.Duration(upgradeTimeout))
		if asked.Mode != web.UpgradeSavepoint {
			c.Mode = metadata.UpgradeMode(asked.Mode)
		}
		c.NoRollback, c.NoCheckpoint, r.Plan.FromScratch = asked.NoRollback, asked.NoCheckpoint, c.Mode == metadata.Stateless
	case j.Ended == 0:
		return web.Conflictf("job %s has not ended, and an upgrade takes a savepoint of its own: name none", j.ID)
	case len(asked.Objects) > 0:
		return errors.New("resuming a job changes no objects of the catalog")
	}
	r.Plan.Objects = slices.Clone(asked.Objects)
	for i, o := range asked.Objects {
		text, err := a.tableChanger().Signed(ctx, web.ObjectChange{Key: o.Key, Text: o.Text})
		if err != nil {
			return err
		}
		x, err := a.api.index()
		if err != nil {
			return err
		}
		r.Plan.Objects[i].Text = a.api.attach(x, o.Key, text, a.api.creator(x, r.Plan.User, o.Key, text))
	}
	return nil
}

// authorize requires the rights to alter the objects of a change, and to control its jobs that run.
func (a *changes) authorize(ctx context.Context, r *leader.ChangeRequest) error {
	request := "change " + r.Change.ID
	if err := a.api.authorizeObjects(ctx, r); err != nil {
		return err
	}
	for _, old := range r.Change.Old {
		j, known := a.meta.Records.Job(old.Job)
		if !known || j.Ended != 0 {
			continue
		}
		if err := a.api.Access.require(ctx, request, controlOf(j), a.api.ownerOfRecord(j)); err != nil {
			return err
		}
	}
	return nil
}

func controlOf(j metadata.Job) security.Permission {
	return security.Permission{Action: security.Control, Kind: security.Job, Name: string(j.ID)}
}

// keepOwner leaves a job with its owner, if the user may control it. Otherwise the new version is the user's own.
func (a *changes) keepOwner(ctx context.Context, r *leader.ChangeRequest) {
	u, known := security.UserOf(ctx)
	if !known || len(r.Change.Old) == 0 {
		return
	}
	j, _ := a.meta.Records.Job(r.Change.Old[0].Job)
	owner := a.api.ownerOfRecord(j)
	if owner != "" && a.api.Access.Guard.Authorize(u, controlOf(j), func() (string, error) { return owner, nil }) == nil {
		r.Next.Owner, r.Next.Author = owner, leader.AuthorFor(owner, u.Name)
	}
}

// checkState requires the right to read the state that the new version will get. An upgrade must also be able to restore the
// latest checkpoint, unless that is unaligned and so fits fewer graphs than its savepoint will. The planner has
// compared the state of tables.
func (a *changes) checkState(ctx context.Context, next web.Submission, r *leader.ChangeRequest) error {
	if len(r.Change.Old) == 0 || r.Plan.FromScratch || r.Change.Kind == metadata.ChangeResume {
		return nil
	}
	old := r.Change.Old[0].Job
	j, known := a.meta.Records.Job(old)
	manifest := &checkpoint.Manifest{Run: j.Run}
	place, _, err := a.api.LatestCheckpoint(string(old))
	if err == nil && (!known || leader.IsLost(j)) {
		manifest, err = checkpoint.LoadAt(a.api.Storage.Store, place)
	}
	if err == nil {
		err = a.api.Access.AuthorizeRestore(ctx, manifest)
	}
	representative := len(j.Checkpoints) > 0 && !leader.OptionsOf(j).Checkpointing.Unaligned || r.Change.Mode == metadata.LastState
	representative = representative && (len(j.Checkpoints) > 0 || r.Plan.Initial == nil)
	if err != nil || r.Change.Kind != metadata.ChangeUpgrade || place == "" || !representative {
		return err
	}
	next.FromSavepoint, next.Parallelism = place, a.runner.ParallelismOf(r)
	_, err = a.api.Graph(ctx, next)
	return err
}

// Changes implements web.Changer.
func (a *changes) Changes(context.Context) (all []web.Change, _ error) {
	for _, c := range slices.Backward(a.meta.Records.Changes()) {
		all = append(all, a.summary(c))
	}
	return all, nil
}

// Change implements web.Changer.
func (a *changes) Change(ctx context.Context, id string, after int) (web.Change, error) {
	ctx, cancel := context.WithTimeout(ctx, stepPatience)
	defer cancel()
	for {
		changed := a.meta.Records.Changed()
		c, known := a.meta.Records.Change(id)
		if !known {
			return web.Change{}, cmp.Or(a.meta.ConfirmLeading(ctx), web.NotFoundf("there is no change %.64s", id))
		} else if c.Step > after || c.Ended != 0 || ctx.Err() != nil {
			return a.view(c), nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
}

// CancelChange implements web.Changer.
func (a *changes) CancelChange(ctx context.Context, job string) (web.Change, error) {
	j, err := a.meta.Find(job)
	if err != nil {
		return web.Change{}, err
	}
	id, err := a.runner.CancelChange(j.ID, strings.TrimSuffix(web.ChangeCancelled+" by "+submitter(ctx), " by "))
	if err != nil {
		return web.Change{}, a.refusal(err)
	}
	return a.Change(ctx, id, 0)
}

// ReplacedSince returns when a change has begun that will replace a job; zero if there is none.
func (a *changes) ReplacedSince(job string) time.Time {
	c, open := a.meta.Records.ChangeOf(flow.JobID(job))
	if !open || c.Phase == metadata.PhaseFinishing {
		return time.Time{}
	}
	return c.Began.Std()
}

func (a *changes) summary(c metadata.Change) web.Change {
	w := web.Change{
		ID: c.ID, Step: c.Step, Kind: string(c.Kind), Phase: string(c.Phase), Subject: c.Subject, User: c.User, Origin: string(c.Origin),
		Version: c.Version, From: c.From, Reason: c.Reason, Warnings: c.Warnings, Began: c.Began, Ended: c.Ended,
	}
	if c.Kind == metadata.ChangeUpgrade {
		w.Mode = cmp.Or(string(c.Mode), web.UpgradeSavepoint)
	}
	if len(c.Old) > 0 {
		w.Old = string(c.Old[0].Job)
	}
	if len(c.Started) > 0 {
		w.Job = string(c.Started[len(c.Started)-1])
	}
	if c.Ended == 0 {
		w.WaitsFor = a.runner.WaitsFor(c.ID)
	}
	return w
}

// view describes a change for clients. For a change that is done, it includes the warnings that a submission of the new version would have
// got.
func (a *changes) view(c metadata.Change) web.Change {
	w := a.summary(c)
	if c.Phase == metadata.PhaseDone {
		w.JobWarnings = a.api.Warnings(w.Job)
	}
	return w
}
