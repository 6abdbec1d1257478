package journal

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/timeservice"
)

// longCommit is the time after which a running commit is reported. Checkpoints complete meanwhile, so nothing else shows it.
const longCommit = time.Minute

// committer applies the steps of completed checkpoints.
type committer struct {
	id      string // of the attempt
	store   Store
	options replica.Options
	log     *slog.Logger
	swept   bool // of the bodies that earlier attempts have staged
	clock   timeservice.Clock
	// maxQueued bounds the bytes of all queues. retryAt has the times of their next tries by their IDs, on the monotonic clock.
	maxQueued int64
	retryAt   map[uint64]int64
	queues    []*queue // of the last progress record
	// applying is the step that the store is at, or nil.
	applying atomic.Pointer[Step]
}

func (c *committer) Close() error { return c.store.Close() }

func (c *committer) Commit(ctx context.Context, committables [][]byte) (err error) {
	var next *commit
	for i, encoded := range committables {
		next, err = decodeCommit(encoded)
		if err != nil {
			return connectors.Permanent(err)
		}
		err = c.commit(ctx, next)
		if errors.Is(err, errCannotQueue) {
			return c.resume(ctx, next, committables[i:])
		} else if err != nil {
			return err
		}
	}
	return c.resume(ctx, next, nil)
}

func (c *committer) commit(ctx context.Context, next *commit) error {
	defer announceCommit(c.id, next.Written)()
	defer timeservice.Wall{}.AfterFunc(longCommit, c.reportLongCommit).Stop()
	for done := false; !done; {
		err := c.try(ctx, next, func(ctx context.Context, p *progress) (failed *Step, err error) {
			done, failed, err = c.advance(ctx, p, next)
			return failed, err
		})
		if err != nil {
			return err
		}
	}
	if c.swept && !slices.ContainsFunc(next.Steps, func(s *Step) bool { return s.Staged != "" }) {
		return nil
	}
	err := c.store.Do(ctx, "", func(ctx context.Context) error {
		return c.store.Discard(ctx, stagedKey(next.Pipeline, 0), stagedKey(next.Pipeline, next.N+1))
	})
	c.swept = err == nil
	return err
}

func (c *committer) reportLongCommit() {
	what := "update " + Table
	if s := c.applying.Load(); s != nil {
		what = fmt.Sprint(s.Action, " ", s.Table)
	}
	c.log.Warn("a commit has run for a minute, and the changes of all tables wait for it; look for locks and long statements in the target",
		"doing", what)
}

// try is update for work that applies steps. If one fails for a reason that concerns only its target, it stops or postpones that target.
func (c *committer) try(ctx context.Context, next *commit, work func(context.Context, *progress) (failed *Step, _ error)) error {
	var failed *Step
	began := c.clock.Nanos()
	err := c.update(ctx, next, func(ctx context.Context, p *progress) (err error) {
		failed, err = work(ctx, p)
		if failed != nil {
			return c.classify(err)
		}
		return err
	})
	if why, ok := errors.AsType[blockage](err); ok {
		return c.postpone(ctx, next, failed, why, began)
	}
	if why, ok := errors.AsType[*Refusal](err); ok && failed != nil {
		return c.refused(ctx, next, failed, why)
	}
	return err
}

// update saves the progress record after work has changed it.
func (c *committer) update(ctx context.Context, next *commit, work func(context.Context, *progress) error) error {
	return c.store.Do(ctx, next.Pipeline, func(ctx context.Context) error {
		var p progress
		if err := p.load(ctx, c.store, next.Pipeline); err != nil {
			return err
		}
		if err := p.begin(next); err != nil {
			return err
		}
		err := work(ctx, &p)
		c.queues = p.Queues
		if err != nil {
			return err
		}
		return p.save(ctx, c.store, next.Pipeline)
	})
}

// advance applies as many steps as may be repeated together. With an error it returns the step that has failed.
func (c *committer) advance(ctx context.Context, p *progress, next *commit) (done bool, failed *Step, err error) {
	first := true
	for _, s := range next.Steps {
		if s.Version <= p.Version {
			continue
		}
		queues, alone := p.queuesOf(s), c.appliesAlone(s)
		stuck := len(queues) > 1 || queues != nil && p.queuedBytes() > c.maxQueued
		switch {
		case (alone || stuck) && !first:
			return false, nil, nil
		case stuck:
			return false, nil, connectors.Permanent(errCannotQueue)
		case queues != nil:
			err = c.enqueue(ctx, queues[0], next, s)
		default:
			failed, err = c.take(ctx, p, s)
		}
		if err != nil {
			return false, failed, err
		}
		p.Version, first = s.Version, false
		if alone {
			return false, nil, nil
		}
	}
	return true, nil, nil
}

// appliesAlone reports whether the progress must be saved directly before and after a step (I2).
func (c *committer) appliesAlone(s *Step) bool {
	transactional := c.store.Transactional()
	return s.Action != Write && (s.Action != Truncate || !transactional) || s.Staged != "" && !transactional
}

// take applies a step, unless its target is stopped. With an error it returns the step that has failed.
func (c *committer) take(ctx context.Context, p *progress, s *Step) (failed *Step, err error) {
	switch step := *s; {
	case p.admit(&step):
		err = c.apply(ctx, p, &step)
		if err == nil {
			err = c.noteRemoval(ctx, p, &step)
		}
	case s.Action == Swap: // no later step knows the copy
		s = &Step{Action: Drop, Version: s.Version, Target: s.Target, Table: s.From, Copy: true}
		err = c.apply(ctx, p, s)
	}
	if err != nil {
		return s, err
	}
	return nil, nil
}

// refused stops the target of a step.
func (c *committer) refused(ctx context.Context, next *commit, s *Step, why error) error {
	why = fmt.Errorf("cannot %s %s: %w", s.Action, s.Table, why)
	if c.options.Behavior == replica.Exception || c.options.Bounded {
		return connectors.Permanent(why)
	}
	if s.Action == Drop {
		c.log.Error("a table stays, and is emptied if possible; drop it by hand", "error", why)
		began := c.clock.Nanos()
		err := c.update(ctx, next, func(ctx context.Context, p *progress) error {
			if *p.cursorOf(s) >= s.Version {
				return nil
			}
			return c.classify(c.store.Apply(ctx, &Step{Action: Truncate, Version: s.Version, Table: s.Table}))
		})
		if blocked, ok := errors.AsType[blockage](err); ok {
			return c.postpone(ctx, next, s, blocked, began)
		}
		if err != nil && !errors.As(err, new(*Refusal)) {
			return err
		}
	}
	return c.update(ctx, next, func(_ context.Context, p *progress) error {
		old := p.Stopped[s.Target]
		switch {
		case *p.cursorOf(s) >= s.Version: // another attempt has been faster
		case s.Action == Drop:
			*p.cursorOf(s) = s.Version
		default:
			now := &stop{Version: s.Version, Reason: why.Error()}
			if old != nil {
				now.Diverged, now.Kept, now.Foreign = old.Diverged, old.Kept, old.Foreign
			}
			now.miss(s)
			p.Stopped[s.Target] = now
		}
		return nil
	})
}

func (c *committer) apply(ctx context.Context, p *progress, s *Step) error {
	c.applying.Store(&Step{Action: s.Action, Table: s.Table})
	defer c.applying.Store(nil)
	if s.Action == Write {
		return c.write(ctx, s)
	}
	stored, err := c.store.Describe(ctx, s.Table)
	if err != nil {
		return err
	}
	switch s.Action {
	case Create:
		if stored != nil {
			return c.adopt(ctx, p, s, stored)
		} else if slices.Contains(c.options.Excluded, replica.CreateTable) {
			return Refusef("it does not exist, and %s is excluded; create it", replica.CreateTable)
		}
		err = c.setOwner(ctx, s.Table, s.Owner)
		if err != nil {
			return err
		}
	case Rename, CreateCopy:
		from, err := c.store.Describe(ctx, s.From)
		switch {
		case err != nil, s.Action == Rename && from == nil && stored != nil:
			return err
		case s.Action == Rename && stored != nil:
			return Refusef("%s is to get this name, and another table has it; a new copy would replace that table's rows", s.From)
		}
		s.Reshaped = s.Reshaped || from == nil
	case Alter:
		switch {
		case stored == nil:
			return Refusef("it does not exist")
		case s.Edit.Change == replica.RenameColumn && !slices.Contains(stored.Columns, s.Edit.OldName) &&
			slices.Contains(stored.Columns, s.Edit.Field.Name):
			return nil
		}
	case Drop:
		if stored == nil {
			return nil
		}
	}
	return c.store.Apply(ctx, s)
}

func (c *committer) write(ctx context.Context, s *Step) (err error) {
	body := s.body
	if s.Staged != "" {
		if body, err = c.store.Load(ctx, s.Staged); err != nil {
			return err
		} else if body == nil {
			return Refusef("its rows were staged in %s as %s, and someone has deleted them", Table, s.Staged)
		}
	}
	if err := s.decode(body); err != nil {
		return connectors.Permanent(err)
	}
	return c.store.Apply(ctx, s)
}
