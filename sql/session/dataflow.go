package session

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/tablechange"
)

// This file plans the change of a dataflow: a job with other members, which resumes from the last checkpoint of the current one.
// docs/internals/materialized-tables.md has the design.

// dataflow is one that a statement is changing.
type dataflow struct {
	catalog.Dataflow                           // as it will be
	tables           map[string]*catalog.Entry // of its members, likewise
	was              catalog.Dataflow
	stored           map[string]*catalog.Entry // all materialized tables, as they are stored

	// witness is a member whose entry names the current job, and status is its status at the leader. Both are zero if
	// there is no job. lost is why there is no status, as when the checkpoint is damaged.
	witness *catalog.Entry
	status  TableStatus
	lost    error

	subject   string                    // the table that the statement names
	queued    map[string]*catalog.Entry // the stored entries of the new members that were queued
	unplanned string                    // the member whose plan has failed
	// start says that a job runs afterwards, and scratch that it has no state. captures says that it reads a further table
	// through a slot, and revises that the subject has a new query on its old state.
	start, scratch, captures, revises bool

	renames        catalog.Renames // was, stored and subject have the old names
	renewed        []string        // the members that get a new copy of an attached table
	resumesReaders bool            // of a lost copy whose source table has other types now
}

func randomName() string { return strings.ToLower(rand.Text()[:10]) }

func newScope() string { return randomName() + "/" }

// errLocked says that a dataflow is being changed.
var errLocked = fmt.Errorf("%w: another one is changing the tables of this job; try again", ErrOutdated)

// unchanged wraps an error after which the dataflow runs as before.
type unchanged struct{ error }

func (u unchanged) Unwrap() error { return u.error }

// newDataflow returns one without members.
func newDataflow(stored map[string]*catalog.Entry) *dataflow {
	return &dataflow{Dataflow: catalog.Dataflow{ID: randomName()}, tables: map[string]*catalog.Entry{}, stored: stored, start: true}
}

// loadDataflow returns the dataflow of a table. An interrupted client of release 0.5 may have left its entries different.
func (s *Session) loadDataflow(ctx context.Context, engine Materializer, e *catalog.Entry, stored map[string]*catalog.Entry) (
	*dataflow, error) {
	d := newDataflow(stored)
	d.was = *e.Materialized.Dataflow
	memberOf := func(name string) *catalog.Entry {
		if m := stored[name]; m != nil && m.Materialized.Dataflow != nil && m.Materialized.Dataflow.ID == d.was.ID {
			return m
		}
		return nil
	}
	for _, m := range slices.Concat(d.was.Members, []catalog.Member{{Name: e.Name()}}) {
		if other := memberOf(m.Name); other != nil {
			flow := other.Materialized.Dataflow
			if time.Now().Before(flow.Locked) {
				return nil, errLocked
			} else if flow.Generation > d.was.Generation {
				d.was = *flow
			}
		}
	}
	listed := d.was.Members
	if len(listed) > 0 { // the leader may have been interrupted while it switched to new rows
		first := memberOf(listed[0].Name)
		for _, m := range listed {
			if other := memberOf(m.Name); other != nil {
				stored[m.Name] = other.Thawed(first)
			}
		}
		if first != nil && first.Materialized.Dataflow.Generation == d.was.Generation {
			d.was.Frozen = first.Materialized.Dataflow.Frozen
		}
	}
	d.was.Members, d.was.Locked, d.was.Locker = nil, time.Time{}, ""
	for _, m := range listed {
		other := memberOf(m.Name)
		if other == nil && stored[m.Name] == nil && !s.Catalog.IsDropped(m.Name) {
			return nil, unchanged{fmt.Errorf("the job of %s also refreshes a table that you may not use", e.Path[2])}
		} else if other == nil {
			continue
		}
		d.was.Members, d.tables[m.Name] = append(d.was.Members, m), other
		if !m.Detached && d.witness == nil && slices.Equal(other.Materialized.Jobs, d.was.Jobs) {
			d.witness = other
		}
	}
	d.Dataflow, d.Members = d.was, slices.Clone(d.was.Members)
	if d.witness != nil {
		d.status, d.lost = engine.TableStatus(ctx, d.witness.Name(), d.witness.Materialized.ID)
	}
	if d.status.Replacing && !d.status.Failed {
		return nil, errLocked
	}
	d.start = d.status.Running || d.status.Failed || d.witness == nil || d.lost != nil
	return d, nil
}

// inputs are the members whose changes a member reads.
func (d *dataflow) inputs(name string) (names []string) {
	for _, in := range d.tables[name].Materialized.Inputs {
		if in.From != "" && in.Capture == "" {
			names = append(names, in.From)
		}
	}
	return names
}

// downstream returns a member, and all that read its changes directly or through others.
func (d *dataflow) downstream(name string) []string {
	names := []string{name}
	for _, m := range d.Members {
		if m.Name != name && slices.ContainsFunc(d.inputs(m.Name), func(in string) bool { return slices.Contains(names, in) }) {
			names = append(names, m.Name)
		}
	}
	return names
}

// refuseRefill returns an error if one of the members cannot be filled again without the risk of losing rows.
func (d *dataflow) refuseRefill(names []string) error {
	for _, name := range names {
		e := d.tables[name]
		if i := slices.IndexFunc(e.Materialized.Inputs, func(in catalog.Input) bool { return in.Streams }); i >= 0 {
			return fmt.Errorf("materialized table %s would have to be filled again, and its input %s may no longer have all rows: "+
				"drop that table first", e.Path[2], e.Materialized.Inputs[i].Path[2])
		}
	}
	return nil
}

// refill makes a member start without state.
func (d *dataflow) refill(name string) {
	m := d.Member(name)
	m.Scope, m.Revision, m.Filled, m.Partial = newScope(), 0, false, false
}

// remove takes tables out of the dataflow.
func (d *dataflow) remove(names []string) {
	d.Members = slices.DeleteFunc(d.Members, func(m catalog.Member) bool { return slices.Contains(names, m.Name) })
	maps.DeleteFunc(d.tables, func(name string, _ *catalog.Entry) bool { return slices.Contains(names, name) })
}

// arrange orders the members, and decides which are detached. One that comes back has missed changes, and is filled again.
func (d *dataflow) arrange() {
	left := d.Members
	d.Members = nil
	isLeft := func(name string) bool {
		return slices.ContainsFunc(left, func(m catalog.Member) bool { return m.Name == name })
	}
	for len(left) > 0 {
		ready := func(m catalog.Member) bool { return !slices.ContainsFunc(d.inputs(m.Name), isLeft) }
		i := max(slices.IndexFunc(left, ready), 0) // the planner refuses a cycle
		m := left[i]
		wasDetached := m.Detached
		m.Detached = m.Suspended || slices.ContainsFunc(d.inputs(m.Name), func(in string) bool {
			return d.Member(in) != nil && d.Member(in).Detached
		})
		left, d.Members = slices.Delete(slices.Clone(left), i, i+1), append(d.Members, m)
		if wasDetached && !m.Detached || d.scratch && m.Filled {
			d.refill(m.Name)
		}
	}
}

// applyChange has the leader make the cluster and the catalog equal to d. It returns the id of the new job, if there is one.
func (s *Session) applyChange(ctx context.Context, engine Materializer, d *dataflow) (string, error) {
	d.arrange()
	if err := s.renewCopies(d); err != nil {
		return "", s.unlessOutdated(d, err)
	}
	if err := s.retypeMembers(d); err != nil {
		return "", s.unlessOutdated(d, err)
	}
	var job *Job
	if d.start && len(d.Attached()) > 0 {
		if d.lost != nil && !d.scratch {
			return "", s.unlessOutdated(d, fmt.Errorf("cannot read the materialized table %s: %w", d.witness.Name(), d.lost))
		}
		planned, err := s.planDataflow(d)
		if err != nil {
			return "", s.unlessOutdated(d, err)
		}
		job = &planned
	}
	if d.captures && d.status.Running && d.tables[d.subject].Materialized.Start != nil { // its copy starts at the last checkpoint
		if err := engine.CheckpointTable(ctx, jobOf(d.witness)); err != nil {
			return "", s.unlessOutdated(d, err)
		}
	} else if job != nil {
		d.saveProgress(ctx, engine)
	}
	id, err := s.changeTables(ctx, engine, d.change(job))
	if errors.Is(err, ErrNotPermitted) {
		err = unchanged{err}
	} else if err == nil {
		s.warnOfUnreadSlots(d)
	}
	return id, err
}

// savePatience is how long a statement waits for the checkpoint of saveProgress. maxUnsaved is the most work that it discards otherwise.
const savePatience, maxUnsaved = 3 * time.Second, 10 * time.Second

// saveProgress has the job take a checkpoint that is due, before a table is added or dropped. A new job reads for a moment before its
// first one, so a quick series of such statements would keep the other tables from advancing.
func (d *dataflow) saveProgress(ctx context.Context, engine Materializer) {
	due := maxUnsaved
	for _, e := range d.tables {
		due = min(due, e.Materialized.Freshness)
	}
	if !d.status.Running || len(d.Members) == len(d.was.Members) || time.Since(d.status.Completed) < due {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, savePatience)
	defer cancel()
	_ = engine.CheckpointTable(ctx, jobOf(d.witness)) // a job that is stuck resumes from its last one
}

// unlessOutdated returns an error of planning d, or errLocked if another statement may have caused it.
func (s *Session) unlessOutdated(d *dataflow, err error) error {
	if d.witness != nil {
		now, unknown := s.Catalog.Materialized(d.witness.Path)
		if unknown == nil && (now == nil || now.Text != d.witness.Text) {
			return errLocked
		}
	}
	return unchanged{err}
}

// change describes d for the leader. job is nil if none runs afterwards.
func (d *dataflow) change(job *Job) TableChange {
	c := TableChange{
		Change:  tablechange.Change{Subject: d.subject, Was: &d.was, Next: &d.Dataflow, Captures: d.captures, Renames: d.renames},
		Entries: tablechange.Entries{Stored: map[string]*catalog.Entry{}, Drafts: d.tables}, Job: job,
	}
	c.FromScratch = d.scratch || d.witness == nil
	for _, m := range d.was.Members {
		c.Stored[m.Name] = d.stored[m.Name]
	}
	maps.Copy(c.Stored, d.queued)
	if len(d.was.Jobs) > 0 {
		c.Ends = append(c.Ends, tablechange.Job{Table: d.was.Head, Job: d.was.Jobs[len(d.was.Jobs)-1]})
	}
	old := d.stored[d.subject]
	if old != nil && d.was.Member(d.subject) == nil { // it comes from another job
		c.Stored[d.subject], c.Ends = old, append(c.Ends, tablechange.Job(jobOf(old)))
	}
	return c
}
