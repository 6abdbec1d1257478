package web

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// This file judges materialized tables, by their own state and by the health of their jobs.

// judgeTables returns the health of f.Tables, in their order. jobs are by id.
func (f *Facts) judgeTables(jobs map[string]*Diagnosis) []TableHealth {
	all, unvisited := make([]TableHealth, len(f.Tables)), map[string]*TableFacts{}
	byName := map[string]*TableHealth{}
	for i := range f.Tables {
		t := &f.Tables[i]
		all[i] = f.judgeTable(t, jobs[t.Job])
		byName[t.Name], unvisited[t.Name] = &all[i], t
	}
	// A table lacks the input that the tables beneath it lack.
	var lagOf func(name string) int64
	lagOf = func(name string) int64 {
		h, t := byName[name], unvisited[name]
		if h == nil {
			return UnknownLag
		}
		delete(unvisited, name)
		if t != nil && h.Lag != UnknownLag && t.State != "FINISHED" {
			for _, input := range t.Inputs {
				h.Lag = max(h.Lag, lagOf(input))
			}
		}
		return h.Lag
	}
	for i := range all {
		lagOf(all[i].Name)
	}
	return all
}

// judgeTable returns the health of one table, without the lag of its inputs. job is nil if the cluster has forgotten the table's job.
func (f *Facts) judgeTable(t *TableFacts, job *Diagnosis) TableHealth {
	h, reason := t.TableHealth, errorLine(t.Reason)
	h.Status, h.Lag, h.Answer = StatusHealthy, UnknownLag, *t.finding(calm, "is up to date.", "")
	if t.Refreshed != 0 {
		h.Lag = int64(max(0, f.Now-t.Refreshed))
	}
	switch {
	case t.Failing:
		h.add(tableFailed, t.finding(failed, "has failed: "+reason, "Correct or delete such rows, and it recovers by itself."))
	case t.State == "FAILED":
		h.add(tableFailed, t.finding(failed, "has failed: "+reason, "Remove the cause, and run "+t.resumeStatement()+"."))
	case t.State == "SUSPENDED":
		h.Status, h.Answer = StatusSuspended, *t.finding(calm, "is suspended.", "To refresh it again, run "+t.resumeStatement()+".")
		if job != nil {
			f.noteSuspension(t, &h, job)
		}
	case t.State == "FINISHED":
		h.Lag = 0
	case t.RefreshError != "":
		h.add(refreshFailing, t.finding(failed, "cannot be refreshed: "+errorLine(t.RefreshError), "The leader tries again."))
	default:
		t.judgeRefreshed(&h, job)
	}
	if len(h.Causes) > 0 {
		h.Answer = h.Causes[0]
	}
	return h
}

// noteSuspension finds out whether a failed change has stopped a table, and not a user. It also names the slot that the table holds.
func (f *Facts) noteSuspension(t *TableFacts, h *TableHealth, job *Diagnosis) {
	if c := f.lastChange(&JobFacts{Job: job.Job}); c.Phase == ChangeFailed {
		h.add(tableFailed, t.finding(failed, "is stopped because a change has failed: "+errorLine(c.Reason), h.Answer.More))
	}
	for _, c := range job.Health.Causes {
		if c.is(slotRetainsLog) {
			h.Answer.Text += " Its job " + predicate(c)
		}
	}
}

// judgeRefreshed judges a table that a job or a schedule is meant to refresh.
func (t *TableFacts) judgeRefreshed(h *TableHealth, job *Diagnosis) {
	reason := errorLine(t.Reason)
	if job != nil && !t.Scheduled {
		t.inherit(h, job)
	}
	starts := ""
	switch {
	case t.State == "UNKNOWN" && reason != "":
		h.add(tableUnreadable, t.finding(failed, "cannot be read: "+reason, ""))
	case t.State == "UNKNOWN":
		starts = "has a checkpoint that the leader has not read yet."
	case t.Overdue:
		h.add(tableStale, t.finding(failed, "is queued, and has not joined its job for minutes.",
			"Other changes of that job keep coming first, or one does not end: see weir changes."))
	case t.State == "FILLING":
		h.Lag, starts = UnknownLag, "is being filled: "+reason
		if job != nil && job.inactive {
			h.add(tableStale, t.finding(failed, "is not complete, and its job reads nothing: "+reason,
				"Look for locks and old open transactions on its source."))
		}
	case t.State == "STALE" && !t.Settling:
		h.add(tableStale, t.finding(failed, "is stale: "+reason, ""))
	case t.State == "STALE" || job != nil && job.Health.Status == StatusStarting:
		starts = "is catching up: " + cmp.Or(reason, "its job is starting.")
	}
	if starts != "" && h.Status == StatusHealthy {
		h.Status, h.Answer.Text = StatusStarting, starts
	}
}

// inherit gives a table the lag of its job, and the causes that can delay its rows.
func (t *TableFacts) inherit(h *TableHealth, job *Diagnosis) {
	if !job.Job.State.Terminal() {
		h.Lag = job.Health.Lag
	}
	for _, c := range job.Health.Causes {
		if c.is(tableDetached, tableFailed, changeRolledBack, slotRetainsLog, deletesRefused, outputDuplicated) {
			continue
		}
		text := "its job " + predicate(c)
		if c.Subject != "" {
			text = c.Subject + " " + c.Text
		}
		c.Subject, c.Text, c.Table, c.Job = t.ShortName, "is "+string(causes[c.Cause].status)+": "+text, t.Name, t.Job
		h.add(causes[c.Cause], &c)
	}
}

// isWorking reports whether a vertex is occupied, as by a backfill, which reads no source.
func isWorking(j *Job) bool {
	for i := range j.Vertices {
		if l := loadOf(&j.Vertices[i]); l.records > 0 || l.most >= blockedShare {
			return true
		}
	}
	return false
}

func (t *TableFacts) finding(kind, text, more string) *Finding {
	return &Finding{Kind: kind, Job: t.Job, Table: t.Name, Subject: t.ShortName, Text: text, More: more}
}

func (t *TableFacts) resumeStatement() string {
	for i := range t.Path {
		if strings.Join(t.Path[i:], ".") == t.ShortName {
			return resumeStatement(t.Path[i:]...)
		}
	}
	return resumeStatement(t.ShortName)
}

// failedByJob lists the failed tables by the job that would otherwise refresh them.
func failedByJob(tables []TableFacts) map[string][]*TableFacts {
	all := map[string][]*TableFacts{}
	for i := range tables {
		if t := &tables[i]; t.State == "FAILED" && !t.Failing {
			job := cmp.Or(t.SharedJob, t.Job)
			all[job] = append(all[job], t)
		}
	}
	return all
}

// detachedTables reports the failed tables that a job continues without.
func (f *Facts) detachedTables(job string) *Finding {
	all := f.failedTables[job]
	if len(all) == 0 {
		return nil
	}
	var names []string
	for _, t := range all {
		names = append(names, t.ShortName)
	}
	return &Finding{Kind: failed, Table: all[0].Name, More: "Remove the cause, and run " + all[0].resumeStatement() + ".",
		Text: fmt.Sprintf("This job no longer refreshes %s: %s", strings.Join(names, ", "), errorLine(all[0].Reason))}
}

// NarrowTo turns the diagnosis of a job, which may be zero, into that of one of its tables. It keeps only the observations about
// the vertices that the table's rows pass.
func (d *Diagnosis) NarrowTo(t *TableHealth) {
	j := cmp.Or(d.Job, &Job{})
	g, passed := topologyOf(j), map[string]bool{"": true}
	for i := range j.Vertices {
		if v := &j.Vertices[i]; slices.Contains(v.Writes, t.Name) {
			for _, from := range g.upstream(v) {
				passed[from.ID] = true
			}
		}
	}
	d.Answer, d.Health, d.Tables, d.Outputs = t.Answer, t.Condition, []TableHealth{*t}, nil
	d.Faults = slices.DeleteFunc(d.Faults, func(f Finding) bool { return f.Cause != "" || !passed[f.Vertex] })
	d.DeadEnds = slices.DeleteFunc(d.DeadEnds, func(f Finding) bool { return !passed[f.Vertex] })
	d.CostlyKeys = slices.DeleteFunc(d.CostlyKeys, func(f Finding) bool { return !passed[f.Vertex] })
	d.Waits = slices.DeleteFunc(d.Waits, func(w Wait) bool { return !passed[w.Vertex] })
}
