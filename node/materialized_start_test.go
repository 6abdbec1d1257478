package node

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors/kafka/embedded"
	"github.com/weirstream/weir/internal/portblock"
	"github.com/weirstream/weir/internal/testing/wait"
)

// Each row has a digit of its own, so a sum tells which were read.
func TestStartModesOfATopic(t *testing.T) {
	s := pgConnect(t, startPostgresNode(t, 3), "")
	broker, err := embedded.Start(embedded.Config{Partitions: 1})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(broker.Close)
	s.expect(`SET 'parallelism.default' = '1'; CREATE TABLE topic (n INT, ts TIMESTAMP_LTZ(3) METADATA FROM 'timestamp') WITH (
		'connector' = 'kafka', 'topic' = 't', 'format' = 'json', 'scan.startup.mode' = 'earliest-offset',
		'properties.bootstrap.servers' = '`+broker.Address()+`'); CREATE VIEW seen AS TABLE topic`, "")
	alter := func(mode, value string) string {
		return "CREATE OR ALTER MATERIALIZED TABLE m " + mode + eachSecond + "SELECT n > 0 AS k, " + value + " AS n FROM seen GROUP BY n > 0;"
	}
	const sum = "SELECT n FROM m"
	write := func(n int, ago time.Duration) {
		s.expect(fmt.Sprintf("INSERT INTO topic VALUES (%d, TO_TIMESTAMP_LTZ(%d, 3))", n, time.Now().Add(-ago).UnixMilli()), "")
		wait.Until(t, "the row is written", func() bool { return strings.Count(s.run("SHOW JOBS"), "|FINISHED|") == len(fmt.Sprint(n)) })
	}
	write(1, 5*time.Hour)
	write(20, 3*time.Hour)
	write(300, time.Hour)
	s.expect(alter("START_MODE = FROM_NOW", "SUM(n)"), "")
	write(4000, 0)
	s.await(sum, "4000")
	s.expect("ALTER MATERIALIZED TABLE m SUSPEND; ALTER MATERIALIZED TABLE m RESUME; SHOW CREATE MATERIALIZED TABLE m", "~= FROM_NOW\n")
	stamp := time.Now().Add(-4 * time.Hour).In(time.FixedZone("", 7200)).Format(time.DateTime + "Z07:00")
	for _, c := range [][4]string{
		{"START_MODE = FROM_NOW", "SUM(n)", "4000", "is unchanged"},
		{"START_MODE = RESUME_OR_FROM_NOW(INTERVAL '2' HOUR)", "-SUM(n)", "-4000", "keeps its state"},
		{"START_MODE = RESUME_OR_FROM_NOW(INTERVAL '2' HOUR)", "SUM(-n)", "-4300", "from scratch"},
		{"START_MODE = FROM_TIMESTAMP(TIMESTAMP '" + stamp + "')", "SUM(-n)", "-4320", "from scratch"},
		{"", "SUM(n)", "4320", "from scratch"},
		{"START_MODE = FROM_BEGINNING", "SUM(n)", "4321", "from scratch"},
	} {
		s.notices = ""
		s.expect(alter(c[0], c[1]), "")
		if !strings.Contains(s.notices, c[3]) {
			t.Errorf("%s: %s", c, s.notices)
		}
		s.await(sum, c[2])
	}
	createFeed(s)
	s.expect("CREATE TABLE changes WITH ('format' = 'debezium-json') LIKE topic", "")
	for from, want := range map[string]string{
		"feed":    "table feed: the connector filesystem cannot start there",
		"m":       "table m: a materialized table cannot start there",
		"changes": "table changes: its changelog would retract",

		"topic /*+ OPTIONS('scan.startup.mode' = 'latest-offset') */": "the hint OPTIONS sets its start too",
	} {
		s.expect("CREATE MATERIALIZED TABLE x START_MODE = FROM_NOW AS SELECT n FROM topic UNION ALL SELECT n FROM "+from, "!"+want)
	}
}

// A table that starts now shares the slot of one that has all rows, and not its copy. The job's latency counts from the commit.
func TestStartModeOfACapture(t *testing.T) {
	b, port := openBank(t), portblock.For(t)
	n := startNode(t, nil, fmt.Sprint("weir.postgres.port=", port)).leads(1)
	s := pgConnect(t, port, "")
	s.expect(b.source("checking")+"; CREATE MATERIALIZED TABLE whole AS SELECT COUNT(*) AS n FROM checking; TABLE whole", "2000")
	b.exec("UPDATE checking SET cents = 0 WHERE id = 1")
	read := "SELECT COALESCE(bool_or(write_lsn >= '" + b.ask("SELECT pg_current_wal_lsn()") + "'), false) FROM pg_stat_replication"
	wait.Until(t, "the job has a change that no checkpoint has", func() bool { return b.ask(read) == "true" })
	s.expect("CREATE MATERIALIZED TABLE recent START_MODE = FROM_NOW"+eachSecond+"SELECT COUNT(*) AS n, SUM(id) AS ids FROM checking", "")
	s.expect("TABLE recent", "0|")
	before := time.Now().UnixMilli()
	b.exec("UPDATE checking SET cents = 0 WHERE id = 7; DELETE FROM checking WHERE id IN (8, 9); INSERT INTO checking VALUES (5000, 0, 0, 0)")
	s.await("SELECT * FROM whole, recent", "1999|2|5007")
	job := strings.Split(s.run("SHOW MATERIALIZED TABLES LIKE 'whole'"), "|")[5]
	wait.Until(t, "the latency counts from the commit", func() bool {
		j, err := n.Job(t.Context(), job)
		return err == nil && j.Latency != nil && int64(j.Latency.Committed) >= before && j.Latency.Millis > 0
	})
}

// Tables advance while the source reads the snapshot of a further table, whose own rows change meanwhile.
func TestTablesAdvanceDuringSnapshots(t *testing.T) {
	skipUnlessTables(t)
	b := openBank(t)
	port := startPostgresNode(t, 1)
	s, a := pgConnect(t, port, ""), &auditor{t: t}
	for _, table := range []string{"checking", "savings"} {
		s.expect(strings.Replace(b.source(table), "'slot.name'", "'scan.snapshot.max-rows-per-second' = '150', 'slot.name'", 1), "")
	}
	s.expect("CREATE MATERIALIZED TABLE moved"+eachSecond+"SELECT SUM(transfers) AS n FROM checking", "")
	s.await("TABLE moved", "0")
	stop := b.transfer()
	for _, table := range stackedTables {
		s.expect("CREATE MATERIALIZED TABLE "+table, "")
	}
	seen := map[string]bool{}
	wait.Until(t, "the snapshot is read", func() bool {
		s.notices = ""
		if n := s.run("TABLE moved"); strings.Contains(s.notices, "its source is reading a snapshot of public.savings") {
			seen[n] = true
		}
		return strings.Contains(s.run("SHOW MATERIALIZED TABLES LIKE 'total'"), "|RUNNING|")
	})
	if t.Log(seen); len(seen) < 4 {
		t.Error("the table has not advanced during the snapshot")
	}
	a.follow([]string{weirURL(port)}, 1)
	stop()
	a.settle(b, weirURL(port))
}
