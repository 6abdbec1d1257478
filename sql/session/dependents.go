package session

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/catalog"
)

// checkReaders refuses a new definition that reads the table's own readers, or that one of them could not follow. Those
// in the same dataflow are checked when it is planned.
func checkReaders(old, e *catalog.Entry, all catalog.Tables) error {
	for _, r := range all.Downstream(old)[1:] {
		if slices.ContainsFunc(e.Materialized.Inputs, func(in catalog.Input) bool { return in.Name() == r.Name() }) {
			return fmt.Errorf("materialized table %s cannot read %s, which depends on it", e.Path[2], r.Path[2])
		}
	}
	broken := slices.DeleteFunc(all.Readers(old), func(r *catalog.Entry) bool { return r.CanFollow(old, e) })
	if len(broken) > 0 {
		return fmt.Errorf("materialized table %s is read by %s from another job, so it must keep its key and its columns; with a key, "+
			"it may get further columns at the end. Drop the readers first", e.Path[2], shortNames(broken))
	}
	return nil
}

func (s *Session) dropMaterialized(ctx context.Context, d *ast.Drop) error {
	engine, err := s.refresher(d)
	if err != nil {
		return err
	}
	if err := s.awaitReaders(d.Name); err != nil {
		return err
	}
	e, err := s.findDefined(d.Name)
	if err != nil {
		if d.IfExists && s.isAbsent(d.Name) {
			s.config.Notes("there is no materialized table " + d.Name.Last())
			return nil
		}
		return err
	}
	all, err := s.Catalog.MaterializedTables()
	if err != nil {
		return err
	}
	for _, q := range all.Queued() {
		all.ByName[q.Name()] = q
	}
	doomed := all.Downstream(e)
	if len(doomed) > 1 && !d.Cascade {
		return ast.Errorf(d.Name, "materialized table %s is read by %s: drop those first, or add CASCADE", e.Path[2], shortNames(doomed[1:]))
	}
	for _, t := range doomed {
		// A dataflow is read again when it is changed.
		if err := s.Catalog.MayAlter(t.Path, t.Text); err != nil && (t.Materialized.Dataflow == nil || !errors.Is(err, catalog.ErrChanged)) {
			return err
		}
	}
	for len(doomed) > 0 {
		dropped, err := s.dropLast(ctx, engine, doomed)
		if err != nil {
			return err
		}
		for _, t := range dropped {
			s.config.Notes("materialized table " + t.Path[2] + " is dropped")
		}
		doomed = slices.DeleteFunc(doomed, func(t *catalog.Entry) bool { return slices.Contains(dropped, t) })
	}
	return nil
}

// dropLast drops the last of some tables, together with those of them that are in its dataflow.
func (s *Session) dropLast(ctx context.Context, engine Materializer, tables []*catalog.Entry) (dropped []*catalog.Entry, err error) {
	for _, e := range slices.Backward(tables) {
		if e.IsQueued() { // it has only its entry, and no table with a job reads it
			return []*catalog.Entry{e}, s.Catalog.DropMaterialized(e)
		}
	}
	e := tables[len(tables)-1]
	if e.Materialized.Dataflow == nil {
		_, err = s.changeTables(ctx, engine, ownJobChange(e, nil, nil))
		return []*catalog.Entry{e}, err
	}
	_, err = s.changeMember(ctx, engine, e.Name(), func(d *dataflow) error {
		var names []string
		dropped = slices.DeleteFunc(slices.Clone(tables), func(t *catalog.Entry) bool { return d.Member(t.Name()) == nil })
		for _, t := range dropped {
			if d.tables[t.Name()].Materialized.ID != t.Materialized.ID { // it was swapped or changed while the statement waited
				return catalog.ErrChanged
			}
			names = append(names, t.Name())
		}
		d.remove(names)
		for _, m := range d.Members {
			if slices.ContainsFunc(d.inputs(m.Name), func(in string) bool { return slices.Contains(names, in) }) {
				return catalog.ErrChanged // it has just been created
			}
		}
		return nil
	})
	if errors.Is(err, errLeftOver) {
		defer s.ReleaseSlots(ctx, s.inputsOf(e))
		return []*catalog.Entry{e}, s.Catalog.DropMaterialized(e)
	}
	return dropped, err
}
