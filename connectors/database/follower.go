package database

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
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

	at    logPosition  // may be ahead of saved within a transaction
	saved *logPosition // the last position passed to the subtask; a new session starts from it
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
	session := (&pgFollower{follower: f}).session
	if f.Server.isMySQL() {
		session = (&binlogFollower{follower: f, selection: f.selections[0], warned: map[string]bool{}}).session
	}
	name := f.selections[0].name()
	if len(f.selections) > 1 {
		name = "the tables of the slot " + f.Slot
	}
	for err = f.announce(ctx); err == nil; {
		err = f.Server.again(ctx, "capture changes of "+name, func(ctx context.Context) error {
			f.at = *f.saved
			before := f.at.encode()
			err := session(ctx)
			if errors.Is(err, errSilent) {
				f.ctx.Log.Warn("the source connects again", "table", name, "reason", err)
			}
			if !errors.Is(err, errNewSession) && !errors.Is(err, errFinished) {
				f.stalled = true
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
func (f *follower) push(e event) { f.full = f.queue.push(e) }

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
	reason := what + ", and the log does not list the affected rows: empty the sink and start the job without its state"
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

// A snapshot is read in pages, so that no query stays open while the job is backpressured: an open query would block
// ALTER TABLE, and all writers queued after it. The number of rows adapts so that a page has about snapshotPageBytes.
const (
	snapshotFirstRows, snapshotMostRows = 512, 8192
	snapshotPageBytes                   = 8 << 20
)

// snapshotPage collects the rows of one query.
type snapshotPage struct {
	after []string // the key after which the page starts; nil for the first page
	limit int
	rows  [][]*string
	bytes int
}

// add appends a row, and reports whether the page has room for more.
func (p *snapshotPage) add(row []*string) bool {
	p.rows, p.bytes = append(p.rows, row), p.bytes+rowBytes(row)
	return !p.overflows()
}

func (p *snapshotPage) overflows() bool { return p.bytes > 4*snapshotPageBytes }

// copyTable reads the first pending snapshot to its end. Its pages need not be consistent with each other, because the
// log is replayed from a position before all of them.
func (f *follower) copyTable(ctx context.Context, from *rowOrigin, read func(*snapshotPage) error) error {
	for p := (snapshotPage{limit: snapshotFirstRows}); ; {
		p.after, p.rows, p.bytes = f.at.Snapshots[0].After, p.rows[:0], 0
		if err := read(&p); err != nil {
			return err
		}
		f.at.Rows += int64(len(p.rows))
		for _, row := range p.rows {
			if err := f.send(ctx, event{row: row, from: from, kind: EventRead, replaces: f.at.Snapshots[0].Partition != 0}); err != nil {
				return err
			}
		}
		if len(p.rows) < p.limit && !p.overflows() {
			f.push(event{kind: EventSnapshotEnd, from: from})
			return f.endSnapshot(ctx)
		}
		f.at.copiedUpTo(rowKey(p.rows[len(p.rows)-1], from.of.keyAt))
		if err := f.save(ctx); err != nil {
			return err
		}
		p.limit = min(4*p.limit, snapshotMostRows, 1+snapshotPageBytes/(1+p.bytes/len(p.rows)))
	}
}

func (f *follower) endSnapshot(ctx context.Context) error {
	f.at.Snapshots = f.at.Snapshots[1:]
	f.at.fill()
	return f.save(ctx)
}

// rowSlab allocates rows in bulk.
type rowSlab struct {
	cells []*string
	texts []string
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
