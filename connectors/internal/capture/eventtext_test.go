package capture

import "testing"

func TestEventHasColumnNames(t *testing.T) {
	table := &TableSchema{TableName: TableName{Name: "t"}, Columns: []ColumnSchema{
		{Name: "id", Type: "integer"}, {Name: "op", Type: "text"}, {Name: "x", Type: "numeric(8,2)"}, {Name: "ok", Type: "boolean"},
	}}
	for want, e := range map[string]Event{
		`{"id":7,"op":"1\u000a","x":"NaN","ok":true,"table":"t","op":"insert"}`: {
			Kind: EventInsert, Table: table, Values: []*string{new("7"), new("1\n"), new("NaN"), new("t")},
		},
		`{"id":7,"op":null,"table":"t","op":"delete"}`: {Kind: EventDelete, Table: table, Before: []*string{new("7"), nil}},
		`{"table":"t","op":"truncate"}`:                {Kind: EventTruncate, Table: table},
		`{"op":"consistent"}`:                          {Kind: EventConsistent},
	} {
		if got := e.TraceText(); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
