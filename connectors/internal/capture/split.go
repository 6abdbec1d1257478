package capture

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
	"github.com/weirstream/weir/connectors/internal/dbserver"
	"github.com/weirstream/weir/connectors/kit"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/cdcprogress"
	"github.com/weirstream/weir/internal/cdcreport"
	"github.com/weirstream/weir/internal/rawconn"
)

// This file is the subtask's side of the source. Open starts the follower's goroutine. changeSplit takes the follower's items from the
// queue, emits their rows, and remembers the last position among them for the next checkpoint.
//
// The split also influences when checkpoints are taken. It holds them back within a transaction (yields). It requests one at the first
// position, before any row is emitted, and another when the output has become a consistent state of the database (pass).

// A checkpoint waits for the end of a transaction, unless the transaction has more than MostHeldRows rows or the wait
// has lasted longestHold. The time limit keeps the checkpoints of a job with a slow sink within their timeout. Only
// tests change them.
var (
	MostHeldRows = 1_000_000
	longestHold  = time.Minute
)

// LogEnumerator returns the only split of a source that reads a log.
func LogEnumerator(id string, skipSnapshot bool) connectors.Enumerator {
	first := Position{SingleTable: SingleTable{Copied: skipSnapshot}}
	first.Progress = &cdcprogress.Progress{Filling: true}
	return connectors.Fixed(connectors.Eager, []connectors.Split{{ID: id, State: first.encode(), Watermark: flow.MinTime}})
}

// Reader is the part of a reader that does not depend on the type of its records.
type Reader struct {
	Backend           Backend
	Server            dbserver.Server
	Slot, Publication string

	SnapshotOnly   bool
	SnapshotConfig SnapshotConfig
	Selections     []*Selection
	Context        connectors.ReaderContext
	waves          connectors.Waves // see pace.go
	// Durable is the LSN of the last completed checkpoint. The server may discard its log up to there.
	Durable atomic.Uint64
	// unsaved is set from when the first position is known until a completed checkpoint has it.
	unsaved atomic.Bool
	// Measured says that the follower has reported the size of the slot since watchRetained last looked.
	Measured atomic.Bool
}

// converter fills in the record of an event, and reports whether it has one. restored says that an earlier attempt may have emitted rows.
type converter[T any] func(e *Item, restored bool, record *T) bool

// logReader is the reader of Changes, SharedChanges and Capture.
type logReader[T any] struct {
	*Reader
	convert converter[T]
}

func NewLogReader[T any](ctx connectors.ReaderContext, r *Reader, convert converter[T]) connectors.Reader[T] {
	ctx.Log = cmp.Or(ctx.Log, slog.New(slog.DiscardHandler)).With("connector", "cdc") // so marked, local SQL jobs print it
	r.Context = ctx
	if rawconn.Awaits {
		r.waves = ctx.PaceInput()
		r.waves.Period = min(r.waves.Period, StatusEvery/2) // a longer wait would look like a silent server
	}
	if ctx.Acknowledge != nil {
		ctx.Acknowledge(r)
	}
	return &logReader[T]{r, convert}
}

// Completed implements connectors.Acknowledged. It sets Durable from the position in a completed checkpoint. If the
// split is waiting for its first position to be saved, Completed lets it continue. It decodes only the start of the
// state, so the fields that it reads must precede Captured in Position.
func (r *Reader) Completed(_ flow.CheckpointID, splits []connectors.Split) {
	var at struct {
		LSN       uint64
		Cursors   map[string]*Cursor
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
	r.Durable.Store((&Position{LSN: at.LSN, Cursors: at.Cursors}).OldestLSN())
	if at.Selection != "" && r.unsaved.Swap(false) {
		r.Context.Wake()
	}
}

// LostAdvice returns the advice for an error which says that the job cannot resume from its position. That is
// Options.LostAdvice if it is set, and otherwise general.
func (r *Reader) LostAdvice(general string) string {
	if len(r.Selections) > 0 && r.Selections[0].Options != nil {
		return cmp.Or(r.Selections[0].Options.LostAdvice, general)
	}
	return general
}

// StartOver is the general advice for a position that is lost.
const StartOver = "empty the sink and start the job without its state"

func (r *Reader) Close() error { return nil }

func (r *logReader[T]) Open(s connectors.Split) (connectors.SplitReader[T], error) {
	at := &Position{}
	if err := json.Unmarshal(s.State, at); err != nil {
		return nil, fmt.Errorf("database: cannot decode the state of split %s: %w", s.ID, err)
	}
	restored := at.LSN != 0 || at.Selection != ""
	if restored && at.SnapshotOnly != r.SnapshotOnly {
		return nil, connectors.Permanent(errors.New("database: a job that reads only a snapshot and one that reads changes " +
			"cannot take over each other's state: start the job without it"))
	}
	reported := cmp.Or(at.Progress, &cdcprogress.Progress{})
	var tables *tableProgress
	if c := r.Selections[0].Options; c != nil {
		tables = newTableProgress(at.Progress)
	}
	if !restored && !at.Copied { // the first snapshots fulfil all present requests for new copies
		for _, request := range r.recopies() {
			at.Recopies = append(at.Recopies, request.ID)
		}
	}
	at.Progress, at.SnapshotOnly = nil, r.SnapshotOnly
	at.keepMembers(r.Selections)
	if !r.Server.IsMySQL() && !r.SnapshotOnly && r.Context.CheckpointInterval == 0 {
		r.Context.Log.Warn("the job takes no checkpoints, so its replication slot never advances and the server keeps all of its log: "+
			"set execution.checkpointing.interval, and drop the slot when it is no longer needed", "slot", r.Slot)
	}
	f := newFollower(r.Reader, s.ID, at)
	ctx, stop := context.WithCancel(context.Background())
	// Ends with an error, at the latest when Close cancels ctx.
	go func() { f.Queue.close(kit.Guard(func() error { return r.Backend.Follow(ctx, f) })) }()
	split := &changeSplit[T]{
		logReader: r, queue: f.Queue, stop: stop, at: at, restored: restored && !r.SnapshotOnly, owed: !at.complete(), tables: tables,
		committed: reported.Committed, lag: reported.Lag,
	}
	if r.Context.Measure != nil {
		r.Context.Measure(s.ID, split.measure)
	}
	return split, nil
}

// changeSplit passes the events of a follower to the subtask.
type changeSplit[T any] struct {
	*logReader[T]
	queue *Queue
	stop  context.CancelFunc

	batch   []Item // taken from the queue
	next    int    // index in batch
	record  T
	records int64
	tables  *tableProgress // nil except for Capture
	now     flow.Time      // when the current Poll began; only set if it gathers

	committed, lag int64 // as in the progress of the last checkpoint

	restored bool // an earlier attempt may have emitted rows beyond the position
	at       *Position
	copied   Item // the last row of the snapshot in progress, if it is newer than at
	owed     bool // a checkpoint is to be requested once the output is complete

	ahead    bool      // changes were emitted after at
	bound    bool      // one of those changes is Item.Undivided, so a checkpoint must wait for the next position
	changes  int       // the number of changes emitted for the current transaction
	deadline flow.Time // when the checkpoint that is waiting may divide the transaction; 0 if none is
	overdue  bool
}

// Poll emits queued items until it has passed about most rows. It returns early if a waiting checkpoint can be taken,
// and emits nothing until a completed checkpoint has the first position (I2).
func (s *changeSplit[T]) Poll(most int, emit func(*T, flow.Time)) (connectors.Status, flow.Time, error) {
	s.overdue = s.deadline != 0 && s.Context.Clock.Now() >= s.deadline
	gathers := s.tables != nil || s.paces()
	if gathers {
		s.now = s.Context.Clock.Now()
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
			gather := gathers && len(s.batch) > 0
			s.batch, err = s.queue.take(s.batch, gather)
			s.next = 0
			if len(s.batch) == 0 && errors.Is(err, errFinished) {
				return connectors.SplitDone, flow.MaxTime, nil
			} else if len(s.batch) == 0 && gather {
				return connectors.Idle, s.now.Add(flow.Duration(GatherTime)), err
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
				reported = e.Time != 0
				s.Context.ReportChange(cmp.Or(e.Time, flow.MinTime))
			}
			s.records += int64(e.rows())
			emit(&s.record, cmp.Or(e.Time, flow.MinTime))
		}
		s.pass(e)
		if e.Gap != nil && !converted {
			s.yields()
			return connectors.More, flow.MinTime, s.Context.Reject(*e.Gap)
		}
	}
	s.yields()
	return connectors.More, flow.MinTime, nil
}

// pass records that an item was emitted, and takes over its position if it has one. Until the next position, a snapshot
// row is remembered in copied, because its key tells a checkpoint where the snapshot resumes. Any other event puts the
// split ahead of its position.
//
// pass requests a checkpoint at the job's first position. It requests another when the output has become a consistent
// state of the database, after a snapshot or after a checkpoint that was not consistent.
func (s *changeSplit[T]) pass(e *Item) {
	if s.tables != nil {
		s.tables.note(e, s.now)
	}
	if e.Kind == EventSnapshotEnd && s.tables != nil {
		s.tables.noteEstimates(s.at, s.at.Snapshots[:min(1, len(s.at.Snapshots))])
	}
	if e.Kind == EventRead && !e.Undivided {
		s.copied = *e
	} else if e.Kind != 0 || e.Gap != nil {
		s.ahead, s.bound = true, s.bound || e.Undivided
		s.changes++
	}
	if e.At == nil {
		return
	}
	if s.tables != nil && e.At.caughtUp != s.at.caughtUp {
		s.tables.noteCaughtUp()
	}
	first := s.at.Selection == "" && s.at.LSN == 0 && s.Context.Acknowledge != nil
	s.at, s.copied.Row, s.ahead, s.bound = e.At, nil, false, false
	if !s.at.divided() {
		s.changes = 0
	}
	due := s.owed && s.at.complete()
	s.owed = s.owed && !due || s.at.filling()
	if s.Context.RequestCheckpoint != nil && !s.SnapshotOnly && (first || due) {
		s.unsaved.Store(first)
		s.Context.RequestCheckpoint()
	}
}

// yields holds checkpoints back within a transaction. It reports whether a checkpoint is waiting and can be taken now,
// in which case Poll must return.
//
// Beyond MostHeldRows or longestHold, a checkpoint may divide the transaction:
//
//   - In PostgreSQL, it still waits for the next position, which counts the emitted messages so that a restore can skip
//     them.
//   - In MySQL, it is taken at once, and a restore reads the transaction again from its start. Only after an Undivided
//     change, which must not be repeated, does it wait for the next position.
func (s *changeSplit[T]) yields() bool {
	if s.Context.HoldCheckpoint == nil {
		return false
	}
	hold := s.ahead || s.at.divided()
	if hold && (s.overdue || s.changes > MostHeldRows) {
		hold = s.bound || s.ahead && !s.Server.IsMySQL()
	}
	waiting := s.Context.HoldCheckpoint(hold)
	if !waiting {
		s.deadline = 0
	} else if s.deadline == 0 && hold {
		s.deadline = s.Context.Clock.Now().Add(flow.Duration(longestHold))
	}
	return waiting && !hold
}

// nextPoll is when an idle split is polled again. Within a transaction it must notice a checkpoint that has begun to wait.
func (s *changeSplit[T]) nextPoll() flow.Time {
	if s.Context.HoldCheckpoint == nil || !s.ahead && !s.at.divided() {
		return flow.MaxTime
	}
	return s.Context.Clock.Now().Add(flow.Duration(StatusEvery))
}

// Position encodes the state for a checkpoint: the last position that was passed, advanced to the last emitted row of a
// snapshot. It adds the progress that the job's status shows.
func (s *changeSplit[T]) Position() []byte {
	at := *s.at
	if s.copied.Row != nil {
		at.CopiedUpTo(RowKey(s.copied.Row, s.copied.From.Of.KeyAt))
	}
	unlisted := slices.ContainsFunc(s.Selections, func(of *Selection) bool { return !at.Lists(of) }) // new in this version of the job
	p := &cdcprogress.Progress{
		Filling: at.filling() || unlisted, InTransaction: s.ahead || at.Within != nil || !at.complete() && !at.filling(),
		Rows: at.Rows, EstimatedRows: at.EstimatedRows, Committed: int64(at.Committed), Members: at.Members, Stalled: s.queue.stalled(),
	}
	if p.Committed != s.committed && s.Context.Clock != nil {
		s.committed, s.lag = p.Committed, max(1, int64(s.Context.Clock.Now())-p.Committed)
	}
	p.Backlog = len(at.Snapshots) > 0 && at.isDue(&at.Snapshots[0]) && !at.Snapshots[0].Yields && at.Snapshots[0].Wait.reason == ""
	p.Lag, p.Warnings = s.lag, slices.Concat(s.queue.Warned(), at.waits(), at.gapWarnings())
	if s.tables != nil {
		p.Tables, p.Recopies, p.Unfit = s.tables.list(&at), at.Recopies, at.unfitTables(s.Server.IsMySQL())
	}
	if !s.Server.IsMySQL() {
		p.LSN = at.OldestLSN()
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
	} else if s.queue.CreatesSlot.Load() {
		return connectors.Progress{Records: s.records, Pending: cdcreport.CreatesSlot}
	}
	return connectors.Progress{Records: s.records, Pending: -1}
}

func (s *changeSplit[T]) Close() error {
	s.stop()
	<-s.queue.closed // the follower has released its connections
	return nil
}
