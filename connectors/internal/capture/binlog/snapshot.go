package binlog

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/dbserver"
)

// This file supplies the queries with which capture.Follower.CopyTable reads a snapshot. A table with a key is read in pages, in the
// order of that key. keyless.go reads the other tables.

// copyRows reads the first pending snapshot, which is of t. check is as in TableScan.
func (f *follower) copyRows(ctx context.Context, t *mysqlTable, check func(context.Context, error) error) error {
	err := f.EstimateRows(func() (map[string]int64, error) {
		estimates := map[string]int64{}
		const text = "SELECT table_name, IFNULL(table_rows, 0) FROM information_schema.tables WHERE table_schema = ?"
		var databases []string
		for _, s := range f.At.Snapshots {
			databases = append(databases, f.At.Captured[s.Table].Schema)
		}
		slices.Sort(databases)
		var err error
		for _, database := range slices.Compact(databases) {
			err = cmp.Or(err, f.each(ctx, text, []any{database}, func(row []*string) bool {
				estimates[f.id(capture.QualifiedName{Schema: database, Name: *row[0]})] = int64(dbserver.ToNumber(row[1]))
				return true
			}))
		}
		return estimates, err
	})
	if err != nil {
		return err
	}
	if len(t.Of.KeyAt) == 0 && f.At.Snapshots[0].Again { // it has lost its key, without which a log gets no later copy
		return f.EndSnapshot(ctx)
	} else if len(t.Of.KeyAt) == 0 {
		err = f.copyWithoutKey(ctx, t)
		if err != nil && check != nil && !dbserver.Temporary(err) && !errors.Is(err, capture.ErrTurnOver) {
			return check(ctx, err)
		}
		return err
	}
	exact, err := f.planExactCopy(ctx, t)
	if err != nil {
		return err
	}
	return f.CopyTable(ctx, &capture.TableScan{
		From: &t.RowOrigin, Read: f.exactPages(t, exact), Check: check, Order: exact.order, TurnIsOver: f.TurnOf(f),
		Bound: func(ctx context.Context, after []string, rows int) ([]string, error) {
			return f.chunkEnd(ctx, t, after, rows)
		},
		Connect: func(ctx context.Context) (capture.PageReader, func(), error) {
			reader := &follower{Follower: f.Another(), Selection: f.Selection, flavor: f.flavor, foldsNames: f.foldsNames}
			if err := reader.connect(); err != nil {
				return nil, nil, err
			}
			disconnect := func() { _ = reader.pool.Close() } // it has only read
			if _, err := reader.query(ctx, "SELECT 1"); err != nil {
				disconnect()
				return nil, nil, err
			}
			return reader.exactPages(t, exact), disconnect, nil
		},
	})
}

func (f *follower) pagesOf(t *mysqlTable) capture.PageReader {
	return func(ctx context.Context, p *capture.SnapshotPage) error {
		where, args := f.keyRange(t, p.After, p.UpTo)
		// The parameter makes this a prepared statement, whose FLOAT values are not rounded.
		return f.selectRows(ctx, t, where+" LIMIT ?", append(args, p.Limit), p.Add)
	}
}

// chunkEnd implements TableScan.Bound. It returns the last key of a chunk of so many rows above the key after, or nil if fewer rows
// remain.
func (f *follower) chunkEnd(ctx context.Context, t *mysqlTable, after []string, rows int) (key []string, _ error) {
	keys := &mysqlTable{RowOrigin: capture.RowOrigin{QualifiedName: t.QualifiedName}, key: t.key}
	for _, at := range t.Of.KeyAt {
		keys.columns, keys.Encodings = append(keys.columns, t.columns[at]), append(keys.Encodings, t.Encodings[at])
	}
	where, args := f.keyRange(t, after, nil)
	err := f.selectRows(ctx, keys, where+" LIMIT 1 OFFSET ?", append(args, rows-1), func(row []*string) bool {
		key = capture.TextsOf(row)
		return true
	})
	return key, err
}

// keyRange returns the condition and the order of a query for the keys above after, up to and including upTo. Either may be nil.
func (f *follower) keyRange(t *mysqlTable, after, upTo []string) (where string, args []any) {
	where = "TRUE"
	if after != nil {
		where, args = f.keyCondition(t, ">", after)
	}
	if upTo != nil {
		below, belowArgs := f.keyCondition(t, "<", upTo)
		equal, equalArgs := f.keyCondition(t, "=", upTo)
		where, args = "("+where+") AND ("+below+" OR "+equal+")", slices.Concat(args, belowArgs, equalArgs)
	}
	var order []string
	for _, i := range t.order {
		order = append(order, dbserver.Enclose("`", t.columns[t.Of.KeyAt[i]].Name))
	}
	return where + " ORDER BY " + strings.Join(order, ", "), args
}

// Recopy takes up the requests to copy tables again.
func (f *follower) Recopy(ctx context.Context) error {
	taken, err := f.TakeRecopies(func(id string) error { return f.reload(ctx, f.At.Captured[id].QualifiedName, capture.RecopyReason) })
	if err != nil || !taken {
		return err
	}
	return f.savePosition(ctx)
}
