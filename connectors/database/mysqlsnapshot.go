package database

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
)

// copyRows reads the first pending snapshot, which is of t. check is as in tableScan.
func (f *binlogFollower) copyRows(ctx context.Context, t *mysqlTable, check func(context.Context, error) error) error {
	err := f.estimateRows(func() (map[string]int64, error) {
		estimates := map[string]int64{}
		const text = "SELECT table_name, IFNULL(table_rows, 0) FROM information_schema.tables WHERE table_schema = ?"
		var databases []string
		for _, s := range f.at.Snapshots {
			databases = append(databases, f.at.Captured[s.Table].Schema)
		}
		slices.Sort(databases)
		var err error
		for _, database := range slices.Compact(databases) {
			err = cmp.Or(err, f.each(ctx, text, []any{database}, func(row []*string) bool {
				estimates[f.id(tableName{database, *row[0]})] = int64(toNumber(row[1]))
				return true
			}))
		}
		return estimates, err
	})
	if err != nil {
		return err
	}
	if len(t.of.keyAt) == 0 && f.at.Snapshots[0].Again { // it has lost its key, without which a log gets no later copy
		return f.endSnapshot(ctx)
	} else if len(t.of.keyAt) == 0 {
		err = f.copyWithoutKey(ctx, t)
		if err != nil && !passing(err) && !errors.Is(err, errTurnOver) {
			return check(ctx, err)
		}
		return err
	}
	exact, err := f.planExactCopy(ctx, t)
	if err != nil {
		return err
	}
	return f.copyTable(ctx, &tableScan{
		from: &t.rowOrigin, read: f.exactPages(t, exact), check: check, order: exact.order, turnIsOver: f.turnOf(f),
		bound: func(ctx context.Context, after []string, rows int) ([]string, error) {
			return f.chunkEnd(ctx, t, after, rows)
		},
		connect: func(ctx context.Context) (pageReader, func(), error) {
			reader := &binlogFollower{follower: f.another(), selection: f.selection, flavor: f.flavor, foldsNames: f.foldsNames}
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

func (f *binlogFollower) pagesOf(t *mysqlTable) pageReader {
	return func(ctx context.Context, p *snapshotPage) error {
		where, args := f.keyRange(t, p.after, p.upTo)
		// The parameter makes this a prepared statement, whose FLOAT values are not rounded.
		return f.selectRows(ctx, t, where+" LIMIT ?", append(args, p.limit), p.add)
	}
}

// chunkEnd is tableScan.bound.
func (f *binlogFollower) chunkEnd(ctx context.Context, t *mysqlTable, after []string, rows int) (key []string, _ error) {
	keys := &mysqlTable{rowOrigin: rowOrigin{tableName: t.tableName}, key: t.key}
	for _, at := range t.of.keyAt {
		keys.columns, keys.encodings = append(keys.columns, t.columns[at]), append(keys.encodings, t.encodings[at])
	}
	where, args := f.keyRange(t, after, nil)
	err := f.selectRows(ctx, keys, where+" LIMIT 1 OFFSET ?", append(args, rows-1), func(row []*string) bool {
		key = textsOf(row)
		return true
	})
	return key, err
}

// keyRange returns the condition and the order of a query for the keys above after, up to and including upTo. Either may be nil.
func (f *binlogFollower) keyRange(t *mysqlTable, after, upTo []string) (where string, args []any) {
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
		order = append(order, enclose("`", t.columns[t.of.keyAt[i]].Name))
	}
	return where + " ORDER BY " + strings.Join(order, ", "), args
}

// recopy takes up the requests to copy tables again.
func (f *binlogFollower) recopy(ctx context.Context) error {
	taken, err := f.takeRecopies(func(id string) error { return f.reload(ctx, f.at.Captured[id].tableName, recopyReason) })
	if err != nil || !taken {
		return err
	}
	return f.savePosition(ctx)
}
