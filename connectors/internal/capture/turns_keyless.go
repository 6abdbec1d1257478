package capture

import (
	"context"
	"errors"
	"slices"
)

// One transaction reads a table without a key, and the changes that it does not see can only follow its last row. So between the turns
// of such a snapshot, its transaction stays open and those changes wait in a temporary file. No checkpoint needs them: after a restore the
// snapshot starts over, and then sees them.

// mostUnspilledBytes bounds the changes that wait in memory if that file cannot be written. Beyond it, the snapshot starts over.
const mostUnspilledBytes = 256 << 20

// openSnapshot is a snapshot whose transaction outlasts its turns, and the sessions between them.
type openSnapshot struct {
	table string // its key in Position.Captured
	// resume reads on, and close ends the transaction. Both are nil once it has been given up: the changes are then discarded until
	// the snapshot starts over.
	resume  func(context.Context) error
	close   func()
	changes waitingChanges
}

func (o *openSnapshot) giveUp() {
	if o.close != nil {
		o.close()
	}
	o.resume, o.close = nil, nil
	o.changes.close()
}

// withholdsChange reports whether an event waits for the end of its table's snapshot.
func (f *Follower) withholdsChange(e *Item) bool {
	o := f.open[e.From.Definition.ID]
	switch {
	case o == nil, e.Kind == EventRead, e.Kind == EventSnapshotEnd:
		return false
	case e.Kind == EventSchema, e.Kind == EventReload, e.Kind == EventDrop:
		o.giveUp()
		return false
	case o.resume == nil:
		return true
	}
	o.changes.add(*e)
	// No checkpoint can be taken while the changes are emitted, so they have the limit of a transaction.
	if id := e.From.Definition.ID; !f.unpaused[id] && (o.changes.failure != nil || o.changes.count > MostHeldRows) {
		f.Context.Log.Warn("all changes wait for the rest of the snapshot of a table without a key, because it has had too many changes, "+
			"or those cannot be written to TMPDIR", "table", e.From.String(), "changes", o.changes.count, "error", o.changes.failure)
		f.Turns.ResumeAt, f.unpaused[id] = Place{}, true
	}
	if o.changes.bytes > mostUnspilledBytes {
		o.giveUp()
	}
	return true
}

// TurnOfKeyless returns the function that tells the scan of a table without a key when to pause. The scan pauses only if all snapshots
// take turns, and only while there is room for the table's waiting changes.
func (f *Follower) TurnOfKeyless(db snapshotter, table *TableSchema) func(context.Context) (bool, error) {
	return func(ctx context.Context) (bool, error) {
		if !f.Turns.All || f.unpaused[table.ID] {
			return false, nil
		}
		return f.turnIsOver(ctx, db)
	}
}

// KeepOpen registers the open transaction of the first pending snapshot at the end of its first turn. resume continues the scan, and
// closeIt ends the transaction. From now on, the table's changes wait for the end of the snapshot.
func (f *Follower) KeepOpen(table *TableSchema, resume func(context.Context) error, closeIt func()) {
	f.open[table.ID] = &openSnapshot{table: f.At.Snapshots[0].Table, resume: resume, close: closeIt}
	f.At.Change(0, func(s *Snapshot) { s.Open = true })
}

// openOf returns the transaction of a pending snapshot, or nil.
func (f *Follower) openOf(s *Snapshot) *openSnapshot {
	if !s.Open {
		return nil
	}
	if o := f.open[f.At.Captured[s.Table].Definition.ID]; o != nil && o.resume != nil {
		return o
	}
	return nil
}

// readOrResume reads the first pending snapshot.
func (f *Follower) readOrResume(ctx context.Context, db snapshotter) error {
	s := &f.At.Snapshots[0]
	if o := f.openOf(s); o != nil {
		err := o.resume(ctx)
		if !errors.Is(err, ErrTurnOver) {
			o.giveUp()
		}
		return err
	}
	if table := f.At.Captured[s.Table].Definition; table != nil && f.open[table.ID] != nil {
		f.Context.Log.Info("the snapshot of a table without a key starts over", "table", QualifiedName(table.TableName).String())
		f.open[table.ID].giveUp()
		delete(f.open, table.ID)
		f.At.Change(0, func(s *Snapshot) { s.Open = false })
	}
	return db.ReadFirst(ctx)
}

// releaseChanges emits the changes that have waited for the end of a table's snapshot.
func (f *Follower) releaseChanges(ctx context.Context, table *TableSchema) error {
	if table == nil {
		return nil
	}
	o := f.open[table.ID]
	delete(f.open, table.ID)
	delete(f.unpaused, table.ID)
	if o == nil {
		return nil
	}
	return o.changes.each(func(e Item) error {
		e.Undivided = true
		f.full = f.Queue.push(e)
		if f.full && f.KeepAlive != nil {
			_ = f.KeepAlive(ctx) // a lost connection is noticed after the turn
		}
		return f.AwaitRoom(ctx)
	})
}

// closeUnscheduled ends the transactions of the snapshots that are no longer pending.
func (f *Follower) closeUnscheduled() {
	for id, o := range f.open {
		if !slices.ContainsFunc(f.At.Snapshots, func(s Snapshot) bool { return s.Open && s.Table == o.table }) {
			o.giveUp()
			delete(f.open, id)
		}
	}
}

// giveUpOpen ends the transactions of all open snapshots, which must then start over.
func (f *Follower) giveUpOpen() {
	for _, o := range f.open {
		o.giveUp()
	}
}
