package formats

import (
	"cmp"
	"fmt"

	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/connectors/format/avro"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// Avro is the format in which each message is one datum of the schema that follows from the columns. As in Flink, a message may have
// more fields at its end.
func Avro() *Format {
	of := func(s Schema) (format.Format[avro.Row], error) {
		schema, err := AvroSchema(s.Fields) // a datum has all fields, whichever are wanted
		return avro.Messages[avro.Row](avro.Schema(schema), avro.Columns(s.columns()), avro.AllowAppendedFields()), err
	}
	return avroOf("avro", of, of)
}

// Registered is the format of Confluent's Avro serializers. Each message is read with its own schema, whose fields are matched to the
// columns by name. given is an optional schema: rows are written with it, and its defaults and aliases apply to what is read.
func Registered(r avro.Registry, subject, given string) *Format {
	return avroOf("avro-confluent", func(s Schema) (format.Format[avro.Row], error) {
		f := avro.Registered[avro.Row](r, subject, avro.Schema(given), avro.Columns(s.columns()))
		return f, f.Check()
	}, func(s Schema) (format.Format[avro.Row], error) {
		return registeredWriter(r, subject, s.columns(), given)
	})
}

// registeredWriter writes the columns with the given schema, or else with their own.
func registeredWriter(r avro.Registry, subject string, columns []types.Field, given string) (format.Format[avro.Row], error) {
	derived, err := AvroSchema(columns)
	if err != nil {
		return nil, err
	}
	given = cmp.Or(given, derived)
	if err := avro.SameUnits(derived, given); err != nil {
		return nil, fmt.Errorf("the columns do not fit the option 'schema': %w\ncolumns: %.1000s\noption: %.1000s", err, derived, given)
	}
	return avro.Registered[avro.Row](r, subject, avro.Schema(given), avro.Columns(columns)), nil
}

// avroOf makes a format of the formats that read and write the rows of a table.
func avroOf(name string, reads, writes func(Schema) (format.Format[avro.Row], error)) *Format {
	return &Format{
		Name: name,
		Decoder: func(s Schema) (Decoder, error) {
			f, err := reads(s)
			if err != nil {
				return nil, err
			}
			decode, err := f.Decoder()
			columns, row := s.columns(), new(avro.Row)
			return func(data []byte, to *Rows) error {
				if ok, err := decode(data, row); err != nil || !ok {
					return err
				}
				return AddAvroRow(to, columns, row)
			}, err
		},
		Encoder: func(s Schema) (Encoder, error) {
			f, err := writes(s)
			if err != nil {
				return nil, err
			}
			encode, err := f.Encoder()
			return AvroEncoder(s.columns(), encode), err
		},
	}
}

// RegisteredChanges is the format of Debezium's change events, written by Confluent's Avro serializers.
func RegisteredChanges(r avro.Registry, subject, given string) *Format {
	encoder := func(s Schema) (Encoder, error) {
		envelope := avroEnvelope(s.Fields)
		f, err := registeredWriter(r, subject, envelope, given)
		if err != nil {
			return nil, err
		}
		encode, err := f.Encoder()
		return changeEncoder(envelope, AvroEncoder(envelope, encode)), err
	}
	return &Format{Name: "debezium-avro-confluent", Changes: true, Encoder: encoder, Decoder: func(s Schema) (Decoder, error) {
		columns, event := s.columns(), new(avro.Row)
		decode, err := avro.Registered[avro.Row](r, "", avro.Schema(given), avro.Columns(avroEnvelope(columns))).Decoder()
		return func(data []byte, to *Rows) error {
			if len(data) == 0 {
				return nil // a tombstone
			}
			if ok, err := decode(data, event); err != nil || !ok {
				return err
			}
			return addChange(to, columns, event)
		}, err
	}}
}

// avroEnvelope returns the fields of a change event, in the order of beforePart, afterPart and opPart.
func avroEnvelope(columns []types.Field) []types.Field {
	row := types.Type{Kind: types.Row, Fields: columns}
	return []types.Field{{Name: "before", Type: row}, {Name: "after", Type: row}, {Name: "op", Type: types.Of(types.Varchar)}}
}

// changeEncoder puts each row into an envelope, which encode writes.
func changeEncoder(envelope []types.Field, encode Encoder) Encoder {
	event, fields := NewRows([]types.Type{envelope[0].Type, envelope[1].Type, envelope[2].Type}), envelope[0].Type.Fields
	var packed []byte
	return func(buf []byte, b *column.Batch, i int) ([]byte, error) {
		packed = packed[:0]
		for c := range fields {
			packed = appendField(packed, &fields[c].Type, &b.Columns[c], i)
		}
		part, kind := afterPart, "c"
		if op := b.Op(i); op == operators.Delete || op == operators.UpdateBefore {
			part, kind = beforePart, "d"
		}
		event.Undo(0)
		event.Begin(insert)
		event.SetText(part, str(packed))
		event.SetText(opPart, kind)
		return encode(buf, &event.Batch, 0)
	}
}

// addChange appends the rows of an event.
func addChange(to *Rows, columns []types.Field, event *avro.Row) error {
	var op string
	if c := &event.Cells[opPart]; c.Boxed {
		op, _ = event.Values[opPart].(string)
	} else if !c.Null {
		op = str(c.Bytes)
	}
	add := func(op operators.Op, part int) error {
		c := &event.Cells[part]
		if row, _ := event.Values[part].(map[string]any); c.Boxed && row != nil {
			return addRecord(to, op, columns, row)
		}
		if c.Boxed || c.Null {
			return errNoBefore
		}
		addPacked(to, op, columns, c.Bytes)
		return nil
	}
	switch op {
	case "c", "r":
		return add(operators.Insert, afterPart)
	case "d":
		return add(operators.Delete, beforePart)
	case "u":
		if err := add(operators.UpdateBefore, beforePart); err != nil {
			return err
		}
		err := add(operators.UpdateAfter, afterPart)
		if err != nil {
			to.Undo(to.Len() - 1)
		}
		return err
	}
	return fmt.Errorf("the event has the op %q; only Debezium's c, r, u and d are supported", op)
}

// Names returns the name of each field.
func Names(fields []types.Field) []string {
	names := make([]string, len(fields))
	for i, f := range fields {
		names[i] = f.Name
	}
	return names
}
