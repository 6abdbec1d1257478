package session

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"time"

	"github.com/weirstream/weir/internal/jobconfig"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/tablechange"
)

// This file hands a planned statement to the leader, which ends the old jobs, starts the next, and writes the catalog.

// TableChange is a statement on materialized tables, as the leader needs it.
type TableChange struct {
	tablechange.Change
	tablechange.Entries
	// Job is nil if none runs afterwards. It has the parallelism of the job that it replaces, unless Rescales is set.
	Job      *Job
	Rescales bool
	// Interrupted is closed when the user cancels the statement. A Bounded change is then undone; the others are too short for that.
	Interrupted <-chan struct{}
}

var (
	// ErrOutdated is wrapped by the error of Materializer.ChangeTables if another statement came first.
	ErrOutdated = errors.New("the statement has had no effect")
	// ErrNotPermitted is wrapped by it if the user may not change one of the tables, or their job.
	ErrNotPermitted = errors.New("the statement is not permitted")
	// ErrRolledBack is wrapped by it if the leader has undone the change.
	ErrRolledBack = errors.New("the statement is rolled back")
	// ErrSuspended is wrapped by it if neither the new job nor the old one could start.
	ErrSuspended = errors.New("remove the cause, and RESUME one")
	// ErrPending is wrapped by it if the change may still be in progress.
	ErrPending = errors.New("the outcome of the statement is not known")
)

// A statement that meets others is planned again after retryPause, for retryTime.
const retryPause, retryTime = 100 * time.Millisecond, 2 * time.Minute

// retryChanges calls change until it meets no other statement.
func retryChanges(ctx context.Context, change func() error) error {
	for began := time.Now(); ; {
		err := change()
		if !errors.Is(err, ErrOutdated) || time.Since(began) > retryTime {
			return err
		}
		select {
		case <-time.After(retryPause):
		case <-ctx.Done():
			return err
		}
	}
}

// changeTables sends a change to the leader, and waits for its outcome. If the statement is canceled meanwhile, it still waits for up to
// cleanupTime. It returns the id of the job that the change has started, if any.
func (s *Session) changeTables(statement context.Context, engine Materializer, c TableChange) (string, error) {
	if err := statement.Err(); err != nil {
		return "", err
	}
	if s.replaced != nil {
		stored := map[string]*catalog.Entry{s.replaced.Name(): s.replaced}
		maps.Copy(stored, c.Stored)
		c.Stored = stored
	}
	if c.Job != nil && s.changesParallelism(c.Job.Settings) {
		parallelism := s.Settings[jobconfig.Parallelism]
		c.Rescales, c.Job.Settings[jobconfig.Parallelism] = true, parallelism
		for name, e := range c.Drafts {
			m := *e.Materialized
			m.Settings = maps.Clone(m.Settings)
			m.Settings[jobconfig.Parallelism] = parallelism
			c.Drafts[name] = e.With(m)
		}
	}
	ctx, cancel := uninterrupted(statement)
	defer cancel()
	var own []catalog.Input
	c.Releases, own = s.abandonedInputs(c)
	c.Interrupted = statement.Done()
	id, warnings, err := engine.ChangeTables(ctx, c)
	for _, w := range warnings {
		s.warn(w)
	}
	if err == nil {
		s.ReleaseSlots(ctx, own)
	} else if c.Bounded && statement.Err() != nil {
		err = fmt.Errorf("%w: %w", statement.Err(), err)
	}
	return id, err
}

// rescaling lets the statement give a job the session's parallelism, until the result is called.
func (s *Session) rescaling() (end func()) {
	s.rescales = true
	return func() { s.rescales = false }
}

// changesParallelism reports whether the statement asks for another parallelism than the settings of a table have.
func (s *Session) changesParallelism(stored map[string]string) bool {
	asked := s.Settings[jobconfig.Parallelism]
	return s.rescales && asked != "" && asked != stored[jobconfig.Parallelism]
}

// ownJobChange replaces the table old by next, which has a job of its own. One of the two may be nil.
func ownJobChange(old, next *catalog.Entry, job *Job) (c TableChange) {
	c.Job = job
	if old != nil {
		c.Subject, c.Stored = old.Name(), map[string]*catalog.Entry{old.Name(): old}
		c.Ends = []tablechange.Job{tablechange.Job(jobOf(old))}
	}
	if next != nil {
		c.Subject, c.Drafts = next.Name(), map[string]*catalog.Entry{next.Name(): next}
	} else if old.Materialized.External {
		c.Storage = old.Path
	}
	return c
}

// recomputation returns the change that computes a table from scratch, in a job of its own. If the job is bounded, queries get the new
// table only when the job has finished.
func recomputation(old, next *catalog.Entry, job *Job) TableChange {
	if job.Bounded {
		m := *next.Materialized
		m.Refreshed = time.Now()
		next = next.With(m)
	}
	c := ownJobChange(old, next, job)
	c.FromScratch, c.Bounded = true, job.Bounded
	return c
}
