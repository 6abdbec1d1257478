package table

import (
	"fmt"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/connectors/format/protobuf"
)

// readableAs reports whether the field numbers of writer mean the same in reader.
func readableAs(writer, reader protoreflect.MessageDescriptor, seen map[protoreflect.FullName]bool) bool {
	if seen[writer.FullName()] {
		return true
	}
	seen[writer.FullName()] = true
	for i := range writer.Fields().Len() {
		w := writer.Fields().Get(i)
		r, named := reader.Fields().ByNumber(w.Number()), reader.Fields().ByName(w.Name())
		switch {
		case named != nil && named.Number() != w.Number():
			return false
		case r == nil:
		case r.Kind() != w.Kind(), r.IsList() != w.IsList(), w.Message() != nil && !readableAs(w.Message(), r.Message(), seen):
			return false
		case w.Enum() != nil && !hasAllNumbers(r.Enum(), w.Enum()): // only the writer knows the new names
			return false
		}
	}
	return true
}

func hasAllNumbers(reader, writer protoreflect.EnumDescriptor) bool {
	for i := range writer.Values().Len() {
		if reader.Values().ByNumber(writer.Values().Get(i).Number()) == nil {
			return false
		}
	}
	return true
}

// decoderFor returns a decoder whose maps have the field names of reader, which may be nil.
func decoderFor(writer, reader protoreflect.MessageDescriptor) (format.Decoder[map[string]any], error) {
	switch {
	case reader == nil:
		return protobuf.Maps(protobuf.TypeOf(writer)).Decoder()
	case reader.Name() != writer.Name():
		return nil, fmt.Errorf("the message is of the type %s, and the table of %s; declare a table without the option 'schema-id'",
			writer.FullName(), reader.FullName())
	case readableAs(writer, reader, map[protoreflect.FullName]bool{}):
		return protobuf.Maps(protobuf.TypeOf(reader)).Decoder()
	}
	decode, err := protobuf.Maps(protobuf.TypeOf(writer)).Decoder()
	return func(data []byte, m *map[string]any) (bool, error) {
		ok, err := decode(data, m)
		if err == nil {
			rename(*m, writer, reader)
		}
		return ok, err
	}, err
}

// rename gives the fields of a decoded message, and of those within it, the names that they have in reader.
func rename(m map[string]any, writer, reader protoreflect.MessageDescriptor) {
	for i := range writer.Fields().Len() {
		w := writer.Fields().Get(i)
		r := counterpart(w, writer, reader)
		v, set := m[string(w.Name())]
		if r == nil || !set {
			continue
		}
		delete(m, string(w.Name()))
		m[string(r.Name())] = v
		renameWithin(v, w, r)
	}
}

func renameWithin(v any, w, r protoreflect.FieldDescriptor) {
	if w.Message() == nil || r.Message() == nil || w.IsMap() != r.IsMap() {
		return
	}
	switch x := v.(type) {
	case []any:
		for _, element := range x {
			renameWithin(element, w, r)
		}
	case map[string]any:
		if !w.IsMap() {
			rename(x, w.Message(), r.Message())
			return
		}
		for _, value := range x {
			renameWithin(value, w.MapValue(), r.MapValue())
		}
	}
}

// counterpart returns the field of reader that has the name of w, or else the one that w was renamed to; nil for none.
// A number that is used again for another kind of value is a new field. The name comes first, because schemas that are
// generated from columns number their fields by position.
func counterpart(w protoreflect.FieldDescriptor, writer, reader protoreflect.MessageDescriptor) protoreflect.FieldDescriptor {
	if named := reader.Fields().ByName(w.Name()); named != nil {
		return named
	}
	r := reader.Fields().ByNumber(w.Number())
	if r == nil || writer.Fields().ByName(r.Name()) != nil || encodingOf(r.Kind()) != encodingOf(w.Kind()) {
		return nil
	}
	return r
}

// encodingOf returns the same kind for those between which Protobuf lets a field change.
func encodingOf(k protoreflect.Kind) protoreflect.Kind {
	switch k {
	case protoreflect.Int32Kind, protoreflect.Uint32Kind, protoreflect.Uint64Kind, protoreflect.BoolKind, protoreflect.EnumKind:
		return protoreflect.Int64Kind
	case protoreflect.Sint32Kind:
		return protoreflect.Sint64Kind
	case protoreflect.Sfixed32Kind:
		return protoreflect.Fixed32Kind
	case protoreflect.Sfixed64Kind:
		return protoreflect.Fixed64Kind
	case protoreflect.StringKind:
		return protoreflect.BytesKind
	default:
		return k
	}
}
