package database

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/chunked"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/timeservice"
)

// statusEvery is how often a follower tells PostgreSQL that it is alive. By default the server waits for a minute.
const statusEvery = time.Second

// follower reads snapshots and the log on a goroutine of its own. This file has the parts that do not depend on the
// database; pgFollower and binlogFollower have the rest.
type follower struct {
	*changeReader
	splitID string
	queue   *changeQueue
	full    bool // the last event has filled the queue
	stalled bool // the last session has failed, and this one has not yet passed on a position
	watch   *watchdog
	// keepAlive is called regularly while the subtask has no room. It may be nil.
	keepAlive func(context.Context) error
	// locate returns the Origin of the current change of a table. It is nil without CaptureConfig.Origins.
	locate func(*rowOrigin) *Origin

	at    logPosition  // may be ahead of saved within a transaction
	saved *logPosition // the last position passed to the subtask; a new session starts from it

	turns        turns
	sessionBegan int64 // on the monotonic clock
	// unchanged has the tables with a paused snapshot and no emitted change, by TableSchema.ID. It is emptied at each reconnect.
	unchanged map[uint64]bool
	// See turns_keyless.go. These have the same keys. unpaused has the tables whose snapshots no longer take turns.
	open      map[uint64]*openSnapshot
	unpaused  map[uint64]bool
	impatient bool // queries give up on locks

	pacer    chunked.Pacer
	requests atomic.Pointer[[]Recopy] // nil while all are known to be taken up
	group    string                   // the Event.Group of the request that is being taken up
}

// another returns a follower that serves only the queries of another connection.
func (f *follower) another() *follower {
	return &follower{changeReader: f.changeReader, watch: newWatchdog(&f.Server), impatient: f.impatient}
}

func newFollower(r *changeReader, splitID string, at *logPosition) *follower {
	return &follower{changeReader: r, splitID: splitID, queue: newChangeQueue(r.ctx.Wake), watch: newWatchdog(&r.Server), at: *at, saved: at}
}

// errNewSession ends a session so that the next one can check the tables again, or read a snapshot.
var errNewSession = errors.New("the session must be restarted")

// errFinished ends a follower that reads only snapshots.
var errFinished = errors.New("all snapshots are read")

func (f *follower) finish(ctx context.Context) error {
	if f.at.Behind {
		f.at.Horizon = &binlogPlace{}
	}
	return cmp.Or(f.save(ctx), errFinished)
}

// run starts one session after another. The time limit for retries starts over whenever a session has made progress.
func (f *follower) run(ctx context.Context) (err error) {
	pg := &pgFollower{follower: f, met: map[uint64]bool{}, shown: map[uint64]*TableSchema{}, lockedAt: map[uint64]int64{}}
	session, locate := pg.session, pg.origin
	if f.Server.isMySQL() {
		binlog := &binlogFollower{follower: f, selection: f.selections[0], warned: map[string]bool{}}
		session, locate = binlog.session, binlog.origin
	}
	if c := f.selections[0].capture; c != nil && c.Origins {
		f.locate = locate
	}
	name := f.selections[0].name()
	if len(f.selections) > 1 && f.Server.isMySQL() {
		name = "the tables that share the binary log"
	} else if len(f.selections) > 1 {
		name = "the tables of the slot " + f.Slot
	}
	c := f.selections[0].capture
	f.turns = newTurns(c != nil && c.Interleaves && !f.snapshotOnly, f.ctx.CheckpointInterval)
	f.open, f.unpaused = map[uint64]*openSnapshot{}, map[uint64]bool{}
	defer f.giveUpOpen()
	f.requests.Store(new(f.recopies()))
	// watching has the goroutine, which ends with ctx.
	var watching sync.WaitGroup
	defer watching.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	watching.Go(func() { f.watchRecopies(ctx) })
	watching.Go(func() { f.watchRetained(ctx, retainedEvery) })
	for err = f.announce(ctx); err == nil; {
		err = f.Server.again(ctx, "capture changes of "+name, func(ctx context.Context) error {
			f.at, f.unchanged, f.sessionBegan = *f.saved, map[uint64]bool{}, timeservice.Wall{}.Nanos()
			before := f.at.encode()
			err := session(ctx)
			if errors.Is(err, errSilent) {
				f.ctx.Log.Warn("the source connects again", "table", name, "reason", err)
			}
			if !errors.Is(err, errNewSession) && !errors.Is(err, errFinished) {
				f.stalled, f.turns.resumeAt = true, binlogPlace{} // the next server may have another log
				f.queue.setStall(err.Error())
			}
			if ctx.Err() == nil && (errors.Is(err, errNewSession) || passing(err) && !bytes.Equal(before, f.saved.encode())) {
				return nil
			}
			return err
		})
	}
	if errors.As(err, new(*serverBehind)) {
		return connectors.Permanent(err)
	}
	return err
}

// announce emits the schemas of a restored position again.
func (f *follower) announce(ctx context.Context) error {
	if f.selections[0].capture == nil || f.at.Selection == "" {
		return nil
	}
	for _, id := range f.at.capturedIDs() {
		if s := f.at.Captured[id].Definition; s != nil {
			f.push(event{kind: EventSchema, from: &rowOrigin{schema: s}, previous: s})
		}
	}
	return f.save(ctx)
}

// push passes an event to the subtask, even if the queue is full.
func (f *follower) push(e event) {
	if f.locate != nil && e.time != 0 {
		e.origin = f.locate(e.from)
	}
	if len(f.unchanged) > 0 && e.kind != EventRead && e.from != nil && e.from.schema != nil {
		delete(f.unchanged, e.from.schema.ID)
	}
	if len(f.open) == 0 || e.from == nil || e.from.schema == nil || !f.withholdsChange(&e) {
		f.full = f.queue.push(e)
	}
}

// send passes an event to the subtask, and waits while the queue is full.
func (f *follower) send(ctx context.Context, e event) error {
	if err := f.selections[0].matcher.err(); err != nil {
		return err
	}
	f.push(e)
	return f.awaitRoom(ctx)
}

// awaitRoom waits if the last event has filled the queue.
func (f *follower) awaitRoom(ctx context.Context) error {
	for f.full {
		wait, cancel := context.WithTimeout(ctx, statusEvery)
		select {
		case <-f.queue.room:
			f.full = false
		case <-wait.Done():
		}
		if cancel(); ctx.Err() != nil {
			return ctx.Err()
		}
		if f.full && f.keepAlive != nil {
			if err := f.keepAlive(ctx); err != nil {
				return err
			}
		}
	}
	return nil
}

// save makes the current position the one that checkpoints record.
func (f *follower) save(ctx context.Context) error {
	if h := f.at.Horizon; h != nil && f.at.Within == nil && !f.at.place().before(*h) {
		if f.at.Filling {
			f.push(event{kind: EventConsistent})
		}
		f.at.replay = replay{}
	}
	f.noteCaughtUp()
	if f.stalled {
		f.stalled = false
		f.queue.setStall("")
	}
	f.saved = new(f.at)
	return f.send(ctx, event{at: f.saved})
}

// findHorizon finds out how far the log must be replayed, once no snapshot is pending. logEnd returns the end of the log.
func (f *follower) findHorizon(ctx context.Context, logEnd func(context.Context) (binlogPlace, error)) error {
	if !f.at.Behind || f.at.Horizon != nil || len(f.at.Snapshots) > 0 {
		return nil
	}
	end, err := logEnd(ctx)
	if err == nil {
		f.at.Horizon = &end
	}
	return err
}

func (f *follower) sendRow(ctx context.Context, from *rowOrigin, row []*string, kind EventKind, at flow.Time) error {
	if from.schema != nil && kind == EventDelete {
		return f.send(ctx, event{before: row, from: from, kind: kind, time: at})
	}
	return f.send(ctx, event{row: row, from: from, kind: kind, time: at, replaces: kind == EventUpdate})
}

// gap is the event for rows of a table that have changed without being listed in the log.
func (f *follower) gap(of *selection, table tableName, what string) event {
	reason := what + ", and the log does not list the affected rows: empty the sink and start the job without its state " +
		"(for a materialized table: ALTER it, with AS and its query)"
	return event{from: &rowOrigin{of: of}, gap: &connectors.Reject{Source: table.String(), Offset: int64(f.at.LSN), Reason: reason}}
}

// rowKey returns the key of a row, or nil if a part of it is missing.
func rowKey(row []*string, keyAt []int) []string {
	if !hasKey(row, keyAt) {
		return nil
	}
	key := make([]string, len(keyAt))
	for i, at := range keyAt {
		key[i] = *row[at]
	}
	return key
}

// textsOf returns the values of a row without NULL.
func textsOf(row []*string) (texts []string) {
	for _, v := range row {
		texts = append(texts, *v)
	}
	return texts
}

func hasKey(row []*string, keyAt []int) bool {
	return !slices.ContainsFunc(keyAt, func(at int) bool { return row[at] == nil || row[at] == omitted })
}

// sameKey compares the key of an old row with that of a new one, which must be complete.
func sameKey(old, row []*string, keyAt []int) bool {
	return !slices.ContainsFunc(keyAt, func(at int) bool { return old[at] == nil || *old[at] != *row[at] })
}

// scheduleFirst schedules the initial snapshot of a table, or the rest of it.
func (f *follower) scheduleFirst(of *selection, id string, order []int) {
	if f.at.Copied || of.member != "" && of.SkipSnapshot {
		return
	}
	s := snapshot{Table: id}
	if slices.IsSorted(order) && !of.byPattern() { // the single-table format read rows in the order of the declared key
		s.After = f.at.After
	}
	f.at.schedule(s)
}

// scheduleAgain schedules a new snapshot of a table in which DDL has changed the values of a captured column.
func (f *follower) scheduleAgain(of *selection, s snapshot, column string) {
	if of.SkipSnapshot {
		f.ctx.Log.Warn("DDL has changed the values of a column, and the job takes no snapshots: existing rows keep their old values downstream",
			"table", s.Table, "column", column)
		return
	}
	f.ctx.Log.Info("DDL has changed the values of a column: the table is read again", "table", s.Table, "column", column)
	f.at.schedule(s)
}

// rowSlab allocates rows in bulk.
type rowSlab struct {
	cells  []*string
	texts  []string
	buffer []byte
}

const slabCells = 1024

// row returns n nil cells, and n strings for them to point to.
func (s *rowSlab) row(n int) (cells []*string, texts []string) {
	if len(s.cells) < n {
		s.cells, s.texts = make([]*string, max(n, slabCells)), make([]string, max(n, slabCells))
	}
	cells, texts = s.cells[:n:n], s.texts[:n:n]
	s.cells, s.texts = s.cells[n:], s.texts[n:]
	return cells, texts
}

// copyOf returns a row of values, of which nil is NULL.
func (s *rowSlab) copyOf(values [][]byte) []*string {
	s.buffer = s.buffer[:0]
	for _, v := range values {
		s.buffer = append(s.buffer, v...)
	}
	rest := string(s.buffer) // one allocation for the whole row
	cells, texts := s.row(len(values))
	for i, v := range values {
		if v != nil {
			texts[i], rest = rest[:len(v)], rest[len(v):]
			cells[i] = &texts[i]
		}
	}
	return cells
}
