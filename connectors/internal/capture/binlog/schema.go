package binlog

import (
	"cmp"
	"context"
	"reflect"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/capture/mysqltype"
)

// This file turns the DDL of MySQL's log into the schemas of Capture. The tracked layout has the names, the order and the
// identity of the columns at the position. Their other properties come from the catalog, if that still has the same column.
//
// A doubt is a reason, worded for the user, why DDL may have changed rows without logging them. Without a doubt, the consumer gets only a
// new schema. With one, the table is read again. statements.go explains online schema changes and their working tables.

// sameColumn reports whether two columns have the same name, and values of the same form.
func sameColumn(a, b mysqltype.Column) bool {
	return strings.EqualFold(a.Name, b.Name) && a.Type == b.Type && a.Unsigned == b.Unsigned && a.Scale == b.Scale &&
		len(a.Labels) == len(b.Labels)
}

// definition returns the schema of a table of the catalog, with its columns numbered from 1.
func (t *mysqlTable) definition(id uint64) *capture.TableSchema {
	s := &capture.TableSchema{TableName: capture.TableName(t.QualifiedName), ID: id, Columns: slices.Clone(t.details), Comment: t.comment}
	for i := range s.Columns {
		s.Columns[i].ID = i + 1
	}
	for _, name := range t.key {
		s.Key = append(s.Key, t.all.Index(name))
	}
	return s
}

// adopt defines a table without rows by the catalog. Its columns keep the IDs that the log has tracked under their names.
func (f *follower) adopt(t *mysqlTable) {
	entry := t.captured()
	entry.Layout = slices.Clone(t.all)
	old := f.At.Captured[f.id(t.QualifiedName)]
	if old == nil || old.Definition == nil {
		f.At.LastID++
		old = &capture.Table{}
	}
	schema := t.definition(f.At.LastID)
	if old.Definition != nil {
		schema.ID, entry.Numbers = old.Definition.ID, old.Numbers
	}
	for i := range entry.Layout {
		c := &entry.Layout[i]
		c.ID = columnID(old, c.Name)
		if c.ID == 0 {
			entry.Numbers++
			c.ID = int(entry.Numbers)
		}
		schema.Columns[i].ID = c.ID
	}
	f.define(entry, schema, old.Definition)
}

// columnID returns the ID that Capture has emitted for a column of the layout, or 0 for a new one. A layout that was not
// derived by ALTER TABLE has no IDs, and its columns are recognized by their names.
func columnID(t *capture.Table, name string) int {
	at := t.Layout.Index(name)
	switch {
	case t.Definition == nil, at >= 0 && t.Layout[at].Added != nil:
		return 0
	case at >= 0 && t.Layout[at].ID != 0:
		return t.Layout[at].ID
	}
	for _, c := range t.Definition.Columns {
		if strings.EqualFold(c.Name, name) && !slices.ContainsFunc(t.Layout, func(other mysqltype.Column) bool { return other.ID == c.ID }) {
			return c.ID
		}
	}
	return 0
}

// define records a table with its schema, and emits that if it differs from the previous one.
func (f *follower) define(t capture.Table, schema, previous *capture.TableSchema) {
	t.Definition = previous
	if !reflect.DeepEqual(schema, previous) {
		t.Definition = schema
		f.hold(capture.EventSchema, schema, previous)
	}
	f.redefine(t)
}

// altered handles a captured table whose entry DDL has just changed. before is its previous entry, and doubt a reason to read
// it again that the statement gives.
func (f *follower) altered(ctx context.Context, name capture.QualifiedName, before *capture.Table, doubt string) error {
	id := f.id(name)
	t := *f.At.Captured[id]
	t.Definition, t.Numbers = before.Definition, before.Numbers
	f.redefine(t)
	now, err := f.describe(ctx, name)
	switch {
	case err != nil:
		return err
	case f.Logs() && !f.pending(id) && (now == nil || f.checkWhole(now) == nil):
		return f.alteredForLog(ctx, before, t, now, doubt)
	case doubt != "":
	case now != nil && f.checkWhole(now) != nil:
		doubt = "it can no longer be captured"
	case f.pending(id) || slices.Contains(f.At.Read, id): // its snapshot may be newer than the statement
		doubt = "it was altered during its snapshot"
	case t.Described != capture.Place{}:
		doubt = "a statement on it could not be followed"
	case now == nil:
		doubt = "it has been renamed or dropped since it was altered"
	default:
		var schema *capture.TableSchema
		schema, doubt = derive(&t, before.Layout, now)
		if doubt == "" {
			f.define(t, schema, before.Definition)
			return f.align(ctx, now)
		}
	}
	if schema := t.Definition; schema != nil && schema.TableName != capture.TableName(name) { // another table may take its old name
		renamed := *schema
		renamed.TableName = capture.TableName(name)
		f.define(t, &renamed, schema)
	}
	return f.arrive(ctx, name, doubt)
}

// derive returns the schema for the layout of t, and gives IDs to the new columns in t. before is the layout before the DDL. If the rows
// that were already emitted may now differ from the table's, it returns only a doubt, and leaves t unchanged.
func derive(t *capture.Table, before mysqltype.Layout, now *mysqlTable) (_ *capture.TableSchema, doubt string) {
	old, numbers, columns := t.Definition, t.Numbers, slices.Clone(t.Layout)
	schema := &capture.TableSchema{TableName: capture.TableName(t.QualifiedName), ID: old.ID, Comment: now.comment}
	for i := range columns {
		c := &columns[i]
		c.ID = columnID(t, c.Name)
		was := slices.IndexFunc(old.Columns, func(o capture.ColumnSchema) bool { return o.ID == c.ID })
		var described capture.ColumnSchema
		switch at := now.all.Index(c.Name); {
		case before.Has(c.Name) && before.Index(c.Name) != was:
			return nil, "the name " + c.Name + " has passed to another column"
		case was < 0 && (c.Added == nil || !c.Added.Known), was >= 0 && !c.KeepsValuesOf(&before[was]),
			slices.Contains(old.Key, was) && c.Scale != before[was].Scale: // the text of its keys changes
			return nil, "the values of the column " + c.Name + " were computed or converted"
		case at >= 0 && sameColumn(*c, now.all[at]):
			described = now.details[at]
		case was >= 0 && sameColumn(*c, before[was]):
			described = old.Columns[was]
		default:
			return nil, "the column " + c.Name + " has been altered again"
		}
		if was >= 0 {
			described.Initial = old.Columns[was].Initial
		} else {
			numbers++
			c.ID, described.Initial = int(numbers), c.Added.Value
		}
		described.ID, described.Name, c.Added = c.ID, c.Name, nil
		schema.Columns = append(schema.Columns, described)
	}
	for _, at := range old.Key {
		schema.Key = append(schema.Key, slices.IndexFunc(columns, func(c mysqltype.Column) bool { return c.ID == old.Columns[at].ID }))
	}
	if slices.Contains(schema.Key, -1) || !slices.EqualFunc(capture.KeyNames(schema), now.key, strings.EqualFold) {
		return nil, "its key has changed"
	}
	t.Layout, t.Numbers = columns, numbers
	return schema, ""
}

// doubt says why an ALTER TABLE may have changed rows although the columns are compatible. It is empty if it has not.
func (c *tableChange) doubt() string {
	switch {
	case c.primary:
		return "its key may have changed"
	case slices.ContainsFunc(c.columns, func(c columnChange) bool { return c.generated || c.numbered }):
		return "the values of a column were computed"
	case c.coerced != nil:
		return "values that the column " + c.coerced[0] + " no longer allows may have been replaced"
	}
	return ""
}

// moved handles the renaming of one table for Capture. online says that from is the working table of an online schema change, and
// replaces to.
func (f *follower) moved(ctx context.Context, from, to capture.QualifiedName, online bool) error {
	old, replaced := f.At.Captured[f.id(from)], f.At.Captured[f.id(to)]
	if !f.selects(to) {
		if old != nil {
			f.hold(capture.EventDrop, old.Definition, nil)
			f.vacate(f.id(from))
		}
		return nil
	}
	if f.Logs() {
		defer f.met(f.id(to))
		if handled, err := f.movedForLog(ctx, from, to, online); handled {
			return err
		}
	}
	before, doubt := old, ""
	if online {
		before = replaced
	} else if replaced != nil { // reselect has found it in the catalog, ahead of the log
		f.holdGone(replaced.Definition)
		f.vacate(f.id(to))
	}
	if old == nil || !online && old.Shadow {
		f.At.Release(f.id(from))
		return f.arrive(ctx, to, "it was replaced by a table whose columns were not tracked")
	}
	if id := f.id(from); !online && (f.pending(id) || slices.Contains(f.At.Read, id)) {
		doubt = "it was renamed during its snapshot"
	}
	if online && old.Doubt != "" {
		doubt = old.Doubt
	}
	if online {
		doubt = cmp.Or(doubt, (&tableChange{coerced: coercedByCopy(replaced.Layout, old.Layout)}).doubt())
	}
	t := *old
	t.QualifiedName, t.Shadow, t.Doubt = to, false, ""
	f.vacate(f.id(from))
	f.redefine(t)
	return f.altered(ctx, to, before, doubt)
}
