package web

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/weirstream/weir/security"
)

// This file hides errors and other free text in responses, because such text may quote a row of a private table. An ErrorFilter has a
// method for each type of response with such text. Most handlers need not call these methods, because request.cluster gives them a Cluster
// whose results are already filtered.

// ErrorFilter hides such text from one user, for one request. A nil filter hides nothing. If a right cannot be checked, it counts as
// denied. The methods change no memory that their arguments share with others. It is not safe for concurrent use.
type ErrorFilter struct {
	user   security.User
	rights *security.Authorizer
	jobs   func() ([]Job, error)
	shown  map[string]bool // by the ids of jobs
}

// ErrorFilter returns the filter for a user. The filter is nil for an admin, and while no rule limits reads. The zero User sees no errors.
func (s *Server) ErrorFilter(ctx context.Context, u security.User) *ErrorFilter {
	guard := s.cfg.Guard
	if guard == nil || !guard.LimitsReads() || u.Name != "" && guard.Authorize(u, administer, nil) == nil {
		return nil
	}
	jobs := sync.OnceValues(func() ([]Job, error) { return s.leadersJobs(ctx) })
	return &ErrorFilter{user: u, rights: guard.For(u), jobs: jobs, shown: map[string]bool{}}
}

func (r *request) errorFilter() *ErrorFilter {
	u, known := security.UserOf(r.Context())
	if !known {
		return nil
	}
	return r.server.ErrorFilter(r.Context(), u)
}

func (s *Server) leadersJobs(ctx context.Context) ([]Job, error) {
	var list JobList
	err := s.OnLeader(ctx, func(leader string) (err error) {
		if leader != "" {
			return s.ask(ctx, Member{HTTP: leader}, "/weir/v1/jobs", &list)
		}
		list.Jobs, err = s.cfg.Cluster.Jobs(ctx)
		return err
	})
	return list.Jobs, err
}

// hidesJob is also true for "", because a text that names no job may be about any.
func (f *ErrorFilter) hidesJob(id string) bool {
	if f == nil {
		return false
	}
	if _, known := f.shown[id]; !known && id != "" {
		f.shown[id] = f.rights.SeesRecordsOf(id, func() (string, error) {
			all, err := f.jobs()
			if i := slices.IndexFunc(all, func(j Job) bool { return j.ID == id }); i >= 0 {
				return all[i].Owner, nil
			}
			return "", err
		})
	}
	return !f.shown[id]
}

func (f *ErrorFilter) hidesTable(name string) bool {
	return f != nil && (f.user.Name == "" || !f.rights.SeesErrorsOf(name))
}

func hideText(texts ...*string) {
	for _, text := range texts {
		if *text != "" {
			*text = hiddenReason
		}
	}
}

// edited returns a changed copy of v, or nil for nil.
func edited[T any](v *T, edit func(*T)) *T {
	if v != nil {
		v = new(*v)
		edit(v)
	}
	return v
}

// allEdited returns a changed copy of a list.
func allEdited[T any](all []T, edit func(*T)) []T {
	all = slices.Clone(all)
	for i := range all {
		edit(&all[i])
	}
	return all
}

// Job hides the errors of a job.
func (f *ErrorFilter) Job(j *Job) {
	if f == nil || f.rights.SeesRecordsOf(j.ID, func() (string, error) { return j.Owner, nil }) {
		return
	}
	hideText(&j.Reason)
	j.Failures = allEdited(j.Failures, func(e *Failure) { e.Cause, e.Stack = hiddenReason, "" })
	j.Fallback = edited(j.Fallback, func(b *Fallback) { hideText(&b.Cause) })
	j.Delivery = edited(j.Delivery, func(d *Delivery) { hideText(&d.SinkError) })
}

// Table hides why a table is stale, if that is an error.
func (f *ErrorFilter) Table(at *TableCheckpoint) {
	if at.ErrorOf != "" && f.hidesTable(at.ErrorOf) {
		at.Stale = Unqualified(at.ErrorOf) + " has an error: " + hiddenReason
	}
	at.Next = edited(at.Next, f.Table)
}

// failureOption matches the line in which the definition of a materialized table records its error.
var failureOption = regexp.MustCompile(`\n  'failure' = '(?:[^']|'')*'`)

// Definition returns the text of an object of the catalog as the user gets it.
func (f *ErrorFilter) Definition(key, text string) string {
	if f == nil || !isMaterialized(text) || !failureOption.MatchString(text) || !f.hidesTable(ChangedObject{Key: key}.Name()) {
		return text
	}
	return failureOption.ReplaceAllLiteralString(text, "\n  'failure' = '"+hiddenReason+"'")
}

func (f *ErrorFilter) checkpoints(job string, c *Checkpoints) {
	if f.hidesJob(job) {
		hide := func(c *Checkpoint) { hideText(&c.Cause) }
		c.Failed, c.Savepoint, c.History = edited(c.Failed, hide), edited(c.Savepoint, hide), allEdited(c.History, hide)
	}
}

func (f *ErrorFilter) change(c *Change) {
	if f == nil || c.User == f.user.Name || !f.hidesJob(cmp.Or(c.Job, c.Old)) {
		return
	}
	cancelled := strings.HasPrefix(c.Reason, ChangeCancelled)
	hideText(&c.Reason, &c.WaitsFor)
	if cancelled { // the diagnosis depends on it
		c.Reason = ChangeCancelled
	}
	c.Warnings = allEdited(c.Warnings, func(text *string) { hideText(text) })
}

func (f *ErrorFilter) facts(all *Facts) {
	if f == nil {
		return
	}
	all.Changes = allEdited(all.Changes, f.change)
	for _, j := range all.Jobs {
		f.Job(j.Job)
		f.checkpoints(j.ID, &j.Checks)
		if f.hidesJob(j.ID) {
			hideText(&j.SourceError)
			j.SourceWaits = allEdited(j.SourceWaits, func(text *string) { hideText(text) })
		}
	}
	for i := range all.Tables {
		t := &all.Tables[i]
		if slices.ContainsFunc(t.QuotedTables, f.hidesTable) || slices.ContainsFunc(t.QuotedJobs, f.hidesJob) {
			hideText(&t.Reason)
		}
	}
}

const hiddenLines = "lines are hidden here because they may quote rows: those of a job need the permission state or trace, " +
	"and others the role admin"

// log replaces each run of hidden lines by one notice.
func (f *ErrorFilter) log(all []LogLine) (shown []LogLine) {
	for i, l := range all {
		if !f.hidesJob(l.Job) {
			shown = append(shown, l)
		} else if i == 0 || !f.hidesJob(all[i-1].Job) {
			shown = append(shown, LogLine{Time: l.Time, Level: "WARN", Text: hiddenLines})
		}
	}
	return shown
}

// askAllLogs gets the lines of the other members. Each hides lines before it searches them, or a match would reveal their text.
func (r *request) askAllLogs(path string) ([]part[LogList], error) {
	return sendToAll[LogList](r.Context(), r.server, peerRequest{method: get, path: path, forUser: r.errorFilter() != nil})
}

// filteredCluster is the Cluster that handlers get for a user with an ErrorFilter, so that no route can forget the filter.
type filteredCluster struct {
	Cluster
	filter *ErrorFilter
}

func (r *request) cluster() Cluster {
	if f := r.errorFilter(); f != nil {
		return filteredCluster{r.server.cfg.Cluster, f}
	}
	return r.server.cfg.Cluster
}

func (c filteredCluster) Jobs(ctx context.Context) ([]Job, error) {
	all, err := c.Cluster.Jobs(ctx)
	return allEdited(all, c.filter.Job), err
}

func (c filteredCluster) Job(ctx context.Context, id string) (Job, error) {
	j, err := c.Cluster.Job(ctx, id)
	if err == nil {
		c.filter.Job(&j)
	}
	return j, err
}

func (c filteredCluster) Checkpoints(ctx context.Context, id string) (Checkpoints, error) {
	all, err := c.Cluster.Checkpoints(ctx, id)
	c.filter.checkpoints(id, &all)
	return all, err
}

func (c filteredCluster) Follow(ctx context.Context, id string, after int64, emit func(Event) error) error {
	hides := c.filter.hidesJob(id)
	return c.Cluster.Follow(ctx, id, after, func(e Event) error {
		if hides {
			e.Text = e.Kind + ": " + hiddenReason
		}
		return emit(e)
	})
}

func (c filteredCluster) Actor(ctx context.Context, pid string) (ActorDetail, error) {
	a, err := c.Cluster.Actor(ctx, pid)
	ownQuery := a.Query != nil && a.Query.User == c.filter.user.Name
	if !ownQuery && c.filter.hidesJob(a.Job) {
		a.Events = allEdited(a.Events, func(e *ActorEvent) { hideText(&e.Text) })
		a.History = allEdited(a.History, func(e *ActorRestart) { hideText(&e.Cause) })
	}
	return a, err
}

func (c filteredCluster) JobLog(ctx context.Context, id string, limit int) ([]LogLine, error) {
	all, err := c.Cluster.JobLog(ctx, id, limit)
	return c.filter.log(all), err
}

func (c filteredCluster) NodeLog(ctx context.Context, limit int) ([]LogLine, error) {
	all, err := c.Cluster.NodeLog(ctx, limit)
	return c.filter.log(all), err
}
