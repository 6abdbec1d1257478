package journal

import (
	"context"
	"encoding/json"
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

// maxWriters is how many attempts a progress record remembers. A checkpoint has the pending commits of a few at most.
const maxWriters = 100

// longCommit is the time after which a running commit is reported. Checkpoints complete meanwhile, so nothing else shows it.
const longCommit = time.Minute

// progress is a store's record of one pipeline (I2).
type progress struct {
	// N is the last commit that has begun, and Version is that of the last step that is applied.
	N       uint64 `json:"n"`
	Version uint64 `json:"version"`
	// Writers say whose commits were applied: each from its From on, up to the next one's.
	Writers []turn `json:"writers"`
	// Stopped has the targets that have refused a step, by their IDs.
	Stopped map[uint64]*stop `json:"stopped,omitempty"`
	// Prefilled is as in replica.Layout, by the targets' IDs.
	Prefilled map[uint64]bool `json:"prefilled,omitempty"`
}

type turn struct {
	Writer string `json:"writer"`
	From   uint64 `json:"from"`
}

// stop is a step that a target has refused.
type stop struct {
	Version uint64 `json:"version"`
	Reason  string `json:"reason"`
	// Diverged says that the table has missed a change of its definition. Resumed says that a new copy is under way.
	Diverged bool `json:"diverged,omitempty"`
	Resumed  bool `json:"resumed,omitempty"`
	// Foreign says that the table may be somebody else's, so only a requested copy may replace its rows.
	Foreign bool `json:"foreign,omitempty"`
	// Kept is the shape that a Diverged table still has, or nil if that is not known.
	Kept *Shape `json:"kept,omitempty"`
}

// miss records that the target does not get a step.
func (p *stop) miss(s *Step) {
	if !p.Diverged && s.changesDefinition() {
		p.Diverged, p.Kept = true, s.kept()
	}
	p.Foreign = p.Foreign || s.Action == Create || s.Action == Rename
}

func (p *progress) load(ctx context.Context, s Store, pipeline string) error {
	*p = progress{Stopped: map[uint64]*stop{}, Prefilled: map[uint64]bool{}}
	encoded, err := s.Load(ctx, "progress/"+pipeline)
	if err != nil || encoded == nil {
		return err
	}
	return json.Unmarshal(encoded, p)
}

func (p *progress) save(ctx context.Context, s Store, pipeline string) error {
	encoded, err := json.Marshal(p)
	if err != nil {
		return err
	}
	return s.Save(ctx, "progress/"+pipeline, encoded)
}

// writerOf returns the attempt that has made a commit, or the last one for a commit that has not begun.
func (p *progress) writerOf(n uint64) (writer string) {
	for _, t := range p.Writers {
		if t.From <= n {
			writer = t.Writer
		}
	}
	return writer
}

var errOlderCheckpoint = connectors.Permanent(errors.New("the target has changes from after the restored checkpoint; resume from the " +
	"pipeline's latest checkpoint, or start it without one"))

// begin checks that a commit is the next one, or one that has begun before.
func (p *progress) begin(c *commit) error {
	switch writer := p.writerOf(c.N); {
	case c.N > p.N+1:
		return connectors.Permanent(fmt.Errorf("the target lacks the changes of earlier checkpoints: %s records %d commits of this "+
			"pipeline, and the job has made %d; it is another server, or it was restored from a backup. Start the pipeline without its "+
			"checkpoint", Table, p.N, c.N-1))
	case c.N <= p.N && writer != c.Writer:
		return errOlderCheckpoint
	case writer != c.Writer:
		p.Writers = append(p.Writers[max(0, len(p.Writers)-maxWriters):], turn{c.Writer, c.N})
	}
	p.N = max(p.N, c.N)
	return nil
}

// committer applies the steps of completed checkpoints.
type committer struct {
	id      string // of the attempt
	store   Store
	options replica.Options
	log     *slog.Logger
	swept   bool // of the bodies that earlier attempts have staged
	// applying is the step that the store is at, or nil.
	applying atomic.Pointer[Step]
}

func (c *committer) Close() error { return c.store.Close() }

func (c *committer) Commit(ctx context.Context, committables [][]byte) error {
	for _, encoded := range committables {
		next, err := decodeCommit(encoded)
		if err != nil {
			return connectors.Permanent(err)
		}
		if err := c.commit(ctx, next); err != nil {
			return err
		}
	}
	return nil
}

func (c *committer) commit(ctx context.Context, next *commit) error {
	defer announceCommit(c.id, next.Written)()
	defer timeservice.Wall{}.AfterFunc(longCommit, c.reportLongCommit).Stop()
	for done := false; !done; {
		var failed *Step
		err := c.update(ctx, next, func(ctx context.Context, p *progress) (err error) {
			done, failed, err = c.advance(ctx, p, next)
			return err
		})
		if refusal := new(Refusal); errors.As(err, &refusal) && failed != nil {
			err = c.refused(ctx, next, failed, refusal)
		}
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
		if err := work(ctx, &p); err != nil {
			return err
		}
		return p.save(ctx, c.store, next.Pipeline)
	})
}

// advance applies as many steps as may be repeated together. With an error it returns the step that has failed.
func (c *committer) advance(ctx context.Context, p *progress, next *commit) (done bool, failed *Step, err error) {
	transactional, first := c.store.Transactional(), true
	for _, s := range next.Steps {
		if s.Version <= p.Version {
			continue
		}
		alone := s.Action != Write && (s.Action != Truncate || !transactional) || s.Staged != "" && !transactional
		if alone && !first {
			return false, nil, nil
		}
		if step := *s; p.admit(&step) {
			err := c.apply(ctx, p, &step)
			if err == nil {
				err = c.noteRemoval(ctx, p, &step)
			}
			if err != nil {
				return false, s, err
			}
		} else if s.Action == Swap { // no later step knows the copy
			drop := &Step{Action: Drop, Version: s.Version, Target: s.Target, Table: s.From, Copy: true}
			if err := c.apply(ctx, p, drop); err != nil {
				return false, drop, err
			}
		}
		p.Version, first = s.Version, false
		if alone {
			return false, nil, nil
		}
	}
	return true, nil, nil
}

func (s *Step) changesDefinition() bool { return s.Action != Write && s.Action != Truncate }

// admit reports whether a step is to be applied, and follows the stop of its target (I3).
func (p *progress) admit(s *Step) bool {
	stop := p.Stopped[s.Target]
	switch {
	case stop == nil:
		return true
	case s.Version <= stop.Version:
		return false
	case s.Action == Drop && !s.Copy:
		delete(p.Stopped, s.Target)
		return !stop.Diverged // if it is, the name may be that of somebody else's table
	case s.Action == Drop, s.Action == Rename && !stop.Diverged:
		return true
	case s.Action == CreateCopy && stop.Foreign && !s.Requested:
		stop.Version, stop.Resumed = s.Version, false // the writer then stops the source again
	case s.Action == CreateCopy:
		stop.Resumed = true
	case s.Action == Swap && stop.Resumed:
		delete(p.Stopped, s.Target)
	}
	if stop.Diverged {
		s.Reshaped, s.Was, s.Renamed = true, stop.Kept, nil
	}
	if !stop.Resumed {
		stop.miss(s)
	}
	return stop.Resumed
}

// refused stops the target of a step.
func (c *committer) refused(ctx context.Context, next *commit, s *Step, why error) error {
	why = fmt.Errorf("cannot %s %s: %w", s.Action, s.Table, why)
	if c.options.Behavior == replica.Exception || c.options.Bounded {
		return connectors.Permanent(why)
	}
	if s.Action == Drop {
		c.log.Error("a table stays, and is emptied if possible; drop it by hand", "error", why)
		err := c.update(ctx, next, func(ctx context.Context, p *progress) error {
			if p.Version >= s.Version {
				return nil
			}
			return c.store.Apply(ctx, &Step{Action: Truncate, Version: s.Version, Table: s.Table})
		})
		if err != nil && !errors.As(err, new(*Refusal)) {
			return err
		}
	}
	return c.update(ctx, next, func(_ context.Context, p *progress) error {
		old := p.Stopped[s.Target]
		switch {
		case p.Version >= s.Version: // another attempt has been faster
		case s.Action == Drop:
			p.Version = s.Version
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
