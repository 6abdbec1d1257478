package database

import (
	"context"
	"slices"
	"strings"

	"github.com/go-mysql-org/go-mysql/replication"

	"github.com/weirstream/weir/flow"
)

// sendSkippedDeletes emits what a consumer with CaptureConfig.Overwrites needs of an event of a pending table; see capture_overwrite.go.
func (f *binlogFollower) sendSkippedDeletes(ctx context.Context, h *replication.EventHeader, e *replication.RowsEvent) error {
	id := f.id(nameOf(e.Table))
	t := f.at.Captured[id]
	if e.Type() == replication.EnumRowsEventTypeInsert ||
		!slices.ContainsFunc(f.at.Snapshots, func(s snapshot) bool { return s.Overwrites && s.Table == id }) ||
		t.Definition == nil || t.Stopped || len(t.Definition.Key) == 0 && !f.capture.needsOldRows(t.Definition) {
		return nil
	}
	d, err := f.skippedDecoder(ctx, t, e.Table)
	if err != nil {
		return err
	}
	if _, failed := e.Rows[0][0].(undecodable); failed || d.columns == nil {
		f.noteGap(t.tableName, unknownLayout)
		return nil
	}
	sameType := func(at int) bool { return d.columns[at].Type == typeName(d.schema.Columns[at].Type) }
	images := 1
	if e.Type() == replication.EnumRowsEventTypeUpdate { // the old and the new row
		images = 2
	}
	for i := 0; i < len(e.Rows); i += images {
		var rows [2][]*string
		for j := range images {
			if rows[j], err = f.decodeSkipped(ctx, d, e, i+j); err != nil {
				return err
			}
		}
		if change := f.capture.skippedChange(d.schema, rows[0], rows[1], sameType); change.kind != 0 {
			change.from, change.time = &d.rowOrigin, flow.Time(h.Timestamp)*1000
			if err := f.send(ctx, change); err != nil {
				return err
			}
		}
	}
	return nil
}

// decodeSkipped decodes one row of an event. It may have NULL in its key, and omits the values that the session has not logged whole.
func (f *binlogFollower) decodeSkipped(ctx context.Context, d *rowDecoder, e *replication.RowsEvent, i int) ([]*string, error) {
	values := slices.Clone(e.Rows[i])
	var unknown []int
	if i < len(e.SkippedColumns) {
		unknown = slices.Clone(e.SkippedColumns[i])
	}
	for _, c := range d.columns {
		if (&rowDecoder{columns: layout{c}}).hasPartialValues([][]any{nil, values}) {
			values[c.Place], unknown = nil, append(unknown, c.Place)
		}
	}
	keyless := *d
	keyless.of = &selection{}
	row, err := f.decodeRow(ctx, &keyless, e.Table, values)
	for at := range row {
		if slices.Contains(unknown, d.columns[at].Place) {
			row[at] = omitted
		}
	}
	return row, err
}

// skippedDecoder returns a decoder from the rows of a table map to the schema that was emitted last. It has no columns if the layout of
// those rows is not known, or lacks the key.
func (f *binlogFollower) skippedDecoder(ctx context.Context, t *capturedTable, m *replication.TableMapEvent) (*rowDecoder, error) {
	id := f.id(t.tableName)
	cached := "skipped " + id
	if d := f.decoders[cached]; d != nil && d.mapID == m.TableID && d.schema == t.Definition {
		return d, nil
	}
	logged, err := f.layoutOfSkipped(ctx, t, m)
	if err != nil {
		return nil, err
	}
	var names []string
	columns, all := make(layout, len(t.Definition.Columns)), f.capture.needsOldRows(t.Definition)
	for i, c := range t.Definition.Columns {
		names, columns[i].Place = append(names, c.Name), -1
		at := slices.IndexFunc(logged, func(other mysqlColumn) bool { return t.columnID(other.Name) == c.ID })
		if inKey := slices.Contains(t.Definition.Key, i); at < 0 && inKey {
			logged = nil
		} else if at >= 0 && (inKey || all) {
			columns[i] = logged[at]
		}
	}
	if logged == nil {
		columns = nil
	}
	of := *f.selection
	of.read(names, t.Definition.keyNames())
	f.decoders[cached] = &rowDecoder{rowOrigin{tableName: t.tableName, of: &of, schema: t.Definition}, id, m.TableID, columns}
	return f.decoders[cached], nil
}

// layoutOfSkipped returns the tracked layout if that describes the rows of a table map. After DDL that was not logged, the catalog's does
// unless more DDL follows. Otherwise the result is nil.
func (f *binlogFollower) layoutOfSkipped(ctx context.Context, t *capturedTable, m *replication.TableMapEvent) (layout, error) {
	names, hidden := m.ColumnNameString(), int(m.ColumnCount)-len(t.Layout)
	renamed := func(c mysqlColumn) bool { return !strings.EqualFold(names[c.Place], c.Name) }
	if t.Described == (binlogPlace{}) && t.Layout.fits(m) && (t.Hidden == nil || hidden == *t.Hidden) &&
		(names == nil || !slices.ContainsFunc(t.Layout, renamed)) {
		if explained, err := f.explains(ctx, t, hidden); explained || err != nil {
			return t.Layout, err
		}
	}
	now, err := f.settled(ctx, t.tableName)
	if now == nil || now.problem != nil || !now.matches(m) {
		return nil, err
	}
	return now.all, nil
}
