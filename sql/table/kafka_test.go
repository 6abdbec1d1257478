package table

import (
	"fmt"
	"log/slog"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/connectortest"
	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/connectors/kafka"
	"github.com/weirstream/weir/connectors/kafka/embedded"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/timeservice"
)

// What people set for Kafka's own clients decides where a table is read from.
func TestKafkaProperties(t *testing.T) {
	b, err := embedded.Start(embedded.Config{Partitions: 1})
	if err != nil {
		t.Fatal(err)
	}
	defer b.Close()
	w, err := kafka.Sink(kafka.SinkConfig[string]{Cluster: kafka.Cluster{Brokers: []string{b.Address()}}, Topic: "in", Format: format.Text()}).
		Writer(connectors.WriterContext{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	for _, v := range []string{"a", "b"} {
		if err := w.Write(&v, flow.MinTime); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := w.Prepare(1, true); err != nil {
		t.Fatal(err)
	}
	create := func(options string) string {
		return `CREATE TABLE t (v STRING) WITH ('connector' = 'kafka', 'topic' = 'in', 'format' = 'raw', 'scan.bounded.mode' = 'latest-offset',
			'properties.bootstrap.servers' = '` + b.Address() + `', ` + options + `)`
	}
	for options, want := range map[string][]string{
		`'properties.group.id' = 'new'`:                                            {"a", "b"},
		`'properties.group.id' = 'new', 'properties.auto.offset.reset' = 'latest'`: nil,
		`'scan.startup.mode' = 'specific-offsets', 'scan.startup.specific-offsets' = 'partition:0,offset:9', 'properties.auto.offset.reset' = 'earliest'`: {"a", "b"},
		`'properties.isolation.level' = 'read_uncommitted', 'scan.watermark.alignment.group' = 'g', 'scan.watermark.alignment.max-drift' = '1 min'`:       {"a", "b"},
	} {
		if got := rowsOf(t, create(options)); !slices.Equal(got, want) {
			t.Errorf("%s: %q, want %q", options, got, want)
		}
	}
	for options, want := range map[string]string{
		`'properties.group.id' = 'new', 'properties.auto.offset.reset' = 'none'`:                             "has no start offset",
		`'scan.startup.mode' = 'specific-offsets', 'scan.startup.specific-offsets' = 'partition:0,offset:9'`: "but ends at 2",
		`'properties.auto.offset.reset' = 'first'`:                                                           "'properties.auto.offset.reset' is 'first', and takes earliest, latest, none",
		`'properties.fetch.min.bytes' = 'few'`:                                                               `fetch.min.bytes "few"`,
		`'scan.watermark.alignment.group' = 'g'`:                                                             "'scan.watermark.alignment.max-drift' is missing",
	} {
		_, c, err := connect(t, create(options))
		if err == nil {
			scan, _ := c.Scan()
			source, failed := scan.Source([]plan.Column{})
			if err = failed; err == nil {
				_, err = connectortest.ReadAll(source)
			}
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", options, err, want)
		}
	}
}

// topics starts a broker, and returns what declares a table over one of its topics.
func topics(t *testing.T, partitions int) (table func(columns, topic, options string) string, address string) {
	b, err := embedded.Start(embedded.Config{Partitions: partitions})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(b.Close)
	return func(columns, topic, options string) string {
		return fmt.Sprintf("CREATE TABLE t (%s) WITH ('connector' = 'kafka', 'topic' = '%s', 'properties.bootstrap.servers' = '%s', 'scan.bounded.mode' = 'latest-offset', 'format' = %s)",
			columns, topic, b.Address(), options)
	}, b.Address()
}

func TestBadMessages(t *testing.T) {
	table, address := topics(t, 1)
	const keyed = "'raw', 'key.format' = 'raw', 'key.fields' = 'k', 'value.fields-include' = 'EXCEPT_KEY'"
	insert(t, table("k STRING, v STRING", "in", keyed), `{"v":"1"}`, `{"k":"key","v":"two"}`, `{"v":"3"}`)
	if _, err := tryRows(t, table("n INT", "in", "'csv'")); !connectors.IsPermanent(err) || !strings.Contains(err.Error(), "'scan.on-error' = 'skip'") {
		t.Error(err)
	}
	dir := t.TempDir()
	for _, option := range []string{"'scan.on-error' = 'skip'", "'scan.dead-letter.topic' = 'dead'", "'scan.dead-letter.path' = '" + dir + "'"} {
		want(t, rowsOf(t, table("n INT, o BIGINT METADATA FROM 'offset'", "in", "'csv', "+option)), "1|0", "3|2")
	}
	want(t, rowsOf(t, fileTable("(source STRING, `offset` INT, `key` STRING, `value` STRING)", dir, "'format' = 'json'")), "in|1|key|two")
	want(t, rowsOf(t, fileTable("(n INT)", fileWith(t, "4\nfive\n"),
		"'format' = 'csv', 'scan.dead-letter.topic' = 'dead', 'scan.dead-letter.properties.bootstrap.servers' = '"+address+"'")), "4")
	want(t, rowsOf(t, table("k STRING, v STRING", "dead", keyed)), "NULL|five", "key|two")
}

// A field of the key and one of the value may have the same name.
func TestKeyPrefix(t *testing.T) {
	table, _ := topics(t, 1)
	create := table("id INT, k_id INT", "in", `'json', 'key.format' = 'json', 'key.fields' = 'k_id', 'key.fields-prefix' = 'k_', 'value.fields-include' = 'EXCEPT_KEY',
		'sink.transactional-id-prefix' = 'unused'`)
	insert(t, create, `{"id":1,"k_id":2}`)
	want(t, rowsOf(t, create), "1|2")
}

func TestMetadata(t *testing.T) {
	table, _ := topics(t, 1)
	const columns = "n INT, t STRING METADATA FROM 'topic', ms BIGINT METADATA FROM 'timestamp', h MAP<STRING, STRING> METADATA FROM 'headers'"
	insert(t, table(columns, "a;b", "'json'"), `{"n":1,"t":"a"}`, `{"n":2,"t":"b","ms":1500,"h":{"x":null,"y":""}}`)
	want(t, rowsOf(t, table(columns+", o STRING METADATA FROM 'offset', e INT METADATA FROM 'leader-epoch'", "b", "'json'")), "2|b|1500|{x=NULL, y=}|0|0")
	if _, err := tryRows(t, table("n INT, h STRING METADATA FROM 'headers'", "b", "'json'")); err == nil || !strings.Contains(err.Error(), "'headers' is no STRING") {
		t.Error(err)
	}
}

func TestPartitioners(t *testing.T) {
	table, _ := topics(t, 2)
	for name, rows := range map[string][]string{"fixed": {"1|0", "2|0", "3|0"}, "round-robin": {"1|0", "2|1", "3|0"}} {
		create := table("n INT, p INT METADATA FROM 'partition' VIRTUAL", name, "'json', 'sink.partitioner' = '"+name+"'")
		insert(t, create, `{"n":1}`, `{"n":2}`, `{"n":3}`)
		want(t, rowsOf(t, create), rows...)
	}
}

// A checkpoint waits for the messages of its transaction, through the writers that SQL puts in front of Kafka's.
func TestCheckpointWaitsForMessages(t *testing.T) {
	table, _ := topics(t, 1)
	sink, rows := sinkOf(t, table("n INT", "out", "'json', 'sink.semantic' = 'exactly-once'"), `{"n":1}`)
	w, err := sink.Writer(connectors.WriterContext{Run: "r", Parallelism: 1, Clock: timeservice.Wall{}, Log: slog.New(slog.DiscardHandler)}, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	w.Write(&rows, flow.MinTime)
	if prepared, err := w.Prepare(1, false); len(prepared) != 1 || err != nil {
		t.Fatal(prepared, err)
	}
	if wait := w.(connectors.Settler).Settle(); wait == nil || wait() != nil {
		t.Error("nothing has settled")
	}
}

func TestEnvelopesAndOldOptions(t *testing.T) {
	table, address := topics(t, 1)
	send := func(topic, message string) { insert(t, table("v STRING", topic, "'raw'"), `{"v":`+message+`}`) }
	send("debezium", `{"payload":{"op":"c","after":{"n":1},"source":{"table":"a","ts_ms":1500}}}`)
	want(t, rowsOf(t, table("n INT, s STRING METADATA FROM 'value.source.table', ts TIMESTAMP(3) METADATA FROM 'value.source.timestamp'", "debezium", "'debezium-json'")),
		"1|a|1970-01-01 00:00:01.500")
	send("canal", `{"type":"INSERT","data":[{"n":1}],"table":"a"}`)
	send("canal", `{"type":"INSERT","data":[{"n":2}],"table":"ab"}`)
	want(t, rowsOf(t, table("n INT", "canal", "'canal-json', 'canal-json.table.include' = 'a'")), "1")
	send("old", `{"ts":"2017-11-26T01:00:00Z"}`)
	want(t, rowsOf(t, `CREATE TABLE t (ts TIMESTAMP(3)) WITH ('connector.type' = 'kafka', 'connector.version' = 'universal', 'connector.topic' = 'old',
		'connector.startup-mode' = 'earliest-offset', 'connector.properties.0.key' = 'bootstrap.servers', 'connector.properties.0.value' = '`+address+`',
		'update-mode' = 'append', 'format.type' = 'json', 'format.derive-schema' = 'true', 'scan.bounded.mode' = 'latest-offset')`), "2017-11-26 01:00:00.000")
}

func TestKafkaOffsetOptions(t *testing.T) {
	b, err := embedded.Start(embedded.Config{Partitions: 1})
	if err != nil {
		t.Fatal(err)
	}
	defer b.Close()
	produce := func(v string) {
		w, err := kafka.Sink(kafka.SinkConfig[string]{Cluster: kafka.Cluster{Brokers: []string{b.Address()}}, Topic: "in", Format: format.Text()}).
			Writer(connectors.WriterContext{}, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer w.Close()
		if err = w.Write(&v, flow.MinTime); err == nil {
			_, err = w.Prepare(1, true)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	create := func(options string) string {
		return `CREATE TABLE t (v STRING) WITH ('connector' = 'kafka', 'topic' = 'in', 'format' = 'raw', 'scan.bounded.mode' = 'latest-offset',
			'properties.group.id' = 'g', 'properties.bootstrap.servers' = '` + b.Address() + `', ` + options + `)`
	}
	const fromGroup = `'scan.startup.mode' = 'group-offsets'`
	produce("a")
	_, c, err := connect(t, create(fromGroup))
	if err != nil {
		t.Fatal(err)
	}
	scan, _ := c.Scan()
	source, err := scan.Source([]plan.Column{})
	if err == nil {
		_, err = connectortest.ReadAll(source)
	}
	if !strings.Contains(fmt.Sprint(err), "has no start offset") {
		t.Errorf("from a group without offsets: %v", err)
	}
	rowsOf(t, create(`'properties.enable.auto.commit' = 'true'`))
	produce("b")
	for _, options := range []string{fromGroup, `'scan.startup.mode' = 'specific-offsets', 'scan.startup.specific-offsets' = 'partition:1,offset:0'`} {
		if got := rowsOf(t, create(options)); !slices.Equal(got, []string{"b"}) {
			t.Errorf("%s: %q", options, got)
		}
	}
	for options, want := range map[string]string{
		`'properties.enable.auto.commit' = 'false'`:                                             "{0 0 false false false}",
		`'scan.topic-partition-discovery.interval' = '0'`:                                       "{0 0 true false false}",
		`'properties.partition.discovery.interval.ms' = '-1'`:                                   "{0 0 true false false}",
		`'properties.partition.discovery.interval.ms' = '9223372036854775807'`:                  "{31536000000000000 0 false false false}",
		`'properties.commit.offsets.on.checkpoint' = 'false', 'scan.ignore-topic-id' = 'true'`:  "{0 0 false true true}",
		`'properties.enable.auto.commit' = 'true', 'properties.auto.commit.interval.ms' = '70'`: "{0 70000000 false false false}",
	} {
		_, c, err := connect(t, create(options))
		if err != nil {
			t.Fatal(err)
		}
		// The intervals of discovery and commits in nanoseconds, NoDiscovery, NoCheckpointCommit and IgnoreTopicID.
		if got := fmt.Sprint(reflect.ValueOf(c).Elem().FieldByName("tracking")); got != want {
			t.Errorf("%s: %s, want %s", options, got, want)
		}
	}
}
