package database_test

import (
	"flag"
	"fmt"
	"strings"

	"github.com/weirstream/weir/connectors/database"
	st "github.com/weirstream/weir/sql/storetest"
)

var allCharacters = flag.Bool("charsets.all", false, "compare all sequences of two bytes of each character set with the server")

// sessionCases are about statements whose effect depends on the settings of their session, and about character sets.
var sessionCases = map[string]func(c *changeCase){
	"two_phase_alter": func(c *changeCase) {
		if onMySQL {
			c.t.Skip("only MariaDB logs ALTER TABLE in two phases")
		}
		c.exec("ALTER TABLE t ADD other TEXT; INSERT INTO t VALUES (2, 0, 'b', '')")
		m, r := c.mirror().started(), newReplica(c.t, c.changes)
		r.expect("1 0/1", "2 0/1")
		c.exec("SET binlog_alter_two_phase = ON, time_zone = '+01:00', auto_increment_increment = 2")
		if _, err := c.db.Exec("ALTER TABLE t MODIFY note TEXT AFTER other, ADD UNIQUE (n)"); err == nil {
			c.t.Fatal("the duplicates were accepted")
		}
		m.follows(false, "INSERT INTO t VALUES (3, 3, 'abc', 'x')",
			"ALTER TABLE t ADD a INT FIRST, MODIFY note TEXT AFTER other, FORCE; INSERT INTO t VALUES (0, 4, 4, 'x', 'abcd')")
		r.expect("1 0/1", "2 0/1", "3 3/3", "4 4/4")
	},
	"statements_of_other_character_sets": func(c *changeCase) {
		c.exec("ALTER TABLE t MODIFY note ENUM('a') CHARSET utf8mb4")
		m, r := c.mirror().started(), c.follow()
		other := c.session()
		other.exec("SET NAMES latin1")
		other.exec("ALTER TABLE t MODIFY note ENUM('a', 'caf\xe9') CHARSET utf8mb4; INSERT INTO t VALUES (2, 2, 2); " +
			"CREATE TABLE \xe9 (id INT PRIMARY KEY); CREATE TABLE \xe8 (id INT PRIMARY KEY) SELECT 1 id")
		m.converges()
		r.expect("1 1/1", "2 2/5")
		other.exec("TRUNCATE \xe8; DROP TABLE \xe9; SET NAMES sjis")
		other.exec("ALTER TABLE t ADD e ENUM('\x95\x5c', 'b') CHARSET utf8mb4, ADD f INT FIRST; UPDATE t SET e = 1") // it ends like a backslash
		m.converges()
		m.follows(false, "SET sql_mode = 'STRICT_ALL_TABLES,NO_BACKSLASH_ESCAPES'",
			`ALTER TABLE t ADD g INT COMMENT 'C:\', MODIFY f INT AFTER n; UPDATE t SET f = 7; SET sql_mode = DEFAULT`)
		if m.counts[database.EventReload] > 0 {
			c.t.Errorf("a table was read again: %s", m.log.text)
		}
	},
	"values_replaced_by_ddl": func(c *changeCase) {
		c.exec("ALTER TABLE t ADD seen TIMESTAMP NULL, ADD a INT, ADD b VARCHAR(9), ADD c INT DEFAULT 300, ADD d VARCHAR(9) CHARSET utf8mb4 " +
			"DEFAULT 'abcЖ', ADD e DECIMAL(5, 1) DEFAULT 1234.5, ADD f INT DEFAULT -1, ADD g INT")
		m := c.mirror().started()
		m.follows(false, "ALTER TABLE t MODIFY seen TIMESTAMP NULL COMMENT 'x', MODIFY n INT NOT NULL, MODIFY c SMALLINT")
		if !onMySQL { // which refuses it in strict mode
			c.exec("ALTER TABLE t MODIFY seen TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP")
			m.await(database.EventSnapshotEnd, 1)
			m.await(database.EventConsistent, 1)
			m.follows(true, "ALTER IGNORE TABLE t DROP seen, MODIFY g INT NOT NULL")
		}
		m.follows(false, "SET sql_mode = ''; ALTER TABLE t MODIFY n BIGINT NOT NULL, MODIFY b VARCHAR(20), MODIFY e DECIMAL(7, 1)",
			"ALTER TABLE t ALTER d DROP DEFAULT")
		m.follows(true, "ALTER TABLE t CHANGE a z INT NOT NULL", "ALTER TABLE t MODIFY c TINYINT", "ALTER TABLE t MODIFY f INT UNSIGNED",
			"ALTER TABLE t CONVERT TO CHARACTER SET latin1", "ALTER TABLE t MODIFY d VARCHAR(2)", "ALTER TABLE t MODIFY e DECIMAL(4, 2)",
			"SET sql_mode = DEFAULT; CREATE TABLE _t_gho LIKE t; ALTER TABLE _t_gho MODIFY b VARCHAR(20) NOT NULL; "+
				"INSERT IGNORE INTO _t_gho SELECT * FROM t; RENAME TABLE t TO _t_del, _t_gho TO t")
	},
	"null_replaced_in_a_declared_column": func(c *changeCase) {
		r := c.follow()
		c.exec("UPDATE t SET n = NULL; SET sql_mode = ''; ALTER TABLE t MODIFY n INT NOT NULL")
		r.expect("1 0/1")
	},
	"every_character_set": everyCharacterSet,
}

// everyCharacterSet compares the log with the server's own conversion: for each byte of each character set, and in those with longer
// characters for sequences that start with each byte. With -charsets.all, these are all sequences of two bytes.
func everyCharacterSet(c *changeCase) {
	c.exec("SET sql_mode = '', group_concat_max_len = 10000000; CREATE TABLE _bytes (b BINARY(1) PRIMARY KEY); INSERT INTO _bytes " +
		"WITH RECURSIVE s (i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM s WHERE i < 255) SELECT CHAR(i) FROM s")
	second := "x'00', x'3d', x'5c', x'a1', x'c1', x'd8', x'fe'"
	if *allCharacters {
		second = "SELECT b FROM _bytes"
	}
	c.exec("CREATE TABLE _codes (code VARBINARY(4)); INSERT INTO _codes SELECT b FROM _bytes; " +
		"INSERT INTO _codes SELECT CONCAT(x.b, y.b) FROM _bytes x, _bytes y WHERE y.b IN (" + second + "); " +
		"INSERT INTO _codes SELECT CONCAT(prefix, b) FROM _bytes, (SELECT x'8fa2' prefix UNION SELECT x'8ff3' UNION SELECT x'813081' " +
		"UNION SELECT x'903081' UNION SELECT x'd83dde' UNION SELECT x'3dd800' UNION SELECT x'0001f6') p")
	charsets := c.column("SELECT character_set_name FROM information_schema.character_sets WHERE character_set_name <> 'binary'")
	var columns, values []string
	for _, name := range charsets {
		columns = append(columns, fmt.Sprintf("of_%s MEDIUMTEXT CHARSET %[1]s", name))
		text := "CONVERT(code USING " + name + ")"
		values = append(values, fmt.Sprintf("(SELECT GROUP_CONCAT(code ORDER BY code SEPARATOR '') FROM _codes "+
			"WHERE BINARY %s = code AND CHAR_LENGTH(%[1]s) = 1)", text))
	}
	c.exec("CREATE TABLE u (id INT PRIMARY KEY, " + strings.Join(columns, ", ") + ")")
	m := c.mirrorOf(database.CaptureConfig{Server: c.config, Tables: []database.TableName{{Schema: c.name, Name: "u"}}}).started()
	c.exec("INSERT INTO u VALUES (1, " + strings.Join(values, ", ") + ")")
	m.await(database.EventInsert, 1)
	row := m.tables[1].rows["1\x00"]
	for i, name := range charsets {
		got, want := orNull(row[i+2]), c.column("SELECT of_" + name + " FROM u")[0]
		at := 0
		for at < min(len(got), len(want)) && got[at] == want[at] {
			at++
		}
		if len(want) < 128 || got != want {
			c.t.Errorf("%s has %d bytes; from offset %d on, the log has %+.5q, and the table %+.5q", name, len(want), at, got[at:], want[at:])
		}
	}
}

// partialJSONRefused changes a setting of the whole server, which must be MySQL.
func partialJSONRefused(c *changeCase) {
	c.exec("CREATE TABLE u (id INT PRIMARY KEY, j JSON); SET GLOBAL binlog_row_value_options = PARTIAL_JSON")
	defer c.exec("SET GLOBAL binlog_row_value_options = ''")
	plan, err := database.DescribeCapture(c.t.Context(), database.CaptureConfig{Server: c.config, Filter: c.selects})
	st.Must(c.t, err)
	if len(plan.Problems) != 1 || !strings.Contains(plan.Problems[0].Error(), "binlog_row_value_options") {
		c.t.Errorf("the problems are %q", plan.Problems)
	}
}
