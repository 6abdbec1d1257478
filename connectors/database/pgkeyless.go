package database

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/big"
	"strconv"
)

// The changes of a table without a key cannot be applied twice. So its snapshot must have exactly the rows that one transaction sees:
// the position records which other transactions that has seen, and the log skips those.
//
// If the table is only appended to, most of its rows are read before that transaction, in ranges of blocks. These are the old rows: those
// written before a chosen transaction ID. The position has a checksum of their places and writers. The transaction computes that again
// on the server. If it is the same, the rows emitted are those that the transaction sees, and it only reads the newer ones. Otherwise the
// table is voided, and the transaction reads all of it. Further readers import its snapshot, as those of pg_dump do.

// blockProgress describes the old rows that were read of a table without a key. snapshot.After has the number of the next block.
type blockProgress struct {
	// Cut is the lowest ID of a transaction whose rows are not old. Any ID gives the right result.
	Cut uint32 `json:"cut"`
	// Sum adds up the rows' hashes.
	Sum  uint64 `json:"sum"`
	Done bool   `json:"done,omitempty"`
}

// isOld is the condition for an old row. A frozen row keeps its writer's ID, which may have wrapped around; it then counts as newer.
func (b *blockProgress) isOld() string {
	return fmt.Sprintf("((xmin::text::bigint - %d) & 4294967295) >= 1073741824", b.Cut)
}

// rowHash identifies a version of a row by its place, its writer and its file, in which CLUSTER may have moved it to another's place.
func (t *pgTable) rowHash() string {
	return fmt.Sprintf("hashtidextended(ctid, xmin::text::bigint # (SELECT pg_relation_filenode(%d)::bigint << 32))", t.OID)
}

// copiedBlocks records that the old rows before a block were read, or with nil that all were.
func (p *logPosition) copiedBlocks(next []string, sum uint64) {
	p.copiedUpTo(next)
	s := &p.Snapshots[0]
	s.Blocks = &blockProgress{Cut: s.Blocks.Cut, Sum: s.Blocks.Sum + sum, Done: next == nil}
}

// leastBlocks is the size of 1 MiB, up to which one transaction reads a whole table.
const leastBlocks = 128

// pgBlocks describes the file of a table.
type pgBlocks struct {
	count, rowsEach uint64
	cut             uint32 // see blockProgress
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
func (f *pgFollower) blocksOf(ctx context.Context, t *pgTable) (*pgBlocks, error) {
	rows, err := f.query(ctx, pgBlocksQuery, fmt.Sprint(t.OID))
	if err != nil || len(rows) == 0 || rows[0][0] == nil {
		return nil, err
	}
	row := rows[0]
	return &pgBlocks{
		count: toNumber(row[0]), rowsEach: toNumber(row[1]), cut: uint32(toNumber(row[2])),
		divisible: isTrue(row[3]) && toNumber(row[0]) > leastBlocks, appendOnly: isTrue(row[4]),
	}, nil
}

// bound is tableScan.bound.
func (b *pgBlocks) bound(_ context.Context, after []string, rows int) ([]string, error) {
	if end := toNumber(&after[0]) + max(1, uint64(rows)/b.rowsEach); end < b.count {
		return []string{fmt.Sprint(end)}, nil
	}
	return nil, nil
}

// blockRange continues a condition with the blocks of a page.
func blockRange(p *snapshotPage) string {
	text := fmt.Sprintf(" AND ctid >= '(%s,0)'", p.after[0])
	if p.upTo != nil {
		text += fmt.Sprintf(" AND ctid < '(%s,0)'", p.upTo[0])
	}
	return text
}

// snapshotWithoutKey reads the first pending snapshot, which is of t.
func (f *pgFollower) snapshotWithoutKey(ctx context.Context, t *pgTable) error {
	if f.at.Seen[t.id()] == nil {
		if err := f.readOldRows(ctx, t); err != nil {
			return err
		}
	}
	return f.readInTransaction(ctx, t)
}

// readOldRows reads a table by blocks, if it has begun to or that is likely to last.
func (f *pgFollower) readOldRows(ctx context.Context, t *pgTable) error {
	blocks, err := f.blocksOf(ctx, t)
	if blocks == nil { // the transaction finds out that the table is gone
		return err
	}
	if f.at.Snapshots[0].Blocks == nil && blocks.divisible && blocks.appendOnly {
		f.at.copiedUpTo([]string{"0"})
		f.at.Snapshots[0].Blocks = &blockProgress{Cut: blocks.cut}
	}
	old := f.at.Snapshots[0].Blocks
	if old == nil || old.Done {
		return nil
	}
	s := f.scanOf(t, func(reader *pgFollower) pageReader {
		return func(ctx context.Context, p *snapshotPage) error { return reader.readBlocks(ctx, t, old, p) }
	})
	s.byBlocks, s.bound, s.turnIsOver = true, blocks.bound, f.turnOf(f)
	return f.scanTable(ctx, s)
}

func (f *pgFollower) readBlocks(ctx context.Context, t *pgTable, old *blockProgress, p *snapshotPage) error {
	text := fmt.Sprintf("SELECT %s, %s FROM %s WHERE %s%s", t.rowHash(), t.selectList(), t.own(), old.isOld(), blockRange(p))
	p.whole = true
	return f.eachBytes(ctx, text, nil, func(values [][]byte) bool {
		hash, _ := strconv.ParseInt(string(values[0]), 10, 64) // the server has printed this number
		p.sum += uint64(hash)
		p.addBytes(values[1:])
		return true
	})
}

const pgNoIdleTimeout = "SET LOCAL idle_in_transaction_session_timeout = 0"

func (t *pgTable) lockStatement() string { return "LOCK TABLE " + t.own() + " IN ACCESS SHARE MODE" }

// readInTransaction reads the rows that readOldRows has left. If it is interrupted, the whole snapshot starts over.
func (f *pgFollower) readInTransaction(ctx context.Context, t *pgTable) error {
	// The lock precedes the transaction's snapshot, for which a table that is rewritten in between would be empty.
	visible, err := f.beginSnapshot(ctx, pgNoIdleTimeout, t.lockStatement())
	if err := f.unlessAltered(ctx, t, err); err != nil {
		return err
	}
	condition, voids, err := f.remainingRows(ctx, t)
	var scan *tableScan
	if err == nil {
		scan, err = f.scanInTransaction(ctx, t, t.selectFrom()+condition)
	}
	if err != nil {
		return f.unlessAltered(ctx, t, err)
	}
	if voids {
		f.push(event{kind: EventReload, from: &t.rowOrigin})
	}
	seen := map[string]*pgVisibility{}
	maps.Copy(seen, f.at.Seen)
	seen[t.id()], f.at.Seen = visible, seen
	if err := f.save(ctx); err != nil {
		return err
	}
	scan.turnIsOver = f.turnOfKeyless(f, t.schema)
	err = f.copyTable(ctx, scan)
	if errors.Is(err, errTurnOver) {
		err = f.keepTransaction(ctx, scan)
	}
	if err != nil {
		return err
	}
	return f.execute(ctx, "COMMIT")
}

// keepTransaction leaves the follower's connection to a scan whose turn is over, and opens another. Without one, it finishes the scan.
func (f *pgFollower) keepTransaction(ctx context.Context, scan *tableScan) error {
	own := f.db
	other, err := f.connect(ctx, false)
	if err != nil {
		f.ctx.Log.Warn("all changes wait for the snapshot of a table without a key, because the source cannot open another connection",
			"table", scan.from.String(), "reason", err)
		scan.turnIsOver = nil
		return f.copyTable(ctx, scan)
	}
	f.db = other
	f.keepOpen(scan.from.schema, func(ctx context.Context) error {
		other, f.db = f.db, own
		defer func() { f.db = other }()
		return f.copyTable(ctx, scan)
	}, func() { _ = own.Close(ctx) }) // it has only read
	return errTurnOver
}

// scanInTransaction returns the scan of a query in the open transaction: by blocks if several readers can share it, or else with a cursor.
func (f *pgFollower) scanInTransaction(ctx context.Context, t *pgTable, query string) (*tableScan, error) {
	blocks, err := f.blocksOf(ctx, t)
	if err != nil {
		return nil, err
	}
	if f.snapshots.Readers <= 1 || blocks == nil || !blocks.divisible {
		return &tableScan{from: &t.rowOrigin, read: func(ctx context.Context, p *snapshotPage) error {
			return f.readAll(ctx, fmt.Sprintf("FETCH %d FROM weir", p.limit), p)
		}}, f.execute(ctx, "DECLARE weir NO SCROLL CURSOR FOR "+query)
	}
	exported, err := f.query(ctx, "SELECT quote_literal(pg_export_snapshot())")
	if err != nil {
		return nil, err
	}
	pages := func(reader *pgFollower) pageReader {
		return func(ctx context.Context, p *snapshotPage) error {
			p.whole = true
			return reader.readAll(ctx, query+blockRange(p), p)
		}
	}
	// Without NOWAIT, a reader would queue forever behind DDL that waits for this transaction.
	s := f.scanOf(t, pages, pgBeginSnapshot, "SET TRANSACTION SNAPSHOT "+*exported[0][0], pgNoIdleTimeout, t.lockStatement()+" NOWAIT")
	s.byBlocks, s.oneTransaction, s.bound = true, true, blocks.bound
	return s, nil
}

// readAll adds all rows of a query to a page, even if that overflows, because no key could ask for the rest.
func (f *pgFollower) readAll(ctx context.Context, text string, p *snapshotPage) error {
	return f.eachBytes(ctx, text, nil, func(values [][]byte) bool {
		p.addBytes(values)
		return true
	})
}

// remainingRows returns the condition for the rows that the open transaction must read, and whether those emitted so far are void.
func (f *pgFollower) remainingRows(ctx context.Context, t *pgTable) (condition string, voids bool, _ error) {
	old, interrupted := f.at.Snapshots[0].Blocks, f.at.Seen[t.id()] != nil
	if old == nil || interrupted {
		return "TRUE", interrupted, nil
	}
	rows, err := f.query(ctx, fmt.Sprintf("SELECT COALESCE(sum(%s), 0) FROM %s WHERE %s", t.rowHash(), t.own(), old.isOld()))
	if err != nil {
		return "", false, err
	}
	sum, _ := new(big.Int).SetString(*rows[0][0], 10) // the server has printed this number
	if sum.And(sum, new(big.Int).SetUint64(1<<64-1)).Uint64() == old.Sum {
		return "NOT " + old.isOld(), false, nil
	}
	f.ctx.Log.Info("a table is read again, because it has no key and rows were updated, deleted or moved during its snapshot",
		"table", t.String())
	return "TRUE", true, nil
}
