package table_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/rabbitmq/internal/testserver"
	_ "github.com/weirstream/weir/connectors/rabbitmq/table"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/sql/storetest"
)

func TestOptions(t *testing.T) {
	const host = `'host' = '127.0.0.1', `
	for options, want := range map[string]string{
		host + `'port' = '1', 'queue' = 'q', 'exchange' = 'e', 'routing-key' = 'k'`:                       "",
		host + `'stream' = 's', 'scan.startup.mode' = 'timestamp', 'scan.startup.timestamp-millis' = '1'`: "",

		`'queue' = 'q'`: "either 'uri', or 'host'",
		`'uri' = 'amqp://me:hunter2@host:port', 'queue' = 'q'`: "URL 1 is not",

		host + `'queue' = 'q', 'stream' = 's'`:                           "either 'queue' or 'stream'",
		host + `'exchange' = 'e'`:                                        "a queue or a stream to read",
		host + `'queue' = 'q', 'routing-key' = 'k'`:                      "needs an 'exchange'",
		host + `'queue' = 'q', 'scan.startup.mode' = 'latest-offset'`:    "are for a stream",
		host + `'stream' = 's', 'scan.startup.mode' = 'specific-offset'`: "'scan.startup.specific-offset' is missing",
	} {
		j := storetest.Job(`CREATE TABLE t (v STRING) WITH ('connector' = 'rabbitmq', 'format' = 'json', ` + options + `);
			INSERT INTO t SELECT * FROM t`)
		_, err := j.Build()
		if text := fmt.Sprint(err); (err == nil) != (want == "") || !strings.Contains(text, want) || strings.Contains(text, "hunter2") {
			t.Errorf("%s: got %v, want %q", options, err, want)
		}
	}
}

// Rows go to a stream, from there to a queue, and from there to another queue, which pika reads.
func TestReal(t *testing.T) {
	server := testserver.RabbitMQ(t, "", "")
	with := ` WITH ('connector' = 'rabbitmq', 'uri' = 'amqp://` + server.Address + `', 'username' = 'guest', 'password' = 'guest', `
	tables := `
		CREATE TABLE log (n INT, h MAP<STRING, STRING> METADATA FROM 'headers', o BIGINT METADATA FROM 'offset' VIRTUAL)` + with + `
			'stream' = 'log', 'create' = 'stream', 'scan.bounded.mode' = 'latest-offset', 'format' = 'avro');
		CREATE TABLE texts (v STRING)` + with + `'queue' = 'work', 'create' = 'quorum', 'format' = 'raw');
		CREATE TABLE work (n INT, tag STRING, o INT, id STRING METADATA FROM 'message-id' VIRTUAL)` + with + `
			'queue' = 'work', 'format' = 'csv', 'scan.prefetch-count' = '2', 'scan.on-error' = 'skip');
		CREATE TABLE done (n INT, tag STRING, o INT)` + with + `'queue' = 'done', 'create' = 'classic', 'format' = 'json');`
	for _, insert := range []string{
		`INSERT INTO log VALUES (1, MAP['tag', 'a']), (2, MAP['tag', 'é']), (3, MAP['tag', 'c'])`,
		`INSERT INTO texts VALUES ('not,a,row')`,
		`INSERT INTO texts SELECT CAST(n AS STRING) || ',' || h['tag'] || ',' || CAST(o AS STRING) FROM log`,
	} {
		j := storetest.Job(tables + insert)
		if _, err := local.Run(context.Background(), j, local.Config{}); err != nil {
			t.Fatalf("%s: %v", insert, err)
		}
	}
	j := storetest.Job(tables + `INSERT INTO done SELECT n, tag, o FROM work WHERE id IS NOT NULL`)
	x, err := local.Start(j, local.Config{})
	if err != nil {
		t.Fatal(err)
	}
	defer x.Close()
	// The first checkpoint is one that the source has asked for. It completes after the sink has created its queue.
	wait.Until(t, "a checkpoint", func() bool { return x.Status().Completed > 0 })
	var got []string
	wait.Until(t, "the rows", func() bool { got = append(got, server.Drain(t, "done")...); return len(got) >= 3 })
	if want := []string{`{"n":1,"tag":"a","o":0}`, `{"n":2,"tag":"é","o":1}`, `{"n":3,"tag":"c","o":2}`}; !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

// A query whose rows all go to a LIMIT ends there, and only such a query.
func TestLimitEndsQuery(t *testing.T) {
	const tables = `CREATE TABLE q (v STRING) WITH ('connector' = 'rabbitmq', 'host' = '127.0.0.1', 'queue' = 'q', 'format' = 'raw');
		CREATE TABLE b (v STRING) WITH ('connector' = 'blackhole'); INSERT INTO b `
	for query, ends := range map[string]bool{
		"SELECT UPPER(v) FROM q LIMIT 3": true, "SELECT * FROM q": false, "SELECT * FROM q ORDER BY v LIMIT 3": false,
	} {
		g, err := storetest.Job(tables + query).Build()
		if err != nil || g.Bounded() != ends {
			t.Errorf("%s: %v; want it to end: %v", query, err, ends)
		}
	}
}
