package database

import (
	"context"
	"errors"
	"time"

	"github.com/weirstream/weir/timeservice"
)

// snapshotter has the database-specific operations of snapshots that take turns.
type snapshotter interface {
	// awaitLogged waits until queries see the transactions that the log has shown. It may give up with a blockedError.
	awaitLogged(context.Context) error
	// obstacle says what a pending snapshot would have to wait for, without waiting. It is empty for nothing.
	// It may also make the snapshot due at a later place.
	obstacle(ctx context.Context, snapshot int) (string, error)
	// readFirst reads the first pending snapshot. If that takes turns, it may end with errTurnOver or a blockedError.
	readFirst(context.Context) error
	// recopy takes up the requests to copy tables again.
	recopy(context.Context) error
	// loggedUpTo returns the place up to which the server can send its log now.
	loggedUpTo(context.Context) (binlogPlace, error)
}

var errTurnOver = errors.New("the snapshot's turn is over")

// blockedError says what a query of a snapshot has waited for, until it gave up.
type blockedError struct{ reason string }

func (e blockedError) Error() string { return "the snapshot waits for " + e.reason }

var errLocked = blockedError{"a lock on the table, such as that of a migration"}

// nextSnapshot is turns.next for the present.
func (f *follower) nextSnapshot() int {
	if len(f.at.Snapshots) == 0 {
		return -1
	}
	return f.turns.next(&f.at, timeservice.Wall{}.Nanos())
}

func (f *follower) snapshotDue() bool { return f.nextSnapshot() >= 0 }

// readSnapshots reads the snapshots that are due, until it is the log's turn. streaming says that the session is reading the log. It then
// continues only begun snapshots, and otherwise ends with errNewSession: a table is decoded differently once its snapshot begins.
func (f *follower) readSnapshots(ctx context.Context, db snapshotter, streaming bool) error {
	now := timeservice.Wall{}.Nanos()
	if streaming || f.turns.endsAt == 0 { // the first session may have waited for the server
		f.turns.begin(now, 0)
	} else {
		f.turns.begin(now, time.Duration(now-f.sessionBegan))
	}
	f.closeUnscheduled()
	tried, read := false, false
	// With the time of the start, a snapshot that is blocked during this call is not tried again in it.
	for i := f.turns.next(&f.at, now); i >= 0; i = f.turns.next(&f.at, now) {
		yields := f.turns.yields(&f.at.Snapshots[i])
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
		if streaming && (!yields || !f.at.Snapshots[i].begun()) {
			return f.endSession(ctx)
		}
		if err := f.readSnapshot(ctx, db, i); err != nil {
			return err
		}
		read = true
		if err := db.recopy(ctx); err != nil {
			return err
		}
	}
	return f.yieldToLog(ctx, db, read)
}

// prepareTurn reports whether a pending snapshot can be read now. Otherwise it is blocked, or no longer due. continues says that the log
// has not been read since the last snapshot.
func (f *follower) prepareTurn(ctx context.Context, db snapshotter, i int, continues bool) (ready bool, err error) {
	var reason string
	if f.openOf(&f.at.Snapshots[i]) == nil { // an open one has its lock, for which DDL may be waiting
		reason, err = db.obstacle(ctx, i)
	}
	if err == nil && reason == "" && !continues {
		err = db.awaitLogged(ctx)
	}
	if blocked, ok := errors.AsType[blockedError](err); ok {
		reason, err = blocked.reason, nil
	}
	if reason != "" {
		f.block(i, reason, false)
	}
	return reason == "" && f.at.isDue(&f.at.Snapshots[i]), err
}

// endSession keeps what the session has learnt about the snapshots for the next one.
func (f *follower) endSession(ctx context.Context) error {
	if err := f.save(ctx); err != nil {
		return err
	}
	return errNewSession
}

// readSnapshot reads a pending snapshot until it ends, is blocked, or has had its turn.
func (f *follower) readSnapshot(ctx context.Context, db snapshotter, i int) error {
	if !f.turns.yields(&f.at.Snapshots[i]) {
		return db.readFirst(ctx)
	}
	f.turns.resumeAt = binlogPlace{}
	f.at.bringForward(i)
	wait := f.at.Snapshots[0].wait
	f.at.Snapshots[0].unblock()
	if err := f.save(ctx); err != nil {
		return err
	}
	err := f.readOrResume(ctx, db)
	if blocked, ok := errors.AsType[blockedError](err); ok {
		f.at.change(0, func(s *snapshot) { s.wait = wait })
		f.block(0, blocked.reason, true)
		return nil
	} else if errors.Is(err, errTurnOver) {
		f.pause(0)
		return nil
	}
	return err
}

// turnIsOver reports whether the time of the turn is up, and the log has something to read.
func (f *follower) turnIsOver(ctx context.Context, db snapshotter) (bool, error) {
	now := timeservice.Wall{}.Nanos()
	if now < f.turns.endsAt {
		return false, nil
	}
	end, err := db.loggedUpTo(ctx)
	if err != nil {
		return false, err
	} else if !f.at.place().before(end) {
		f.at.caughtUp++
		f.turns.begin(now, 0)
		return false, nil
	}
	f.turns.resumeAt = end
	return true, nil
}

// yieldToLog prepares the position for changes between the pages of its snapshots. read says that the turn has read some.
func (f *follower) yieldToLog(ctx context.Context, db snapshotter, read bool) (err error) {
	if len(f.at.Snapshots) == 0 || !f.turns.yields(&f.at.Snapshots[0]) {
		return nil
	}
	for i := range f.at.Snapshots {
		if f.at.Snapshots[i].begun() {
			f.pause(i)
		}
	}
	if read && f.turns.resumeAt == (binlogPlace{}) { // the tables that were read are up to date there, however long the others wait
		if f.turns.resumeAt, err = db.loggedUpTo(ctx); err != nil {
			return err
		}
	}
	return f.save(ctx)
}

func (f *follower) pause(i int) {
	if f.at.Snapshots[i].Paused {
		return
	}
	f.at.change(i, func(s *snapshot) { s.Paused, s.First = true, false })
	if schema := f.at.Captured[f.at.Snapshots[i].Table].Definition; schema != nil {
		f.unchanged[schema.ID] = true
	}
}

func (f *follower) block(i int, reason string, costly bool) {
	f.at.change(i, func(s *snapshot) {
		if s.block(reason, costly, timeservice.Wall{}.Nanos()) {
			f.ctx.Log.Warn("a snapshot waits for "+reason+"; the other tables continue", "table", f.at.Captured[s.Table].String())
		}
	})
}

// noteCaughtUp ends the log's turn if it has reached its place.
func (f *follower) noteCaughtUp() {
	if f.turns.resumeAt != (binlogPlace{}) && !f.at.place().before(f.turns.resumeAt) {
		f.turns.resumeAt = binlogPlace{}
		f.at.caughtUp++
	}
}

// overlaps reports whether changes may have emitted rows that the next page of a snapshot has too.
func (f *follower) overlaps(s *snapshot, from *rowOrigin) bool {
	return s.Paused && from.schema != nil && len(from.schema.Key) > 0 && !f.logs() && !f.unchanged[from.schema.ID]
}

// turnOf returns the tableScan.turnIsOver of the first pending snapshot.
func (f *follower) turnOf(db snapshotter) func(context.Context) (bool, error) {
	if !f.turns.yields(&f.at.Snapshots[0]) {
		return nil
	}
	return func(ctx context.Context) (bool, error) { return f.turnIsOver(ctx, db) }
}

// keepsDeleted reports whether the consumer must get the rows that are deleted while the first snapshot of a table is queued.
func (f *follower) keepsDeleted(table *TableSchema) bool {
	return f.turns.all && f.selections[0].capture.needsOldRows(table)
}
