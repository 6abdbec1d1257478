package postgres

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/dbserver"
	"github.com/weirstream/weir/timeservice"
)

// This file lets snapshots alternate with the log. It implements the interface snapshotter of capture/turns_follower.go.
//
// A commit appears in the log a moment before queries see it. A page that is read in between could overwrite an emitted change with an
// older row. So the position lists the decoded transactions in Unseen, and a snapshot's turn begins by waiting until they are visible.

// pgImpatience is the lock_timeout of a Capture whose tables must not wait for each other.
const pgImpatience = "200ms"

// mostUnseen is how many transactions are added to Position.Unseen, at most, before the visible ones are removed.
const mostUnseen = 256

// noteLogged records the transaction that has just ended, if a turn must wait for it.
func (f *follower) noteLogged(ctx context.Context) (err error) {
	if len(f.At.Snapshots) == 0 || !f.Turns.Yields(&f.At.Snapshots[0]) {
		return nil
	}
	f.At.Unseen = append(f.At.Unseen, uint64(f.xid)) // earlier positions share the array, but none of them reaches this element
	if len(f.At.Unseen)%mostUnseen == 0 {
		err = f.forgetSeen(ctx)
	}
	return err
}

// forgetSeen removes the transactions that queries can see from Position.Unseen. Those have released the locks on their IDs.
func (f *follower) forgetSeen(ctx context.Context) error {
	var unseen []uint64
	const text = "SELECT transactionid FROM pg_locks WHERE transactionid = ANY ($1::xid[]) AND mode = 'ExclusiveLock'"
	err := f.each(ctx, text, []string{oidArray(f.At.Unseen)}, func(row []*string) bool {
		unseen = append(unseen, dbserver.ToNumber(row[0]))
		return true
	})
	if err == nil {
		f.At.Unseen = unseen
	}
	return err
}

// AwaitLogged waits until queries see all transactions in Position.Unseen. Meanwhile it keeps acknowledging the log, because a commit may
// be waiting for the job as its synchronous standby. Without a replication connection it cannot do so, and soon gives up.
func (f *follower) AwaitLogged(ctx context.Context) (err error) {
	const patience = 20 // rounds
	for round := 0; err == nil && len(f.At.Unseen) > 0; round++ {
		switch {
		case round == 0:
		case f.KeepAlive != nil:
			err = cmp.Or(f.KeepAlive(ctx), f.execute(ctx, "SELECT pg_sleep(0.01)"))
		case round < patience:
			err = f.execute(ctx, "SELECT pg_sleep(0.01)")
		default:
			return capture.BlockedError{Reason: "a commit that is in the log, and is waiting for a synchronous standby"}
		}
		if err == nil {
			err = f.forgetSeen(ctx)
		}
	}
	return err
}

// LoggedUpTo returns the place up to which the server can send its log now. Unlike logEnd, it writes nothing, and so waits for no flush.
func (f *follower) LoggedUpTo(ctx context.Context) (capture.Place, error) {
	rows, err := f.query(ctx, "SELECT CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_flush_lsn() END - '0/0'")
	if err != nil {
		return capture.Place{}, err
	}
	return capture.Place{Offset: dbserver.ToNumber(rows[0][0])}, nil
}

// pendingTable returns the table of a pending snapshot.
func (f *follower) pendingTable(s *capture.Snapshot) *pgTable {
	candidates := f.tables[f.At.Captured[s.Table].OID]
	return candidates[slices.IndexFunc(candidates, func(t *pgTable) bool { return t.id() == s.Table })]
}

// pgLockerQuery returns a process that has, or waits for, a lock that keeps queries from the tables $1 or from their indexes.
const pgLockerQuery = `SELECT COALESCE(pid::text, 'none: it is prepared') FROM pg_locks WHERE mode = 'AccessExclusiveLock'
	AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
	AND (relation = ANY ($1::oid[]) OR relation IN (SELECT indexrelid FROM pg_index WHERE indrelid = ANY ($1::oid[]))) LIMIT 1`

// Obstacle names the lock or the open transaction for which the pending snapshot i would have to wait, or returns "". Once the
// transactions that the snapshot must see have ended, it delays the snapshot until the log has passed them.
func (f *follower) Obstacle(ctx context.Context, i int) (string, error) {
	s := f.At.Snapshots[i]
	relations := oidArray(f.pendingTable(&s).members())
	rows, err := f.query(ctx, pgLockerQuery, relations)
	if err != nil {
		return "", err
	} else if len(rows) > 0 {
		return fmt.Sprintf("%s (process %s of the server)", capture.ErrLocked.Reason, *rows[0][0]), nil
	}
	if s.NotBefore == 0 || s.After != nil || s.Wait.Writers != nil && *s.Wait.Writers == "" {
		return "", nil
	}
	writers, process := s.Wait.Writers, ""
	if writers == nil {
		if writers, err = f.listWriters(ctx, relations); err != nil {
			return "", err
		}
	}
	if *writers != "" {
		if process, _, err = f.awaitWriter(ctx, relations, *writers, "0"); err != nil {
			return "", err
		}
	}
	if process != "" {
		f.At.Change(i, func(s *capture.Snapshot) { s.Wait.Writers = writers })
		return "an open transaction that has written to the table (process " + process + " of the server): commit or end it", nil
	}
	// An earlier session than that of the snapshot must decode those transactions: see publishAll.
	end, err := f.logEnd(ctx)
	if err == nil {
		f.At.Change(i, func(s *capture.Snapshot) { s.Wait.Writers, s.NotBefore = new(""), max(s.NotBefore, end.Offset) })
	}
	return "", err
}

// ReadFirst reads the first pending snapshot. If tables must not wait for each other, a lock timeout becomes capture.ErrLocked.
func (f *follower) ReadFirst(ctx context.Context) error {
	s := f.At.Snapshots[0]
	t := f.pendingTable(&s)
	err := f.snapshot(ctx, s, t)
	if t.Definition != nil {
		t.reloading = f.At.Queued(s.Table)
	}
	if lockTimedOut(err) && f.Impatient {
		return cmp.Or(f.endTransaction(ctx), error(capture.ErrLocked))
	}
	return err
}

func (f *follower) endTransaction(ctx context.Context) error {
	if f.db.TxStatus() == 'I' {
		return nil
	}
	return f.execute(ctx, "ROLLBACK")
}

// takeTurn reads snapshots between two transactions of the log.
func (f *follower) takeTurn(ctx context.Context) error {
	f.showPresent()
	// The next receive finds out if the replication connection is lost. A page must not end there, since its position would not be saved.
	var sentAt int64
	f.KeepAlive = func(context.Context) error {
		if now := (timeservice.Wall{}).Nanos(); now-sentAt >= int64(capture.StatusEvery) {
			sentAt = now
			_ = f.sendStatus() // see above
		}
		return nil
	}
	err := f.ReadSnapshots(ctx, f, true)
	f.KeepAlive = f.status
	if err == nil {
		err = f.FindHorizon(ctx, f.logEnd)
	}
	if err == nil {
		err = f.Save(ctx)
	}
	if err == nil {
		err = f.status(ctx)
	}
	return cmp.Or(err, f.extendDeadline())
}
