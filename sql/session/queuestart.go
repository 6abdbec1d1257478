package session

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/weirstream/weir/sql/catalog"
)

// StartQueued adds queued tables to their common dataflow, in one change. The leader calls it with the rights of their author. failed has
// the reasons, by name, of the tables that cannot join, and err concerns all others. A table whose entry has changed is left alone, and so
// is one that reads a table which another user has queued.
func (s *Session) StartQueued(ctx context.Context, tables []*catalog.Entry) (failed map[string]error, _ error) {
	engine, err := s.materializer()
	if err != nil {
		return nil, err
	}
	failed, id := map[string]error{}, tables[0].Materialized.Queued
	return failed, s.retryInTurn(ctx, func() error {
		s.awaitTurn(ctx, id)
		for {
			d, err := s.withQueued(ctx, engine, id, tables, failed)
			if err != nil || len(d.queued) == 0 {
				return err
			}
			_, err = s.applyChange(ctx, engine, d)
			if d.queued[d.unplanned] == nil || errors.Is(err, ErrOutdated) {
				return err
			}
			failed[d.unplanned] = err
		}
	})
}

// withQueued loads a dataflow, and makes the tables its members that have not failed. It adds those to failed whose inputs are gone.
func (s *Session) withQueued(ctx context.Context, engine Materializer, id string, tables []*catalog.Entry, failed map[string]error) (
	*dataflow, error) {
	all, err := s.Catalog.MaterializedTables()
	if err != nil {
		return nil, err
	}
	var home *catalog.Entry
	for _, e := range all.ByName {
		if e.Materialized.Dataflow != nil && e.Materialized.Dataflow.ID == id {
			home = e
		}
	}
	if home == nil {
		return nil, errors.New("all other tables of its job were dropped")
	}
	d, err := s.loadDataflow(ctx, engine, home, all.ByName)
	if err != nil {
		return nil, err
	}
	waiting := map[string]*catalog.Entry{}
	for _, e := range all.Queued() {
		if e.Materialized.Failure == "" && e.Materialized.Queued == id && failed[e.Name()] == nil {
			waiting[e.Name()] = e
		}
	}
	left := slices.DeleteFunc(slices.Clone(tables), func(e *catalog.Entry) bool {
		return waiting[e.Name()] == nil || waiting[e.Name()].Text != e.Text
	})
	d.queued = map[string]*catalog.Entry{}
	for before := 0; before != len(left); {
		before = len(left)
		left = slices.DeleteFunc(left, func(e *catalog.Entry) bool {
			lacked := lackedInput(d, e)
			if lacked == nil {
				s.connectQueued(d, e)
			} else if waiting[lacked.Name()] == nil {
				failed[e.Name()] = fmt.Errorf("its input %s has failed, or has left the job", lacked.Path[2])
				delete(waiting, e.Name())
			}
			return lacked == nil || failed[e.Name()] != nil
		})
	}
	return d, nil
}

// lackedInput returns a materialized table that the queued table e reads, and that is not a member of d; nil for none.
func lackedInput(d *dataflow, e *catalog.Entry) *catalog.Input {
	for _, in := range e.Materialized.Inputs {
		if in.Kind == catalog.InputMaterialized && d.tables[in.Name()] == nil {
			return &in
		}
	}
	return nil
}

// connectQueued is connectMember for a queued table, whose entry does not have Input.Plain.
func (s *Session) connectQueued(d *dataflow, e *catalog.Entry) {
	m := *e.Materialized
	m.Queued, m.Inputs = "", slices.Clone(m.Inputs)
	for i, in := range m.Inputs {
		m.Inputs[i].Plain = in.Kind == catalog.InputMaterialized || in.Slots != nil
	}
	d.queued[e.Name()] = e
	s.connectMember(d, e.With(m))
}
