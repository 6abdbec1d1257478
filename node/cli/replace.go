package cli

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/state/schema"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

// replacedJob returns the details of the job that an upgrade replaces. With --last-state, it may have ended.
func (s *session) replacedJob(name string, how upgradeFlags) (web.Job, error) {
	found, err := s.job(name, liveJob)
	if err != nil {
		ended, missing := s.job(name, anyJob)
		switch {
		case missing != nil:
			return web.Job{}, err
		case !how.lastState:
			return web.Job{}, fmt.Errorf("%w: to start the new version from its last checkpoint, add --last-state", err)
		}
		found = ended
	}
	return s.Job(s.ctx, found.ID)
}

// unchanged begins the message of an upgrade that has not touched the job.
func unchanged(old web.Job) string {
	if old.State.Terminal() {
		return fmt.Sprintf("job %s stays %s", old.ID, old.State)
	}
	return fmt.Sprintf("job %s keeps running unchanged", old.ID)
}

// replaceJob puts a program in the place of a running job, after it has checked what becomes of the state.
func (f *runFlags) replaceJob(s *session, path, name string, parallelism bool) error {
	old, err := s.replacedJob(f.replace, f.upgrading)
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
	change, err := compareGraphs(s, old.ID, was, next)
	if err != nil {
		return err
	}
	if err := change.refusal(f.allowNonRestored); err != nil {
		return fmt.Errorf("%s: %w", unchanged(old), err)
	}
	preview, err := s.previewLastCheckpoint(old.ID, next, f.upgrading.timeout)
	if err == nil && !f.allowNonRestored {
		err = preview.RefuseDrops()
	}
	if err != nil {
		return fmt.Errorf("%s: %w", unchanged(old), err)
	}
	// The savepoint decides: it may have state that the last checkpoint did not have.
	r := web.ChangeRequest{Next: &next, Rescales: parallelism, RefusesDrops: !f.allowNonRestored}
	return s.upgrade(old, r, f.upgrading, func(savepoint string) {
		next.FromSavepoint = savepoint
		g, _ := s.Graph(s.ctx, next) // without a preview, the report says that the types could not be compared
		s.say("%s", change.report(g.Restore))
	})
}

// previewLastCheckpoint asks what next would do to the state in the last checkpoint of a job. The graph alone does not have the
// states of process functions. A job without a checkpoint is asked for one; the preview is nil if it has none within limit.
func (s *session) previewLastCheckpoint(id string, next web.Submission, limit time.Duration) (*web.RestorePreview, error) {
	c, err := s.Checkpoints(s.ctx, id)
	if err == nil && c.Completed == nil {
		ctx, cancel := context.WithTimeout(s.ctx, limit)
		defer cancel()
		if s.Checkpoint(ctx, id) == nil {
			c, err = s.Checkpoints(s.ctx, id)
		}
	}
	if err != nil || c.Completed == nil {
		return nil, err
	}
	next.FromSavepoint = c.Completed.Location
	g, err := s.Graph(s.ctx, next)
	return g.Restore, err
}

// warnOfDrops prints the state that a job loses when it starts from a savepoint. A failure is left to the submission to report.
func (s *session) warnOfDrops(sub web.Submission) {
	if sub.FromSavepoint == "" {
		return
	}
	if g, err := s.Graph(s.ctx, sub); err == nil { // the submission reports the error
		for _, line := range g.Restore.Drops() {
			s.say("warning: state lost: %s", line)
		}
	}
}

// submittedAs is how a job was submitted.
func submittedAs(j web.Job) web.Submission {
	return web.Submission{
		Program: cmp.Or(j.Config.Program, j.Name), Executable: j.Config.Executable, Params: j.Config.Params, Parallelism: j.Parallelism, Settings: j.Config.Settings,
	}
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
	next.Settings = keptSettings(was.Settings, next.Settings)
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

// keptSettings returns the settings of a job's next version: the old ones, unless a new value is given.
func keptSettings(old, given map[string]string) map[string]string {
	all := map[string]string{}
	maps.Copy(all, old)
	maps.Copy(all, given)
	return all
}

// compareGraphs compares the operators of two versions of a job.
func compareGraphs(s *session, id string, was, next web.Submission) (stateChange, error) {
	before, err := s.Graph(s.ctx, was)
	if err != nil {
		return stateChange{}, fmt.Errorf("job %s: cannot get the job graph from its current program: %w", id, err)
	}
	after, err := s.Graph(s.ctx, next)
	if err != nil {
		return stateChange{}, err
	}
	return compareState(before.Description, after.Description), nil
}

// refusal is the reason why the new version cannot take over, or nil.
func (c stateChange) refusal(allowNonRestored bool) error {
	switch {
	case len(c.refused) > 0:
		return fmt.Errorf("the new version cannot read the state of %s", strings.Join(c.refused, "\nnor that of "))
	case len(c.lost) > 0 && !allowNonRestored:
		return fmt.Errorf("the new version has no operator for the state of %s: give the operators their old UIDs, or drop the state "+
			"with --allow-non-restored-state", none(c.lost))
	}
	return nil
}

// report says what becomes of the state. An operator counts as kept only if preview shows that it loses nothing.
func (c stateChange) report(preview *web.RestorePreview) string {
	var lines []string
	if len(c.added) > 0 {
		lines = append(lines, "new operators, which start without state: "+none(c.added))
	}
	if len(c.lost) > 0 {
		lines = append(lines, "state lost: "+none(c.lost))
	}
	if preview == nil {
		for _, line := range c.changed {
			lines = append(lines, "changed: "+line)
		}
		return strings.Join(append(lines, "warning: the state of "+none(c.kept)+" is restored, but its types could not be compared: "+
			"the program or the cluster may be of an earlier release"), "\n")
	}
	notKept := slices.Clone(preview.Unchecked)
	for _, changed := range preview.Changed {
		if len(changed.Dropped) == 0 {
			lines = append(lines, "changed: "+changed.String())
			continue
		}
		lines, notKept = append(lines, "state lost: "+changed.String()), append(notKept, changed.Operator)
	}
	for _, line := range c.changed {
		if !slices.ContainsFunc(preview.Changed, func(s web.ChangedState) bool { return isOperator(line, s.Operator) }) {
			lines = append(lines, "changed: "+line)
		}
	}
	if len(preview.Unchecked) > 0 {
		lines = append(lines, "warning: the state types of "+none(preview.Unchecked)+" could not be compared: Open failed or took too long")
	}
	kept := slices.DeleteFunc(slices.Clone(c.kept), func(what string) bool {
		return slices.ContainsFunc(notKept, func(uid string) bool { return isOperator(what, uid) })
	})
	return strings.Join(append([]string{"state kept: " + none(kept)}, lines...), "\n")
}

// isOperator reports whether an entry of a stateChange is about the operator with this UID.
func isOperator(entry, uid string) bool { return strings.HasPrefix(entry, uid+" (") }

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
