package database

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// selectList has the selected columns of a table.
func (t *pgTable) selectList() string {
	list := make([]string, len(t.of.columns))
	for i, name := range t.of.columns {
		list[i] = "NULL"
		if t.reads(i) {
			list[i] = enclose(`"`, name)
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
		names, places = append(names, enclose(`"`, t.of.Key[i])), append(places, fmt.Sprint("$", i+1))
	}
	return strings.Join(names, ", "), strings.Join(places, ", ")
}

// snapshot reads the first pending snapshot s, which is of t.
func (f *pgFollower) snapshot(ctx context.Context, s snapshot, t *pgTable) error {
	condition := "TRUE"
	if s.Keys != nil {
		condition = t.amongKeys(s.Keys)
	} else if s.Partition != 0 { // read through the parent, since the user may have no privileges on the partition
		rows, err := f.query(ctx, "SELECT COALESCE(pg_get_partition_constraintdef(oid), 'TRUE') FROM pg_class WHERE oid = $1",
			fmt.Sprint(s.Partition))
		if err != nil {
			return err
		} else if len(rows) == 0 {
			return f.endSnapshot(ctx)
		}
		condition = "(" + *rows[0][0] + ")"
	}
	if s.NotBefore != 0 && s.After == nil && !f.turns.yields(&s) {
		if err := f.awaitWriters(ctx, t); err != nil {
			return err
		}
	}
	if err := f.estimateRows(func() (map[string]int64, error) { return f.estimates(ctx) }); err != nil {
		return err
	}
	if len(t.of.Key) == 0 {
		return f.snapshotWithoutKey(ctx, t)
	}
	exact := f.logs() && !s.Again
	scan := f.scanOf(t, func(reader *pgFollower) pageReader {
		read := func(ctx context.Context, p *snapshotPage) error {
			keys, args := t.keyRange(p.after, p.upTo)
			return reader.eachBytes(ctx, fmt.Sprint(t.selectFrom(), condition, keys, " LIMIT ", p.limit), args, p.addBytes)
		}
		if exact {
			return reader.seeing(read)
		}
		return read
	})
	if exact {
		var err error
		if scan.order, err = f.orderOf(ctx, t); err != nil {
			return err
		}
	}
	scan.bound = func(ctx context.Context, after []string, rows int) ([]string, error) {
		var columns []string
		for _, name := range t.of.Key {
			columns = append(columns, enclose(`"`, name))
		}
		keys, args := t.keyRange(after, nil)
		found, err := f.query(ctx, fmt.Sprintf("SELECT %s FROM %s WHERE %s%s OFFSET %d LIMIT 1",
			strings.Join(columns, ", "), t.own(), condition, keys, rows-1), args...)
		if err != nil || len(found) == 0 {
			return nil, err
		}
		return textsOf(found[0]), nil
	}
	scan.turnIsOver = f.turnOf(f)
	return f.copyTable(ctx, scan)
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
func (f *pgFollower) scanOf(t *pgTable, pages func(*pgFollower) pageReader, setup ...string) *tableScan {
	return &tableScan{
		from: &t.rowOrigin, read: pages(f),
		check: func(ctx context.Context, failure error) error { return f.checkPage(ctx, t, failure) },
		connect: func(ctx context.Context) (_ pageReader, _ func(), err error) {
			reader := &pgFollower{follower: f.another()}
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

func (f *pgFollower) execute(ctx context.Context, statements ...string) error {
	for _, text := range statements {
		if _, err := f.query(ctx, text); err != nil {
			return err
		}
	}
	return nil
}

// eachBytes is each for values that are valid only during the call.
func (f *pgFollower) eachBytes(ctx context.Context, text string, args []string, row func([][]byte) bool) error {
	params := make([][]byte, len(args))
	for i, a := range args {
		params[i] = []byte(a)
	}
	return f.watch.run(ctx, func(ctx context.Context) error {
		result := f.db.ExecParams(ctx, f.watch.tag+text, params, nil, nil, nil)
		for more := true; more && result.NextRow(); {
			f.watch.heard()
			more = row(result.Values())
		}
		_, err := result.Close()
		return err
	})
}

// estimates returns the server's estimates of the rows of the captured tables.
func (f *pgFollower) estimates(ctx context.Context) (map[string]int64, error) {
	all := map[string]int64{}
	const text = "SELECT oid, GREATEST(reltuples, pg_stat_get_live_tuples(oid))::bigint FROM pg_class " +
		"WHERE oid = ANY ($1::oid[]) AND relkind = 'r'"
	err := f.each(ctx, text, []string{oidArray(slices.Sorted(maps.Keys(f.tables)))}, func(row []*string) bool {
		all[f.tables[toNumber(row[0])][0].id()] += int64(toNumber(row[1]))
		return true
	})
	return all, err
}

// recopy takes up the requests to copy tables again.
func (f *pgFollower) recopy(ctx context.Context) error {
	if !f.recopyDue() {
		return nil
	}
	var now binlogPlace
	var err error
	if !f.snapshotOnly {
		if now, err = f.logEnd(ctx); err != nil {
			return err
		}
	}
	_, err = f.takeRecopies(func(id string) error {
		t := f.tables[f.at.Captured[id].OID][0]
		f.reload(t, t.schema, recopyReason, now.Offset)
		return nil
	})
	return cmp.Or(err, f.save(ctx))
}

// awaitWriters warns after this many rounds of 0.1 s, and then at this interval.
const firstWriterWarning, writerWarningEvery = 30, 600

// awaitWriters waits for the transactions that are now writing to some tables. What they wrote before a table was
// published is not in the log, so the snapshot must see it.
func (f *pgFollower) awaitWriters(ctx context.Context, tables ...*pgTable) error {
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
		if round%writerWarningEvery == firstWriterWarning {
			f.ctx.Log.Warn("a snapshot, and all changes of its slot, wait for an open transaction that has written to the table: "+
				"commit or end it", "table", table, "process", process, "slot", f.Slot)
		}
	}
	return err
}

const pgWriters = " FROM pg_locks WHERE relation = ANY ($1::oid[]) AND mode IN ('RowExclusiveLock', 'AccessExclusiveLock') " +
	"AND granted AND database = (SELECT oid FROM pg_database WHERE datname = current_database())"

// listWriters returns an array of the transactions that are writing to some relations. It is the empty string for none.
func (f *pgFollower) listWriters(ctx context.Context, relations string) (*string, error) {
	rows, err := f.query(ctx, "SELECT COALESCE(array_agg(virtualtransaction)::text, '')"+pgWriters, relations)
	if err != nil {
		return nil, err
	}
	return rows[0][0], nil
}

// awaitWriter returns one of writers that has not ended, after a pause of some seconds. process is empty, at once, if all have.
func (f *pgFollower) awaitWriter(ctx context.Context, relations, writers, pause string) (process, table string, _ error) {
	rows, err := f.query(ctx, "SELECT pg_sleep($3), COALESCE(pid::text, 'none: it is prepared'), relation::regclass"+pgWriters+
		" AND virtualtransaction = ANY ($2::text[]) LIMIT 1", relations, writers, pause)
	if err != nil || len(rows) == 0 {
		return "", "", err
	}
	return *rows[0][1], *rows[0][2], nil
}
