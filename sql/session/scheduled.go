package session

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/catalog"
)

// RefreshScheduled computes a table with REFRESH_MODE = FULL again, for the leader's schedule. Unlike the statement REFRESH, that is an
// ordinary job and no change: it must not keep statements from the table, fill the history of changes, or wait for the end of a rolling
// upgrade.
func (s *Session) RefreshScheduled(ctx context.Context, path []string) error {
	name := ast.Name{Parts: path}
	s.statement = ctx
	engine, err := s.refresher(name)
	if err != nil {
		return err
	}
	e, _, err := s.findMaterialized(name)
	if err == nil {
		err = s.Catalog.MayAlter(e.Path, e.Text)
	}
	if err != nil {
		return err
	}
	job, err := s.refreshJob(e, "")
	if err == nil {
		e, _, err = s.analyzed(e)
	}
	if err != nil {
		return err
	}
	return s.runRefresh(ctx, engine, e, job)
}

func (s *Session) runRefresh(statement context.Context, engine Materializer, e *catalog.Entry, job Job) error {
	ctx, cancel := uninterrupted(statement)
	defer cancel()
	m := *e.Materialized
	m.Refreshed = time.Now()
	x, err := s.config.Engine.Start(ctx, job)
	if err != nil {
		return err
	}
	t := TableJob{e.Name(), x.ID()}
	if m.External { // a statement that has claimed the table since it was read may have missed this job
		err = s.Catalog.MayAlter(e.Path, e.Text)
	}
	if err == nil {
		m.Previous, err = nil, x.Wait(statement)
	}
	if err == nil {
		m.Jobs = []string{t.Job}
		err = s.Catalog.PutMaterialized(e, e.Text, m)
	}
	if err != nil {
		if left := engine.SuspendTable(ctx, t); left != nil {
			return fmt.Errorf("%w; cancel job %s, which was started for the table: %w", err, t.Job, left)
		}
		s.deleteCheckpoints(ctx, engine, t.Table, []string{t.Job})
		return err
	}
	unused := slices.DeleteFunc(slices.Clone(e.Materialized.Held()), func(job string) bool { return slices.Contains(m.Held(), job) })
	s.deleteCheckpoints(ctx, engine, t.Table, unused)
	return nil
}

// deleteCheckpoints frees the space of jobs that no table refers to. A failure only wastes that space.
func (s *Session) deleteCheckpoints(ctx context.Context, engine Materializer, table string, jobs []string) {
	for _, job := range jobs {
		if err := engine.DeleteTable(ctx, TableJob{table, job}); err != nil {
			s.warn(fmt.Sprintf("the checkpoints of job %s remain in the store: %v", job, err))
		}
	}
}
