package table

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/weirstream/weir/connectors/internal/schemaformat"
	"github.com/weirstream/weir/connectors/internal/schemaregistry"
	"github.com/weirstream/weir/internal/orderedjson"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/types"
)

func init() {
	schemaformat.Register(&schemaformat.Language{
		Type: schemaregistry.JSON, Format: "json-registry",
		Description: "JSON with its JSON Schemas in a schema registry. Timestamps follow RFC 3339.",
		Derive:      deriveJSONSchema, Decoder: registryDecoder, Encoder: registryEncoder,
		Shape: func(s *schemaformat.Schema) (schemaformat.Shape, error) {
			j, err := parseJSONSchema(s)
			if err != nil {
				return schemaformat.Shape{}, err
			}
			return j.Shape, nil
		},
	})
}

var registryJSON = formats.JSONOptions{ISO8601: true, RFC3339: true, PlainDecimals: true, MapNullKey: "FAIL"}

// wrapperStart begins the object in which a value that is no record passes through the format json.
const wrapperStart = `{"v":`

// wrap renames the only column to the member of the wrapper.
func wrap(columns formats.Schema) (formats.Schema, error) {
	if _, err := schemaformat.OnlyColumn(columns); err != nil {
		return columns, err
	}
	columns.Fields = []types.Field{{Name: "v", Type: columns.Fields[0].Type}}
	return columns, nil
}

func registryDecoder(writer, reader *schemaformat.Schema, columns formats.Schema) (formats.Decoder, error) {
	j, err := parseJSONSchema(cmp.Or(reader, writer))
	switch {
	case errors.Is(err, schemaformat.ErrTooLarge), err == nil && (j.Type.Kind == types.Row || len(columns.Fields) > 1):
		return formats.JSON(registryJSON).Decoder(columns)
	case err != nil:
		return nil, err
	}
	if columns, err = wrap(columns); err != nil {
		return nil, err
	}
	decode, err := formats.JSON(registryJSON).Decoder(columns)
	return func(data []byte, to *formats.Rows) error {
		if !json.Valid(data) {
			return errors.New("the message is not JSON")
		}
		return decode(slices.Concat([]byte(wrapperStart), data, []byte("}")), to)
	}, err
}

func registryEncoder(s *schemaformat.Schema, columns formats.Schema) (formats.Encoder, error) {
	j, err := parseJSONSchema(s)
	if err != nil {
		return nil, err
	}
	wrapped := j.Type.Kind != types.Row
	if wrapped {
		if columns, err = wrap(columns); err != nil {
			return nil, err
		}
	}
	encode, err := formats.JSON(registryJSON).Encoder(columns)
	var room []byte
	return func(buf []byte, b *column.Batch, i int) (_ []byte, err error) {
		if room, err = encode(room[:0], b, i); err != nil {
			return buf, err
		}
		text := room
		if wrapped {
			text = text[len(wrapperStart) : len(text)-1]
		}
		if !bytes.Contains(text, []byte("null")) {
			return append(buf, text...), nil
		}
		v, _, err := orderedjson.Parse(text)
		if err != nil {
			return buf, err
		}
		return j.root.append(buf, v)
	}, err
}

// append writes v by the schema's rules for null: an optional property that cannot be null is omitted.
func (t *jsonType) append(buf []byte, v any) (_ []byte, err error) {
	elem := t.elem
	if elem == nil {
		elem = &jsonType{nullable: true}
	}
	switch x := v.(type) {
	case nil:
		if !t.nullable {
			return nil, errors.New("the JSON Schema does not allow NULL")
		}
	case []any:
		buf = append(buf, '[')
		for _, item := range x {
			if buf, err = elem.append(buf, item); err != nil {
				return nil, err
			}
			buf = append(buf, ',')
		}
		return append(bytes.TrimSuffix(buf, []byte(",")), ']'), nil
	case orderedjson.Object:
		buf = append(buf, '{')
		for _, name := range x.Names {
			member, declared := t.properties[name]
			if !declared {
				member = *elem
			} else if x.Values[name] == nil && !member.nullable && !slices.Contains(t.required, name) {
				continue
			}
			key, _ := json.Marshal(name) // a string cannot fail
			if buf, err = member.append(append(append(buf, key...), ':'), x.Values[name]); err != nil {
				return nil, fmt.Errorf("field %q: %w", name, err)
			}
			buf = append(buf, ',')
		}
		return append(bytes.TrimSuffix(buf, []byte(",")), '}'), nil
	}
	text, err := json.Marshal(v)
	return append(buf, text...), err
}
