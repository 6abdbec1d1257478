package table_test

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/kinesis/internal/testserver"
	_ "github.com/weirstream/weir/connectors/kinesis/table"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/sql/storetest"
)

const keys = `'aws.credentials.basic.accesskeyid' = 'test', 'aws.credentials.basic.secretkey' = 'hunter2'`

func run(script, query string) (string, error) {
	j, out := storetest.Query(script, query)
	_, err := local.Run(context.Background(), j, local.Config{})
	return strings.Join(out.Rows(), " "), err
}

func TestOptions(t *testing.T) {
	const at = `'stream' = 's', 'source.init.position' = 'AT_TIMESTAMP', 'source.init.timestamp' = `
	for options, want := range map[string]string{
		`'stream.arn' = 'arn:aws:kinesis:us-east-1:1:stream/s', 'sink.batch.max-size' = '100', 'sink.flush-buffer.timeout' = '5000'`: "",
		`'stream' = 's', 'scan.stream.initpos' = 'AT_TIMESTAMP', 'scan.stream.initpos-timestamp' = '1459799926.480'`:                 "",

		at + `'2026-01-31T12:00:00.480-00:00'`:                                         "",
		at + `'31.01.2026 12:00', 'source.init.timestamp.format' = 'dd.MM.yyyy HH:mm'`: "",
		at + `'1769860800000'`:                                                         "or seconds since 1970",

		`'aws.region' = 'us-east-1'`:                                    "'stream.arn' is missing",
		`'stream' = 's', 'source.init.timestamp' = '1'`:                 "needs the position AT_TIMESTAMP",
		`'stream' = 's', 'source.reader.type' = 'EFO'`:                  "takes POLLING",
		`'stream' = 's', 'sink.partitioner' = 'fixed'`:                  "cannot be combined with PARTITIONED BY",
		`'stream' = 's', 'sink.batch.max-size' = '501'`:                 "1 to 500 records",
		`'stream' = 's', 'aws.credentials.provider' = 'ASSUME_ROLE'`:    "'aws.credentials.role.arn' is missing",
		`'stream' = 's', 'aws.credentials.provider' = 'PROFILE'`:        "does not use",
		`'stream' = 's', 'stream.arn' = 'arn:aws:kinesis:r:1:stream/t'`: "different streams",
	} {
		j, _ := storetest.Query(`CREATE TABLE t (v STRING) PARTITIONED BY (v) WITH ('connector' = 'kinesis', 'format' = 'json',
			'aws.endpoint' = 'http://127.0.0.1:1', `+keys+`, `+options+`); INSERT INTO t SELECT * FROM t`, "")
		_, err := j.Build()
		if text := fmt.Sprint(err); (err == nil) != (want == "") || !strings.Contains(text, want) || strings.Contains(text, "hunter2") {
			t.Errorf("%s: got %v, want %q", options, err, want)
		}
	}
}

func TestReal(t *testing.T) {
	url := "http://" + testserver.Kinesalite(t).Address
	call := func(action, body string) int {
		r, _ := http.NewRequest(http.MethodPost, url, strings.NewReader(body))
		r.Header = http.Header{
			"Content-Type": {"application/x-amz-json-1.1"}, "X-Amz-Target": {"Kinesis_20131202." + action}, "X-Amz-Date": {"20260101T000000Z"},
			"Authorization": {"AWS4-HMAC-SHA256 Credential=test, SignedHeaders=host, Signature=test"},
		}
		response, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		_ = response.Body.Close()
		return response.StatusCode
	}
	call("CreateStream", `{"StreamName": "s", "ShardCount": 2}`)
	wait.Until(t, "the stream", func() bool { // the data is "oops"
		return call("PutRecord", `{"StreamName": "s", "PartitionKey": "bad", "Data": "b29wcw=="}`) == http.StatusOK
	})
	table := func(options string) string {
		return `CREATE TABLE t (name STRING, n INT, k STRING METADATA FROM 'partition-key' VIRTUAL, shard STRING METADATA FROM 'shard-id' VIRTUAL,
			arrived TIMESTAMP_LTZ(3) METADATA FROM 'timestamp' VIRTUAL) PARTITIONED BY (n, name) WITH ('connector' = 'kinesis', 'stream' = 's',
			'aws.region' = 'us-east-1', 'aws.endpoint' = '` + url + `', ` + keys + `, 'format' = 'json', 'sink.partitioner-field-delimiter' = ';',
			'scan.stream.initpos' = 'TRIM_HORIZON', 'source.bounded' = 'true'` + options + `);`
	}
	if _, err := run(table("")+`INSERT INTO t VALUES ('é', 1), (CAST(NULL AS STRING), 2), ('c', 3)`, ""); err != nil {
		t.Fatal(err)
	}
	const query = `SELECT k AS v FROM t WHERE shard LIKE 'shardId-%' AND arrived IS NOT NULL AND n > 0`
	if _, err := run(table(""), query); err == nil || !strings.Contains(err.Error(), "shardId-") {
		t.Errorf("a record that is not JSON: %v", err)
	}
	letters := t.TempDir()
	if got, err := run(table(`, 'scan.dead-letter.path' = '`+letters+`'`), query); got != "1;é 2;null 3;c" || err != nil {
		t.Errorf("got %q, %v", got, err)
	}
	got, err := run(`CREATE TABLE l (`+"`value`"+` STRING) WITH ('connector' = 'filesystem', 'path' = '`+letters+`', 'format' = 'json')`,
		"SELECT `value` AS v FROM l")
	if got != "oops" || err != nil {
		t.Errorf("dead letters: %q, %v", got, err)
	}
}
