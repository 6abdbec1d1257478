package queries

import (
	"context"
	"slices"

	"github.com/weirstream/weir/internal/scratch"
)

// This file puts the planning of SQL jobs under the budget. It never waits, because jobs come before queries.

// planText is what the planning of a job shows in place of its script, which may have secrets.
const planText = "PLAN"

// PlanNewJob calls plan as a query of a user, for a job that the cluster has not accepted yet. Like any query, it fails if it is the
// largest when the budget is exceeded.
func (s *Supervisor) PlanNewJob(ctx context.Context, user string, plan func(*scratch.Pool) error) (err error) {
	q, err := s.Begin(ctx, Statement{User: user, Text: planText, Plan: true})
	if err != nil {
		return err
	}
	defer func() { err = q.End(err) }()
	return plan(q.pool)
}

// PlanJob calls plan for a job that the cluster has accepted, and must deploy or recover. The budget does not fail it: the queries get
// only what it leaves.
func (s *Supervisor) PlanJob(plan func(*scratch.Pool) error) error {
	pool := s.pool.Share(func(int64) error {
		if s.pool.Used() > s.cfg.Memory {
			s.enforce()
		}
		return nil
	})
	s.mu.Lock()
	s.plans = append(s.plans, pool)
	s.mu.Unlock()
	defer func() {
		pool.ReleaseBuffers()
		s.mu.Lock()
		defer s.mu.Unlock()
		s.plans = slices.DeleteFunc(s.plans, func(other *scratch.Pool) bool { return other == pool })
		s.admit()
	}()
	return plan(pool)
}

// planned returns the bytes that the calls of PlanJob hold, where each counts for at least least. The caller holds mu.
func (s *Supervisor) planned(least int64) (bytes int64) {
	for _, pool := range s.plans {
		bytes += max(pool.Used(), least)
	}
	return bytes
}
