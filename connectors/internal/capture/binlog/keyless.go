package binlog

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

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/dbserver"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/backoff"
)

// The changes of a table without a key cannot be applied twice. So one transaction reads its whole snapshot, the position records the
// place in the log up to which that transaction sees, and the table's rows before that place are skipped. Within a transaction of the log,
// the position counts the rows of such tables that were emitted. Both hold only on one server: after a failover the table is read again.
//
// Two kinds of sources have such tables. One that reads a single selection has f.Keyless set, and emits rows with sendKeyless. One that
// captures a whole database for a pipeline (Capture) has a schema for each table, and emits rows with sendWhole. For both, sendWithoutKey
// decides whether an event is emitted at all, and then reaches those functions through sendRows.

// pinned returns a follower whose queries share one new connection. disconnect ends its transaction and releases its locks.
func (f *follower) pinned(ctx context.Context) (_ *follower, disconnect func(), _ error) {
	other := &follower{Follower: f.Another(), Selection: f.Selection, flavor: f.flavor}
	if err := other.connect(); err != nil {
		return nil, nil, err
	}
	err := f.Server.InTime(ctx, 0, func(ctx context.Context) (err error) {
		other.conn, err = other.pool.Conn(ctx)
		return err
	})
	if err != nil {
		return nil, nil, errors.Join(err, other.pool.Close())
	}
	return other, func() { _, _ = other.conn.Close(), other.pool.Close() }, nil // it has only read
}

func (f *follower) execute(ctx context.Context, statements ...string) error {
	for _, text := range statements {
		if _, err := f.query(ctx, text); err != nil {
			return err
		}
	}
	return nil
}

// copyWithoutKey reads the first pending snapshot, which is of t. If it is interrupted, it starts over.
// All pages come from one query. If it is the log's turn before they end (capture.ErrTurnOver), that query and its connection stay open,
// and KeepOpen takes over the duty to close them.
func (f *follower) copyWithoutKey(ctx context.Context, t *mysqlTable) (err error) {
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
		if !errors.Is(err, capture.ErrTurnOver) {
			end()
		}
	}()
	place, err := f.beginSnapshot(ctx, reader, t)
	if err != nil {
		return err
	}
	// From here the reader holds the table's metadata lock. Any other connection could queue behind DDL that waits for it.
	if now, err := reader.describe(ctx, t.QualifiedName); err != nil || now.digest() != t.digest() {
		return cmp.Or(err, capture.ErrNewSession)
	}
	id := f.id(t.QualifiedName)
	if _, interrupted := f.At.ReadAt[id]; interrupted {
		if err := f.RestartSnapshot(&t.RowOrigin); err != nil {
			return err
		}
	}
	places := map[string]capture.Place{}
	maps.Copy(places, f.At.ReadAt)
	places[id], f.At.ReadAt = place, places
	if err := f.Save(ctx); err != nil {
		return err
	}
	scan := &capture.TableScan{From: &t.RowOrigin, TurnIsOver: f.TurnOfKeyless(f, t.Definition),
		Read: func(_ context.Context, p *capture.SnapshotPage) error {
			reader.Watch.Heard()
			defer reader.Watch.Pause()
			for p.Rows < p.Limit {
				if row, ok := next(); !ok || !p.Add(row) {
					break
				}
			}
			if dbserver.IsMySQLError(failure, dbserver.DefinitionChanged) { // it was truncated or rebuilt just after the transaction began
				return capture.ErrNewSession
			}
			return failure
		}}
	err = f.CopyTable(ctx, scan)
	if errors.Is(err, capture.ErrTurnOver) {
		f.KeepOpen(t.Definition, func(ctx context.Context) error { return f.CopyTable(ctx, scan) }, end)
	}
	return err
}

// selectAll is selectRows for a whole table. The parameter makes it a prepared statement, whose FLOAT values are not rounded.
func (f *follower) selectAll(ctx context.Context, t *mysqlTable, row func([]*string) bool) error {
	return f.selectRows(ctx, t, "1 = ?", []any{1}, row)
}

// beginSnapshot opens the reader's transaction. It returns the place in the log before which are exactly those changes of t that it sees.
func (f *follower) beginSnapshot(ctx context.Context, reader *follower, t *mysqlTable) (place capture.Place, err error) {
	timeLimit := "max_execution_time"
	if f.flavor == protocol.MariaDBFlavor {
		timeLimit = "max_statement_time"
	}
	err = reader.execute(ctx, "SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ",
		"SET SESSION net_write_timeout = 86400, SESSION "+timeLimit+" = 0") // the query lasts for as long as the job is backpressured
	if err != nil {
		return place, err
	}
	// asked is the connection that reports the place. In MySQL it is a second one, which blocks the table's writers until it has
	// answered.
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
func (f *follower) locksForSnapshots() bool {
	return f.flavor == protocol.MySQLFlavor && !f.SnapshotOnly
}

// lockOutWriters waits until no transaction writes to a table, and keeps it so until the connection ends. New writers queue behind each
// attempt, so these are short and ever rarer.
func (f *follower) lockOutWriters(ctx context.Context, t *mysqlTable) error {
	for pauses := (backoff.Exponential{First: time.Second, Longest: time.Minute}); ; {
		err := f.execute(ctx, "SET SESSION lock_wait_timeout = 1", "LOCK TABLES "+t.Quoted("`")+" READ")
		if dbserver.IsMySQLError(err, dbserver.DatabaseDenied) {
			return f.errMayNotLock(t)
		} else if !dbserver.IsMySQLError(err, dbserver.LockTimeout) {
			return err
		} else if f.Impatient {
			return capture.BlockedError{Reason: "an open transaction that has written to the table, or a lock on it: commit or end that"}
		}
		f.Context.Log.Warn("the snapshot of a table without a key, and all changes, wait for an open transaction that has written to the table: "+
			"commit or end it", "table", t.String())
		if !pauses.Wait(ctx) {
			return ctx.Err()
		}
	}
}

// checkLockable fails if the snapshot of a table needs a lock that the user may not take. The privilege belongs to the database, so it
// tries a table that cannot exist.
func (f *follower) checkLockable(ctx context.Context, t *mysqlTable) error {
	if len(t.key) > 0 || !f.locksForSnapshots() {
		return nil
	}
	switch err := f.execute(ctx, "LOCK TABLES "+capture.QualifiedName{Schema: t.Schema, Name: "weir " + rand.Text()}.Quoted("`")+" READ"); {
	case dbserver.IsMySQLError(err, dbserver.DatabaseDenied):
		return f.errMayNotLock(t)
	case err != nil && dbserver.Temporary(err):
		return err
	}
	return nil
}

func (f *follower) errMayNotLock(t *mysqlTable) error {
	return fmt.Errorf("the table %s has no primary key, so its snapshot begins with a brief lock: add a primary key, leave the table out, "+
		"or GRANT LOCK TABLES ON %s.* TO %s", t.QualifiedName, dbserver.Enclose("`", t.Schema), dbserver.Enclose("`", f.config.User))
}

// inSnapshot reports whether the snapshot of a table without a key already has the effect of the current event, which is then skipped.
func (f *follower) inSnapshot(id string) bool {
	place, read := f.At.ReadAt[id]
	return read && (f.SnapshotOnly || !place.Before(f.here))
}

// sendWithoutKey emits the rows of one event for a table without a key, unless a snapshot has or will have them. It then queues a
// position that counts the emitted rows, also after an error, so that the next session does not repeat them.
func (f *follower) sendWithoutKey(ctx context.Context, d *rowDecoder, e *replication.RowsEvent, at flow.Time) error {
	if f.inSnapshot(d.id) {
		return nil
	}
	// The rows of a revocable transaction may have been rolled back, so the table is marked to be read when the transaction ends.
	if _, noted := f.txn.touched[d.id]; f.txn.revocable && !noted {
		f.txn.touch(d.id, nil)
	}
	if _, uncertain := f.txn.touched[d.id]; f.Keyless && (uncertain || f.At.Scheduled(d.id)) { // a snapshot will have the rows
		return nil
	}
	err := f.sendRows(ctx, d, e, at)
	counts := map[uint64]int{}
	if f.Saved.Within != nil {
		maps.Copy(counts, f.Saved.Within.Messages)
	}
	counter := counterOf(d.id, d.Definition)
	// txn.counted has the rows that this session has read of the transaction. After a reconnect that may be fewer than were emitted.
	counts[counter] = max(counts[counter], f.txn.counted[counter])
	f.Saved = new(*f.Saved) // not f.At, which may have changes of tables whose events are not emitted yet
	f.Saved.Within = &capture.PartialTransaction{Messages: counts}
	f.Push(capture.Item{At: f.Saved})
	return err
}

// counterOf returns the key of a table in PartialTransaction.Messages. Only the tables of Capture have a schema.
func counterOf(id string, schema *capture.TableSchema) uint64 {
	if schema == nil {
		return flow.HashString(id)
	}
	return schema.ID
}

// sendKeyless emits one row's change for a selection that is Keyless; the tables of Capture use sendWhole instead. An update becomes a
// delete and an insert. old is nil except for an update.
func (f *follower) sendKeyless(ctx context.Context, d *rowDecoder, old, row []*string, kind capture.EventKind, at flow.Time) error {
	if f.countRow(counterOf(d.id, nil)) {
		return nil
	}
	if old != nil {
		f.Push(capture.Item{Kind: capture.EventDelete, Row: old, From: &d.RowOrigin, Time: at, Undivided: true})
		kind = capture.EventInsert
	}
	return f.Send(ctx, capture.Item{Kind: kind, Row: row, From: &d.RowOrigin, Time: at, Undivided: true})
}

// countRow counts a change of a table without a key, and reports whether an earlier session has emitted it.
func (f *follower) countRow(table uint64) (repeated bool) {
	if f.txn.counted == nil {
		f.txn.counted = map[uint64]int{}
	}
	f.txn.counted[table]++
	return f.At.Within != nil && f.txn.counted[table] <= f.At.Within.Messages[table]
}

// reloadAfterFailover schedules a new snapshot of each table without a key that has a recorded place or a count of emitted rows. Both
// refer to the previous server's log, so they no longer tell which changes to skip.
func (f *follower) reloadAfterFailover(ctx context.Context) error {
	within := cmp.Or(f.At.Within, &capture.PartialTransaction{})
	f.At.Within = nil
	for _, id := range f.At.CapturedIDs() {
		t := f.At.Captured[id]
		if _, read := f.At.ReadAt[id]; !read && within.Messages[counterOf(id, t.Definition)] == 0 {
			continue
		}
		const reason = "it has no key, and the server has failed over during its snapshot or a transaction"
		f.turnTo(t.Member)
		if f.Keyless {
			f.ReadAgain(f.Selection, capture.Snapshot{Table: id}, reason)
		} else if err := f.reload(ctx, t.QualifiedName, reason); err != nil {
			return err
		}
	}
	return nil
}
