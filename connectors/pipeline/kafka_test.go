package pipeline

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/connectors/kafka"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/formats"
	st "github.com/weirstream/weir/sql/storetest"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/timeservice"
)

// keptMessages is a writer without a broker.
type keptMessages struct {
	connectors.Writer[kafka.Message]
	all []kafka.Message
}

func (k *keptMessages) Write(m *kafka.Message, _ flow.Time) error {
	k.all = append(k.all, *m)
	return nil
}

// messagesOf runs the steps of a scenario. It returns the messages, the last batch, and the stopped tables.
func messagesOf(t *testing.T, keys string, steps ...string) (_ []kafka.Message, last replica.Batch, stops string) {
	return messagesOfFile(t, kafkaFile("127.0.0.1:1", keys), steps...)
}

func messagesOfFile(t *testing.T, file string, steps ...string) (_ []kafka.Message, last replica.Batch, stops string) {
	d, kept := define(t, file), &keptMessages{}
	ctx := connectors.WriterContext{Log: slog.New(slog.DiscardHandler), Clock: timeservice.NewManual(7000)}
	opened, err := d.sink.(*kafkaSink).Writer(ctx, nil)
	st.Must(t, err)
	w := opened.(*messageWriter)
	st.Must(t, w.Writer.Close())
	w.Writer = kept
	h := operatortest.Open(t, operatortest.Setup{New: func() operators.Operator { return &converter{definition: d} }})
	source := scriptedSource{tables: map[string]*database.TableSchema{}}
	for _, step := range steps {
		operatortest.Push(h, 0, source.event(step), flow.MinTime)
	}
	h.Snapshot()
	for _, last = range operatortest.Take[replica.Batch](h, 0) {
		if err := w.Write(&last, flow.MinTime); err != nil {
			t.Fatal(err)
		}
	}
	return kept.all, last, fmt.Sprintf("%s", w.schemas.Stops.States())
}

func TestMessagesAreReadBack(t *testing.T) {
	const table = "t has *id integer, d numeric(6,2), day date, clock time without time zone, seen timestamp with time zone, " +
		"raw bytea, list integer[], v text"
	const row = `|100.50|2024-02-29|10:11:12|2024-02-29 10:11:12.345678+00|\x00ff|{1,NULL}|`
	for keys, format := range map[string]*formats.Format{
		"":                         formats.Changes(formats.Debezium, formats.JSONOptions{}, false),
		"value.format: canal-json": formats.Changes(formats.Canal, formats.JSONOptions{}, false),
		"debezium-json.include-schema.enabled: true":        formats.Changes(formats.Debezium, formats.JSONOptions{}, true),
		"debezium-json.timestamp-format.standard: ISO-8601": formats.Changes(formats.Debezium, formats.JSONOptions{ISO8601: true}, false),
	} {
		messages, sent, _ := messagesOf(t, keys, table, "t + 1"+row+"null", "t ~ 1"+row+"null -> 1"+row+`"é"`, "t - 1"+row+`"é"`)
		var schema formats.Schema
		for _, c := range sent.Table.Columns {
			schema.Fields = append(schema.Fields, types.Field{Name: c.Name, Type: c.Type})
		}
		decode, _ := format.Decoder(schema)
		ts := sent.Table.Types()
		rows := formats.NewRows(ts)
		for _, m := range messages {
			if err := decode(m.Value, rows); err != nil {
				t.Fatalf("%s: %v", m.Value, err)
			}
		}
		read := rows.Take()
		if read.N != 4 {
			t.Fatalf("%s: %d rows", keys, read.N)
		}
		for i := range read.N {
			if got, want := fmt.Sprint(read.Op(i), read.Values(ts, i)), fmt.Sprint(sent.Rows.Op(i), sent.Rows.Values(ts, i)); got != want {
				t.Errorf("%s: got %s, want %s", keys, got, want)
			}
		}
	}
}

func TestMessageOptions(t *testing.T) {
	steps := []string{"t has *id text, v text", "t has *id text, v text, added integer", "t + a,b|null|1"}
	for keys, want := range map[string]string{
		"key.format: csv": `public.t,"a,b" {"before":null,"after":{"id":"a,b","v":null,"added":1},"op":"c",`,
		"debezium-json.encode.ignore-null-fields: true": `"after":{"id":"a,b","added":1},`,
		"\npipeline: {schema.change.behavior: ignore}":  `{"TableId":"public.t","id":"a,b"} {"before":null,"after":{"id":"a,b","v":null},`,
		"debezium-json.include-schema.enabled: true": `{"schema":{"fields":[{"field":"before","fields":[{"field":"id","optional":false,` +
			`"type":"string"},`,
	} {
		messages, _, _ := messagesOf(t, keys, steps...)
		if got := fmt.Sprintf("%s %s", messages[0].Key, messages[0].Value); !strings.Contains(got, want) {
			t.Errorf("%s: got %s", keys, got)
		}
	}
}

// SQL's formats read messages with metadata as they read the others, and the schema declares every field that such a message has.
func TestMessagesWithMetadata(t *testing.T) {
	const on = "sink.include-metadata.enabled: true\n  "
	for keys, format := range map[string]*formats.Format{
		"":                         formats.Changes(formats.Debezium, formats.JSONOptions{}, false),
		"value.format: canal-json": formats.Changes(formats.Canal, formats.JSONOptions{}, false),
		"debezium-json.include-schema.enabled: true": formats.Changes(formats.Debezium, formats.JSONOptions{}, true),
	} {
		messages, sent, _ := messagesOf(t, on+keys, "t has *id integer", "t reads 1", "t + 2")
		decode, _ := format.Decoder(formats.Schema{Fields: []types.Field{sent.Table.Columns[0].Field}})
		rows := formats.NewRows(sent.Table.Types())
		for i, m := range messages {
			st.Must(t, decode(m.Value, rows))
			if !json.Valid(m.Value) || !strings.Contains(string(m.Value), fmt.Sprintf(`"ts_ms":7,"snapshot":"%t"`, i == 0)) {
				t.Errorf("%s: message %d is %s", keys, i, m.Value)
			}
		}
		if read := rows.Take(); read.N != 2 || read.Op(0) != operators.Insert {
			t.Errorf("%s: %d rows are read back", keys, read.N)
		}
	}
	for connector := range positionMembers {
		var position map[string]any
		e := &database.Event{Origin: &database.Origin{Session: "{}"}}
		st.Must(t, json.Unmarshal([]byte("{"+positionFields(connector, e)[1:]+"}"), &position))
		for _, f := range originSchema(connector)[2].Type.Fields {
			delete(position, f.Name)
		}
		if len(position) > 0 {
			t.Errorf("the schema of %s lacks %v", connector, position)
		}
	}
}

func TestKafkaStopsOneTable(t *testing.T) {
	messages, _, stops := messagesOf(t, "\npipeline: {schema.change.behavior: evolve}", "a has *id integer", "b has *id integer",
		"größe has *id integer", "größe + 1", "a truncate", "a + 1", "b + 2", "b drop")
	if len(messages) != 1 || messages[0].Topic != "public.b" {
		t.Errorf("got %v", messages)
	}
	if !strings.Contains(stops, "public.a was truncated, which no message") || !strings.Contains(stops, "is no name of a topic") {
		t.Errorf("got %s", stops)
	}
}

// Key 1 moves by an insert and a delete, key 2 by an insert and an update of the key, and key 3 is updated while both tables have it.
func TestCompactedTopicKeepsMovedRows(t *testing.T) {
	broker, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "log"))
	st.Must(t, err)
	defer broker.Close()
	cluster := kafka.Cluster{Brokers: broker.ListenAddrs()}
	st.Must(t, cluster.CreateTopic(t.Context(), kafka.Topic{Name: "last", Configs: map[string]string{"cleanup.policy": "compact"}}))
	const routes = `route: [{source-table: 'public.\.*', sink-table: log}, {source-table: 'public.\.*', sink-table: last}]`
	messages, _, _ := messagesOfFile(t, kafkaFile(cluster.Brokers[0], "\n"+routes), "a has *id integer", "b has *id integer",
		"a + 1", "b + 1", "b + 2", "b + 3", "a - 1", "a ~ 2 -> 9", "a ~ 3 -> 3", "a - 9")
	got := map[string]string{}
	for _, m := range messages {
		var v struct{ Before, After struct{ ID int } }
		st.Must(t, json.Unmarshal(m.Value, &v))
		got[m.Topic] += fmt.Sprintf("%d>%d ", v.Before.ID, v.After.ID)
	}
	if got["log"] != "0>1 0>1 0>2 0>3 1>0 2>0 0>9 3>3 9>0 " || got["last"] != "0>1 0>1 0>2 0>3 0>9 3>3 9>0 " {
		t.Errorf("got %q", got)
	}
}
