package iceberg

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// This file translates between replica.Layout, which decides how a table of WriteTables follows its sources, and Iceberg's schemas.
// alter.go commits the changes.

// target is the job's record of a table. Checkpoints keep it as JSON. It is ahead of the catalog by the changes that are not
// committed yet.
type target struct {
	replica.Target
	UUID string `json:"uuid"`
	// Stored are the Fields as Iceberg has them.
	Stored []field `json:"stored"`
	// Epoch counts the table's faults. Fault is the reason of the last one, until a new copy begins (I12).
	Epoch int    `json:"epoch,omitempty"`
	Fault string `json:"fault,omitempty"`
	// Copying is the ID of the source whose new copy is held back; nil for none.
	Copying *uint64 `json:"copying,omitempty"`
	Tally   tally   `json:"tally,omitzero"`
	// Foreign has the IDs of the Fields that others have added, and that no source has fed.
	Foreign []int `json:"foreign,omitempty"`
	// ListsForeign is false in the state of release 0.5, which lacks Foreign.
	ListsForeign bool `json:"lists-foreign,omitempty"`

	confirmed bool // this attempt has loaded the table
	tallied   bool // Tally has advanced since the last barrier
}

// schemaChange is a change of a table's top-level fields. It leaves all others as they are, so other engines may add their own.
type schemaChange struct {
	Add   []field `json:"add,omitempty"`
	Alter []field `json:"alter,omitempty"`
	Drop  []int   `json:"drop,omitempty"`
	// Key has the new identifier fields, if it is not nil.
	Key    []int `json:"key"`
	LastID int   `json:"last-id"`
	// Initial has the values of added fields in the older rows, by id, as in replica.Column.
	Initial map[int][]byte `json:"initial,omitempty"`
}

// follow changes t for a new or changed source table. It returns the change of the table's schema, or nil. It does not modify what t
// shares with a copy of it whose Layout was cloned.
func (t *target) follow(loaded *table, source *replica.Table, policy replica.Policy, warn func(string)) (*schemaChange, error) {
	first, oldKey, before := t.Sources == nil, t.Key, slices.Clone(t.Stored)
	t.Foreign, t.ListsForeign = t.foreignFields(), true
	for _, f := range loaded.schema(loaded.CurrentSchema).Fields {
		if f.ID > t.LastID { // another engine has added it
			if indexByName(before, f.Name) >= 0 && !first {
				f.Name = freeName(before, f.Name) // as the commit of the job's own column does
			}
			before, t.Fields = append(before, f), append(t.Fields, layoutField(f))
			t.Foreign = append(slices.Clip(t.Foreign), f.ID)
		}
	}
	t.LastID = max(t.LastID, loaded.lastFieldID())
	rules := &typeRules{slices.Clone(before)}
	edits, err := t.Follow(source, rules, policy, warn)
	if err != nil {
		return nil, err
	}
	t.Foreign = slices.DeleteFunc(slices.Clone(t.Foreign), t.InUse)
	c := &schemaChange{LastID: t.LastID, Initial: map[int][]byte{}}
	for _, e := range edits {
		if e.Change == replica.AlterColumnType {
			fieldWithID(rules.fields, e.Field.ID).Type.kind = kindOf(e.Field.Type)
		} else if e.Initial != nil {
			c.Initial[e.Field.ID] = e.Initial
		}
	}
	t.Stored = nil
	for _, f := range t.Fields {
		now := *fieldWithID(rules.fields, f.ID)
		now.Name, now.Required = f.Name, f.Type.NotNull
		t.Stored = append(t.Stored, now)
		if was := fieldWithID(before, now.ID); was == nil {
			c.Add = append(c.Add, now)
		} else if !reflect.DeepEqual(*was, now) {
			c.Alter = append(c.Alter, now)
		}
	}
	for _, was := range before {
		if t.IndexOf(was.ID) >= 0 {
			continue
		}
		if use := loaded.useOf(was); use != "" {
			return nil, fmt.Errorf("column %s of %s was dropped or has another type, and the table is %s by it; drop the Iceberg table",
				was.Name, source.Source, use)
		}
		c.Drop = append(c.Drop, was.ID)
	}
	if !first && !slices.Equal(oldKey, t.Key) {
		c.Key = append([]int{}, t.Key...)
	}
	if first && len(c.Add)+len(c.Alter)+len(c.Drop) == 0 {
		return nil, nil
	}
	return c, nil // even an empty one: the writers must learn which fields are written from now on
}

func layoutField(f field) replica.Field {
	return replica.Field{ID: f.ID, Field: types.Field{Name: f.Name, Type: f.sql()}}
}

// typeRules implements replica.TypeRules.
type typeRules struct {
	fields []field // those of a table, and those that NewField has made
}

func (r *typeRules) Holds(f replica.Field, t types.Type) bool {
	return holds(fieldWithID(r.fields, f.ID), t)
}

func (r *typeRules) Widens(f replica.Field, t types.Type) bool {
	return promotes(fieldWithID(r.fields, f.ID).sql(), t)
}

func (r *typeRules) NewField(c types.Field, lastID *int) (replica.Field, error) {
	made, err := newFields([]types.Field{c}, lastID)
	if err != nil {
		return replica.Field{}, err
	}
	r.fields = append(r.fields, made[0])
	return layoutField(made[0]), nil
}

// holds reports whether a field can store every value of a type.
func holds(field *field, t types.Type) bool {
	switch to := field.sql(); {
	case t.Kind == types.Array:
		return to.Kind == types.Array && holds(&field.Type.children[0], *t.Elem)
	case t.Kind == types.Decimal:
		return to.Kind == types.Decimal && to.Scale >= t.Scale && to.Precision-to.Scale >= t.Precision-t.Scale
	case t.IsBytes() && to.Kind == types.Varbinary:
		return true
	case t.IsWhole():
		return to.IsWhole() && to.Kind >= t.Kind
	}
	return field.Type.kind == kindOf(t)
}

// promotes reports whether Iceberg lets a field get a type without rewriting files.
func promotes(from, to types.Type) bool {
	return from.Kind == types.Int && to.Kind == types.BigInt || from.Kind == types.Float && to.Kind == types.Double ||
		from.Kind == types.Decimal && to.Kind == types.Decimal && from.Scale == to.Scale && from.Precision <= to.Precision
}

// initialValue decodes an element of schemaChange.Initial.
func initialValue(f *field, encoded []byte) (types.Value, error) {
	var b column.Batch
	if _, err := (column.Codec{}).Read(encoded, &b); err != nil {
		return nil, err
	}
	return b.Columns[0].Value(f.sql(), 0), nil
}
