package leader

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/cluster/consensus"
	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/jobconfig"
	"github.com/weirstream/weir/internal/longlock"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/node/internal/change"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/web"
)

// This file checks and records the changes that clients ask for. A change replaces a job by its next version, and may
// also write objects of the catalog. changes_run.go carries it out, and package change describes its phases.
//
// The record of a change is a metadata.Change. Each replicated write of it is called a step, and Begin writes the
// first. A change claims its jobs and objects until it ends, so that overlapping changes run one after another.
//
// Begin does the slow checks, such as planning the new version, without a lock and while the old version still runs.
// admit then repeats the checks against the current metadata under a lock, and records the change.

// turnPatience is how long a request waits for another change of its job or its tables.
const turnPatience = 10 * time.Second

// ErrOldJobManager is wrapped by the refusal of a change during a rolling upgrade.
var ErrOldJobManager = errors.New("a jobmanager runs an earlier release")

// Changes replaces jobs by their next versions. Any goroutine may use it.
type Changes struct {
	*Dispatcher
	// Tables is set before the node leads. It returns nil in a binary without SQL.
	Tables func() TableChanger

	admitting longlock.Mutex // is held from the last check of a new change until it is recorded

	mu   sync.Mutex // guards runs, and their fields busy and waitsFor
	runs map[string]*changeRun
}

// NewChanges returns the Changes of a node. None advances until its Service runs.
func NewChanges(d *Dispatcher) *Changes {
	return &Changes{Dispatcher: d, runs: map[string]*changeRun{}}
}

// ChangeRequest is a change whose user has the rights for it.
type ChangeRequest struct {
	// Change has its ID, Kind, Mode, NoRollback, NoCheckpoint, Subject, User, Request, Timeout, Directory, the ids in Old, the Claims
	// beside its objects, and any Warnings.
	Change metadata.Change
	Plan   ChangePlan
	// Next is nil if no job takes the place of the old ones.
	Next *Submission
}

// Begin checks a change and records it. It has touched no job if it fails. The error is a web.Conflict if the request was
// planned for a job or a catalog that has changed since.
func (c *Changes) Begin(ctx context.Context, r ChangeRequest) error {
	term := c.meta.Term()
	if term == 0 {
		return ErrNotLeading
	}
	if err := c.checkReleases(r.Next, &r.Plan); err != nil {
		return err
	}
	first := &metadata.PutChange{Change: c.newRecord(&r)}
	c.awaitTurn(ctx, &first.Change)
	if err := c.checkCurrent(first, &r.Plan); err != nil { // it spares planning an outdated request
		return err
	}
	if r.Next != nil {
		if r.Plan.Initial != nil {
			r.Next.Restore = *r.Plan.Initial
		}
		release, err := c.holdRestore(r.Next.Restore, first.Change.Next)
		if err != nil {
			return err
		}
		defer release()
		if err := c.checkVersion(first, r.Next, &r.Plan); err != nil {
			return err
		}
		r.Plan.planned = r.Next.planned
	}
	if err := c.checkWrites(ctx, &first.Change, &r.Plan); err != nil {
		return err
	}
	defer c.root.Wake(changeService) // also if the outcome is unknown
	return c.admit(term, first, &r.Plan)
}

// checkReleases refuses a change that would stop a jobmanager, which exits at a command that it does not know.
// It also refuses a job with parts or new kinds of state, unless all taskmanagers can run it. next may be nil.
func (c *Changes) checkReleases(next *Submission, p *ChangePlan) error {
	hasParts := next != nil && next.Job.Name == registry.SQL && next.Params[registry.Parts] != ""
	newState := newStateOf(next)
	for _, m := range c.meta.peers.Members() {
		if m.Roles.Has(cluster.JobManager) && !m.KnowsChanges {
			return fmt.Errorf("%w: %s", ErrOldJobManager, m.Name)
		}
		if hasParts && !m.KnowsChanges {
			return fmt.Errorf("taskmanager %s runs an earlier release, which cannot plan the job of these tables: upgrade all nodes", m.Name)
		}
		if newState != "" && !m.KnowsChanges {
			return fmt.Errorf("taskmanager %s runs an earlier release, which cannot read this job's %s: upgrade all nodes", m.Name, newState)
		}
	}
	if len(p.Renamed) > 0 {
		return c.meta.requireUpgraded("renamed materialized tables")
	}
	return nil
}

// newStateOf names some state of a job that release 0.5 does not know; "" if it has none. next may be nil.
func newStateOf(next *Submission) string {
	if next == nil || next.Job.Name != registry.SQL {
		return ""
	}
	switch script := next.Params["script"]; {
	case strings.Contains(script, jobconfig.ExactSums):
		return "sums of floats"
	case strings.Contains(script, jobconfig.RememberedResults):
		return "non-deterministic values"
	case strings.Contains(script, jobconfig.RetractedErrors):
		return "failed rows"
	case strings.Contains(script, jobconfig.StreamingPlan4), strings.Contains(next.Params[registry.Steps], jobconfig.EditedJoin):
		return "joins"
	case strings.Contains(next.Params[registry.Steps], jobconfig.KeptColumns):
		return "unread columns"
	}
	return ""
}

// newRecord returns the first step of a change, and completes the request with the key and the predecessor of its new
// version. It fixes the ids of all jobs that the change may start, including those of a rollback, so that every leader
// uses the same ones.
func (c *Changes) newRecord(r *ChangeRequest) metadata.Change {
	x := r.Change
	x.Step, x.Phase, x.Began = 1, metadata.PhaseStopping, c.Clock.Now()
	for _, o := range r.Plan.Objects {
		x.Claims = append(x.Claims, o.Key)
	}
	for i, old := range x.Old {
		j, known := c.meta.Records.Job(old.Job)
		if i == 0 && known && !IsLost(j) { // as in predecessorOf, so that the change and its new job have the same origin
			x.Origin = cmp.Or(OptionsOf(j).Origin, old.Job)
		}
		if known && j.Ended == 0 {
			x.Old[i].Restart = flow.JobID(web.JobID(j.Name, restartKey(&x, j.ID)))
			x.Slots += c.slotsOf(j.ID)
			x.Programs = append(append(x.Programs, j.Program), OptionsOf(j).Files...)
		}
	}
	if x.Mode == metadata.LastState && x.Old[0].Restart == "" { // the old version has ended, so there is nothing to return to
		x.NoRollback = true
	}
	s := r.Next
	if s == nil {
		return x
	}
	s.Key, s.predecessor = x.ID, c.predecessorOf(&x, &r.Plan)
	x.Next, _ = s.names()
	x.Again = flow.JobID(web.JobID(s.Job.Name, restartKey(&x, x.Next)))
	x.Origin, x.Programs = cmp.Or(x.Origin, x.Next), append(append(x.Programs, s.Program), s.Files...)
	r.Plan.Next = versionOf(s)
	return x
}

// restartKey is the key of the submission that starts a job of a change again.
func restartKey(c *metadata.Change, job flow.JobID) string { return web.RestartKey(c.ID, string(job)) }

// slotsOf counts the slots that a job has. The JobManager publishes them only with each heartbeat.
func (c *Changes) slotsOf(id flow.JobID) int {
	spec, loaded := c.env.Jobs.Spec(id)
	state := c.env.Jobs.Status(id).State
	if loaded && !spec.Graph.Staged && (state == scheduler.Deploying || state == scheduler.Running) {
		return len(scheduler.NewPlan(spec.Graph).Shares())
	}
	slots, _ := c.env.Jobs.SlotsOf(id)
	return slots.Held
}

func (c *Changes) overlapping(x *metadata.Change) (metadata.Change, bool) {
	for _, other := range c.meta.Records.OpenChanges() {
		if other.ID != x.ID && other.Overlaps(x) {
			return other, true
		}
	}
	return metadata.Change{}, false
}

// awaitTurn waits some time until no other change has the jobs or the objects of x.
func (c *Changes) awaitTurn(ctx context.Context, x *metadata.Change) {
	ctx, cancel := context.WithTimeout(ctx, turnPatience)
	defer cancel()
	_ = c.Poll(ctx, func() (bool, error) { _, busy := c.overlapping(x); return !busy, nil }) // checkCurrent names the other change
}

// checkCurrent refuses a request that overlaps an open change, whose job cannot be stopped for an upgrade, or whose
// objects have changed since the client planned it. It puts the objects' digests into first.Expect, so that the
// metadata checks them again when it applies the step.
func (c *Changes) checkCurrent(first *metadata.PutChange, p *ChangePlan) error {
	other, busy := c.overlapping(&first.Change)
	if busy {
		return web.Conflictf("another change of %s is %s: wait for it, or see node changes", other.Subject, other.Phase)
	}
	if first.Change.Kind == metadata.ChangeUpgrade {
		if err := c.checkStoppable(&first.Change); err != nil {
			return err
		}
	}
	if first.Change.Kind == metadata.ChangeResume {
		if err := c.checkNotContinued(&first.Change); err != nil {
			return err
		}
	}
	first.Expect = nil
	for _, o := range p.Objects {
		digest, err := c.storedDigest(o)
		if err != nil {
			return err
		}
		first.Expect = append(first.Expect, metadata.Setting{Key: o.Key, Value: digest})
	}
	return nil
}

// checkNotContinued refuses to resume a job while another version of it runs. Both would write the same output.
func (c *Changes) checkNotContinued(x *metadata.Change) error {
	for _, other := range c.meta.Records.OpenChanges() { // no version runs for a moment
		if other.ID != x.ID && other.Origin == x.Origin {
			return web.Conflictf("a later version of job %s is being changed: see node changes %[1]s", x.Old[0].Job)
		}
	}
	for _, j := range c.meta.Records.JobsIf(func(j *metadata.Job) bool { return j.Ended == 0 }) {
		if cmp.Or(OptionsOf(j).Origin, j.ID) == x.Origin {
			return web.Conflictf("job %s continues job %s, and has not ended: two versions would repeat their output. To go back to "+
				"an earlier state, end that job first", j.ID, x.Old[0].Job)
		}
	}
	return nil
}

// storedDigest returns the digest of an object as the metadata stores it, if it still has the text that a request was planned from.
func (c *Changes) storedDigest(o web.ChangedObject) (string, error) {
	stored := c.meta.Records.Object(o.Key)
	text, err := c.meta.unsealObject(o.Key, stored)
	switch {
	case err != nil:
		return "", err
	case metadata.Digest(text) != o.Digest:
		return "", web.Conflictf("another session has just changed the %s; try again", objectName(o.Key))
	case text == stored: // it is not encrypted
		return o.Digest, nil
	}
	return metadata.Digest(stored), nil
}

// checkStoppable refuses a job that cannot leave the state that an upgrade needs.
func (c *Changes) checkStoppable(x *metadata.Change) error {
	id, mode := x.Old[0].Job, x.Mode
	j, err := c.meta.FindLive(string(id))
	status, checkpoints := c.env.Jobs.Status(id), OptionsOf(j).Checkpointing
	switch {
	case mode == metadata.LastState && j.Ended != 0:
		return cmp.Or(c.checkNotContinued(x), c.checkLeftState(x, j))
	case err != nil:
		return err
	case mode == metadata.FromSavepoint && (c.recovery.waits(id) || status.FirstAttempt == 0 && status.Reason != ""): // it has no master
		return web.Conflictf("job %s cannot take a savepoint now: try again when it runs, or upgrade it with --last-state: %s", id,
			cmp.Or(status.Reason, j.Reason))
	case mode == metadata.LastState && checkpoints.Interval == 0 && status.State == scheduler.Running:
		return web.Conflictf("job %s takes no periodic checkpoints: upgrade it with a savepoint", id)
	}
	return nil
}

// checkLeftState refuses to upgrade the ended job j, unless it has left the newest state of all its versions, and input to read.
func (c *Changes) checkLeftState(x *metadata.Change, j metadata.Job) error {
	switch {
	case j.State == scheduler.Finished.String():
		return web.Conflictf("job %s has finished, so a new version would have no input: start that as a new job", j.ID)
	case !KeepsCheckpoints(j) && !c.hasCheckpoint(j):
		return web.Conflictf("job %s has deleted its checkpoints when it was cancelled: start the new version as a new job", j.ID)
	}
	for _, later := range c.meta.Records.JobsIf(func(other *metadata.Job) bool { return len(other.Checkpoints) > 0 }) {
		if OptionsOf(later).Origin == x.Origin && later.ID != j.ID && later.Submitted > j.Submitted {
			return web.Conflictf("job %s has continued job %s, and the new version would repeat its output: upgrade %[1]s", later.ID, j.ID)
		}
	}
	return nil
}

// hasCheckpoint reports whether the store has a checkpoint of j. A change that has failed leaves one, whatever the job's retention says.
func (c *Changes) hasCheckpoint(j metadata.Job) bool {
	ids, _ := checkpoint.Latest(c.loader.storage.Store, JobDir(j.ID)) // the upgrade is then refused
	return len(ids) > 0
}

// checkVersion builds the job record of the new version as a trial, so that an invalid version is refused before the
// old one is stopped. A resumption has no job to stop. For that kind, checkVersion puts the record into the first step,
// and the change begins in the phase finishing.
func (c *Changes) checkVersion(first *metadata.PutChange, s *Submission, p *ChangePlan) error {
	c.live.followRecorded() // a new leader may not have looked yet
	id, run := s.names()
	j, _, err := c.loader.newJob(s, id, run)
	if err != nil {
		return err
	}
	if p.Initial != nil { // the user's right to its state has just been checked
		p.Initial, first.Change.Initial = &j.Restore, j.Restore
	}
	x := &first.Change
	x.Subject, x.Version = cmp.Or(x.Subject, registry.ShownName(j)), max(OptionsOf(j).Version, 1)
	if x.Kind != metadata.ChangeResume {
		return nil
	}
	first.Add, x.Phase, x.From, x.Warnings = &j, metadata.PhaseFinishing, j.Restore, s.predecessor.notes()
	return c.sweeper.ClaimPrograms(j)
}

// checkWrites refuses a change whose objects the catalog, or one command, could not take.
func (c *Changes) checkWrites(ctx context.Context, x *metadata.Change, p *ChangePlan) (err error) {
	texts := p.texts()
	if x.Kind == metadata.ChangeTables {
		texts, err = c.Tables().PreviewTables(ctx, p, string(x.Next))
	}
	if err == nil {
		_, err = c.sealedWrites(texts)
	}
	return err
}

// MaxWrites limits the bytes of the objects that a change writes. It leaves room for a job's record in the same command.
const MaxWrites = consensus.MaxCommand - 1<<20

// sealedWrites returns new texts of objects as the metadata stores them.
func (c *Changes) sealedWrites(texts map[string]string) (writes []metadata.Setting, _ error) {
	size := 0
	for _, key := range slices.Sorted(maps.Keys(texts)) {
		sealed, err := c.meta.keys.Seal(texts[key])
		if err != nil {
			return nil, err
		}
		writes, size = append(writes, metadata.Setting{Key: key, Value: sealed}), size+len(key)+len(sealed)
	}
	if size > MaxWrites {
		return nil, fmt.Errorf("the definitions of the job's %d tables would have %d bytes, and the limit is %d: divide them among several "+
			"jobs", len(writes), size, MaxWrites)
	}
	return writes, c.meta.Records.CheckWrites(writes)
}

// admit encodes the plan into the first step, repeats the checks that a concurrent change could have invalidated, and
// records the step.
func (c *Changes) admit(term flow.Term, first *metadata.PutChange, p *ChangePlan) error {
	text, err := json.Marshal(p)
	if err == nil && first.Add == nil {
		first.Change.Plan, err = c.meta.sealed(string(text))
	}
	if err != nil {
		return err
	}
	c.admitting.Lock()
	defer c.admitting.Unlock()
	if err := c.checkCurrent(first, p); err != nil {
		return err
	}
	if first.Change.Kind == metadata.ChangeTables {
		if err := c.Tables().CheckTables(c.Ctx, p); err != nil {
			return err
		}
	}
	err = c.put(term, first)
	if err == nil && first.Change.Kind == metadata.ChangeTables {
		c.keepPlan(term, first.Change.ID, p)
	}
	return err
}

// put replicates a step.
func (c *Changes) put(term flow.Term, step *metadata.PutChange) error {
	x := &step.Change
	x.Reason = secret.Scrub(x.Reason)
	if x.Step > 1 {
		x.Plan = ""
	}
	ctx, cancel := context.WithTimeout(c.Ctx, proposeTimeout)
	defer cancel()
	err := metadata.Do(ctx, c.meta.Adds, term, step)
	switch {
	case err == nil:
		c.Log.Info("a change has advanced", "change", x.ID, "of", x.Subject, "phase", x.Phase, "reason", x.Reason)
	case errors.As(err, new(*consensus.NotLeaderError)), errors.Is(err, metadata.ErrFenced), errors.Is(err, consensus.ErrClosed):
		return ErrNotLeading
	case errors.Is(err, consensus.ErrUncertain), ctx.Err() != nil:
		return fmt.Errorf("change of %s: %w: %w", x.Subject, ErrUncertain, err)
	}
	return err
}

// CancelChange marks the open change of a job to be rolled back, and returns its id. It does not wait for the rollback.
// reason is shown to whoever waits for the change.
func (c *Changes) CancelChange(job flow.JobID, reason string) (string, error) {
	for {
		x, open := c.meta.Records.ChangeOf(job)
		if !open {
			return "", web.Conflictf("job %s is not being changed", job)
		}
		cancelled, possible := change.Cancelled(x, reason)
		if !possible {
			return "", web.Conflictf("the change of %s can no longer be cancelled: its new version is final", x.Subject)
		}
		err := c.put(c.meta.Term(), &metadata.PutChange{Change: cancelled})
		if !errors.Is(err, metadata.ErrChanged) {
			return x.ID, err
		}
	}
}

// Reservations returns the slots that the open changes keep for their jobs, so that no other job takes them between two
// versions. It serves as actors.Env.Reserved.
func (m *Metadata) Reservations() (all []scheduler.Reservation) {
	for _, c := range m.Records.OpenChanges() {
		if c.Next != "" {
			all = append(all, scheduler.Reservation{Jobs: c.Jobs(), Slots: c.Slots})
		}
	}
	return all
}
