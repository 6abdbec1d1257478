package chaos

import (
	"bufio"
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/testing/servertest"
	"github.com/weirstream/weir/web/client"
)

// copyJob keeps the table o equal to t, by the key id.
func copyJob(columns, source, sink string) string {
	return declare("t", columns, "id", source) + declare("o", columns, "id", sink) + "INSERT INTO o SELECT * FROM t"
}

// copying creates the tables t and o with the same columns, runs more statements, and starts a job that copies t to o.
func (p *pipeline) copying(columns, then string) {
	p.t.Helper()
	definition := "(" + strings.ReplaceAll(columns, "STRING", "TEXT") + ", PRIMARY KEY (id)); "
	p.exec("CREATE TABLE t " + definition + "CREATE TABLE o " + definition + then)
	p.submit(copyJob(columns, p.cdc("t"), p.jdbc("o")))
}

const (
	allOfO       = "SELECT * FROM o"
	noCheckpoint = "SET 'execution.checkpointing.interval' = '1 h';\n"
)

// TestPipelineCases has troubles of pipelines between databases, as users of such systems have reported them. Each ends with the right
// rows, or with a failure that names the cause.
func TestPipelineCases(t *testing.T) {
	postgres := servertest.Postgres(t)
	mariadb := servertest.MariaDB(t, "--log-bin=log", "--binlog-format=ROW", "--server-id=1", "--default-time-zone=+08:00",
		"--character-set-server=utf8mb4", "--binlog-ignore-db=mariadb_not_logged", "--max-allowed-packet=4M")
	s := newSQLScene(t, 1, 64)
	run := func(server *servertest.Database, name string, test func(p *pipeline)) {
		t.Run(name, func(t *testing.T) {
			p := newPipeline(t, s, server, name)
			if !strings.HasSuffix(name, "no_checkpoints") { // that job is not on the cluster
				defer p.cancel() // also after a failure, because a job that is left running fails later cases
			}
			test(p)
		})
	}
	var all sync.WaitGroup
	for name, test := range postgresCases {
		all.Go(func() { run(postgres, "postgres_"+name, test) })
	}
	for name, test := range mariadbCases {
		all.Go(func() { run(mariadb, "mariadb_"+name, test) })
	}
	all.Wait()
	// These disturb all jobs of a server or of the node.
	run(mariadb, "mariadb_read_only", readOnlyForAMoment)
	t.Run("kill_in_snapshot", func(t *testing.T) { killInSnapshot(t, s, postgres, mariadb) })
	run(postgres, "postgres_shutdown", func(p *pipeline) {
		p.exec("CREATE TABLE t (id INT PRIMARY KEY); CREATE TABLE o (id INT PRIMARY KEY); INSERT INTO t VALUES (1)")
		p.submit(noCheckpoint + copyJob("id INT", p.cdc("t"), p.jdbc("o")))
		p.expect(allOfO, "1")
		p.call("a checkpoint", func(cl *client.Client) error {
			job, err := p.newest()
			return errors.Join(err, cl.Checkpoint(p.t.Context(), job.ID))
		})
		p.expect("SELECT flush_lsn IS NOT NULL FROM pg_stat_replication", "true")
		p.exec("INSERT INTO t VALUES (2)")
		p.expect(allOfO, "1 2")
		select {
		case <-postgres.ShutDown():
		case <-time.After(patience):
			p.t.Error("the server waits for the next checkpoint of the job")
		}
	})
}

// killInSnapshot kills the node when rows have reached the sinks and no periodic checkpoint is due yet. The tables change
// before it is back.
func killInSnapshot(t *testing.T, s *scene, postgres, mariadb *servertest.Database) {
	const replace = "DELETE FROM t WHERE id < 3; INSERT INTO t (id) VALUES (2), (3)"
	cases := []struct {
		server                            *servertest.Database
		name, where, meanwhile, rows, why string
		*pipeline
	}{
		{server: postgres, name: "killed", meanwhile: replace, rows: "2 3"},
		{server: postgres, name: "killed_and_updated", where: " WHERE v IS NULL", meanwhile: "UPDATE t SET v = 1 WHERE id = 1", rows: "2"},
		{server: postgres, name: "killed_and_truncated", meanwhile: "TRUNCATE t", why: "truncated"},
		{server: mariadb, name: "killed_and_key_moved", meanwhile: replace + "; ALTER TABLE t ADD x INT DEFAULT 7 FIRST", rows: "2 3"},
		{server: mariadb, name: "killed_and_replaced", meanwhile: "CREATE OR REPLACE TABLE t (id INT PRIMARY KEY, v INT)", why: "replaced"},
	}
	for i := range cases {
		p := newPipeline(t, s, cases[i].server, cases[i].name)
		p.exec("CREATE TABLE t (id INT PRIMARY KEY, v INT); CREATE TABLE o (id INT PRIMARY KEY, v INT); INSERT INTO t (id) VALUES (1), (2)")
		p.submit(noCheckpoint + copyJob("id INT, v INT", p.cdc("t"), p.jdbc("o")) + cases[i].where)
		p.expect("SELECT id FROM o", "1 2")
		cases[i].pipeline = p
	}
	n := s.cluster.regular()[0]
	s.cluster.end(n, syscall.SIGKILL, 0)
	for _, c := range cases {
		c.exec(c.meanwhile)
	}
	cases[0].start(n)
	for _, c := range cases {
		if c.why != "" {
			c.fails(c.why)
		} else {
			c.expect("SELECT id FROM o", c.rows)
		}
		c.cancel()
	}
}

func readOnlyForAMoment(p *pipeline) {
	p.exec("CREATE TABLE t (id INT PRIMARY KEY); CREATE TABLE o LIKE t; INSERT INTO t VALUES (1); CREATE USER writer@localhost; " +
		"GRANT ALL ON " + p.name + ".* TO writer@localhost; SET GLOBAL userstat = ON, read_only = ON")
	p.submit(copyJob("id INT", p.cdc("t"), strings.Replace(p.jdbc("o"), "'root'", "'writer'", 1)))
	p.expect("SELECT total_connections > 1 FROM information_schema.user_statistics WHERE user = 'writer'", "1")
	p.exec("SET GLOBAL read_only = OFF")
	p.expect(allOfO, "1")
}

var postgresCases = map[string]func(p *pipeline){
	"latest_offset": func(p *pipeline) {
		p.exec("CREATE TABLE t (id INT PRIMARY KEY, v TEXT); INSERT INTO t VALUES (1, 'a'), (2, 'b'); " +
			"CREATE TABLE o (LIKE t INCLUDING ALL); INSERT INTO o TABLE t")
		p.submit(copyJob("id INT, v STRING NOT NULL", p.cdc("t")+", 'scan.startup.mode' = 'latest-offset'", p.jdbc("o")))
		p.expect("SELECT confirmed_flush_lsn IS NOT NULL FROM pg_replication_slots WHERE database = current_database()", "true")
		p.exec("DELETE FROM t WHERE id = 1; INSERT INTO t VALUES (3, 'c')")
		p.expect(allOfO, "2,b 3,c")
	},
	"latest_offset_filtered": latestOffsetFiltered,
	"upgrade": func(p *pipeline) { // from a job with state to one without, and then to other columns: neither loses state
		p.exec("CREATE TABLE t (id INT PRIMARY KEY, v TEXT, w TEXT); CREATE TABLE o (LIKE t INCLUDING ALL); INSERT INTO t VALUES (1), (2), (3)")
		p.submit(copyJob("id INT, v STRING", p.cdc("t"), p.jdbc("o")) + " WHERE v IS NULL")
		p.expect("SELECT id FROM o", "1 2 3")
		p.submit(copyJob("id INT, v STRING", p.cdc("t"), p.jdbc("o")), "--upgrade", p.name)
		p.exec("DELETE FROM t WHERE id = 2")
		p.submit(copyJob("id INT, v STRING, w STRING", p.cdc("t"), p.jdbc("o")), "--upgrade", p.name)
		p.exec("DELETE FROM t WHERE id = 1; INSERT INTO t VALUES (4, 'v', 'w')")
		p.expect(allOfO, "3,, 4,v,w")
	},
	"watermark": func(p *pipeline) {
		p.exec("CREATE TABLE t (id INT PRIMARY KEY, ts TIMESTAMP(3) NOT NULL); CREATE TABLE o (LIKE t INCLUDING ALL); " +
			"INSERT INTO t VALUES (1, now()), (2, now())")
		p.submit(copyJob("id INT, ts TIMESTAMP(3), WATERMARK FOR ts AS ts", p.cdc("t"), p.jdbc("o")))
		p.expect("SELECT id FROM o", "1 2")
		p.exec("DELETE FROM t WHERE id = 1")
		p.expect("SELECT id FROM o", "2")
	},
	"join_update": func(p *pipeline) {
		p.exec("CREATE TABLE a (id INT PRIMARY KEY, c INT); CREATE TABLE b (id INT PRIMARY KEY, name TEXT); " +
			"CREATE TABLE o (LIKE b INCLUDING ALL); " +
			"INSERT INTO b VALUES (1, 'x'); INSERT INTO a SELECT generate_series(1, 3000), 1")
		p.submit("SET 'table.exec.sink.delete-delay' = '1 h'; " +
			"SET 'parallelism.default' = '2';\n" + declare("a", "id INT, c INT", "id", p.cdc("a")) +
			declare("b", "id INT, name STRING", "id", p.cdc("b")) + declare("o", "id INT, name STRING", "id", p.jdbc("o")) +
			"INSERT INTO o SELECT a.id, name FROM a JOIN b ON a.c = b.id")
		p.expect("SELECT count(*) FROM o", "3000")
		p.exec("CREATE TABLE notes (id INT PRIMARY KEY REFERENCES o ON DELETE CASCADE); INSERT INTO notes SELECT id FROM o; " +
			"UPDATE b SET name = 'y'; DELETE FROM a WHERE id = 7")
		p.expect("SELECT name, count(*) FROM o GROUP BY name", "y,2999")
		p.expect("SELECT count(*) FROM notes", "2999")
	},
	"table_swapped": func(p *pipeline) {
		p.copying("id INT", "INSERT INTO t VALUES (1)")
		p.expect(allOfO, "1")
		p.exec("INSERT INTO t VALUES (2)")
		p.expect(allOfO, "1 2")
		p.exec("CREATE TABLE t2 (LIKE t INCLUDING ALL); ALTER TABLE t RENAME TO old; ALTER TABLE t2 RENAME TO t")
		p.fails("replaced")
	},
	"inheritance": func(p *pipeline) {
		p.copying("id INT, v INT", "CREATE TABLE child () INHERITS (t); INSERT INTO child VALUES (1)")
		p.fails("child inherits")
		p.exec("UPDATE t SET v = 1")
	},
	"partitions": func(p *pipeline) { // the log has only the key of the old row, and calls it whole
		p.exec("CREATE TABLE t (id INT PRIMARY KEY, v TEXT) PARTITION BY LIST (id); " +
			"ALTER TABLE t ALTER v SET STORAGE EXTERNAL, REPLICA IDENTITY FULL; " +
			"CREATE TABLE t1 PARTITION OF t FOR VALUES IN (1, 2); CREATE TABLE o (id INT PRIMARY KEY, v TEXT); " +
			"INSERT INTO t VALUES (1, repeat('x', 9000))")
		p.submit(copyJob("id INT, v STRING", p.cdc("t"), p.jdbc("o")))
		p.expect("SELECT id, length(v) FROM o", "1,9000")
		p.exec("UPDATE t SET id = 2; CREATE TABLE t2 PARTITION OF t DEFAULT; INSERT INTO t VALUES (3, 'x')")
		p.expect("SELECT id, length(v) FROM o", "2,9000 3,1")
		p.exec("DROP TABLE t1")
		p.fails("a partition of the table was dropped")
	},
	"toast_versions": func(p *pipeline) {
		p.exec("CREATE TABLE t (id INT PRIMARY KEY, n INT, v TEXT); ALTER TABLE t ALTER v SET STORAGE EXTERNAL; " +
			"CREATE TABLE o (n INT, size INT); INSERT INTO t VALUES (1, 0, repeat('x', 9000))")
		p.submit(declare("t", "id INT, n INT, v STRING", "id", p.cdc("t")) + "CREATE TEMPORARY TABLE o (n INT, size INT) WITH (" + p.jdbc("o") + ");" +
			"INSERT INTO o SELECT n, CHAR_LENGTH(v) FROM TO_CHANGELOG(TABLE t)")
		p.expect("SELECT DISTINCT * FROM o", "0,9000")
		p.exec("UPDATE t SET n = 1; UPDATE t SET n = 2; UPDATE t SET n = 3")
		p.expect("SELECT DISTINCT * FROM o", "0,9000 1,9000 2,9000 3,9000")
	},
	"fresh_start_after_truncate": func(p *pipeline) {
		p.copying("id INT", "INSERT INTO t VALUES (1)")
		p.expect(allOfO, "1")
		p.exec("INSERT INTO t VALUES (2); TRUNCATE t; INSERT INTO t VALUES (3)")
		p.fails("truncated")
		p.exec("TRUNCATE o")
		p.submit(copyJob("id INT", p.cdc("t"), p.jdbc("o")))
		p.expect(allOfO, "3")
		p.exec("INSERT INTO t VALUES (4)")
		p.expect(allOfO, "3 4")
	},
	"values": func(p *pipeline) { // by the snapshot, by the log and by jdbc
		const row = `'{1,NULL,-2147483648}', '{{"a b","\\\""},{NULL,"NULL"}}', '{"\\x00ff"}', '2024-03-05 10:00:00.5+08', 1e300, true)`
		const columns = "id INT, a ARRAY<INT>, b ARRAY<ARRAY<STRING>>, c ARRAY<BYTES>, ts TIMESTAMP_LTZ(3), f DOUBLE, y BOOLEAN"
		p.exec("CREATE TABLE t (id INT PRIMARY KEY, a INT[], b TEXT[][], c BYTEA[], ts TIMESTAMPTZ, f FLOAT8, y BOOL); " +
			"CREATE TABLE o (LIKE t INCLUDING ALL); CREATE TABLE o2 (LIKE o INCLUDING ALL); INSERT INTO t VALUES (1, " + row)
		p.submit(copyJob(columns, p.cdc("t"), p.jdbc("o")))
		p.expect("SELECT id FROM o", "1")
		p.exec("INSERT INTO t VALUES (2, " + row)
		p.expect("SELECT id FROM (TABLE o INTERSECT TABLE t) x", "1 2")
		p.cancel()
		p.submit(copyJob(columns, p.jdbc("t"), p.jdbc("o2")))
		p.expect("SELECT id FROM (TABLE o2 INTERSECT TABLE t) x", "1 2")
	},
	"before_the_era": func(p *pipeline) {
		p.exec("CREATE TABLE t (id INT PRIMARY KEY, d DATE); CREATE TABLE o (id INT PRIMARY KEY, days INT); " +
			"INSERT INTO t VALUES (1, '0044-03-15 BC'), (2, '0001-02-29 BC')")
		p.submit(declare("t", "id INT, d DATE", "id", p.cdc("t")) + declare("o", "id INT, days INT", "id", p.jdbc("o")) +
			"INSERT INTO o SELECT id, TIMESTAMPDIFF(DAY, DATE '1970-01-01', d) FROM t")
		p.expect("SELECT days = d - DATE '1970-01-01' FROM o JOIN t USING (id)", "true true")
	},
	"sink_altered": func(p *pipeline) {
		p.copying("id INT, v BIGINT", "ALTER TABLE o ALTER v TYPE INT; INSERT INTO t VALUES (1, 1)")
		p.expect(allOfO, "1,1")
		p.exec("ALTER TABLE o ALTER v TYPE TEXT; UPDATE t SET v = 5000000000")
		p.expect(allOfO, "1,5000000000")
	},
	"second_unique_key": secondUniqueKey,
	"shards":            shards,
	"no_checkpoints": func(p *pipeline) {
		p.exec("CREATE TABLE t (id INT PRIMARY KEY); CREATE TABLE o (id INT PRIMARY KEY)")
		ctx, cancel := context.WithTimeout(p.t.Context(), patience)
		defer cancel()
		cmd := exec.CommandContext(ctx, p.cluster.options.Node, "sql", "--local", "-e", copyJob("id INT", p.cdc("t"), p.jdbc("o")))
		stderr, err := cmd.StderrPipe()
		if err = errors.Join(err, cmd.Start()); err != nil {
			p.t.Fatal(err)
		}
		warned := false
		for lines := bufio.NewScanner(stderr); !warned && lines.Scan(); {
			warned = strings.Contains(lines.Text(), "warning: the job takes no checkpoints, so its replication slot never advances")
		}
		cancel()
		if err := cmd.Wait(); !warned {
			p.t.Error("a local job without checkpoints does not warn about its slot:", err)
		}
	},
	"lookup_of_missing_key": func(p *pipeline) {
		p.exec("CREATE TABLE t (id INT PRIMARY KEY, k INT); CREATE TABLE d (id INT PRIMARY KEY, v TEXT); " +
			"CREATE TABLE o (LIKE d INCLUDING ALL); " +
			"INSERT INTO t VALUES (1, 7)")
		cache := ", 'lookup.cache' = 'PARTIAL', 'lookup.partial-cache.expire-after-write' = '1 h', " +
			"'lookup.partial-cache.cache-missing-key' = 'false'"
		p.submit(declare("t", "id INT, k INT, p AS PROCTIME()", "id", p.cdc("t")) + declare("d", "id INT, v STRING", "id", p.jdbc("d")+cache) +
			declare("o", "id INT, v STRING", "id", p.jdbc("o")) + "INSERT INTO o SELECT t.id, v FROM t LEFT JOIN d " +
			"FOR SYSTEM_TIME AS OF t.p ON k = d.id")
		p.expect(allOfO, "1,")
		// In a transaction of its own: PostgreSQL streams a commit as soon as it is flushed, which is before queries can see it.
		p.exec("INSERT INTO d VALUES (7, 'found')")
		p.exec("INSERT INTO t VALUES (2, 7); DELETE FROM t WHERE id = 1")
		p.expect(allOfO, "2,found")
	},
}

// An update takes a row that the job has never seen out of the result.
func latestOffsetFiltered(p *pipeline) {
	p.exec("CREATE TABLE t (id INT PRIMARY KEY, v INT); INSERT INTO t VALUES (1, 1), (2, 1), (3, 1); " +
		"CREATE TABLE o (id INT PRIMARY KEY, v INT); INSERT INTO o SELECT * FROM t")
	p.submit(copyJob("id INT, v INT", p.cdc("t")+", 'scan.startup.mode' = 'latest-offset'", p.jdbc("o")) + " WHERE v > 0")
	p.until("the job follows the log", func() error {
		p.exec("UPDATE t SET v = v + 1 WHERE id = 3")
		got, err := p.rows("SELECT id FROM o WHERE v > 1")
		return errors.Join(err, differences(got, []string{"3"}))
	})
	p.exec("UPDATE t SET v = 0 WHERE id = 1")
	p.expect("SELECT id FROM o", "2 3")
}

// Tables of one pattern have the same keys. Their rows stay apart, whether or not the job declares the table's name.
func shards(p *pipeline) {
	p.exec("CREATE TABLE t_1 (id INT PRIMARY KEY, v INT); CREATE TABLE t_2 (id INT PRIMARY KEY, v INT); " +
		"CREATE TABLE o (shard VARCHAR(9), id INT, v INT, PRIMARY KEY (shard, id)); CREATE TABLE sums (id INT PRIMARY KEY, v INT); " +
		"CREATE TABLE merged (id INT PRIMARY KEY, v INT); INSERT INTO t_1 VALUES (1, 1), (2, 2); INSERT INTO t_2 VALUES (1, 10)")
	pattern := func(slot string) string { return strings.Replace(p.cdc(slot), "'"+slot+"'", `'t_\d+'`, 1) }
	p.submit(declare("named", "shard STRING METADATA FROM 'table_name' VIRTUAL, id INT, v INT", "id", pattern("a")) +
		declare("t", "id INT, v INT", "id", pattern("b")) + declare("o", "shard STRING, id INT, v INT", "shard, id", p.jdbc("o")) +
		declare("sums", "id INT, v INT", "id", p.jdbc("sums")) + declare("merged", "id INT, v INT", "id", p.jdbc("merged")) +
		"EXECUTE STATEMENT SET BEGIN INSERT INTO o SELECT * FROM named; INSERT INTO sums SELECT id, SUM(v) FROM t GROUP BY id; " +
		"INSERT INTO merged SELECT * FROM t; END")
	p.expect(allOfO, "t_1,1,1 t_1,2,2 t_2,1,10")
	p.expect("SELECT * FROM sums", "1,11 2,2")
	p.exec("DELETE FROM t_2; INSERT INTO t_2 VALUES (2, 20); DELETE FROM t_1 WHERE id = 2")
	p.expect(allOfO, "t_1,1,1 t_2,2,20")
	p.expect("SELECT * FROM sums", "1,1 2,20")
	p.expect("SELECT * FROM merged", "1,1 2,20")
}

// Rows pass a unique value on, and then exchange two, within one batch of the sink. A real conflict fails the job.
func secondUniqueKey(p *pipeline) {
	p.copying("id INT, login VARCHAR(9)", "ALTER TABLE o ADD UNIQUE (login); INSERT INTO t VALUES (1, 'a')")
	p.expect(allOfO, "1,a")
	p.exec("BEGIN; INSERT INTO t VALUES (2, 'b'); UPDATE t SET login = 'c' WHERE id = 1; UPDATE t SET login = 'a' WHERE id = 2; COMMIT")
	p.expect(allOfO, "1,c 2,a")
	p.exec("BEGIN; UPDATE t SET login = 'x' WHERE id = 1; UPDATE t SET login = 'c' WHERE id = 2; UPDATE t SET login = 'a' WHERE id = 1; " +
		"COMMIT")
	p.expect(allOfO, "1,a 2,c")
	p.exec("INSERT INTO t VALUES (3, 'a')")
	p.fails("conflict in a unique index")
}

var mariadbCases = map[string]func(p *pipeline){
	"second_unique_key":      secondUniqueKey,
	"shards":                 shards,
	"latest_offset_filtered": latestOffsetFiltered,
	"key_changes_case": func(p *pipeline) {
		p.exec("CREATE TABLE t (id VARCHAR(9) PRIMARY KEY); CREATE TABLE o LIKE t; INSERT INTO t SELECT CONCAT('K', seq) FROM seq_1_to_40")
		p.submit("SET 'parallelism.default' = '4';" + copyJob("id STRING", p.cdc("t"), p.jdbc("o")))
		p.expect("SELECT COUNT(*) FROM o", "40")
		p.exec("UPDATE t SET id = LOWER(id); DELETE FROM t WHERE id = 'k7'")
		p.expect("SELECT COUNT(*), SUM(BINARY id LIKE 'k%'), SUM(id = 'k7') FROM o", "39,39,0")
	},
	"packet_limit": func(p *pipeline) {
		p.exec("CREATE TABLE t (id INT PRIMARY KEY, v MEDIUMTEXT); CREATE TABLE o LIKE t; " +
			"INSERT INTO t SELECT seq, REPEAT('x', 200000) FROM seq_1_to_30")
		p.submit(copyJob("id INT, v STRING", p.jdbc("t"), p.jdbc("o")))
		p.expect("SELECT COUNT(*), MIN(LENGTH(v)) FROM o", "30,200000")
	},
	"values": func(p *pipeline) { // by the snapshot, by the log and by jdbc, on a server whose zone is not UTC
		const row = "'2024-01-01 12:00:00', '2024-01-01 12:00:00.25', 0x12, 'abc', '👍', '0000-00-00')"
		const columns = "id INT, ts TIMESTAMP_LTZ(0), dt TIMESTAMP(3), b BINARY(1), s STRING, e STRING, d DATE"
		const same = "SELECT id FROM %s o JOIN t USING (id, ts, dt, b, s) WHERE BINARY o.e = BINARY '👍' AND o.d IS NULL"
		p.exec("CREATE TABLE t (id INT PRIMARY KEY, ts TIMESTAMP NULL, dt DATETIME(3), b BIT(8), s VARBINARY(9), e ENUM('none', '👍'), d DATE); " +
			"CREATE TABLE o LIKE t; ALTER TABLE o MODIFY e TEXT; CREATE TABLE o2 LIKE o; INSERT INTO t VALUES (1, " + row)
		p.submit(copyJob(columns, p.cdc("t"), p.jdbc("o")))
		p.expect(strings.Replace(same, "%s", "o", 1), "1")
		p.exec("INSERT INTO t VALUES (2, " + row)
		p.expect(strings.Replace(same, "%s", "o", 1), "1 2")
		p.cancel()
		p.submit(copyJob(columns, p.jdbc("t"), p.jdbc("o2")))
		p.expect(strings.Replace(same, "%s", "o2", 1), "1 2")
	},
	"altered_while_stopped": func(p *pipeline) {
		p.copying("id INT, name STRING", "INSERT INTO t VALUES (1, 'a')")
		p.expect(allOfO, "1,a")
		dir := p.t.TempDir()
		p.command("stop", p.name, "--savepoint-dir", dir)
		savepoints, err := os.ReadDir(dir)
		if len(savepoints) != 1 {
			p.t.Fatal(savepoints, err)
		}
		p.exec("ALTER TABLE t ADD note TEXT AFTER id; INSERT INTO t VALUES (2, 'note', 'b'); ALTER TABLE t MODIFY note TEXT AFTER name")
		p.submit("SET 'execution.savepoint.path' = '" + filepath.Join(dir, savepoints[0].Name()) + "';" +
			copyJob("id INT, name STRING", p.cdc("t"), p.jdbc("o")))
		p.expect(allOfO, "1,a 2,b")
	},
	"not_logged": func(p *pipeline) {
		p.copying("id INT", "DO 0")
		p.fails("binlog-ignore-db")
	},
	"system_versioning": func(p *pipeline) {
		p.copying("id INT", "ALTER TABLE t ADD SYSTEM VERSIONING")
		p.fails("SYSTEM VERSIONING")
	},
	"compressed_column": func(p *pipeline) {
		p.copying("id INT", "ALTER TABLE t ADD v TEXT COMPRESSED")
		p.fails("column v is COMPRESSED")
	},
}
