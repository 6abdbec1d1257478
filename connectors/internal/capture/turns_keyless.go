package capture

import (
	"context"
	"errors"
	"slices"
)

// One transaction reads a table without a key, and the changes that it does not see can only follow its last row. So between the turns
// of such a snapshot, its transaction stays open and those changes wait in memory. No checkpoint needs them: after a restore the snapshot
// starts over, and then sees them.

// Once this many bytes of changes wait, their snapshot is read to its end without a pause. If one transaction of the log takes them beyond
// MostKeptBytes, it starts over. Only tests change them.
var KeptBytes, MostKeptBytes = 32 << 20, 256 << 20

// eventBytes is about the memory of a waiting event, without its values.
const eventBytes = 256

// openSnapshot is a snapshot whose transaction outlasts its turns, and the sessions between them.
type openSnapshot struct {
	table string // its key in Position.Captured
	// Resume reads on, and close ends the transaction. Both are nil once it has been given up: the changes are then discarded until
	// the snapshot starts over.
	Resume  func(context.Context) error
	close   func()
	changes []Item
	bytes   int
}

func (o *openSnapshot) GiveUp() {
	if o.close != nil {
		o.close()
	}
	o.Resume, o.close, o.changes = nil, nil, nil
}

// keep takes a change of the table, and reports whether it has. Any other event about the table means that its definition has changed.
func (o *openSnapshot) keep(e Item) bool {
	switch e.Kind {
	case EventRead, EventSnapshotEnd:
		return false
	case EventInsert, EventUpdate, EventDelete, EventTruncate:
		o.bytes += eventBytes + RowBytes(e.Row) + RowBytes(e.Before)
		if o.bytes > MostKeptBytes {
			o.GiveUp()
		} else if o.Resume != nil {
			e.Undivided = true
			o.changes = append(o.changes, e)
		}
		return true
	}
	o.GiveUp()
	return false
}

// withholdsChange reports whether an event waits for the end of its table's snapshot.
func (f *Follower) withholdsChange(e *Item) bool {
	o := f.Open[e.From.Definition.ID]
	if o == nil || !o.keep(*e) {
		return false
	}
	if o.bytes > KeptBytes {
		f.Turns.ResumeAt, f.unpaused[e.From.Definition.ID] = Place{}, true
	}
	return true
}

// TurnOfKeyless is TurnOf for the transaction that reads a table without a key.
func (f *Follower) TurnOfKeyless(db snapshotter, table *TableSchema) func(context.Context) (bool, error) {
	return func(ctx context.Context) (bool, error) {
		if !f.Turns.All || f.unpaused[table.ID] {
			return false, nil
		}
		return f.turnIsOver(ctx, db)
	}
}

// KeepOpen is called when the first turn of that transaction is over.
func (f *Follower) KeepOpen(table *TableSchema, resume func(context.Context) error, closeIt func()) {
	f.Open[table.ID] = &openSnapshot{table: f.At.Snapshots[0].Table, Resume: resume, close: closeIt}
	f.At.Change(0, func(s *Snapshot) { s.Open = true })
}

// openOf returns the transaction of a pending snapshot, or nil.
func (f *Follower) openOf(s *Snapshot) *openSnapshot {
	if !s.Open {
		return nil
	}
	if o := f.Open[f.At.Captured[s.Table].Definition.ID]; o != nil && o.Resume != nil {
		return o
	}
	return nil
}

// readOrResume reads the first pending snapshot.
func (f *Follower) readOrResume(ctx context.Context, db snapshotter) error {
	s := &f.At.Snapshots[0]
	if o := f.openOf(s); o != nil {
		err := o.Resume(ctx)
		if !errors.Is(err, ErrTurnOver) {
			o.GiveUp()
		}
		return err
	}
	if table := f.At.Captured[s.Table].Definition; table != nil && f.Open[table.ID] != nil {
		f.Context.Log.Info("the snapshot of a table without a key starts over", "table", QualifiedName(table.TableName).String())
		f.Open[table.ID].GiveUp()
		delete(f.Open, table.ID)
		f.At.Change(0, func(s *Snapshot) { s.Open = false })
	}
	return db.ReadFirst(ctx)
}

// releaseChanges emits the changes that have waited for the end of a table's snapshot.
func (f *Follower) releaseChanges(table *TableSchema) {
	if table == nil || f.Open[table.ID] == nil {
		return
	}
	for _, e := range f.Open[table.ID].changes {
		f.full = f.Queue.push(e)
	}
	delete(f.Open, table.ID)
	delete(f.unpaused, table.ID)
}

// closeUnscheduled ends the transactions of the snapshots that are no longer pending.
func (f *Follower) closeUnscheduled() {
	for id, o := range f.Open {
		if !slices.ContainsFunc(f.At.Snapshots, func(s Snapshot) bool { return s.Open && s.Table == o.table }) {
			o.GiveUp()
			delete(f.Open, id)
		}
	}
}

// giveUpOpen ends all such transactions.
func (f *Follower) giveUpOpen() {
	for _, o := range f.Open {
		o.GiveUp()
	}
}
