package queries

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/weirstream/weir/internal/units"
)

// This file decides which queries are canceled when a limit is exceeded. There are three triggers. A query checks the limits as it works
// (check), its actor checks them periodically (enforce), and the node's memory guard asks for memory for the jobs (Shed).
//
// When the shared budget is exceeded, the largest queries are canceled first. When the heap of the process is nearly full, the query that
// notices it is canceled, unless that query is small.

const (
	memoryAdvice = "Narrow the query, aggregate smaller groups, or raise weir.query.memory.size"
	nodeIsShort  = "the node's memory is nearly full, and its jobs come first. Narrow the query, or raise weir.memory.size"
)

// A small query runs even if the heap is full. Its work is limited too, because it may hold memory that nothing counts.
const smallBytes, smallChecks = 4 << 20, 16

// smallPlanChecks replaces smallChecks for Statement.Plan. The planner checks once for each SELECT, and a job may have hundreds of tables.
const smallPlanChecks = 10_000

// isSmall reports whether the query may continue on a full heap.
func (q *Query) isSmall() bool {
	checks := q.checks.Load()
	return q.memory() <= smallBytes && (checks <= smallChecks || q.statement.Plan && checks <= smallPlanChecks)
}

// check returns an error if the query must end. The query's operators call it between batches, and before they allocate a large buffer.
// unallocated is the size of that buffer, or 0.
func (q *Query) check(unallocated int64) error {
	s := q.supervisor
	overMemory := s.pool.Used() > s.cfg.Memory
	switch {
	case q.ctx.Err() != nil:
	case overMemory && unallocated > 0 && s.mustYield(q):
		q.fail(ErrMemory, fmt.Sprintf("it needs %s more, and the node's queries may hold %s together. %s",
			units.Size(unallocated), units.Size(s.cfg.Memory), memoryAdvice))
	case overMemory || s.pool.OnDisk() > s.diskLimit.Load():
		s.enforce()
	}
	q.checks.Add(1)
	if q.ctx.Err() == nil && !q.isSmall() && !s.cfg.Fits(unallocated) {
		q.fail(ErrMemory, nodeIsShort)
	}
	return context.Cause(q.ctx)
}

// mustYield reports whether the queries that have not been canceled exceed the budget, and none of them is larger than q.
func (s *Supervisor) mustYield(q *Query) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	all, total := s.ranked((*Query).memory)
	return total+s.planned(0) > s.cfg.Memory && q.memory() >= all[0].bytes
}

// use is the bytes that a query holds.
type use struct {
	query *Query
	bytes int64
}

// ranked returns the running queries that have not been canceled (I2), the largest first, and their sum. The caller holds mu.
func (s *Supervisor) ranked(size func(*Query) int64) (all []use, total int64) {
	for _, q := range s.all {
		if !q.waits && q.ctx.Err() == nil {
			bytes := size(q)
			all, total = append(all, use{q, bytes}), total+bytes
		}
	}
	slices.SortStableFunc(all, func(a, b use) int { return cmp.Compare(b.bytes, a.bytes) })
	return all, total
}

// enforce cancels the largest queries until the others are within the budget, and admits those that fit.
func (s *Supervisor) enforce() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.limitDisk()
	s.trim((*Query).memory, max(s.cfg.Memory-s.planned(0), 0), ErrMemory, memoryAdvice)
	s.trim((*Query).disk, s.diskLimit.Load(), ErrDisk, "Narrow the query, free some space in weir.node.data-dir, or raise "+
		"weir.query.disk.size")
	s.admit()
}

// trim cancels the largest queries, as measured by size, until the others are within limit. Their errors wrap kind. The caller holds mu.
func (s *Supervisor) trim(size func(*Query) int64, limit int64, kind error, advice string) {
	if s.sum(size) <= limit {
		return
	}
	all, total := s.ranked(size)
	for _, u := range all {
		if total <= limit {
			return
		}
		total -= u.bytes
		u.query.fail(kind, fmt.Sprintf("it holds about %s, the most of any query, and the node's queries may hold %s together. %s",
			units.Size(u.bytes), units.Size(limit), advice))
	}
}

func (s *Supervisor) sum(size func(*Query) int64) (bytes int64) {
	for _, q := range s.all {
		bytes += size(q)
	}
	return bytes
}

// limitDisk leaves half of the free space to the state of jobs. The caller holds mu.
func (s *Supervisor) limitDisk() {
	if free, known := s.FreeDisk(); known {
		s.diskLimit.Store(min(s.cfg.Disk, (free+s.sum((*Query).disk))/2))
	}
}

// Shed implements memguard.Queries.
func (s *Supervisor) Shed(bytes int64, subscriptions bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.paused = true
	for _, q := range s.all {
		if q.ctx.Err() != nil {
			bytes -= q.memory()
		}
	}
	all, _ := s.ranked((*Query).memory)
	for _, u := range all {
		spared := u.query.statement.Subscription && !subscriptions || u.query.statement.Plan && u.query.isSmall()
		if bytes > 0 && !spared {
			bytes -= u.bytes
			u.query.fail(ErrMemory, nodeIsShort)
		}
	}
}

// Resume implements memguard.Queries.
func (s *Supervisor) Resume() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.paused = false
	s.admit()
}

// Count implements memguard.Queries.
func (s *Supervisor) Count() (admitted, canceling int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, q := range s.all {
		if q.waits {
			continue
		}
		admitted++
		if q.ctx.Err() != nil {
			canceling++
		}
	}
	return admitted, canceling
}
