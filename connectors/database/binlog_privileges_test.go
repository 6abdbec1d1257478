package database_test

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/internal/cdcprogress"
)

// restrict makes the case's sources connect as a user who may read the log, and has these privileges. It returns the user.
func (c *changeCase) restrict(privileges ...string) string {
	user := c.name + "@'127.0.0.1'"
	c.exec("CREATE USER " + user + "; GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO " + user)
	for _, privilege := range privileges {
		c.exec("GRANT " + privilege + " TO " + user)
	}
	c.config.URL = "mysql://" + c.name + "@" + c.Address + "/"
	c.changes.Server = c.config
	return user
}

// has reads until the mirror has exactly these lines, and is complete. No event may have shown a secret.
func (m *mirror) has(want ...string) {
	m.t.Helper()
	slices.Sort(want)
	err := m.read(func() bool { return false }, func() error {
		if p, _ := cdcprogress.Of(m.open.Position()); !p.Complete() || !slices.Equal(m.lines(), want) {
			return fmt.Errorf("the mirror has %q, want %q", m.lines(), want)
		}
		return nil
	})
	if events := strings.Join(m.events, "\n"); err != nil || strings.Contains(events, "SECRET") {
		m.t.Fatalf("%v; the events are\n%s", err, events)
	}
}

// withSecrets puts a column before t's last one, and another after it.
const withSecrets = "ALTER TABLE t ADD secret VARCHAR(9) DEFAULT 'SECRET' AFTER n, ADD last VARCHAR(9) DEFAULT 'SECRET'"

var privilegeCases = map[string]func(c *changeCase){
	"column_grants": func(c *changeCase) {
		c.exec(withSecrets)
		c.restrict("SELECT (id, n, note), INSERT (last) ON t")
		r := c.follow()
		m := c.mirror().started()
		for i, change := range []string{
			"FORCE", "ADD a VARCHAR(9) DEFAULT 'SECRET'", "ADD b VARCHAR(9) DEFAULT 'SECRET' AFTER n", "MODIFY secret VARCHAR(20) DEFAULT 'SECRET'",
			"MODIFY note TEXT AFTER b", "DROP b", "MODIFY last VARCHAR(9) DEFAULT 'SECRET' AFTER n",
		} {
			c.exec(fmt.Sprintf("ALTER TABLE t %s; UPDATE t SET n = %d", change, i+2))
			m.has("t has id,n,note", fmt.Sprintf("t: 1,%d,a", i+2))
			r.expect(fmt.Sprintf("1 %d/1", i+2))
			if followed := i < 4; followed && m.counts[database.EventReload] > 0 {
				c.t.Fatalf("%s has caused a reload: %s", change, m.log.text)
			}
		}
		if slices.ContainsFunc(r.history, func(row string) bool { return strings.HasSuffix(row, "/6") }) {
			c.t.Errorf("a secret has arrived: %q", r.history)
		}
	},
	"unused_columns": func(c *changeCase) {
		c.exec("UPDATE t SET note = 'SECRET'; CREATE TABLE u (n INT, note BLOB); INSERT INTO u VALUES (1, 'SECRET')")
		config := database.CaptureConfig{Server: c.config, Filter: c.selects, Reads: readsOnly("n")}
		m := c.mirrorOf(config)
		m.has("t has id,n,note", "t: 1,0,NULL", "u has n,note", "u: 1,NULL")
		c.exec("ALTER TABLE t ADD a INT FIRST; UPDATE t SET n = 2, a = 3; UPDATE u SET n = 2")
		m.has("t has a,id,n,note", "t: NULL,1,2,NULL", "u has n,note", "u: 2,NULL")
		err := database.ReadRows(c.t.Context(), config, database.TableName{Schema: c.name, Name: "t"}, nil, func(e *database.Event) error {
			if e.Kind == database.EventRead && e.Values[3] != nil {
				return fmt.Errorf("ReadRows has read %q", *e.Values[3])
			}
			return nil
		})
		if err != nil {
			c.t.Error(err)
		}
	},
	"column_grants_behind": func(c *changeCase) { // neither the catalog nor the statements tell where note is in the updated row
		c.exec(withSecrets)
		c.restrict("SELECT (id, n, note) ON t")
		r := c.follow()
		m := c.mirror().started()
		r.open.Close()
		m.stop()
		c.exec("ALTER TABLE t DROP secret; UPDATE t SET n = 2; ALTER TABLE t MODIFY last VARCHAR(9) AFTER n")
		m.restore()
		m.has("t has id,n,note", "t: 1,2,a")
		r.restore()
		if r.until(nil, "cannot tell which columns"); r.rows["1"] != "1 1/1" {
			c.t.Errorf("the row is %q", r.rows["1"])
		}
	},
	"grants_change": func(c *changeCase) {
		c.exec("ALTER TABLE t ADD secret VARCHAR(9) DEFAULT 'open' AFTER n; CREATE TABLE u (id INT PRIMARY KEY); INSERT INTO u VALUES (1)")
		user := c.restrict("SELECT (id, n, note) ON t")
		r := c.follow()
		m := c.mirror().started()
		c.exec("GRANT SELECT (secret) ON t TO " + user + "; GRANT SELECT ON u TO " + user)
		m.has("t has id,n,secret,note", "t: 1,1,open,a", "u has id", "u: 1")
		reloads := m.counts[database.EventReload]
		c.exec("REVOKE SELECT (secret) ON t FROM " + user + "; UPDATE t SET n = 2, secret = 'SECRET'")
		if m.has("t has id,n,note", "t: 1,2,a", "u has id", "u: 1"); m.counts[database.EventReload] != reloads {
			c.t.Errorf("a table was read again: %s", m.log.text)
		}
		r.expect("1 2/1")
		c.exec("REVOKE SELECT ON u FROM " + user + "; INSERT INTO u VALUES (2); UPDATE t SET n = 3")
		m.stops("u", "the user may not read it")
		m.has("t has id,n,note", "t: 1,3,a", "u has id", "u: 1")
		c.exec("DELETE FROM u WHERE id = 1; GRANT SELECT ON u TO " + user)
		m.has("t has id,n,note", "t: 1,3,a", "u has id", "u: 2")
		r.expect("1 3/1")
		m.checkpoint()
		m.stop()
		c.exec("REVOKE SELECT (note) ON t FROM " + user + "; UPDATE t SET n = 4, note = 'SECRET'")
		m.restore()
		m.has("t has id,n", "t: 1,4", "u has id", "u: 2")
		r.until(nil, "may not read the column note")
	},
	"granted_again_while_behind": func(c *changeCase) { // the source reaches the REVOKE in the log only when the grants are as before
		c.exec("CREATE TABLE u (id INT PRIMARY KEY); CREATE TABLE v (id INT PRIMARY KEY, n INT); " +
			"INSERT INTO u VALUES (1); INSERT INTO v VALUES (1, 2)")
		for i := range 14 {
			c.exec(fmt.Sprintf("INSERT INTO t SELECT id + %d, n, note FROM t", 1<<i))
		}
		user := c.restrict("SELECT ON t", "SELECT, REFERENCES ON u", "SELECT (id, n), REFERENCES ON v")
		m := c.mirror().started()
		const delay = "UPDATE t SET n = n + 1; " // more rows than the source buffers, so it waits until the mirror reads them
		c.exec(delay + "ALTER TABLE u FORCE; ALTER TABLE v FORCE; " + delay +
			"REVOKE SELECT ON u FROM " + user + "; REVOKE SELECT (n) ON v FROM " + user)
		m.stops("u", "the user may not read it")
		m.awaitEvent("schema v id")
		c.exec("GRANT SELECT ON u TO " + user + "; GRANT SELECT (n) ON v TO " + user + "; INSERT INTO u VALUES (2)")
		m.converges()
	},
	"grants_of_a_role": func(c *changeCase) {
		user := c.restrict()
		activate := "SET DEFAULT ROLE readers FOR "
		if onMySQL {
			activate = "SET DEFAULT ROLE readers TO "
		}
		c.exec("CREATE ROLE readers; GRANT SELECT (id, n, note) ON t TO readers; GRANT readers TO " + user + "; " + activate + user)
		m := c.mirror().started()
		c.exec("REVOKE SELECT (note) ON t FROM readers; UPDATE t SET n = 1, note = 'SECRET'")
		m.has("t has id,n", "t: 1,1")
	},
	"key_not_granted": func(c *changeCase) {
		c.exec("ALTER TABLE t DROP PRIMARY KEY, ADD PRIMARY KEY (id, n)")
		c.restrict("SELECT (id, note) ON t")
		c.changes.Columns = []string{"id", "note"}
		newReplica(c.t, c.changes).until(nil, "all columns of its key")
		c.mirror().fails("all columns of its key")
	},
	"misplaced_by_an_old_release": func(c *changeCase) {
		c.exec(withSecrets)
		c.restrict("SELECT (id, n, note) ON t")
		r := c.follow()
		m := c.mirror().started()
		for _, state := range []*[]byte{&r.split.State, &m.split.State} {
			*state = bytes.Replace(bytes.Replace(*state, []byte(`"place":3`), []byte(`"place":2`), 1), []byte(`,"partial":true`), nil, 1)
		}
		r.saved["1"] = "1 1/6"
		r.restore()
		r.expect("1 1/1")
		m.stop()
		c.exec("UPDATE t SET n = 2")
		m.restore()
		m.has("t has id,n,note", "t: 1,2,a")
	},
	"unlogged_column_before_any_row": func(c *changeCase) {
		c.exec("UPDATE t SET note = '5'; ALTER TABLE t MODIFY note INT")
		m, r := c.mirror().started(), newReplica(c.t, c.changes)
		r.expect("1 0/1")
		c.exec("SET sql_log_bin = 0; ALTER TABLE t ADD x INT DEFAULT 77 FIRST; SET sql_log_bin = 1; UPDATE t SET n = 2")
		m.converges()
		r.until(nil, "cannot tell which columns")
	},
	"unfit_after_ddl": func(c *changeCase) {
		c.exec("CREATE TABLE h (n INT, note TEXT); INSERT INTO h VALUES (1, 'old'), (2, 'old')")
		changes := [][3]string{{"ENGINE = MyISAM", "ENGINE = InnoDB", "has no snapshots"}}
		if !onMySQL {
			changes = append(changes, [3]string{"ADD SYSTEM VERSIONING", "DROP SYSTEM VERSIONING", "SYSTEM VERSIONING"},
				[3]string{"MODIFY note TEXT COMPRESSED", "MODIFY note TEXT", "COMPRESSED"})
		}
		const writes = "; INSERT INTO h VALUES (3, REPEAT('x', 200)); UPDATE h SET n = n + 1; DELETE FROM h LIMIT 1; UPDATE t SET n = n + 1"
		m := c.mirror().started()
		for _, change := range changes {
			updates := m.counts[database.EventUpdate]
			c.exec("ALTER TABLE h " + change[0] + writes)
			m.stops("h", change[2])
			m.until(func() bool { return m.counts[database.EventUpdate] > updates })
			if last := m.events[len(m.events)-1]; !strings.HasPrefix(last, "update t") {
				c.t.Errorf("after %s came %s", change[0], last)
			}
			m.follows(true, "ALTER TABLE h "+change[1])
			m.checkpoint()
			m.stop()
			c.exec("ALTER TABLE h " + change[0] + writes + "; ALTER TABLE h " + change[1]) // the catalog no longer shows it
			m.restore()
			m.converges()
		}
	},
	"sequence": func(c *changeCase) {
		if onMySQL {
			c.t.Skip("MySQL has no sequences")
		}
		c.exec("CREATE SEQUENCE ids NOCACHE")
		m := c.marked()
		c.pattern("t|ids")
		r := newReplica(c.t, c.changes)
		m.emits("INSERT INTO t VALUES (1 + NEXTVAL(ids), 2, ''); CREATE SEQUENCE gone; DO NEXTVAL(gone); DROP SEQUENCE gone", "insert t 2,2,")
		c.exec("INSERT INTO t VALUES (1 + NEXTVAL(ids), 3, '')")
		r.until(func(int) bool { return r.rows["t:3"] != "" }, "")
		c.exec("INSERT INTO t VALUES (1 + NEXTVAL(ids), 4, '')")
		r.until(func(int) bool { return r.rows["t:4"] != "" }, "")
	},
}

// hiddenGeneratedKey changes a setting of the whole server, which must be MySQL.
func hiddenGeneratedKey(c *changeCase) {
	c.exec("SET GLOBAL show_gipk_in_create_table_and_information_schema = OFF; SET sql_generate_invisible_primary_key = ON; " +
		"DROP TABLE t; CREATE TABLE t (a BIGINT, b BIGINT); INSERT INTO t VALUES (10, 20)")
	defer c.exec("SET GLOBAL show_gipk_in_create_table_and_information_schema = ON")
	c.restrict("SELECT ON " + c.name + ".*")
	m := c.mirror().started()
	c.exec("INSERT INTO t VALUES (30, 40); CREATE TABLE u (a BIGINT); INSERT INTO u VALUES (50)")
	m.has("t has my_row_id,a,b", "t: 1,10,20", "t: 2,30,40", "u has my_row_id,a", "u: 1,50")
}
