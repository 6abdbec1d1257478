package table

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors/files"
	"github.com/weirstream/weir/connectors/format/protobuf"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/types"
)

func init() {
	connector.RegisterFormat(connector.FormatSpec{
		Name: "protobuf", Description: "Protocol Buffers messages whose fields have the names of the columns.", New: newProtobuf,
		Options: []connector.Option{
			{Key: "descriptor-set", Description: "The file that `protoc --include_imports --descriptor_set_out=FILE` writes. Required."},
			{Key: "message-name", Description: "Name of the message. Required."},
			{Key: "message-class-name", Description: "Flink's name for `message-name`."},
			{Key: "ignore-parse-errors", Type: connector.Bool, Default: "false", Description: "Skip a message that cannot be parsed."},
			{Key: "read-default-values", Type: connector.Bool, Default: "false", Description: "An absent field is its zero value instead of NULL."},
			{Key: "write-null-string-literal", Description: "Only the empty string is supported."},
		},
	})
}

// newProtobuf finds the message in a descriptor set, where Flink takes a class for the JVM.
func newProtobuf(_ *connector.Table, o *connector.Options) (*formats.Format, error) {
	name, set := o.Require(o.Either("message-name", "message-class-name")), o.String("descriptor-set")
	if set == "" {
		o.Failf("the option '%s' is missing: the file that protoc --include_imports --descriptor_set_out=FILE writes", o.Key("descriptor-set"))
	}
	if o.String("write-null-string-literal") != "" {
		o.Failf("'%s' is not supported: replace NULL strings in the query", o.Key("write-null-string-literal"))
	}
	ignore, defaults := o.Bool("ignore-parse-errors"), o.Bool("read-default-values")
	message, err := protobuf.LoadType(files.Canonical(set), name)
	if err != nil {
		return nil, err
	}
	return protobufOf(message, ignore, defaults), nil
}

// protobufOf is the format of a message whose fields have the names of the columns.
func protobufOf(message *protobuf.Type, ignore, defaults bool) *formats.Format {
	check := func(fields []types.Field) error {
		for _, f := range fields {
			if !slices.Contains(message.Fields(), f.Name) {
				return fmt.Errorf("the message %s has no field %s; it has %s", message.Name(), f.Name, strings.Join(message.Fields(), ", "))
			}
			if f.Type.Kind == types.Map && !f.Type.Key.IsText() {
				return fmt.Errorf("column %s: the keys of a Protobuf map are read as strings, whatever their type; declare MAP<STRING, …>", f.Name)
			}
		}
		return nil
	}
	f := &formats.Format{Name: "protobuf"}
	f.Decoder = func(s formats.Schema) (formats.Decoder, error) {
		if err := check(s.Fields); err != nil {
			return nil, err
		}
		columns := s.Fields
		if s.Wanted != nil {
			columns = make([]types.Field, len(s.Wanted))
			for i, w := range s.Wanted {
				columns[i] = s.Fields[w]
			}
		}
		decode, err := protobuf.Maps(message).Decoder()
		return func(data []byte, to *formats.Rows) error {
			var m map[string]any
			_, err := decode(data, &m)
			if err == nil {
				err = addMessage(to, columns, m, defaults)
			}
			if err != nil && ignore {
				return nil
			}
			return err
		}, err
	}
	f.Encoder = func(s formats.Schema) (formats.Encoder, error) {
		if err := check(s.Fields); err != nil {
			return nil, err
		}
		encode, err := protobuf.Maps(message).Encoder()
		return func(buf []byte, b *column.Batch, i int) ([]byte, error) {
			m := messageOf(s.Fields, b, i)
			return encode(buf, &m)
		}, err
	}
	return f
}

func addMessage(to *formats.Rows, columns []types.Field, m map[string]any, defaults bool) error {
	for _, c := range columns {
		v, there := m[c.Name]
		if !there && defaults {
			v = zeroOf(c.Type)
		}
		m[c.Name] = fitting(c.Type, v)
	}
	return formats.SetRecord(to, columns, m)
}

// zeroOf is what a field that is not there stands for; nil for messages.
func zeroOf(t types.Type) any {
	switch {
	case t.IsText(), t.IsBytes():
		return ""
	case t.Kind == types.Boolean:
		return false
	case t.IsFloating():
		return 0.
	case t.IsWhole():
		return int64(0)
	}
	return nil
}

// fitting makes a value of a message one that package formats takes for a column of the type t: enums are their name or their number, and a
// time may be a row of its seconds and nanoseconds.
func fitting(t types.Type, v any) any {
	switch x := v.(type) {
	case protobuf.Enum:
		if t.IsNumber() || x.Name == "" {
			return int64(x.Number)
		}
		return x.Name
	case uint64:
		if t.Kind == types.Decimal {
			return json.Number(strconv.FormatUint(x, 10))
		}
		return int64(x) // as Java's long, which is what Flink has
	case time.Time:
		if t.Kind == types.Row {
			return fitting(t, map[string]any{"seconds": x.Unix(), "nanos": int64(x.Nanosecond())})
		}
	case []any:
		if t.Elem != nil {
			for i := range x {
				x[i] = fitting(*t.Elem, x[i])
			}
		}
	case map[string]any:
		for _, f := range t.Fields {
			x[f.Name] = fitting(f.Type, x[f.Name])
		}
		if t.Elem != nil {
			for k := range x {
				x[k] = fitting(*t.Elem, x[k])
			}
		}
	}
	return v
}

func messageOf(fields []types.Field, b *column.Batch, i int) map[string]any {
	m := make(map[string]any, len(fields))
	for c, f := range fields {
		m[f.Name] = fieldOf(f.Type, b.Columns[c].Value(f.Type, i))
	}
	return m
}

// fieldOf is a value as package protobuf takes it.
func fieldOf(t types.Type, v types.Value) any {
	switch x := v.(type) {
	case int64:
		if t.IsTimestamp() {
			return t.Std(x)
		}
	case types.Int128:
		return x.Text(t.Scale)
	case []types.Value:
		if t.Kind == types.Row {
			m := map[string]any{}
			for i, f := range t.Fields {
				m[f.Name] = fieldOf(f.Type, x[i])
			}
			return m
		}
		list := make([]any, len(x))
		for i, e := range x {
			list[i] = fieldOf(*t.Elem, e)
		}
		return list
	case []types.Entry:
		m := map[string]any{}
		for _, e := range x {
			m[types.Text(*t.Key, e.Key, nil)] = fieldOf(*t.Elem, e.Value)
		}
		return m
	}
	return v
}
