package table

import (
	"fmt"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/weirstream/weir/connectors/internal/schemaformat"
	"github.com/weirstream/weir/sql/types"
)

const timestampMessage = "google.protobuf.Timestamp"

func shapeOf(s *schemaformat.Schema) (schemaformat.Shape, error) {
	message, err := mainMessage(s)
	if err != nil {
		return schemaformat.Shape{}, err
	}
	m := typeMapper{open: map[protoreflect.FullName]bool{}}
	switch m.Type = m.message(message); {
	case m.count > schemaformat.MaxTypes:
		err = schemaformat.ErrTooLarge
	case m.Type.Kind != types.Row:
		err = fmt.Errorf("the message type %s has no fields to make columns of", message.FullName())
	}
	return m.Shape, err
}

type typeMapper struct {
	schemaformat.Shape
	open  map[protoreflect.FullName]bool // the messages around the current field
	count int
}

func (m *typeMapper) message(d protoreflect.MessageDescriptor) types.Type {
	switch {
	case d.FullName() == timestampMessage:
		return types.Of(types.TimestampLtz)
	case m.open[d.FullName()], d.Fields().Len() == 0, m.count > schemaformat.MaxTypes:
		m.Approximate = true
		return types.Of(types.Varchar)
	}
	m.open[d.FullName()] = true
	defer delete(m.open, d.FullName())
	row := types.Of(types.Row)
	for i := range d.Fields().Len() {
		f := d.Fields().Get(i)
		row.Fields = append(row.Fields, types.Field{Name: string(f.Name()), Type: m.field(f)})
	}
	return row
}

func (m *typeMapper) field(f protoreflect.FieldDescriptor) types.Type {
	switch m.count++; {
	case f.IsMap():
		return types.Type{Kind: types.Map, Key: new(types.Of(types.Varchar)), Elem: new(m.single(f.MapValue()))}
	case f.IsList():
		return types.Type{Kind: types.Array, Elem: new(m.single(f))}
	}
	return m.single(f)
}

func (m *typeMapper) single(f protoreflect.FieldDescriptor) types.Type {
	switch f.Kind() {
	case protoreflect.MessageKind, protoreflect.GroupKind:
		return m.message(f.Message())
	case protoreflect.BoolKind:
		return types.Of(types.Boolean)
	case protoreflect.Int32Kind, protoreflect.Sint32Kind, protoreflect.Sfixed32Kind:
		return types.Of(types.Int)
	case protoreflect.Uint64Kind, protoreflect.Fixed64Kind:
		return types.DecimalOf(20, 0)
	case protoreflect.FloatKind:
		return types.Of(types.Float)
	case protoreflect.DoubleKind:
		return types.Of(types.Double)
	case protoreflect.BytesKind:
		return types.Of(types.Varbinary)
	case protoreflect.StringKind, protoreflect.EnumKind:
		return types.Of(types.Varchar)
	}
	return types.Of(types.BigInt)
}

var protoTypes = map[types.Kind]string{
	types.Boolean: "bool", types.TinyInt: "int32", types.SmallInt: "int32", types.Int: "int32", types.BigInt: "int64", types.Float: "float",
	types.Double: "double", types.Char: "string", types.Varchar: "string", types.Binary: "bytes", types.Varbinary: "bytes",
	types.TimestampLtz: "." + timestampMessage,
}

// deriveSchema returns a .proto file whose fields are numbered in the order of the columns.
func deriveSchema(fields []types.Field) (string, error) {
	text, err := deriveMessage("Record", fields, "")
	if err != nil {
		return "", err
	}
	if strings.Contains(text, timestampMessage) {
		text = "import \"google/protobuf/timestamp.proto\";\n\n" + text
	}
	text = "syntax = \"proto3\";\n\n" + text
	_, err = compile(&schemaformat.Schema{Text: text}) // names may collide
	return text, err
}

func deriveMessage(name string, fields []types.Field, indent string) (string, error) {
	var own, nested strings.Builder
	for i, f := range fields {
		t, pattern := f.Type, "%s"
		switch {
		case !protoreflect.Name(f.Name).IsValid():
			return "", fmt.Errorf("column %s: the name of a Protobuf field has only letters, digits and underscores", f.Name)
		case t.Kind == types.Array:
			t, pattern = *t.Elem, "repeated %s"
		case t.Kind == types.Map && t.Key.IsText():
			t, pattern = *t.Elem, "map<string, %s>"
		case !t.NotNull:
			pattern = "optional %s"
		}
		kind := protoTypes[t.Kind]
		if t.Kind == types.Row {
			kind = f.Name + "_Row"
			text, err := deriveMessage(kind, t.Fields, indent+"  ")
			if err != nil {
				return "", fmt.Errorf("column %s: %w", f.Name, err)
			}
			nested.WriteString(text)
		}
		if kind == "" {
			return "", fmt.Errorf("column %s: Protobuf has no type for %s; use another type, or the format 'avro-registry'", f.Name, f.Type)
		}
		fmt.Fprintf(&own, "%s  %s %s = %d;\n", indent, fmt.Sprintf(pattern, kind), f.Name, i+1)
	}
	return indent + "message " + name + " {\n" + own.String() + nested.String() + indent + "}\n", nil
}
