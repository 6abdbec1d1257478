package capture

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
)

// This file reads the present rows of one table, or those with given keys, without following the log. The backend runs the queries. A
// RowReader remembers how far they have got, so that a retry emits no row twice.

// ReadRows implements database.ReadRows.
func (r *Reader) ReadRows(ctx context.Context, table TableName, keys [][]string, emit func(*Event) error) error {
	rows := &RowReader{Name: QualifiedName(table), keys: keys, all: keys == nil, emit: emit}
	err := r.Backend.ReadRows(ctx, r, rows)
	return cmp.Or(rows.refusal, err)
}

// RowReader is the state of ReadRows, with which another attempt continues.
type RowReader struct {
	Name    QualifiedName
	all     bool
	keys    [][]string // still to be read
	after   []string   // the key of the last row
	schema  *TableSchema
	emit    func(*Event) error
	refusal error // of emit, which is not to be retried
}

var errReadInterrupted = errors.New("the table was altered, or the connection was lost, while its rows were read: try again")

// pass emits an event, and reports whether more are wanted.
func (r *RowReader) pass(kind EventKind, row []*string) bool {
	if r.refusal == nil {
		r.refusal = r.emit(&Event{Kind: kind, Table: r.schema, Values: row})
	}
	return r.refusal == nil
}

func (r *RowReader) PassRow(row []*string) bool { return r.pass(EventRead, row) }

// Begin emits the schema, or checks that the rows of an earlier attempt can be continued.
func (r *RowReader) Begin(s *TableSchema) error {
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

// ByKey reads a table with a key, whose rows are emitted while no query is open.
func (r *RowReader) ByKey(
	from *RowOrigin, lookUp func(key []string, row func([]*string) bool) error, page func(*SnapshotPage) error,
) error {
	for more := r.all || len(r.keys) > 0; more && r.refusal == nil; {
		p := SnapshotPage{rowMaker: &rowMaker{from: from}, After: r.after, Limit: snapshotMostRows}
		if r.all {
			if err := page(&p); err != nil {
				return err
			}
			more = p.continues()
		} else {
			if err := lookUp(r.keys[0], p.Add); err != nil {
				return err
			}
			r.keys = r.keys[1:]
			more = len(r.keys) > 0
		}
		for _, e := range p.events {
			r.PassRow(e.Row)
		}
		p.finish()
		if p.Rows > 0 {
			r.after = p.last
		}
	}
	return nil
}
