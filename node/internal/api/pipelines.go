package api

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/weirstream/weir/checkpoint/inspect"
	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/cdcreport"
	"github.com/weirstream/weir/internal/nearest"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/node/internal/leader"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/web"
)

const (
	// maxComparisons may run at once. Each takes up to about 100 MB.
	maxComparisons = 2
	// progressEvery is the least time between two reports of a comparison's progress.
	progressEvery = flow.Time(500)
	// A request that waits for checkpoints takes one after a twentieth of the time that it has run, within these bounds. So a short one is
	// quick, and a long one does not flood the targets with commits.
	minCheckpointWait, maxCheckpointWait = 200 * time.Millisecond, time.Minute
	// panicPause keeps a job whose status cannot be read from restarting the service at each checkpoint.
	panicPause = time.Minute
)

// pipelines answers about the jobs of pipeline files, from their checkpoints.
type pipelines struct {
	*proc.Scope
	meta     *leader.Metadata
	storage  *proc.Storage
	commands *commands

	reloading, comparing chan struct{} // semaphores

	unfinished map[flow.JobID]time.Time // the reads that have not returned; only watchPipelines uses it

	mu   sync.Mutex
	live map[flow.JobID]statusAt // of the running jobs, on the leader
}

// statusAt is the status in the checkpoint at a path.
type statusAt struct {
	path string
	*cdcreport.Status
}

func newPipelines(scope *proc.Scope, c *commands) *pipelines {
	return &pipelines{
		Scope: scope, meta: c.meta, storage: c.storage, commands: c, live: map[flow.JobID]statusAt{}, unfinished: map[flow.JobID]time.Time{},
		reloading: make(chan struct{}, 1), comparing: make(chan struct{}, maxComparisons),
	}
}

func isPipeline(j *metadata.Job) bool { return j.Name == registry.Pipeline && j.Program == "" }

// watchPipelines reads each checkpoint of each pipeline until ctx ends, so that lists of jobs and metrics never wait for the store.
func (a *pipelines) watchPipelines(ctx context.Context) {
	for {
		changed, live := a.meta.Records.Changed(), map[flow.JobID]statusAt{}
		for _, j := range a.meta.Records.JobsIf(func(j *metadata.Job) bool { return isPipeline(j) && j.Ended == 0 }) {
			if a.meta.Term() == 0 {
				break
			}
			at, err := a.watchedStatus(j)
			if err != nil { // a newer checkpoint may have replaced it
				a.Log.Debug("the status of a pipeline cannot be read", "job", j.ID, "error", err)
				at = a.known(j.ID)
			}
			live[j.ID] = at
		}
		a.mu.Lock()
		before := a.live
		a.live = live
		a.mu.Unlock()
		for _, id := range slices.Sorted(maps.Keys(before)) {
			a.warnOfLeftovers(id)
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

// watchedStatus is statusOf, but skips a job for panicPause after its read has panicked. So the restarted service reaches the other jobs.
func (a *pipelines) watchedStatus(j metadata.Job) (statusAt, error) {
	maps.DeleteFunc(a.unfinished, func(_ flow.JobID, began time.Time) bool { return time.Since(began) > panicPause })
	if _, panicked := a.unfinished[j.ID]; panicked {
		return statusAt{}, errors.New("the previous read has panicked")
	}
	a.unfinished[j.ID] = time.Now()
	at, err := a.statusOf(j)
	delete(a.unfinished, j.ID)
	return at, err
}

// warnOfLeftovers logs what a job leaves on its source if it was cancelled or has failed.
func (a *pipelines) warnOfLeftovers(id flow.JobID) {
	j, _ := a.meta.Records.Job(id)
	a.mu.Lock()
	_, live := a.live[id]
	a.mu.Unlock()
	if live || j.State != scheduler.Cancelled.String() && j.State != scheduler.Failed.String() {
		return
	}
	if p, err := a.fileOf(j); err == nil && p.Leftovers() != "" { // without its key there is nothing to say
		a.Log.Warn(p.Leftovers(), "job", id)
	}
}

func (a *pipelines) known(id flow.JobID) statusAt {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.live[id]
}

// stoppedTables never waits. It may be one checkpoint behind.
func (a *pipelines) stoppedTables(id flow.JobID) (all []web.PipelineTable) {
	if s := a.known(id).Status; s != nil {
		for _, t := range s.Tables {
			if t.Phase == cdcreport.Stopped {
				all = append(all, web.PipelineTable(t))
			}
		}
	}
	return all
}

// paramOf returns the present value of a job's parameter.
func (a *pipelines) paramOf(j metadata.Job, name string) (string, error) {
	if value, changed := leader.OptionsOf(j).Params[name]; changed {
		return value, nil
	}
	args, err := a.meta.ArgsOf(j)
	for _, arg := range args {
		if value, ok := strings.CutPrefix(arg, name+"="); ok {
			secret.Learn(name, value)
			return value, nil
		}
	}
	return "", err
}

func (a *pipelines) fileOf(j metadata.Job) (*registry.PipelineFile, error) {
	if !isPipeline(&j) {
		return nil, web.Invalidf("job %s is not a pipeline", j.ID)
	}
	definition, err := a.paramOf(j, registry.PipelineDefinition)
	if err != nil {
		return nil, err
	}
	return registry.ParsePipeline("the definition", definition)
}

// statusOf reads the checkpoint that a job would be restored from. Without one, the status is empty.
func (a *pipelines) statusOf(j metadata.Job) (at statusAt, err error) {
	if n := len(j.Checkpoints); n > 0 {
		at.path = j.Checkpoints[n-1].Path
	} else if at.path, err = a.storage.RestorePlace(j.Restore); err != nil || j.Restore == "" {
		return statusAt{Status: new(cdcreport.Status)}, err
	}
	if known := a.known(j.ID); known.path == at.path {
		return known, nil
	}
	p, err := a.fileOf(j)
	if err != nil {
		return at, err
	}
	c, err := inspect.OpenIn(a.storage.Store, at.path, at.path)
	if err == nil {
		at.Status, err = p.Status(c)
	}
	if err != nil {
		return at, err
	}
	at.Stalled = secret.Scrub(at.Stalled)
	for i := range at.Tables {
		at.Tables[i].Reason = secret.Scrub(at.Tables[i].Reason)
	}
	return at, nil
}

// newestStatus is statusOf for a job whose checkpoint may be replaced while it is read.
func (a *pipelines) newestStatus(ctx context.Context, id flow.JobID) (metadata.Job, statusAt, error) {
	for tried := ""; ; {
		j, err := a.meta.Find(string(id))
		if err != nil {
			return j, statusAt{}, err
		}
		at, err := a.statusOf(j)
		if err == nil || at.path == tried || ctx.Err() != nil {
			return j, at, err
		}
		tried = at.path
	}
}

// find returns a job with its file.
func (a *pipelines) find(id string) (metadata.Job, *registry.PipelineFile, error) {
	j, err := a.meta.Find(id)
	if err != nil {
		return j, nil, err
	}
	p, err := a.fileOf(j)
	return j, p, err
}

// Pipeline implements web.Pipelines. The checkpoints of a job that has ended may be gone, and it then has no tables.
func (a *pipelines) Pipeline(ctx context.Context, id string) (web.Pipeline, error) {
	j, p, err := a.find(id)
	if err != nil {
		return web.Pipeline{}, err
	}
	out := web.Pipeline{Leftovers: secret.Scrub(p.Leftovers())}
	j, at, err := a.newestStatus(ctx, j.ID)
	if err != nil && j.Ended != 0 {
		return out, nil
	} else if err != nil {
		return out, web.Conflictf("the last checkpoint of job %s cannot be read: %v", id, err)
	}
	out.Checkpoint, out.Completed, out.Stalled, out.Warnings = at.Checkpoint, flow.Time(at.Completed), at.Stalled, at.Warnings
	for _, t := range at.Tables {
		out.Tables = append(out.Tables, web.PipelineTable(t))
	}
	return out, nil
}

// statuses returns a function that waits for a checkpoint of a job that it has not returned yet, and returns its status.
func (a *pipelines) statuses(id flow.JobID) func(context.Context) (*cdcreport.Status, error) {
	began, last := a.Clock.Now(), ""
	return func(ctx context.Context) (status *cdcreport.Status, err error) {
		due := func() flow.Time {
			now := a.Clock.Now()
			return now.Add(flow.Duration(min(max(time.Duration(now-began)*time.Millisecond/20, minCheckpointWait), maxCheckpointWait)))
		}
		at := due()
		err = a.Poll(ctx, func() (bool, error) {
			j, err := a.meta.Find(string(id))
			switch n := len(j.Checkpoints); {
			case err != nil:
				return true, err
			case j.State == scheduler.Finished.String():
				status = &cdcreport.Status{Finished: true}
				return true, nil
			case j.Ended != 0:
				return true, web.Conflictf("job %s has ended: it is %s", id, j.State)
			case a.meta.Term() == 0:
				return true, web.Unavailablef("this node does not lead any more: ask again")
			case n > 0 && j.Checkpoints[n-1].Path != last:
				j, newest, err := a.newestStatus(ctx, id)
				if err != nil && j.Ended != 0 { // the next call says how
					return false, nil
				}
				status, last = newest.Status, newest.path
				return true, err
			case a.Clock.Now() >= at:
				_, _ = a.commands.Checkpoint(ctx, string(id)) // a job that is restarting refuses, and is asked again
				at = due()
			}
			return false, nil
		})
		return status, err
	}
}

// ReloadTable implements web.Pipelines. The request becomes a parameter of the job, which restarts from a new checkpoint to get it.
func (a *pipelines) ReloadTable(ctx context.Context, job, table, id string) error {
	j, _, err := a.find(job)
	if err != nil {
		return err
	}
	select {
	case a.reloading <- struct{}{}:
	case <-ctx.Done():
		return ctx.Err()
	}
	err = a.requestReload(ctx, j.ID, cdcreport.Reload{ID: id, Table: table})
	<-a.reloading
	for next := a.statuses(j.ID); err == nil; {
		var s *cdcreport.Status
		if s, err = next(ctx); err != nil {
			break
		}
		if s.Finished {
			return web.Conflictf("job %s has finished", j.ID)
		}
		if !slices.Contains(s.Reloads, id) {
			continue
		}
		for _, t := range s.Tables {
			if t.Name == table && t.Phase == cdcreport.Stopped { // viewers may read this error, and the reason may quote a row
				return web.Conflictf("%s has stopped again; the pipeline's status says why", table)
			}
		}
		return nil
	}
	return err
}

func (a *pipelines) requestReload(ctx context.Context, id flow.JobID, r cdcreport.Reload) error {
	j, at, err := a.newestStatus(ctx, id)
	if err != nil || slices.Contains(at.Reloads, r.ID) {
		return err
	}
	var names []string
	for _, t := range at.Tables {
		names = append(names, t.Name)
	}
	if !slices.Contains(names, r.Table) {
		return web.NotFoundf("the last checkpoint of job %s has no table %.200s%s", id, r.Table, nearest.Hint(r.Table, names, ""))
	}
	p, err := a.fileOf(j)
	if err != nil {
		return err
	}
	if err := p.Reload(r.ID, r.Table); err != nil { // the job would not start with it
		return web.Invalidf("%v", err)
	}
	text, err := a.paramOf(j, registry.PipelineReloads)
	var open []cdcreport.Reload
	if err = errors.Join(err, json.Unmarshal([]byte(cmp.Or(text, "[]")), &open)); err != nil {
		return err
	}
	open = slices.DeleteFunc(open, func(old cdcreport.Reload) bool { return old.ID == r.ID || slices.Contains(at.Reloads, old.ID) })
	encoded, err := json.Marshal(append(open, r))
	if err != nil {
		return err
	}
	a.Log.Info("a table is to be copied again", "job", id, "table", r.Table)
	return a.commands.dispatcher.ChangeParam(ctx, id, registry.PipelineReloads, string(encoded))
}

// CompareTables implements web.Pipelines.
func (a *pipelines) CompareTables(
	ctx context.Context, job string, tables []string, progress func(web.ComparisonProgress),
) (all []web.TableComparison, err error) {
	j, p, err := a.find(job)
	if err != nil {
		return nil, err
	}
	if j.Ended != 0 && j.State != scheduler.Finished.String() {
		return nil, web.Conflictf("job %s has ended: it is %s, and its targets are no longer kept current", j.ID, j.State)
	}
	select {
	case a.comparing <- struct{}{}:
		defer func() { <-a.comparing }()
	default:
		return nil, web.Conflictf("%d pipelines are being verified, which is the limit: try again later", maxComparisons)
	}
	reported := flow.MinTime
	found, err := p.Verify(ctx, tables, a.statuses(j.ID), func(at cdcreport.Progress) {
		if now := a.Clock.Now(); now >= reported.Add(progressEvery) {
			at.Step, reported = secret.Scrub(at.Step), now
			progress(web.ComparisonProgress(at))
		}
	})
	if err != nil {
		return nil, web.Conflictf("%v", err)
	}
	for _, c := range found {
		w := web.TableComparison{
			Target: c.Target, Sources: c.Sources, SourceRows: c.SourceRows, TargetRows: c.TargetRows, Differing: c.Differing,
			Changing: c.Changing, Partial: c.Partial, Uncompared: c.Uncompared, Problem: secret.Scrub(c.Problem),
		}
		for _, d := range c.Differences {
			w.Differences = append(w.Differences, web.RowDifference(d))
		}
		all = append(all, w)
	}
	return all, nil
}

// ignoredKeys returns the warnings about the file of a pipeline, without their lines, which are not those of the user's file.
func (a *pipelines) ignoredKeys(j metadata.Job) (warnings []string) {
	if p, err := a.fileOf(j); err == nil { // other jobs have none
		for _, w := range p.Ignored() {
			_, text, _ := strings.Cut(w, ": ")
			warnings = append(warnings, text)
		}
	}
	return warnings
}

// withPipelineFile converts the definition of a pipeline to JSON, in which its secrets are masked wherever it is shown. It also applies
// the file's name and parallelism. It returns other submissions unchanged.
func withPipelineFile(s web.Submission) (web.Submission, error) {
	text := s.Params[registry.PipelineDefinition]
	if s.Program != registry.Pipeline || s.Executable != "" || text == "" || anyJobMask.MatchString(text) {
		return s, nil
	}
	p, err := registry.ParsePipeline("the definition", text)
	if err != nil {
		return s, web.Invalidf("%v", err)
	}
	s.Params = maps.Clone(s.Params)
	s.Params[registry.PipelineDefinition], s.Params["name"] = p.JSON(), cmp.Or(s.Params["name"], p.Name)
	s.Parallelism = cmp.Or(s.Parallelism, p.Parallelism)
	return s, nil
}
