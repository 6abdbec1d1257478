package database

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"iter"
	"maps"
	"time"

	protocol "github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/replication"
	"github.com/go-sql-driver/mysql"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/backoff"
)

// The changes of a table without a key cannot be applied twice. So one transaction reads its whole snapshot, the position records the
// place in the log up to which that transaction sees, and the table's rows before that place are skipped. Within a transaction of the log,
// the position counts the rows of such tables that were emitted. Both hold only on one server: after a failover the table is read again.

// The numbers of the server's errors.
const errDatabaseDenied, errLockTimeout, errDefinitionChanged = 1044, 1205, 1412

func isMySQLError(err error, number uint16) bool {
	my, ok := errors.AsType[*mysql.MySQLError](err)
	return ok && my.Number == number
}

// pinned returns a follower whose queries share one new connection. disconnect ends its transaction and releases its locks.
func (f *binlogFollower) pinned(ctx context.Context) (_ *binlogFollower, disconnect func(), _ error) {
	other := &binlogFollower{follower: f.another(), selection: f.selection, flavor: f.flavor}
	if err := other.connect(); err != nil {
		return nil, nil, err
	}
	err := f.Server.inTime(ctx, 0, func(ctx context.Context) (err error) {
		other.conn, err = other.pool.Conn(ctx)
		return err
	})
	if err != nil {
		return nil, nil, errors.Join(err, other.pool.Close())
	}
	return other, func() { _, _ = other.conn.Close(), other.pool.Close() }, nil // it has only read
}

func (f *binlogFollower) execute(ctx context.Context, statements ...string) error {
	for _, text := range statements {
		if _, err := f.query(ctx, text); err != nil {
			return err
		}
	}
	return nil
}

// copyWithoutKey reads the first pending snapshot, which is of t. If it is interrupted, it starts over.
func (f *binlogFollower) copyWithoutKey(ctx context.Context, t *mysqlTable) (err error) {
	reader, disconnect, err := f.pinned(ctx)
	if err != nil {
		return err
	}
	querying, cancel := context.WithCancel(ctx)
	var failure error
	next, stop := iter.Pull(func(yield func([]*string) bool) { failure = reader.selectAll(querying, t, yield) })
	end := func() {
		cancel() // or the driver would read the remaining rows
		stop()
		disconnect()
	}
	defer func() {
		if !errors.Is(err, errTurnOver) {
			end()
		}
	}()
	place, err := f.beginSnapshot(ctx, reader, t)
	if err != nil {
		return err
	}
	// From here the reader holds the table's metadata lock. Any other connection could queue behind DDL that waits for it.
	if now, err := reader.describe(ctx, t.tableName); err != nil || now.digest() != t.digest() {
		return cmp.Or(err, errNewSession)
	}
	id := f.id(t.tableName)
	if _, interrupted := f.at.ReadAt[id]; interrupted {
		f.push(event{kind: EventReload, from: &t.rowOrigin})
	}
	places := map[string]binlogPlace{}
	maps.Copy(places, f.at.ReadAt)
	places[id], f.at.ReadAt = place, places
	if err := f.save(ctx); err != nil {
		return err
	}
	scan := &tableScan{from: &t.rowOrigin, turnIsOver: f.turnOfKeyless(f, t.schema), read: func(_ context.Context, p *snapshotPage) error {
		reader.watch.heard()
		defer reader.watch.pause()
		for p.rows < p.limit {
			if row, ok := next(); !ok || !p.add(row) {
				break
			}
		}
		if isMySQLError(failure, errDefinitionChanged) { // it was truncated or rebuilt just after the transaction began
			return errNewSession
		}
		return failure
	}}
	err = f.copyTable(ctx, scan)
	if errors.Is(err, errTurnOver) {
		f.keepOpen(t.schema, func(ctx context.Context) error { return f.copyTable(ctx, scan) }, end)
	}
	return err
}

// unsignZeros replaces -0 by 0. MariaDB logs a sign that its queries drop, so a delete would not equal its row in the snapshot.
func (l layout) unsignZeros(row []*string) {
	for i, v := range row {
		if v != nil && *v == "-0" && (l[i].Type == "float" || l[i].Type == "double") {
			*v = "0"
		}
	}
}

// selectAll is selectRows for a whole table. The parameter makes it a prepared statement, whose FLOAT values are not rounded.
func (f *binlogFollower) selectAll(ctx context.Context, t *mysqlTable, row func([]*string) bool) error {
	return f.selectRows(ctx, t, "1 = ?", []any{1}, row)
}

// beginSnapshot opens the reader's transaction. It returns the place in the log before which are exactly those changes of t that it sees.
func (f *binlogFollower) beginSnapshot(ctx context.Context, reader *binlogFollower, t *mysqlTable) (place binlogPlace, err error) {
	timeLimit := "max_execution_time"
	if f.flavor == protocol.MariaDBFlavor {
		timeLimit = "max_statement_time"
	}
	err = reader.execute(ctx, "SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ",
		"SET SESSION net_write_timeout = 86400, SESSION "+timeLimit+" = 0") // the query lasts for as long as the job is backpressured
	if err != nil {
		return place, err
	}
	asked := reader
	if f.locksForSnapshots() {
		var unlock func()
		if asked, unlock, err = f.pinned(ctx); err != nil { // its answer also shows that the lock has lasted
			return place, err
		}
		defer unlock()
		if err := asked.lockOutWriters(ctx, t); err != nil {
			return place, err
		}
	}
	if err := reader.execute(ctx, "START TRANSACTION WITH CONSISTENT SNAPSHOT, READ ONLY"); err != nil {
		return place, err
	}
	place, _, err = asked.end(ctx)
	return place, err
}

// locksForSnapshots reports whether a table must be locked to find the place of a transaction's snapshot. MariaDB reports that place.
func (f *binlogFollower) locksForSnapshots() bool {
	return f.flavor == protocol.MySQLFlavor && !f.snapshotOnly
}

// lockOutWriters waits until no transaction writes to a table, and keeps it so until the connection ends. New writers queue behind each
// attempt, so these are short and ever rarer.
func (f *binlogFollower) lockOutWriters(ctx context.Context, t *mysqlTable) error {
	for pauses := (backoff.Exponential{First: time.Second, Longest: time.Minute}); ; {
		err := f.execute(ctx, "SET SESSION lock_wait_timeout = 1", "LOCK TABLES "+t.quoted("`")+" READ")
		if isMySQLError(err, errDatabaseDenied) {
			return f.errMayNotLock(t)
		} else if !isMySQLError(err, errLockTimeout) {
			return err
		} else if f.impatient {
			return blockedError{"an open transaction that has written to the table, or a lock on it: commit or end that"}
		}
		f.ctx.Log.Warn("the snapshot of a table without a key, and all changes, wait for an open transaction that has written to the table: "+
			"commit or end it", "table", t.String())
		if !pauses.Wait(ctx) {
			return ctx.Err()
		}
	}
}

// checkLockable fails if the snapshot of a table needs a lock that the user may not take. The privilege belongs to the database, so it
// tries a table that cannot exist.
func (f *binlogFollower) checkLockable(ctx context.Context, t *mysqlTable) error {
	if len(t.key) > 0 || !f.locksForSnapshots() {
		return nil
	}
	switch err := f.execute(ctx, "LOCK TABLES "+tableName{t.Schema, "weir " + rand.Text()}.quoted("`")+" READ"); {
	case isMySQLError(err, errDatabaseDenied):
		return f.errMayNotLock(t)
	case err != nil && passing(err):
		return err
	}
	return nil
}

func (f *binlogFollower) errMayNotLock(t *mysqlTable) error {
	return fmt.Errorf("the table %s has no primary key, so its snapshot begins with a brief lock: add a primary key, leave the table out, "+
		"or GRANT LOCK TABLES ON %s.* TO %s", t.tableName, enclose("`", t.Schema), enclose("`", f.config.User))
}

// inSnapshot reports whether the snapshot of a table without a key stands for the current event.
func (f *binlogFollower) inSnapshot(id string) bool {
	place, read := f.at.ReadAt[id]
	return read && (f.snapshotOnly || !place.before(f.here))
}

// sendWithoutKey is sendRows for a table without a key. It then passes on a position that counts the rows, also after an error.
func (f *binlogFollower) sendWithoutKey(ctx context.Context, d *rowDecoder, e *replication.RowsEvent, at flow.Time) error {
	if f.inSnapshot(d.id) {
		return nil
	}
	if _, noted := f.txn.touched[d.id]; f.txn.revocable && !noted {
		f.txn.touch(d.id, nil)
	}
	err := f.sendRows(ctx, d, e, at)
	counts := map[uint64]int{}
	if f.saved.Within != nil {
		maps.Copy(counts, f.saved.Within.Messages)
	}
	counts[d.schema.ID] = max(counts[d.schema.ID], f.txn.counted[d.schema.ID])
	f.saved = new(*f.saved) // at may have changes of tables whose events are still held
	f.saved.Within = &partialTransaction{Messages: counts}
	f.push(event{at: f.saved})
	return err
}

// countRow counts a change of a table without a key, and reports whether an earlier session has emitted it.
func (f *binlogFollower) countRow(table uint64) (repeated bool) {
	if f.txn.counted == nil {
		f.txn.counted = map[uint64]int{}
	}
	f.txn.counted[table]++
	return f.at.Within != nil && f.txn.counted[table] <= f.at.Within.Messages[table]
}

// reloadAfterFailover reloads the tables without a key of which only the previous server's log tells which changes were emitted.
func (f *binlogFollower) reloadAfterFailover(ctx context.Context) error {
	within := cmp.Or(f.at.Within, &partialTransaction{})
	f.at.Within = nil
	for _, id := range f.at.capturedIDs() {
		t := f.at.Captured[id]
		if _, read := f.at.ReadAt[id]; !read && (t.Definition == nil || within.Messages[t.Definition.ID] == 0) {
			continue
		}
		if err := f.reload(ctx, t.tableName, "it has no key, and the server has failed over during its snapshot or a transaction"); err != nil {
			return err
		}
	}
	return nil
}
