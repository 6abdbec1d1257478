package postgres

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/weirstream/weir/connectors/internal/capture"
)

// A change whose values must be looked up cannot be decoded while its table is locked. That table is then postponed: the position
// records its place, the slot keeps the log from there, and the other tables go ahead. Once the lock is gone, a session replays the log
// from that place for this table alone, up to the place of the others. So its changes keep their order, and none waits in memory.

// skips reports whether this session leaves the changes of a table to another.
func (f *follower) skips(t *pgTable) bool {
	if f.replays != "" {
		return t.id() != f.replays
	}
	return len(f.At.Cursors) > 0 && f.At.Cursors[t.id()] != nil
}

// cursor is the place up to which this session has read the log.
func (f *follower) cursor() capture.Cursor { return f.At.CursorOf(f.replays) }

// within describes the part of the current transaction that precedes the current message.
func (f *follower) within() *capture.PartialTransaction {
	return &capture.PartialTransaction{Commit: f.commit, Messages: maps.Clone(f.emitted)}
}

// postpone leaves the current change of a table, and all later ones, to a replay.
func (f *follower) postpone(t *pgTable) error {
	if f.replays != "" { // the end of the session records the place
		f.unlocked = f.unlocked[1:]
		return capture.ErrNewSession
	}
	f.Context.Log.Warn("the changes of a table wait for "+capture.ErrLocked.Reason+"; the other tables continue", "table", t.String())
	f.At.Postpone(t.id(), capture.Cursor{LSN: f.At.LSN, Within: f.within()})
	return nil
}

// pollLocks ends the session if postponed tables can be replayed.
func (f *follower) pollLocks(ctx context.Context) error {
	if !f.locksDue || f.At.Within != nil {
		return nil
	}
	f.locksDue, f.unlocked = false, nil
	for _, id := range slices.Sorted(maps.Keys(f.At.Cursors)) {
		lockers, err := f.query(ctx, pgLockerQuery, oidArray(f.tableAt(id).members()))
		if err != nil {
			return err
		} else if len(lockers) == 0 {
			f.unlocked = append(f.unlocked, id)
		}
	}
	if f.unlocked == nil {
		return nil
	}
	return capture.ErrNewSession
}

// nextReplay returns the ID of the table that a new session replays, or "" if it is to follow the others.
func (f *follower) nextReplay() string {
	f.unlocked = slices.DeleteFunc(f.unlocked, func(id string) bool { return f.At.StateOf(id) != capture.Postponed })
	if len(f.unlocked) == 0 || f.At.Within != nil {
		return ""
	}
	return f.unlocked[0]
}

// advanceReplay moves the replayed table to a place between two transactions. The session ends where the other tables are.
func (f *follower) advanceReplay(ctx context.Context, lsn uint64) error {
	if lsn >= f.At.LSN {
		f.inside = false
		f.showPresent()
		f.At.CaughtUp(f.replays)
		f.Context.Log.Info("a table has caught up after a lock", "table", f.At.Captured[f.replays].String())
		return cmp.Or(f.Save(ctx), capture.ErrNewSession)
	}
	at := f.cursor()
	at.LSN = lsn
	if at.Within != nil && lsn > at.Within.Commit {
		at.Within = nil
	}
	f.At.Postpone(f.replays, at)
	return f.Save(ctx)
}
