package session

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/internal/jobconfig"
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
	if st.Table.Options != nil && old.Materialized.External {
		s.warn(IgnoredText("clause", "the table exists, and keeps its properties", []string{"WITH"}))
	}
	defer s.rescaling()()
	old = s.withErrorPolicy(old)
	start, err := catalog.StartOf(st, time.Now())
	if err != nil {
		return err
	} else if st.StartMode == "" {
		start = old.Materialized.Start
	}
	define := func(start *catalog.Start) (*catalog.Entry, bool, error) {
		e, shares, err := s.redefined(old, *st.Table, start, script)
		if err == nil {
			e.Materialized.Freshness = cmp.Or(st.Freshness, old.Materialized.Freshness)
		}
		return e, shares, err
	}
	e, shares, err := define(start)
	if err == nil && st.StartMode != "" && start == nil {
		err = s.Catalog.CheckStartsAtBeginning(e)
	}
	if err != nil {
		return err
	}
	resumed, resumes := e, !strings.HasPrefix(st.StartMode, "FROM_")
	if start != old.Materialized.Start {
		resumed, _, _ = define(old.Materialized.Start) // it is nil if the new query cannot start as the old one did
	}
	var note string
	switch {
	case resumed != nil && !old.IsQueued() && resumed.SameRows(old) && (resumes || start.SameMode(old.Materialized.Start)):
		note, err = s.keepingState(ctx, engine, old, resumed)
	case resumes:
		note, err = s.replaceQuery(ctx, engine, old, e, resumed, shares)
	default:
		note, err = s.replaceQuery(ctx, engine, old, e, nil, shares)
	}
	if err == nil {
		s.config.Notes("materialized table " + old.Path[2] + " " + note)
	}
	return err
}

// keepingState gives old the freshness, the options and the comments of e, which has the same rows.
func (s *Session) keepingState(ctx context.Context, engine Materializer, old, e *catalog.Entry) (note string, err error) {
	changed := func(stored *catalog.Entry) *catalog.Entry {
		next, m := *stored, *stored.Materialized
		next.Table, m.Freshness, m.Selected, m.Options = e.Table, e.Materialized.Freshness, e.Materialized.Selected, e.Materialized.Options
		m.Inferred = e.Materialized.Inferred
		return next.With(m)
	}
	rescales := s.rescalesNow(ctx, engine, old)
	if changed(old).Text == old.With(*old.Materialized).Text && !rescales {
		if old.Materialized.Failure != "" {
			s.warn("materialized table " + old.Path[2] + " has failed, and stays so: remove the cause, and RESUME it")
		}
		return "is unchanged", nil
	}
	return "is changed, and keeps its rows", s.changeStorage(ctx, engine, old, func(stored *catalog.Entry) (*catalog.Entry, error) {
		if !stored.SameRows(e) {
			return nil, catalog.ErrChanged
		}
		return changed(stored), nil
	})
}

// rescalesNow reports whether the statement gives the job of a table another parallelism. It warns if that does not run.
func (s *Session) rescalesNow(ctx context.Context, engine Materializer, e *catalog.Entry) bool {
	if !s.changesParallelism(e.Materialized.Settings) {
		return false
	}
	status, _ := engine.TableStatus(ctx, e.Name(), e.Materialized.ID) // a table that cannot be read is not being refreshed
	if !status.Running && !status.Replacing {
		s.warn(IgnoredText("setting", "no job of the table runs: set it for RESUME", []string{jobconfig.Parallelism}))
		s.rescales = false
	}
	return s.rescales
}

// changeStorage replaces the entry of a table by one with the same rows, and restarts its job from the last checkpoint.
func (s *Session) changeStorage(ctx context.Context, engine Materializer, old *catalog.Entry,
	change func(stored *catalog.Entry) (*catalog.Entry, error)) error {
	if old.Materialized.Dataflow != nil {
		_, err := s.changeMember(ctx, engine, old.Name(), func(d *dataflow) (err error) {
			d.tables[old.Name()], err = change(d.tables[old.Name()])
			return err
		})
		return err
	}
	next, err := change(old)
	if err != nil {
		return err
	}
	return s.changeAlone(ctx, engine, old, next)
}

// changeAlone stores next in place of old, which is in no dataflow. Its job is restarted if the change concerns that. One that
// has finished runs again from its end, to build or to drop an index.
func (s *Session) changeAlone(ctx context.Context, engine Materializer, old, next *catalog.Entry) error {
	if err := s.Catalog.MayAlter(old.Path, old.Text); err != nil {
		return err
	}
	status, err := engine.TableStatus(ctx, old.Name(), old.Materialized.ID)
	if err != nil {
		return err
	}
	was, m := old.Materialized, next.Materialized
	reindexes := len(m.Indexes) != len(was.Indexes)
	changesJob := reindexes || m.Freshness != was.Freshness || !maps.Equal(m.Options, was.Options) || s.changesParallelism(m.Settings)
	if restarts := status.Running && changesJob || status.Finished && reindexes; m.Full || !restarts {
		return s.Catalog.PutMaterialized(next, old.Text, *next.Materialized)
	}
	_, err = s.restartAlone(ctx, engine, old, next, status.Location)
	return err
}
