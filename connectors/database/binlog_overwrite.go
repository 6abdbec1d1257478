package database

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/go-mysql-org/go-mysql/replication"

	"github.com/weirstream/weir/flow"
)

// A consumer with CaptureConfig.Overwrites keeps the rows that a new snapshot lacks. So while a table is pending, its deletes are still
// emitted. They have only their keys, in the schema that was emitted last.

// sendSkippedDeletes emits the keys that an event of a pending table removes, as far as the tracked layout tells them.
func (f *binlogFollower) sendSkippedDeletes(ctx context.Context, h *replication.EventHeader, e *replication.RowsEvent) error {
	_, failed := e.Rows[0][0].(undecodable)
	if failed || e.Type() == replication.EnumRowsEventTypeInsert {
		return nil
	}
	d := f.keyDecoder(e.Table)
	if d == nil {
		return nil
	}
	step := 1
	if e.Type() == replication.EnumRowsEventTypeUpdate { // the old and the new row
		step = 2
	}
	for i := 0; i < len(e.Rows); i += step {
		if slices.ContainsFunc(d.of.keyAt, func(at int) bool { return e.Rows[i][d.columns[at].Place] == nil }) {
			continue // the consumer has no such key
		}
		old, err := f.decodeRow(ctx, d, e.Table, e.Rows[i])
		if err != nil {
			return err
		}
		if step == 2 && !slices.ContainsFunc(d.of.keyAt, func(at int) bool { return e.Rows[i+1][d.columns[at].Place] == nil }) {
			row, err := f.decodeRow(ctx, d, e.Table, e.Rows[i+1])
			if err != nil {
				return err
			} else if sameKey(old, row, d.of.keyAt) {
				continue
			}
		}
		if slices.ContainsFunc(d.of.keyAt, func(at int) bool { return !fitsType(*old[at], d.schema.Columns[at].Type) }) {
			continue // only a wider type could have this key
		}
		if err := f.send(ctx, event{kind: EventDelete, before: old, from: &d.rowOrigin, time: flow.Time(h.Timestamp) * 1000}); err != nil {
			return err
		}
	}
	return nil
}

// keyDecoder returns a decoder of only the key of a table that waits for such a snapshot. It is nil for any other table, and if the
// logged rows are not known to have the emitted key.
func (f *binlogFollower) keyDecoder(m *replication.TableMapEvent) *rowDecoder {
	id := f.id(nameOf(m))
	t := f.at.Captured[id]
	if !slices.ContainsFunc(f.at.Snapshots, func(s snapshot) bool { return s.Overwrites && s.Table == id }) || t.Definition == nil ||
		len(t.Definition.Key) == 0 || t.Stopped || t.Described != (binlogPlace{}) || !t.Layout.fits(m) {
		return nil
	}
	var names []string
	columns := make(layout, len(t.Definition.Columns))
	for i, c := range t.Definition.Columns {
		names, columns[i].Place = append(names, c.Name), -1
		if !slices.Contains(t.Definition.Key, i) {
			continue
		}
		at := slices.IndexFunc(t.Layout, func(logged mysqlColumn) bool { return t.columnID(logged.Name) == c.ID })
		if at < 0 || t.Layout[at].Type != typeName(c.Type) && !(isIntegerType(t.Layout[at].Type) && isIntegerType(c.Type)) {
			return nil
		}
		columns[i] = t.Layout[at]
	}
	of := *f.selection
	of.read(names, t.Definition.keyNames())
	return &rowDecoder{rowOrigin{tableName: t.tableName, of: &of, schema: t.Definition}, id, m.TableID, columns}
}

var integerBits = map[string]int{"tinyint": 8, "smallint": 16, "mediumint": 24, "int": 32, "bigint": 64}

// fitsType reports false for an integer or a string that a ColumnSchema.Type is too narrow for.
func fitsType(value, declared string) bool {
	var err error
	switch name := typeName(declared); {
	case integerBits[name] != 0 && strings.Contains(declared, "unsigned"):
		_, err = strconv.ParseUint(value, 10, integerBits[name])
	case integerBits[name] != 0:
		_, err = strconv.ParseInt(value, 10, integerBits[name])
	case name == "char" || name == "varchar":
		length, unknown := strconv.Atoi(strings.Trim(declared[len(name):], "()"))
		return unknown != nil || utf8.RuneCountInString(value) <= length
	}
	return err == nil
}
