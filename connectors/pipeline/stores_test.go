package pipeline

import (
	"context"
	"database/sql"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/iceberg"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/internal/testing/servertest"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/local"
)

func TestStoreKeys(t *testing.T) {
	for section, want := range map[string]string{
		"{type: jdbc}": "the key 'url' is missing",
		"{type: jdbc, url: 'jdbc:oracle:thin:@db'}":                        "jdbc:oracle is not supported",
		"{type: jdbc, url: 'jdbc:mysql://db'}":                             "must name a database",
		"{type: clickhouse, url: 'tcp://db:9000'}":                         "http://HOST:8123",
		"{type: elasticsearch, hosts: es, version: 6}":                     "'version' is '6'",
		"{type: elasticsearch, hosts: es, batch.size.max: many}":           "takes an integer",
		"{type: elasticsearch, hosts: es, sharding.suffix.key: 'a.b:day'}": "'sharding.suffix.key' is not supported",
		"{type: starrocks}": "the type 'starrocks' is not supported: write to iceberg",
		"{type: paimon}":    "write to kafka",
	} {
		if _, err := Parse("p.yaml", onlySource+"sink: "+section); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", section, err, want)
		}
	}
	for section, key := range map[string]string{
		"{type: elasticsearch, hosts: 'http://a:9200,b:9200', batch.size.max: 0, buffer.time.max.ms: 10}": "buffer.time.max.ms",
		"{type: jdbc, url: 'jdbc:mysql://db/a?rewriteBatchedStatements=true'}":                            "rewriteBatchedStatements",
	} {
		p, err := Parse("p.yaml", onlySource+"sink: "+section)
		if err != nil || !strings.Contains(strings.Join(p.Ignored(), "\n"), key) {
			t.Errorf("%s: %v, or %s is not reported as ignored", section, err, key)
		}
	}
}

func TestNewIcebergTablesAreMaintained(t *testing.T) {
	for line, compacts := range map[string]string{"name: lake": "true", "sink.compaction.enabled: false": ""} {
		o := define(t, with("sink", line)).options
		if o.NewProperties[iceberg.ExpireProperty] != "true" || o.NewProperties[iceberg.RewriteProperty] != compacts || len(o.Properties) > 0 {
			t.Errorf("%s: new tables get %v, and all %v", line, o.NewProperties, o.Properties)
		}
	}
}

func TestStoresUseTLS(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "reached", http.StatusForbidden)
	}))
	defer server.Close()
	trusted := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	address, inline := server.Listener.Addr().String(), fmt.Sprintf("ssl.truststore.certificates: %q", trusted)
	for keys, want := range map[string]string{
		"type: clickhouse, url: 'https://" + address + "', " + inline:                    "reached",
		"type: elasticsearch, hosts: '" + address + "', " + inline:                       "reached",
		"type: clickhouse, url: 'http://" + address + "', " + inline:                     "does not use TLS",
		"type: elasticsearch, hosts: '" + address + "', ssl.truststore.location: absent": "ssl.truststore.location",
	} {
		_, err := define(t, onlySource+"sink: {"+keys+"}").sink.describe(t.Context(), replica.Name{Database: "db", Table: "t"})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.60s: got %v, want %q", keys, err, want)
		}
	}
}

func TestSourceIsNoTarget(t *testing.T) {
	d := define(t, onlySource+"sink: {type: jdbc, url: 'jdbc:postgresql://localhost/app'}")
	_, err := d.sink.describe(t.Context(), replica.Name{Database: "public", Table: "t"})
	if err == nil || !strings.Contains(err.Error(), "would read what it writes") {
		t.Error(err)
	}
	for name, want := range map[string]bool{"t": true, "_weir_notes": true, "weir_pipelines": false, "_weir_18f3a": false} {
		if d.capture.Filter(database.TableName{Schema: "public", Name: name}) != want {
			t.Errorf("%s is selected: %t", name, !want)
		}
	}
}

// TestTablesEqualTheirSource changes a database while its pipeline runs, and while that is down.
func TestTablesEqualTheirSource(t *testing.T) {
	db := servertest.Postgres(t)
	run := func(statements ...string) {
		t.Helper()
		for _, text := range statements {
			if _, err := db.DB.Exec(text); err != nil {
				t.Fatal(text, err)
			}
		}
	}
	run("CREATE DATABASE copy", `CREATE TABLE a (id int PRIMARY KEY, price numeric(8,2), tags text[], at timestamptz, gone int);
		INSERT INTO a SELECT i, i / 7.0, ARRAY['x y', NULL], now(), 1 FROM generate_series(1, 3000) i;
		CREATE TABLE log (n int, body jsonb); ALTER TABLE log REPLICA IDENTITY FULL;
		INSERT INTO log SELECT i % 10, '{"a": 1}' FROM generate_series(1, 100) i; CREATE TABLE empty (id uuid PRIMARY KEY);
		CREATE SCHEMA archive; CREATE TABLE archived (id int PRIMARY KEY); INSERT INTO archived VALUES (1)`)
	target, err := sql.Open("pgx", strings.Replace(db.URL, "/postgres?", "/copy?", 1))
	if err != nil {
		t.Fatal(err)
	}
	defer target.Close()
	p, err := Parse("p.yaml", fmt.Sprintf(`
source: {type: postgres, hostname: 127.0.0.1, port: %d, username: weir, password: x, tables: 'postgres.public.\.*', slot.name: copy}
sink: {type: jdbc, url: 'jdbc:postgresql://%s/copy', username: weir}
pipeline: {schema.change.behavior: evolve, parallelism: 2}`, db.Port, db.Address))
	if err != nil {
		t.Fatal(err)
	}
	const contents = `SELECT string_agg(relname || ': ' || query_to_xml(format($$SELECT count(*), md5(string_agg(r, '' ORDER BY r)) FROM
		(SELECT (SELECT string_agg(key || value, ',' ORDER BY key) FROM jsonb_each_text(to_jsonb(t))) r FROM %I t) x$$, relname),
		true, true, '')::text, '' ORDER BY relname)
		FROM pg_class WHERE relnamespace = 'public'::regnamespace AND relkind = 'r' AND relname NOT IN ('weir_pipelines', 'archived')`
	config := local.Config{CheckpointDir: t.TempDir(), CheckpointInterval: 50 * time.Millisecond}
	for _, changes := range [][2][]string{
		{nil, {
			"ALTER TABLE a ALTER price TYPE numeric", // that needs no rewrite, and the target cannot convert it
			"ALTER TABLE a ADD n int DEFAULT 7, DROP gone", "UPDATE a SET id = -id, n = 8 WHERE id < 9", "DELETE FROM log WHERE n = 3",
		}},
		{{"ALTER TABLE a RENAME price TO cost", "ALTER TABLE a RENAME TO b", "DELETE FROM b WHERE id > 2000",
			"UPDATE log SET n = 1 WHERE n = 2"},
			{"ALTER TABLE b ALTER id TYPE text", "INSERT INTO b (id) VALUES ('new')", "DROP TABLE empty",
				"ALTER TABLE archived SET SCHEMA archive"}},
		{{"TRUNCATE log", "INSERT INTO log VALUES (1, NULL), (1, NULL)"}, {"CREATE TABLE a (k text PRIMARY KEY); INSERT INTO a VALUES ('k')"}},
	} {
		run(changes[0]...)
		job, err := p.Job()
		if err != nil {
			t.Fatal(err)
		}
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() { _, err := local.Run(ctx, job, config); ended <- err }()
		equal := func() error {
			if len(ended) > 0 {
				t.Fatal("the job has ended: ", <-ended)
			}
			var want, got sql.NullString
			if err := db.DB.QueryRow(contents).Scan(&want); err != nil {
				t.Fatal(err)
			}
			if err := target.QueryRow(contents).Scan(&got); err != nil || got != want {
				return fmt.Errorf("%v: the target has\n%s\nand the source\n%s", err, got.String, want.String)
			}
			return nil
		}
		wait.For(t, "the tables are equal", equal)
		run(changes[1]...)
		wait.For(t, "the tables are equal again", equal)
		stop()
		if err := <-ended; err != nil {
			t.Fatal(err)
		}
		config.Restore = "latest"
	}
	var declared string
	err = target.QueryRow("SELECT concat_ws(' ', pg_typeof(body), pg_typeof(cost)) FROM log, b LIMIT 1").Scan(&declared)
	if declared != "jsonb numeric" {
		t.Errorf("the target has the types %q: %v", declared, err)
	}
	var id int
	if err := target.QueryRow("SELECT id FROM archived").Scan(&id); err != nil {
		t.Error("a table that has only left the selection: ", err)
	}
}
