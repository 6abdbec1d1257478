package binlog

import (
	"context"
	"slices"
	"strings"

	"github.com/go-mysql-org/go-mysql/replication"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/capture/mysqltype"
	"github.com/weirstream/weir/flow"
)

// The logged rows of a table are normally skipped while it waits for a new snapshot. But a consumer with CaptureConfig.Overwrites keeps
// the rows that the snapshot lacks, so it still needs the deletes and the changes of keys. This file decodes those into the schema that
// the consumer got last, although DDL may have changed the table since. See capture/overwrite.go.

// vacate removes a table that the log shows to be dropped or renamed. If a snapshot may have been read under its name, the name stays in
// Position.Read, for announceSuccessor. A snapshot that is still pending may have replaced one that was read.
func (f *follower) vacate(id string) {
	if f.Options != nil && !f.Logs() && f.At.Scheduled(id) && !slices.Contains(f.At.Read, id) {
		f.At.Read = append(slices.Clip(f.At.Read), id)
	}
	f.At.Release(id)
	delete(f.decoders, id)
}

// announceSuccessor emits the schema of a new table ahead of its snapshot, if the consumer may have rows of it already. The catalog does
// not tell a table from a later one with the same name and columns, so the snapshot of the former may have read the latter. Deletes of
// those rows can be emitted only once the table has a schema. now is the catalog's table as of end, or nil if it is gone again.
func (f *follower) announceSuccessor(name capture.QualifiedName, now *mysqlTable, end capture.Place) {
	id := f.id(name)
	switch {
	case f.Logs() || f.At.Captured[id].Definition != nil || !slices.Contains(f.At.Read, id):
	case now == nil:
		f.NoteMissed(name, nil, flow.Time(f.second)*1000)
	case f.Options.OverwritesTable(now.definition(0)):
		f.adopt(now)
		t := *f.At.Captured[id]
		t.Described = end
		f.redefine(t)
	}
}

// sendSkippedDeletes emits those changes of a skipped rows event that the consumer still needs. It records a gap if their layout is
// unknown.
func (f *follower) sendSkippedDeletes(ctx context.Context, h *replication.EventHeader, e *replication.RowsEvent) error {
	id := f.id(nameOf(e.Table))
	t := f.At.Captured[id]
	if e.Type() == replication.EnumRowsEventTypeInsert ||
		!slices.ContainsFunc(f.At.Snapshots, func(s capture.Snapshot) bool { return s.Overwrites && s.Table == id }) ||
		t.Definition == nil || t.Stopped || len(t.Definition.Key) == 0 && !f.Options.WantsOldRows(t.Definition) {
		return nil
	}
	d, err := f.skippedDecoder(ctx, t, e.Table)
	if err != nil {
		return err
	}
	if _, failed := e.Rows[0][0].(undecodable); failed || d.columns == nil {
		f.noteGap(t.QualifiedName, unknownLayout)
		return nil
	}
	sameType := func(at int) bool { return d.columns[at].Type == capture.TypeName(d.Definition.Columns[at].Type) }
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
		if change := f.Options.SkippedChange(d.Definition, rows[0], rows[1], sameType); change.Kind != 0 {
			change.From, change.Time = &d.RowOrigin, flow.Time(h.Timestamp)*1000
			if err := f.Send(ctx, change); err != nil {
				return err
			}
		}
	}
	return nil
}

// decodeSkipped decodes one row of an event. It may have NULL in its key, and omits the values that the session has not logged whole.
func (f *follower) decodeSkipped(ctx context.Context, d *rowDecoder, e *replication.RowsEvent, i int) ([]*string, error) {
	values := slices.Clone(e.Rows[i])
	var unknown []int
	if i < len(e.SkippedColumns) {
		unknown = slices.Clone(e.SkippedColumns[i])
	}
	for _, c := range d.columns {
		if (&rowDecoder{columns: mysqltype.Layout{c}}).hasPartialValues([][]any{nil, values}) {
			values[c.Place], unknown = nil, append(unknown, c.Place)
		}
	}
	keyless := *d
	keyless.Of = &capture.Selection{}
	row, err := f.decodeRow(ctx, &keyless, e.Table, values)
	for at := range row {
		if slices.Contains(unknown, d.columns[at].Place) {
			row[at] = capture.Omitted
		}
	}
	return row, err
}

// skippedDecoder returns a decoder from the rows of a table map to the schema that was emitted last. It has no columns if the layout of
// those rows is not known, or lacks the key.
func (f *follower) skippedDecoder(ctx context.Context, t *capture.Table, m *replication.TableMapEvent) (*rowDecoder, error) {
	id := f.id(t.QualifiedName)
	cached := "skipped " + id
	if d := f.decoders[cached]; d != nil && d.mapID == m.TableID && d.Definition == t.Definition {
		return d, nil
	}
	logged, err := f.layoutOfSkipped(ctx, t, m)
	if err != nil {
		return nil, err
	}
	var names []string
	columns, all := make(mysqltype.Layout, len(t.Definition.Columns)), f.Options.WantsOldRows(t.Definition)
	for i, c := range t.Definition.Columns {
		names, columns[i].Place = append(names, c.Name), -1
		at := slices.IndexFunc(logged, func(other mysqltype.Column) bool { return columnID(t, other.Name) == c.ID })
		if inKey := slices.Contains(t.Definition.Key, i); at < 0 && inKey {
			logged = nil
		} else if at >= 0 && (inKey || all) {
			columns[i] = logged[at]
		}
	}
	if logged == nil {
		columns = nil
	}
	of := *f.Selection
	of.Read(names, capture.KeyNames(t.Definition))
	f.decoders[cached] = &rowDecoder{
		capture.RowOrigin{QualifiedName: t.QualifiedName, Of: &of, Definition: t.Definition}, id, m.TableID, columns,
	}
	return f.decoders[cached], nil
}

// layoutOfSkipped returns the layout of the rows of a table map, or nil if it is unknown. It tries the tracked layout first. After DDL
// that was not logged, it uses the catalog's layout, provided that no further DDL on the table follows in the log.
func (f *follower) layoutOfSkipped(ctx context.Context, t *capture.Table, m *replication.TableMapEvent) (mysqltype.Layout, error) {
	names, hidden := m.ColumnNameString(), int(m.ColumnCount)-len(t.Layout)
	renamed := func(c mysqltype.Column) bool { return !strings.EqualFold(names[c.Place], c.Name) }
	if t.Described == (capture.Place{}) && t.Layout.Fits(m) && (t.Hidden == nil || hidden == *t.Hidden) &&
		(names == nil || !slices.ContainsFunc(t.Layout, renamed)) {
		if explained, err := f.explains(ctx, t, hidden); explained || err != nil {
			return t.Layout, err
		}
	}
	now, err := f.settled(ctx, t.QualifiedName)
	if now == nil || now.problem != nil || !now.matches(m) {
		return nil, err
	}
	return now.all, nil
}
