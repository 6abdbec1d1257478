package database

import (
	"context"
	"errors"
	"slices"
)

// One transaction reads a table without a key, and the changes that it does not see can only follow its last row. So between the turns
// of such a snapshot, its transaction stays open and those changes wait in memory. No checkpoint needs them: after a restore the snapshot
// starts over, and then sees them.

// Once this many bytes of changes wait, their snapshot is read to its end without a pause. If one transaction of the log takes them beyond
// mostKeptBytes, it starts over. Only tests change them.
var keptBytes, mostKeptBytes = 32 << 20, 256 << 20

// eventBytes is about the memory of a waiting event, without its values.
const eventBytes = 256

// openSnapshot is a snapshot whose transaction outlasts its turns, and the sessions between them.
type openSnapshot struct {
	table string // its key in logPosition.Captured
	// resume reads on, and close ends the transaction. Both are nil once it has been given up: the changes are then discarded until
	// the snapshot starts over.
	resume  func(context.Context) error
	close   func()
	changes []event
	bytes   int
}

func (o *openSnapshot) giveUp() {
	if o.close != nil {
		o.close()
	}
	o.resume, o.close, o.changes = nil, nil, nil
}

// keep takes a change of the table, and reports whether it has. Any other event about the table means that its definition has changed.
func (o *openSnapshot) keep(e event) bool {
	switch e.kind {
	case EventRead, EventSnapshotEnd:
		return false
	case EventInsert, EventUpdate, EventDelete, EventTruncate:
		o.bytes += eventBytes + rowBytes(e.row) + rowBytes(e.before)
		if o.bytes > mostKeptBytes {
			o.giveUp()
		} else if o.resume != nil {
			e.undivided = true
			o.changes = append(o.changes, e)
		}
		return true
	}
	o.giveUp()
	return false
}

// withholdsChange reports whether an event waits for the end of its table's snapshot.
func (f *follower) withholdsChange(e *event) bool {
	o := f.open[e.from.schema.ID]
	if o == nil || !o.keep(*e) {
		return false
	}
	if o.bytes > keptBytes {
		f.turns.resumeAt, f.unpaused[e.from.schema.ID] = binlogPlace{}, true
	}
	return true
}

// turnOfKeyless is turnOf for the transaction that reads a table without a key.
func (f *follower) turnOfKeyless(db snapshotter, table *TableSchema) func(context.Context) (bool, error) {
	return func(ctx context.Context) (bool, error) {
		if !f.turns.all || f.unpaused[table.ID] {
			return false, nil
		}
		return f.turnIsOver(ctx, db)
	}
}

// keepOpen is called when the first turn of that transaction is over.
func (f *follower) keepOpen(table *TableSchema, resume func(context.Context) error, closeIt func()) {
	f.open[table.ID] = &openSnapshot{table: f.at.Snapshots[0].Table, resume: resume, close: closeIt}
	f.at.change(0, func(s *snapshot) { s.open = true })
}

// openOf returns the transaction of a pending snapshot, or nil.
func (f *follower) openOf(s *snapshot) *openSnapshot {
	if !s.open {
		return nil
	}
	if o := f.open[f.at.Captured[s.Table].Definition.ID]; o != nil && o.resume != nil {
		return o
	}
	return nil
}

// readOrResume reads the first pending snapshot.
func (f *follower) readOrResume(ctx context.Context, db snapshotter) error {
	s := &f.at.Snapshots[0]
	if o := f.openOf(s); o != nil {
		err := o.resume(ctx)
		if !errors.Is(err, errTurnOver) {
			o.giveUp()
		}
		return err
	}
	if table := f.at.Captured[s.Table].Definition; table != nil && f.open[table.ID] != nil {
		f.ctx.Log.Info("the snapshot of a table without a key starts over", "table", tableName(table.TableName).String())
		f.open[table.ID].giveUp()
		delete(f.open, table.ID)
		f.at.change(0, func(s *snapshot) { s.open = false })
	}
	return db.readFirst(ctx)
}

// releaseChanges emits the changes that have waited for the end of a table's snapshot.
func (f *follower) releaseChanges(table *TableSchema) {
	if table == nil || f.open[table.ID] == nil {
		return
	}
	for _, e := range f.open[table.ID].changes {
		f.full = f.queue.push(e)
	}
	delete(f.open, table.ID)
	delete(f.unpaused, table.ID)
}

// closeUnscheduled ends the transactions of the snapshots that are no longer pending.
func (f *follower) closeUnscheduled() {
	for id, o := range f.open {
		if !slices.ContainsFunc(f.at.Snapshots, func(s snapshot) bool { return s.open && s.Table == o.table }) {
			o.giveUp()
			delete(f.open, id)
		}
	}
}

// giveUpOpen ends all such transactions.
func (f *follower) giveUpOpen() {
	for _, o := range f.open {
		o.giveUp()
	}
}
