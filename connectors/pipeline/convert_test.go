package pipeline

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/types"
)

var onlySource = valid[:strings.Index(valid, "sink:")]

func kafkaFile(broker, line string) string {
	return fmt.Sprintf("%ssink:\n  type: kafka\n  properties.bootstrap.servers: %s\n  %s\n", onlySource, broker, line)
}

// convert passes events of the table public.t (id, price, name) through a converter. An event is "+ ROW", "- ROW", "ROW > ROW",
// "> ROW" or "truncate", and a row is such as "1,2.5,null".
func convert(t *testing.T, d *definition, keyed bool, events ...string) (all []replica.Batch, err error) {
	table := &database.TableSchema{TableName: database.TableName{Schema: "public", Name: "t"}, Columns: []database.ColumnSchema{
		{ID: 1, Name: "id", Type: "integer", NotNull: true}, {ID: 2, Name: "price", Type: "numeric(4,1)"}, {ID: 3, Name: "name", Type: "text"},
	}}
	if keyed {
		table.Key = []int{0}
	}
	row := func(text string) (values []*string) {
		for _, v := range strings.FieldsFunc(text, func(c rune) bool { return c == ',' || c == ' ' }) {
			values = append(values, map[bool]*string{true: &v}[v != "null"])
		}
		return values
	}
	d.options.Bounded = true // so that an error fails the job, instead of stopping the table
	h := operatortest.Open(t, operatortest.Setup{New: func() operators.Operator { return &converter{definition: d} }})
	if err := h.Fails(func() {
		operatortest.Push(h, 0, database.Event{Kind: database.EventSchema, Table: table}, flow.MinTime)
		for _, text := range events {
			e := database.Event{Kind: database.EventTruncate, Table: table, Time: 7}
			if before, after, ok := strings.Cut(text, ">"); ok {
				e.Kind, e.Before, e.Values = database.EventUpdate, row(before), row(after)
			} else if text[0] == '+' {
				e.Kind, e.Values = database.EventInsert, row(text[1:])
			} else if text[0] == '-' {
				e.Kind, e.Before = database.EventDelete, row(text[1:])
			}
			operatortest.Push(h, 0, e, flow.MinTime)
		}
		h.Snapshot()
	}); err != nil {
		return nil, err
	}
	for _, sent := range operatortest.Take[replica.Batch](h, 0) {
		var b replica.Batch
		encoded, err := replica.Codec{}.Append(nil, &sent)
		if _, err2 := (replica.Codec{}).Read(encoded, &b); err != nil || err2 != nil {
			t.Fatal(err, err2)
		}
		all = append(all, b)
	}
	return all, nil
}

func printed(t *testing.T, file string, keyed bool, events ...string) string {
	batches, err := convert(t, define(t, file), keyed, events...)
	if err != nil {
		return err.Error()
	}
	var out strings.Builder
	w, _ := valuesSink{out: &out}.Writer(connectors.WriterContext{}, nil)
	for _, b := range batches {
		w.Write(&b, flow.MinTime)
	}
	w.Close()
	return out.String()
}

func TestValues(t *testing.T) {
	file := onlySource + "sink: {type: values}"
	const want = "CreateTableEvent{tableId=public.t, schema=columns={`id` INT NOT NULL,`price` DECIMAL(4, 1),`name` STRING}, " +
		`primaryKeys=id, options=()}
DataChangeEvent{tableId=public.t, before=[], after=[1, 2.5, a], op=INSERT, meta=()}
DataChangeEvent{tableId=public.t, before=[1, 2.5, a], after=[2, 3.0, b], op=UPDATE, meta=()}
TruncateTableEvent{tableId=public.t}
DataChangeEvent{tableId=public.t, before=[2, null, null], after=[], op=DELETE, meta=()}
`
	if got := printed(t, file, true, "+1,2.5,a", "1,2.5,a > 2,3.0,b", "truncate", "-2,null,null"); got != want {
		t.Errorf("got\n%s", got)
	}
	if got := printed(t, file, true, "+1,NaN,a"); !strings.Contains(got, "column price of public.t") {
		t.Errorf("NaN: %s", got)
	}
}

func TestTransforms(t *testing.T) {
	short := strings.NewReplacer("DataChangeEvent{tableId=public.t, ", "", ", meta=()}\n", ";", "before=", "", " after=", "", " op=", "")
	for _, c := range []struct {
		rule         string
		keyed        bool
		events, want string
	}{
		{`projection: '\*, UPPER(name) AS name, price * 2 AS twice'`, true, "+1,2.5,a;-1,null,null",
			"[],[1, 2.5, A, 5.0],INSERT;[1, null, null, null],[],DELETE;"},
		{`projection: "id AS k, __namespace_name__ || '.' || __table_name__ AS origin, __data_event_type__ AS op, op_ts"`, true,
			"+1,1,a;>1,2,a", "primaryKeys=k, options=()}\n[],[1, app.t, +I, 7],INSERT;[],[1, app.t, +U, 7],UPDATE;"},
		{`projection: 'id, 10 / price AS ratio', filter: price <> 0 AND ratio > 2`, true, "+1,0,a;+2,2,b;>2,9,b;-3,null,null",
			"}\n[],[2, 5.000000],INSERT;[2, null],[],DELETE;[3, null],[],DELETE;"},
		{`projection: 'id, id AS copy, name', filter: name = 'a'`, true, ">1,1,hidden;1,1,hidden>1,2,hidden;-1,2,hidden",
			"}\n[1, 1, null],[],DELETE;"},
		{`filter: price > 1`, false, "+1,1,a;1,1,a>1,2,a;1,2,a>1,3,a;1,3,a>1,0,a;-1,0,a",
			"}\n[],[1, 2.0, a],INSERT;[1, 2.0, a],[1, 3.0, a],UPDATE;[1, 3.0, a],[],DELETE;"},
		{`projection: 'name, price', primary-keys: name`, true, "1,1,a>1,1,b", "primaryKeys=name, options=()}\n[a, 1.0],[b, 1.0],UPDATE;"},
		{`projection: 'id, name'`, true, "+1,NaN,a", "[],[1, a],INSERT;"},
		{`primary-keys: name`, true, ">1,1,b", "the table needs REPLICA IDENTITY FULL"},
		{`primary-keys: name`, true, "-1,null,null", "the table needs REPLICA IDENTITY FULL"},
		{`projection: id, primary-keys: k`, true, "+1,1,a", "the projection has no column k"},
		{`projection: name`, true, "+1,1,a", "lacks the column id of its key"},
		{`projection: 'id, absent'`, true, "+1,1,a", "absent"},
		{`projection: 'id, id + 1'`, true, "+1,1,a", "needs a name"},
		{`projection: 'id, 1 / (id - 1) AS r'`, true, "+1,1,a", "the transform of public.t"},
		{`projection: '*, NOW() AS seen'`, false, "+1,1,a;-1,1,a", "cannot be computed again"},
	} {
		file := strings.Replace(onlySource, "source:\n", "source:\n  metadata.list: op_ts\n", 1) + "sink: {type: values}\ntransform:\n" +
			"  - {source-table: public.other, filter: 'FALSE'}\n  - {source-table: public.\\.*, " + c.rule + "}\n" +
			"  - {source-table: public.t, filter: 'FALSE'}\n"
		got := short.Replace(printed(t, file, c.keyed, strings.Split(c.events, ";")...))
		if !strings.Contains(got, c.want) || strings.HasSuffix(c.want, ";") && !strings.HasSuffix(got, c.want) {
			t.Errorf("%s:\ngot  %s\nwant %s", c.rule, got, c.want)
		}
	}
}

func TestRoundedKeyIsRefused(t *testing.T) {
	d := define(t, strings.Replace(onlySource, "source:\n", "source:\n  debezium.decimal.handling.mode: double\n", 1)+"sink: {type: values}")
	for declared, refused := range map[string]bool{"numeric": true, "numeric(16,0)": true, "numeric(15,2)": false, "bigint": false} {
		_, err := d.tableOf(&database.TableSchema{Columns: []database.ColumnSchema{{Name: "id", Type: declared}}, Key: []int{0}}, nil)
		if (err != nil) != refused {
			t.Errorf("%s: %v", declared, err)
		}
	}
}

func TestRouteWithDatabaseIsRefused(t *testing.T) {
	for rule, refused := range map[string]bool{
		"transform: [{source-table: app.public.t, projection: id}]":    false,
		"route: [{source-table: 'a.b,app.public.t', sink-table: a.b}]": true,
		"route: [{source-table: public.a|public.b, sink-table: a.b}]":  false,
	} {
		_, err := Parse("p.yaml", onlySource+"sink: {type: values}\n"+rule)
		if (err != nil) != refused || refused && !strings.Contains(err.Error(), "app.public.t would match no table") {
			t.Errorf("%s: %v", rule, err)
		}
	}
}

func TestKafkaMessages(t *testing.T) {
	broker, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(3, "public.t", "all"))
	if err != nil {
		t.Fatal(err)
	}
	defer broker.Close()
	const source, names = `,"source":{"db":"public","table":"t"}}`, `,"database":"public","table":"t","pkNames":["id"]}`
	const one, two, old = `{"id":1,"price":2.5,"name":"a"}`, `{"id":2,"price":3,"name":null}`, `{"id":1,"price":null,"name":null}`
	for _, c := range []struct{ topic, keys, want string }{
		{"public.t", "sink.custom-header: 'a:b'", `1 a=b {"before":null,"after":` + one + `,"op":"c"` + source + "\n" +
			`1 a=b {"before":` + one + `,"after":` + one + `,"op":"u"` + source + "\n" +
			`1 a=b {"before":` + old + `,"after":null,"op":"d"` + source + "\n" +
			`2 a=b {"before":null,"after":` + two + `,"op":"c"` + source + "\n"},
		{"all", "value.format: canal-json\n  sink.tableId-to-topic.mapping: 'x.y:z;public.\\.*:all'",
			`1 {"old":null,"data":[` + one + `],"type":"INSERT"` + names + "\n" + `1 {"old":[` + one + `],"data":[` + one + `],"type":"UPDATE"` +
				names + "\n" + `1 {"old":null,"data":[` + old + `],"type":"DELETE"` + names + "\n" +
				`2 {"old":null,"data":[` + two + `],"type":"INSERT"` + names + "\n"},
	} {
		d := define(t, kafkaFile(broker.ListenAddrs()[0], c.keys))
		batches, err := convert(t, d, true, "+1,2.5,a", "1,2.5,a>1,2.5,a", "truncate", "1,null,null>2,3,null")
		w, err2 := d.sink.(*kafkaSink).Writer(connectors.WriterContext{Log: slog.New(slog.DiscardHandler)}, nil)
		if err != nil || err2 != nil {
			t.Fatal(err, err2)
		}
		for _, b := range batches {
			if err := w.Write(&b, flow.MinTime); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := w.Prepare(1, true); err != nil {
			t.Fatal(err)
		}
		w.Close()
		if got := consume(t, broker, c.topic, 4); got != c.want {
			t.Errorf("got\n%swant\n%s", got, c.want)
		}
	}
}

// consume returns a line for each of the first n messages of partition 0: the id in its key, its headers and its value.
func consume(t *testing.T, broker *kfake.Cluster, topic string, n int) (lines string) {
	client, err := kgo.NewClient(kgo.SeedBrokers(broker.ListenAddrs()...), kgo.ConsumeTopics(topic))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.Context(), wait.Patience)
	defer cancel()
	for strings.Count(lines, "\n") < n && ctx.Err() == nil {
		client.PollFetches(ctx).EachRecord(func(r *kgo.Record) {
			if r.Partition == 0 {
				lines += strings.TrimSuffix(strings.TrimPrefix(string(r.Key), `{"TableId":"public.t","id":`), "}") + " "
			}
			others := slices.DeleteFunc(r.Headers, func(h kgo.RecordHeader) bool { return h.Key == "weir.source" && len(h.Value) == 8 })
			if len(others) != len(r.Headers)-1 {
				t.Errorf("the message %s does not name its source", r.Value)
			}
			for _, h := range others {
				lines += fmt.Sprintf("%s=%s ", h.Key, h.Value)
			}
			lines += string(r.Value) + "\n"
		})
	}
	return lines
}

// The tables never have a key at the same time. Whatever their order in the batch, a delete must precede the insert that follows it.
func TestRowsMoveBetweenMergedTables(t *testing.T) {
	d := define(t, onlySource+"sink: {type: values}\nroute:\n  - {source-table: 'public.\\.*', sink-table: public.all}\n")
	h := operatortest.Open(t, operatortest.Setup{New: func() operators.Operator { return &converter{definition: d} }})
	tables := map[byte]*database.TableSchema{}
	for _, name := range []byte("ab") {
		tables[name] = &database.TableSchema{
			TableName: database.TableName{Schema: "public", Name: string(name)}, ID: uint64(name), Key: []int{0},
			Columns: []database.ColumnSchema{{ID: 1, Name: "id", Type: "integer", NotNull: true}},
		}
		operatortest.Push(h, 0, database.Event{Kind: database.EventSchema, Table: tables[name]}, flow.MinTime)
	}
	for change := range strings.FieldsSeq("a+1 b+2 a+3 b+4 a-1 b+1 b-2 a+2 b>4 a+4") { // > gives the row the key 9
		e, key := database.Event{Table: tables[change[0]]}, []*string{new(change[2:])}
		switch change[1] {
		case '+':
			e.Kind, e.Values = database.EventInsert, key
		case '-':
			e.Kind, e.Before = database.EventDelete, key
		default:
			e.Kind, e.Before, e.Values = database.EventUpdate, key, []*string{new("9")}
		}
		operatortest.Push(h, 0, e, flow.MinTime)
	}
	h.Snapshot()
	target := map[int64]bool{}
	for _, b := range operatortest.Take[replica.Batch](h, 0) {
		for i := range b.Rows.N {
			target[b.Rows.Columns[0].Ints[i]] = !b.Rows.Op(i).Retracts()
		}
	}
	if got := fmt.Sprint(target); got != "map[1:true 2:true 3:true 4:true 9:true]" {
		t.Errorf("the target has %s", got)
	}
}

func TestMessagesCatchUpOnIgnoredChanges(t *testing.T) {
	table := &replica.Table{ID: 1, Source: "public.t"}
	var states [][]byte
	shown := func(behavior replica.Behavior, added ...string) (names []string) {
		table = &replica.Table{ID: 1, Source: table.Source, Columns: slices.Clone(table.Columns)}
		for _, name := range added {
			field := types.Field{Name: name, Type: types.Of(types.Int)}
			table.Columns = append(table.Columns, replica.Column{ID: len(table.Columns) + 1, Field: field})
		}
		s, _, err := replica.OpenLog(connectors.WriterContext{Log: slog.New(slog.DiscardHandler)},
			replica.Options{Policy: replica.Policy{Behavior: behavior}}, states)
		if err != nil {
			t.Fatal(err)
		}
		announced, _, err := s.Announce(table)
		if err != nil {
			t.Fatal(err)
		}
		states = s.States()
		for _, c := range announced.Columns {
			names = append(names, c.Name)
		}
		return names
	}
	if got := fmt.Sprint(shown(replica.Ignore, "a"), shown(replica.Ignore, "b"), shown(replica.Evolve)); got != "[a] [a] [a b]" {
		t.Errorf("the columns of the three runs are %s", got)
	}
}
