package sqlapi

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/node/sqlengine"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/web"
)

// This file describes materialized tables for web.Judge. Their states are those of SHOW MATERIALIZED TABLES.
//
// A table's state comes from the checkpoint store, which may be slow or down just when a user asks about health. So a background goroutine
// reads the states, in a pass that is called a survey. A request starts a survey if one is due, waits briefly for it, and answers with the
// last known states.

const (
	// surveyPatience is how long a request waits for the checkpoint store. It then gets the previous states.
	surveyPatience = time.Second
	// surveyRest is the pause after a survey, as a multiple of its duration, up to maxSurveyRest. It bounds the cost of many tables.
	surveyRest, maxSurveyRest = 20, 15 * time.Second
	// unreadableAfter is for how long the reads of a table fail before that is reported. One fails if its checkpoint is being replaced.
	unreadableAfter = 5 * time.Second
)

// tableSurvey has the last known state of each table. One goroutine at a time reads the next ones.
type tableSurvey struct {
	mu         sync.Mutex
	entries    map[string]keptEntry     // by key, also of scheduled tables
	statuses   map[string]surveyedTable // by key; replaced as a whole
	running    chan struct{}            // closed when the survey ends; nil if there is none
	began, due time.Time

	refreshErrors sync.Map // by key, the refreshError of the last scheduled refresh
}

// surveyedTable is the last known status of one table. failingSince is when its reads began to fail. failure is their error, and is set
// only once they have failed for unreadableAfter.
type surveyedTable struct {
	at *web.TableCheckpoint // the source of the status; nil for none
	session.TableStatus
	failure      string
	failingSince time.Time
}

// refreshError is the failure of a scheduled refresh. refreshed is the table's Materialized.Refreshed at that time, so the error no longer
// applies once a later refresh has succeeded.
type refreshError struct {
	refreshed time.Time
	text      string
}

// tableFacts describes all materialized tables, for api.SQL.TableFacts. It waits at most surveyPatience for the checkpoint store.
func (a *Cluster) tableFacts(ctx context.Context) (all []web.TableFacts) {
	objects, _ := a.Objects(ctx) // every SQL statement reports that failure
	tables := a.survey.tablesOf(objects)
	all = a.queue.facts(objects)
	if len(tables) == 0 {
		return all
	}
	if done, patience := a.startSurvey(tables); done != nil {
		select {
		case <-done:
		case <-time.After(patience):
		}
	}
	a.survey.mu.Lock()
	defer a.survey.mu.Unlock()
	for _, e := range tables {
		t := factsOf(e.table, a.survey.statuses[e.key])
		if last, ok := a.survey.refreshErrors.Load(e.key); ok && last.(refreshError).refreshed.Equal(e.table.Materialized.Refreshed) {
			t.RefreshError = last.(refreshError).text
		}
		a.noteFailedJob(&t, e.table)
		all = append(all, t)
	}
	slices.SortFunc(all, func(a, b web.TableFacts) int { return slices.Compare(a.Path, b.Path) })
	return all
}

// noteFailedJob takes a failure from the record of a table's job, so that it shows while the store does not answer.
func (a *Cluster) noteFailedJob(t *web.TableFacts, e *catalog.Entry) {
	stuck := a.survey.running != nil && time.Since(a.survey.began) >= surveyPatience
	if !stuck && t.State != "UNKNOWN" || t.Scheduled || !e.IsAttached() {
		return
	}
	j, _ := a.ListedJob(a.Ctx, t.Job) // one that is forgotten has no state
	if j.State == "FAILED" && j.Change == "" && !a.isRecovering(j.ID) {
		t.State, t.Reason = "FAILED", j.Reason
	}
}

// tablesOf returns the materialized tables of a catalog, by name. It parses only what has changed.
func (s *tableSurvey) tablesOf(objects map[string]string) (tables []keptEntry) {
	s.mu.Lock()
	defer s.mu.Unlock()
	entries := map[string]keptEntry{}
	for key, text := range objects {
		e := s.entries[key]
		if e.text != text {
			e = keptEntry{key, text, cmp.Or(catalog.Continuous(key, text), catalog.Scheduled(key, text))}
		}
		entries[key] = e
		if e.table != nil {
			tables = append(tables, e)
		}
	}
	for key := range s.refreshErrors.Range {
		if objects[key.(string)] == "" {
			s.refreshErrors.Delete(key)
		}
	}
	s.entries = entries
	slices.SortFunc(tables, func(a, b keptEntry) int { return cmp.Compare(a.key, b.key) })
	return tables
}

// startSurvey starts a survey if one is needed and none runs. The survey reads all tables if the pause since the last whole survey is
// over, and otherwise only those whose job has changed. done is closed when the running survey ends, and is nil if none runs. patience is
// how much longer the caller should wait for it.
func (a *Cluster) startSurvey(tables []keptEntry) (done <-chan struct{}, patience time.Duration) {
	s := &a.survey
	s.mu.Lock()
	defer s.mu.Unlock()
	before, whole := s.statuses, !time.Now().Before(s.due)
	outdated := func(e keptEntry) bool { return whole || before[e.key].Job != e.table.Materialized.Job() }
	if s.running == nil && slices.ContainsFunc(tables, outdated) {
		s.running, s.began = make(chan struct{}), time.Now()
		a.GoGuarded("reading the states of tables", func() { // ends when the store has answered
			next := map[string]surveyedTable{}
			defer s.finish(next, whole)
			for _, e := range tables {
				next[e.key] = before[e.key]
				if outdated(e) {
					next[e.key] = a.surveyTable(e.table, before[e.key])
				}
			}
		})
	}
	return s.running, surveyPatience - time.Since(s.began)
}

func (s *tableSurvey) finish(statuses map[string]surveyedTable, whole bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	close(s.running)
	s.statuses, s.running = statuses, nil
	if whole {
		s.due = time.Now().Add(min(surveyRest*time.Since(s.began), maxSurveyRest))
	}
}

// surveyTable reads the status of a table. Unlike a query, it triggers no checkpoint.
func (a *Cluster) surveyTable(e *catalog.Entry, last surveyedTable) surveyedTable {
	own, _ := a.self() // without a client, the status only lacks the reason of its job
	engine := &sqlengine.Cluster{Client: own, Job: a.ListedJob}
	var read web.TableCheckpoint
	engine.Read = func(ctx context.Context, q web.TableQuery, rows func([]byte) error) (at web.TableCheckpoint, err error) {
		err = a.tables.Read(ctx, q, func(m web.TableMessage) error { return m.Apply(&at, rows) })
		a.noteRecovery(&at)
		read = at
		return at, err
	}
	status, err := engine.TableStatus(a.Ctx, e.Name(), e.Materialized.ID)
	switch {
	case err == nil:
		return surveyedTable{TableStatus: status, at: &read}
	case last.failingSince.IsZero():
		last.failingSince = time.Now()
	case time.Since(last.failingSince) >= unreadableAfter:
		last.failure, last.Job = err.Error(), e.Materialized.Job()
	}
	return last
}

// noteRecovery marks a failed job that is about to be restarted without one of its tables. at may be nil.
func (a *Cluster) noteRecovery(at *web.TableCheckpoint) {
	if at != nil {
		at.Replacing = at.Replacing || at.State == "FAILED" && a.isRecovering(at.Job)
		a.noteRecovery(at.Next)
	}
}

func factsOf(e *catalog.Entry, s surveyedTable) web.TableFacts {
	m := e.Materialized
	t := web.TableFacts{Scheduled: m.Full, Settling: s.Replacing || m.Bounded && !m.Full && s.Running, TableHealth: web.TableHealth{
		Name: e.Name(), ShortName: e.Name(), ID: m.ID, Job: m.Job(), Freshness: m.Freshness.Milliseconds(), Size: s.Size,
	}}
	if rest, isDefault := strings.CutPrefix(t.Name, catalog.DefaultCatalog+"."); isDefault {
		t.ShortName = strings.TrimPrefix(rest, catalog.DefaultDatabase+".")
	}
	t.State, t.Reason = s.State(m), secret.Scrub(cmp.Or(m.Failure, s.Stale, s.Filling))
	if m.Failure == "" && (s.failure != "" || s.Job != t.Job) {
		t.State, t.Reason = "UNKNOWN", secret.Scrub(s.failure)
	}
	if m.Full && !m.Refreshed.IsZero() {
		t.Refreshed = flow.Time(m.Refreshed.UnixMilli())
	} else if s.Filling == "" && !s.Completed.IsZero() {
		t.Refreshed = flow.Time(s.Completed.UnixMilli())
	}
	if d := m.Dataflow; d != nil && len(d.Jobs) > 0 {
		t.SharedJob = d.Jobs[len(d.Jobs)-1]
	}
	t.Path, t.Failing = e.Path, s.Failing && s.Running && m.Failure == ""
	for at := s.at; at != nil; at = at.Next {
		if at.ErrorOf != "" {
			t.QuotedTables = append(t.QuotedTables, at.ErrorOf)
		}
		if at.StaleJob != "" {
			t.QuotedJobs = append(t.QuotedJobs, at.StaleJob)
		}
	}
	for _, in := range m.Inputs {
		t.Inputs = append(t.Inputs, in.Name())
	}
	return t
}
