package iceberg

import (
	"context"
	"reflect"
	"slices"

	"github.com/weirstream/weir/sql/types"
)

// This file commits a schemaChange, between the rows before it and those after it (I9).

// lastFieldID returns the highest id that a field has ever had.
func (m *metadata) lastFieldID() int {
	var highest func(fields []field) int
	highest = func(fields []field) (id int) {
		for _, f := range fields {
			id = max(id, f.ID, highest(f.Type.children))
		}
		return id
	}
	return max(m.LastColumn, highest(m.schema(m.CurrentSchema).Fields))
}

// schemaUpdate makes a new schema the current one.
type schemaUpdate struct {
	schema schema
	lastID int
}

// update returns the schema that follows the table's current one, or nil if that has the change already.
func (c *schemaChange) update(t *table) (*schemaUpdate, error) {
	current := t.schema(t.CurrentSchema)
	next := schema{Type: structKind, Identifier: current.Identifier}
	for _, s := range t.Schemas {
		next.ID = max(next.ID, s.ID+1)
	}
	added := slices.Clone(c.Add)
	for _, f := range c.Add {
		switch now := fieldWithID(current.Fields, f.ID); {
		case now != nil && now.Name == f.Name && now.Type.kind == f.Type.kind: // by an earlier attempt
			added = added[1:]
		case f.ID <= t.lastFieldID():
			return nil, permanentf("another engine has added a column at the same time as the job has added %s, and both have the id %d; "+
				"drop the Iceberg table, and start the pipeline without its checkpoint", f.Name, f.ID)
		}
	}
	for _, f := range current.Fields {
		if altered := fieldWithID(c.Alter, f.ID); altered != nil {
			f = *altered
		}
		if !slices.Contains(c.Drop, f.ID) {
			next.Fields = append(next.Fields, f)
		} else if at := slices.IndexFunc(added, func(a field) bool { return a.Name == f.Name }); at >= 0 { // it takes the place of f
			next.Fields = append(next.Fields, added[at])
			added = slices.Delete(added, at, at+1)
		}
	}
	next.Fields = append(next.Fields, added...)
	for i, f := range next.Fields {
		if slices.ContainsFunc(next.Fields[:i], func(other field) bool { return other.Name == f.Name }) {
			return nil, permanentf("another engine has added the column %s, which the job needs to add; drop or rename it there", f.Name)
		}
	}
	if c.Key != nil {
		next.Identifier = c.Key
	}
	if slices.ContainsFunc(next.Identifier, func(id int) bool {
		f := fieldWithID(next.Fields, id)
		return f == nil || !isIdentifier(f.sql())
	}) {
		next.Identifier = nil
	}
	if reflect.DeepEqual(next.Fields, current.Fields) && slices.Equal(next.Identifier, current.Identifier) {
		return nil, nil
	}
	return &schemaUpdate{next, max(c.LastID, t.lastFieldID())}, nil
}

// alterFirst applies the committable's schema change, unless the table has it.
func (c *commit) alterFirst(ctx context.Context) error {
	indexed := c.committable.Indexed
	if indexed == nil || indexed.Change == nil {
		return nil
	}
	t, err := c.loadOwn(ctx, c.committable.Table)
	if err != nil {
		return err
	}
	if done, err := c.committed(t, t.ancestors(t.head(mainBranch))); done || err != nil { // later changes may have followed
		return err
	}
	update, err := indexed.Change.update(t)
	if err != nil || update == nil {
		return err
	}
	initial := map[int]types.Value{}
	for id, encoded := range indexed.Change.Initial {
		if fieldWithID(t.schema(t.CurrentSchema).Fields, id) != nil {
			continue
		}
		if initial[id], err = initialValue(fieldWithID(update.schema.Fields, id), encoded); err != nil {
			return err
		}
	}
	if len(initial) == 0 || t.head(mainBranch) == nil {
		return c.catalog.setSchema(ctx, t, update)
	}
	return c.backfill(ctx, t, update, initial)
}

// backfill rewrites all rows with the initial values of new fields, which format version 2 cannot declare. The new files and the
// schema are one commit.
func (c *commit) backfill(ctx context.Context, t *table, update *schemaUpdate, initial map[int]types.Value) error {
	settings, err := writeSettingsOf(t.Properties, c.Properties)
	if err != nil {
		return err
	}
	r := c.newRewrite(t, t.head(mainBranch), settings)
	r.update, r.initial, r.fields = update, initial, update.schema.Fields
	if err := r.prepare(ctx); err != nil {
		return err
	}
	return r.commit(ctx)
}
