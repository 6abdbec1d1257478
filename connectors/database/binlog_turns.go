package database

import (
	"context"
	"errors"

	protocol "github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/replication"
)

// This file is the snapshotter of MySQL.

// mysqlImpatience is the lock_wait_timeout, in seconds, of a snapshot that takes turns. MySQL has no shorter one.
const mysqlImpatience = "1"

func (f *binlogFollower) loggedUpTo(ctx context.Context) (binlogPlace, error) {
	end, _, err := f.end(ctx)
	return end, err
}

// obstacle finds nothing, because listing metadata locks needs a plugin or further privileges. A query runs into them instead.
func (f *binlogFollower) obstacle(context.Context, int) (string, error) { return "", nil }

// awaitLogged has nothing to do for MariaDB, where each snapshot calls awaitLastRows. For MySQL, see binlog_log_pages.go.
func (f *binlogFollower) awaitLogged(ctx context.Context) error {
	low := f.at.place()
	for f.flavor == protocol.MySQLFlavor && low.File != "" {
		w, err := (&exactReader{binlogFollower: f}).openWindow(ctx, &low)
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

func (f *binlogFollower) readFirst(ctx context.Context) error {
	s := f.at.Snapshots[0]
	if f.capture == nil {
		f.turnTo(f.at.Captured[s.Table].Member)
		return f.snapshot(ctx, f.at.Captured[s.Table].tableName)
	} else if !f.turns.all {
		return f.snapshotWhole(ctx, s)
	}
	patient := f.pool
	f.pool, f.impatient = f.impatientPool, true
	err := f.snapshotWhole(ctx, s)
	f.pool, f.impatient = patient, false
	clear(f.decoders) // the table may have been stopped or queued again
	if isMySQLError(err, errLockTimeout) {
		return errLocked
	}
	return err
}

// connectImpatiently opens the pool for the snapshots that take turns, which the caller must close.
func (f *binlogFollower) connectImpatiently() error {
	other := &binlogFollower{follower: f.another()}
	other.impatient = true
	err := other.connect()
	f.impatientPool = other.pool
	return err
}

// tryReading fails unless the user may query a table. If tables must not wait for each other, it waits only briefly for LOCK TABLES, under
// which the catalog is accurate and can be read. The server checks the privileges before it asks for the lock.
func (f *binlogFollower) tryReading(ctx context.Context, name tableName) error {
	rest := " 1 FROM " + name.quoted("`") + " LIMIT 0"
	if !f.turns.all || f.impatient {
		return f.execute(ctx, "SELECT"+rest)
	}
	text := "SELECT /*+ SET_VAR(lock_wait_timeout = " + mysqlImpatience + ") */" + rest
	if f.flavor == protocol.MariaDBFlavor {
		text = "SET STATEMENT lock_wait_timeout = " + mysqlImpatience + " FOR SELECT" + rest
	}
	if err := f.execute(ctx, text); !isMySQLError(err, errLockTimeout) {
		return err
	}
	return nil
}
