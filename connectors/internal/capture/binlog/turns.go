package binlog

import (
	"context"
	"errors"

	protocol "github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/replication"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/dbserver"
)

// This file has the methods with which capture/turns.go alternates between the snapshots and the log of MySQL. A snapshot that takes
// turns must not hold up the other tables. So it uses impatient connections, whose queries give up on a lock after a second.

// mysqlImpatience is the lock_wait_timeout, in seconds, of a snapshot that takes turns. MySQL has no shorter one.
const mysqlImpatience = "1"

func (f *follower) LoggedUpTo(ctx context.Context) (capture.Place, error) {
	end, _, err := f.end(ctx)
	return end, err
}

// Obstacle finds nothing, because listing metadata locks needs a plugin or further privileges. A query runs into them instead.
func (f *follower) Obstacle(context.Context, int) (string, error) { return "", nil }

// AwaitLogged waits until queries see all transactions before the position, by the method that log_pages.go explains. It has nothing to
// do for MariaDB, where each snapshot calls awaitLastRows.
func (f *follower) AwaitLogged(ctx context.Context) error {
	low := f.At.Place()
	for f.flavor == protocol.MySQLFlavor && low.File != "" {
		w, err := (&exactReader{follower: f}).openWindow(ctx, &low)
		if err == nil && w.invisible > 0 {
			var txn binlogTransaction
			err = f.lookout().scan(ctx, low, nil, w.checked, func(e *replication.BinlogEvent) error {
				return unpacked(e, func(e *replication.BinlogEvent) error {
					if txn.observe(e) {
						w.invisible--
					}
					if w.invisible == 0 {
						return errCaughtUp
					}
					return nil
				})
			})
		}
		if !errors.Is(err, errPageUncertain) && (err != nil || w.invisible <= 0) {
			return err
		}
		if err := f.execute(ctx, "SELECT SLEEP(0.01)"); err != nil {
			return err
		}
	}
	return nil
}

// ReadFirst reads the first pending snapshot. It returns capture.ErrLocked if an impatient query has given up on a lock.
func (f *follower) ReadFirst(ctx context.Context) error {
	s := f.At.Snapshots[0]
	if f.Options == nil {
		f.turnTo(f.At.Captured[s.Table].Member)
		return f.Blame(f.snapshot(ctx, f.At.Captured[s.Table].QualifiedName))
	} else if !f.Turns.All {
		return f.snapshotWhole(ctx, s)
	}
	patient := f.pool
	f.pool, f.Impatient = f.impatientPool, true
	err := f.snapshotWhole(ctx, s)
	f.pool, f.Impatient = patient, false
	clear(f.decoders) // the table may have been stopped or queued again
	if dbserver.IsMySQLError(err, dbserver.LockTimeout) {
		return capture.ErrLocked
	}
	return err
}

// connectImpatiently opens the pool for the snapshots that take turns, which the caller must close.
func (f *follower) connectImpatiently() error {
	other := &follower{Follower: f.Another()}
	other.Impatient = true
	err := other.connect()
	f.impatientPool = other.pool
	return err
}

// tryReading fails unless the user may query a table. If tables must not wait for each other, it waits only briefly for LOCK TABLES, under
// which the catalog is accurate and can be read. The server checks the privileges before it asks for the lock.
func (f *follower) tryReading(ctx context.Context, name capture.QualifiedName) error {
	rest := " 1 FROM " + name.Quoted("`") + " LIMIT 0"
	if !f.Turns.All || f.Impatient {
		return f.execute(ctx, "SELECT"+rest)
	}
	text := "SELECT /*+ SET_VAR(lock_wait_timeout = " + mysqlImpatience + ") */" + rest
	if f.flavor == protocol.MariaDBFlavor {
		text = "SET STATEMENT lock_wait_timeout = " + mysqlImpatience + " FOR SELECT" + rest
	}
	if err := f.execute(ctx, text); !dbserver.IsMySQLError(err, dbserver.LockTimeout) {
		return err
	}
	return nil
}
