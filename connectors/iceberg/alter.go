package iceberg

import (
	"context"
	"errors"
	"fmt"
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

// schemaUpdate makes a schema the current one.
type schemaUpdate struct {
	schema schema
	lastID int
	// known means that the table has had the schema before. unused adds the schema, and keeps the current one.
	known, unused bool
}

// updateTo returns the update that gives the table a schema, or nil if it has that already. It ignores the schema's id.
func (m *metadata) updateTo(next schema, lastID int) *schemaUpdate {
	same := func(s schema) bool {
		return string(mustJSON(s.Fields)) == string(mustJSON(next.Fields)) &&
			slices.Equal(slices.Sorted(slices.Values(s.Identifier)), slices.Sorted(slices.Values(next.Identifier)))
	}
	if same(*m.schema(m.CurrentSchema)) {
		return nil
	}
	u := &schemaUpdate{schema: next, lastID: max(lastID, m.lastFieldID())}
	if at := slices.IndexFunc(m.Schemas, same); at >= 0 { // a REST catalog would not add it again
		u.schema, u.known = m.Schemas[at], true
		return u
	}
	u.schema.Type, u.schema.ID = structKind, 0
	for _, s := range m.Schemas {
		u.schema.ID = max(u.schema.ID, s.ID+1)
	}
	return u
}

// reserveIDs keeps other engines from giving their columns the field ids up to last, which files have before the schema does. Catalogs
// take the table's last id from its schemas, so it adds one that is never used. It returns errConflict if t is out of date.
func reserveIDs(ctx context.Context, b backend, t *table, last int) error {
	if t.inNessie() { // it keeps only the current schema
		return nil
	}
	next := *t.schema(t.CurrentSchema)
	next.Fields = append(slices.Clone(next.Fields), field{ID: last, Name: fmt.Sprint("_reserved_", last), Type: fieldType{kind: "int"}})
	u := t.updateTo(next, last)
	u.unused = true
	return b.setSchema(ctx, t, u)
}

// updateBy returns the update that makes some changes in their order, or nil if the table has them already.
func (m *metadata) updateBy(changes ...*schemaChange) (_ *schemaUpdate, err error) {
	next, lastID := *m.schema(m.CurrentSchema), 0
	for _, c := range changes {
		if next, err = c.applyTo(next); err != nil {
			return nil, err
		}
		lastID = max(lastID, c.LastID)
	}
	return m.updateTo(next, lastID), nil
}

func (c *schemaChange) applyTo(current schema) (schema, error) {
	next := schema{Identifier: current.Identifier}
	var added []field
	for _, f := range c.Add {
		switch now := fieldWithID(current.Fields, f.ID); {
		case now == nil:
			added = append(added, f)
		case now.Name != f.Name || now.Type.kind != f.Type.kind: // otherwise an earlier attempt has added it
			return next, permanentf("another engine has added a column at the same time as the job has added %s, and both have the id %d; "+
				"drop the Iceberg table, and start the pipeline without its checkpoint", f.Name, f.ID)
		}
	}
	for _, f := range current.Fields {
		if altered := fieldWithID(c.Alter, f.ID); altered != nil { // its comment and defaults may be a user's
			f.Name, f.Required, f.Type.kind = altered.Name, altered.Required, altered.Type.kind
		}
		if !slices.Contains(c.Drop, f.ID) {
			next.Fields = append(next.Fields, f)
		} else if at := slices.IndexFunc(added, func(a field) bool { return a.Name == f.Name }); at >= 0 { // it takes the place of f
			next.Fields = append(next.Fields, added[at])
			added = slices.Delete(added, at, at+1)
		}
	}
	next.Fields = append(next.Fields, added...)
	own := slices.Concat(c.Add, c.Alter)
	for i, f := range next.Fields { // a column that another engine has added meanwhile gives up its name
		if fieldWithID(own, f.ID) == nil && slices.ContainsFunc(own, func(other field) bool { return other.Name == f.Name }) {
			next.Fields[i].Name = freeName(next.Fields, f.Name)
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
	return next, nil
}

// freeName returns a name for a field that must give up its own.
func freeName(fields []field, name string) string {
	for n := 1; ; n++ {
		if free := fmt.Sprintf("%s_%d", name, n); indexByName(fields, free) < 0 {
			return free
		}
	}
}

// errCommitted means that the table has the committable, or that it is skipped.
var errCommitted = errors.New("it is committed")

// prepare does what precedes the committable's snapshot: it stages its steps, or applies its schema change.
func (c *commit) prepare(ctx context.Context) error {
	indexed := c.committable.Indexed
	if c.committable.Steps == nil && (indexed == nil || indexed.Change == nil) {
		return nil
	}
	t, err := c.loadOwn(ctx, c.committable.Table)
	if err != nil {
		return err
	}
	if !c.first { // later changes may have followed
		if done, err := c.committed(t, t.ancestors(c.parentIn(t))); err != nil {
			return err
		} else if done {
			return errCommitted
		}
	}
	if c.committable.Steps == nil {
		return c.alter(ctx, t, indexed.Change)
	}
	if c.first { // held files are old enough to be taken for orphans
		if skip, err := c.checkFilesExist(t); err != nil {
			return err
		} else if skip {
			return errCommitted
		}
	}
	return c.stage(ctx, t)
}

// alter applies a schema change, unless the table has it.
func (c *commit) alter(ctx context.Context, t *table, change *schemaChange) error {
	update, err := t.updateBy(change)
	if err != nil || update == nil {
		return err
	}
	initial := map[int]types.Value{}
	for id, encoded := range change.Initial {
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
