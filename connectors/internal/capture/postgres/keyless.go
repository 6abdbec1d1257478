package postgres

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/big"
	"strconv"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/dbserver"
)

// This file reads the snapshot of a table without a key; start with snapshotWithoutKey.
//
// Without a key, a change cannot be applied twice. So the snapshot must have exactly the rows that one transaction
// sees. Position.Seen records which other transactions were visible to it, and their changes are skipped in the log.
//
// A long transaction cannot be resumed after a failure. So a large table that is only appended to is read in two
// phases:
//
//   - readOldRows chooses a transaction ID, the cut. The rows written before it are the old rows. It reads those in
//     ranges of disk blocks, with a separate query for each range, and adds up a hash of each row in the position.
//   - readInTransaction opens the transaction, and has the server compute the same sum. If the sums are equal, the
//     emitted rows are exactly the old rows that the transaction sees, so it reads only the newer ones. Otherwise the
//     table is voided, and the transaction reads all of it.
//
// Any other table has only the second phase. In that phase, parallel readers import the transaction's snapshot, as
// those of pg_dump do.

// isOld returns the SQL condition for an old row. It compares the ID of the transaction that has written the row, xmin,
// with the cut, modulo 2^32. A frozen row keeps its xmin, which may have wrapped around. It then counts as newer, which
// is harmless because both phases use the same condition.
func isOld(b *capture.BlockProgress) string {
	return fmt.Sprintf("((xmin::text::bigint - %d) & 4294967295) >= 1073741824", b.Cut)
}

// rowHash returns an SQL expression that identifies a version of a row by its ctid, its xmin and the table's file
// number. The file number is needed because CLUSTER may move a row to the ctid that another row had.
func (t *pgTable) rowHash() string {
	return fmt.Sprintf("hashtidextended(ctid, xmin::text::bigint # (SELECT pg_relation_filenode(%d)::bigint << 32))", t.OID)
}

// leastBlocks is 1 MiB in blocks of the default size. A table up to that size is not divided into ranges of blocks.
const leastBlocks = 128

// pgBlocks describes the file of a table.
type pgBlocks struct {
	count, rowsEach uint64
	cut             uint32 // see BlockProgress
	// divisible says that ranges of blocks are worth reading. Before version 14, the server would scan the whole table for each.
	divisible bool
	// appendOnly says that the server's statistics have no update and no delete.
	appendOnly bool
}

const pgBlocksQuery = `SELECT pg_relation_size(oid) / current_setting('block_size')::int,
		CASE WHEN relpages > 0 AND reltuples > 0 THEN ceil(reltuples / relpages) ELSE 64 END::int, txid_snapshot_xmin(txid_current_snapshot()),
		current_setting('server_version_num')::int >= 140000 AND relkind = 'r', current_setting('track_counts')::bool
			AND NOT pg_is_in_recovery() AND pg_stat_get_tuples_updated(oid) + pg_stat_get_tuples_deleted(oid) = 0
	FROM pg_class WHERE oid = $1`

// blocksOf returns nil if the table is gone.
func (f *follower) blocksOf(ctx context.Context, t *pgTable) (*pgBlocks, error) {
	rows, err := f.query(ctx, pgBlocksQuery, fmt.Sprint(t.OID))
	if err != nil || len(rows) == 0 || rows[0][0] == nil {
		return nil, err
	}
	row := rows[0]
	return &pgBlocks{
		count: dbserver.ToNumber(row[0]), rowsEach: dbserver.ToNumber(row[1]), cut: uint32(dbserver.ToNumber(row[2])),
		divisible: isTrue(row[3]) && dbserver.ToNumber(row[0]) > leastBlocks, appendOnly: isTrue(row[4]),
	}, nil
}

// bound implements TableScan.Bound with block numbers as keys. It returns the block that is about so many rows further, or nil if the
// table ends earlier.
func (b *pgBlocks) bound(_ context.Context, after []string, rows int) ([]string, error) {
	if end := dbserver.ToNumber(&after[0]) + max(1, uint64(rows)/b.rowsEach); end < b.count {
		return []string{fmt.Sprint(end)}, nil
	}
	return nil, nil
}

// blockRange returns the text that, appended to a WHERE condition, limits it to the blocks from p.After up to, but not
// including, p.UpTo.
func blockRange(p *capture.SnapshotPage) string {
	text := fmt.Sprintf(" AND ctid >= '(%s,0)'", p.After[0])
	if p.UpTo != nil {
		text += fmt.Sprintf(" AND ctid < '(%s,0)'", p.UpTo[0])
	}
	return text
}

// snapshotWithoutKey reads the first pending snapshot, which is of t.
func (f *follower) snapshotWithoutKey(ctx context.Context, t *pgTable) error {
	if f.At.Seen[t.id()] == nil && !t.Of.Keyless { // not every consumer of Changes can void rows
		if err := f.readOldRows(ctx, t); err != nil {
			return err
		}
	}
	return f.readInTransaction(ctx, t)
}

// readOldRows emits the old rows of a table in ranges of blocks, or resumes doing so. It begins only for a large table whose statistics
// show no update or delete, because one such change would waste the work.
func (f *follower) readOldRows(ctx context.Context, t *pgTable) error {
	blocks, err := f.blocksOf(ctx, t)
	if blocks == nil { // the transaction finds out that the table is gone
		return err
	}
	if f.At.Snapshots[0].Blocks == nil && blocks.divisible && blocks.appendOnly {
		f.At.CopiedUpTo([]string{"0"})
		f.At.Snapshots[0].Blocks = &capture.BlockProgress{Cut: blocks.cut}
	}
	old := f.At.Snapshots[0].Blocks
	if old == nil || old.Done {
		return nil
	}
	s := f.scanOf(t, func(reader *follower) capture.PageReader {
		return func(ctx context.Context, p *capture.SnapshotPage) error { return reader.readBlocks(ctx, t, old, p) }
	})
	s.ByBlocks, s.Bound, s.TurnIsOver = true, blocks.bound, f.TurnOf(f)
	return f.ScanTable(ctx, s)
}

// readBlocks fills a page with the old rows in its range of blocks, and adds their hashes to p.Sum.
func (f *follower) readBlocks(ctx context.Context, t *pgTable, old *capture.BlockProgress, p *capture.SnapshotPage) error {
	text := fmt.Sprintf("SELECT %s, %s FROM %s WHERE %s%s", t.rowHash(), t.selectList(), t.own(), isOld(old), blockRange(p))
	p.Whole = true
	return f.eachBytes(ctx, text, nil, func(values [][]byte) bool {
		hash, _ := strconv.ParseInt(string(values[0]), 10, 64) // the server has printed this number
		p.Sum += uint64(hash)
		p.AddBytes(values[1:])
		return true
	})
}

const pgNoIdleTimeout = "SET LOCAL idle_in_transaction_session_timeout = 0"

func (t *pgTable) lockStatement() string { return "LOCK TABLE " + t.own() + " IN ACCESS SHARE MODE" }

// readInTransaction reads the rows that readOldRows has left. If it is interrupted, the whole snapshot starts over. It
// returns capture.ErrTurnOver if the scan has paused with its transaction open.
func (f *follower) readInTransaction(ctx context.Context, t *pgTable) error {
	// The lock is taken before the transaction's snapshot. A table that was rewritten between the two would look empty.
	visible, err := f.beginSnapshot(ctx, pgNoIdleTimeout, t.lockStatement())
	if err := f.unlessAltered(ctx, t, err); err != nil {
		return err
	}
	condition, voids, err := f.remainingRows(ctx, t)
	var scan *capture.TableScan
	if err == nil {
		scan, err = f.scanInTransaction(ctx, t, t.selectFrom()+condition)
	}
	if err != nil {
		return f.unlessAltered(ctx, t, err)
	}
	if voids {
		if err := f.RestartSnapshot(&t.RowOrigin); err != nil {
			return err
		}
	}
	seen := map[string]*capture.Visibility{}
	maps.Copy(seen, f.At.Seen)
	seen[t.id()], f.At.Seen = visible, seen
	if err := f.Save(ctx); err != nil {
		return err
	}
	scan.TurnIsOver = f.TurnOfKeyless(f, t.Definition)
	err = f.CopyTable(ctx, scan)
	if errors.Is(err, capture.ErrTurnOver) {
		err = f.keepTransaction(ctx, scan)
	}
	if err != nil {
		return err
	}
	return f.execute(ctx, "COMMIT")
}

// keepTransaction pauses a scan whose turn is over. The scan keeps the current connection with its open transaction, and the follower
// opens a new connection. If that fails, the scan runs to its end instead.
func (f *follower) keepTransaction(ctx context.Context, scan *capture.TableScan) error {
	own := f.db
	other, err := f.connect(ctx, false)
	if err != nil {
		f.Context.Log.Warn("all changes wait for the snapshot of a table without a key, because the source cannot open another connection",
			"table", scan.From.String(), "reason", err)
		scan.TurnIsOver = nil
		return f.CopyTable(ctx, scan)
	}
	f.db = other
	f.KeepOpen(scan.From.Definition, func(ctx context.Context) error {
		other, f.db = f.db, own
		defer func() { f.db = other }()
		return f.CopyTable(ctx, scan)
	}, func() { _ = own.Close(ctx) }) // it has only read
	return capture.ErrTurnOver
}

// scanInTransaction returns the scan of a query in the open transaction: by blocks if several readers can share it, or else with a cursor.
func (f *follower) scanInTransaction(ctx context.Context, t *pgTable, query string) (*capture.TableScan, error) {
	blocks, err := f.blocksOf(ctx, t)
	if err != nil {
		return nil, err
	}
	if f.SnapshotConfig.Readers <= 1 || blocks == nil || !blocks.divisible {
		return &capture.TableScan{From: &t.RowOrigin, Read: func(ctx context.Context, p *capture.SnapshotPage) error {
			return f.readAll(ctx, fmt.Sprintf("FETCH %d FROM weir", p.Limit), p)
		}}, f.execute(ctx, "DECLARE weir NO SCROLL CURSOR FOR "+query)
	}
	exported, err := f.query(ctx, "SELECT quote_literal(pg_export_snapshot())")
	if err != nil {
		return nil, err
	}
	pages := func(reader *follower) capture.PageReader {
		return func(ctx context.Context, p *capture.SnapshotPage) error {
			p.Whole = true
			return reader.readAll(ctx, query+blockRange(p), p)
		}
	}
	// Without NOWAIT, a reader would queue forever behind DDL that waits for this transaction.
	s := f.scanOf(t, pages, pgBeginSnapshot, "SET TRANSACTION SNAPSHOT "+*exported[0][0], pgNoIdleTimeout, t.lockStatement()+" NOWAIT")
	s.ByBlocks, s.OneTransaction, s.Bound = true, true, blocks.bound
	return s, nil
}

// readAll adds all rows of a query to a page, even if that overflows, because no key could ask for the rest.
func (f *follower) readAll(ctx context.Context, text string, p *capture.SnapshotPage) error {
	return f.eachBytes(ctx, text, nil, func(values [][]byte) bool {
		p.AddBytes(values)
		return true
	})
}

// remainingRows returns the SQL condition for the rows that the open transaction must read. voids says that the rows
// emitted so far no longer count: either an earlier transaction was interrupted, or the sum of the old rows has
// changed.
func (f *follower) remainingRows(ctx context.Context, t *pgTable) (condition string, voids bool, _ error) {
	old, interrupted := f.At.Snapshots[0].Blocks, f.At.Seen[t.id()] != nil
	if old == nil || interrupted {
		return "TRUE", interrupted, nil
	}
	rows, err := f.query(ctx, fmt.Sprintf("SELECT COALESCE(sum(%s), 0) FROM %s WHERE %s", t.rowHash(), t.own(), isOld(old)))
	if err != nil {
		return "", false, err
	}
	sum, _ := new(big.Int).SetString(*rows[0][0], 10) // the server has printed this number
	if sum.And(sum, new(big.Int).SetUint64(1<<64-1)).Uint64() == old.Sum {
		return "NOT " + isOld(old), false, nil
	}
	f.Context.Log.Info("a table is read again, because it has no key and rows were updated, deleted or moved during its snapshot",
		"table", t.String())
	return "TRUE", true, nil
}
