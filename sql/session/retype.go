package session

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/catalog"
)

// This file passes a changed column type or key on to the materialized tables that read it. State depends on those types, so only a member
// of the dataflow that starts without state can take new ones. Such a member is new, or has a new Scope.
//
// When a type changes in a source database, replaceRetypedCopies marks the copy of that table as lost, and has its readers filled again.
// renewCopies gives the readers a new copy, and retypeMembers plans their queries with its types.

// retypeMembers plans each member again that starts without state and whose inputs have changed. A member comes after the members that it
// reads, so one pass carries a change all the way downstream.
func (s *Session) retypeMembers(d *dataflow) error {
	for _, m := range d.Attached() {
		if was := d.was.Member(m.Name); d.renames != nil || was != nil && was.Scope == m.Scope {
			continue
		}
		changed, err := d.followInputs(m.Name)
		if err == nil && changed {
			err = s.retype(d, m.Name)
		}
		if err != nil {
			d.unplanned = m.Name
			return fmt.Errorf("materialized table %s cannot be planned with the new columns of its inputs, so change or drop it first: %w",
				d.tables[m.Name].Path[2], err)
		}
	}
	return nil
}

// followInputs gives a member the present definitions of the members that it reads. It reports whether its plan may change.
func (d *dataflow) followInputs(name string) (changed bool, _ error) {
	m, was := d.tables[name].Materialized, d.was.Member(name)
	for i, in := range m.Inputs {
		from := d.tables[in.From]
		if from == nil {
			continue
		}
		next, differs, err := in.Following(from)
		if err != nil {
			return false, err
		} else if next.Text != in.Text {
			d.tables[name] = withInput(d.tables[name], i, next)
		}
		sourceTypes, stored := from.Materialized.SourceTypes, d.stored[in.From]
		missed := was != nil && was.Detached && len(sourceTypes)+len(m.SourceTypes) > 0 // an input does not keep its source types
		changed = changed || differs || missed || stored != nil && !reflect.DeepEqual(stored.Materialized.SourceTypes, sourceTypes)
	}
	return changed || slices.Contains(d.renewed, name), nil
}

// retype gives a member the types and the key that its query has now.
func (s *Session) retype(d *dataflow, name string) error {
	e, planner := d.tables[name], s.quietSession()
	err := planner.Catalog.PlanAgain(e, d.tables, func(query *ast.Query) error {
		m := *e.Materialized
		q, err := planner.planNewQuery(&m, query)
		if err != nil {
			return err
		}
		e, err = e.With(m).Retyped(storedFields(q.Columns), q.Key())
		return err
	})
	if err != nil {
		return err
	}
	old := d.tables[name]
	d.tables[name] = e
	if e.Materialized.ID == old.Materialized.ID {
		return nil
	}
	all, err := s.Catalog.MaterializedTables()
	if err != nil {
		return err
	}
	return checkReaders(old, e, all)
}

// replaceRetypedCopies discards each of the given copies whose source table has other types now, provided that the table can be copied
// again. It reports whether it has discarded any.
func (s *Session) replaceRetypedCopies(d *dataflow, copies []catalog.Input) (found bool, _ error) {
	for _, old := range copies {
		_, changed, unknown := s.followingSource(old)
		if unknown != nil {
			break // the job reports a database that is down
		} else if !changed || !s.Catalog.CanCopyAgain(old) {
			continue
		}
		found = true
		if err := d.discardCopy(old.From); err != nil {
			return false, err
		}
	}
	return found, nil
}

// replaceFailedCopy discards the copy of an attached table that has stopped the whole job, which would meet the same fault again.
func (s *Session) replaceFailedCopy(d *dataflow) error {
	for _, in := range d.copies() {
		if d.status.Failed && in.Attached && strings.Contains(d.status.Stale, in.From) && s.Catalog.CanCopyAgain(in) {
			return d.discardCopy(in.From)
		}
	}
	return nil
}

func (d *dataflow) discardCopy(copied string) error {
	for _, m := range d.Members {
		if err := d.leaveCopy(m.Name, copied); err != nil {
			return err
		}
	}
	return nil
}

// leaveCopy does nothing unless the named member reads the copy called copied. It then marks that input as lost, and has the member and
// its dependents filled again. With d.resumesReaders, a member that has failed because of that copy is resumed.
func (d *dataflow) leaveCopy(name, copied string) error {
	e := d.tables[name]
	i := slices.IndexFunc(e.Materialized.Inputs, func(in catalog.Input) bool { return in.From == copied })
	if i < 0 {
		return nil
	}
	in := e.Materialized.Inputs[i]
	if in.Lost && e.Materialized.Failure != "" && d.resumesReaders {
		d.Member(name).Suspended = false
	}
	in.Lost = true
	d.tables[name] = withInput(e, i, in)
	readers := d.downstream(name)
	for _, reader := range readers {
		if !d.Member(reader).Detached {
			d.refill(reader)
		}
	}
	return d.refuseRefill(readers)
}

// suspectCopies returns the copies whose types are checked when a member is resumed: the member's lost copies, and all copies of the
// dataflow if the job has failed.
func (d *dataflow) suspectCopies(name string) []catalog.Input {
	lost := slices.DeleteFunc(slices.Clone(d.tables[name].Materialized.Inputs), func(in catalog.Input) bool { return !in.Lost })
	if d.status.Failed {
		return append(lost, d.copies()...)
	}
	return lost
}

// followSourceTypes restarts a job that has failed because a captured column has another type, and reports whether it has done so. The
// arguments are those of DetachFailed.
func (s *Session) followSourceTypes(ctx context.Context, engine Materializer, table, job, cause string) bool {
	_, err := s.changeMember(ctx, engine, table, func(d *dataflow) error {
		if !d.status.Failed || d.status.Job != job {
			return errNoEffect
		}
		copies := d.copies()
		if !slices.ContainsFunc(copies, func(in catalog.Input) bool { return strings.Contains(cause, in.From) }) {
			return errNoEffect
		}
		found, err := s.replaceRetypedCopies(d, copies) // a migration may change both sides of a join
		if err == nil && !found {
			return errNoEffect
		}
		return err
	})
	return err == nil // otherwise the readers fail, and RESUME reports the obstacle
}
