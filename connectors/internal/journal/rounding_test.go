package journal_test

import (
	"testing"

	"github.com/weirstream/weir/connectors/internal/journal"
	jt "github.com/weirstream/weir/connectors/internal/journal/journaltest"
	"github.com/weirstream/weir/sql/types"
)

func TestCheckRounding(t *testing.T) {
	const day, second = "2024-01-02 00:00:00", "2024-01-02 03:04:05"
	for _, c := range []struct{ declared, source, kept, rounded string }{
		{"numeric(8,1)", "money", "-1.50", "1.55"},
		{"numeric(8,1)[]", "money[]", `["1.5",null]`, `["1.5","1.55"]`},
		{"decimal(8,2) unsigned", "text", "1.2500", "1.251"},
		{"double(8,2)", "float", "0.1", "0.125"},
		{"int(11)", "double", "1e20", "1e-20"},
		{"bigint", "money", "100.00", "100.01"},
		{"real", "double", "NaN", "0.1"},
		{"Nullable(Float32)", "double", "0.5", "0.1"},
		{"timestamp(3) with time zone", "instant", "infinity", second + ".0001"},
		{"time(0) without time zone", "time", "03:04:05", "03:04:05.5"},
		{"datetime", "timestamp", second, second + ".5"},
		{"Nullable(DateTime)", "timestamp", second, second + ".5"},
		{"DateTime('UTC')", "timestamp", second, second + ".5"},
		{"Array(Nullable(DateTime64(3, 'UTC')))", "timestamp[]", `["` + second + `.001"]`, `["` + second + `.0001"]`},
		{"date", "timestamp", day, second},
		{"timestamp without time zone", "timestamp", second + ".000001", ""},
		{"time without time zone", "time", "03:04:05.000001", ""},
		{"numeric", "huge", "0.0000000001", ""},
		{"interval", "text", "03:04:05.5", ""},
		{"float", "float", "0.1", ""},
		{"real", "money", "-0.10", "12345678.90"},
		{"Nullable(Float32)", "int", "0", "16777217"},
		{"double precision", "bigint", "9007199254740992", "9007199254740993"},
		{"Float64", "huge", "100.0000000001", "123456789012.0000000001"},
		{"double(8,1)", "money", "100.00", "1.55"},
	} {
		field := jt.Table(1, "t", "c:"+c.source).Columns[0].Field
		check := func(text string) error {
			v, err := journal.ParseText(field.Type, text)
			if err != nil {
				t.Fatal(err)
			}
			s := journal.Step{Rows: []journal.Row{{Values: []types.Value{nil}}, {Values: []types.Value{v}}}}
			s.Fields = []types.Field{field}
			return s.CheckRounding(map[string]string{"c": c.declared})
		}
		if err := check(c.kept); err != nil {
			t.Error(err)
		}
		if c.rounded != "" && check(c.rounded) == nil {
			t.Errorf("%s takes %s", c.declared, c.rounded)
		}
	}
}
