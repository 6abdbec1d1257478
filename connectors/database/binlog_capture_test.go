package database_test

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/internal/cdcprogress"
	st "github.com/weirstream/weir/sql/storetest"
)

func TestCaptureMySQL(t *testing.T) {
	database.LowerLimits()
	t.Parallel()
	cases := maps.Clone(mysqlCaptureCases)
	maps.Copy(cases, privilegeCases)
	maps.Copy(cases, sessionCases)
	addRandomHistories(cases)
	s := loggingServer(t, 1)
	runCases(t, s, cases)
	runCases(t, s, outcomeCases) // apart, since a prepared transaction delays the start of every job
	runCases(t, s, map[string]func(c *changeCase){"prepared_and_purged": preparedAndPurged})
	if onMySQL {
		runCases(t, s, map[string]func(c *changeCase){"hidden_generated_key": hiddenGeneratedKey})
		runCases(t, s, map[string]func(c *changeCase){"partial_json_refused": partialJSONRefused})
	}
}

// follows runs statements one by one, and checks whether the table was read again for each.
func (m *mirror) follows(reloads bool, statements ...string) {
	m.t.Helper()
	for _, statement := range statements {
		before := m.counts[database.EventReload]
		m.exec(statement)
		if reloads {
			m.await(database.EventReload, 1)
		}
		if m.converges(); !reloads && m.counts[database.EventReload] > before {
			m.t.Errorf("%s has caused a reload: %s", statement, m.log.text)
		}
	}
}

var mysqlCaptureCases = map[string]func(c *changeCase){
	"cascade_added_later": func(c *changeCase) {
		c.exec("CREATE TABLE p (n INT PRIMARY KEY); INSERT INTO p VALUES (0)")
		m := c.mirror().started()
		for i, change := range []string{"ADD CONSTRAINT up FOREIGN KEY (n) REFERENCES p (n) ON DELETE CASCADE", "DROP FOREIGN KEY up"} {
			c.exec("ALTER TABLE t " + change + "; UPDATE t SET id = id + 1")
			m.converges()
			plan, err := database.DescribeCapture(c.t.Context(), m.config)
			if got := m.checkpoint().Warnings; err != nil || len(got) != 1-i || len(plan.Warnings) != 1-i || !m.log.has("key up cascades") {
				c.t.Errorf("after %s: the job warns of %q, and the check of %q; %v", change, got, plan.Warnings, err)
			}
		}
	},
	"schema_changes_in_order": func(c *changeCase) {
		m := c.mirror().started()
		m.follows(false,
			"INSERT INTO t VALUES (2, 2, 'b'); ALTER TABLE t ADD flag BOOL NOT NULL DEFAULT TRUE FIRST; UPDATE t SET flag = 0 WHERE id = 2",
			"ALTER TABLE t CHANGE id number BIGINT; UPDATE t SET number = 3 WHERE number = 2",
			"ALTER TABLE t DROP n; DELETE FROM t WHERE number = 3",
			"ALTER TABLE t RENAME TO u; TRUNCATE u; INSERT INTO u (number) VALUES (5)",
			"DROP TABLE u; CREATE TABLE v (k INT PRIMARY KEY)",
			"INSERT INTO v VALUES (6)") // by itself, or it would race with the new table's snapshot
		m.exec("RENAME TABLE v TO _v_old")
		m.await(database.EventDrop, 1)
		m.saw("insert t 2,2,b", "schema t flag,id,n,note", "update t 0,2,2,b", "schema t flag,number,n,note", "update t 0,3,2,b",
			"schema t flag,number,note", "delete t", "schema u flag,number,note", "truncate u", "insert u 1,5,NULL",
			"drop u", "schema v k", "end v", "insert v 6", "unselect v")
	},
	"values_of_old_rows": func(c *changeCase) {
		m := c.mirror().started()
		m.follows(false, "ALTER TABLE t ADD a VARCHAR(9) NOT NULL DEFAULT 'it''s' COMMENT 'x', ADD b DECIMAL(5, 2) DEFAULT -1.5, "+
			"ADD c INT NOT NULL, ADD d TEXT CHARACTER SET latin1 NOT NULL, ADD e ENUM('x', 'y') DEFAULT 'y', ADD f DATE; "+
			"ALTER TABLE t ALTER b SET DEFAULT 7")
		m.follows(true, "ALTER TABLE t ADD g DATETIME DEFAULT NOW()", "ALTER TABLE t ADD h INT AS (id + 1)",
			"ALTER TABLE t ADD i INT DEFAULT 1.5",
			"ALTER TABLE t ADD j INT DEFAULT 1e2", "ALTER TABLE t MODIFY b DECIMAL(5, 0)", "ALTER TABLE t DROP c, ADD c INT DEFAULT 3",
			"ALTER TABLE t DROP PRIMARY KEY, ADD PRIMARY KEY (c, id)")
	},
	"online_schema_change": func(c *changeCase) { // as gh-ost does it, and then as pt-online-schema-change renames a column
		m := c.mirror().started()
		m.follows(false, "CREATE TABLE _t_gho LIKE t; ALTER TABLE _t_gho ADD a INT DEFAULT 4, CHANGE n m BIGINT; "+
			"INSERT INTO _t_gho (id, m, note) SELECT * FROM t; RENAME TABLE t TO _t_del, _t_gho TO t; DROP TABLE _t_del; "+
			"INSERT INTO t VALUES (2, 2, 'b', 2)",
			"CREATE TABLE _t_new (id INT NOT NULL, m BIGINT, note TEXT, a INT DEFAULT 4, PRIMARY KEY (id)); ALTER TABLE _t_new ADD b INT; "+
				"INSERT INTO _t_new SELECT *, NULL FROM t; RENAME TABLE t TO _t_old, _t_new TO t; DROP TABLE _t_old")
		m.follows(true, "CREATE TABLE _t_new (id INT NOT NULL, m BIGINT, note TEXT, a INT, b INT, PRIMARY KEY (id)); "+
			"ALTER TABLE _t_new CHANGE a z INT; INSERT INTO _t_new SELECT * FROM t; RENAME TABLE t TO _t_old, _t_new TO t; DROP TABLE _t_old")
	},
	"online_unique_key": func(c *changeCase) { // the copy drops duplicates, and the log has no deletes for them
		const swap = "; INSERT IGNORE INTO _t_gho SELECT * FROM t; RENAME TABLE t TO _t_del, _t_gho TO t; DROP TABLE _t_del"
		c.exec("ALTER TABLE t ADD m INT; INSERT INTO t VALUES (2, 7, '', 1), (3, 7, '', 2), (4, 8, '', 1)")
		c.mirror().started().follows(true, "CREATE TABLE _t_gho LIKE t; ALTER TABLE _t_gho ADD UNIQUE (n)"+swap,
			"CREATE TABLE _t_gho LIKE t; CREATE UNIQUE INDEX by_m ON _t_gho (m)"+swap)
	},
	"labels_change_values": func(c *changeCase) {
		c.exec("ALTER TABLE t ADD e ENUM('new', 'paid') DEFAULT 'new', ADD s SET('a', 'b') DEFAULT 'a,b', ADD v VARCHAR(9) DEFAULT 'Paid'")
		m := c.mirror().started()
		m.follows(false, "ALTER TABLE t MODIFY e ENUM('paid', 'lost', 'new'), MODIFY s SET('a', 'c', 'b')")
		m.follows(true, "ALTER TABLE t MODIFY e ENUM('PAID', 'LOST', 'NEW')", "ALTER TABLE t MODIFY s SET('b', 'a', 'c')",
			"ALTER TABLE t MODIFY v ENUM('paid')")
	},
	"prepared_during_a_reload": func(c *changeCase) { // the new snapshot does not see the row, which the log has before it
		m := c.mirror().started()
		c.exec("XA START 'p'; INSERT INTO t VALUES (2, 2, ''); XA END 'p'; XA PREPARE 'p'")
		m.awaitPrepared("p")
		m.checkpoint()
		m.stop()
		m.config.Recopies = func() []database.Recopy {
			return []database.Recopy{{ID: "1", Table: database.TableName{Schema: c.name, Name: "t"}}}
		}
		m.restore()
		m.await(database.EventSnapshotEnd, 1)
		c.exec("XA COMMIT 'p'")
		m.converges()
	},
	"unique_index": func(c *changeCase) { // while the index is gone, two rows have the same key
		c.exec("DROP TABLE t; CREATE TABLE t (a INT NOT NULL, b INT NOT NULL, n INT, UNIQUE i (b, a)); INSERT INTO t VALUES (1, 2, 0), (2, 1, 0)")
		m := c.mirror()
		m.await(database.EventConsistent, 1)
		m.saw("schema t a,b,n", "read t 2,1,0", "read t 1,2,0", "end t")
		m.follows(false, "UPDATE t SET a = 3 WHERE a = 2")
		m.checkpoint()
		m.stop()
		c.exec("DROP INDEX i ON t; INSERT INTO t VALUES (1, 2, 9); DELETE FROM t WHERE n = 9; CREATE UNIQUE INDEX i ON t (b, a)")
		c.exec("UPDATE t SET n = 5 WHERE a = 3")
		m.restore()
		m.converges()
	},
	"snapshot_only": func(c *changeCase) {
		c.exec("INSERT INTO t (id) WITH RECURSIVE s (i) AS (SELECT 2 UNION ALL SELECT i + 1 FROM s WHERE i < 600) SELECT i FROM s")
		onlySnapshots(c)
	},
	"key_added_later": func(c *changeCase) {
		m := c.mirror().started()
		c.exec("CREATE TABLE u (id INT) ENGINE = MyISAM; INSERT INTO u VALUES (1)")
		unfit := func() int { p, _ := cdcprogress.Of(m.open.Position()); return len(p.Unfit) }
		m.until(func() bool { return m.log.has("cannot be captured yet") && unfit() == 1 })
		if m.follows(false, "ALTER TABLE u ADD PRIMARY KEY (id)"); unfit() != 0 {
			c.t.Error("the table is still reported as unfit")
		}
	},
	"log_rotated": func(c *changeCase) { // no transaction ends at the end of the log
		m := c.mirror().started()
		m.stop()
		c.exec("CREATE TABLE u (id INT PRIMARY KEY); FLUSH BINARY LOGS")
		m.restore()
		m.converges()
	},
	"described": func(c *changeCase) {
		c.exec("CREATE TABLE u (a DECIMAL(8, 2) UNSIGNED NOT NULL DEFAULT 1 COMMENT 'euros') ENGINE = MyISAM; " +
			"CREATE USER guest@'127.0.0.1'; GRANT SELECT ON described.* TO guest@'127.0.0.1'")
		config := database.CaptureConfig{Server: c.config, Filter: c.selects}
		plan, err := database.DescribeCapture(context.Background(), config)
		st.Must(c.t, err)
		if got := fmt.Sprint(plan.Tables[1].Columns[0], plan.Problems); got != "{1 a decimal(8,2) unsigned true 1.00 <nil> euros} "+
			"[cannot capture table described.u: it has no primary key, and its engine MyISAM has no snapshots that match the log: "+
			"add a primary key, convert it with ALTER TABLE … ENGINE = InnoDB, or leave the table out]" {
			c.t.Error(got)
		}
		config.Server.URL = "mysql://guest@" + c.Address + "/described"
		if plan, err = database.DescribeCapture(context.Background(), config); !strings.Contains(fmt.Sprint(plan.Problems), "GRANT REPLICATION") {
			c.t.Errorf("%v, %q", err, plan.Problems)
		}
	},
}

func randomMySQL(rng *rand.Rand) string {
	pick := func(choices ...string) string { return choices[rng.IntN(len(choices))] }
	statement := pick("INSERT IGNORE INTO $t (id) VALUES ($i), ($i + 1000)", "DELETE FROM $t WHERE id % 23 = $i % 23",
		"UPDATE $t SET $c = $i WHERE id % 5 = $i % 5", "UPDATE $t SET n = id + $i WHERE id % 3 = 0", "UPDATE $t SET id = -id WHERE id % 7 = 0")
	if rng.IntN(3) == 0 {
		statement = pick(
			"ALTER TABLE $t ADD $c INT", "ALTER TABLE $t ADD $c INT DEFAULT $i FIRST", "ALTER TABLE $t ADD $c INT NOT NULL AFTER id",
			"ALTER TABLE $t ADD $c INT DEFAULT (id + 1)", "ALTER TABLE $t DROP $c", "ALTER TABLE $t RENAME COLUMN $c TO $d",
			"ALTER TABLE $t MODIFY $c BIGINT", "ALTER TABLE $t MODIFY $c DECIMAL(9, 1)", "ALTER TABLE $t ALTER $c SET DEFAULT $i",
			"ALTER TABLE $t DROP $c, RENAME TO $u", "RENAME TABLE $t TO x, $u TO $t, x TO $u", "RENAME TABLE $t TO $u",
			"CREATE TABLE $t (id INT PRIMARY KEY, n INT, note TEXT)", "CREATE TABLE $t LIKE $u", pick("TRUNCATE $t", "DROP TABLE $t"))
	}
	return withRandomNames(rng, statement)
}
