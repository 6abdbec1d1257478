package formats

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"math"

	"github.com/weirstream/weir/connectors/format/avro"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// AvroSchema returns the schema that Flink derives from these columns.
func AvroSchema(columns []types.Field) (string, error) { return avroSchema(columns, false) }

// LocalAvroSchema is AvroSchema without Flink's legacy mapping of timestamps: a TIMESTAMP is a local timestamp.
func LocalAvroSchema(columns []types.Field) (string, error) { return avroSchema(columns, true) }

func avroSchema(columns []types.Field, local bool) (string, error) {
	s, err := avroRecord("record", columns, local)
	if err != nil {
		return "", err
	}
	s.(map[string]any)["namespace"] = "org.apache.flink.avro.generated"
	b, err := json.Marshal(s)
	return string(b), err
}

func avroRecord(name string, fields []types.Field, local bool) (any, error) {
	all := []any{}
	for _, f := range fields {
		t, err := avroType(name+"_"+f.Name, f.Type, local)
		if err != nil {
			return nil, fmt.Errorf("column %s: %w", f.Name, err)
		}
		field := map[string]any{"name": f.Name, "type": t}
		if !f.Type.NotNull {
			field["default"] = nil
		}
		all = append(all, field)
	}
	return map[string]any{"type": "record", "name": name, "fields": all}, nil
}

// avroType returns the schema of a type: a union with null, unless the type is NOT NULL.
func avroType(name string, t types.Type, local bool) (s any, err error) {
	as := func(base, meaning string, more ...any) any {
		m := map[string]any{"type": base, "logicalType": meaning}
		for i := 0; i < len(more); i += 2 {
			m[more[i].(string)] = more[i+1]
		}
		return m
	}
	switch t.Kind {
	case types.Boolean:
		s = "boolean"
	case types.TinyInt, types.SmallInt, types.Int:
		s = "int"
	case types.BigInt:
		s = "long"
	case types.Float:
		s = "float"
	case types.Double:
		s = "double"
	case types.Char, types.Varchar:
		s = "string"
	case types.Binary, types.Varbinary:
		s = "bytes"
	case types.Decimal:
		s = as("bytes", "decimal", "precision", t.Precision, "scale", t.Scale)
	case types.Date:
		s = as("int", "date")
	case types.Time:
		s = as("int", "time-millis")
	case types.Timestamp, types.TimestampLtz:
		if t.Precision > 6 {
			return nil, fmt.Errorf("the format 'avro' does not support %s; use a precision of at most 6", t)
		}
		logical := "timestamp-millis"
		if t.Precision > 3 {
			logical = "timestamp-micros"
		}
		if local && t.Kind == types.Timestamp {
			logical = "local-" + logical
		}
		s = as("long", logical)
	case types.Row:
		s, err = avroRecord(name, t.Fields, local)
	case types.Array:
		var items any
		items, err = avroType(name, *t.Elem, local)
		s = map[string]any{"type": "array", "items": items}
	case types.Map, types.Multiset:
		key, value := t.Key, t.Elem
		if t.Kind == types.Multiset {
			key, value = t.Elem, &types.Type{Kind: types.Int}
		}
		if !key.IsText() {
			return nil, fmt.Errorf("the keys of an Avro map must be strings, not %s", key)
		}
		var values any
		values, err = avroType(name, *value, local)
		s = map[string]any{"type": "map", "values": values}
	default:
		return nil, fmt.Errorf("the format 'avro' does not support %s", t)
	}
	if err == nil && !t.NotNull {
		s = []any{"null", s}
	}
	return s, err
}

// AvroEncoder writes rows with encode, which must have the option avro.Columns.
func AvroEncoder(columns []types.Field, encode func([]byte, *avro.Row) ([]byte, error)) Encoder {
	direct, boxed, forms := &avro.Row{Cells: make([]avro.Cell, len(columns))}, new(avro.Row), make([]types.Physical, len(columns))
	for i := range columns {
		forms[i] = columns[i].Type.Physical()
	}
	return func(buf []byte, b *column.Batch, row int) ([]byte, error) {
		for i, form := range forms {
			c, cell := &b.Columns[i], &direct.Cells[i]
			switch cell.Null = c.Null(row); {
			case cell.Null:
			case form == types.Ints:
				cell.Int = c.Ints[row]
			case form == types.Floats:
				cell.Int = int64(math.Float64bits(c.Floats[row]))
			default:
				cell.Bytes = bytesOf(c.Texts[row])
			}
		}
		if out, err := encode(buf, direct); !errors.Is(err, avro.ErrNeedsValues) {
			return out, err
		}
		if err := fillAvroRow(boxed, columns, b, row); err != nil {
			return buf, err
		}
		return encode(buf, boxed)
	}
}

// fillAvroRow sets r to row i of b, for the schema that AvroSchema returns. It reuses r's memory.
func fillAvroRow(r *avro.Row, columns []types.Field, b *column.Batch, i int) error {
	r.Values = r.Values[:0]
	for c := range columns {
		f := &columns[c]
		v, err := toAvro(f.Type, b.Columns[c].Value(f.Type, i))
		if err != nil {
			return fmt.Errorf("column %s: %w", f.Name, err)
		}
		r.Values = append(r.Values, v)
	}
	return nil
}

// appendField appends a value of a column as a field of a packed ROW.
func appendField(b []byte, t *types.Type, c *column.Column, row int) []byte {
	switch {
	case c.Null(row):
		return append(b, 0)
	case t.IsText() || t.IsBytes():
		return types.AppendTextElement(b, bytesOf(c.Texts[row]))
	case t.IsWhole() || t.IsTemporal():
		return types.AppendIntElement(b, c.Ints[row])
	case t.Physical() == types.Texts: // it is packed already
		return append(append(b, 1), c.Texts[row]...)
	}
	return types.AppendElement(b, t, c.Value(*t, row))
}

// toAvro converts a value to what package avro writes for the schema of t.
func toAvro(t types.Type, v types.Value) (any, error) {
	switch x := v.(type) {
	case nil:
		return nil, nil
	case int64:
		switch {
		case t.Kind == types.Time:
			return int32(x / 1_000_000), nil
		case t.IsTimestamp() && t.Precision <= 3:
			return t.Millis(x), nil
		case t.IsTimestamp(), t.Kind == types.BigInt:
			return v, nil
		}
		return int32(x), nil
	case float64:
		if t.Kind == types.Float {
			return float32(x), nil
		}
	case string:
		if t.IsBytes() {
			return []byte(x), nil
		}
	case types.Int128:
		return avroBytes(x), nil
	case []types.Value:
		return avroList(t, x)
	case []types.Entry:
		value := t.Elem
		if t.Kind == types.Multiset {
			value = &types.Type{Kind: types.Int}
		}
		m := map[string]any{}
		for _, e := range x {
			k, ok := e.Key.(string)
			if !ok {
				return nil, errors.New("an Avro map cannot have a NULL key")
			}
			var err error
			if m[k], err = toAvro(*value, e.Value); err != nil {
				return nil, err
			}
		}
		return m, nil
	}
	return v, nil
}

func avroList(t types.Type, x []types.Value) (any, error) {
	if t.Kind == types.Row {
		m := map[string]any{}
		for i, f := range t.Fields {
			v, err := toAvro(f.Type, x[i])
			if err != nil {
				return nil, err
			}
			m[f.Name] = v
		}
		return m, nil
	}
	list := make([]any, len(x))
	for i, e := range x {
		var err error
		if list[i], err = toAvro(*t.Elem, e); err != nil {
			return nil, err
		}
	}
	return list, nil
}

// avroBytes returns x in big-endian two's complement, in as few bytes as Java's BigInteger takes.
func avroBytes(x types.Int128) []byte {
	b := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(make([]byte, 0, 16), uint64(x.Hi)), x.Lo)
	for len(b) > 1 && b[0] == byte(int8(b[1])>>7) {
		b = b[1:]
	}
	return b
}
