package database_test

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/internal/testing/wait"
	st "github.com/weirstream/weir/sql/storetest"
)

func TestBinlogIntoLog(t *testing.T) {
	database.LowerLimits()
	t.Parallel()
	cases := maps.Clone(mysqlLogCases)
	for name, table := range map[string]loggedTable{
		"integer":   {columns: "k BIGINT", key: "$ - 900"},
		"collated":  {columns: "k VARCHAR(9) CHARSET latin1 COLLATE latin1_general_ci", key: "CONCAT(SUBSTR('aBcZé_', 1 + $ % 6, 1), $)"},
		"composite": {columns: "k ENUM('z', 'b', 'a'), j DECIMAL(6, 1)", key: "1 + $ % 3, ($ - 900) * 0.5"},
		"xa":        {columns: "k INT", key: "$", xa: true},
		"myisam":    {columns: "k TIME, j VARCHAR(4)", key: "SEC_TO_TIME(($ % 90 - 9) * 9000), CONCAT($)", options: "ENGINE = MyISAM"},
	} {
		cases["log_snapshot_"+name] = table.writesDuringSnapshot
	}
	s := loggingServer(t, 1)
	runCases(t, s, cases)
	runCases(t, s, map[string]func(c *changeCase){"log_failover": failOverLog})
	if !onMySQL {
		return
	}
	runCases(t, s, map[string]func(c *changeCase){"log_slow_commit": slowCommit})
	runCases(t, s, map[string]func(c *changeCase){"log_beside_xa": snapshotBesideXA})
	runCases(t, s, map[string]func(c *changeCase){"log_unordered_commits": unorderedCommits})
	s.exec("SET GLOBAL gtid_mode = ON_PERMISSIVE; SET GLOBAL gtid_mode = OFF_PERMISSIVE; SET GLOBAL gtid_mode = OFF; " +
		"SET GLOBAL binlog_transaction_compression = ON")
	runCases(t, s, map[string]func(c *changeCase){"log_snapshot_without_gtids": cases["log_snapshot_integer"]})
	runCases(t, s, map[string]func(c *changeCase){"log_slow_commit_without_gtids": slowCommit})
}

// failOverLog gives the server another ID during a snapshot, which makes the places of its pages void. No change may be lost.
func failOverLog(c *changeCase) {
	c.exec("INSERT INTO t SELECT i + 2, 0, '' FROM " + counting(299))
	m := c.logOf(database.SnapshotConfig{ChunkRows: 100})
	m.listsOnly = true
	m.await(database.EventRead, 150)
	m.checkpoint()
	m.stop()
	c.exec("DELETE FROM t WHERE id IN (1, 300); ALTER TABLE t DROP note; SET GLOBAL server_id = 2")
	m.events = nil
	m.restore()
	m.catchUp()
	if m.events[0] != "delete t 1,0,a" || m.counts[database.EventRead] != 299 || len(m.events) != 1+99 || !m.log.has("has failed over") {
		c.t.Errorf("the events were %v, from %s on; log: %s", m.counts, m.events[0], m.log.text)
	}
}

func unorderedCommits(c *changeCase) {
	c.exec("SET GLOBAL binlog_order_commits = OFF")
	defer c.exec("SET GLOBAL binlog_order_commits = ON")
	for _, log := range []bool{false, true} {
		plan, err := database.DescribeCapture(c.t.Context(), database.CaptureConfig{Server: c.config, Filter: c.selects, Log: log})
		if err != nil || strings.Contains(fmt.Sprint(plan.Problems), "binlog_order_commits") != log {
			c.t.Errorf("for a log (%t), the problems are %v: %v", log, plan.Problems, err)
		}
	}
	c.logOf(database.SnapshotConfig{}).fails("binlog_order_commits")
}

// slowCommit starts a snapshot while MySQL has logged a transaction that queries do not see yet. That lasts for a second.
func slowCommit(c *changeCase) {
	end := func() (offset string) {
		var other any
		st.Must(c.t, c.db.QueryRow("SHOW BINARY LOG STATUS").Scan(&other, &offset, &other, &other, &other))
		return offset
	}
	before, writer := end(), c.session()
	c.exec("SET GLOBAL binlog_group_commit_sync_delay = 1000000")
	defer c.exec("SET GLOBAL binlog_group_commit_sync_delay = 0")
	committed := make(chan error, 1)
	go func() {
		_, err := writer.db.Exec("UPDATE t SET n = 1")
		committed <- err
	}()
	wait.Until(c.t, "the update is logged", func() bool { return end() != before })
	m := c.logOf(database.SnapshotConfig{}).started()
	st.Must(c.t, <-committed)
	m.converges()
}

// snapshotBesideXA copies a table while XA transactions on it and on another one never pause.
func snapshotBesideXA(c *changeCase) {
	c.exec("CREATE TABLE other (id INT PRIMARY KEY, n INT); INSERT INTO t (id, n) SELECT i + 2, 0 FROM " + counting(600))
	ctx, stop := context.WithCancel(c.t.Context())
	var writers sync.WaitGroup
	defer writers.Wait()
	defer stop()
	for writer := range 8 {
		s := c.session()
		writers.Go(func() {
			for ctx.Err() == nil {
				if _, err := s.db.Exec(fmt.Sprintf("XA START 'o%d'; INSERT INTO other VALUES (%[1]d, 0) ON DUPLICATE KEY UPDATE n = n + 1; "+
					"UPDATE t SET n = 1 - n WHERE id = %[1]d; XA END 'o%[1]d'; XA PREPARE 'o%[1]d'; XA COMMIT 'o%[1]d'", writer)); err != nil {
					c.t.Error(err)
					return
				}
			}
		})
	}
	m := c.mirrorOf(database.CaptureConfig{
		Server: c.config, Log: true, Snapshot: database.SnapshotConfig{ChunkRows: 60},
		Filter: func(n database.TableName) bool { return c.selects(n) && n.Name == "t" },
	})
	m.await(database.EventSnapshotEnd, 1)
	if m.counts[database.EventRead] != 601 {
		c.t.Errorf("the events were %v", m.counts)
	}
}

// loggedTable describes a table w whose key has the column k, and perhaps j. key is the expression of the key of row $.
type loggedTable struct {
	columns, key, options string
	xa                    bool // the concurrent writes are XA transactions
}

// counting returns a derived table whose column i counts from 0 up to n, which is at most 10,000.
func counting(n int) string {
	const hundred = "WITH RECURSIVE s (i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM s WHERE i < 99) "
	return fmt.Sprintf("(%sSELECT a.i * 100 + b.i i FROM s a, s b WHERE a.i * 100 + b.i < %d) numbers", hundred, n)
}

// writesDuringSnapshot changes random rows over two connections while the snapshot is read by three, and is interrupted.
func (w loggedTable) writesDuringSnapshot(c *changeCase) {
	const rows, mostWrites = 900, 4000
	names := []string{"k"}
	if strings.Contains(w.columns, "j ") {
		names = append(names, "j")
	}
	list := strings.Join(names, ", ")
	c.exec(fmt.Sprintf("CREATE TABLE w (%s, n INT, PRIMARY KEY (%s)) %s; INSERT INTO w SELECT %s, 0 FROM %s",
		w.columns, list, w.options, strings.ReplaceAll(w.key, "$", "(2 * i)"), counting(rows)))
	m := c.logOf(database.SnapshotConfig{ChunkRows: 60, Readers: 3, Batches: chunked(0, 0).Batches})
	m.await(database.EventSchema, 1)
	m.checkpoint()
	ctx, stop := context.WithCancel(c.t.Context())
	var writers sync.WaitGroup
	defer writers.Wait()
	defer stop()
	write := func(s *server, rng *rand.Rand) {
		key := func() string { return strings.ReplaceAll(w.key, "$", fmt.Sprint(rng.IntN(2*rows))) }
		a, b := key(), key()
		moves := "k = " + b
		if len(names) == 2 {
			moves = strings.Replace(moves, ", ", ", j = ", 1)
		}
		_, _ = s.db.Exec([]string{ // a key may be taken, or the other writer may deadlock
			fmt.Sprintf("INSERT INTO w VALUES (%s, 1)", a), fmt.Sprintf("DELETE FROM w WHERE (%s) = (%s)", list, a),
			fmt.Sprintf("UPDATE w SET n = n + 1 WHERE (%s) = (%s) OR (%[1]s) = (%[3]s)", list, a, b),
			fmt.Sprintf("UPDATE w SET %s WHERE (%s) = (%s)", moves, list, a),
			fmt.Sprintf("UPDATE w SET k = UPPER(k) WHERE (%s) = (%s)", list, a),
		}[rng.IntN(5)])
	}
	for writer := range uint64(2) {
		s, rng := c.session(), rand.New(rand.NewPCG(*captureFirst, writer))
		writers.Go(func() {
			for i := 0; i < mostWrites && ctx.Err() == nil; i++ {
				if !w.xa {
					write(s, rng)
					continue
				}
				_, _ = s.db.Exec(fmt.Sprintf("XA START 'w%d'", writer)) // after a deadlock, the transaction is rolled back
				write(s, rng)
				ending := []string{"XA PREPARE $; XA COMMIT $", "XA PREPARE $; XA COMMIT $", "XA COMMIT $ ONE PHASE"}[i%3]
				if _, err := s.db.Exec(strings.ReplaceAll("XA END $; "+ending, "$", fmt.Sprintf("'w%d'", writer))); err != nil {
					_, _ = s.db.Exec(fmt.Sprintf("XA ROLLBACK 'w%d'", writer))
				}
			}
		})
	}
	rng := rand.New(rand.NewPCG(*captureFirst, 2))
	for m.counts[database.EventSnapshotEnd] < 2 {
		for range 40 {
			write(c.server, rng)
		}
		enough := m.counts[database.EventRead] + 250
		m.until(func() bool { return m.counts[database.EventRead] >= enough || m.counts[database.EventSnapshotEnd] == 2 })
		m.checkpoint()
		m.restore()
	}
	stop()
	writers.Wait()
	if m.converges(); m.counts[database.EventUpdate] == 0 || m.counts[database.EventReload] != 0 {
		c.t.Errorf("the events were %v", m.counts)
	}
}

// catchesUpWith runs statements while the source is down, and compares the changes that it then emits.
func (m *mirror) catchesUpWith(statements []string, want ...string) {
	m.t.Helper()
	m.stop()
	m.events = nil
	for _, statement := range statements {
		m.exec(statement)
	}
	m.restore()
	m.catchUp()
	m.checkpoint()
	m.saw(want...)
}

// typesOf returns the types of the columns that a mirror has for a table, with a mark on those of its key.
func (m *mirror) typesOf(name string) (types []string) {
	for _, t := range m.tables {
		for i, c := range t.schema.Columns {
			if t.schema.Name == name && slices.Contains(t.schema.Key, i) {
				types = append(types, c.Type+" key")
			} else if t.schema.Name == name {
				types = append(types, c.Type)
			}
		}
	}
	return types
}

var mysqlLogCases = map[string]func(c *changeCase){
	"log_around_rewrites": func(c *changeCase) {
		m := c.startedLog("CREATE TABLE h (n INT)")
		m.catchesUpWith([]string{
			"INSERT INTO t VALUES (2, 2, 'b'); DELETE FROM t WHERE id = 2; INSERT INTO h VALUES (1)",
			"ALTER TABLE t MODIFY n DECIMAL(5, 1); ALTER TABLE h MODIFY n DECIMAL(5, 1); DELETE FROM t; DELETE FROM h",
			"ALTER TABLE t ADD twice INT AS (id * 2) FIRST; INSERT INTO t (id, n, note) VALUES (3, 3.5, 'c')",
			"ALTER TABLE t DROP twice, DROP id, ADD PRIMARY KEY (n); UPDATE t SET n = 4",
		}, "insert t 2,2,b", "delete t 2,2,b", "insert h 1", "delete t 1,0.0,a", "delete h 1.0", "insert t 6,3,3.5,c", "update t 4.0,c")
		if m.counts[database.EventRead] != 2 {
			c.t.Errorf("t was not read again once: %v", m.counts)
		}
		m.catchesUpWith([]string{
			"INSERT INTO t VALUES (5, 'e'); RENAME TABLE t TO x, h TO t, x TO h; INSERT INTO t VALUES (6)",
			"ALTER TABLE h CHANGE note remark CHAR(3) FIRST, RENAME TO u; DELETE FROM u WHERE n = 5; DROP TABLE u",
		}, "insert t 5.0,e", "insert t 6.0", "delete u e,5.0", "drop u")
	},
	"log_of_new_tables": func(c *changeCase) {
		m := c.startedLog("CREATE DATABASE staging; CREATE TABLE staging.model (k CHAR(2) PRIMARY KEY); INSERT INTO staging.model VALUES ('m')")
		m.catchesUpWith([]string{
			"CREATE TABLE IF NOT EXISTS box (id INT PRIMARY KEY); INSERT INTO box VALUES (1); DELETE FROM box",
			"CREATE TABLE IF NOT EXISTS box (wrong DATE); ALTER TABLE box ADD n INT DEFAULT 7; INSERT INTO box VALUES (2, 2)",
			"CREATE TABLE twin LIKE box; INSERT INTO twin VALUES (3, 3); DROP TABLE twin",
			"CREATE TABLE chosen AS SELECT n, 'x' x FROM box; DELETE FROM chosen",
			"CREATE TABLE alike LIKE staging.model; INSERT INTO alike VALUES ('a'); ALTER TABLE alike ADD n INT FIRST",
		}, "insert box 1", "delete box 1", "insert box 2,2", "insert twin 3,3", "drop twin", "insert chosen 2,x", "delete chosen 2,x",
			"insert alike a")
		m.catchesUpWith([]string{"RENAME TABLE staging.model TO moved; CREATE TABLE IF NOT EXISTS moved (k INT); INSERT INTO moved VALUES ('n')"},
			"read moved m", "read moved n")
		m.events = nil
		c.exec("CREATE TABLE live (id INT PRIMARY KEY); INSERT INTO live VALUES (1); DELETE FROM live")
		m.catchUp()
		m.saw("insert live 1", "delete live 1")
	},
	"log_declared_types": func(c *changeCase) { // the catalog has none of these tables
		m := c.startedLog("")
		m.stop()
		c.exec("CREATE TABLE a (b BOOL, d NUMERIC(7), v CHARACTER VARYING(5), u INT(4) UNSIGNED, s DATETIME(3), e ENUM('x', 'y''s'), x BIT, " +
			"CONSTRAINT named PRIMARY KEY USING BTREE (v(2), u DESC)); INSERT INTO a (b, v, u) VALUES (1, '', 1); " +
			"ALTER TABLE a DROP PRIMARY KEY, RENAME COLUMN d TO n, MODIFY b DECIMAL(4, 2) KEY DEFAULT 1; DELETE FROM a; DROP TABLE a")
		c.exec("CREATE TABLE b (i INT UNIQUE, j INT NOT NULL, UNIQUE KEY (j)); INSERT INTO b VALUES (NULL, 1); DROP TABLE b")
		m.restore()
		const rest = "datetime(3)|enum('x','y''s')|bit(1)"
		m.await(database.EventInsert, 1)
		st.Equal(c.t, m.typesOf("a"), strings.Split("tinyint(1)|decimal(7,0)|varchar(5) key|int unsigned key|"+rest, "|")...)
		m.await(database.EventDelete, 1)
		st.Equal(c.t, m.typesOf("a"), strings.Split("decimal(4,2) key|decimal(7,0)|varchar(5)|int unsigned|"+rest, "|")...)
		m.await(database.EventInsert, 1)
		st.Equal(c.t, m.typesOf("b"), "int", "int key")
	},
	"log_of_a_key_that_goes": func(c *changeCase) {
		c.startedLog("CREATE TABLE u (k INT NOT NULL UNIQUE)").catchesUpWith([]string{
			"ALTER TABLE u MODIFY k INT; INSERT INTO u VALUES (NULL); DELETE FROM u; ALTER TABLE u MODIFY k INT NOT NULL",
		}, "insert u NULL", "delete u NULL")
	},
	"log_online_schema_change": func(c *changeCase) {
		const swap = "INSERT INTO _t_gho (id, n) SELECT id, n FROM t; RENAME TABLE t TO _t_del, _t_gho TO t; DROP TABLE _t_del"
		c.startedLog("").catchesUpWith([]string{
			"CREATE TABLE _t_gho LIKE t; ALTER TABLE _t_gho MODIFY n DECIMAL(3, 1), DROP note; UPDATE t SET n = 1", swap,
			"UPDATE t SET n = 2; CREATE TABLE _t_gho (n DECIMAL(3, 1), id INT, PRIMARY KEY (id)); ALTER TABLE _t_gho ADD a INT DEFAULT 3", swap,
			"DELETE FROM t",
		}, "update t 1,1,a", "update t 1,2.0", "delete t 2.0,1,3")
	},
	"log_unlogged_ddl": func(c *changeCase) {
		unlogged := func(statement string) string { return "SET sql_log_bin = 0; " + statement + "; SET sql_log_bin = 1" }
		m := c.startedLog("")
		m.catchesUpWith([]string{"UPDATE t SET n = 1", unlogged("ALTER TABLE t DROP note"), "UPDATE t SET n = 2"},
			"update t 1,1,a", "update t 1,2")
		if m.log.has("left out") {
			c.t.Errorf("log: %s", m.log.text)
		}
		m.catchesUpWith([]string{unlogged("ALTER TABLE t ADD d DATE FIRST"), "UPDATE t SET n = 3; ALTER TABLE t DROP d; UPDATE t SET n = 4"},
			"update t 1,4")
		if !m.log.has("changes of a table are left out") || !strings.Contains(fmt.Sprint(m.checkpoint().Warnings), ".t lacks changes") {
			c.t.Errorf("the warnings are %q; log: %s", m.checkpoint().Warnings, m.log.text)
		}
		m.config.Recopies = func() []database.Recopy {
			return []database.Recopy{{ID: "1", Table: database.TableName{Schema: c.name, Name: "t"}}}
		}
		// Without a new change, the restored position would count as caught up before the source has seen the request.
		m.catchesUpWith([]string{"UPDATE t SET n = 5"}, "update t 1,5", "read t 1,5")
		st.Equal(c.t, m.checkpoint().Warnings)
	},
	"log_requested_copy": func(c *changeCase) {
		m := c.startedLog("")
		m.config.Recopies = func() []database.Recopy {
			return []database.Recopy{{ID: "1", Table: database.TableName{Schema: c.name, Name: "t"}}}
		}
		m.catchesUpWith([]string{"INSERT INTO t VALUES (2, 2, 'b'); DELETE FROM t WHERE id = 1"},
			"insert t 2,2,b", "delete t 1,0,a", "read t 2,2,b")
	},
	"log_through_ddl_in_a_snapshot": func(c *changeCase) {
		c.exec("INSERT INTO t SELECT i + 2, 0, '' FROM " + counting(900))
		m := c.logOf(database.SnapshotConfig{ChunkRows: 100})
		for _, statements := range []string{
			"DELETE FROM t WHERE id % 50 = 0; ALTER TABLE t MODIFY id BIGINT, ADD a INT FIRST; UPDATE t SET id = 2000 - id WHERE id % 50 = 1",
			"UPDATE t SET n = 1 WHERE id % 50 = 2; RENAME TABLE t TO u; ALTER TABLE u MODIFY a DATE; UPDATE u SET id = -id WHERE id % 50 = 3",
		} {
			m.await(database.EventRead, 150)
			m.checkpoint()
			m.stop()
			c.exec(statements)
			m.restore()
		}
		m.converges()
	},
	"log_stopped_in_a_snapshot": func(c *changeCase) { // the rows that it has emitted must not come as new ones again
		const rows = 20_000
		c.exec("INSERT INTO t SELECT i * 2 + j + 2, 0, '' FROM " + counting(rows/2) + ", (SELECT 0 j UNION SELECT 1) two")
		user := c.restrict("REFERENCES ON t", "SELECT ON t")
		m := c.logOf(database.SnapshotConfig{ChunkRows: 100})
		m.await(database.EventRead, 150)
		m.checkpoint()
		m.stop()
		c.exec("REVOKE SELECT ON t FROM " + user)
		m.restore()
		m.stops("t", "the user may not read it")
		before := m.counts[database.EventRead]
		c.exec("GRANT SELECT ON t TO " + user)
		m.until(func() bool { return m.counts[database.EventSnapshotEnd] > 0 })
		st.Equal(c.t, []int{m.counts[database.EventDrop], m.counts[database.EventReload], m.counts[database.EventRead] - before}, 0, 1, rows+1)
	},
	"log_divided_transaction": func(c *changeCase) { // it has more rows than a checkpoint waits for, the queue and the socket hold
		c.exec("CREATE USER logged@'127.0.0.1'; GRANT ALL ON *.* TO logged@'127.0.0.1'")
		c.config.URL = "mysql://logged@" + c.Address + "/"
		m := c.logOf(database.SnapshotConfig{}).started()
		c.exec("CREATE TABLE u (id INT PRIMARY KEY) SELECT i * 3 + j id, REPEAT('x', 500) note FROM " + counting(10_000) +
			", (SELECT 0 j UNION SELECT 1 UNION SELECT 2) three")
		for range 2 {
			m.await(database.EventInsert, 1)
			if p := m.checkpoint(); !p.InTransaction {
				c.t.Errorf("a checkpoint after %v has %+v", m.counts, p)
			}
			m.restore()
		}
		m.await(database.EventInsert, 1)
		for _, id := range c.column("SELECT id FROM information_schema.processlist WHERE user = 'logged' AND command LIKE 'Binlog%'") {
			_, _ = c.db.Exec("KILL " + id) // that of an earlier attempt may have ended
		}
		c.exec("DELETE FROM t")
		if m.await(database.EventDelete, 1); m.counts[database.EventInsert] != 30_000 {
			c.t.Errorf("the events are %v", m.counts)
		}
	},
	"log_under_random_ddl": func(c *changeCase) {
		rng := rand.New(rand.NewPCG(*captureFirst, 79))
		m := c.startedLog("INSERT INTO t (id, n) SELECT i + 2, 0 FROM " + counting(40) + "; CREATE TABLE h AS SELECT id, n FROM t")
		changes := int64(0)
		for range 200 {
			statement := randomMySQL(rng)
			if result, err := c.db.Exec(statement); err == nil {
				c.t.Log(statement)
				if n, _ := result.RowsAffected(); strings.Contains("INSERT UPDATE DELETE", statement[:6]) {
					changes += n
				}
			}
			if rng.IntN(12) == 0 {
				polls := rng.IntN(100)
				st.Must(c.t, m.read(func() bool { polls--; return polls < 0 }, func() error { return nil }))
				m.checkpoint()
				m.restore()
			}
		}
		m.catchUp()
		emitted := slices.DeleteFunc(m.events, func(e string) bool { return strings.HasPrefix(e, "drop ") })
		if int64(len(emitted)) != changes {
			c.t.Errorf("%d changes were emitted, want %d; log: %s", len(emitted), changes, m.log.text)
		}
	},
}
