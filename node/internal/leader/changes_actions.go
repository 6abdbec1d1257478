package leader

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/node/internal/change"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/web"
)

// This file carries out the actions that change.Decide returns. Stop, Cancel and Checkpoint are requests to a job. Each other action is a
// step: one command that writes the change's record together with any new job and catalog entries. The functions that take a pendingStep
// fill in that command. advance then records it, and only afterwards starts the job, so a new leader finds all of a step or none of it.

// askPatience is how long an action waits for a job's master before the change is looked at again.
const askPatience = 5 * time.Second

// perform carries out one action. A request to a job that times out is not an error, because the next decision repeats it if necessary.
func (r *changeRun) perform(a change.Action) (err error) {
	if a.Op >= change.Record {
		return r.advance(a)
	}
	ctx, cancel := context.WithTimeout(r.Ctx, askPatience)
	defer cancel()
	switch a.Op {
	case change.Stop:
		err = r.stop(ctx, a.Job)
	case change.Cancel:
		err = r.Cancel(ctx, string(a.Job))
	default:
		request := cluster.NewIncarnation()
		_, err = r.Ask(ctx, a.Job, request, actors.SavepointJob{Job: a.Job, Request: request})
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return nil
	}
	return err
}

// stop asks a job to stop, and waits for the answer. A request may be lost, so it is repeated until it has one.
func (r *changeRun) stop(ctx context.Context, id flow.JobID) error {
	if r.stopRequest == "" {
		r.stopRequest = cluster.NewIncarnation()
	}
	answer, answered := r.env.Jobs.Answer(id, r.stopRequest)
	if !answered && r.env.Jobs.Status(id).State < scheduler.Stopping {
		c, _ := r.meta.Records.Change(r.id)
		target, err := r.loader.storage.SavepointTarget(c.Directory)
		if err != nil {
			return err
		}
		r.root.Ask(actors.StopJob{Job: id, Savepoint: target, Request: r.stopRequest})
	}
	err := r.Poll(ctx, func() (bool, error) {
		answer, answered = r.env.Jobs.Answer(id, r.stopRequest)
		return answered || r.env.Jobs.Status(id).State.Terminal(), nil
	})
	if err != nil || answer.Err == "" {
		return err
	}
	r.stopRequest = ""
	if answer.NoMaster { // the next master may find that the job has stopped
		return web.Unavailablef("job %s: %s", id, answer.Err)
	}
	return errors.New(answer.Err)
}

// pendingStep is the command of an action, and the job that it adds.
type pendingStep struct {
	metadata.PutChange
	spec actors.JobSpec
}

// advance records the next step of the change.
func (r *changeRun) advance(a change.Action) (err error) {
	s := &pendingStep{PutChange: metadata.PutChange{Change: a.To}}
	switch a.Op {
	case change.Start:
		err = r.start(s)
	case change.Restart:
		err = r.restart(s, a.Job)
	case change.Finish:
		r.deleteCancelled(&s.Change)
		s.Change.Warnings = slices.Concat(s.Change.Warnings, r.awaitDeletions(s.Change.Unused), r.cleanUp(&s.Change))
	default:
	}
	if err == nil && a.Commits && s.Change.Kind == metadata.ChangeUpgrade {
		err = r.commitObjects(s)
	} else if err == nil && a.Commits {
		err = r.commitTables(s)
	}
	if err == nil {
		err = r.put(r.term, &s.PutChange)
	}
	switch {
	case err != nil:
		return err
	case s.Add != nil:
		return r.begin(s.spec)
	case a.Op == change.Finish:
		r.release(&s.Change)
	}
	return nil
}

// start adds the new version to a step.
func (r *changeRun) start(s *pendingStep) error {
	c := &s.Change
	p, err := r.planOf(c)
	if err == nil && c.Kind == metadata.ChangeTables && p.Next != nil && !p.FromScratch && len(c.Old) > 0 {
		c.From, err = r.resumePoint(c.Old[0].Job, p)
	}
	if err == nil && r.startsFromInitial(c, p) {
		c.From = *p.Initial
	} else if err == nil && c.Mode == metadata.LastState {
		c.From, err = r.lastState(c, c.Old[0].Job)
		if c.From == "" {
			c.Warnings = append(slices.Clone(c.Warnings), "the old version had no checkpoint, so the new one has started without state")
		}
	}
	if err == nil && c.Bounded {
		err = r.Tables().CheckWriters(r.Ctx, p)
	}
	if err == nil && p.Next != nil {
		next := p.Next.submission(c.ID, c.From, r.predecessorOf(c, p))
		next.refusesDrops, next.planned = p.RefusesDrops, p.planned
		if c.Kind == metadata.ChangeTables && c.From != "" {
			r.takeOverFiles(c, next)
		}
		err = r.add(s, next)
		s.spec.KeepsSchedule = c.Kind == metadata.ChangeTables // a table is as fresh as its last checkpoint
	}
	return err
}

// startsFromInitial reports whether the new version of an upgrade starts from ChangePlan.Initial. The old version has ended.
func (r *changeRun) startsFromInitial(c *metadata.Change, p *ChangePlan) bool {
	if p.Initial == nil {
		return false
	}
	old, _ := r.meta.Records.Job(c.Old[0].Job) // the change keeps its record
	return c.Mode == metadata.Stateless || len(old.Checkpoints) == 0
}

// commitTables adds the entries that name the new version to a step.
func (r *changeRun) commitTables(s *pendingStep) error {
	c := &s.Change
	p, err := r.planOf(c)
	if err != nil {
		return err
	}
	texts, unused, err := r.Tables().CommitTables(r.Ctx, p, string(c.Next), c.From)
	if err == nil {
		c.Unused = unused
		s.Write, err = r.sealedWrites(texts)
	}
	return err
}

// linkFrom is the size of state, in bytes, that takes longer to write again than to link.
const linkFrom = 32 << 20

// takeOverFiles links the files of a large checkpoint into the directory of the next job of some materialized tables. That job then need
// not read and write all of its state, so the tables' pause does not grow with it. A failure only costs time.
func (r *changeRun) takeOverFiles(c *metadata.Change, next *Submission) {
	if c.Old[0].Restart == "" { // nothing is paused, and RESUME is how users get all files written with a new key
		return
	}
	linked, err := checkpoint.Link(r.loader.storage.Store, c.From, JobDir(c.Next), r.term, linkFrom)
	if err != nil {
		r.Log.Info("the first checkpoint of a job will write all of its state again", "job", c.Next, "cause", err)
	} else if linked != c.From {
		next.Restore, next.linkedFrom, next.trusted = linked, c.From, true
	}
}

// restart fills in the step of a rollback: it submits the ended job id again as a new job, from its savepoint or last checkpoint. For
// materialized tables, it also points their catalog entries to that new job.
func (r *changeRun) restart(s *pendingStep, id flow.JobID) error {
	j, _ := r.meta.Records.Job(id) // the change keeps its record
	v, err := r.meta.recordedVersion(j)
	var from string
	if err == nil {
		from, err = r.lastState(&s.Change, id)
	}
	if err == nil {
		err = r.add(s, v.submission(restartKey(&s.Change, id), from, &predecessor{Job: j, options: OptionsOf(j), restarted: true}))
	}
	if err != nil || s.Change.Kind != metadata.ChangeTables {
		return err
	}
	texts, err := r.Tables().RevertTables(r.Ctx, s.Change.Claims, string(id), string(s.Add.ID))
	if err == nil {
		s.Write, err = r.sealedWrites(texts)
	}
	return err
}

// resumePoint is the checkpoint from which the next job of some tables starts.
func (r *changeRun) resumePoint(old flow.JobID, p *ChangePlan) (string, error) {
	place, err := r.lastCheckpoint(old)
	if err == nil {
		place, err = r.Tables().ResumePoint(r.Ctx, p, place)
	}
	if err != nil && !errors.As(err, new(*web.NotFound)) && !errors.As(err, new(*web.Forbidden)) {
		err = fromStore(JobDir(old), err)
	}
	return place, err
}

// lastState returns the savepoint or checkpoint with which a job of c has ended; "" if it has no state.
func (r *changeRun) lastState(c *metadata.Change, id flow.JobID) (string, error) {
	j, _ := r.meta.Records.Job(id) // the change keeps its record
	if from := stoppedAt(j); from != "" && c.Kind != metadata.ChangeTables {
		return from, nil
	}
	return r.lastCheckpoint(id)
}

func (r *changeRun) lastCheckpoint(id flow.JobID) (string, error) {
	place, _, err := r.meta.LatestCheckpoint(r.loader.storage, string(id))
	return place, err
}

// add builds the job of a submission, puts it into the step, and protects its programs from deletion. It does not start the job.
func (r *changeRun) add(s *pendingStep, next *Submission) error {
	r.live.followRecorded()                // a new leader may not have looked yet
	for name, value := range next.Params { // an error may quote them, and others can read why a change was rolled back
		secret.Learn(name, value)
	}
	id, run := next.names()
	j, spec, err := r.loader.newJob(next, id, run)
	if err != nil {
		return err
	}
	s.Add, s.spec = &j, spec
	s.Change.Warnings = append(s.Change.Warnings, next.predecessor.notes()...)
	return r.sweeper.ClaimPrograms(j)
}

// commitObjects adds the catalog definitions of an upgrade to a step. Except for an outage, an error such as a full catalog is only a
// warning, because the new version already runs.
func (r *changeRun) commitObjects(s *pendingStep) error {
	p, err := r.planOf(&s.Change)
	if err == nil {
		s.Write, err = r.sealedWrites(p.texts())
	}
	if err == nil || isOutage(err) {
		return err
	}
	s.Write, s.Change.Warnings = nil, append(s.Change.Warnings, "the new version runs, but the catalog still has old tables: "+err.Error())
	return nil
}
