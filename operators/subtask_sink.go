package operators

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"reflect"
	"sync/atomic"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/partialcommit"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/keyed"
)

// Limits of committing: how often a commit is tried before the job fails, and the pause between two tries, in
// milliseconds, which doubles up to the maximum.
const (
	maxCommitTries = 12
	firstRetry     = flow.Time(50)
	maxRetry       = flow.Time(5000)
)

// The sink's sections.
const (
	sinkWriters = "sink.writers"
	sinkPending = "sink.pending"
	sinkFormat  = "bytes"
	// sinkInherited tells all subtasks of pending committables that a rescale has dealt out. Without it the subtask that cleans up for
	// their writer would take them for lost after the next restore.
	sinkInherited = "sink.inherited"
	// sinkOldest has the time of the oldest record in a subtask's committables, as a list of one varint. It is only for monitoring.
	sinkOldest = "sink.oldest"
)

// Sink writes records and commits them in step with the checkpoints: what was written before a barrier is prepared at the
// barrier, kept in the checkpoint, and committed when that is complete. After a restore what the checkpoint kept is
// committed again.
type Sink struct {
	in        InputPort
	start     func(ctx *Context, wc connectors.WriterContext, states [][]byte) (writer, error) // fills in the input
	commits   func(wc connectors.WriterContext) (connectors.Committer, error)
	openState func(*keyed.Store) error // nil unless the sink is a statefulSink
	ctx       *Context
	writer    writer
	committer connectors.Committer
	use       atomic.Int32  // what the committer is in: unused, working or closing
	left      chan struct{} // closed when the work under way is over
	pending   []prepared
	completed flow.CheckpointID
	busy      bool // a commit is under way
	inherits  bool // pending[0] may be of other subtasks
	postponed bool // pending[0] is the rest of a partial commit
	tries     int
	retryAt   flow.Time
	flushAt   flow.Time            // of a connectors.Deferrer
	recovery  *connectors.Recovery // for a committer that has still to clean up
	followed  []flow.Trace         // records written since the last barrier
	taken     int64                // records, or rows of Bundles
	info      connectors.WriterInfo
	waiting   uncommitted
}

// What the committer is in. Work and Close are never at once, and who comes second closes it.
const (
	unused int32 = iota
	working
	closing
)

// prepared is what one checkpoint is to commit.
type prepared struct {
	id           flow.CheckpointID
	committables [][]byte
	followed     []flow.Trace // that become visible with it
}

// writer is what a connectors.Writer does without seeing a record.
type writer interface {
	Flush() error
	Prepare(id flow.CheckpointID, last bool) ([][]byte, error)
	Snapshot() ([][]byte, error)
	Close() error
}

// statefulSink is a sink with one subtask that keeps more than fits into the states of a writer.
type statefulSink[T any] interface {
	// WithState opens the sink's containers, and returns the sink whose writer uses them.
	WithState(*keyed.Store) (connectors.Sink[T], error)
}

// NewSink returns a sink operator.
func NewSink[T any](sink connectors.Sink[T]) *Sink {
	in, s := new(Input[T]), new(Sink)
	if stateful, ok := sink.(statefulSink[T]); ok {
		s.openState = func(store *keyed.Store) (err error) {
			sink, err = stateful.WithState(store)
			return err
		}
	}
	start := func(ctx *Context, wc connectors.WriterContext, states [][]byte) (writer, error) {
		w, err := sink.Writer(wc, states)
		if err != nil {
			return nil, err
		}
		in.Record = func(v *T, t flow.Time) {
			if s.waiting.blank {
				s.waiting.note(flow.MinTime)
			}
			if err := w.Write(v, t); err != nil {
				ctx.Fail(fmt.Errorf("%s: %w", ctx.Name, s.noted(err)))
			}
			if ctx.Tracer.follows() {
				s.written()
			}
			s.taken++
		}
		if write := in.Record; isBundle(in.Type()) {
			in.Record = func(v *T, t flow.Time) {
				rows := any(v).(Bundle).RowCount()
				write(v, t)
				s.taken += int64(rows) - 1
			}
		}
		if write := in.Record; reflect.PointerTo(in.Type()).Implements(reflect.TypeFor[ChangeTimed]()) {
			in.Record = func(v *T, t flow.Time) {
				s.waiting.note(t)
				write(v, t)
			}
		}
		return w, nil
	}
	in.Record = func(v *T, t flow.Time) { in.Record(v, t) } // what the operators of a standby bind to, before start replaces it
	s.in, s.start, s.commits = in, start, sink.Committer
	return s
}

// Commits reports whether the sink has a committer, without opening the operator. It makes one, and closes it unused.
func (s *Sink) Commits(wc connectors.WriterContext) (bool, error) {
	c, err := s.commits(wc)
	if err != nil || c == nil {
		return false, err
	}
	return true, c.Close()
}

// Ports implements Operator.
func (s *Sink) Ports() ([]InputPort, []OutputPort) { return []InputPort{s.in}, nil }

func (s *Sink) Open(ctx *Context) error {
	s.ctx, s.retryAt, s.flushAt = ctx, flow.MaxTime, flow.MaxTime
	if s.openState != nil {
		if err := s.openState(ctx.State()); err != nil {
			return err
		}
	}
	return ctx.connect(func() error { return s.noted(s.open(ctx)) })
}

// noted records an error of the connector for monitoring, and returns it.
func (s *Sink) noted(err error) error {
	if err != nil {
		s.ctx.Counters.Delivery.noteError(err)
	}
	return err
}

// restoreWaiting starts the measurement of uncommitted records. pending says that the subtask has restored committables.
func (s *Sink) restoreWaiting(pending bool) error {
	stored, err := restoredList(s.ctx.Restore, s.ctx.UID, sinkOldest)
	var oldest flow.Time
	if pending {
		oldest = s.ctx.Clock.Now()
		for _, encoded := range stored {
			if t, width := binary.Varint(encoded); width > 0 {
				oldest = min(oldest, flow.Time(t))
			}
		}
	}
	s.waiting.start(s.ctx, oldest)
	return err
}

// settle forgets the age of the records that are committed.
func (s *Sink) settle() {
	s.waiting.settle(s.completed, func(id flow.CheckpointID) bool { return len(s.pending) > 0 && s.pending[0].id <= id })
}

func (s *Sink) open(ctx *Context) error {
	wc := connectors.WriterContext{
		Job: ctx.Job, UID: ctx.UID, Name: ctx.Name, Subtask: ctx.Subtask, Parallelism: ctx.Parallelism,
		Attempt: ctx.Attempt, Run: ctx.Run, Fresh: ctx.Restore == nil, CheckpointInterval: ctx.CheckpointInterval, Clock: ctx.Clock, Log: ctx.Log,
		Reject: func(r connectors.Reject) {
			if ctx.Counters.Rejected.Add(1) == 1 {
				ctx.Counters.FirstReject.Store(&r)
			}
		},
	}
	wc.Lease = ctx.Lease
	wc.Describe = func(info connectors.WriterInfo) { s.info = info }
	if ctx.Tracer != nil {
		wc.Span = ctx.Tracer.Exported
	}
	all, err := SinkState(ctx.Restore, ctx.UID)
	if err != nil {
		return err
	}
	inherited, err := restoredList(ctx.Restore, ctx.UID, sinkInherited)
	if err != nil {
		return err
	}
	states, again := s.share(all.States), s.share(all.Committables)
	all.Committables, wc.Restored = append(inherited, all.Committables...), &all
	if err := s.restoreWaiting(len(again) > 0); err != nil {
		return err
	}
	if s.committer, err = s.commits(wc); err != nil {
		return err
	}
	if s.writer, err = s.start(ctx, wc, states); err != nil {
		return err
	}
	if _, ok := s.committer.(connectors.Recoverer); ok {
		s.recovery = &all
		s.inherits = len(again) > 0 && (!ctx.Restore.Kept || len(inherited) > 0)
	}
	if len(again) > 0 {
		s.pending, s.completed = []prepared{{id: ctx.RestoredCheckpoint, committables: again}}, ctx.RestoredCheckpoint
	}
	s.commit()
	return nil
}

// SinkState reads what a checkpoint has of the sink with this UID.
func SinkState(r *state.Restore, uid string) (all connectors.Recovery, err error) {
	if all.States, err = restoredList(r, uid, sinkWriters); err == nil {
		all.Committables, err = restoredList(r, uid, sinkPending)
	}
	return all, err
}

// share is this subtask's part of a restored list.
func (s *Sink) share(all [][]byte) (mine [][]byte) {
	part, parts := s.ctx.Restore.Share(s.ctx.Subtask, s.ctx.Parallelism)
	for i := part; i < len(all); i += parts {
		mine = append(mine, all[i])
	}
	return mine
}

// restoredList reads what appendList wrote.
func restoredList(r *state.Restore, uid, name string) (all [][]byte, err error) {
	err = r.All(uid, name, sinkFormat, func(b []byte) error {
		for len(b) > 0 {
			n, k := binary.Uvarint(b)
			if k <= 0 || n > uint64(len(b)-k) {
				return state.ErrDamaged
			}
			all = append(all, b[k:k+int(n)])
			b = b[k+int(n):]
		}
		return nil
	})
	return all, err
}

func appendList(b []byte, items [][]byte) []byte {
	for _, x := range items {
		b = binary.AppendUvarint(b, uint64(len(x)))
		b = append(b, x...)
	}
	return b
}

func (s *Sink) Watermark(w flow.Watermark) bool {
	if h, ok := s.writer.(connectors.WatermarkHearer); ok {
		h.Watermark(w)
	}
	return true
}

func (s *Sink) Finish() bool { return s.Watermark(flow.Watermark{Time: flow.MaxTime}) }

// Flush implements Flusher.
func (s *Sink) Flush() {
	if err := s.writer.Flush(); err != nil {
		s.ctx.Fail(fmt.Errorf("%s: %w", s.ctx.Name, s.noted(err)))
	}
	if d, ok := s.writer.(connectors.Deferrer); ok {
		if s.flushAt = d.FlushDue(); s.flushAt != flow.MaxTime {
			s.ctx.Task.WakeAt(s.flushAt)
		}
	}
}

func (s *Sink) Snapshot(snap *state.Snapshot, b flow.Barrier) error {
	c, err := s.writer.Prepare(b.Checkpoint, b.Kind != flow.Periodic)
	if err != nil {
		return s.noted(err)
	}
	if len(c) > 0 {
		s.waiting.note(flow.MinTime) // the writer may have held them back at earlier barriers
		s.pending = append(s.pending, prepared{b.Checkpoint, c, s.followed})
		s.followed = nil
	}
	s.waiting.cut(b.Checkpoint)
	if settler, ok := s.writer.(connectors.Settler); ok {
		if wait := settler.Settle(); wait != nil {
			snap.Add(func(*state.SnapshotWriter) error { return s.noted(wait()) })
		}
	}
	states, err := s.writer.Snapshot()
	if err != nil {
		return err
	}
	var pending []byte
	for _, p := range s.pending {
		pending = appendList(pending, p.committables)
	}
	snap.AddBytes(s.ctx.Section(sinkWriters, state.Split, sinkFormat), appendList(nil, states))
	snap.AddBytes(s.ctx.Section(sinkPending, state.Split, sinkFormat), pending)
	if len(s.pending) > 0 {
		if t := s.waiting.since(s.pending[0].id); t != 0 {
			snap.AddBytes(s.ctx.Section(sinkOldest, state.Union, sinkFormat), appendList(nil, [][]byte{binary.AppendVarint(nil, int64(t))}))
		}
	}
	if s.inherits {
		snap.AddBytes(s.ctx.Section(sinkInherited, state.Union, sinkFormat), appendList(nil, s.pending[0].committables))
	}
	return nil
}

func (s *Sink) CheckpointCompleted(id flow.CheckpointID) {
	s.completed = max(s.completed, id)
	s.settle()
	if s.Committed() {
		s.ctx.Counters.Delivery.failure.Store(nil)
	}
	s.commit()
}

// Committed implements Committing.
func (s *Sink) Committed() bool {
	return !s.busy && s.recovery == nil && (len(s.pending) == 0 || s.pending[0].id > s.completed)
}

// Retry implements Committing.
func (s *Sink) Retry(now flow.Time) {
	if now >= s.retryAt {
		s.retryAt = flow.MaxTime
		s.commit()
	} else if s.retryAt != flow.MaxTime { // the subtask keeps only its earliest alarm
		s.ctx.Task.WakeAt(s.retryAt)
	}
}

func (s *Sink) ProcessingTime(now flow.Time) bool {
	s.Retry(now)
	if s.flushAt != flow.MaxTime {
		s.Flush() // if it is too early, that sets the alarm again
	}
	return true
}

// commit commits the oldest checkpoint that is complete, on another goroutine, and then the next.
func (s *Sink) commit() {
	if s.postponed && !s.busy && s.tries == 0 {
		s.joinCompleted()
	}
	if s.busy || s.retryAt != flow.MaxTime || s.Committed() {
		return
	}
	if s.recovery != nil {
		s.async("cleaning up behind lost attempts", func(ctx context.Context) error {
			return s.committer.(connectors.Recoverer).Recover(ctx, *s.recovery)
		}, func() { s.recovery = nil })
		return
	}
	p := s.pending[0]
	s.async(fmt.Sprintf("commit of checkpoint %d", p.id), func(ctx context.Context) error {
		if s.committer == nil {
			return nil
		}
		return s.committer.Commit(ctx, p.committables)
	}, func() {
		s.visible(p)
		s.pending, s.inherits, s.postponed = s.pending[1:], false, false
		s.settle()
		if w, ok := s.writer.(connectors.CommitHearer); ok {
			w.Committed(p.committables)
		}
	})
}

// async does a piece of the committer's work on another goroutine, and then what comes next.
func (s *Sink) async(what string, work func(ctx context.Context) error, done func()) {
	s.busy = true
	var err error
	left := make(chan struct{})
	s.left = left
	s.use.Store(working)
	s.ctx.Task.Go(func(stop <-chan struct{}) {
		defer close(left)
		defer func() {
			if !s.use.CompareAndSwap(working, unused) {
				s.closeCommitter()
			}
		}()
		err = work(connectors.WithRetryReports(stopContext{stop}, s.ctx.Counters.Delivery.noteError))
	}, func() {
		s.busy = false
		if partial, ok := errors.AsType[*partialcommit.Error](err); ok {
			s.postpone(partial)
			return
		}
		if err != nil {
			s.failed(what, s.noted(err))
			return
		}
		s.tries = 0
		s.ctx.Counters.Delivery.failure.Store(nil)
		done()
		s.commit()
	})
}

func (s *Sink) failed(what string, err error) {
	if connectors.IsPermanent(err) {
		s.ctx.Fail(fmt.Errorf("%s: %s: %w", s.ctx.Name, what, err))
	}
	if s.tries++; s.tries >= maxCommitTries {
		s.ctx.Fail(fmt.Errorf("%s: %s failed %d times: %w", s.ctx.Name, what, s.tries, err))
	}
	pause := min(maxRetry, firstRetry<<(s.tries-1))
	s.ctx.Log.Warn(what+" failed, will be tried again", "step", s.ctx.Name, "try", s.tries, "error", err)
	s.retryAt = s.ctx.Clock.Now().Add(pause)
	s.ctx.Task.WakeAt(s.retryAt)
}

func (s *Sink) Close() error {
	var errs []error
	if s.writer != nil {
		errs = append(errs, s.writer.Close())
	}
	if s.use.CompareAndSwap(working, closing) { // the next attempt must not commit beside this one
		if s.ctx.Wait != nil {
			s.ctx.Wait(s.left)
		}
	} else if s.committer != nil {
		errs = append(errs, s.committer.Close())
	}
	return errors.Join(errs...)
}

// closeCommitter closes the committer behind work that Close has found under way.
func (s *Sink) closeCommitter() {
	if s.committer == nil {
		return
	}
	if err := s.committer.Close(); err != nil {
		s.ctx.Log.Warn("a committer did not close cleanly", "step", s.ctx.Name, "error", err)
	}
}
