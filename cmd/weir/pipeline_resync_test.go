//go:build linux

package main

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/weirstream/weir/internal/testing/servertest"
)

func (s *pipelineScene) lakeSink() string {
	return fmt.Sprintf("type: iceberg, catalog.properties.type: hadoop, catalog.properties.warehouse: %s/lake", s.dir)
}

// followAdvice resumes the stopped job bank, and runs the command that its failure names. It returns the command's output.
func (s *pipelineScene) followAdvice(cause string) string {
	s.t.Helper()
	s.shell("weir resume bank --from-savepoint $(weir list --json | grep -m1 '\"id\"' | cut -d'\"' -f4)")
	failure := s.until("weir why bank", "has failed")
	advice := regexp.MustCompile(`run: (weir .*)`).FindStringSubmatch(failure)
	if advice == nil || !strings.Contains(failure, cause) {
		s.t.Fatalf("the failure lacks %q, or a command:\n%s", cause, failure)
	}
	return s.shell(strings.Replace(advice[1], "PIPELINE.yaml", "pipeline.yaml", 1) + " --detached")
}

func TestOperatePipelineResync(t *testing.T) {
	s := newPostgresUser(t)
	s.sql(`CREATE TABLE items (id integer PRIMARY KEY); CREATE TABLE events (id integer); ALTER TABLE events REPLICA IDENTITY FULL;
		CREATE TABLE shard_1 (id integer PRIMARY KEY, a text); CREATE TABLE shard_2 (id integer PRIMARY KEY, b text)`)
	next := 0
	change := func() { // each table loses a row, and gets two
		for _, table := range []string{"items", "events", "shard_1", "shard_2"} {
			s.sql(fmt.Sprintf("DELETE FROM %s WHERE id = (SELECT min(id) FROM %[1]s); INSERT INTO %[1]s VALUES (%d), (%[2]d + 1)", table, next))
			next += 2
		}
	}
	const route = `route: [{source-table: public.shard_\.*, sink-table: public.shards}]`
	dropSlot := func() {
		s.patiently("the slot is dropped", func() error { _, err := s.db.DB.Exec("SELECT pg_drop_replication_slot('lake')"); return err })
	}
	change()
	s.startQuickNode()

	s.writePipeline(s.postgresSource(), s.lakeSink(), "evolve", route)
	s.refused("weir run pipeline.yaml --resync=some", 2, "must be mirrors or all")
	s.refused("weir run pipeline.yaml --resync --replace bank", 2, "starts without state")
	s.shell("weir run pipeline.yaml --detached")
	s.verified()
	s.shell("weir stop bank")
	dropSlot()
	change()
	s.followAdvice("is gone")
	s.verified()
	s.shell("weir cancel bank")
	dropSlot()
	s.shows(s.shell("weir run pipeline.yaml --check"), "would stop this table: it has rows from an earlier job")
	s.shell("weir run pipeline.yaml --detached")
	s.shows(s.until("weir pipeline status bank", "rows from an earlier job"), "mirror")
	s.shell("weir cancel bank")
	dropSlot()

	copied := s.postgresSink()
	s.writePipeline(s.postgresSource(), copied, "evolve", route)
	s.shell("weir run pipeline.yaml --detached")
	s.verified()
	s.shell("weir stop bank; psql -c 'ALTER SYSTEM SET max_slot_wal_keep_size = 0' -c 'SELECT pg_reload_conf()'")
	change()
	s.until(`psql -At -c "SELECT pg_logical_emit_message(true, 'a', 'b'), pg_switch_wal()" -c CHECKPOINT `+
		`-c "SELECT wal_status FROM pg_replication_slots"`, "lost")
	s.shell("psql -c 'ALTER SYSTEM RESET max_slot_wal_keep_size' -c 'SELECT pg_reload_conf()'")
	s.followAdvice("has invalidated the slot")
	s.verified()
	s.shell("weir cancel bank")

	s.sql("DROP TABLE shard_1, shard_2; DELETE FROM events WHERE id = 10")
	s.writePipeline(s.postgresSource(), copied, "exception", "") // no table may stop, not even until its copy begins
	s.shell("weir run pipeline.yaml --resync --detached")
	s.verified()
	s.shell("weir cancel bank")

	s.sql("DROP TABLE events; DELETE FROM items WHERE id = 16; INSERT INTO items VALUES (100)")
	const items = `psql copy -Atc "SELECT array_agg(id ORDER BY id) FROM items"`
	s.writePipeline(s.postgresSource(), copied, "lenient", "")
	s.shows(s.shell("weir run pipeline.yaml --check"), "(exists): archive", "the target has rows")
	s.shows(s.shell("weir run pipeline.yaml --resync --detached"), "the targets are archives")
	s.until(items, "{8,9,16,17,100}")
	s.shows(s.until("weir pipeline status bank", "public.items had rows before this job"), "archive")
	s.shell("weir cancel bank; weir run pipeline.yaml --resync=all --detached")
	s.until(items, "{8,9,17,100}")
}

func TestSourceVerifiedAfterAPurgedBinlog(t *testing.T) {
	needsSourceSuite(t)
	db := servertest.MariaDB(t, "--log-bin=log", "--server-id=1", "--binlog-format=ROW")
	s := &pipelineScene{user: newDeployer(t), db: db}
	s.sql("CREATE DATABASE shop; CREATE TABLE shop.items (id INT PRIMARY KEY); INSERT INTO shop.items VALUES (1), (2)")
	source := fmt.Sprintf("type: mysql, hostname: 127.0.0.1, port: %d, username: root, tables: shop.items", db.Port)
	s.writePipeline(source, s.lakeSink(), "evolve", "")
	s.startQuickNode()
	s.shell("weir run pipeline.yaml --detached")
	s.verified()
	s.shell("weir stop bank")
	s.sql("DELETE FROM shop.items WHERE id = 1; INSERT INTO shop.items VALUES (3); FLUSH BINARY LOGS")
	s.patiently("the log is purged", func() error {
		s.sql("FLUSH BINARY LOGS; PURGE BINARY LOGS TO 'log.000002'")
		_, err := db.DB.Exec("SHOW BINLOG EVENTS IN 'log.000001' LIMIT 1")
		return unless(err != nil)
	})
	s.followAdvice("are gone")
	s.verified()
}

func TestSourceVerifiedAfterALostResumeToken(t *testing.T) {
	needsSourceSuite(t)
	m := newMongoHistory(t, "--oplogSize", "1", "--syncdelay", "1")
	s := &pipelineScene{user: newDeployer(t)}
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(nil, m.insert(t.Context(), "items", 1, 3))
	s.writePipeline(fmt.Sprintf("type: mongodb, hosts: '%s', tables: shop.items", m.Address), s.lakeSink(), "evolve", "")
	s.startQuickNode()
	s.shell("weir run pipeline.yaml --detached")
	s.verified()
	s.shell("weir stop bank")
	must(m.db.Collection("items").DeleteOne(t.Context(), bson.M{"_id": 2}))
	oplog := m.db.Client().Database("local").Collection("oplog.rs")
	s.patiently("the oplog has moved on", func() error {
		must(m.db.Collection("busy").InsertOne(t.Context(), bson.M{"v": strings.Repeat("x", 400_000)}))
		n, err := oplog.CountDocuments(t.Context(), bson.M{"ns": "shop.items"})
		must(nil, err)
		return unless(n == 0)
	})
	s.followAdvice("the oplog no longer has")
	s.verified()
}
