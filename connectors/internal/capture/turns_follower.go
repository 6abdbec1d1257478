package capture

import (
	"context"
	"errors"
	"time"

	"github.com/weirstream/weir/timeservice"
)

// This file carries out the schedule of turns.go; start with ReadSnapshots. The snapshots' turn ends when its time is up and the log has
// something to read. The end of the log at that moment becomes Turns.ResumeAt, and the log's turn lasts until it is read up to there.

// snapshotter has the database-specific operations of snapshots that take turns.
type snapshotter interface {
	// AwaitLogged waits until queries see the transactions that the log has shown. It may give up with a BlockedError.
	AwaitLogged(context.Context) error
	// Obstacle says what a pending snapshot would have to wait for, without waiting. It is empty for nothing.
	// It may also make the snapshot due at a later place.
	Obstacle(ctx context.Context, snapshot int) (string, error)
	// ReadFirst reads the first pending snapshot. If that takes turns, it may end with ErrTurnOver or a BlockedError.
	ReadFirst(context.Context) error
	// Recopy takes up the requests to copy tables again.
	Recopy(context.Context) error
	// LoggedUpTo returns the place up to which the server can send its log now.
	LoggedUpTo(context.Context) (Place, error)
}

var ErrTurnOver = errors.New("the snapshot's turn is over")

// BlockedError says what a query of a snapshot has waited for, until it gave up.
type BlockedError struct{ Reason string }

func (e BlockedError) Error() string { return "the snapshot waits for " + e.Reason }

var ErrLocked = BlockedError{"a lock on the table, such as that of a migration"}

// nextSnapshot returns the index of the snapshot to read now, or -1 if it is the log's turn.
func (f *Follower) nextSnapshot() int {
	if len(f.At.Snapshots) == 0 {
		return -1
	}
	return f.Turns.next(&f.At, timeservice.Wall{}.Nanos())
}

func (f *Follower) SnapshotDue() bool { return f.nextSnapshot() >= 0 }

// ReadSnapshots reads the snapshots that are due, until it is the log's turn. streaming says that the session is reading the log. It then
// continues only begun snapshots, and otherwise ends with ErrNewSession: a table is decoded differently once its snapshot begins.
func (f *Follower) ReadSnapshots(ctx context.Context, db snapshotter, streaming bool) error {
	now := timeservice.Wall{}.Nanos()
	if streaming || f.Turns.endsAt == 0 { // the first session may have waited for the server
		f.Turns.begin(now, 0)
	} else {
		f.Turns.begin(now, time.Duration(now-f.sessionBegan))
	}
	f.closeUnscheduled()
	tried, read := false, false
	// With the time of the start, a snapshot that is blocked during this call is not tried again in it.
	for i := f.Turns.next(&f.At, now); i >= 0; i = f.Turns.next(&f.At, now) {
		yields := f.Turns.Yields(&f.At.Snapshots[i])
		if yields && tried {
			if over, err := f.turnIsOver(ctx, db); err != nil {
				return err
			} else if over {
				break
			}
		}
		tried = true
		if yields {
			if ready, err := f.prepareTurn(ctx, db, i, read); err != nil {
				return err
			} else if !ready {
				continue
			}
		}
		if streaming && (!yields || !f.At.Snapshots[i].Begun()) {
			return f.endSession(ctx)
		}
		if err := f.readSnapshot(ctx, db, i); err != nil {
			return err
		}
		read = true
		if err := db.Recopy(ctx); err != nil {
			return err
		}
	}
	return f.yieldToLog(ctx, db, read)
}

// prepareTurn reports whether a pending snapshot can be read now. Otherwise it is blocked, or no longer due. continues says that the log
// has not been read since the last snapshot.
func (f *Follower) prepareTurn(ctx context.Context, db snapshotter, i int, continues bool) (ready bool, err error) {
	var reason string
	if f.openOf(&f.At.Snapshots[i]) == nil { // an open one has its lock, for which DDL may be waiting
		reason, err = db.Obstacle(ctx, i)
	}
	if err == nil && reason == "" && !continues {
		err = db.AwaitLogged(ctx)
	}
	if blocked, ok := errors.AsType[BlockedError](err); ok {
		reason, err = blocked.Reason, nil
	}
	if reason != "" {
		f.block(i, reason, false)
	}
	return reason == "" && f.At.isDue(&f.At.Snapshots[i]), err
}

// endSession keeps what the session has learnt about the snapshots for the next one.
func (f *Follower) endSession(ctx context.Context) error {
	if err := f.Save(ctx); err != nil {
		return err
	}
	return ErrNewSession
}

// readSnapshot reads a pending snapshot until it ends, is blocked, or has had its turn.
func (f *Follower) readSnapshot(ctx context.Context, db snapshotter, i int) error {
	if !f.Turns.Yields(&f.At.Snapshots[i]) {
		return db.ReadFirst(ctx)
	}
	f.Turns.ResumeAt = Place{}
	f.At.bringForward(i)
	wait := f.At.Snapshots[0].Wait
	f.At.Snapshots[0].unblock()
	if err := f.Save(ctx); err != nil {
		return err
	}
	err := f.readOrResume(ctx, db)
	if blocked, ok := errors.AsType[BlockedError](err); ok {
		f.At.Change(0, func(s *Snapshot) { s.Wait = wait })
		f.block(0, blocked.Reason, true)
		return nil
	} else if errors.Is(err, ErrTurnOver) {
		f.pause(0)
		return nil
	}
	return err
}

// turnIsOver reports whether the time of the turn is up, and the log has something to read.
func (f *Follower) turnIsOver(ctx context.Context, db snapshotter) (bool, error) {
	now := timeservice.Wall{}.Nanos()
	if now < f.Turns.endsAt {
		return false, nil
	}
	end, err := db.LoggedUpTo(ctx)
	if err != nil {
		return false, err
	} else if !f.At.Place().Before(end) {
		f.At.caughtUp++
		f.Turns.begin(now, 0)
		return false, nil
	}
	f.Turns.ResumeAt = end
	return true, nil
}

// yieldToLog prepares the position for changes between the pages of its snapshots. read says that the turn has read some.
func (f *Follower) yieldToLog(ctx context.Context, db snapshotter, read bool) (err error) {
	if len(f.At.Cursors) == 0 && (len(f.At.Snapshots) == 0 || !f.Turns.Yields(&f.At.Snapshots[0])) {
		return nil
	}
	for i := range f.At.Snapshots {
		if f.At.Snapshots[i].Begun() {
			f.pause(i)
		}
	}
	if read && f.Turns.ResumeAt == (Place{}) { // the tables that were read are up to date there, however long the others wait
		if f.Turns.ResumeAt, err = db.LoggedUpTo(ctx); err != nil {
			return err
		}
	}
	return f.Save(ctx)
}

// pause records that the log is read before the pending snapshot i has ended.
func (f *Follower) pause(i int) {
	if f.At.Snapshots[i].Paused {
		return
	}
	f.At.Change(i, func(s *Snapshot) { s.Paused, s.First = true, false })
	if schema := f.At.Captured[f.At.Snapshots[i].Table].Definition; schema != nil {
		f.unchanged[schema.ID] = true
	}
}

func (f *Follower) block(i int, reason string, costly bool) {
	f.At.Change(i, func(s *Snapshot) {
		if s.block(reason, costly, timeservice.Wall{}.Nanos()) {
			f.Context.Log.Warn("a snapshot waits for "+reason+"; the other tables continue", "table", f.At.Captured[s.Table].String())
		}
	})
}

// noteCaughtUp ends the log's turn if it has reached its place.
func (f *Follower) noteCaughtUp() {
	if f.Turns.ResumeAt != (Place{}) && !f.At.Place().Before(f.Turns.ResumeAt) {
		f.Turns.ResumeAt = Place{}
		f.At.caughtUp++
	}
}

// overlaps reports whether changes may have emitted rows that the next page of a snapshot has too.
func (f *Follower) overlaps(s *Snapshot, from *RowOrigin) bool {
	return s.Paused && from.Definition != nil && len(from.Definition.Key) > 0 && !f.Logs() && !f.unchanged[from.Definition.ID]
}

// TurnOf returns the function that tells the scan of the first pending snapshot when to pause. It is nil if that snapshot does not take
// turns.
func (f *Follower) TurnOf(db snapshotter) func(context.Context) (bool, error) {
	if !f.Turns.Yields(&f.At.Snapshots[0]) {
		return nil
	}
	return func(ctx context.Context) (bool, error) { return f.turnIsOver(ctx, db) }
}

// KeepsDeleted reports whether the consumer must get the rows that are deleted while the first snapshot of a table is queued.
func (f *Follower) KeepsDeleted(table *TableSchema) bool {
	return f.Turns.All && f.Selections[0].Options.WantsOldRows(table)
}
