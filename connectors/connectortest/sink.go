package connectortest

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"testing"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/timeservice"
)

// SinkCase describes a sink to verify.
type SinkCase[T comparable] struct {
	// New returns the sink with an empty output, and a function that reads the visible records, in any order. It is
	// called for every run of the scenario.
	New func(t testing.TB) (sink connectors.Sink[T], visible func() []T)
	// Records are written in order. They must all be different.
	Records []T
	// Every is the number of records between checkpoints; 0 means 3.
	Every int
	// Interval is the time that passes per record; 0 means 1 ms.
	Interval flow.Time
	// All runs every combination of first crash, second crash and zombie writers. By default the combinations take
	// turns, a quarter each.
	All bool
	// AtEnd, if not nil, is called after every run. zombies is true if writers of failed attempts kept running for a
	// while, or if there was an earlier Run; in both cases something may have been left behind.
	AtEnd func(t testing.TB, how string, zombies bool)
}

// crash is a point at which the job fails.
type crash uint8

const (
	never         crash = iota
	afterWrite          // of some records, after a checkpoint
	amidPrepare         // some subtasks prepared
	afterPrepare        // all did
	afterSnapshot       // and gave their state, but the checkpoint is not complete
	afterComplete       // it is, but nothing was committed
	amidCommit          // the first half was
	afterCommit         // all was, but nobody knows
	crashes
)

func (c crash) String() string {
	return [...]string{"never", "after write", "amid prepare", "after prepare", "after snapshot", "after complete", "amid commit", "after commit"}[c]
}

// VerifySink writes records through a sink, with checkpoints in between. It fails the simulated job at every step of
// every checkpoint, and again in the next attempt. It resumes from the last completed checkpoint at the same, a lower
// and a higher parallelism, while the writers of the failed attempt keep running for a while.
//
// It fails t unless every record is visible exactly once at the end, or if a record is ever visible that no completed
// checkpoint covers.
func VerifySink[T comparable](t testing.TB, c SinkCase[T]) {
	t.Helper()
	if c.Every == 0 {
		c.Every = 3
	}
	if c.Interval == 0 {
		c.Interval = 1
	}
	checkpoints := (len(c.Records) + c.Every - 1) / c.Every
	variant := 0
	for _, scale := range [][]int{{2, 2, 2}, {3, 1, 2}, {1, 3, 2}} {
		c.run(t, scale, 0, never, never, false, false)
		for at := range checkpoints {
			for first := afterWrite; first < crashes; first++ {
				all := []struct {
					second  crash
					zombies bool
				}{{first, true}, {never, false}, {afterPrepare, false}, {never, true}}
				if !c.All { // each of them in turn
					variant++
					all = all[variant%len(all):][:1]
				}
				for i, v := range all {
					c.run(t, scale, at, first, v.second, v.zombies, (variant+i)%3 == 1)
				}
			}
		}
	}
}

// run runs the script once. At checkpoint number at (from 0) of the first attempt it fails at first; the second attempt
// fails at second, at its first checkpoint. cold says that the second attempt is the first one of a new submission that
// starts from the checkpoint: another Run.
func (c SinkCase[T]) run(t testing.TB, scale []int, at int, first, second crash, zombies, cold bool) {
	t.Helper()
	how := fmt.Sprintf("parallelism %v, crash %v of checkpoint %d, then %v, zombies %v, cold %v", scale, first, at+1, second, zombies, cold)
	sink, visible := c.New(t)
	if err := sink.Check(); err != nil {
		t.Fatalf("%s: %v", how, err)
	}
	j := &job[T]{SinkCase: c, sink: sink, visible: visible, clock: timeservice.NewManual(1_000_000), next: 1, zombies: zombies, run: "run-1"}
	for attempt, p := range scale {
		point, when := never, -1
		switch attempt {
		case 0:
			point, when = first, at
		case 1:
			point, when = second, 0
		}
		n := flow.Attempt(attempt + 1)
		if cold && attempt > 0 && j.complete != nil {
			if attempt == 1 {
				j.run = "run-2"
			}
			if j.run == "run-2" {
				n = flow.Attempt(attempt)
			}
		}
		done, err := j.attempt(n, p, point, when)
		if err != nil {
			t.Fatalf("%s: attempt %d: %v", how, attempt+1, err)
		}
		if done {
			break
		}
	}
	j.exorcise()
	if err := j.verify(true); err != nil {
		t.Fatalf("%s: at the end: %v", how, err)
	}
	if c.AtEnd != nil {
		c.AtEnd(t, how, zombies || j.run != "run-1")
	}
}

// job is the engine's part: checkpoints and what they hold.
type job[T comparable] struct {
	SinkCase[T]
	sink    connectors.Sink[T]
	visible func() []T
	clock   *timeservice.Manual
	next    flow.CheckpointID
	zombies bool
	run     string

	writers []connectors.Writer[T] // of the running attempt
	dead    []connectors.Writer[T]
	pending [][][]byte // committables by subtask, not committed as far as the job knows

	complete *checkpoint // the newest
	position int         // records before it, for the running attempt: written so far
}

type checkpoint struct {
	states   [][]byte
	pending  [][][]byte // by subtask
	position int
}

// attempt goes on from the last complete checkpoint and reports whether it came to the end.
func (j *job[T]) attempt(n flow.Attempt, parallelism int, point crash, when int) (done bool, err error) {
	committers, err := j.restore(n, parallelism)
	defer func() {
		for _, k := range committers {
			if k != nil {
				err = errors.Join(err, k.Close())
			}
		}
		j.dead, j.writers = append(j.dead, j.writers...), nil
		j.haunt()
	}()
	if err != nil {
		return false, fmt.Errorf("restore: %w", err)
	}
	j.haunt()
	for k := 0; ; k++ {
		here := never
		if k == when {
			here = point
		}
		for range j.Every {
			if j.position == len(j.Records) {
				break
			}
			if err := j.write(j.Records[j.position]); err != nil {
				return false, err
			}
			j.position++
		}
		if here == afterWrite {
			return false, nil
		}
		last := j.position == len(j.Records)
		crashed, err := j.checkpoint(committers, here, last)
		if err != nil || crashed {
			return false, err
		}
		if last {
			return true, nil
		}
	}
}

func (j *job[T]) write(v T) error {
	j.clock.Set(j.clock.Now() + j.Interval)
	w := j.writers[j.position%len(j.writers)]
	if err := w.Write(&v, j.clock.Now()); err != nil {
		return fmt.Errorf("write: %w", err)
	}
	if j.position%2 == 0 {
		return w.Flush()
	}
	return nil
}

// restore makes writers and committers, and commits what the checkpoint has.
func (j *job[T]) restore(n flow.Attempt, parallelism int) (committers []connectors.Committer, err error) {
	c := j.complete
	if c == nil {
		c = &checkpoint{}
	}
	j.position = c.position
	states, pending := make([][][]byte, parallelism), make([][][]byte, parallelism)
	for i, s := range c.states {
		states[i%parallelism] = append(states[i%parallelism], s)
	}
	for i, p := range c.pending {
		pending[i%parallelism] = append(pending[i%parallelism], p...)
	}
	j.pending = pending
	for i := range parallelism {
		ctx := connectors.WriterContext{
			Job: "job", UID: "sink", Name: "sink", Subtask: i, Parallelism: parallelism, Attempt: n, Run: j.run, Fresh: j.complete == nil,
			Clock: j.clock, Log: slog.New(slog.DiscardHandler),
		}
		k, err := j.sink.Committer(ctx)
		if err != nil {
			return committers, err
		}
		committers = append(committers, k)
		w, err := j.sink.Writer(ctx, states[i])
		if err != nil {
			return committers, err
		}
		j.writers = append(j.writers, w)
	}
	for i, k := range committers {
		r, ok := k.(connectors.Recoverer)
		if !ok {
			continue
		}
		all := connectors.Recovery{States: c.states}
		for _, p := range c.pending {
			all.Committables = append(all.Committables, p...)
		}
		if len(c.pending) == parallelism { // each has its own
			all = connectors.Recovery{States: states[i], Committables: pending[i]}
		}
		if err := r.Recover(context.Background(), all); err != nil {
			return committers, fmt.Errorf("recover: %w", err)
		}
	}
	return committers, j.commit(committers)
}

// settle waits until what a writer prepared is durable.
func settle[T any](w connectors.Writer[T]) error {
	if s, ok := w.(connectors.Settler); ok {
		if wait := s.Settle(); wait != nil {
			return wait()
		}
	}
	return nil
}

// checkpoint goes through the steps of one checkpoint up to the crash, if there is one.
func (j *job[T]) checkpoint(committers []connectors.Committer, point crash, last bool) (crashed bool, err error) {
	id := j.next
	j.next++
	c := &checkpoint{position: j.position}
	for i, w := range j.writers {
		out, err := w.Prepare(id, last)
		if err != nil {
			return false, fmt.Errorf("prepare: %w", err)
		}
		if err := settle(w); err != nil {
			return false, fmt.Errorf("settle: %w", err)
		}
		j.pending[i] = append(j.pending[i], out...)
		if point == amidPrepare {
			return true, nil
		}
	}
	if point == afterPrepare {
		return true, nil
	}
	for _, w := range j.writers {
		states, err := w.Snapshot()
		if err != nil {
			return false, fmt.Errorf("snapshot: %w", err)
		}
		c.states = append(c.states, states...)
	}
	if err := j.verify(false); err != nil || point == afterSnapshot {
		return true, err
	}
	for _, p := range j.pending {
		c.pending = append(c.pending, slices.Clone(p))
	}
	j.complete = c
	switch point {
	case afterComplete:
		return true, nil
	case amidCommit:
		for i, k := range committers {
			if half := j.pending[i][:(len(j.pending[i])+1)/2]; k != nil && len(half) > 0 {
				if err := k.Commit(context.Background(), half); err != nil {
					return true, fmt.Errorf("commit: %w", err)
				}
			}
		}
		return true, nil
	}
	return point == afterCommit, j.commit(committers)
}

// commit commits all that is pending, twice, as after an answer that was lost.
func (j *job[T]) commit(committers []connectors.Committer) error {
	for range 2 {
		for i, k := range committers {
			if len(j.pending[i]) == 0 {
				continue
			}
			if k == nil {
				return errors.New("there are committables, and no committer")
			}
			if err := k.Commit(context.Background(), j.pending[i]); err != nil {
				return fmt.Errorf("commit: %w", err)
			}
		}
	}
	for i := range j.pending {
		if h, ok := j.writers[i].(connectors.CommitHearer); ok && len(j.pending[i]) > 0 {
			h.Committed(j.pending[i])
		}
		j.pending[i] = nil
	}
	return j.verify(false)
}

// haunt lets the writers of dead attempts go on; what they do must not matter, and whether it works neither.
func (j *job[T]) haunt() {
	if !j.zombies {
		return
	}
	for i, w := range j.dead {
		v := j.Records[i%len(j.Records)]
		if w.Write(&v, 0) == nil && i%2 == 0 {
			_, _ = w.Prepare(j.next, false)
			_ = settle(w)
			_, _ = w.Snapshot()
		}
	}
}

func (j *job[T]) exorcise() {
	for _, w := range j.dead {
		_ = w.Close()
	}
}

// verify compares what is visible with the records before the last complete checkpoint: nothing else, nothing twice, and
// at the end all.
func (j *job[T]) verify(end bool) error {
	may, seen := map[T]bool{}, map[T]int{}
	if j.complete != nil {
		for _, v := range j.Records[:j.complete.position] {
			may[v] = true
		}
	}
	for _, v := range j.visible() {
		if seen[v]++; seen[v] > 1 {
			return fmt.Errorf("%+v is visible twice", v)
		}
		if !may[v] {
			return fmt.Errorf("%+v is visible, and no complete checkpoint has it", v)
		}
	}
	if end && len(seen) != len(j.Records) {
		for _, v := range j.Records {
			if seen[v] == 0 {
				return fmt.Errorf("%d of %d records are visible; the first missing is %+v", len(seen), len(j.Records), v)
			}
		}
	}
	return nil
}
