package session

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/catalog"
)

// This file decides which dataflow a materialized table belongs to, and what each statement means for its members.

// analyzed returns a table with the inputs of its new query, in no dataflow yet. shares says that it can be in one: it is
// refreshed continuously, and any session can plan it.
func (s *Session) analyzed(e *catalog.Entry) (_ *catalog.Entry, shares bool, err error) {
	warnings, repeatable, ignored, unused := slices.Clone(s.warnings), maps.Clone(s.repeatable), slices.Clone(s.ignored), s.config.Unused
	s.config.Unused = func(string) {} // the plan that runs has its own warnings
	changed, m := *e, *e.Materialized
	changed.Materialized, m.Inputs = &m, nil // they may be those of an earlier query
	job, err := s.refreshJob(&changed, "")
	s.warnings, s.repeatable, s.ignored, s.config.Unused = warnings, repeatable, ignored, unused
	if err != nil {
		return nil, false, err
	}
	if m.Inputs, err = s.Catalog.Inputs(e); err != nil {
		return nil, false, err
	}
	m.Dataflow, m.Queued, m.Stateful, m.Basis, m.Bounded = nil, "", nil, "", job.Bounded && !m.Full && !m.External
	shares = !m.Full && !m.External && !job.Bounded && !RunsWorkers(job.Script) &&
		!slices.ContainsFunc(m.Inputs, func(in catalog.Input) bool { return in.Temporary })
	if err := s.assignSlots(&changed, shares); err != nil {
		return nil, false, err
	}
	for i := range m.Inputs {
		in := &m.Inputs[i]
		in.Streams = in.Kind != catalog.InputMaterialized && !isCopied(*in) && readsUnbounded(job, in.Name())
	}
	if err := s.Catalog.AssignStart(&m, func(table string) bool { return readsUnbounded(job, table) }); err != nil {
		return nil, false, err
	}
	return &changed, shares, s.checkSources(&changed)
}

// readsUnbounded reports whether a job may have an unbounded source for a table. One source may read several tables.
func readsUnbounded(job Job, table string) bool {
	read := false
	for _, n := range job.Graph.Graph().Nodes {
		if n.About.Reads == table && n.Source != nil {
			return !n.Source.Bounded
		}
		read = read || n.About.Reads == table && n.Kind != "LookupJoin"
	}
	return read
}

// homeOf returns a table of the dataflow that e should join, or nil. needed says that it must, because of a slot.
func (s *Session) homeOf(e *catalog.Entry, all catalog.Tables) (home *catalog.Entry, needed bool, err error) {
	if home, err = s.slotOwner(e, all); home != nil || err != nil {
		return home, true, err
	}
	inputs := e.Materialized.Inputs
	if slices.ContainsFunc(inputs, func(in catalog.Input) bool { return in.Streams }) {
		return nil, false, nil // a change of the table beneath it would make it read that stream again
	}
	for _, in := range inputs {
		if other := all.ByName[in.Name()]; in.Plain && other != nil && other.Materialized.Dataflow != nil {
			return other, false, nil
		}
	}
	return nil, false, nil
}

// connectMember makes e a member of d, in place of an earlier definition. It reads from d what that has.
func (s *Session) connectMember(d *dataflow, e *catalog.Entry) {
	m, name := *e.Materialized, e.Name()
	copies, common := d.copies(), m.Settings
	if len(d.Members) > 0 {
		common = d.tables[d.Members[len(d.Members)-1].Name].Materialized.Settings
	}
	m.Inputs, m.Settings = slices.Clone(m.Inputs), s.memberSettings(m.Settings, common)
	for i := range m.Inputs {
		in := &m.Inputs[i]
		if in.Plain && in.Kind == catalog.InputMaterialized && d.Member(in.Name()) != nil {
			in.From = in.Name()
		} else if isCopied(*in) {
			d.captures = assignCopy(in, copies) || d.captures
			copies = append(copies, *in)
		}
	}
	switch {
	case len(d.Members) == 0:
		d.Members = []catalog.Member{{Name: name}}
	case d.Member(name) == nil:
		d.Members = append(d.Members, catalog.Member{Name: name, Scope: newScope()})
	}
	if d.was.Member(name) == nil {
		m.Jobs = nil
	}
	member := *e
	member.Materialized = &m
	d.tables[name], d.subject = &member, name
}

// join starts to refresh e, which is new or has been alone in its job. It returns the id of its job, unless that is suspended.
// The error is errQueued if the leader starts a new table later.
func (s *Session) join(ctx context.Context, engine Materializer, e *catalog.Entry, old string) (id string, err error) {
	var d *dataflow
	err = s.retryInTurn(ctx, func() error {
		if old == "" && s.tryQueue(e) {
			return errQueued
		} else if err := s.awaitInputs(e); err != nil {
			return err
		}
		all, err := s.Catalog.MaterializedTables()
		if err != nil {
			return err
		} else if now := all.ByName[e.Name()]; now == nil && old != "" || now != nil && now.Text != old {
			return catalog.ErrChanged
		}
		now, _ := s.Catalog.Entry(e.Path) // the leader checks it again
		if now.IsQueued() != (s.replaced != nil) || now.IsQueued() && now.Text != s.replaced.Text {
			return catalog.ErrChanged
		}
		home, needed, err := s.homeOf(e, all)
		if err != nil {
			return err
		}
		if home != nil {
			d, id, err = s.joinHome(ctx, engine, e, home, all)
			// A job whose status is unknown may be well again in a moment, and a table in a job of its own stays there.
			if needed || !errors.As(err, new(unchanged)) || errors.Is(err, catalog.ErrChanged) || d != nil && d.lost != nil {
				return err
			}
			s.warn(fmt.Sprintf("materialized table %s cannot join the job of %s: %v", e.Path[2], home.Path[2], err))
		}
		d = newDataflow(all.ByName)
		s.connectMember(d, e)
		id, err = s.applyChange(ctx, engine, d)
		return err
	})
	if err == nil {
		s.warnOfMirrors(d.tables[e.Name()], d.stored)
	}
	return id, err
}

// joinHome is one attempt of join, for the dataflow of home.
func (s *Session) joinHome(ctx context.Context, engine Materializer, e, home *catalog.Entry, all catalog.Tables) (
	d *dataflow, id string, err error) {
	if s.awaitTurn(ctx, home.Materialized.Dataflow.ID) {
		return nil, "", errLocked
	}
	d, err = s.loadDataflow(ctx, engine, home, all.ByName)
	if err == nil {
		s.connectMember(d, e)
		id, err = s.applyChange(ctx, engine, d)
	}
	return d, id, err
}

// warnOfMirrors says which changing tables e follows from outside their job.
func (s *Session) warnOfMirrors(e *catalog.Entry, all map[string]*catalog.Entry) {
	for _, in := range e.Materialized.Inputs {
		other := all[in.Name()]
		if other != nil && in.Plain && in.From == "" && !other.Materialized.Full && !other.Materialized.Bounded {
			s.warn(fmt.Sprintf("materialized table %s follows %s from another job: it keeps a copy of it, and "+
				"a query may see the two at different times", e.Path[2], in.Path[2]))
		}
	}
}

// changeMember applies edit to the dataflow of a table. It returns the id of the job that it has started, if any.
func (s *Session) changeMember(ctx context.Context, engine Materializer, name string, edit func(d *dataflow) error) (id string, err error) {
	err = s.retryInTurn(ctx, func() error {
		all, err := s.Catalog.MaterializedTables()
		if err != nil {
			return err
		}
		e := all.ByName[name]
		if e == nil || e.Materialized.Dataflow == nil {
			return catalog.ErrChanged
		} else if s.awaitTurn(ctx, e.Materialized.Dataflow.ID) {
			return errLocked
		}
		d, err := s.loadDataflow(ctx, engine, e, all.ByName)
		if err != nil {
			return err
		}
		d.subject = name
		if d.Member(name) == nil {
			return errLeftOver
		}
		if err := edit(d); err != nil {
			return err
		}
		id, err = s.applyChange(ctx, engine, d)
		return err
	})
	return id, err
}

// errLeftOver is about a table that the others of its dataflow no longer list.
var errLeftOver = errors.New("a DROP of this materialized table was interrupted: drop it again")

// errNoEffect ends a change that would only restart the job.
var errNoEffect = errors.New("the statement changes nothing")

// suspendMember stops the job if nothing else needs it. Otherwise the job goes on without the table and its readers.
func (s *Session) suspendMember(ctx context.Context, engine Materializer, name string) error {
	_, err := s.changeMember(ctx, engine, name, func(d *dataflow) error {
		if d.Member(name).Suspended {
			return errNoEffect
		}
		stopped := d.downstream(name)
		if !slices.ContainsFunc(d.Attached(), func(m catalog.Member) bool { return !slices.Contains(stopped, m.Name) }) {
			d.start = false
			return nil
		}
		d.Member(name).Suspended = true
		return d.refuseRefill(stopped)
	})
	if errors.Is(err, errNoEffect) {
		return nil
	}
	return err
}

// resumeMember restarts the job of a table, or makes the table a part of it again.
// If a source table has other types now, the other tables that have failed with it are resumed too, unless one cannot be planned.
func (s *Session) resumeMember(ctx context.Context, engine Materializer, table *catalog.Entry) (id string, err error) {
	id, err = s.resumeMembers(ctx, engine, table.Name(), true)
	if errors.As(err, new(unchanged)) && table.Materialized.Failure != "" {
		return s.resumeMembers(ctx, engine, table.Name(), false)
	}
	return id, err
}

func (s *Session) resumeMembers(ctx context.Context, engine Materializer, name string, withOthers bool) (id string, err error) {
	return s.changeMember(ctx, engine, name, func(d *dataflow) error {
		m, e := d.Member(name), d.tables[name]
		for _, in := range d.inputs(name) {
			if d.Member(in) != nil && d.Member(in).Detached {
				return fmt.Errorf("materialized table %s reads %s, which is not being refreshed: RESUME that first", e.Path[2], d.tables[in].Path[2])
			}
		}
		if !m.Detached && d.status.Running && e.Materialized.Dataflow.Generation == d.Generation {
			if status, err := awaitEnd(ctx, engine, e, endLag); err != nil {
				return err
			} else if status.Failing {
				s.warnOfFailingRows(e)
			} else if status.Running {
				return fmt.Errorf("materialized table %s is not suspended: job %s refreshes it", name, e.Materialized.Job())
			}
		}
		m.Suspended, d.start, d.tables[name] = false, true, s.withErrorPolicy(e)
		d.resumesReaders = withOthers
		if _, err := s.replaceRetypedCopies(d, d.suspectCopies(name)); err != nil {
			return err
		}
		return s.replaceFailedCopy(d)
	})
}

// errAlone says that a table has no other members in its dataflow.
var errAlone = errors.New("the table is alone in its job")

// redefineMember gives a member the new definition e. It and its readers are filled again, and the others go on.
func (s *Session) redefineMember(ctx context.Context, engine Materializer, old, e *catalog.Entry, shares bool, all catalog.Tables) (
	note string, _ error) {
	name, how := e.Name(), "computes it again"
	id, err := s.changeMember(ctx, engine, name, func(d *dataflow) error {
		if len(d.Members) == 1 {
			return errAlone
		} else if d.tables[name].Materialized.ID != old.Materialized.ID {
			return catalog.ErrChanged
		}
		owner, err := s.slotOwner(e, all)
		switch {
		case err != nil:
			return err
		case !shares:
			return fmt.Errorf("materialized table %s shares its job with others, so its query needs unbounded input, and no temporary "+
				"tables or functions of a session: drop it, and create it again", e.Path[2])
		case owner != nil && d.Member(owner.Name()) == nil:
			return fmt.Errorf("materialized table %s cannot move to the job of %s, which reads a slot that it needs: drop it, and "+
				"create it again", e.Path[2], owner.Path[2])
		}
		refilled := d.downstream(name)
		// The same query would meet the same bad row in the log, or the same damaged checkpoint.
		d.scratch = e.SameQuery(old) && (d.status.Failed || d.lost != nil)
		if d.scratch {
			how, refilled = "computes all its tables from scratch", []string{name}
			for _, m := range d.Members {
				if m.Name != name {
					refilled = append(refilled, m.Name)
				}
			}
		}
		if err := d.refuseRefill(refilled[1:]); err != nil {
			return err
		}
		next := *e.Materialized
		next.Jobs, next.Previous = d.tables[name].Materialized.Jobs, d.tables[name].Materialized.Previous
		s.connectMember(d, e.With(next))
		for _, member := range refilled {
			if !d.Member(member).Detached {
				d.refill(member)
			}
		}
		d.Member(name).Suspended, d.start = false, true
		if slices.ContainsFunc(d.inputs(name), func(in string) bool { return d.Member(in).Detached }) {
			return fmt.Errorf("the new query of %s reads a table that is suspended: RESUME that first", e.Path[2])
		}
		return nil
	})
	return "is changed; job " + id + " " + how, err
}

// shortNames lists tables by the last parts of their names.
func shortNames(tables []*catalog.Entry) string {
	var names []string
	for _, e := range tables {
		names = append(names, e.Path[2])
	}
	return strings.Join(names, ", ")
}
