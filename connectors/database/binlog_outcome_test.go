package database_test

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/database"
)

// awaitPrepared reads until the position is past the XA PREPARE of a transaction.
func (m *mirror) awaitPrepared(xid string) {
	m.t.Helper()
	m.until(func() bool { return bytes.Contains(m.open.Position(), fmt.Appendf(nil, "X'%x'", xid)) })
}

// emits runs statements, and checks all events that they cause.
func (m *mirror) emits(statements string, want ...string) {
	m.t.Helper()
	m.events = nil
	m.exec(statements + "; UPDATE mark SET n = n + 1")
	m.until(func() bool { return len(m.events) > 0 && strings.HasPrefix(m.events[len(m.events)-1], "update mark") })
	m.events = m.events[:len(m.events)-1]
	m.saw(want...)
}

// marked starts a mirror whose method emits can be used. h has no key.
func (c *changeCase) marked() *mirror {
	c.exec("CREATE TABLE mark (id INT PRIMARY KEY, n INT); INSERT INTO mark VALUES (1, 0); CREATE TABLE h (n INT, note LONGTEXT)")
	return c.mirror().started()
}

// irrevocable makes the server log its transaction even if that is rolled back. MySQL does that only after a savepoint.
const irrevocable = "CREATE TEMPORARY TABLE tt (a INT) ENGINE = MyISAM; INSERT INTO tt VALUES (1); DROP TEMPORARY TABLE tt; "

// large inserts more bytes than wait in memory for the end of a transaction.
func large(n int) string {
	return strings.Repeat(fmt.Sprintf("INSERT INTO h VALUES (%d, REPEAT('x', 1500000)); ", n), 3)
}

var largeRow = "insert h 7," + strings.Repeat("x", 38)

// outcomeCases are about rows that the log has although they were rolled back.
var outcomeCases = map[string]func(c *changeCase){
	"rollback": func(c *changeCase) {
		r := c.follow()
		m := c.marked()
		const changes = "INSERT INTO t VALUES (2, 2, ''); UPDATE t SET id = 3 WHERE id = 1; INSERT INTO h VALUES (1, ''); "
		m.emits("BEGIN; " + changes + irrevocable + "ROLLBACK")
		m.emits("BEGIN; SAVEPOINT s; "+changes+irrevocable+"ROLLBACK TO s; INSERT INTO t VALUES (4, 4, ''); COMMIT", "insert t 4,4,")
		m.emits("BEGIN; INSERT INTO h VALUES (5, ''); SAVEPOINT `a``b`; INSERT INTO h VALUES (6, ''); SAVEPOINT inside; "+changes+irrevocable+
			"ROLLBACK TO inside; INSERT INTO h VALUES (7, ''); ROLLBACK TO `A``B`; INSERT INTO h VALUES (8, ''); SAVEPOINT `a``b`; "+
			changes+irrevocable+"ROLLBACK TO `a``b`; INSERT INTO t VALUES (9, 9, ''); COMMIT", "insert h 5,", "insert h 8,", "insert t 9,9,")
		if r.expect("1 1/1", "4 4/0", "9 9/0"); slices.Contains(r.history, "2 2/0") {
			c.t.Errorf("rows that were rolled back have arrived: %q", r.history)
		}
	},
	"rollback_of_mixed_engines": func(c *changeCase) {
		if onMySQL && c.column("SELECT @@enforce_gtid_consistency")[0] == "ON" {
			c.t.Skip("the server refuses such transactions")
		}
		c.exec("CREATE TABLE audit (id INT PRIMARY KEY) ENGINE = MyISAM")
		m := c.marked()
		m.emits("BEGIN; INSERT INTO t VALUES (2, 2, ''); INSERT INTO audit VALUES (1); "+irrevocable+"ROLLBACK", "insert audit 1")
		m.emits("BEGIN; INSERT INTO h VALUES (1, ''); SAVEPOINT s; INSERT INTO audit VALUES (2); DELETE FROM t; ROLLBACK TO s; COMMIT",
			"insert audit 2", "insert h 1,")
		// The server ignores accents in the names of savepoints, so these rows are repaired.
		c.exec("BEGIN; UPDATE t SET n = 1; SAVEPOINT é; INSERT INTO audit VALUES (3); DELETE FROM t; DELETE FROM h; ROLLBACK TO e; COMMIT")
		m.converges()
	},
	"rollback_of_large_transactions": func(c *changeCase) {
		m := c.marked()
		m.emits("BEGIN; " + large(1) + irrevocable + "ROLLBACK")
		m.emits("BEGIN; "+large(7)+"SAVEPOINT s; DELETE FROM t; "+irrevocable+"ROLLBACK TO s; UPDATE t SET n = 2; COMMIT",
			largeRow, largeRow, largeRow, "update t 1,2,a")
	},
	"xa_outcomes": func(c *changeCase) {
		m := c.marked()
		for _, step := range []struct {
			changes, decision string
			restores          bool
			want              []string
		}{
			{"DELETE FROM t; INSERT INTO h VALUES (1, ''); ", "ROLLBACK", false, nil},
			{"UPDATE t SET n = 1; INSERT INTO h VALUES (2, ''); ", "COMMIT", false, []string{"update t 1,1,a", "insert h 2,"}},
			{"DELETE FROM t; ", "ROLLBACK", true, nil},
			{"UPDATE t SET n = 2; DELETE FROM h; ", "COMMIT", true, []string{"update t 1,2,a", "delete h"}},
			{large(7), "COMMIT", false, []string{largeRow, largeRow, largeRow}},
		} {
			other := c.session()
			other.exec("XA START 'o'; " + step.changes + "XA END 'o'; XA PREPARE 'o'")
			m.emits("DO 1")
			if step.restores {
				m.checkpoint()
				m.restore()
			}
			other.exec("XA " + step.decision + " 'o'")
			m.emits("DO 1", step.want...)
		}
		if m.converges(); m.counts[database.EventReload] != 0 || bytes.Contains(m.open.Position(), fmt.Appendf(nil, "X'%x'", "o")) {
			c.t.Errorf("after %v, the position is %s", m.counts, m.open.Position())
		}
	},
	"xa_prepared_in_an_old_release": func(c *changeCase) { // it has emitted the row, and recorded its key
		r := c.follow()
		c.exec("XA START 'old'; INSERT INTO t VALUES (2, 2, ''); XA END 'old'; XA PREPARE 'old'")
		r.until(func(int) bool { return bytes.Contains(r.open.Position(), []byte("X'6f6c64'")) }, "")
		r.checkpoint()
		old := `"prepared":{"X'6f6c64',X'',1":{"` + c.name + `.t":[["2"]]}},"unused":`
		r.split.State, r.saved["2"] = bytes.Replace(r.split.State, []byte(`"deferred":`), []byte(old), 1), "2 2/0"
		c.exec("XA ROLLBACK 'old'")
		r.restore()
		r.expect("1 1/1")
	},
}

// preparedAndPurged deletes the log of the whole server.
func preparedAndPurged(c *changeCase) {
	m, other := c.mirror().started(), c.session()
	other.exec("XA START 'g'; INSERT INTO t VALUES (2, 2, ''); XA END 'g'; XA PREPARE 'g'")
	m.awaitPrepared("g")
	c.purgeLogs()
	m.checkpoint()
	m.restore()
	other.exec("XA COMMIT 'g'")
	if m.converges(); !m.log.has("had purged its rows") {
		c.t.Errorf("the log is %s", m.log.text)
	}
}
