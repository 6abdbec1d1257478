package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/state/schema"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

// replaceTime is how long a new version has by default until its first checkpoint is complete.
const replaceTime = time.Minute

// replaceJob puts a program in the place of a running job: it looks at what becomes of the state, stops the job with a savepoint, starts the
// new version from there, and goes back to the old one if that does not reach its first checkpoint in time.
func (f *runFlags) replaceJob(s *session, path, name string, parallelism bool) error {
	running, err := s.job(f.replace, liveJob)
	if err != nil {
		return err
	}
	old, err := s.Job(s.ctx, running.ID)
	if err != nil {
		return err
	}
	e, err := s.UploadAll(s.ctx, path, f.also, false)
	if err != nil {
		return err
	}
	was := submittedAs(old)
	next, err := f.successor(was, e, name, parallelism)
	if err != nil {
		return err
	}
	if err := f.compare(s, old.ID, was, next); err != nil {
		return err
	}
	if err := s.fitsLastCheckpoint(old.ID, next); err != nil {
		return fmt.Errorf("job %s goes on as it was: %w", old.ID, err)
	}
	return s.handOver(old, was, next, f.replaceTime)
}

// fitsLastCheckpoint asks whether next can read the last checkpoint of a job, if it has one. The graph alone does not have the states of process functions.
func (s *session) fitsLastCheckpoint(id string, next web.Submission) error {
	c, err := s.Checkpoints(s.ctx, id)
	if err != nil || c.Completed == nil {
		return err
	}
	next.FromSavepoint = c.Completed.Location
	_, err = s.Graph(s.ctx, next)
	return err
}

// submittedAs is how a job was submitted.
func submittedAs(j web.Job) web.Submission {
	return web.Submission{
		Program: cmp.Or(j.Config.Program, j.Name), Executable: j.Config.Executable, Params: j.Config.Params, Parallelism: j.Parallelism, Settings: j.Config.Settings,
	}
}

// handOver stops a job with a savepoint and has its new version go on from there. If that does not reach its first checkpoint in time, the
// old one goes on.
func (s *session) handOver(old web.Job, was, next web.Submission, limit time.Duration) error {
	at, err := s.Stop(s.ctx, old.ID, web.Stop{})
	if err != nil {
		return fmt.Errorf("job %s goes on as it was: %w", old.ID, err)
	}
	s.say("job %s has stopped; savepoint %s", old.ID, at)
	was.FromSavepoint, next.FromSavepoint = at, at
	// From here on something has to run again, whoever presses Ctrl-C.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(s.ctx), 2*limit+replaceTime)
	defer cancel()
	id, err := s.Submit(ctx, next)
	if err == nil {
		if err = s.firstCheckpoint(ctx, id, limit); err == nil {
			return s.print(web.Submitted{ID: id, FlinkID: web.FlinkJobID(id)}, func() string { return "job " + id + " runs in its place\n" })
		}
		if gone := s.Cancel(ctx, id); gone != nil {
			return fmt.Errorf("the new version, %s, does not work (%w), and cannot be cancelled: %w; the old one goes on with: %s", id, err, gone, s.goOn(old, at))
		}
		if _, gone := s.Await(ctx, id, nil); gone != nil {
			err = errors.Join(err, gone)
		}
	}
	back, failed := s.Submit(ctx, was)
	if failed != nil {
		return fmt.Errorf("the new version does not work (%w), and the old one does not start: %w; it goes on with: %s", err, failed, s.goOn(old, at))
	}
	return fmt.Errorf("the new version does not work, and the old one runs again, as %s: %w", back, err)
}

// say tells people how it goes on.
func (s *session) say(format string, a ...any) {
	fmt.Fprintln(s.errOut, hinted(fmt.Sprintf(format, a...)))
}

// successor is the submission of the new version: what is not given is as it was, as far as the new version has it.
func (f *runFlags) successor(was web.Submission, e web.Executable, name string, parallelism bool) (web.Submission, error) {
	next, _, err := f.submission(nil, name, parallelism)
	if err != nil {
		return next, err
	}
	next.Executable, next.Key = e.Digest, client.NewKey()
	if next.Parallelism == 0 {
		next.Parallelism = was.Parallelism
	}
	for _, j := range e.Jobs {
		if name == "" && j.Name == was.Program {
			next.Program = j.Name
		}
		if j.Name != next.Program && len(e.Jobs) > 1 {
			continue
		}
		for _, p := range j.Params {
			if old, had := was.Params[p.Name]; had {
				if _, given := next.Params[p.Name]; !given {
					next.Params[p.Name] = old
				}
			}
		}
	}
	return next, nil
}

// compare says what becomes of the state, and refuses to lose some unless that is allowed.
func (f *runFlags) compare(s *session, id string, was, next web.Submission) error {
	before, err := s.Graph(s.ctx, was)
	if err != nil {
		return fmt.Errorf("job %s: its own program does not say what it has: %w", id, err)
	}
	after, err := s.Graph(s.ctx, next)
	if err != nil {
		return err
	}
	c := compareState(before.Description, after.Description)
	s.say("state kept: %s", none(c.kept))
	if len(c.added) > 0 {
		s.say("new steps, which begin without state: %s", none(c.added))
	}
	for _, line := range c.changed {
		s.say("changed: %s", line)
	}
	if len(c.refused) > 0 {
		return fmt.Errorf("job %s goes on as it was: the new version cannot read the state of %s", id, strings.Join(c.refused, "\nnor that of "))
	}
	if len(c.lost) == 0 {
		return nil
	}
	if !f.allowNonRestored {
		return fmt.Errorf("job %s goes on as it was: the new version has no place for the state of %s: give its steps their old UIDs, or drop the state with --allow-non-restored-state", id, none(c.lost))
	}
	s.say("state lost: %s", none(c.lost))
	return nil
}

func none(names []string) string {
	if len(names) == 0 {
		return "none"
	}
	return strings.Join(names, ", ")
}

// stateChange is what becomes of the steps of a job in another version of it. Steps are found by their UIDs.
type stateChange struct{ kept, lost, added, changed, refused []string }

// stateless are the kinds of steps that never keep state.
var stateless = []string{"map", "filter", "flatmap"}

func compareState(before, after *jobgraph.Description) (c stateChange) {
	now := map[string]jobgraph.NodeDescription{}
	for _, n := range after.Nodes {
		now[n.UID] = n
	}
	had := map[string]bool{}
	for _, n := range before.Nodes {
		had[n.UID] = true
		m, stays := now[n.UID]
		what := fmt.Sprintf("%s (%s)", n.UID, n.Name)
		switch {
		case slices.Contains(stateless, n.Kind):
		case !stays:
			c.lost = append(c.lost, what)
		case m.State != n.State:
			c.compareTypes(what, n.State, m.State)
		default:
			c.kept = append(c.kept, what)
		}
	}
	for _, n := range after.Nodes {
		if !had[n.UID] && !slices.Contains(stateless, n.Kind) {
			c.added = append(c.added, fmt.Sprintf("%s (%s)", n.UID, n.Name))
		}
	}
	return c
}

// compareTypes enters a step whose state is described otherwise than before.
func (c *stateChange) compareTypes(step, before, after string) {
	switch changes, known, err := schema.CompareSteps(before, after); {
	case err != nil:
		c.refused = append(c.refused, fmt.Sprintf("%s: %v", step, err))
	case !known:
		c.changed = append(c.changed, fmt.Sprintf("%s: %s, now %s", step, stateOr(before), stateOr(after)))
	default:
		c.kept = append(c.kept, step)
		for _, change := range changes {
			c.changed = append(c.changed, step+": "+change)
		}
	}
}

func stateOr(state string) string {
	if state == "" {
		return "no state"
	}
	return state
}

// firstCheckpoint waits until a job has completed a checkpoint, or all its work.
func (s *session) firstCheckpoint(ctx context.Context, id string, limit time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	tick := time.NewTicker(newsEvery)
	defer tick.Stop()
	var last string
	for {
		j, err := s.Job(ctx, id)
		switch {
		case err != nil:
			last = err.Error()
		case j.State == "FINISHED":
			return nil
		case j.State.Terminal():
			return fmt.Errorf("job %s is %s: %s", id, j.State, j.Reason)
		default:
			last = fmt.Sprintf("it is %s %s", j.State, j.Reason)
			if c, err := s.Checkpoints(ctx, id); err == nil && c.Counts.Completed > 0 {
				return nil
			}
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return fmt.Errorf("job %s has no checkpoint after %v (--replace-timeout): %s", id, limit, strings.TrimSpace(last))
		}
	}
}
