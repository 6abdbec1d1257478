package database

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
)

// ReadRows reads one table as it is now, and passes an EventSchema and then an EventRead for each row to emit. The values have the
// form that Capture gives them. It uses no slot or log, but honours c.Reads and the column lists of the publication.
//
// With keys, it reads only the rows that have one of them, each in the order of TableSchema.Key. Otherwise it reads all rows. A table
// with a key is read in short queries, which need not be consistent with each other.
func ReadRows(ctx context.Context, c CaptureConfig, table TableName, keys [][]string, emit func(*Event) error) error {
	c = CaptureConfig{
		Server: c.Server, Publication: cmp.Or(c.Publication, c.Slot), Reads: c.Reads, Tables: []TableName{table}, SnapshotOnly: true,
	}
	if err := c.check(); err != nil {
		return err
	}
	r, what := c.reader(), "read "+tableName(table).String()
	r.ctx.Log = slog.New(slog.DiscardHandler)
	rows := &rowReader{name: tableName(table), keys: keys, all: keys == nil, emit: emit}
	var err error
	if c.Server.isMySQL() {
		f := &binlogFollower{follower: newFollower(r, "", &logPosition{}), selection: r.selections[0]}
		err = c.Server.again(ctx, what, func(ctx context.Context) error { return rows.fromMySQL(ctx, f) })
	} else {
		err = inspect(ctx, r, what, rows.fromPostgres)
	}
	return cmp.Or(rows.refusal, err)
}

// rowReader is the state of ReadRows, with which another attempt continues.
type rowReader struct {
	name    tableName
	all     bool
	keys    [][]string // still to be read
	after   []string   // the key of the last row
	schema  *TableSchema
	emit    func(*Event) error
	refusal error // of emit, which is not to be retried
}

var errReadInterrupted = errors.New("the table was altered, or the connection was lost, while its rows were read: try again")

// pass emits an event, and reports whether more are wanted.
func (r *rowReader) pass(kind EventKind, row []*string) bool {
	if r.refusal == nil {
		r.refusal = r.emit(&Event{Kind: kind, Table: r.schema, Values: row})
	}
	return r.refusal == nil
}

func (r *rowReader) passRow(row []*string) bool { return r.pass(EventRead, row) }

// begin emits the schema, or checks that the rows of an earlier attempt can be continued.
func (r *rowReader) begin(s *TableSchema) error {
	same := func(a, b ColumnSchema) bool { return a.Name == b.Name && a.Type == b.Type }
	switch {
	case r.schema == nil:
		r.schema = s
		r.pass(EventSchema, nil)
	case len(s.Key) == 0 || !slices.Equal(s.Key, r.schema.Key) || !slices.EqualFunc(s.Columns, r.schema.Columns, same):
		return errReadInterrupted
	}
	if slices.ContainsFunc(r.keys, func(key []string) bool { return len(key) != len(s.Key) || len(key) == 0 }) {
		return fmt.Errorf("its key has %d columns, and one that was asked for has not", len(s.Key))
	}
	return nil
}

// byKey reads a table with a key, whose rows are emitted while no query is open.
func (r *rowReader) byKey(
	from *rowOrigin, lookUp func(key []string, row func([]*string) bool) error, page func(*snapshotPage) error,
) error {
	for more := r.all || len(r.keys) > 0; more && r.refusal == nil; {
		p := snapshotPage{rowMaker: &rowMaker{from: from}, after: r.after, limit: snapshotMostRows}
		if r.all {
			if err := page(&p); err != nil {
				return err
			}
			more = p.continues()
		} else {
			if err := lookUp(r.keys[0], p.add); err != nil {
				return err
			}
			r.keys = r.keys[1:]
			more = len(r.keys) > 0
		}
		for _, e := range p.events {
			r.passRow(e.row)
		}
		p.finish()
		if p.rows > 0 {
			r.after = p.last
		}
	}
	return nil
}

func (r *rowReader) fromMySQL(ctx context.Context, f *binlogFollower) error {
	if err := f.connect(); err != nil {
		return err
	}
	defer f.pool.Close()
	t, err := f.inspect(ctx, r.name)
	if err != nil || t == nil {
		return cmp.Or(err, errMissingTable(r.name.String()))
	}
	if err := r.begin(t.definition(1)); err != nil {
		return err
	}
	if len(t.key) == 0 {
		return f.selectAll(ctx, t, r.passRow)
	}
	return r.byKey(&t.rowOrigin, func(key []string, row func([]*string) bool) error {
		where, args := f.keyCondition(t, "=", key)
		return f.selectRows(ctx, t, where, args, row)
	}, func(p *snapshotPage) error { return f.pagesOf(t)(ctx, p) })
}

func (r *rowReader) fromPostgres(ctx context.Context, f *pgFollower) error {
	catalog, err := f.stableCatalog(ctx)
	if err != nil || len(catalog.tables) == 0 {
		return cmp.Or(err, errMissingTable(r.name.String()))
	}
	found := catalog.tables[0]
	if err := cmp.Or(f.checkTable(found), r.begin(found.schema)); err != nil {
		return err
	}
	f.at.capture(found.id(), *found.captured())
	t := f.tableAt(found.id())
	if len(t.key) == 0 {
		return f.each(ctx, t.selectFrom()+"TRUE", nil, r.passRow)
	}
	columns, params := t.keyLists()
	return r.byKey(&t.rowOrigin, func(key []string, row func([]*string) bool) error {
		return f.each(ctx, fmt.Sprintf("%s(%s) = (%s)", t.selectFrom(), columns, params), key, row)
	}, func(p *snapshotPage) error {
		keys, args := t.keyRange(p.after, nil)
		return f.eachBytes(ctx, fmt.Sprint(t.selectFrom(), "TRUE", keys, " LIMIT ", p.limit), args, p.addBytes)
	})
}
