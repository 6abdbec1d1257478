package postgres

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/dbserver"
)

// This file has the queries with which capture.TableScan reads a table in pages, in the order of its key. It also waits for the open
// transactions whose writes a snapshot must see. keyless.go reads the tables without a key.

// selectList has the selected columns of a table.
func (t *pgTable) selectList() string {
	list := make([]string, len(t.Of.Columns))
	for i, name := range t.Of.Columns {
		list[i] = "NULL"
		if t.reads(i) {
			list[i] = dbserver.Enclose(`"`, name)
		}
	}
	return strings.Join(list, ", ")
}

// selectFrom is a query for the selected columns of a table, up to and including the word WHERE.
func (t *pgTable) selectFrom() string {
	return "SELECT " + t.selectList() + " FROM " + t.own() + " WHERE "
}

// keyLists returns the key's columns and their parameters in the order of its index. Parameters are numbered as in Key.
func (t *pgTable) keyLists() (columns, params string) {
	var names, places []string
	for _, i := range t.order {
		names, places = append(names, dbserver.Enclose(`"`, t.Of.Key[i])), append(places, fmt.Sprint("$", i+1))
	}
	return strings.Join(names, ", "), strings.Join(places, ", ")
}

// snapshot reads the first pending snapshot s, which is of t.
func (f *follower) snapshot(ctx context.Context, s capture.Snapshot, t *pgTable) error {
	condition := "TRUE"
	if s.Partition != 0 { // read through the parent, since the user may have no privileges on the partition
		rows, err := f.query(ctx, "SELECT COALESCE(pg_get_partition_constraintdef(oid), 'TRUE') FROM pg_class WHERE oid = $1",
			fmt.Sprint(s.Partition))
		if err != nil {
			return err
		} else if len(rows) == 0 {
			return f.EndSnapshot(ctx)
		}
		condition = "(" + *rows[0][0] + ")"
	}
	if s.NotBefore != 0 && s.After == nil && !f.Turns.Yields(&s) {
		if err := f.awaitWriters(ctx, t); err != nil {
			return err
		}
	}
	if err := f.EstimateRows(func() (map[string]int64, error) { return f.estimates(ctx) }); err != nil {
		return err
	}
	if len(t.Of.Key) == 0 {
		return f.snapshotWithoutKey(ctx, t)
	}
	exact := f.Logs() && !s.Again
	scan := f.scanOf(t, func(reader *follower) capture.PageReader {
		read := func(ctx context.Context, p *capture.SnapshotPage) error {
			keys, args := t.keyRange(p.After, p.UpTo)
			return reader.eachBytes(ctx, fmt.Sprint(t.selectFrom(), condition, keys, " LIMIT ", p.Limit), args, p.AddBytes)
		}
		if exact {
			return reader.seeing(read)
		}
		return read
	})
	if exact {
		var err error
		if scan.Order, err = f.orderOf(ctx, t); err != nil {
			return err
		}
	}
	scan.Bound = func(ctx context.Context, after []string, rows int) ([]string, error) {
		var columns []string
		for _, name := range t.Of.Key {
			columns = append(columns, dbserver.Enclose(`"`, name))
		}
		keys, args := t.keyRange(after, nil)
		found, err := f.query(ctx, fmt.Sprintf("SELECT %s FROM %s WHERE %s%s OFFSET %d LIMIT 1",
			strings.Join(columns, ", "), t.own(), condition, keys, rows-1), args...)
		if err != nil || len(found) == 0 {
			return nil, err
		}
		return capture.TextsOf(found[0]), nil
	}
	scan.TurnIsOver = f.TurnOf(f)
	return f.CopyTable(ctx, scan)
}

// keyRange continues a condition with the keys above after, up to and including upTo, and with their order. Either may be nil.
func (t *pgTable) keyRange(after, upTo []string) (text string, args []string) {
	columns, _ := t.keyLists()
	compare := func(operator string, key []string) {
		if key == nil {
			return
		}
		var places []string
		for _, i := range t.order {
			args = append(args, key[i])
			places = append(places, fmt.Sprint("$", len(args)))
		}
		text += fmt.Sprintf(" AND (%s) %s (%s)", columns, operator, strings.Join(places, ", "))
	}
	compare(">", after)
	compare("<=", upTo)
	return text + " ORDER BY " + columns, args
}

// scanOf returns a scan without its bound. pages returns the reader for a connection. Further connections first execute setup.
func (f *follower) scanOf(t *pgTable, pages func(*follower) capture.PageReader, setup ...string) *capture.TableScan {
	return &capture.TableScan{
		From: &t.RowOrigin, Read: pages(f),
		Check: func(ctx context.Context, failure error) error { return f.checkPage(ctx, t, failure) },
		Connect: func(ctx context.Context) (_ capture.PageReader, _ func(), err error) {
			reader := &follower{Follower: f.Another()}
			if reader.db, err = reader.connect(ctx, false); err != nil {
				return nil, nil, err
			}
			disconnect := func() { _ = reader.db.Close(ctx) } // it has only read
			if err := reader.execute(ctx, setup...); err != nil {
				disconnect()
				return nil, nil, err
			}
			return pages(reader), disconnect, nil
		},
	}
}

func (f *follower) execute(ctx context.Context, statements ...string) error {
	for _, text := range statements {
		if _, err := f.query(ctx, text); err != nil {
			return err
		}
	}
	return nil
}

// eachBytes runs a query under the watchdog, and calls row for each row until it returns false. The values are valid only during the
// call.
func (f *follower) eachBytes(ctx context.Context, text string, args []string, row func([][]byte) bool) error {
	params := make([][]byte, len(args))
	for i, a := range args {
		params[i] = []byte(a)
	}
	return f.Watch.Run(ctx, func(ctx context.Context) error {
		result := f.db.ExecParams(ctx, f.Watch.Tag+text, params, nil, nil, nil)
		for more := true; more && result.NextRow(); {
			f.Watch.Heard()
			more = row(result.Values())
		}
		_, err := result.Close()
		return err
	})
}

// estimates returns the server's estimates of the rows of the captured tables.
func (f *follower) estimates(ctx context.Context) (map[string]int64, error) {
	all := map[string]int64{}
	const text = "SELECT oid, GREATEST(reltuples, pg_stat_get_live_tuples(oid))::bigint FROM pg_class " +
		"WHERE oid = ANY ($1::oid[]) AND relkind = 'r'"
	err := f.each(ctx, text, []string{oidArray(slices.Sorted(maps.Keys(f.tables)))}, func(row []*string) bool {
		all[f.tables[dbserver.ToNumber(row[0])][0].id()] += int64(dbserver.ToNumber(row[1]))
		return true
	})
	return all, err
}

// Recopy takes up the requests to copy tables again.
func (f *follower) Recopy(ctx context.Context) error {
	if !f.RecopyDue() {
		return nil
	}
	var now capture.Place
	var err error
	if !f.SnapshotOnly {
		if now, err = f.logEnd(ctx); err != nil {
			return err
		}
	}
	_, err = f.TakeRecopies(func(id string) error {
		t := f.tables[f.At.Captured[id].OID][0]
		f.At.ForgetGap(id)
		f.reload(t, t.Definition, capture.RecopyReason, now.Offset)
		return nil
	})
	return cmp.Or(err, f.Save(ctx))
}

// awaitWriters waits for the transactions that are now writing to some tables. What they wrote before a table was
// published is not in the log, so the snapshot must see it.
func (f *follower) awaitWriters(ctx context.Context, tables ...*pgTable) error {
	var oids []uint64
	for _, t := range tables {
		oids = append(oids, t.members()...)
	}
	relations := oidArray(oids)
	writers, err := f.listWriters(ctx, relations)
	for round := 1; err == nil && *writers != ""; round++ {
		process, table, err := f.awaitWriter(ctx, relations, *writers, "0.1")
		if err != nil || process == "" {
			return err
		}
		if round%capture.WriterWarningEvery == capture.FirstWriterWarning {
			f.Context.Log.Warn("a snapshot, and all changes of its slot, wait for an open transaction that has written to the table: "+
				"commit or end it", "table", table, "process", process, "slot", f.Slot)
		}
	}
	return err
}

const pgWriters = " FROM pg_locks WHERE relation = ANY ($1::oid[]) AND mode IN ('RowExclusiveLock', 'AccessExclusiveLock') " +
	"AND granted AND database = (SELECT oid FROM pg_database WHERE datname = current_database())"

// listWriters returns an array of the transactions that are writing to some relations. It is the empty string for none.
func (f *follower) listWriters(ctx context.Context, relations string) (*string, error) {
	rows, err := f.query(ctx, "SELECT COALESCE(array_agg(virtualtransaction)::text, '')"+pgWriters, relations)
	if err != nil {
		return nil, err
	}
	return rows[0][0], nil
}

// awaitWriter checks whether any of the transactions in writers is still open. If so, it sleeps for pause seconds, and returns the
// process and the table of one of them. Otherwise it returns empty strings at once.
func (f *follower) awaitWriter(ctx context.Context, relations, writers, pause string) (process, table string, _ error) {
	rows, err := f.query(ctx, "SELECT pg_sleep($3), COALESCE(pid::text, 'none: it is prepared'), relation::regclass"+pgWriters+
		" AND virtualtransaction = ANY ($2::text[]) LIMIT 1", relations, writers, pause)
	if err != nil || len(rows) == 0 {
		return "", "", err
	}
	return *rows[0][1], *rows[0][2], nil
}
