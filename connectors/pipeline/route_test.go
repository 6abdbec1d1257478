package pipeline

import (
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/internal/javaregexp"
)

func TestUnmatchedRules(t *testing.T) {
	d := define(t, onlySource+`sink: {type: values}
route: [{source-table: public.a, sink-table: x.a}, {source-table: public.a, sink-table: y.a}, {source-table: pubic.a, sink-table: x.b}]
transform: [{source-table: public.\.*, filter: id > 1}, {source-table: public.b, filter: id > 2}]`)
	want := []string{
		"the route for pubic.a matches no table; the tables have ids such as public.a",
		"the transform for public.b has no effect: earlier rules take all its tables",
	}
	if got := d.unmatchedRules([]string{"public.a", "public.b"}); !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

func TestSharedKeys(t *testing.T) {
	for origin, warns := range map[string]bool{"__table_name__": false, "__schema_name__": true, "id": true} {
		d := define(t, onlySource+`sink: {type: values}
route: [{source-table: public.\.*, sink-table: x.all}]
transform: [{source-table: public.\.*, projection: 'id, `+origin+` AS origin', primary-keys: 'origin, id'}]`)
		source := scriptedSource{}
		a, err := d.tableOf(source.declare("a", "*id integer"), nil)
		b, err2 := d.tableOf(source.declare("b", "*id integer"), nil)
		if err != nil || err2 != nil {
			t.Fatal(err, err2)
		}
		if got := sharedKeys([]*mappedTable{a, b}); (got != nil) != warns {
			t.Errorf("%s: got %q", origin, got)
		}
	}
}

func TestVolatileColumns(t *testing.T) {
	d := define(t, onlySource+"sink: {type: values}\n"+
		"transform: [{source-table: public.t, projection: 'id, NOW() AS a, __table_name__, __data_event_type__', filter: id > 1}]")
	table, err := d.tableOf(new(scriptedSource).declare("t", "*id integer"), nil)
	if err != nil {
		t.Fatal(err)
	}
	if columns, filter := table.transform.volatile(); !slices.Equal(columns, []int{1, 3}) || filter {
		t.Errorf("got %v, %v", columns, filter)
	}
}

func FuzzPatterns(f *testing.F) {
	f.Add(`a.b, db_(\.*).t[,(]{1,2}`, "x.$1", "b")
	f.Add(`(a.b|c.d)\`, "$0.<>", "a.b")
	f.Fuzz(func(t *testing.T, list, sink, table string) {
		items := splitList(list)
		bare := strings.NewReplacer(",", "")
		if got, want := bare.Replace(strings.Join(items, "")), bare.Replace(list); len(got) > len(want) || slices.Contains(items, "") {
			t.Errorf("%q is split into %q", list, items)
		}
		var m mistakes
		d := &definition{}
		r := sectionReader{&m, func(_, value string) (string, error) { return value, nil }}
		r.read(section{settings: map[string]setting{"source-table": {value: list}, "sink-table": {value: sink}}}, d.readRoute)
		if len(m) > 0 {
			return
		}
		if targets, err := d.targets(database.TableName{Schema: "a", Name: table}); err == nil && len(targets) != 1 {
			t.Errorf("%s is routed to %v", table, targets)
		}
		selector, err := javaregexp.CompileWhole(selectorExpression(list))
		if err == nil {
			selector.Match("a." + table)
		}
	})
}

func TestRoutesThatMayMerge(t *testing.T) {
	const symbol = ", sink-table: x.<>, replace-symbol: <>}"
	for routes, want := range map[string]bool{
		`{source-table: public.a, sink-table: x.a}`:                                          false,
		`{source-table: 'public.a, public.b', sink-table: x.a}`:                              true,
		`{source-table: public.\.*, sink-table: x.a}`:                                        true,
		`{source-table: public.\.*, sink-table: x.b}`:                                        false,
		`{source-table: public.\.*` + symbol:                                                 false,
		`{source-table: 'public.a, public.b'` + symbol:                                       false,
		`{source-table: \.*.a` + symbol:                                                      true,
		`{source-table: public.\.*` + symbol + `, {source-table: other.\.*` + symbol:         true,
		`{source-table: public.\.*` + symbol + `, {source-table: public.b, sink-table: x.a}`: true,
		`{source-table: public.(\.*), sink-table: x.$1}`:                                     false,
		`{source-table: public.(a|b)\d*, sink-table: x.$1}`:                                  true,
		`{source-table: (\.*).(\.*), sink-table: x.$2}`:                                      true,
	} {
		if got := define(t, valid+"route: ["+routes+"]").merges("public.a", replica.Name{Database: "x", Table: "a"}); got != want {
			t.Errorf("%s: got %v", routes, got)
		}
	}
}
