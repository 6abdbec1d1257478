package session

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/session/internal/materialized"
)

// ErrNotDetachable is wrapped by the errors of DetachFailed and DetachSlow if trying again would not help.
var ErrNotDetachable = errors.New("the job cannot go on without the table")

// DetachFailed restarts a failed job of several materialized tables without the one whose query has failed, or without the copy whose
// source table has, and without its readers. They keep their rows and the cause. table is any table of the job, and task the name of the
// subtask that has failed. Without a task, the job is restarted with all its tables.
func (s *Session) DetachFailed(ctx context.Context, table, job, task, cause string) error {
	engine, err := s.materializer()
	if err != nil || s.followSourceTypes(ctx, engine, table, job, cause) {
		return err
	}
	_, err = s.changeMember(ctx, engine, table, func(d *dataflow) error {
		members := d.Attached()
		i := slices.IndexFunc(members, func(m catalog.Member) bool { return materialized.IsTaskOf(task, m.Name) })
		switch {
		case !d.status.Failed || d.status.Job != job:
			return fmt.Errorf("%w: it has been replaced", ErrNotDetachable)
		case task == "":
			return nil
		case i < 0:
			return s.dropCopy(d, cause)
		}
		return d.detach(members[i].Name, "query has failed: "+cause)
	})
	return err
}

// dropCopy removes the copy that a failure names, and detaches its readers. Its name is random, so no other text has it.
func (s *Session) dropCopy(d *dataflow, cause string) error {
	copies := d.copies()
	at := slices.IndexFunc(copies, func(in catalog.Input) bool { return strings.Contains(cause, in.From) })
	if at < 0 {
		return fmt.Errorf("%w: the failure is not that of one table", ErrNotDetachable)
	}
	lost := copies[at]
	if !slices.ContainsFunc(copies, func(in catalog.Input) bool { return in.Capture == lost.Capture && in.From != lost.From }) {
		return fmt.Errorf("%w: no other table keeps its source running", ErrNotDetachable)
	} else if !s.Catalog.CanCopyAgain(lost) {
		return fmt.Errorf("%w: %s has no snapshot to be copied from", ErrNotDetachable, lost.Path[2])
	}
	hidden := catalog.DefaultCatalog + "." + catalog.DefaultDatabase + "." + lost.From
	cause = strings.NewReplacer(catalog.CopySource(hidden), lost.Path[2], hidden, lost.Path[2]).Replace(cause)
	for _, m := range slices.Clone(d.Members) {
		e := d.tables[m.Name]
		i := slices.IndexFunc(e.Materialized.Inputs, func(in catalog.Input) bool { return in.From == lost.From })
		if i < 0 {
			continue
		}
		in := e.Materialized.Inputs[i]
		in.Lost = true
		d.tables[m.Name] = withInput(e, i, in)
		if err := d.detach(m.Name, "source table "+lost.Path[2]+" has failed: "+cause); err != nil {
			return err
		}
		d.arrange() // so that detach counts the tables that are left
	}
	return nil
}

// DetachSlow restarts a running job without a table that holds the others back, and without its readers.
func (s *Session) DetachSlow(ctx context.Context, table, job, cause string) error {
	engine, err := s.materializer()
	if err != nil {
		return err
	}
	_, err = s.changeMember(ctx, engine, table, func(d *dataflow) error {
		if !d.status.Running || d.status.Job != job {
			return fmt.Errorf("%w: it has been replaced", ErrNotDetachable)
		}
		return d.detach(table, "query is too slow: "+cause)
	})
	return err
}

// detach suspends a member, and gives it and its readers a failure. why completes "its".
func (d *dataflow) detach(table, why string) error {
	failed := d.downstream(table)
	if !slices.ContainsFunc(d.Attached(), func(m catalog.Member) bool { return !slices.Contains(failed, m.Name) }) {
		return fmt.Errorf("%w: all others read it", ErrNotDetachable)
	} else if err := d.refuseRefill(failed); err != nil {
		return fmt.Errorf("%w: %w", ErrNotDetachable, err)
	}
	d.Member(table).Suspended = true
	for _, name := range failed {
		m := *d.tables[name].Materialized
		m.Failure = "it reads " + d.tables[table].Path[2] + ", whose " + why
		if name == table {
			m.Failure = "its " + why
		}
		if !d.Member(name).Detached {
			d.tables[name] = d.tables[name].With(m)
		}
	}
	return nil
}

// TaskLabel ends the names of the vertices that compute a table in a shared job.
func TaskLabel(table string) string { return materialized.Label(table) }
