package database_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/database"
)

// The log has no names of columns, and no rows for a session that logs statements. Neither gives wrong rows.
func TestBinlogGaps(t *testing.T) {
	s := mariadb(t, "--log-bin=log", "--binlog-format=ROW", "--server-id=1")
	s.db.SetMaxOpenConns(1) // for SET SESSION
	s.exec("CREATE DATABASE shop")
	s.exec("CREATE TABLE shop.items (id INT PRIMARY KEY, old INT, n INT, note TEXT)")
	s.exec("CREATE TABLE shop.sums (n INT)")
	s.exec("INSERT INTO shop.items VALUES (1, 99, 0, 'abc'), (2, 99, 0, 'abc')")
	r := newReplica(t, database.ChangesConfig{Server: s.config, Table: "shop.items", Columns: []string{"id", "n", "note"}, Key: []string{"id"}})
	r.until(func(n int) bool { return n > 0 }, "")
	r.checkpoint()
	s.exec("UPDATE shop.items SET n = 5 WHERE id = 1")
	s.exec("ALTER TABLE shop.items DROP old")
	r.restore()
	if r.until(func(int) bool { return r.last.Time != 0 }, ""); r.rows["1"] != "1 5/3" {
		t.Fatalf("a column was dropped during the copy, and an older change is read as %q", r.rows["1"])
	}

	s.exec("SET SESSION binlog_format = STATEMENT")
	s.exec("INSERT INTO shop.sums SELECT SUM(n) FROM shop.items")
	s.exec("SET SESSION binlog_format = ROW")
	s.exec("UPDATE shop.items SET n = 6 WHERE id = 1")
	r.until(func(int) bool { return r.rows["1"] == "1 6/3" }, "")
	s.exec("SET SESSION binlog_format = STATEMENT")
	s.exec("DELETE FROM shop.items WHERE id = 2")
	r.until(nil, "logged without its rows")
}

// The snapshot of a table reads another one that has taken its name. An archive keeps those rows, so it must get their deletes.
func TestBinlogReplacedDuringSnapshot(t *testing.T) {
	t.Parallel()
	const create = "CREATE TABLE u (id INT PRIMARY KEY)"
	const fill = "INSERT INTO u WITH RECURSIVE s (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM s WHERE i < 1000) SELECT i FROM s"
	replaced := func(c *changeCase, replacement []string, later ...string) *mirror {
		c.exec(create)
		c.exec(fill)
		m := c.mirrorOf(database.CaptureConfig{Server: c.config, Filter: c.selects, Overwrites: true, Snapshot: crawling(0)})
		m.awaitEvent("read u 1")
		m.checkpoint()
		m.stop()
		for _, statement := range append(slices.Clone(replacement), fill) {
			c.exec(statement)
		}
		m.restore()
		m.await(database.EventRead, 1)
		m.checkpoint()
		m.stop()
		deleted := strings.TrimPrefix(m.events[len(m.events)-1], "read u ")
		for _, statement := range append([]string{"DELETE FROM u WHERE id = " + deleted}, later...) {
			c.exec(statement)
		}
		m.config.Snapshot = database.SnapshotConfig{}
		m.restore()
		m.converges()
		return m
	}
	cases := map[string]func(c *changeCase){
		"renamed_back": func(c *changeCase) { // the catalog has the table under its old name, which must not count as a second table
			c.exec(create)
			c.exec(fill)
			m := c.mirrorOf(database.CaptureConfig{Server: c.config, Filter: c.selects, Overwrites: true, Snapshot: crawling(1)})
			m.awaitEvent("read u 1")
			c.exec("RENAME TABLE u TO v")
			m.awaitEvent("schema v id")
			m.checkpoint()
			m.stop()
			c.exec("RENAME TABLE v TO u")
			m.config.Snapshot = database.SnapshotConfig{}
			m.restore()
			m.converges()
			if slices.Contains(m.events, "drop u") {
				c.t.Error("a second table u was announced")
			}
		},
		"and_altered": func(c *changeCase) {
			replaced(c, []string{"DROP TABLE u", create}, "ALTER TABLE u ADD n INT").awaitWarning("may keep rows that were deleted")
		},
		"and_dropped": func(c *changeCase) {
			replaced(c, []string{"DROP TABLE u", create}, "DROP TABLE u").awaitWarning(".u up to")
		},
	}
	for name, replacement := range map[string][]string{
		"dropped":       {"DROP TABLE u", create},
		"altered_first": {"ALTER TABLE u ADD n INT", "DROP TABLE u", create},
		"twice":         {"DROP TABLE u", create, "DROP TABLE u", create},
		"or_replace":    {"CREATE OR REPLACE TABLE u (id INT PRIMARY KEY)"},
		"renamed":       {"RENAME TABLE u TO v", create},
		"swapped":       {"CREATE TABLE w LIKE u", "RENAME TABLE u TO v, w TO u"},
	} {
		cases[name] = func(c *changeCase) {
			m := replaced(c, replacement)
			if !slices.Contains(m.events, "delete u") || len(m.checkpoint().Warnings) > 0 {
				c.t.Errorf("want a delete and no warning; the warnings are %q", m.checkpoint().Warnings)
			}
		}
	}
	if onMySQL {
		delete(cases, "or_replace") // only MariaDB has that statement
	}
	runCases(t, mariadb(t, "--log-bin=log", "--binlog-format=ROW", "--server-id=1"), cases)
}
