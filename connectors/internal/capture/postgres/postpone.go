package postgres

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/timeservice"
)

// A change whose values must be looked up cannot be decoded while its table is locked. That table is then postponed: the position
// records its place, the slot keeps the log from there, and the other tables go ahead. Once the lock is gone, a session replays the log
// for the postponed tables alone, up to the place of the others. So their changes keep their order, and none waits in memory.
//
// Tables whose rows share a target are postponed and replayed together, because a row may move between them.

// After a replay has met a lock, the other tables are read for replayPause times as long as it has taken.
const replayPause = 4

// replay is the state of the follower for postponed tables. began is when the session started, and notBefore is the earliest time for the
// next replay. Both are readings of the monotonic clock.
type replay struct {
	tables           []string // the IDs of those that the session replays; nil if it follows the others
	lsn              uint64   // the LSN up to which the session has replayed them
	began, notBefore int64
	pollDue          bool // the locks are to be looked at after the current transaction
}

func (f *follower) replaying() bool { return f.replay.tables != nil }

// readUpTo is the place up to which the session has read the log.
func (f *follower) readUpTo() uint64 {
	if f.replaying() {
		return f.replay.lsn
	}
	return f.At.LSN
}

// skips reports whether this session ignores the changes of a table. A replay ignores all tables except its own, and a normal session
// ignores the postponed ones.
func (f *follower) skips(t *pgTable) bool {
	if f.replaying() {
		return !slices.Contains(f.replay.tables, t.id())
	}
	return len(f.At.Cursors) > 0 && f.At.Cursors[t.id()] != nil
}

// merged reports whether a table shares a target with one of some others.
func (f *follower) merged(id string, others []string) bool {
	merges := f.Selections[0].Options.Merges
	return merges != nil && slices.ContainsFunc(others, func(other string) bool {
		return merges(f.At.Captured[id].Definition.TableName, f.At.Captured[other].Definition.TableName)
	})
}

// passesOver reports whether the current message about a relation is left to another session, or was emitted by one. It is only called
// while tables are postponed. A message that is left to a replay does not count as emitted, so its table can rejoin within a transaction.
func (f *follower) passesOver(r *pgRelation) bool {
	t := r.table
	if !f.replaying() && !f.skips(t) && t.comparedWith != len(f.At.Cursors) {
		t.comparedWith = len(f.At.Cursors)
		if f.merged(t.id(), slices.Collect(maps.Keys(f.At.Cursors))) {
			f.postpone(t)
		}
	}
	if f.replaying() && !f.skips(t) && f.At.Cursors[t.id()].Includes(f.commit, r.oid, f.emitted[r.oid]) {
		f.emitted[r.oid]++
		return true
	}
	return f.skips(t)
}

// within describes the part of the current transaction that precedes the current message.
func (f *follower) within() *capture.PartialTransaction {
	return &capture.PartialTransaction{Commit: f.commit, Messages: maps.Clone(f.emitted)}
}

// postpone leaves the current change of a table, and all later ones, to a replay.
func (f *follower) postpone(t *pgTable) {
	f.Context.Log.Warn("the changes of a table wait for a lock, such as that of a migration; the other tables continue", "table", t.String())
	f.At.Postpone(t.id(), capture.Cursor{LSN: f.At.LSN, Within: f.within()})
}

// metLock handles a look-up that has found its table locked. A replay ends, and the end of its session records the place.
func (f *follower) metLock(t *pgTable) error {
	if !f.replaying() {
		f.postpone(t)
		return nil
	}
	now := timeservice.Wall{}.Nanos()
	f.replay.notBefore = now + min(replayPause*(now-f.replay.began), int64(time.Minute))
	return capture.ErrNewSession
}

// replayable returns the postponed tables that no longer have to wait, or nil.
func (f *follower) replayable(ctx context.Context) (free []string, _ error) {
	if len(f.At.Cursors) == 0 || (timeservice.Wall{}).Nanos() < f.replay.notBefore {
		return nil, nil
	}
	var waiting []string
	for _, id := range slices.Sorted(maps.Keys(f.At.Cursors)) {
		lockers, err := f.query(ctx, pgLockerQuery, oidArray(f.tableAt(id).members()))
		switch {
		case err != nil:
			return nil, err
		case len(lockers) > 0:
			waiting = append(waiting, id)
		default:
			free = append(free, id)
		}
	}
	for len(free) > 0 {
		at := slices.IndexFunc(free, func(id string) bool { return f.merged(id, waiting) })
		if at < 0 {
			return free, nil
		}
		waiting = append(waiting, free[at])
		free = slices.Delete(free, at, at+1)
	}
	return nil, nil
}

// pollLocks ends the session if postponed tables can be replayed.
func (f *follower) pollLocks(ctx context.Context) error {
	if !f.replay.pollDue {
		return nil
	}
	f.replay.pollDue = false
	if free, err := f.replayable(ctx); free == nil {
		return err
	}
	return capture.ErrNewSession
}

// beginReplay makes the new session a replay for the tables in free that are still postponed. If there are none, it is a normal session.
func (f *follower) beginReplay(free []string) {
	f.replay = replay{lsn: f.At.LSN, began: timeservice.Wall{}.Nanos(), notBefore: f.replay.notBefore}
	f.At.WithinReplay = false
	for _, id := range free {
		if f.At.StateOf(id) == capture.Postponed {
			f.replay.tables, f.replay.lsn = append(f.replay.tables, id), min(f.replay.lsn, f.At.Cursors[id].LSN)
		}
	}
}

// advanceReplay moves the replayed tables to a place between two transactions. The session ends where the other tables are.
func (f *follower) advanceReplay(ctx context.Context, lsn uint64) error {
	f.replay.lsn = lsn
	f.At.Replayed(f.replay.tables, capture.Cursor{LSN: lsn})
	if lsn < f.At.LSN {
		return f.Save(ctx)
	}
	f.inside = false
	f.showPresent()
	for _, id := range f.replay.tables {
		f.At.CaughtUp(id)
		f.Context.Log.Info("a table has caught up after a lock", "table", f.At.Captured[id].String())
	}
	return cmp.Or(f.Save(ctx), capture.ErrNewSession)
}

// abandonPostponed reports the postponed changes of a table that is about to be released.
func (f *follower) abandonPostponed(id string) {
	if t := f.At.Captured[id]; f.At.StateOf(id) == capture.Postponed {
		f.NoteMissed(t.QualifiedName, t.Definition, f.At.Committed)
	}
}
