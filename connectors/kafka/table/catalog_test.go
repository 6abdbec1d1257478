package table_test

import (
	"encoding/binary"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"
	"github.com/twmb/franz-go/pkg/sr/srfake"

	_ "github.com/weirstream/weir/connectors/format/protobuf/table"
	"github.com/weirstream/weir/connectors/internal/schemaformat"
	"github.com/weirstream/weir/connectors/kafka"
	"github.com/weirstream/weir/connectors/kafka/embedded"
	_ "github.com/weirstream/weir/connectors/kafka/table"
	"github.com/weirstream/weir/internal/testing/servertest"
	"github.com/weirstream/weir/sql/infer"
	st "github.com/weirstream/weir/sql/storetest"
)

// world is a broker and a schema registry.
type world struct {
	*testing.T
	broker, registry string
}

// fakeWorld has franz-go's fakes of both. TestRealCatalog has real ones.
func fakeWorld(t *testing.T, options ...srfake.Option) (world, *srfake.Registry) {
	broker, err := embedded.Start(embedded.Config{Partitions: 1})
	st.Must(t, err)
	registry := srfake.New(options...)
	t.Cleanup(broker.Close)
	t.Cleanup(registry.Close)
	return world{t, broker.Address(), registry.URL()}, registry
}

func (w world) unbounded(options string) string {
	return fmt.Sprintf(`SET 'table.local-time-zone' = 'UTC'; CREATE CATALOG k WITH ('type' = 'kafka', 'properties.bootstrap.servers' = '%s',
		'schema-registry.url' = '%s' %s); USE CATALOG k;`, w.broker, w.registry, options)
}

func (w world) catalog(options string) string {
	return w.unbounded(", 'scan.bounded.mode' = 'latest-offset'" + options)
}

func (w world) run(script string) string {
	w.Helper()
	return st.Session(w, w.catalog("")+script).Output
}

func (w world) expect(columns, from string, rows ...string) {
	w.Helper()
	st.Equal(w, st.Select(w, w.catalog(""), columns, from), rows...)
}

// register returns the header of the schema's messages.
func (w world) register(subject string, kind sr.SchemaType, text string, references ...sr.SchemaReference) string {
	w.Helper()
	client, _ := sr.NewClient(sr.URLs(w.registry))
	id, err := client.RegisterSchema(w.Context(), subject, sr.Schema{Schema: text, Type: kind, References: references}, -1, -1)
	st.Must(w, err)
	return string(binary.BigEndian.AppendUint32([]byte{0}, uint32(id)))
}

// send writes messages whose times are a minute apart. An empty key is null.
func (w world) send(topic, key string, values ...string) {
	w.Helper()
	client, _ := kgo.NewClient(kgo.SeedBrokers(w.broker), kgo.AllowAutoTopicCreation(), kgo.ProducerLinger(0))
	defer client.Close()
	for i, value := range values {
		r := &kgo.Record{Topic: topic, Key: append([]byte(nil), key...), Value: []byte(value), Timestamp: time.Unix(int64(60*i+60), 0)}
		st.Must(w, client.ProduceSync(w.Context(), r).FirstErr())
	}
}

func (w world) cluster() *kafka.Cluster { return &kafka.Cluster{Brokers: []string{w.broker}} }

func record(name, fields string) string {
	return `{"type":"record","name":"` + name + `","fields":[` + fields + `]}`
}

const proto3 = `syntax = "proto3"; `

func TestCatalogCreatesTables(t *testing.T) {
	t.Parallel()
	w, _ := fakeWorld(t)
	w.testCreate()
}

func (w world) testCreate() {
	for _, f := range []string{"avro", "json", "proto"} {
		w.run(fmt.Sprintf(`CREATE TABLE %[1]s_t (s STRING, id INT NOT NULL, r ROW<x DOUBLE, l ARRAY<BIGINT>>, m MAP<STRING, BOOLEAN>,
				ts TIMESTAMP_LTZ(3), b BYTES) DISTRIBUTED BY (id) INTO 2 BUCKETS WITH ('value.format' = '%[1]s-registry');
			INSERT INTO %[1]s_t SELECT 'é', 1, ROW(1.5, ARRAY[2, 3]), MAP['a', TRUE], TO_TIMESTAMP_LTZ(1001, 3), x'41';
			INSERT INTO %[1]s_t (id, m) SELECT 2, MAP['b', FALSE];
			CREATE TABLE %[1]s_sum (n BIGINT, k STRING PRIMARY KEY NOT ENFORCED) WITH ('value.format' = '%[1]s-registry');
			INSERT INTO %[1]s_sum SELECT COUNT(*), 'all' FROM %[1]s_t`, f))
		w.expect("s; id; r; m; CAST(ts AS TIMESTAMP(3)); b", f+"_t",
			"NULL|2|NULL|{b=FALSE}|NULL|NULL", "é|1|(1.5, [2, 3])|{a=TRUE}|1970-01-01 00:00:01.001|A")
		w.expect("k; n", f+"_sum", "all|2")
	}
	for _, f := range []string{"avro", "json"} {
		w.run(fmt.Sprintf(`CREATE TABLE %[1]s_as WITH ('value.format' = '%[1]s-registry') AS SELECT 12345678901234567890.10 AS d,
			DATE '2026-02-03' AS dt, TIMESTAMP '2026-02-03 04:05:06.789' AS ts`, f))
		w.expect("d; dt; ts", f+"_as", "12345678901234567890.10|2026-02-03|2026-02-03 04:05:06.789")
	}
	w.run(`CREATE TABLE copied WITH ('kafka.retention.time' = '2 d') LIKE json_t; INSERT INTO copied SELECT * FROM json_t;
		ALTER TABLE copied SET ('kafka.retention.size' = '1 gb'); CREATE TABLE brief (a INT); DROP TABLE brief`)
	w.expect("id", "copied", "1", "2")
	topic, err := w.cluster().Topic(w.Context(), "copied")
	st.Must(w, err)
	st.Equal(w, []any{topic.Partitions, topic.Configs["retention.ms"], topic.Configs["retention.bytes"]}, 2, "172800000", "1073741824")

	st.Refused(w, w.catalog("")+"DROP TABLE IF EXISTS copied", "'drop-topics' = 'true'")
	st.Session(w, w.catalog(", 'drop-topics' = 'true'")+"DROP TABLE copied")
	st.Has(w, w.run("SHOW TABLES"), "avro_t\njson_as")
}

func TestCatalogRowtime(t *testing.T) {
	t.Parallel()
	w, _ := fakeWorld(t)
	header := w.register("a-value", sr.TypeAvro, record("A", `{"name":"n","type":"int"}`))
	w.send("a", "", header+"\x02", header+"\x04")
	w.run("CREATE TABLE b AS SELECT * FROM a")
	st.Has(t, w.run("DESCRIBE a"), "$rowtime,TIMESTAMP_LTZ(3) *ROWTIME*")
	w.expect("x; $rowtime", "a AS t(x)", "1|1970-01-01 00:01:00.000", "2|1970-01-01 00:02:00.000")
	w.expect("x", "(SELECT * FROM a NATURAL JOIN b) AS t(x)", "1", "2")
	w.expect("MINUTE(y)", "(SELECT * FROM (SELECT *, $rowtime FROM a)) AS t(x, y)", "1", "2")
	st.Follow(t, w.unbounded(""), "window_end; SUM(n)",
		"TUMBLE(TABLE a, DESCRIPTOR($rowtime), INTERVAL '10' SECOND) GROUP BY window_start, window_end").Becomes("1970-01-01 00:01:10.000|1")
	st.Equal(t, st.Select(t, w.catalog("")+`CREATE TEMPORARY TABLE c (ts AS TO_TIMESTAMP_LTZ(n, 0), WATERMARK FOR ts AS ts)
		LIKE a (EXCLUDING WATERMARKS)`, "SECOND(ts)", "c"), "1", "2")
}

// Each case is a schema, a message and the row that it must give. Those with a source are bug reports of other systems.
func TestCatalogSchemas(t *testing.T) {
	t.Parallel()
	w, _ := fakeWorld(t)
	w.register("avro-part", sr.TypeAvro, record("x.Part", `{"name":"n","type":"int"}`))
	w.register("proto-part", sr.TypeProtobuf, proto3+`package x; message Part { int32 n = 1; }`)
	w.register("json-part", sr.TypeJSON, `{"properties":{"n":{"$ref":"#/$defs/n"}},"$defs":{"n":{"type":"integer"}}}`)
	parts := map[sr.SchemaType]sr.SchemaReference{
		sr.TypeAvro: {Name: "x.Part", Subject: "avro-part", Version: 1}, sr.TypeJSON: {Name: "Part.json", Subject: "json-part", Version: 1},
		sr.TypeProtobuf: {Name: "x/part.proto", Subject: "proto-part", Version: 1},
	}
	for name, c := range map[string]struct {
		kind                          sr.SchemaType
		schema, message, columns, row string
		readOnly                      bool
	}{
		"recursive_avro": { // datahub-project/datahub 17699
			sr.TypeAvro, record("N", `{"name":"v","type":"int"},{"name":"l","type":["null","N"]}`),
			"\x02\x02\x04\x00", "v; l", `1|{"l":null,"v":2}`, true},
		"recursive_proto": { // provectus/kafka-ui 2824, trinodb/trino 15312
			sr.TypeProtobuf, proto3 + `message N { int32 v = 1; N l = 2; }`, "\x00\x08\x01\x12\x02\x08\x02", "v; l", `1|{"v":2}`, true},
		"recursive_json": {
			sr.TypeJSON, `{"properties":{"v":{"type":"integer"},"l":{"$ref":"#"}}}`, `{"v":1,"l":{"v":2}}`, "v; l", `1|{"v":2}`, true},
		"import_in_oneof": { // open-metadata/OpenMetadata 19814, confluentinc/schema-registry 1627
			sr.TypeProtobuf, proto3 + `import "x/part.proto"; message M { oneof o { x.Part p = 1; string s = 2; } }`,
			"\x00\x0a\x02\x08\x07", "p.n; s", "7|NULL", false},
		"oneofs_of_one_name": { // confluentinc/schema-registry 2076
			sr.TypeProtobuf, proto3 + `message M { oneof o { T t = 1; } message T { oneof o { E e = 1; } } enum E { ON = 0; } }`,
			"\x00\x0a\x02\x08\x00", "t.e", "ON", false},
		"map_as_entries": { // confluentinc/schema-registry 3461
			sr.TypeProtobuf, proto3 + `import "confluent/meta.proto"; package p; message M {
			repeated .p.M.MEntry m = 1 [(confluent.field_meta) = {doc: "x"}]; optional int32 n = 2;
			message MEntry { option map_entry = true; string key = 1; int32 value = 2; } }`,
			"\x00\x0a\x05\x0a\x01a\x10\x07", "m['a']; n", "7|NULL", false},
		"second_message": {
			sr.TypeProtobuf, proto3 + `import "confluent/meta.proto"; message A { uint64 n = 1; }
			message B { A a = 1 [(confluent.field_meta).doc = "x"]; }`,
			"\x02\x02\x0a\x0b\x08" + strings.Repeat("\xff", 9) + "\x01", "a.n", "18446744073709551615", false},
		"avro_reference": {
			sr.TypeAvro, record("M", `{"name":"a","type":"x.Part"},{"name":"b","type":"x.Part"}`), "\x02\x04", "a.n; b.n", "1|2", false},
		"json_reference": {
			sr.TypeJSON, `{"allOf":[{"$ref":"Part.json"},{"properties":{"t":{"anyOf":[{"type":"null"},{"type":"string","format":"date-time"}]}}}]}`,
			`{"n":1,"t":"2026-01-01T02:00:00+02:00"}`, "n + 1; t", "2|2026-01-01 00:00:00.000000", false},
		"avro_union": {sr.TypeAvro, record("M", `{"name":"u","type":["null","int","string"]}`), "\x02\x06", "u", "3", true},
		"avro_events": {
			sr.TypeAvro, `["x.Part",` + record("B", `{"name":"s","type":"string"}`) + `]`, "\x02\x02a", "val", `{"s":"a"}`, true},
		"debezium_time": {
			sr.TypeAvro, record("M", `{"name":"t","type":{"type":"long","connect.name":"io.debezium.time.MicroTime"}}`),
			"\x80\x89\x7a", "SECOND(t)", "1", true},
		"avro_string": {sr.TypeAvro, `"string"`, "\x02a", "val", "a", false},
		"json_list":   {sr.TypeJSON, `{"type":"array","items":{"type":"integer"}}`, "[1,2]", "val", "[1, 2]", false},
		"odd_names": {
			sr.TypeJSON, "{\"properties\":{\"a`'; b\":{\"type\":\"string\"},\"c\":{\"enum\":[\"x\"]}}}", `{"c":"x"}`, "c", "x", false},
	} {
		t.Run(name, func(t *testing.T) {
			w := world{t, w.broker, w.registry}
			var references []sr.SchemaReference
			if strings.Contains(c.schema, "Part") {
				references = append(references, parts[c.kind])
			}
			w.send(name, "", w.register(name+"-value", c.kind, c.schema, references...)+c.message)
			w.expect(c.columns, name, c.row)
			if again := "INSERT INTO " + name + " SELECT * FROM " + name; c.readOnly {
				st.Refused(t, w.catalog("")+again, "can only be read")
			} else {
				w.run(again)
				w.expect(c.columns, name, c.row, c.row)
			}
		})
	}
}

func TestCatalogKeys(t *testing.T) {
	t.Parallel()
	w, _ := fakeWorld(t)
	value := func(topic string) string {
		return w.register(topic+"-value", sr.TypeAvro, record("V", `{"name":"a","type":"int"}`)) + "\x02"
	}
	w.send("plain", "k", "v")
	w.expect("key; val", "plain", "k|v")
	w.send("primitive", w.register("primitive-key", sr.TypeAvro, `"long"`)+"\x0e", value("primitive"))
	w.send("primitive", "", value("primitive"))
	w.expect("key; a", "primitive", "7|1", "NULL|1")
	// confluentinc/ksql 8222: a Protobuf key with two fields. Here one of them also has the name of a field of the value.
	key := w.register("clash-key", sr.TypeProtobuf, proto3+"message K { string a = 1; int32 b = 2; }")
	w.send("clash", key+"\x00\x0a\x01x\x10\x05", value("clash"))
	w.expect("key_a; key_b; a", "clash", "x|5|1")
	st.Must(t, w.cluster().CreateTopic(t.Context(), kafka.Topic{Name: "latest", Configs: map[string]string{"cleanup.policy": "compact"}}))
	w.send("latest", "k", value("latest"), value("latest"))
	w.expect("key; a", "latest", "k|1")
}

func TestCatalogEvolution(t *testing.T) {
	t.Parallel()
	w, _ := fakeWorld(t)
	w.send("a", "", w.register("a-value", sr.TypeAvro, record("V", `{"name":"n","type":"int"}`))+"\x02")
	running := st.Follow(t, w.unbounded(""), "n", "a")
	w.send("a", "", w.register("a-value", sr.TypeAvro,
		record("V", `{"name":"s","type":"string","default":"none"},{"name":"n","type":"long"}`))+"\x02x\x04")
	running.Becomes("1", "2")
	w.expect("n; s", "a", "1|none", "2|x")

	for _, version := range [][2]string{{"int32 old = 1;", "\x08\x01"}, {"int32 n = 2;", "\x10\x02"}, {"int32 n = 1;", "\x08\x03"}} {
		w.send("p", "", w.register("p-value", sr.TypeProtobuf, proto3+"message V { "+version[0]+" }")+"\x00"+version[1])
	}
	w.expect("n", "p", "1", "2", "3")

	// Fields are renamed, while another is widened, an enum grows, and a number is used again.
	w.send("r", "", w.register("r-value", sr.TypeProtobuf, proto3+`message V { string name = 1; int32 n = 2; repeated P ps = 3; E e = 4;
		int32 gone = 5; message P { int32 a = 1; } enum E { A = 0; B = 1; } }`)+"\x00\x0a\x03Ann\x10\x02\x1a\x02\x08\x03\x20\x01\x28\x09")
	w.register("r-value", sr.TypeProtobuf, proto3+`message V { string who = 1; int64 wide = 2; repeated P parts = 3; E e = 4;
		string fresh = 5; message P { int32 b = 1; } enum E { A = 0; } }`)
	w.expect("who; wide; parts[1].b; e; fresh", "r", "Ann|2|3|B|NULL")

	// confluentinc/ksql 4636: a message whose schema has another language.
	w.send("p", "", w.register("other", sr.TypeAvro, `"int"`)+"\x02", "no header", "\x00\x00\x00\x10\x00unknown")
	_, err := st.TrySelect(t, w.catalog(""), "n", "p")
	st.Fails(t, err, "its type is AVRO, and the format 'proto-registry' needs PROTOBUF")
	w.expect("n", "p /*+ OPTIONS('scan.on-error' = 'skip') */", "1", "2", "3")
}

func TestCatalogJSONNulls(t *testing.T) {
	t.Parallel()
	w, _ := fakeWorld(t)
	header := w.register("j-value", sr.TypeJSON,
		`{"properties":{"a":{"type":"integer"},"b":{"type":"string"},"c":{"type":["string","null"]}},"required":["a","c"]}`)
	st.Must(t, w.cluster().CreateTopic(t.Context(), kafka.Topic{Name: "j"}))
	w.run("INSERT INTO j (a) VALUES (1)")
	values, err := w.cluster().Sample(t.Context(), "j", 5)
	st.Must(t, err)
	st.Equal(t, []string{string(values[0])}, header+`{"a":1,"c":null}`)
	st.Refused(t, w.catalog("")+"INSERT INTO j (b) VALUES ('x')", `field "a": the JSON Schema does not allow NULL`)
}

func TestCatalogRefusals(t *testing.T) {
	t.Parallel()
	w, registry := fakeWorld(t)
	w.register("old-key", sr.TypeAvro, `"int"`)
	huge := record("R0", `{"name":"a","type":"int"}`)
	for i := range 40 {
		huge = record(fmt.Sprint("R", i+1), fmt.Sprintf(`{"name":"a","type":%s},{"name":"b","type":"R%d"}`, huge, i))
	}
	w.send("huge", "", w.register("huge-value", sr.TypeAvro, huge))
	for statement, want := range map[string]string{
		"DESCRIBE huge":                                                  "expands to more than",
		"DESCRIBE absent":                                                "absent",
		"CREATE TABLE huge (a INT)":                                      "already exists",
		"CREATE TABLE `old` (a INT)":                                     "already has the subject old-key",
		"CREATE TABLE `a b` (a INT)":                                     "the name of a topic",
		"CREATE TABLE t AS SELECT 1":                                     "EXPR$0",
		"CREATE TABLE t (a INT, b AS a + 1)":                             "CREATE TEMPORARY TABLE",
		"CREATE TABLE t (a INT) WITH ('connector' = 'print')":            "CREATE TEMPORARY TABLE",
		"CREATE TABLE t (a INT) WITH ('value.format' = 'csv')":           "use one of avro-registry, json-registry, proto-registry",
		"CREATE TABLE t (a DATE) WITH ('format' = 'proto-registry')":     "Protobuf has no type for DATE",
		"CREATE TABLE t (a INT) WITH ('changelog.mode' = 'retract')":     "'upsert' for a table with a primary key",
		"CREATE TABLE t (a INT) WITH ('scan.startup.mode' = 'x')":        "cannot store the option",
		"CREATE TABLE t (a INT) WITH ('kafka.replication-factor' = '9')": "INVALID_REPLICATION_FACTOR",
		"CREATE DATABASE d":                                              "exactly one database",
	} {
		_, err := st.TrySession(t, w.catalog("")+statement)
		st.Fails(t, err, want)
	}
	st.Equal(t, []bool{registry.SubjectExists("old-value"), registry.SubjectExists("t-value")}, false, false)
	st.Equal(t, strings.Split(w.run("SHOW TABLES"), "\n")[1:], "huge", "")
	st.Refused(t, w.catalog(", 'scan.startup.mod' = 'x'"), "did you mean 'scan.startup.mode'")

	// A registry that is misconfigured or down must not make a topic look as if it had no schema.
	st.Refused(t, world{t, w.broker, w.registry + "/wrong"}.catalog("")+"DESCRIBE huge", "check its URL")
	registry.Close()
	st.Refused(t, w.catalog("")+"DESCRIBE huge", "does not answer")
}

func TestCatalogSecrets(t *testing.T) {
	t.Setenv("WEIR_SECRET_REGISTRY", "hunter22")
	w, _ := fakeWorld(t, srfake.WithAuth("Bearer hunter22"))
	got := st.Session(t, w.catalog(", 'schema-registry.bearer-auth.token' = '${env:WEIR_SECRET_REGISTRY}'")+
		"CREATE TABLE t AS SELECT 1 AS a; SHOW CREATE TABLE t")
	literal := st.Session(t, w.catalog(", 'schema-registry.bearer-auth.token' = 'hunter22'")+"SHOW CREATE TABLE t; SHOW CREATE CATALOG k")
	if all := got.Output + got.Scripts[0] + literal.Output; strings.Contains(all, "hunter22") {
		t.Error(all)
	}
	st.Refused(t, w.catalog("")+"DESCRIBE t", "401")
}

func TestInferTopic(t *testing.T) {
	t.Parallel()
	w, _ := fakeWorld(t)
	w.testInfer()
}

func (w world) testInfer() {
	guess := func(topic string) (string, error) {
		return infer.Statement(w.Context(), "t", map[string]string{
			"connector": "kafka", "topic": topic, "properties.bootstrap.servers": w.broker, "scan.bounded.mode": "latest-offset",
		}, 2)
	}
	for _, name := range []string{"events", "lines", "framed", "empty"} {
		st.Must(w, w.cluster().CreateTopic(w.Context(), kafka.Topic{Name: name, Partitions: 3}))
	}
	w.send("events", "k", `{"old":1}`, `{"a":1}`, `{"a":2.5,"b":[true]}`)
	w.send("lines", "k", "text")
	w.send("framed", "k", "\x00\x00\x00\x00\x01\x02")
	table, err := guess("events")
	st.Must(w, err)
	st.Equal(w, st.Select(w, table, "x; y", "t AS u(x, y)"), "1.0|NULL", "2.5|[TRUE]", "NULL|NULL")
	table, _ = guess("lines")
	st.Equal(w, st.Select(w, table, "val", "t"), "text")
	for topic, want := range map[string]string{"framed": "CREATE CATALOG", "empty": "no messages", "absent": "UNKNOWN_TOPIC"} {
		_, err := guess(topic)
		st.Fails(w, err, want)
	}
}

func FuzzSchemas(f *testing.F) {
	f.Add(record("N", `{"name":"l","type":["null","N",{"type":"bytes","logicalType":"decimal","precision":5}]}`))
	f.Add(`{"oneOf":[{"type":"array"},{"$ref":"#/a"}],"a":{"allOf":[{"type":"object","additionalProperties":{}},{"properties":{"x":{}}}]}}`)
	f.Add(`{"properties":{"a":{"type":["number","null"],"weir.type":"DECIMAL(5, 2)","connect.index":1}}}`)
	f.Fuzz(func(_ *testing.T, text string) {
		for _, kind := range []sr.SchemaType{sr.TypeAvro, sr.TypeJSON} {
			language, _ := schemaformat.ByType(kind)
			if shape, err := language.Shape(&schemaformat.Schema{Text: text}); err == nil {
				_ = shape.Type.Full() // panics on an incomplete type
			}
		}
	})
}

// TestRealCatalog has Apache Kafka, Apicurio's registry, and Confluent's serializers as the other side.
func TestRealCatalog(t *testing.T) {
	_, registry := servertest.Registry(t)
	broker, _ := servertest.Kafka(t, 1)
	w := world{t, broker.Address, registry}
	w.testCreate()
	w.run("CREATE TABLE copied AS SELECT 'new' AS other") // the fake refuses a subject that was soft-deleted
	w.expect("other", "copied", "new")
	w.testInfer()
	confluent := func(action string, topics ...string) string {
		args := append([]string{"-W", "ignore", "testdata/confluent.py", w.broker, w.registry, action}, topics...)
		out, err := exec.Command(os.Getenv("WEIR_TEST_PYTHON"), args...).CombinedOutput()
		if err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		return string(out)
	}
	topics := []string{"avro_py", "json_py", "proto_py"}
	confluent("write", topics...)
	for _, topic := range topics {
		w.expect("name; n", topic, "python|7")
		w.run("INSERT INTO " + topic + " VALUES ('weir', 8)")
	}
	st.Has(t, confluent("read", append(topics, "avro_as", "json_as", "json_sum")...), "avro_py n=8 name=weir", "json_py n=8 name=weir",
		"proto_py n=8 name=weir", "avro_as d=12345678901234567890.10 dt=2026-02-03", "ts=2026-02-03T04:05:06.789", "json_sum k=all n=2")

	confluent("write", "bytes_py")
	w.run("INSERT INTO bytes_py SELECT * FROM bytes_py UNION ALL SELECT x'414243'")
	st.Equal(t, slices.Sorted(strings.FieldsSeq(strings.ReplaceAll(confluent("read", "bytes_py"), "bytes_py value=", ""))),
		"b'ABC'", "b'python'", "b'python'")
	confluent("evolve", "proto_items")
	w.expect("title; n; kind; tags; due", "proto_items", "name|2|B|{x=1}|FRIDAY", "title|3|C|{x=1}|FRIDAY")
}
