package database_test

import (
	"context"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/internal/testing/wait"
	st "github.com/weirstream/weir/sql/storetest"
)

func TestSourcePostgres(t *testing.T) {
	needsPipelines(t)
	runCases(t, postgres(t), postgresSourceCases)
}

var postgresSourceCases = map[string]func(c *changeCase){
	"rows_and_mark": readsRows,
	"partitions_are_kept": func(c *changeCase) { // as a retention job does it, once together with a new column while the job is down
		c.exec(partitioned)
		c.exec("CREATE TABLE t2 PARTITION OF t FOR VALUES FROM (10) TO (20); CREATE TABLE t3 PARTITION OF t FOR VALUES FROM (20) TO (30)")
		m := c.mirrorOf(database.CaptureConfig{Server: c.config, Slot: c.name, Filter: c.selects, IgnoresTruncate: true}).started()
		c.exec("TRUNCATE t2")
		m.await(database.EventTruncate, 1)
		c.exec("CREATE SCHEMA archive; ALTER TABLE t DETACH PARTITION t1; ALTER TABLE t1 SET SCHEMA archive")
		m.await(database.EventTruncate, 1)
		m.checkpoint()
		m.stop()
		c.exec("DROP TABLE t2; CREATE TABLE t4 PARTITION OF t FOR VALUES FROM (30) TO (40); ALTER TABLE t ADD a INT DEFAULT 7")
		c.exec("INSERT INTO t VALUES (31, 0, '', 1)")
		m.restore()
		if m.converges(); m.counts[database.EventReload] != 0 || m.counts[database.EventTruncate] != 3 {
			c.t.Errorf("the events are %q: %s", m.events, m.log.text)
		}
	},
	"large_value_is_not_newer_than_its_row": func(c *changeCase) {
		c.exec("ALTER TABLE t ALTER note SET STORAGE EXTERNAL; UPDATE t SET note = repeat('0', 9000)")
		m := c.mirror().started()
		m.stop()
		c.exec("UPDATE t SET n = 1")
		c.exec("UPDATE t SET n = 2, note = repeat('2', 9000)")
		m.restore()
		m.await(database.EventUpdate, 1)
		m.checkpoint()
		st.Equal(c.t, m.lines(), m.dump()...)
	},
}

// recentPostgres starts a server of version 17 or later. program makes its data directory, whose path follows args.
func recentPostgres(t *testing.T, program string, args ...string) *server {
	s, bin := postgres(t), os.Getenv("WEIR_TEST_POSTGRESQL")+"/bin/"
	s.Kill()
	at := slices.IndexFunc(s.Args, func(arg string) bool { return strings.HasSuffix(arg, "/bin/postgres") })
	s.Args[at], s.Args[at+2] = bin+"postgres", s.Dir+"/recent"
	command := slices.Concat(s.Args[:at], []string{bin + program}, args, []string{"--no-sync", "-U", "weir", "-D", s.Args[at+2]})
	if out, err := exec.Command(command[0], command[1:]...).CombinedOutput(); err != nil {
		t.Fatalf("%q: %v\n%s", command, err, out)
	}
	s.Args = append(s.Args, "-c", "hot_standby_feedback=on")
	s.Start()
	return s
}

// Since PostgreSQL 18 a generated column is virtual by default, and a new expression does not rewrite its table.
func TestSourcePostgresVirtualColumn(t *testing.T) {
	needsPipelines(t)
	c := &changeCase{server: recentPostgres(t, "initdb", "-A", "trust", "-E", "UTF8", "--locale=C"), t: t}
	c.exec("CREATE TABLE t (id INT PRIMARY KEY, n INT, g INT GENERATED ALWAYS AS (n * 2) VIRTUAL); INSERT INTO t VALUES (1, 1)")
	c.exec("CREATE PUBLICATION virtual FOR ALL TABLES") // the server refuses the change in a table that a publication lists
	m := c.mirrorOf(database.CaptureConfig{Server: c.config, Slot: "virtual", Filter: c.selects}).started()
	m.follows(false, "INSERT INTO t VALUES (2, 2)")
	m.follows(true, "ALTER TABLE t ALTER g SET EXPRESSION AS (n * 3)")
}

// A standby does not list its running transactions, so the pages of a log's first snapshot have the place up to which it has replayed.
func TestSourcePostgresSnapshotOnStandby(t *testing.T) {
	needsPipelines(t)
	primary := recentPostgres(t, "initdb", "-A", "trust", "-E", "UTF8", "--locale=C")
	c := &changeCase{server: primary, t: t}
	c.exec("CREATE PUBLICATION standby FOR ALL TABLES")
	standby := recentPostgres(t, "pg_basebackup", "-R", "-C", "-S", "physical", "-c", "fast", "-d", primary.URL)
	ctx, stop := context.WithCancel(t.Context())
	var logger sync.WaitGroup
	defer logger.Wait()
	defer stop()
	logger.Go(func() { // a new slot of the standby waits for a list of the running transactions
		for ; ctx.Err() == nil; wait.Elapse(100 * time.Millisecond) { // the pause only saves CPU time
			primary.db.Exec("SELECT pg_log_standby_snapshot()")
		}
	})
	writesDuringSnapshot(c, func(s database.SnapshotConfig) *mirror {
		wait.Until(t, "the standby has the table", func() bool { return standby.column("SELECT 1 FROM pg_tables WHERE tablename = 'w'") != nil })
		return c.mirrorOf(database.CaptureConfig{Server: standby.config, Slot: "standby", Filter: c.selects, Log: true, Snapshot: s})
	}, "k BIGINT", "$")
}

// Three jobs follow a primary. One continues on the promoted standby, one has read further than that, and one has no slot there.
func TestSourcePostgresFailover(t *testing.T) {
	needsPipelines(t)
	primary := recentPostgres(t, "initdb", "-A", "trust", "-E", "UTF8", "--locale=C")
	standby := recentPostgres(t, "pg_basebackup", "-R", "-C", "-S", "standby", "-c", "fast", "-d", primary.URL)
	c := &changeCase{server: primary, t: t}
	c.exec("CREATE TABLE t (id INT PRIMARY KEY, n INT); INSERT INTO t VALUES (1, 1)")
	job := func(slot string) *mirror {
		return c.mirrorOf(database.CaptureConfig{Server: c.config, Slot: slot, Filter: c.selects}).started()
	}
	continues, ahead := job("continues"), job("ahead")
	wait.Until(t, "the standby has the slots", func() bool {
		c.exec("SELECT pg_log_standby_snapshot()") // the slots must advance to where the standby is
		for _, m := range []*mirror{continues, ahead} {
			m.converges()
			m.checkpoint()
		}
		standby.db.Exec("SELECT pg_sync_replication_slots()") // it fails while the standby is behind
		return len(standby.column("SELECT 1 FROM pg_replication_slots WHERE synced AND NOT temporary")) == 2
	})
	unsynced := job("unsynced")
	continues.stop()
	c.exec("INSERT INTO t VALUES (2, 2); DELETE FROM t WHERE id = 1")
	wait.Until(t, "the standby has caught up", func() bool { return standby.column("SELECT 1 FROM t WHERE id = 2") != nil })
	standby.exec("SELECT pg_promote()")
	c.exec("INSERT INTO t VALUES (3, 3)") // it is lost
	ahead.converges()
	ahead.checkpoint()
	primary.Kill()
	c.server = standby
	c.exec("ALTER TABLE t ADD a INT DEFAULT 4; INSERT INTO t SELECT generate_series(10, 900)")
	for _, m := range []*mirror{continues, ahead, unsynced} {
		m.config.Server = standby.config
		m.restore()
	}
	if continues.converges(); continues.counts[database.EventReload] != 0 {
		t.Errorf("the table was read again: %s", continues.log.text)
	}
	ahead.fails("a failover has lost transactions")
	unsynced.fails("sync_replication_slots")
}
