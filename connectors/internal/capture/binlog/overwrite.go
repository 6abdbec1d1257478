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

// vacate removes a table that the log shows to be dropped or renamed. It notes the name for arrive, if a snapshot may have been read
// under it. A snapshot that is still pending may have replaced one that was read.
func (f *follower) vacate(id string) {
	read := f.At.Captured[id].Definition != nil && (f.At.Scheduled(id) || slices.Contains(f.At.Read, id))
	if read && !f.Logs() && !slices.Contains(f.At.Vacated, id) {
		f.At.Vacated = append(slices.Clip(f.At.Vacated), id)
	}
	f.At.Release(id)
	delete(f.decoders, id)
}

// arrive is reload for a table that the log shows under a name. A table that only the catalog has shown must not arrive, because the
// position may still have it under another name.
//
// The catalog does not tell a table from a later one with the same name and columns, so the snapshot of an earlier table may have read
// a new one. The consumer then needs the deletes of those rows, and so gets the schema now, ahead of the snapshot.
func (f *follower) arrive(ctx context.Context, name capture.QualifiedName, reason string) error {
	id := f.id(name)
	err := f.reload(ctx, name, reason)
	if err != nil || !slices.Contains(f.At.Vacated, id) || f.At.Captured[id].Definition != nil || f.At.Captured[id].Stopped {
		return err
	}
	now, err := f.describe(ctx, name)
	switch {
	case err != nil:
		return err
	case now == nil || f.checkWhole(now) != nil:
		f.NoteMissed(name, nil, flow.Time(f.second)*1000)
		return nil
	case !f.Options.OverwritesTable(now.definition(0)):
		return nil
	}
	f.adopt(now)
	t := *f.At.Captured[id]
	if t.Described, _, err = f.end(ctx); err != nil {
		return err
	}
	f.redefine(t)
	return f.reload(ctx, name, reason)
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
