package session

import (
	"cmp"
	"context"
	"slices"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/catalog"
)

// alterAsCreated is CREATE OR ALTER for a table that exists.
func (s *Session) alterAsCreated(ctx context.Context, engine Materializer, old *catalog.Entry, st *ast.CreateMaterializedTable,
	script string) error {
	if st.Mode != "" && (st.Mode == "FULL") != old.Materialized.Full {
		return ast.Errorf(st, "the REFRESH_MODE of a materialized table cannot change: drop it, and create it again")
	} else if !slices.Equal(st.Table.PartitionedBy, old.Table.PartitionedBy) {
		return ast.Errorf(st, "the PARTITIONED BY of a materialized table cannot change: drop it, and create it again")
	}
	if st.Table.Options != nil && !old.Materialized.External {
		return ast.Errorf(st, "WITH needs an Iceberg catalog: here the rows are kept in the state of a job")
	} else if st.Table.Options != nil {
		s.warn(IgnoredText("clause", "the table exists, and keeps its properties", []string{"WITH"}))
	}
	old = s.withErrorPolicy(old)
	e, shares, err := s.redefined(old, *st.Table, script)
	if err == nil && st.StartMode != "" {
		err = s.Catalog.CheckStartsAtBeginning(e)
	}
	if err != nil {
		return err
	}
	e.Materialized.Freshness = cmp.Or(st.Freshness, old.Materialized.Freshness)
	var note string
	if e.SameRows(old) {
		note, err = s.keepingState(ctx, engine, old, e)
	} else {
		note, err = s.replaceQuery(ctx, engine, old, e, shares)
	}
	if err == nil {
		s.config.Notes("materialized table " + old.Path[2] + " " + note)
	}
	return err
}

// keepingState gives old the freshness and the comments of e, which has the same rows.
func (s *Session) keepingState(ctx context.Context, engine Materializer, old, e *catalog.Entry) (note string, err error) {
	changed := func(stored *catalog.Entry) *catalog.Entry {
		next, m := *stored, *stored.Materialized
		next.Table, m.Freshness, m.Selected = e.Table, e.Materialized.Freshness, e.Materialized.Selected
		return next.With(m)
	}
	next := changed(old)
	switch m := old.Materialized; {
	case next.Text == old.With(*m).Text:
		return "is unchanged", nil
	case m.Dataflow != nil:
		_, err = s.changeMember(ctx, engine, old.Name(), func(d *dataflow) error {
			if !d.tables[old.Name()].SameRows(e) {
				return catalog.ErrChanged
			}
			d.tables[old.Name()] = changed(d.tables[old.Name()])
			return nil
		})
	default:
		err = s.changeAlone(ctx, engine, old, next)
	}
	return "is changed, and keeps its rows", err
}

// changeAlone stores next in place of old, which is in no dataflow. A running job is restarted for another freshness.
func (s *Session) changeAlone(ctx context.Context, engine Materializer, old, next *catalog.Entry) error {
	if err := s.Catalog.MayAlter(old.Path, old.Text); err != nil {
		return err
	}
	status, err := engine.TableStatus(ctx, old.Name(), old.Materialized.ID)
	if err != nil {
		return err
	} else if !status.Running || old.Materialized.Full || next.Materialized.Freshness == old.Materialized.Freshness {
		return s.Catalog.PutMaterialized(next, old.Text, *next.Materialized)
	}
	if err := suspendMaterialized(ctx, engine, old); err != nil {
		return err
	}
	next.Text = old.Text // which resumeAlone replaces
	_, err = s.resumeAlone(ctx, engine, next)
	return err
}
