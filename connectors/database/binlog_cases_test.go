package database_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/internal/testing/wait"
)

// onMySQL says that the tests run against MySQL in place of MariaDB.
var onMySQL = os.Getenv("WEIR_TEST_MYSQLD") != ""

func loggingServer(t *testing.T, id int) *server {
	options := []string{"--log-bin=log", "--binlog-format=ROW", "--log-slave-updates", "--relay-log=relay", fmt.Sprint("--server-id=", id)}
	if onMySQL {
		options = append(options, "--gtid-mode=ON", "--enforce-gtid-consistency")
	}
	return mariadb(t, options...)
}

func TestBinlogCases(t *testing.T) {
	t.Parallel()
	cases := maps.Clone(sharedCases)
	maps.Copy(cases, binlogCases)
	if onMySQL {
		maps.Copy(cases, mysqlOnlyCases)
	} else {
		maps.Copy(cases, mariadbOnlyCases)
	}
	s := loggingServer(t, 1)
	runCases(t, s, cases)
	if !onMySQL {
		c := newChangeCase(t, s, "old_temporal_format")
		c.exec("SET GLOBAL mysql56_temporal_format = OFF; ALTER TABLE t ADD d DATETIME(6); SET GLOBAL mysql56_temporal_format = ON")
		newReplica(t, c.changes).until(nil, "ALTER TABLE … FORCE")
	}
	s.exec("SET GLOBAL binlog_row_metadata = FULL")
	runCases(t, s, map[string]func(c *changeCase){"random_ddl_with_names": randomDDL, "unlogged_ddl_with_names": func(c *changeCase) {
		r := c.follow()
		c.exec("SET sql_log_bin = 0; ALTER TABLE t ADD x INT FIRST; SET sql_log_bin = 1; UPDATE t SET n = 2, x = 3")
		r.expect("1 2/1")
	}})
	t.Run("failover", func(t *testing.T) { testFailover(t, s) })
}

// gap is a case in which a statement changes rows without logging them.
func gap(statement, words string) func(c *changeCase) {
	return func(c *changeCase) {
		r := c.follow()
		c.exec(statement)
		r.until(nil, words)
	}
}

var binlogCases = map[string]func(c *changeCase){
	"random_ddl": randomDDL,
	"moved_and_partitioned": func(c *changeCase) {
		r := c.follow()
		c.exec("ALTER TABLE t MODIFY n INT FIRST PARTITION BY HASH (id); INSERT INTO t (id, n, note) VALUES (5, 6, 'x')")
		r.until(func(int) bool { return r.rows["5"]+r.rows["6"] != "" }, "")
		if r.rows["6"] != "" {
			c.t.Errorf("the columns are swapped: %v", r.rows)
		}
	},
	"swapped":          gap("CREATE TABLE t2 LIKE t; RENAME TABLE t TO old, t2 TO t", "renamed or replaced"),
	"renamed_by_alter": gap("ALTER TABLE t RENAME TO old", "renamed or replaced"),
	"database_dropped": gap("DROP DATABASE database_dropped", "database was dropped"),
	"exchanged": gap("CREATE TABLE p LIKE t; ALTER TABLE p PARTITION BY HASH (id); ALTER TABLE p EXCHANGE PARTITION p0 WITH TABLE t",
		"exchanged rows"),
	"partition_dropped": gap("ALTER TABLE t PARTITION BY RANGE (id) (PARTITION a VALUES LESS THAN (5), PARTITION b VALUES LESS THAN (9)); "+
		"ALTER TABLE t DROP PARTITION a", "partition"),
	"unlogged_ddl": gap("SET sql_log_bin = 0; ALTER TABLE t ADD x INT FIRST; SET sql_log_bin = 1; UPDATE t SET x = 2",
		"binlog_row_metadata = FULL"),
	"other_tables_named_alike": func(c *changeCase) {
		r := c.follow()
		c.exec("CREATE TABLE u (t INT COMMENT 'DROP TABLE t'); CREATE VIEW v AS SELECT * FROM t; TRUNCATE u; ALTER TABLE u ADD n INT, DROP t; " +
			"CREATE TABLE IF NOT EXISTS t (other INT); DROP TABLE u; OPTIMIZE TABLE t; UPDATE t SET n = 2")
		r.expect("1 2/1")
	},
	"online_schema_change": func(c *changeCase) { // as gh-ost does it, followed by more DDL before the job sees any
		r := c.follow()
		c.exec("CREATE TABLE _t_gho LIKE t; ALTER TABLE _t_gho ADD x INT DEFAULT 8 AFTER id; INSERT INTO _t_gho (id, n, note) SELECT * FROM t; " +
			"RENAME /* gh-ost */ TABLE t TO _t_del, _t_gho TO t; DROP TABLE _t_del; UPDATE t SET n = 2; " +
			"ALTER TABLE t MODIFY x INT AFTER n; INSERT INTO t VALUES (2, 3, 8, '')")
		r.restore()
		r.expect("1 2/1", "2 3/0")
	},
	"values_rounded": func(c *changeCase) { // by ALTER TABLE, and by an online schema change
		c.exec("ALTER TABLE t MODIFY n DECIMAL(9, 2)")
		r := c.follow()
		c.exec("UPDATE t SET n = 1.26; ALTER TABLE t MODIFY n DECIMAL(9, 1)")
		r.expect("1 1.3/1")
		c.exec("CREATE TABLE _t_gho LIKE t; ALTER TABLE _t_gho MODIFY n INT; INSERT INTO _t_gho SELECT * FROM t; " +
			"RENAME TABLE t TO _t_del, _t_gho TO t")
		r.expect("1 1/1")
	},
	"harmless_alter_ignore": func(c *changeCase) {
		r := c.follow()
		c.exec("ALTER /*M! IGNORE */ TABLE t ADD u VARCHAR(9) COLLATE utf8mb4_bin; INSERT INTO t (id, n, note) VALUES (2, 2, '')")
		if r.expect("1 1/1", "2 2/0"); r.log.has("read again") || r.log.has("stay downstream") {
			c.t.Error("the table was read again")
		}
	},
	"widened_without_a_snapshot": func(c *changeCase) {
		r := c.follow()
		c.exec("ALTER TABLE t MODIFY n BIGINT, MODIFY note VARCHAR(99); INSERT INTO t VALUES (2, 2, '')")
		if r.expect("1 1/1", "2 2/0"); r.log.has("read again") {
			c.t.Error("the table was read again")
		}
	},
	"expression_replaced": func(c *changeCase) {
		c.exec("ALTER TABLE t DROP note, ADD note VARCHAR(9) AS (REPEAT('x', n)) STORED")
		r := c.follow()
		c.exec("ALTER TABLE t MODIFY note VARCHAR(9) AS (REPEAT('x', n + 2)) STORED")
		r.expect("1 1/3")
	},
	"hidden_columns": func(c *changeCase) {
		r, index := c.follow(), "CREATE UNIQUE INDEX i ON t (note)"
		if onMySQL {
			index = "CREATE INDEX i ON t ((n + 1))"
		}
		c.exec(index + "; UPDATE t SET n = 2; ALTER TABLE t ADD x INT; UPDATE t SET n = 3; DROP INDEX i ON t; UPDATE t SET n = 4")
		r.expect("1 4/1")
	},
	"xa_rollback": func(c *changeCase) {
		r := c.follow()
		c.exec("XA START 'a'; INSERT INTO t VALUES (2, 0, ''); XA END 'a'; XA PREPARE 'a'; XA COMMIT 'a'")
		c.exec("XA START 'b'; INSERT INTO t VALUES (3, 0, ''); XA END 'b'; XA COMMIT 'b' ONE PHASE")
		c.exec("XA START 'c'; UPDATE t SET n = 9 WHERE id = 1; DELETE FROM t WHERE id = 2; INSERT INTO t VALUES (4, 0, ''); XA END 'c'; " +
			"XA PREPARE 'c'")
		r.until(func(int) bool { return r.rows["3"] != "" && strings.Contains(string(r.open.Position()), `X'63'`) }, "")
		r.checkpoint()
		c.exec("XA ROLLBACK 'c'; INSERT INTO t VALUES (5, 0, '')")
		r.restore()
		if r.expect("1 1/1", "2 0/0", "3 0/0", "5 0/0"); slices.Contains(r.history, "4 0/0") {
			c.t.Errorf("rows that were rolled back have arrived: %q", r.history)
		}
	},
	"cascading_key": func(c *changeCase) {
		c.exec("CREATE TABLE p (n INT PRIMARY KEY); INSERT INTO p VALUES (0); ALTER TABLE t ADD FOREIGN KEY (n) REFERENCES p (n) ON " +
			"DELETE CASCADE")
		newReplica(c.t, c.changes).warns("foreign key cascades")
	},
	"cascading_key_added_under_a_pattern": func(c *changeCase) {
		c.pattern("t.*")
		r := c.follow()
		c.exec("CREATE TABLE p (n INT PRIMARY KEY); INSERT INTO p VALUES (1); " +
			"ALTER TABLE t ADD FOREIGN KEY (n) REFERENCES p (n) ON DELETE CASCADE")
		r.warns("foreign key cascades")
	},
	"specific_offset": func(c *changeCase) {
		at := positionOf(c.follow())
		c.exec("INSERT INTO t VALUES (2, 2, '')")
		for _, start := range []database.BinlogStart{{GTIDs: at.GTIDs}, {File: at.File, Offset: at.LSN}} {
			c.changes.Start = start
			r := newReplica(c.t, c.changes)
			r.until(func(int) bool { return r.rows["2"] != "" }, "")
			if slices.Contains(r.history, "1 0/1") {
				c.t.Errorf("from %v: %q", start, r.history)
			}
		}
	},
}

var mariadbOnlyCases = map[string]func(c *changeCase){
	"replaced":           gap("CREATE OR REPLACE TABLE t (id INT PRIMARY KEY, n INT, note TEXT)", "was replaced"),
	"duplicates_ignored": gap("INSERT INTO t VALUES (2, 1, ''); ALTER IGNORE TABLE t ADD UNIQUE (n)", "has removed"),
	"loaded_by_statement": gap("SELECT 2, 2, '' INTO OUTFILE 'rows'; SET binlog_format = STATEMENT; LOAD DATA INFILE 'rows' INTO TABLE t",
		"logged without its rows"),
	"savepoint_rollback": func(c *changeCase) { // after a write to MyISAM, the server logs the rows that it rolls back
		r := c.follow()
		c.exec("CREATE TABLE audit (n INT) ENGINE = MyISAM; BEGIN; UPDATE t SET n = 2; SAVEPOINT s; INSERT INTO audit VALUES (1); " +
			"UPDATE t SET n = 3; INSERT INTO t VALUES (2, 0, ''); ROLLBACK TO s; COMMIT; INSERT INTO t VALUES (5, 5, '')")
		r.expect("1 2/1", "5 5/0")
	},
}

var mysqlOnlyCases = map[string]func(c *changeCase){
	"statement_after_with": gap("SET binlog_format = STATEMENT; WITH one (n) AS (SELECT 1) UPDATE t SET n = n + (SELECT n FROM one)",
		"logged without its rows"),
	"partial_json": func(c *changeCase) {
		c.exec(`ALTER TABLE t DROP note, ADD note JSON; UPDATE t SET note = JSON_OBJECT('a', 1, 'b', REPEAT('x', 200))`)
		c.exec("CREATE TABLE u (id INT PRIMARY KEY, n INT DEFAULT 5)")
		r, m := c.follow(), c.mirror().started()
		m.follows(true, "SET binlog_row_value_options = PARTIAL_JSON; UPDATE t SET id = 2, note = JSON_REPLACE(note, '$.a', 22)",
			"UPDATE t SET n = 2, note = JSON_REPLACE(note, '$.missing', 2)", "SET binlog_row_image = MINIMAL; INSERT INTO u (id) VALUES (1)")
		r.expect("2 2/218")
	},
	"compressed_transactions": func(c *changeCase) {
		r := c.follow()
		c.exec("SET binlog_transaction_compression = ON; CREATE TABLE u LIKE t; " +
			"BEGIN; INSERT INTO u VALUES (9, 9, ''); UPDATE t SET id = 2, note = REPEAT('x', 999); COMMIT")
		r.expect("2 1/999")
	},
}

type binlogPosition struct {
	GTIDs, File string
	LSN         uint32
}

func positionOf(r *replica) (at binlogPosition) {
	if err := json.Unmarshal(r.open.Position(), &at); err != nil {
		r.t.Fatal(err)
	}
	return at
}

// randomDDL alters a table between its changes while the job is stopped. Each row must be read by the
// columns of its time.
func randomDDL(c *changeCase) {
	r, rng := c.follow(), rand.New(rand.NewPCG(1, 2))
	r.open.Close()
	columns, want := []string{"id", "n", "note"}, []string(nil)
	place := func(not string) string {
		if other := columns[rng.IntN(len(columns))]; other != not {
			return []string{"", " FIRST", " AFTER " + other, " AFTER `" + other + "`"}[rng.IntN(4)]
		}
		return ""
	}
	kinds := []string{
		"INT", "INTEGER(4) UNSIGNED DEFAULT 7 COMMENT 'AFTER id, FIRST'", "DECIMAL(5, 2) DEFAULT (1 + 2)", "ENUM('a,b', 'it''s')", "JSON",
		"NATIONAL CHAR VARYING(5)", "DOUBLE PRECISION", "BOOL", "CHAR(3) CHARACTER SET binary", "DATETIME(3) /* FIRST */",
		"LONG VARBINARY", "BIT(3)",
	}
	for i := 2; i < 36; i++ {
		var clause string
		extra, name := 3+rng.IntN(max(1, len(columns)-3)), fmt.Sprint("c", i)
		switch kind := rng.IntN(7); {
		case kind == 0:
			clause = "MODIFY n " + []string{"INT", "TINYINT UNSIGNED", "BIGINT"}[rng.IntN(3)] + place("n")
		case kind == 1:
			clause = "CHANGE COLUMN note note VARCHAR(9) " + []string{"", "CHARSET latin1", "COLLATE utf16_bin"}[rng.IntN(3)] + place("note")
		case kind == 2:
			clause = "CONVERT TO CHARACTER SET " + []string{"latin1", "utf8mb4"}[rng.IntN(2)]
		case kind == 3 && extra < len(columns):
			clause = "DROP " + columns[extra]
			columns = slices.Delete(columns, extra, extra+1)
			clause, columns = clause+", ADD ("+name+" INT), ADD KEY ("+name+")", append(columns, name)
		case kind == 4 && extra < len(columns):
			clause, columns[extra] = "RENAME COLUMN "+columns[extra]+" TO "+name+", DEFAULT CHARSET = latin1", name
		default:
			clause = "ADD COLUMN " + name + " " + kinds[i%len(kinds)] + place("")
			columns = append(columns, name)
		}
		c.exec(fmt.Sprintf("ALTER TABLE t %s; INSERT INTO t (id, n, note) VALUES (%d, %d, 'é')", clause, i, 200+i))
		want = append(want, fmt.Sprintf("%d %d/2", i, 200+i))
	}
	for i, row := range want {
		if i%4 == 0 {
			r.restore()
		}
		r.until(func(int) bool { return r.history[len(r.history)-1] == row }, "")
		if r.checkpoint(); len(r.rows) != 2+i {
			c.t.Fatalf("at %s, the rows are %v", row, r.rows)
		}
	}
	for _, row := range r.history {
		if !slices.Contains(want, row) && !strings.HasPrefix(row, "1 ") {
			c.t.Errorf("the row %q was never in the table", row)
		}
	}
}

// testFailover moves jobs from a primary to its replica, whose files and offsets differ.
func testFailover(t *testing.T, primary *server) {
	second := loggingServer(t, 2)
	reset, follow, stop, start := "RESET MASTER", "CHANGE MASTER TO MASTER_HOST = '127.0.0.1', MASTER_PORT = %d, MASTER_USER = 'root', "+
		"MASTER_USE_GTID = slave_pos", "STOP SLAVE", "START SLAVE"
	if onMySQL {
		reset, follow, stop, start = "RESET BINARY LOGS AND GTIDS", "CHANGE REPLICATION SOURCE TO SOURCE_HOST = '127.0.0.1', SOURCE_PORT = %d, "+
			"SOURCE_USER = 'root', SOURCE_AUTO_POSITION = 1", "STOP REPLICA", "START REPLICA"
	}
	primary.Kill() // ends the connections of earlier cases, which would block the reset
	primary.Start()
	primary.exec(reset)
	second.exec("FLUSH BINARY LOGS; " + fmt.Sprintf(follow, primary.Port) + "; " + start)
	c := newChangeCase(t, primary, "failover")
	replicated := func(rows string) {
		err := wait.Within(*changesPatience, func() error {
			var n string
			if err := second.db.QueryRow("SELECT COUNT(*) FROM failover.t").Scan(&n); err != nil || n == rows {
				return err
			}
			return fmt.Errorf("it has %s rows", n)
		})
		if err != nil {
			t.Fatal("the replica does not catch up:", err)
		}
	}
	r := c.follow()
	c.exec("INSERT INTO t VALUES (2, 2, '')")
	r.expect("1 1/1", "2 2/0")
	r.checkpoint()

	// State with a file position gains GTIDs on its own server, and only then can it move.
	at := positionOf(r)
	filePosition := fmt.Sprintf(`{"lsn":%d,"copied":true,"file":%q,"server":1,"layout":[{"name":"id","place":0,"type":"int"},`+
		`{"name":"n","place":1,"type":"int"},{"name":"note","place":2,"type":"text","charset":"latin1"}]}`, at.LSN, at.File)
	c.exec("INSERT INTO t VALUES (3, 3, '')")
	old := resumeFrom(c, filePosition)
	old.until(func(int) bool { return old.rows["3"] != "" }, "")
	old.checkpoint()
	replicated("3")

	second.exec(stop)
	c.exec("ALTER TABLE t ADD x INT FIRST")
	c.session().exec("XA START 'f'; INSERT INTO t VALUES (0, 8, 8, ''); XA END 'f'; XA PREPARE 'f'") // it is committed on the replica
	c.exec("INSERT INTO t VALUES (0, 4, 4, ''); INSERT INTO t VALUES (0, 5, 5, '')")
	r.until(func(int) bool { return r.rows["5"] != "" }, "")
	r.checkpoint()
	c.changes.Server = database.Server{URL: second.URL, GiveUp: 200 * time.Millisecond}
	r.reconfigure(c.changes)
	r.until(nil, "has read transactions that this server does not have")
	c.changes.Server.GiveUp = 0
	resumeFrom(c, filePosition).until(nil, "this is server 2")
	r.reconfigure(c.changes) // waits for the replica
	c.exec("INSERT INTO t VALUES (0, 6, 6, '')")
	second.exec(start)
	replicated("6")

	primary.Kill()
	second.exec(stop + "; DELETE FROM failover.t WHERE id = 3; UPDATE failover.t SET n = 7 WHERE id = 1")
	r.expect("1 7/1", "2 2/0", "4 4/0", "5 5/0", "6 6/0")
	r.checkpoint()
	second.exec("DELETE FROM failover.t WHERE id = 2; XA COMMIT 'f'")
	r.restore()
	r.expect("1 7/1", "4 4/0", "5 5/0", "6 6/0", "8 8/0")
	if slices.Contains(r.history[slices.Index(r.history, "3 3/0"):], "1 1/1") {
		t.Errorf("old changes were read again: %q", r.history)
	}
	old.reconfigure(c.changes)
	old.expect("1 7/1", "4 4/0", "5 5/0", "6 6/0", "8 8/0")
}
