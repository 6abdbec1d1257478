package gateway

import (
	"encoding/json"
	"slices"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/results"
	"github.com/weirstream/weir/sql/types"
)

// page is the answer to a request for results.
type page struct {
	ResultType    string   `json:"resultType"`
	IsQueryResult bool     `json:"isQueryResult"`
	JobID         *string  `json:"jobID,omitempty"`
	ResultKind    string   `json:"resultKind,omitempty"`
	Results       *payload `json:"results,omitempty"`
	NextResultURI *string  `json:"nextResultUri,omitempty"`
	// Warnings is an extension of Flink's protocol, whose clients skip it. Only the first page has it.
	Warnings []string `json:"warnings,omitempty"`
}

type payload struct {
	Columns   []columnInfo `json:"columns"`
	RowFormat string       `json:"rowFormat"`
	Data      []row        `json:"data"`
}

type columnInfo struct {
	Name        string         `json:"name"`
	LogicalType map[string]any `json:"logicalType"`
	Comment     *string        `json:"comment"`
}

type row struct {
	Kind   string `json:"kind"`
	Fields []any  `json:"fields"`
}

var kinds = map[operators.Op]string{operators.Insert: "INSERT", operators.UpdateBefore: "UPDATE_BEFORE", operators.UpdateAfter: "UPDATE_AFTER", operators.Delete: "DELETE"}

func resultsOf(fields []types.Field, batches []column.Batch, plain bool, display results.Options) (*payload, error) {
	p := &payload{Columns: []columnInfo{}, RowFormat: "JSON", Data: []row{}}
	if plain {
		p.RowFormat = "PLAIN_TEXT"
	}
	ts, sent := make([]types.Type, len(fields)), make([]types.Type, len(fields))
	for i, f := range fields {
		ts[i], sent[i] = f.Type, withTextKeys(f.Type)
		p.Columns = append(p.Columns, columnInfo{Name: f.Name, LogicalType: logical(f.Type)})
	}
	write := formats.JSONValue(formats.JSONOptions{ISO8601: true, MapNullKey: "LITERAL", MapNullLiteral: "null"})
	for _, b := range batches {
		for _, i := range b.Selected() {
			r := row{Kind: kinds[b.Op(int(i))], Fields: make([]any, len(ts))}
			for c, v := range b.Values(ts, int(i)) {
				switch {
				case plain:
					r.Fields[c] = results.Text(ts[c], v, display)
				case v == nil:
				default:
					text, err := write(nil, sent[c], keysAsText(ts[c], v))
					if err != nil {
						return nil, err
					}
					r.Fields[c] = json.RawMessage(text)
				}
			}
			p.Data = append(p.Data, r)
		}
	}
	return p, nil
}

// withTextKeys is t with strings as the keys of all maps and multisets, because a JSON object has no others.
func withTextKeys(t types.Type) types.Type {
	text := &types.Type{Kind: types.Varchar, Length: types.MaxLength}
	switch t.Kind {
	case types.Multiset:
		t.Elem = text
	case types.Map:
		t.Key, t.Elem = text, new(withTextKeys(*t.Elem))
	case types.Array:
		t.Elem = new(withTextKeys(*t.Elem))
	case types.Row:
		t.Fields = slices.Clone(t.Fields)
		for i := range t.Fields {
			t.Fields[i].Type = withTextKeys(t.Fields[i].Type)
		}
	}
	return t
}

// keysAsText converts a value of type t to one of withTextKeys(t). It leaves v as it is.
func keysAsText(t types.Type, v types.Value) types.Value {
	switch v := v.(type) {
	case []types.Value:
		list := make([]types.Value, len(v))
		for i, element := range v {
			if t.Kind == types.Row {
				list[i] = keysAsText(t.Fields[i].Type, element)
			} else {
				list[i] = keysAsText(*t.Elem, element)
			}
		}
		return list
	case []types.Entry:
		key, entries := t.Elem, slices.Clone(v)
		for i, e := range v {
			if t.Kind == types.Map {
				key, entries[i].Value = t.Key, keysAsText(*t.Elem, e.Value)
			}
			if e.Key != nil {
				entries[i].Key = results.Text(*key, e.Key, results.Options{})
			}
		}
		return entries
	}
	return v
}

// roots are Flink's names of types.
var roots = map[types.Kind]string{
	types.Null: "NULL", types.Boolean: "BOOLEAN", types.TinyInt: "TINYINT", types.SmallInt: "SMALLINT", types.Int: "INTEGER", types.BigInt: "BIGINT",
	types.Float: "FLOAT", types.Double: "DOUBLE", types.Decimal: "DECIMAL", types.Char: "CHAR", types.Varchar: "VARCHAR", types.Binary: "BINARY",
	types.Variant:   "VARIANT",
	types.Varbinary: "VARBINARY", types.Date: "DATE", types.Time: "TIME_WITHOUT_TIME_ZONE", types.Timestamp: "TIMESTAMP_WITHOUT_TIME_ZONE",
	types.TimestampLtz: "TIMESTAMP_WITH_LOCAL_TIME_ZONE", types.IntervalMonths: "INTERVAL_YEAR_MONTH", types.IntervalSeconds: "INTERVAL_DAY_TIME",
	types.Array: "ARRAY", types.Map: "MAP", types.Multiset: "MULTISET", types.Row: "ROW",
}

// logical is a type as Flink writes it in JSON.
func logical(t types.Type) map[string]any {
	m := map[string]any{"type": roots[t.Kind], "nullable": !t.NotNull}
	switch t.Kind {
	case types.Char, types.Varchar, types.Binary, types.Varbinary:
		m["length"] = t.Length
	case types.Decimal:
		m["precision"], m["scale"] = t.Precision, t.Scale
	case types.Time, types.Timestamp, types.TimestampLtz:
		m["precision"] = t.Precision
	case types.IntervalMonths:
		m["precision"], m["resolution"] = 4, "YEAR_TO_MONTH"
	case types.IntervalSeconds:
		m["precision"], m["fractionalPrecision"], m["resolution"] = 2, 3, "DAY_TO_SECOND"
	case types.Array, types.Multiset:
		m["elementType"] = logical(*t.Elem)
	case types.Map:
		m["keyType"], m["valueType"] = logical(*t.Key), logical(*t.Elem)
	case types.Row:
		fields := []any{}
		for _, f := range t.Fields {
			fields = append(fields, map[string]any{"name": f.Name, "fieldType": logical(f.Type), "description": nil})
		}
		m["fields"] = fields
	}
	return m
}
