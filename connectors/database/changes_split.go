package database

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/kit"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/cdcprogress"
)

// A checkpoint waits for the end of a transaction until that has this many rows, or for this long. The time keeps the
// checkpoints of a job with a slow sink within their timeout. Only tests change them.
var (
	mostHeldRows = 1_000_000
	longestHold  = time.Minute
)

// logEnumerator returns the only split of a source that reads a log.
func logEnumerator(id string, skipSnapshot bool) connectors.Enumerator {
	first := logPosition{singleTable: singleTable{Copied: skipSnapshot}}
	first.Progress = &cdcprogress.Progress{Filling: true}
	return connectors.Fixed(connectors.Eager, []connectors.Split{{ID: id, State: first.encode(), Watermark: flow.MinTime}})
}

// changeReader is the part of a reader that does not depend on the type of its records.
type changeReader struct {
	Server            Server
	Slot, Publication string

	snapshotOnly bool
	snapshots    SnapshotConfig
	selections   []*selection
	ctx          connectors.ReaderContext
	// durable is the LSN of the last completed checkpoint. The server may discard its log up to there.
	durable atomic.Uint64
	// unsaved is set from when the first position is known until a completed checkpoint has it.
	unsaved atomic.Bool
	// measured says that the follower has reported the size of the slot since watchRetained last looked.
	measured atomic.Bool
}

// converter fills in the record of an event, and reports whether it has one. restored says that an earlier attempt may have emitted rows.
type converter[T any] func(e *event, restored bool, record *T) bool

// logReader is the reader of Changes, SharedChanges and Capture.
type logReader[T any] struct {
	*changeReader
	convert converter[T]
}

func newLogReader[T any](ctx connectors.ReaderContext, r *changeReader, convert converter[T]) connectors.Reader[T] {
	ctx.Log = cmp.Or(ctx.Log, slog.New(slog.DiscardHandler)).With("connector", "cdc") // so marked, local SQL jobs print it
	r.ctx = ctx
	if ctx.Acknowledge != nil {
		ctx.Acknowledge(r)
	}
	return &logReader[T]{r, convert}
}

// Completed implements connectors.Acknowledged.
func (r *changeReader) Completed(_ flow.CheckpointID, splits []connectors.Split) {
	var at struct {
		LSN       uint64
		Selection string
	}
	if len(splits) == 0 {
		return
	}
	state := splits[0].State
	if head, _, found := bytes.Cut(state, []byte(`,"captured":`)); found { // the tables follow, which may take megabytes
		state = append(slices.Clip(head), '}')
	}
	if json.Unmarshal(state, &at) != nil {
		return
	}
	if r.durable.Store(at.LSN); at.Selection != "" && r.unsaved.Swap(false) {
		r.ctx.Wake()
	}
}

// lostAdvice says how to go on without the job's position.
func (r *changeReader) lostAdvice(general string) string {
	if len(r.selections) > 0 && r.selections[0].capture != nil {
		return cmp.Or(r.selections[0].capture.LostAdvice, general)
	}
	return general
}

// startOver is the general advice for a position that is lost.
const startOver = "empty the sink and start the job without its state"

func (r *changeReader) Close() error { return nil }

func (r *logReader[T]) Open(s connectors.Split) (connectors.SplitReader[T], error) {
	at := &logPosition{}
	if err := json.Unmarshal(s.State, at); err != nil {
		return nil, fmt.Errorf("database: cannot decode the state of split %s: %w", s.ID, err)
	}
	restored := at.LSN != 0 || at.Selection != ""
	if restored && at.SnapshotOnly != r.snapshotOnly {
		return nil, connectors.Permanent(errors.New("database: a job that reads only a snapshot and one that reads changes " +
			"cannot take over each other's state: start the job without it"))
	}
	reported := cmp.Or(at.Progress, &cdcprogress.Progress{})
	var tables *tableProgress
	if c := r.selections[0].capture; c != nil {
		tables = newTableProgress(at.Progress)
	}
	if !restored && !at.Copied { // the first snapshots fulfil them
		for _, request := range r.recopies() {
			at.Recopies = append(at.Recopies, request.ID)
		}
	}
	at.Progress, at.SnapshotOnly = nil, r.snapshotOnly
	at.keepMembers(r.selections)
	if !r.Server.isMySQL() && !r.snapshotOnly && r.ctx.CheckpointInterval == 0 {
		r.ctx.Log.Warn("the job takes no checkpoints, so its replication slot never advances and the server keeps all of its log: "+
			"set execution.checkpointing.interval, and drop the slot when it is no longer needed", "slot", r.Slot)
	}
	f := newFollower(r.changeReader, s.ID, at)
	ctx, stop := context.WithCancel(context.Background())
	// Ends with an error, at the latest when Close cancels ctx.
	go func() { f.queue.close(kit.Guard(func() error { return f.run(ctx) })) }()
	split := &changeSplit[T]{
		logReader: r, queue: f.queue, stop: stop, at: at, restored: restored && !r.snapshotOnly, owed: !at.complete(), tables: tables,
		committed: reported.Committed, lag: reported.Lag,
	}
	if r.ctx.Measure != nil {
		r.ctx.Measure(s.ID, split.measure)
	}
	return split, nil
}

// changeSplit passes the events of a follower to the subtask.
type changeSplit[T any] struct {
	*logReader[T]
	queue *changeQueue
	stop  context.CancelFunc

	batch   []event // taken from the queue
	next    int     // index in batch
	record  T
	records int64
	tables  *tableProgress // nil except for Capture
	now     flow.Time      // when the current Poll began; only set for tables

	committed, lag int64 // as in the progress of the last checkpoint

	restored bool // an earlier attempt may have emitted rows beyond the position
	at       *logPosition
	copied   event // the last row of the snapshot in progress, if it is newer than at
	owed     bool  // a checkpoint is to be requested once the output is complete

	ahead    bool      // changes were emitted after at
	bound    bool      // one of them is undivided
	changes  int       // how many the current transaction has had
	deadline flow.Time // when the checkpoint that is waiting may divide the transaction; 0 if none is
	overdue  bool
}

func (s *changeSplit[T]) Poll(most int, emit func(*T, flow.Time)) (connectors.Status, flow.Time, error) {
	s.overdue = s.deadline != 0 && s.ctx.Clock.Now() >= s.deadline
	if s.tables != nil {
		s.now = s.ctx.Clock.Now()
	}
	for reported := false; most > 0; {
		if s.yields() {
			return connectors.More, flow.MinTime, nil
		}
		if s.unsaved.Load() {
			return connectors.Idle, flow.MaxTime, nil
		}
		if s.next == len(s.batch) {
			var err error
			gather := s.tables != nil && len(s.batch) > 0
			s.batch, err = s.queue.take(s.batch, gather)
			s.next = 0
			if len(s.batch) == 0 && errors.Is(err, errFinished) {
				return connectors.SplitDone, flow.MaxTime, nil
			} else if len(s.batch) == 0 && gather {
				return connectors.Idle, s.now.Add(flow.Duration(gatherTime)), err
			} else if len(s.batch) == 0 {
				return connectors.Idle, s.nextPoll(), err
			}
		}
		e := &s.batch[s.next]
		s.next++
		most -= e.rows()
		converted := s.convert(e, s.restored, &s.record)
		if converted {
			if !reported {
				reported = e.time != 0
				s.ctx.ReportChange(cmp.Or(e.time, flow.MinTime))
			}
			s.records += int64(e.rows())
			emit(&s.record, cmp.Or(e.time, flow.MinTime))
		}
		s.pass(e)
		if e.gap != nil && !converted {
			s.yields()
			return connectors.More, flow.MinTime, s.ctx.Reject(*e.gap)
		}
	}
	s.yields()
	return connectors.More, flow.MinTime, nil
}

// pass moves the position past an event.
func (s *changeSplit[T]) pass(e *event) {
	if s.tables != nil {
		s.tables.note(e, s.now)
	}
	if e.kind == EventSnapshotEnd && s.tables != nil {
		s.tables.noteEstimates(s.at, s.at.Snapshots[:min(1, len(s.at.Snapshots))])
	}
	if e.kind == EventRead && !e.undivided {
		s.copied = *e
	} else if e.kind != 0 || e.gap != nil {
		s.ahead, s.bound = true, s.bound || e.undivided
		s.changes++
	}
	if e.at == nil {
		return
	}
	if s.tables != nil && e.at.caughtUp != s.at.caughtUp {
		s.tables.noteCaughtUp()
	}
	first := s.at.Selection == "" && s.at.LSN == 0 && s.ctx.Acknowledge != nil
	s.at, s.copied.row, s.ahead, s.bound = e.at, nil, false, false
	if s.at.Within == nil {
		s.changes = 0
	}
	due := s.owed && s.at.complete()
	s.owed = s.owed && !due || s.at.filling()
	if s.ctx.RequestCheckpoint != nil && !s.snapshotOnly && (first || due) {
		s.unsaved.Store(first)
		s.ctx.RequestCheckpoint()
	}
}

// yields holds checkpoints back within a transaction. It reports whether one has waited, and can be taken now.
//
// A transaction of PostgreSQL is divided only where the position counts its rows. One of MySQL is read again from its start,
// except for the rows of tables without a key, which are counted too.
func (s *changeSplit[T]) yields() bool {
	if s.ctx.HoldCheckpoint == nil {
		return false
	}
	hold := s.ahead || s.at.Within != nil
	if hold && (s.overdue || s.changes > mostHeldRows) {
		hold = s.bound || s.ahead && !s.Server.isMySQL()
	}
	waiting := s.ctx.HoldCheckpoint(hold)
	if !waiting {
		s.deadline = 0
	} else if s.deadline == 0 && hold {
		s.deadline = s.ctx.Clock.Now().Add(flow.Duration(longestHold))
	}
	return waiting && !hold
}

// nextPoll is when an idle split is polled again. Within a transaction it must notice a checkpoint that has begun to wait.
func (s *changeSplit[T]) nextPoll() flow.Time {
	if s.ctx.HoldCheckpoint == nil || !s.ahead && s.at.Within == nil {
		return flow.MaxTime
	}
	return s.ctx.Clock.Now().Add(flow.Duration(statusEvery))
}

func (s *changeSplit[T]) Position() []byte {
	at := *s.at
	if s.copied.row != nil {
		at.copiedUpTo(rowKey(s.copied.row, s.copied.from.of.keyAt))
	}
	unlisted := slices.ContainsFunc(s.selections, func(of *selection) bool { return !at.lists(of) }) // new in this version of the job
	p := &cdcprogress.Progress{
		Filling: at.filling() || unlisted, InTransaction: s.ahead || at.Within != nil || !at.complete() && !at.filling(),
		Rows: at.Rows, EstimatedRows: at.EstimatedRows, Committed: int64(at.Committed), Members: at.Members, Stalled: s.queue.stalled(),
	}
	if p.Committed != s.committed && s.ctx.Clock != nil {
		s.committed, s.lag = p.Committed, max(1, int64(s.ctx.Clock.Now())-p.Committed)
	}
	p.Backlog = len(at.Snapshots) > 0 && at.isDue(&at.Snapshots[0]) && !at.Snapshots[0].Yields && at.Snapshots[0].wait.reason == ""
	p.Lag, p.Warnings = s.lag, slices.Concat(s.queue.warned(), at.waits(), at.gapWarnings())
	if s.tables != nil {
		p.Tables, p.Recopies, p.Unfit = s.tables.list(&at), at.Recopies, at.unfitTables(s.Server.isMySQL())
	}
	if !s.Server.isMySQL() {
		p.LSN = at.LSN
	}
	for _, pending := range at.Snapshots {
		if t := at.Captured[pending.Table]; t != nil {
			p.Pending = append(p.Pending, t.String())
		}
	}
	at.Progress, s.owed = p, s.owed || !p.Complete()
	return at.encode()
}

func (s *changeSplit[T]) measure() connectors.Progress {
	if s.queue.stalled() != "" {
		return connectors.Progress{Records: s.records, Pending: connectors.Unreachable}
	}
	return connectors.Progress{Records: s.records, Pending: -1}
}

func (s *changeSplit[T]) Close() error {
	s.stop()
	<-s.queue.closed // the follower has released its connections
	return nil
}
