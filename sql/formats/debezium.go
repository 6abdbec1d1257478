package formats

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/weirstream/weir/internal/jsonscan"
	"github.com/weirstream/weir/sql/types"
)

// By default Debezium writes a decimal as base64 and a date or a time as an integer. Only the schema in a message says
// their scale or unit. This file rewrites such values to the notation of the json format.

// connectSchema is a schema of Kafka Connect.
type connectSchema struct {
	Field, Type, Name string
	Parameters        map[string]any
	Fields            []connectSchema
	Items             *connectSchema
}

// logicalTypes caches the schema of the row, by the text of the message's schema. It is nil if nothing needs rewriting.
type logicalTypes map[string]*connectSchema

// mostSchemas bounds the cache. A topic has one schema for each version of each of its tables.
const mostSchemas = 256

// withLogicalTypes rewrites the rows of a message as its schema requires.
func (d *changeReader) withLogicalTypes(e envelope) envelope {
	if row := d.rowSchema(e.schema); row != nil {
		t := types.Type{Kind: types.Row, Fields: d.row.columns}
		for _, v := range []*jsonscan.Token{&e.before, &e.after} {
			if v.Kind == jsonscan.Object {
				v.Data = d.rewrite(nil, *v, row, t)
			}
		}
	}
	return e
}

func (d *changeReader) rowSchema(schema jsonscan.Token) *connectSchema {
	if schema.Kind != jsonscan.Object {
		return nil
	}
	row, known := d.logical[string(schema.Data)]
	if known {
		return row
	}
	var message connectSchema
	_ = json.Unmarshal(schema.Data, &message) // without a usable schema, values are read as they are
	for i, f := range message.Fields {
		if (f.Field == d.After || f.Field == d.Before) && f.needsRewrite(types.Type{Kind: types.Row, Fields: d.row.columns}) {
			row = &message.Fields[i]
		}
	}
	if d.logical == nil || len(d.logical) >= mostSchemas {
		d.logical = logicalTypes{}
	}
	d.logical[string(schema.Data)] = row
	return row
}

// field returns the schema and the SQL type of a field of a row; the schema is nil if either lacks the field.
func (c *connectSchema) field(name string, row types.Type) (*connectSchema, types.Type) {
	i := slices.IndexFunc(c.Fields, func(f connectSchema) bool { return f.Field == name })
	k := slices.IndexFunc(row.Fields, func(f types.Field) bool { return f.Name == name })
	if i < 0 || k < 0 {
		return nil, row
	}
	return &c.Fields[i], row.Fields[k].Type
}

func (c *connectSchema) needsRewrite(t types.Type) bool {
	switch {
	case c == nil:
		return false
	case t.Kind == types.Array:
		return c.Items.needsRewrite(*t.Elem)
	case t.Kind == types.Row:
		return slices.ContainsFunc(t.Fields, func(f types.Field) bool {
			schema, t := c.field(f.Name, t)
			return schema.needsRewrite(t)
		})
	}
	return t.Kind == types.Boolean && strings.HasPrefix(c.Type, "int") || c.Name != "" && (t.IsNumber() || t.IsTemporal())
}

// rewrite appends v with its logical types converted. What it cannot convert stays as it is, for the reader to judge.
func (d *changeReader) rewrite(out []byte, v jsonscan.Token, schema *connectSchema, t types.Type) []byte {
	s, start := scan(v.Data), len(out)
	separate := func() {
		if len(out) > start+1 {
			out = append(out, ',')
		}
	}
	switch {
	case schema == nil:
	case v.Kind == jsonscan.Object && t.Kind == types.Row:
		out = append(out, '{')
		if s.Members(func(key []byte, v jsonscan.Token) error {
			separate()
			field, t := schema.field(string(key), t)
			out = d.rewrite(append(appendJSONText(out, string(key)), ':'), v, field, t)
			return nil
		}) == nil {
			return append(out, '}')
		}
	case v.Kind == jsonscan.Array && t.Kind == types.Array:
		out = append(out, '[')
		if s.Elements(func(v jsonscan.Token) error {
			separate()
			out = d.rewrite(out, v, schema.Items, *t.Elem)
			return nil
		}) == nil {
			return append(out, ']')
		}
	default:
		if text, ok := d.logicalValue(v, schema, t); ok {
			return append(out, text...)
		}
	}
	if out = out[:start]; v.Kind == jsonscan.String {
		return append(append(append(out, '"'), v.Data...), '"')
	}
	return append(out, v.Data...)
}

// connectUnits has the unit of each logical type that counts from midnight or from 1970.
var connectUnits = map[string]time.Duration{
	"Time": time.Millisecond, "MicroTime": time.Microsecond, "NanoTime": time.Nanosecond,
	"Timestamp": time.Millisecond, "MicroTimestamp": time.Microsecond, "NanoTimestamp": time.Nanosecond,
}

// logicalValue returns the JSON text of a value for a column of the type t.
func (d *changeReader) logicalValue(v jsonscan.Token, schema *connectSchema, t types.Type) (string, bool) {
	name, ofDebezium := strings.CutPrefix(schema.Name, "io.debezium.time.")
	name = strings.TrimPrefix(name, "org.apache.kafka.connect.data.")
	n, integer := jsonscan.Int(v.Data)
	unit := connectUnits[name]
	switch integer = integer && v.Kind == jsonscan.Number; {
	case t.IsNumber() && name == "Decimal" && v.Kind == jsonscan.String:
		scale, err := strconv.Atoi(fmt.Sprint(schema.Parameters["scale"]))
		unscaled, err2 := base64.StdEncoding.DecodeString(string(d.row.plain(v)))
		return connectDecimal(unscaled, scale), err == nil && err2 == nil
	case t.IsNumber() && name == "io.debezium.data.VariableScaleDecimal" && v.Kind == jsonscan.Object:
		var x struct {
			Scale int
			Value []byte
		}
		err := json.Unmarshal(v.Data, &x)
		return connectDecimal(x.Value, x.Scale), err == nil
	case t.Kind == types.TimestampLtz && name == "ZonedTimestamp" && v.Kind == jsonscan.String:
		at, err := time.Parse(time.RFC3339Nano, string(d.row.plain(v)))
		return d.timestampJSON(at, t), err == nil
	case !integer:
	case t.Kind == types.Boolean:
		return strconv.FormatBool(n != 0), true
	case t.Kind == types.Date && name == "Date" && n == int64(int32(n)):
		return `"` + time.Unix(n*24*60*60, 0).UTC().Format(time.DateOnly) + `"`, true
	case t.Kind == types.Time && strings.HasSuffix(name, "Time") && unit != 0 && n >= 0 && n < int64(24*time.Hour/unit):
		return `"` + types.TimeText(n*int64(unit), 9) + `"`, true
	case strings.HasSuffix(name, "Timestamp") && unit != 0 && (t.Kind == types.Timestamp || t.Kind == types.TimestampLtz && !ofDebezium):
		perSecond := int64(time.Second / unit) // Debezium's own timestamps are local times, and not instants
		return d.timestampJSON(time.Unix(n/perSecond, n%perSecond*int64(unit)), t), true
	}
	return "", false
}

func (d *changeReader) timestampJSON(at time.Time, t types.Type) string {
	layout := "2006-01-02 15:04:05.999999999"
	if d.row.options.ISO8601 {
		layout = strings.Replace(layout, " ", "T", 1)
	}
	if t.Kind == types.TimestampLtz {
		return `"` + at.UTC().Format(layout) + `Z"`
	}
	return `"` + at.UTC().Format(layout) + `"`
}

// connectDecimal returns the JSON number of an unscaled value in big-endian two's complement.
func connectDecimal(unscaled []byte, scale int) string {
	n := new(big.Int).SetBytes(unscaled)
	if len(unscaled) > 0 && unscaled[0] >= 0x80 {
		n.Sub(n, new(big.Int).Lsh(big.NewInt(1), uint(8*len(unscaled))))
	}
	if scale == 0 {
		return n.String()
	}
	return fmt.Sprintf("%de%d", n, -scale)
}
