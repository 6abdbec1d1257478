package table

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	parsed "github.com/twmb/avro"

	"github.com/weirstream/weir/connectors/format/avro"
	"github.com/weirstream/weir/connectors/internal/schemaformat"
	"github.com/weirstream/weir/connectors/internal/schemaregistry"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/types"
)

func init() {
	schemaformat.Register(&schemaformat.Language{
		Type: schemaregistry.Avro, Format: "avro-registry",
		Description: "Avro with its schemas in a schema registry, as the [Kafka catalog](connectors/kafka-catalog.md) maps them.",
		Shape:       shapeOf, Derive: formats.LocalAvroSchema, Decoder: registryDecoder, Encoder: registryEncoder,
	})
}

func shapeOf(s *schemaformat.Schema) (shape schemaformat.Shape, err error) {
	shape.Type, shape.Approximate, err = avro.SQLType(s.Texts()...)
	return shape, err
}

// recordOf returns s as a record without references. Another type is wrapped in a record, which has the same bytes.
func recordOf(s *schemaformat.Schema, columns formats.Schema) (string, error) {
	text := s.Text
	if len(s.Imports) > 0 {
		var cache parsed.SchemaCache
		for _, part := range s.Texts() {
			schema, err := cache.Parse(part)
			if err != nil {
				return "", fmt.Errorf("invalid Avro schema: %w", err)
			}
			text = schema.String()
		}
	}
	// The decoder or encoder reports an invalid schema, and needs no SQL type for one that is too large.
	if t, _, err := avro.SQLType(text); err != nil || t.Kind == types.Row {
		return text, nil
	}
	name, err := schemaformat.OnlyColumn(columns)
	if err != nil {
		return "", err
	}
	field := map[string]any{"name": name, "type": json.RawMessage(text)}
	wrapped, err := json.Marshal(map[string]any{"type": "record", "name": "WeirWrapper", "fields": []any{field}})
	return string(wrapped), err
}

func registryDecoder(writer, reader *schemaformat.Schema, columns formats.Schema) (formats.Decoder, error) {
	var own string
	written, err := recordOf(writer, columns)
	if err == nil && reader != nil && reader.ID != writer.ID {
		own, err = recordOf(reader, columns)
	}
	if err != nil {
		return nil, err
	}
	wanted, row := schemaformat.Wanted(columns), new(avro.Row)
	decode, err := avro.RowDecoder(written, avro.Schema(own), avro.Columns(wanted))
	bare := schemaregistry.IsBareBytes(writer.Text)
	return func(data []byte, to *formats.Rows) error {
		if bare {
			data = schemaregistry.WithLength(data)
		}
		if _, err := decode(data, row); err != nil {
			return err
		}
		for i, v := range row.Values {
			if row.Cells[i].Boxed {
				row.Values[i] = schemaformat.NestedAsText(&wanted[i].Type, v, plainValue)
			}
		}
		return formats.AddAvroRow(to, wanted, row)
	}, err
}

func plainValue(v any) any {
	switch x := v.(type) {
	case avro.Temporal:
		return x.Stored
	case avro.Decimal:
		return json.Number(x.Rat().FloatString(max(x.Scale, 0)))
	case [16]byte:
		return x[:]
	}
	return v
}

func registryEncoder(s *schemaformat.Schema, columns formats.Schema) (formats.Encoder, error) {
	text, err := recordOf(s, columns)
	if err != nil {
		return nil, err
	}
	if t, _, _ := avro.SQLType(text); hasFineTime(t) { // the encoder reports an invalid schema below
		return nil, errors.New("it has a time of day in microseconds or nanoseconds, which can only be read")
	}
	derived, err := formats.LocalAvroSchema(columns.Fields)
	if err = cmp.Or(err, avro.SameUnits(derived, text)); err != nil {
		return nil, fmt.Errorf("the columns do not fit it: %w", err)
	}
	encode, err := avro.Messages[avro.Row](avro.Schema(text), avro.Columns(columns.Fields)).Encoder()
	if !schemaregistry.IsBareBytes(s.Text) {
		return formats.AvroEncoder(columns.Fields, encode), err
	}
	return formats.AvroEncoder(columns.Fields, func(buf []byte, row *avro.Row) ([]byte, error) {
		out, err := encode(buf, row)
		if err != nil {
			return buf, err
		}
		return schemaregistry.WithoutLength(out, len(buf)), nil
	}), err
}

// hasFineTime reports whether t has a TIME that is not stored in milliseconds, as rows are written.
func hasFineTime(t types.Type) bool {
	return t.Kind == types.Time && t.Precision > 3 || t.Elem != nil && hasFineTime(*t.Elem) ||
		slices.ContainsFunc(t.Fields, func(f types.Field) bool { return hasFineTime(f.Type) })
}
