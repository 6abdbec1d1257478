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

	"github.com/weirstream/weir/internal/jobconfig"
	"github.com/weirstream/weir/sql/catalog"
)

// This file changes a dataflow: it replaces the job by one with other members, which resumes from its last checkpoint.
// docs/internals/materialized-tables.md has the design. A statement takes these steps:
//
//  1. Plan the next job, and check the right to alter each member. Nothing has changed if that fails.
//  2. Write a lock into the first member's entry. Other statements wait for it, at most until it expires.
//  3. Cancel the job, and start the next one.
//  4. Write the entries with the next generation, and release the lock.
//
// If the client is lost in step 3 or 4, tables that still name the old job say that they are not being refreshed. The
// next statement takes the highest generation, and rewrites all entries.

const (
	// lockTime is how long a statement may take to change a dataflow. After that, another may assume that its client is lost.
	lockTime = time.Minute
	// lockPause is the time between two attempts to get the lock.
	lockPause = 100 * time.Millisecond
)

// dataflow is one that a statement is changing.
type dataflow struct {
	catalog.Dataflow                           // as it will be
	tables           map[string]*catalog.Entry // of its members, likewise
	was              catalog.Dataflow
	stored           map[string]*catalog.Entry // all materialized tables, as they are stored
	thawed           []string                  // the members whose texts still have what the leader's switch has ended

	// witness is a member whose entry names the current job, and status is its status at the leader. Both are zero if
	// there is no job. lost is why there is no status, as when the checkpoint is damaged.
	witness *catalog.Entry
	status  TableStatus
	lost    error

	subject string // the table that the statement names
	// start says that a job runs afterwards, and scratch that it has no state. captures says that it reads a further table
	// through a slot, and revises that the subject has a new query on its old state.
	start, scratch, captures, revises bool
}

func randomName() string { return strings.ToLower(rand.Text()[:10]) }

func newScope() string { return randomName() + "/" }

// errLocked says that another statement is changing a dataflow.
var errLocked = errors.New("another statement is changing the tables of this job; try again")

// unchanged wraps an error after which the dataflow runs as before.
type unchanged struct{ error }

func (u unchanged) Unwrap() error { return u.error }

// newDataflow returns one without members.
func newDataflow(stored map[string]*catalog.Entry) *dataflow {
	return &dataflow{Dataflow: catalog.Dataflow{ID: randomName()}, tables: map[string]*catalog.Entry{}, stored: stored, start: true}
}

// loadDataflow returns the dataflow of a table. A statement that was interrupted may have left its entries different.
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
				if stored[m.Name] != other {
					d.thawed = append(d.thawed, m.Name)
				}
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
	d.start = d.status.Running || d.status.Failed || d.witness == nil || d.lost != nil
	return d, nil
}

// retryChanges calls change until it meets no other statement.
func retryChanges(ctx context.Context, change func() error) error {
	for began := time.Now(); ; {
		err := change()
		met := errors.Is(err, errLocked) || errors.As(err, new(unchanged)) && errors.Is(err, catalog.ErrChanged)
		if !met || time.Since(began) > 2*lockTime {
			return err
		}
		select {
		case <-time.After(lockPause):
		case <-ctx.Done():
			return err
		}
	}
}

// attached are the members that the job refreshes.
func (d *dataflow) attached() []catalog.Member {
	return slices.DeleteFunc(slices.Clone(d.Members), func(m catalog.Member) bool { return m.Detached })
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

// applyChange makes the cluster and the catalog equal to d. It returns the id of the job that it has started, if any.
func (s *Session) applyChange(statement context.Context, engine Materializer, d *dataflow) (id string, err error) {
	d.arrange()
	var job Job
	d.start = d.start && len(d.attached()) > 0
	if d.start {
		if d.lost != nil && !d.scratch {
			return "", unchanged{fmt.Errorf("cannot read the materialized table %s: %w", d.witness.Name(), d.lost)}
		}
		if job, err = s.planDataflow(d); err != nil {
			return "", unchanged{err}
		}
	}
	if d.captures && d.status.Running && d.tables[d.subject].Materialized.Start != nil { // its copy starts at the last checkpoint
		if err := engine.CheckpointTable(statement, jobOf(d.witness)); err != nil {
			return "", unchanged{err}
		}
	}
	ctx, cancel := uninterrupted(statement)
	defer cancel()
	before := maps.Clone(d.stored)
	if err := s.lock(d); err != nil {
		return "", unchanged{err}
	}
	checkpoint, err := s.stop(ctx, engine, d)
	if err == nil {
		d.keepRows(ctx, engine)
		err = d.settleDetached(ctx, engine, checkpoint)
	}
	if err == nil && d.start {
		id, err = s.startDataflow(ctx, d, job, checkpoint)
	}
	if err == nil {
		var committed bool
		if committed, err = s.store(d); err != nil && id != "" && !committed {
			err = errors.Join(err, engine.SuspendTable(ctx, TableJob{d.Head, id}))
		}
	}
	if err != nil {
		return "", s.abandon(d, err)
	}
	s.deleteUnused(ctx, engine, d, before)
	return id, nil
}

// holder is the member whose entry has the lock; "" for a new dataflow.
func (d *dataflow) holder() string {
	if len(d.was.Members) == 0 {
		return ""
	}
	return d.was.Members[0].Name
}

// lock checks the rights on all tables that the change writes, and keeps other statements away.
func (s *Session) lock(d *dataflow) error {
	for _, m := range slices.Concat(d.was.Members, []catalog.Member{{Name: d.subject}}) {
		var err error
		if e := d.stored[m.Name]; e != nil {
			err = s.Catalog.MayAlter(e.Path, e.Text)
		} else if e := d.tables[m.Name]; e != nil {
			err = s.Catalog.MayAlter(e.Path, "")
		}
		if err != nil {
			return err
		}
	}
	if err := s.setLock(d, time.Now().Add(lockTime)); err != nil {
		return err
	}
	for _, name := range d.thawed { // beside a first member of the next generation, they would get their previous rows back
		if err := s.put(d, d.stored[name], *d.stored[name].Materialized); err != nil {
			return s.abandon(d, unchanged{err})
		}
	}
	return nil
}

func (s *Session) setLock(d *dataflow, until time.Time) error {
	e := d.stored[d.holder()]
	if e == nil {
		return nil
	}
	m := *e.Materialized
	m.Dataflow = new(*m.Dataflow)
	m.Dataflow.Locked, m.Dataflow.Locker = until.UTC(), ""
	if !until.IsZero() {
		m.Dataflow.Locker = randomName()
	}
	return s.put(d, e, m)
}

// put stores a table, and notes its new text.
func (s *Session) put(d *dataflow, e *catalog.Entry, m catalog.Materialized) error {
	old := ""
	if stored := d.stored[e.Name()]; stored != nil {
		old = stored.Text
	}
	written, err := s.Catalog.RewriteMaterialized(e, old, m)
	if err == nil {
		d.stored[e.Name()] = written
	}
	return err
}

// abandon releases the lock after an error, and says what the error has left behind.
func (s *Session) abandon(d *dataflow, err error) error {
	_ = s.setLock(d, time.Time{}) // it expires anyway
	if errors.As(err, new(unchanged)) || d.holder() == "" && d.stored[d.subject] == nil {
		return err
	}
	name := d.subject
	if d.holder() != "" {
		name = d.holder()
	}
	return fmt.Errorf("%w; materialized table %s and those of the same job may be suspended: RESUME it", err, name)
}

// stop ends the jobs that the change replaces. It returns the checkpoint to resume from; "" for none.
func (s *Session) stop(ctx context.Context, engine Materializer, d *dataflow) (checkpoint string, err error) {
	if old := d.stored[d.subject]; old != nil && d.was.Member(d.subject) == nil { // it comes from another job
		if err := engine.SuspendTable(ctx, jobOf(old)); err != nil {
			return "", unchanged{err}
		}
	}
	if len(d.was.Jobs) == 0 {
		return "", nil
	}
	t := TableJob{d.was.Head, d.was.Jobs[len(d.was.Jobs)-1]}
	if err := engine.SuspendTable(ctx, t); err != nil {
		if d.stillRuns(ctx, engine) { // as when the user may not cancel it
			return "", unchanged{err}
		}
		return "", err
	}
	if d.witness == nil || d.lost != nil {
		return "", nil
	}
	status, err := awaitEnd(ctx, engine, d.witness, cleanupTime)
	if d.scratch || !d.start {
		return "", nil
	} else if err == nil && status.Running {
		err = fmt.Errorf("job %s has not ended", t.Job)
	}
	for _, m := range d.attached() {
		if e, was := d.stored[m.Name], d.was.Member(m.Name); d.captures && err == nil && was != nil && was.Scope == m.Scope {
			var own TableStatus
			own, err = engine.TableStatus(ctx, m.Name, e.Materialized.ID)
			d.Member(m.Name).Filled = own.Filling == ""
		}
	}
	return status.Location, err
}

// stillRuns reports whether the job surely runs, after an attempt to cancel it has failed.
func (d *dataflow) stillRuns(ctx context.Context, engine Materializer) bool {
	if d.witness == nil {
		return false
	}
	status, err := awaitEnd(ctx, engine, d.witness, endLag)
	return err == nil && status.Running
}

// startDataflow starts the job of a dataflow, and notes it in d.
func (s *Session) startDataflow(ctx context.Context, d *dataflow, job Job, checkpoint string) (string, error) {
	if checkpoint != "" {
		// The state of members that have left is dropped. keepState has checked that the others find theirs.
		job.Settings[jobconfig.RestorePath], job.Settings[jobconfig.AllowNonRestored] = checkpoint, "true"
	}
	x, err := s.config.Engine.Start(ctx, job)
	if err != nil {
		return "", err
	}
	d.Jobs, d.Head = append(jobsHolding(d.was.Jobs, checkpoint), x.ID()), d.attached()[0].Name
	return x.ID(), nil
}

// store writes the entries of a changed dataflow. committed says that one of them has the new generation, which later
// statements then complete. It names the new job, and is the subject's if possible, which may have a new query.
// The lock goes last.
func (s *Session) store(d *dataflow) (committed bool, err error) {
	d.Generation++
	if len(d.attached()) == 0 {
		d.Jobs = nil
	}
	var order []string
	for _, m := range slices.Concat([]catalog.Member{{Name: d.subject}}, d.was.Members) {
		if next := d.Member(m.Name); next != nil && !next.Detached && d.was.Member(m.Name) != nil && order == nil {
			order = append(order, m.Name)
		}
	}
	for _, m := range d.Members {
		if !slices.Contains(order, m.Name) {
			order = append(order, m.Name)
		}
	}
	for i, name := range order {
		e, flow := d.tables[name], d.Dataflow
		m := *e.Materialized
		if name == d.holder() && i < len(order)-1 {
			flow.Locked = d.stored[name].Materialized.Dataflow.Locked
		}
		m.Dataflow = &flow
		if !d.Member(name).Detached || m.Jobs == nil {
			m.Jobs = d.jobsOf(name)
		}
		if !d.Member(name).Detached {
			m.Failure = ""
		}
		if err := s.put(d, e, m); err != nil {
			return i > 0, err
		}
	}
	for _, m := range slices.Backward(d.was.Members) {
		if d.Member(m.Name) == nil {
			if err := s.Catalog.DropMaterialized(d.stored[m.Name]); err != nil {
				return true, err
			}
			delete(d.stored, m.Name)
		}
	}
	if e := d.stored[d.holder()]; e != nil && !e.Materialized.Dataflow.Locked.IsZero() {
		err = s.setLock(d, time.Time{})
	}
	return true, err
}

// jobsOf is Materialized.Jobs for a member. One that is detached from its creation on gets those of its input.
func (d *dataflow) jobsOf(name string) []string {
	if len(d.Jobs) > 0 || len(d.inputs(name)) == 0 {
		return d.Jobs
	}
	return d.stored[d.inputs(name)[0]].Materialized.Jobs
}

// deleteUnused deletes the checkpoints that no table needs after a change. before are the tables as they were stored.
func (s *Session) deleteUnused(ctx context.Context, engine Materializer, d *dataflow, before map[string]*catalog.Entry) {
	unused := map[string][]string{} // by job, the tables that it may have kept
	for _, m := range slices.Concat(d.was.Members, []catalog.Member{{Name: d.subject}}) {
		if e := before[m.Name]; e != nil {
			for _, job := range e.Materialized.Held() {
				unused[job] = append(unused[job], m.Name)
			}
		}
	}
	for _, m := range d.Members {
		for _, job := range d.stored[m.Name].Materialized.Held() {
			delete(unused, job)
		}
	}
	for _, job := range slices.Sorted(maps.Keys(unused)) {
		var err error
		for _, table := range unused[job] {
			if err = engine.DeleteTable(ctx, TableJob{table, job}); err == nil {
				break
			}
		}
		if err != nil {
			s.warn(fmt.Sprintf("the checkpoints of job %s remain in the store: %v", job, err))
		}
	}
}
