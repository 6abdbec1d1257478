package iceberg

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/weirstream/weir/sql/types"
)

// This file changes the columns of a table at a user's request.

// ColumnChange adds, changes or drops a top-level column.
type ColumnChange struct {
	// Name is the column to change or drop, or "" to add one.
	Name string
	Drop bool
	// To is the new column. For a change, an empty name, type or comment stays as it is. A type can only become nullable or wider: INT
	// to BIGINT, FLOAT to DOUBLE, or a DECIMAL to a higher precision. An added column must be nullable.
	To types.Field
	// First and After place the column. By default it stays, or is added at the end.
	First bool
	After string
}

// AlterColumns makes some changes in their order, as one commit. It rewrites no files.
func (t Table) AlterColumns(ctx context.Context, changes ...ColumnChange) error {
	return t.Catalog.do("altering table "+t.String(), func(b backend) error {
		return t.edit(ctx, b, func(loaded *table) error { return alterColumns(ctx, b, loaded, changes) })
	})
}

func alterColumns(ctx context.Context, b backend, t *table, changes []ColumnChange) (err error) {
	next, lastID := *t.schema(t.CurrentSchema), t.lastFieldID()
	next.Fields = slices.Clone(next.Fields)
	for _, c := range changes {
		if next.Fields, err = t.changeColumn(next, c, &lastID); err != nil {
			return err
		}
	}
	if len(next.Fields) == 0 {
		return errors.New("a table needs a column")
	}
	if update := t.updateTo(next, lastID); update != nil {
		return b.setSchema(ctx, t, update)
	}
	return nil
}

// changeColumn returns the fields of s after a change. It modifies them.
func (m *metadata) changeColumn(s schema, c ColumnChange, lastID *int) (fields []field, err error) {
	var f field
	at := len(s.Fields)
	if c.Name == "" {
		f, err = addedField(c.To, lastID)
	} else {
		at = indexByName(s.Fields, c.Name)
		if at < 0 {
			return nil, fmt.Errorf("there is no column %s, only %.500s", c.Name, namesOf(s.Fields))
		}
		f, err = m.changedField(s.Fields[at], c, s.Identifier)
		s.Fields = slices.Delete(s.Fields, at, at+1)
	}
	names := func(p partitionField) bool { return p.Name == f.Name && p.Source != f.ID }
	switch {
	case err != nil || c.Drop:
		return s.Fields, err
	case slices.ContainsFunc(s.Fields, func(other field) bool { return other.Name == f.Name }):
		return nil, fmt.Errorf("there is a column %s already", f.Name)
	case slices.ContainsFunc(m.spec(m.DefaultSpec).Fields, names):
		return nil, fmt.Errorf("%s is the name of a partition field; choose another", f.Name)
	case c.First:
		at = 0
	case c.After != "":
		at = indexByName(s.Fields, c.After) + 1
		if at == 0 {
			return nil, fmt.Errorf("there is no column %s to place %s after", c.After, f.Name)
		}
	}
	return slices.Insert(s.Fields, at, f), nil
}

func addedField(c types.Field, lastID *int) (field, error) {
	if c.Name == "" || c.Type.NotNull {
		return field{}, fmt.Errorf("the new column %s needs a name and must be nullable, because older rows have no value for it", c.Name)
	}
	made, err := newFields([]types.Field{c}, lastID)
	if err != nil {
		return field{}, err
	}
	return made[0], nil
}

func (m *metadata) changedField(f field, c ColumnChange, identifier []int) (field, error) {
	to, inKey := c.To.Type, slices.ContainsFunc(identifier, func(id int) bool { return pathTo([]field{f}, id) != nil })
	switch use := m.useOf(f); {
	case c.Drop && inKey:
		return f, fmt.Errorf("column %s is in the primary key, and cannot be dropped", f.Name)
	case c.Drop && use != "":
		return f, fmt.Errorf("column %s cannot be dropped: the table is or was %s by it", f.Name, use)
	case to.Kind == types.Null:
	case to.NotNull && !f.Required:
		return f, fmt.Errorf("column %s cannot become NOT NULL: older rows may have NULL", f.Name)
	case promotes(f.sql(), to):
		f.Type.kind, f.Required = kindOf(to), to.NotNull || inKey
	case partsOf(to) == nil && kindOf(to) == kindOf(f.sql()), types.Same(to.Nullable(), f.sql().Nullable()):
		f.Required = to.NotNull || inKey
	default:
		return f, fmt.Errorf("column %s cannot change from %s to %s: Iceberg only widens INT, FLOAT and the precision of DECIMAL, and "+
			"changes inside nested types are not supported", f.Name, f.sql().Nullable(), to.Nullable())
	}
	f.Name, f.Doc = cmp.Or(c.To.Name, f.Name), cmp.Or(c.To.Comment, f.Doc)
	return f, nil
}

// useOf returns "partitioned" or "sorted" if a spec or an order depends on a field or a part of it, or else "". Other engines cannot
// load a table without such a field.
func (m *metadata) useOf(f field) string {
	for _, spec := range m.Specs {
		if slices.ContainsFunc(spec.Fields, func(p partitionField) bool { return pathTo([]field{f}, p.Source) != nil }) {
			return "partitioned"
		}
	}
	for _, order := range m.SortOrders {
		for _, by := range order.Fields {
			if pathTo([]field{f}, by.Source) != nil {
				return "sorted"
			}
		}
	}
	return ""
}

// addNewColumns adds those nullable columns of a resumed job that the table has never had. It returns the table as it then is.
func (w *writer) addNewColumns(t *table) (*table, error) {
	newColumns := func(t *table) (all []ColumnChange) {
		for _, c := range w.columns {
			if !c.Type.NotNull && !slices.ContainsFunc(t.Schemas, func(s schema) bool { return indexByName(s.Fields, c.Name) >= 0 }) {
				all = append(all, ColumnChange{To: c})
			}
		}
		return all
	}
	// Ids count from 0. If schemas are missing, a column that seems new may have been renamed or dropped.
	forgotten := t.inNessie() || slices.ContainsFunc(t.Schemas, func(s schema) bool { return s.ID >= len(t.Schemas) })
	if forgotten || newColumns(t) == nil {
		return t, nil
	}
	ctx, b := context.Background(), w.tables.catalog
	if err := w.Table.edit(ctx, b, func(t *table) error { return alterColumns(ctx, b, t, newColumns(t)) }); err != nil {
		return nil, fmt.Errorf("adding the job's new columns: %w", err)
	}
	return w.tables.reload(ctx)
}
