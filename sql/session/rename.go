package session

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/plan"
)

// This file renames and swaps materialized tables, and keeps the queries working that run meanwhile.

// renameMaterialized runs RENAME TO or SWAP WITH.
func (s *Session) renameMaterialized(ctx context.Context, engine Materializer, st *ast.AlterMaterializedTable) error {
	if err := errors.Join(s.awaitReaders(st.Name), s.awaitReaders(*st.Other)); err != nil {
		return err
	}
	return retryChanges(ctx, func() error {
		renames, subject, err := s.renamesOf(st)
		if err != nil {
			return err
		}
		all, err := s.Catalog.MaterializedTables()
		if err != nil {
			return err
		}
		shared := false
		for _, name := range slices.Sorted(maps.Keys(renames)) {
			e := all.ByName[name]
			if e == nil {
				return errLocked
			} else if err := checkRename(e, renames, all); err != nil {
				return err
			}
			shared = shared || e.Materialized.Dataflow != nil && len(e.Materialized.Dataflow.Members) > 1
		}
		if shared {
			err = s.renameMembers(ctx, engine, all.ByName[subject], renames, all)
		} else {
			_, err = s.changeTables(ctx, engine, loneRename(subject, renames, all))
		}
		if err == nil {
			s.warnOfRenamed(renames, all)
		}
		return err
	})
}

func (s *Session) renamesOf(st *ast.AlterMaterializedTable) (_ catalog.Renames, subject string, _ error) {
	e, err := s.findKept(st.Name, st.Action)
	if err != nil {
		return nil, "", err
	}
	if st.Action == "RENAME" {
		path, err := s.Catalog.RenamedPath(e, *st.Other)
		return catalog.Renames{e.Name(): path}, e.Name(), err
	}
	other, err := s.findKept(*st.Other, st.Action)
	if err != nil {
		return nil, "", err
	} else if other.Name() == e.Name() {
		return nil, "", ast.Errorf(st.Other, "a table cannot be swapped with itself")
	}
	return catalog.Renames{e.Name(): other.Path, other.Name(): e.Path}, e.Name(), nil
}

// checkRename refuses a new name with which e would lose a reader, or conflict with another table.
func checkRename(e *catalog.Entry, renames catalog.Renames, all catalog.Tables) error {
	to, name := renames[e.Name()], renames.Name(e.Name())
	outside := slices.DeleteFunc(all.Readers(e), func(r *catalog.Entry) bool {
		return slices.ContainsFunc(r.Materialized.Inputs, func(in catalog.Input) bool { return in.From == e.Name() })
	})
	switch {
	case to[0] != e.Path[0]:
		return fmt.Errorf("materialized table %s must stay in the catalog %s", e.Path[2], e.Path[0])
	case all.ByName[name] != nil && renames[name] == nil:
		return fmt.Errorf("materialized table %s already exists", name)
	case len(outside) > 0:
		return fmt.Errorf("materialized table %s is read by %s from another job or in a lookup join, so it must keep its name: drop the "+
			"readers first", e.Path[2], shortNames(outside))
	}
	for _, x := range e.Materialized.Indexes {
		if other := all.WithIndex([]string{to[0], to[1], x.Name}); other != nil && renames[other.Name()] == nil {
			return fmt.Errorf("index %s already exists in the database %s: drop one of the two", x.Name, to[1])
		}
	}
	return nil
}

// loneRename is the change for tables that are alone in their jobs. Those go on running.
func loneRename(subject string, renames catalog.Renames, all catalog.Tables) (c TableChange) {
	c.Subject, c.Renames, c.Stored, c.Drafts = subject, renames, map[string]*catalog.Entry{}, map[string]*catalog.Entry{}
	for name := range renames {
		c.Stored[name], c.Drafts[renames.Name(name)] = all.ByName[name], all.ByName[name].Renamed(renames)
	}
	return c
}

// renameMembers restarts the job of e, because the names of its subtasks tell the leader which table has failed.
func (s *Session) renameMembers(ctx context.Context, engine Materializer, e *catalog.Entry, renames catalog.Renames,
	all catalog.Tables) error {
	for name := range renames {
		if e.Materialized.Dataflow.Member(name) == nil {
			return errors.New("two tables can be swapped if they share a job, or if each is alone in its job: rename them one by one, or " +
				"use ALTER MATERIALIZED TABLE … AS")
		}
	}
	d, err := s.loadDataflow(ctx, engine, e, maps.Clone(all.ByName))
	if err != nil {
		return err
	}
	tables := map[string]*catalog.Entry{}
	for name, member := range d.tables {
		tables[renames.Name(name)] = member.Renamed(renames)
	}
	d.Dataflow, d.tables, d.subject, d.renames = *d.Renamed(renames), tables, e.Name(), renames
	_, err = s.applyChange(ctx, engine, d)
	return err
}

// warnOfRenamed names the readers that may not do what the user expects. all are the tables as they were.
func (s *Session) warnOfRenamed(renames catalog.Renames, all catalog.Tables) {
	for _, name := range slices.Sorted(maps.Keys(renames)) {
		e := all.ByName[name]
		readers, views := all.Readers(e), all.ViewsOf(e)
		if len(renames) > 1 && len(readers) > 0 {
			s.warn(fmt.Sprintf("the readers of %s keep their input, which is now called %s, until ALTER MATERIALIZED TABLE … AS: %s",
				e.Path[2], renames[name][2], shortNames(readers)))
		} else if len(renames) == 1 && len(views) > 0 {
			s.warn(fmt.Sprintf("these views cannot be queried until another table is called %s: %s", e.Path[2], strings.Join(views, ", ")))
		}
	}
}

// maxRenames bounds how often one query adapts to tables that are renamed while it is planned, and during each read.
const maxRenames = 5

// notePlanned is told the name and the ID of a table that a query reads. It sets s.metRename if the query has already seen that name with
// another ID, or that ID under another name. The plan would then mix the catalogs from before and after a swap.
func (s *Session) notePlanned(table, id string) {
	for _, p := range s.pins {
		for name, known := range p.tables {
			s.metRename = s.metRename || (name == table) != (known == id)
		}
	}
}

// steadyQueryJob plans the job of a query, and starts over if materialized tables are renamed or swapped during the planning.
func (s *Session) steadyQueryJob(ctx context.Context, q *ast.Query, to *shown) (Job, *plan.Query, error) {
	for range maxRenames {
		s.metRename = false
		job, planned, err := s.queryJob(ctx, q, to, inQuery)
		if !s.metRename {
			return job, planned, err
		}
		s.snapshots.close()
		clear(s.snapshots)
		clear(s.pins)
	}
	return Job{}, nil, errors.New("the materialized tables of the query keep changing while it is planned: run it again")
}

// renameFollower is a TableReader that finds a table by its ID, if that has been renamed since a query was planned.
type renameFollower struct {
	TableReader
	store catalog.Store
}

// ReadTable implements TableReader.
func (f renameFollower) ReadTable(ctx context.Context, r TableRead) (version, stale string, err error) {
	for attempt := 0; attempt < maxRenames && r.Table != ""; attempt++ {
		version, stale, err = f.TableReader.ReadTable(ctx, r)
		if !errors.Is(err, ErrTableChanged) {
			break
		}
		r.Table = f.nameOf(r.ID)
	}
	return version, stale, err
}

// nameOf returns the present name of the table with this ID, or "". It uses a new catalog session, because the query's own session may be
// running another statement by now.
func (f renameFollower) nameOf(id string) string {
	all, _ := catalog.NewSession(f.store, nil).MaterializedTables() // the error of the read stands
	for _, name := range slices.Sorted(maps.Keys(all.ByName)) {
		served, err := all.ByName[name].Served()
		if err == nil && served.Materialized.Serves(id) {
			return name
		}
	}
	return ""
}
