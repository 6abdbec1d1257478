package database_test

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/local"
	st "github.com/weirstream/weir/sql/storetest"
)

func needsPipelines(t *testing.T) {
	if os.Getenv("WEIR_TEST_PIPELINES") == "" {
		t.Skip("make test-pipeline-sources runs this")
	}
}

func TestSourceMySQL(t *testing.T) {
	needsPipelines(t)
	database.LowerLimits()
	cases := maps.Clone(mysqlSourceCases)
	maps.Copy(cases, mysqlReportedCases)
	maps.Copy(cases, keylessCases)
	s := loggingServer(t, 1)
	runCases(t, s, cases)
	t.Run("prepared_before_the_start", func(t *testing.T) { // by itself, since it delays the start of every job
		c := newChangeCase(t, s, "prepared")
		other := c.session()
		other.exec("XA START 'e'; INSERT INTO t VALUES (2, 2, ''); XA END 'e'; XA PREPARE 'e'")
		m := c.mirror()
		m.until(func() bool { return m.counts[database.EventRead] > 0 || m.log.has("wait for a prepared XA") })
		r := newReplica(t, c.changes)
		r.until(func(n int) bool { return n > 0 || r.log.has("wait for a prepared XA") }, "")
		other.exec("XA COMMIT 'e'")
		m.converges()
		r.expect("1 0/1", "2 2/0")
	})
	t.Run("failover", func(t *testing.T) { failOverCapture(t, s) })
}

// startingAt captures the case's database from an earlier place of the log.
func (c *changeCase) startingAt(start database.BinlogStart) *mirror {
	return c.mirrorOf(database.CaptureConfig{Server: c.config, Filter: c.selects, Start: start})
}

// nextSecond waits for a second of the server's clock in which nothing has happened yet.
func (c *changeCase) nextSecond() time.Time {
	now := func() string { return c.column("SELECT UNIX_TIMESTAMP()")[0] }
	before := now()
	wait.Until(c.t, "the next second begins", func() bool { return now() != before })
	second, _ := strconv.ParseInt(before, 10, 64)
	return time.Unix(second+1, 0)
}

// reachesMark reads until a checkpoint would have all that is committed now.
func (m *mirror) reachesMark() {
	m.t.Helper()
	reached, err := database.Mark(context.Background(), m.config)
	st.Must(m.t, err)
	m.until(func() bool { return reached(m.open.Position()) })
}

// readsRows checks ReadRows for the table t, and that Mark waits for a change.
func readsRows(c *changeCase) {
	m := c.mirror().started()
	c.exec("INSERT INTO t VALUES (2, 2, NULL), (3, 3, 'c')")
	m.reachesMark()
	st.Equal(c.t, m.lines(), m.dump()...)
	m.reachesMark() // nothing has changed
	for want, keys := range map[string][][]string{"1 2 3": nil, "3 1": {{"3"}, {"9"}, {"1"}}, "": {}} {
		var got []string
		name := database.TableName{Schema: map[bool]string{true: c.name, false: "public"}[c.isMySQL()], Name: "t"}
		st.Must(c.t, database.ReadRows(context.Background(), m.config, name, keys, func(e *database.Event) error {
			if e.Kind == database.EventRead {
				got = append(got, *e.Values[0])
			}
			return nil
		}))
		st.Equal(c.t, got, strings.Fields(want)...)
	}
}

var mysqlSourceCases = map[string]func(c *changeCase){
	"rows_and_mark": readsRows,
	"earliest": func(c *changeCase) { // the history of t can be decoded, and that of u and w cannot
		c.exec("UPDATE t SET n = 5; CREATE TABLE u (id INT PRIMARY KEY, a INT, b INT); INSERT INTO u VALUES (1, 2, 3); " +
			"ALTER TABLE u MODIFY b INT AFTER id; CREATE TABLE v LIKE u; INSERT INTO v VALUES (4, 5, 6); RENAME TABLE v TO w; " +
			"CREATE TABLE gone LIKE t; INSERT INTO gone SELECT * FROM t; DROP TABLE gone")
		m := c.startingAt(database.BinlogStart{Time: time.Unix(0, 0)})
		m.await(database.EventInsert, 1)
		m.checkpoint()
		m.restore()
		m.converges()
		rows := slices.DeleteFunc(m.events, func(e string) bool { return strings.HasPrefix(e, "schema") || strings.HasPrefix(e, "end") })
		st.Equal(c.t, rows, "insert t 1,0,a", "update t 1,5,a", "read u 1,3,2", "read w 4,5,6")
		m.follows(false, "ALTER TABLE t ADD x INT DEFAULT 3 FIRST; INSERT INTO t VALUES (1, 2, 3, '')")
	},
	"timestamp_and_offset": func(c *changeCase) {
		since := c.nextSecond()
		m := c.mirror().started()
		at := struct {
			File, GTIDs string
			LSN         uint32
		}{}
		st.Must(c.t, json.Unmarshal(m.split.State, &at))
		c.exec("INSERT INTO t VALUES (2, 2, 'b'); FLUSH BINARY LOGS; DELETE FROM t WHERE id = 1")
		for _, start := range []database.BinlogStart{{Time: since}, {File: at.File, Offset: at.LSN}, {GTIDs: at.GTIDs}} {
			m := c.startingAt(start)
			m.await(database.EventDelete, 1) // the mirror never had that row, so it equals the table earlier
			m.converges()
			m.saw("schema t id,n,note", "insert t 2,2,b", "delete t")
		}
		c.startingAt(database.BinlogStart{Time: since.Add(time.Hour)}).fails("in the future")
		table := c.declare("t", "t", "id INT", fmt.Sprintf(", 'scan.startup.mode' = 'timestamp', 'scan.startup.timestamp-millis' = '%d'",
			since.UnixMilli()))
		c.startSQL(table, "SELECT CAST(id AS STRING) FROM t", local.Config{}).becomes("2")
	},
	"partition_is_kept": func(c *changeCase) {
		c.exec("ALTER TABLE t PARTITION BY RANGE (id) (PARTITION a VALUES LESS THAN (5), PARTITION b VALUES LESS THAN (9))")
		m := c.mirrorOf(database.CaptureConfig{Server: c.config, Filter: c.selects, IgnoresTruncate: true}).started()
		c.exec("ALTER TABLE t DROP PARTITION a; INSERT INTO t VALUES (6, 6, '')")
		m.await(database.EventInsert, 1)
		m.saw("truncate t", "insert t 6,6,")
	},
	"sql_shares_the_log": sharedBinlog,
	"percona":            onlineSchemaChange,
}

// sharedBinlog runs transactions over two databases, which every checkpoint must have whole. A resumed job then adds a table.
func sharedBinlog(c *changeCase) {
	c.exec("CREATE DATABASE beside; CREATE TABLE beside.u LIKE t; INSERT INTO beside.u VALUES (1, 0, 'u'); " +
		"CREATE TABLE v1 LIKE t; INSERT INTO v1 VALUES (7, 7, 'v')")
	const shared = ", 'binlog.name' = 'main'"
	tables := c.declare("t", "t", "id INT, n INT", shared) + c.declare("again", "t", "id INT, note STRING", shared) +
		strings.Replace(c.declare("u", "u", "id INT, n INT", shared), "'"+c.name+"'", "'beside'", 1)
	const query = "SELECT CAST(SUM(n) AS STRING) || ' ' || CAST(MAX(n) AS STRING) FROM (SELECT n FROM t UNION ALL SELECT n FROM u) " +
		"HAVING COUNT(*) > 1 UNION ALL SELECT note FROM again" // the transfers begin only after both snapshots
	config := local.Config{CheckpointDir: c.t.TempDir()}
	x := c.startSQL(tables, query, config)
	x.becomes("0 0", "a")
	for i := range 6 {
		if i == 3 {
			x.Inject(x.Actors()[len(x.Actors())-1], "a failure")
			c.exec("ALTER TABLE t ADD x INT FIRST")
		}
		c.exec("BEGIN; UPDATE t SET n = n + 1; UPDATE beside.u SET n = n - 1; COMMIT")
		x.until("the transfer", func(rows []string) bool {
			if len(rows) != 2 || !strings.HasPrefix(rows[0], "0 ") {
				c.t.Fatalf("a checkpoint has %q", rows)
			}
			return rows[0] == fmt.Sprint("0 ", i+1)
		})
	}
	c.exec("XA START 's'; UPDATE beside.u SET n = 50; UPDATE t SET note = 'x'; XA END 's'; XA PREPARE 's'; XA ROLLBACK 's'; " +
		"INSERT INTO t VALUES (0, 2, 0, 'b')")
	x.becomes("0 6", "a", "b")
	x.stop()
	config.Restore = "latest"
	x = c.startSQL(tables+c.declare("v", "v[0-9]", "id INT, note STRING", shared), query+" UNION ALL SELECT note FROM v", config)
	x.becomes("v") // the others are not read again
	c.exec("CREATE TABLE v2 LIKE v1; INSERT INTO v2 VALUES (7, 7, 'w'); INSERT INTO t VALUES (0, 3, 0, 'c')")
	x.becomes("c", "v", "w")
}

func TestOnlyTablesThatAskShareTheBinlog(t *testing.T) {
	sources := func(options ...string) (n int, _ error) {
		var tables string
		for i, option := range options {
			tables += fmt.Sprintf(`CREATE TABLE t%d (id INT, PRIMARY KEY (id) NOT ENFORCED) WITH ('connector' = 'mysql-cdc', 'username' = 'u',
				'hostname' = '127.0.0.1', 'database-name' = 'd%[1]d', 'table-name' = 't'%s);`, i, option)
		}
		job, _ := st.Query(tables, "SELECT COALESCE(CAST(id AS STRING), '') FROM (SELECT id FROM t0 UNION ALL SELECT id FROM t1)")
		for _, node := range job.Graph().Nodes {
			if node.Source != nil {
				n++
			}
		}
		_, err := job.Build()
		return n, err
	}
	const named = ", 'binlog.name' = 'a'"
	for want, options := range [][]string{{named, named}, {"", ""}} {
		if n, err := sources(options...); n != want+1 || err != nil {
			t.Errorf("%q give %d sources, %v", options, n, err)
		}
	}
	_, err := sources(named, named+", 'port' = '1'")
	st.Fails(t, err, "must have the same server")
}

// onlineSchemaChange runs pt-online-schema-change while the table is written, and once more while the job is down.
func onlineSchemaChange(c *changeCase) {
	c.exec("INSERT INTO t (id) WITH RECURSIVE s (i) AS (SELECT 2 UNION ALL SELECT i + 1 FROM s WHERE i < 900) SELECT i FROM s")
	m := c.mirror().started()
	alter := func(clauses string) {
		tool := exec.CommandContext(c.t.Context(), "pt-online-schema-change", "--execute", "--no-version-check", "--no-check-alter",
			"--recursion-method=none", "--critical-load=Threads_running=999", "--max-load=Threads_running=999", "--chunk-size=100",
			"--alter", clauses, fmt.Sprintf("h=127.0.0.1,P=%d,u=root,D=%s,t=t", c.Port, c.name))
		var out lockedBuffer
		tool.Stdout, tool.Stderr = &out, &out
		st.Must(c.t, tool.Start())
		done, i := make(chan error, 1), 0
		go func() { done <- tool.Wait() }()
		wait.Until(c.t, "the tool has ended", func() bool {
			i++
			c.db.Exec(fmt.Sprintf("UPDATE t SET note = '%d' WHERE id = %[1]d; DELETE FROM t WHERE id = 900 - %[1]d", i)) // it may deadlock
			return len(done) > 0
		})
		if err := <-done; err != nil {
			c.t.Fatalf("%v: %s", err, out.text)
		}
	}
	alter("ADD a INT NOT NULL DEFAULT 4 AFTER id, MODIFY n BIGINT")
	if m.converges(); m.counts[database.EventReload] != 0 {
		c.t.Errorf("the table was read again: %s", m.log.text)
	}
	m.checkpoint()
	m.stop()
	alter("CHANGE a b INT NOT NULL DEFAULT 4")
	alter("DROP n")
	m.restore()
	m.converges()
}

// failOverCapture moves a job to a replica, in the middle of a snapshot and with DDL on both servers.
func failOverCapture(t *testing.T, primary *server) {
	second := loggingServer(t, 2)
	reset, follow, stop := "RESET MASTER", "CHANGE MASTER TO MASTER_HOST = '127.0.0.1', MASTER_PORT = %d, MASTER_USER = 'root', "+
		"MASTER_USE_GTID = slave_pos; START SLAVE", "STOP SLAVE"
	if onMySQL {
		reset, follow, stop = "RESET BINARY LOGS AND GTIDS", "CHANGE REPLICATION SOURCE TO SOURCE_HOST = '127.0.0.1', SOURCE_PORT = %d, "+
			"SOURCE_USER = 'root', SOURCE_AUTO_POSITION = 1; START REPLICA", "STOP REPLICA"
	}
	primary.Kill() // ends the connections of earlier cases, which would block the reset
	primary.Start()
	primary.exec(reset)
	second.exec("FLUSH BINARY LOGS; " + fmt.Sprintf(follow, primary.Port))
	c := newChangeCase(t, primary, "moving")
	c.exec("CREATE TABLE h (n INT); INSERT INTO h VALUES (1), (1)") // its snapshot ends before the failover, at a place of the first log
	c.exec("INSERT INTO t (id) WITH RECURSIVE s (i) AS (SELECT 2 UNION ALL SELECT i + 1 FROM s WHERE i < 900) SELECT i FROM s")
	m := c.mirror()
	m.await(database.EventRead, 100)
	m.checkpoint()
	m.stop()
	c.exec("DELETE FROM t WHERE id < 50; ALTER TABLE t ADD a INT DEFAULT 1 FIRST; CREATE TABLE last (id INT PRIMARY KEY)")
	wait.For(t, "the replica has caught up", func() error { _, err := second.db.Exec("SELECT * FROM moving.last"); return err })
	second.exec(stop)
	primary.Kill()
	second.db.SetMaxOpenConns(1)
	second.exec("USE moving; ALTER TABLE t DROP n; UPDATE t SET a = 2 WHERE id % 2 = 0; INSERT INTO last VALUES (1); " +
		"INSERT INTO h VALUES (2)")
	c.server, m.config.Server = second, second.config
	m.restore()
	m.converges()
	m.reachesMark()
}

// mysqlReportedCases repeat faults that users have reported. Those about values are in package pipeline.
var mysqlReportedCases = map[string]func(c *changeCase){
	// Flink CDC forgot the columns of a table that was made under another name and then renamed to a captured one.
	"swapped_then_restored": func(c *changeCase) {
		m := c.mirrorOf(database.CaptureConfig{Server: c.config, Tables: []database.TableName{{Schema: c.name, Name: "t"}}}).started()
		c.exec("CREATE TABLE tmp (x TEXT, id INT PRIMARY KEY); RENAME TABLE t TO del, tmp TO t; DROP TABLE del; INSERT INTO t VALUES ('x', 5)")
		m.converges()
		m.checkpoint()
		m.restore()
		m.follows(false, "INSERT INTO t VALUES ('y', 6)")
	},
	// Debezium's parser stopped at FLUSH TABLE, and Flink CDC's at a COLLATE after the default of a number, and at ZEROFILL alone.
	"unusual_statements": func(c *changeCase) {
		m := c.mirror().started()
		m.follows(false, "FLUSH TABLE; ANALYZE TABLE t; UPDATE t SET n = 1",
			"ALTER TABLE t ADD gone TINYINT DEFAULT '0' COLLATE 'utf8mb4_general_ci'; UPDATE t SET gone = -1",
			"ALTER TABLE t ADD z INT ZEROFILL; UPDATE t SET z = 4000000000")
	},
	// Flink CDC replaced NULL by the column's default (apache/flink-cdc#1615), and failed at ADD with parentheses (#923).
	"null_beside_a_default": func(c *changeCase) {
		c.mirror().started().follows(false, "ALTER TABLE t ADD(\n paid TINYINT DEFAULT 3 NOT NULL COMMENT '否, (是)'\n)",
			"ALTER TABLE t ADD age INT DEFAULT '100'; INSERT INTO t (id, age) VALUES (2, NULL)")
	},
	// Debezium's parser stopped at each of these (debezium/dbz#360, #1272, #690, and DBZ-9634).
	"keywords_and_character_sets": func(c *changeCase) {
		m := c.mirror().started()
		m.follows(false, "ALTER TABLE t CHANGE n sum INT(11) DEFAULT NULL; UPDATE t SET sum = 5")
		for i, statement := range []string{
			"ALTER TABLE t MODIFY note VARCHAR(512) UNICODE", "ALTER DATABASE " + c.name + " /*!40100 DEFAULT CHARACTER SET utf8mb4 */",
			"ALTER TABLE t CONVERT TO CHARSET latin1", "RENAME TABLES t TO u, u TO t",
		} {
			c.exec(fmt.Sprintf("%s; INSERT INTO t VALUES (%d, 0, 'Größe')", statement, 2+i))
			m.converges()
		}
	},
	// Flink CDC compared the keys of its chunks otherwise than a collation that ignores case, and lost changes (FLINK-39749).
	"keys_that_ignore_case": func(c *changeCase) {
		c.exec("CREATE TABLE u (id VARCHAR(9) COLLATE utf8mb4_general_ci PRIMARY KEY, n INT); INSERT INTO u WITH RECURSIVE s (i) AS " +
			"(SELECT 0 UNION ALL SELECT i + 1 FROM s WHERE i < 900) SELECT CONCAT(SUBSTR('0aBcZ', 1 + i % 5, 1), i), i FROM s")
		m := c.mirror()
		m.await(database.EventRead, 300)
		m.checkpoint()
		c.exec("UPDATE u SET id = UPPER(id) WHERE n % 7 = 0; UPDATE u SET n = -n WHERE n % 3 = 0; DELETE FROM u WHERE n % 11 = 0")
		m.restore()
		m.converges()
	},
	// Flink CDC never finished a snapshot whose keys exceed the largest signed integer.
	"unsigned_keys": func(c *changeCase) {
		c.exec("CREATE TABLE u (id BIGINT UNSIGNED PRIMARY KEY); INSERT INTO u WITH RECURSIVE s (i) AS " +
			"(SELECT 0 UNION ALL SELECT i + 1 FROM s WHERE i < 900) SELECT 18446744073709551615 - i FROM s")
		m := c.mirror()
		m.await(database.EventRead, 300)
		m.checkpoint()
		m.restore()
		m.converges()
	},
	// Materialize failed, and PeerDB had numbers for labels, when the labels of an ENUM changed.
	"labels_reordered": func(c *changeCase) {
		c.exec("ALTER TABLE t ADD e ENUM('sms', 'mail') NOT NULL")
		m := c.mirror().started()
		m.stop()
		c.exec("INSERT INTO t VALUES (2, 2, '', 'mail'); ALTER TABLE t MODIFY e ENUM('fax', 'mail', 'sms') NOT NULL; " +
			"INSERT INTO t VALUES (3, 3, '', 'fax'), (4, 4, '', 'sms')")
		m.restore()
		m.converges()
	},
	// Flink CDC emitted changes from before the start time, if the job was restored before it had found that.
	"restored_before_the_start": func(c *changeCase) {
		m := c.startingAt(database.BinlogStart{Time: c.nextSecond()})
		m.checkpoint()
		m.restore()
		c.exec("INSERT INTO t VALUES (2, 2, '')")
		m.await(database.EventInsert, 1)
		st.Equal(c.t, m.lines(), "t has id,n,note", "t: 2,2,")
	},
}
