package iceberg

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/format/parquet"
	"github.com/weirstream/weir/sql/types"
)

// The kinds of nested types.
const structKind, listKind, mapKind = "struct", "list", "map"

// field is a column, or a part of one.
type field struct {
	ID       int             `json:"id"`
	Name     string          `json:"name"`
	Required bool            `json:"required"`
	Type     fieldType       `json:"type"`
	Doc      string          `json:"doc,omitempty"`
	Initial  json.RawMessage `json:"initial-default,omitempty"`
	Default  json.RawMessage `json:"write-default,omitempty"`
}

// fieldType is a type of Iceberg.
type fieldType struct {
	kind string // the name of a primitive type, or one of the nested kinds
	// children are the fields of a struct, the element of a list, or the key and the value of a map.
	children []field
}

// nestedJSON is a nested type in table metadata.
type nestedJSON struct {
	Type            string     `json:"type"`
	Fields          []field    `json:"fields,omitempty"`
	ElementID       int        `json:"element-id,omitempty"`
	Element         *fieldType `json:"element,omitempty"`
	ElementRequired *bool      `json:"element-required,omitempty"`
	KeyID           int        `json:"key-id,omitempty"`
	Key             *fieldType `json:"key,omitempty"`
	ValueID         int        `json:"value-id,omitempty"`
	Value           *fieldType `json:"value,omitempty"`
	ValueRequired   *bool      `json:"value-required,omitempty"`
}

func (t *fieldType) UnmarshalJSON(data []byte) error {
	var n nestedJSON
	if data[0] == '"' {
		if err := json.Unmarshal(data, &t.kind); err != nil || !slices.Contains([]string{structKind, listKind, mapKind}, t.kind) {
			return err
		}
	} else if err := json.Unmarshal(data, &n); err != nil {
		return err
	}
	switch t.kind = n.Type; {
	case n.Type == structKind:
		t.children = n.Fields
	case n.Type == listKind && n.Element != nil && n.ElementRequired != nil:
		t.children = []field{{ID: n.ElementID, Name: "element", Required: *n.ElementRequired, Type: *n.Element}}
	case n.Type == mapKind && n.Key != nil && n.Value != nil && n.ValueRequired != nil:
		t.children = []field{
			{ID: n.KeyID, Name: "key", Required: true, Type: *n.Key}, {ID: n.ValueID, Name: "value", Required: *n.ValueRequired, Type: *n.Value},
		}
	default:
		return fmt.Errorf("invalid type %.200s", data)
	}
	return nil
}

func (t fieldType) MarshalJSON() ([]byte, error) {
	switch c := t.children; t.kind {
	case structKind:
		return json.Marshal(nestedJSON{Type: t.kind, Fields: c})
	case listKind:
		return json.Marshal(nestedJSON{Type: t.kind, ElementID: c[0].ID, Element: &c[0].Type, ElementRequired: &c[0].Required})
	case mapKind:
		return json.Marshal(nestedJSON{
			Type: t.kind, KeyID: c[0].ID, Key: &c[0].Type, ValueID: c[1].ID, Value: &c[1].Type, ValueRequired: &c[1].Required,
		})
	}
	return json.Marshal(t.kind)
}

// schema is one version of a table's columns.
type schema struct {
	Type       string  `json:"type"`
	ID         int     `json:"schema-id"`
	Identifier []int   `json:"identifier-field-ids,omitempty"`
	Fields     []field `json:"fields"`
}

const uuidKind = "uuid"

// primitives maps types to SQL as Flink does. Values of these SQL types are how this package holds Iceberg's values.
var primitives = map[string]types.Type{
	"boolean": {Kind: types.Boolean}, "int": {Kind: types.Int}, "long": {Kind: types.BigInt}, "float": {Kind: types.Float},
	"double": {Kind: types.Double}, "date": {Kind: types.Date}, "time": {Kind: types.Time, Precision: 6},
	"timestamp": {Kind: types.Timestamp, Precision: 6}, "timestamptz": {Kind: types.TimestampLtz, Precision: 6},
	"timestamp_ns": {Kind: types.Timestamp, Precision: 9}, "timestamptz_ns": {Kind: types.TimestampLtz, Precision: 9},
	"string": {Kind: types.Varchar, Length: types.MaxLength}, "binary": {Kind: types.Varbinary, Length: types.MaxLength},
	uuidKind: {Kind: types.Binary, Length: 16},
}

// sql returns the SQL type that holds the field's values exactly. Its kind is Null if there is none; see unsupported.
func (f *field) sql() types.Type {
	t, parts := primitives[f.Type.kind], make([]types.Field, len(f.Type.children))
	for i := range parts {
		c := &f.Type.children[i]
		parts[i] = types.Field{Name: c.Name, Type: c.sql()}
	}
	var a, b int
	switch kind := strings.ReplaceAll(f.Type.kind, " ", ""); {
	case kind == structKind && len(parts) > 0:
		t = types.Type{Kind: types.Row, Fields: parts}
	case kind == listKind:
		t = types.Type{Kind: types.Array, Elem: &parts[0].Type}
	case kind == mapKind:
		t = types.Type{Kind: types.Map, Key: &parts[0].Type, Elem: &parts[1].Type}
	case t.Kind != types.Null:
	case scans(kind, "decimal(%d,%d)", &a, &b) && a >= 1 && a <= types.MaxDigits && b >= 0 && b <= a:
		t = types.DecimalOf(a, b)
	case scans(kind, "fixed[%d]", &a) && a > 0:
		t = types.Type{Kind: types.Binary, Length: a}
	}
	t.NotNull = f.Required
	return t
}

func scans(text, format string, to ...any) bool {
	_, err := fmt.Sscanf(text, format, to...)
	return err == nil
}

// unsupported returns an error if the field has a type that Weir cannot represent.
func (f *field) unsupported() error {
	if f.sql().Kind == types.Null {
		return fmt.Errorf("%s has the Iceberg type %s, which is not supported", f.Name, f.Type.kind)
	}
	for i := range f.Type.children {
		if err := f.Type.children[i].unsupported(); err != nil {
			return fmt.Errorf("%s.%w", f.Name, err)
		}
	}
	return nil
}

func (f *field) parquet() parquet.IDField {
	out := parquet.IDField{Name: f.Name, ID: f.ID, Type: f.sql(), UUID: f.Type.kind == uuidKind}
	for i := range f.Type.children {
		out.Children = append(out.Children, f.Type.children[i].parquet())
	}
	return out
}

// newFields converts columns to fields. Their ids follow *last, level by level, as in Iceberg's own library.
func newFields(columns []types.Field, last *int) ([]field, error) {
	fields, first := make([]field, len(columns)), *last+1
	*last += len(columns)
	for i, c := range columns {
		f := field{ID: first + i, Name: c.Name, Required: c.Type.NotNull, Doc: c.Comment}
		var err error
		if f.Type.kind = kindOf(c.Type); f.Type.kind == "" {
			err = fmt.Errorf("Iceberg has no type for %s", c.Type.Nullable())
		} else if parts := partsOf(c.Type); parts != nil {
			f.Type.children, err = newFields(parts, last)
		}
		if err != nil {
			return nil, fmt.Errorf("column %s: %w", c.Name, err)
		}
		fields[i] = f
	}
	return fields, nil
}

// kindOf names the Iceberg type that stores t, or returns "".
func kindOf(t types.Type) string {
	switch t.Kind {
	case types.Decimal:
		return fmt.Sprintf("decimal(%d, %d)", t.Precision, t.Scale)
	case types.Binary:
		return fmt.Sprintf("fixed[%d]", t.Length)
	}
	return map[types.Kind]string{
		types.Boolean: "boolean", types.TinyInt: "int", types.SmallInt: "int", types.Int: "int", types.BigInt: "long", types.Float: "float",
		types.Double: "double", types.Char: "string", types.Varchar: "string", types.Varbinary: "binary", types.Date: "date", types.Time: "time",
		types.Timestamp: "timestamp", types.TimestampLtz: "timestamptz",
		types.Array: listKind, types.Map: mapKind, types.Multiset: mapKind, types.Row: structKind,
	}[t.Kind]
}

// partsOf returns what corresponds to fieldType.children.
func partsOf(t types.Type) []types.Field {
	switch t.Kind {
	case types.Array:
		return []types.Field{{Name: "element", Type: *t.Elem}}
	case types.Map:
		return []types.Field{{Name: "key", Type: t.Key.Required()}, {Name: "value", Type: *t.Elem}}
	case types.Multiset:
		return []types.Field{{Name: "key", Type: t.Elem.Required()}, {Name: "value", Type: types.Of(types.Int).Required()}}
	}
	return t.Fields
}

// indexByName finds the field with a name, or else the only one whose name differs in case alone. It returns -1 for none.
func indexByName(fields []field, name string) int {
	if i := slices.IndexFunc(fields, func(f field) bool { return f.Name == name }); i >= 0 {
		return i
	}
	like := func(f field) bool { return strings.EqualFold(f.Name, name) }
	if i := slices.IndexFunc(fields, like); i >= 0 && !slices.ContainsFunc(fields[i+1:], like) {
		return i
	}
	return -1
}

func namesOf(fields []field) string {
	names := make([]string, len(fields))
	for i, f := range fields {
		names[i] = f.Name
	}
	return strings.Join(names, ", ")
}

// project returns the fields that columns name, in their order. Nested structs are narrowed and ordered likewise. For writing,
// no required field may be left out.
func project(fields []field, columns []types.Field, writing bool) ([]field, error) {
	out := make([]field, len(columns))
	for i, c := range columns {
		at := indexByName(fields, c.Name)
		if at < 0 {
			return nil, fmt.Errorf("there is no column %s, only %.500s", c.Name, namesOf(fields))
		}
		f := fields[at]
		if writing && pathTo(out[:i], f.ID) != nil {
			return nil, fmt.Errorf("column %s is given twice", f.Name)
		}
		if parts := partsOf(c.Type); parts != nil && kindOf(c.Type) == f.Type.kind {
			var err error
			if f.Type.children, err = project(f.Type.children, parts, writing); err != nil {
				return nil, fmt.Errorf("in column %s: %w", f.Name, err)
			}
		}
		if err := f.unsupported(); err != nil {
			return nil, fmt.Errorf("column %w", err)
		}
		out[i] = f
	}
	for _, f := range fields {
		if writing && f.Required && pathTo(out, f.ID) == nil {
			return nil, fmt.Errorf("column %s is required, and is not written", f.Name)
		}
	}
	return out, nil
}

// pathTo returns the indexes that lead through structs to the field with an id, or nil.
func pathTo(fields []field, id int) []int {
	for i, f := range fields {
		if f.ID == id {
			return []int{i}
		}
		if f.Type.kind == structKind {
			if rest := pathTo(f.Type.children, id); rest != nil {
				return append([]int{i}, rest...)
			}
		}
	}
	return nil
}

// fieldAt follows a result of pathTo.
func fieldAt(fields []field, path []int) *field {
	if len(path) == 1 {
		return &fields[path[0]]
	}
	return fieldAt(fields[path[0]].Type.children, path[1:])
}

// narrowed returns the top-level field of a path, without anything that is off the path.
func narrowed(fields []field, path []int) field {
	f := fields[path[0]]
	if len(path) > 1 {
		f.Type.children = []field{narrowed(f.Type.children, path[1:])}
	}
	return f
}

func sqlTypes(fields []field) []types.Type {
	ts := make([]types.Type, len(fields))
	for i := range fields {
		ts[i] = fields[i].sql()
	}
	return ts
}
