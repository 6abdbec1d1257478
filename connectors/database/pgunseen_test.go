package database_test

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/capture"
	st "github.com/weirstream/weir/sql/storetest"
)

// TestUnseenChanges has changes of rows that are neither in the log nor, when the job next looks, in the catalog.
func TestUnseenChanges(t *testing.T) {
	t.Parallel()
	cases := map[string]func(c *changeCase){"label_renamed_after_its_row": labelRenamedAfterItsRow, "rewritten_archive": rewrittenArchive}
	for name, statement := range map[string]string{
		"truncate": "TRUNCATE t, u, w", "vacuum": "VACUUM FULL t, u, w", "cluster": "CLUSTER t USING t_pkey; CLUSTER u USING u_pkey",
	} {
		cases["harmless_"+name] = func(c *changeCase) { harmlessRewrite(c, statement) }
	}
	for name, value := range map[string]struct{ typ, text string }{
		"array":      {"mood[]", "ARRAY[[m, NULL], [m, m]]"},
		"multirange": {"span_multirange[]", "ARRAY[span_multirange(span(NULL, 'calm'), span(m, m, '[]')), '{}']"},
		"domain":     {"feeling", "m"},
		"composite":  {"pair[]", "ARRAY[ROW('a,\"b', array_fill(m::feeling, '{2}', '{0}'), m)::pair, ROW(NULL, '{}', NULL)::pair]"},
		"range":      {"span[]", "ARRAY[span(m, NULL), 'empty']"},
	} {
		cases["label_in_"+name] = func(c *changeCase) {
			c.run(`CREATE TYPE mood AS ENUM ('calm', '', 'NULL', 'a "b", \ (c)', '{d}'); CREATE DOMAIN feeling AS mood;
				CREATE TYPE pair AS (a TEXT, b feeling[], c mood); CREATE TYPE span AS RANGE (subtype = mood)`, "ALTER TABLE t ADD v "+value.typ)
			m := c.mirror().started()
			c.run("INSERT INTO t (id, v) SELECT 1 + i, " + value.text + " FROM unnest(enum_range(NULL::mood)) WITH ORDINALITY u (m, i)")
			m.converges()
			m.counted(1, 0)
			m.checkpoint()
			m.stop()
			c.run("ALTER TYPE mood ADD VALUE 'hapy'", "UPDATE t SET v = "+value.text+" FROM (VALUES ('hapy'::mood)) u (m)",
				"ALTER TYPE mood RENAME VALUE 'hapy' TO 'happy'")
			m.restore()
			m.converges()
		}
	}
	for name, u := range map[string]struct{ setup, relation string }{
		"table":  {"CREATE PUBLICATION $p FOR ALL TABLES", "t"},
		"narrow": {narrow, "t"},
	} {
		cases["unlogged_"+name] = func(c *changeCase) {
			c.run(u.setup)
			m := c.mirrorOf(c.pipeline()).started()
			m.stop()
			c.run("ALTER TABLE "+u.relation+" SET UNLOGGED", "DELETE FROM t; INSERT INTO t VALUES (2, 2)", "ALTER TABLE "+u.relation+" SET LOGGED")
			m.restore()
			m.converges()
		}
	}
	s := postgres(t)
	runCases(t, s, cases)
	runCases(t, s, hiddenGapCases())
}

// narrow leaves t without a TOAST table.
const narrow = "DROP TABLE t; CREATE TABLE t (id INT PRIMARY KEY, n INT); INSERT INTO t VALUES (1, 0); CREATE PUBLICATION $p FOR ALL TABLES"

const narrowKeyless = narrow + "; ALTER TABLE t DROP CONSTRAINT t_pkey, REPLICA IDENTITY FULL"

const flushStatistics = "SELECT pg_stat_force_next_flush()"

// hiddenGapCases hide the insert of a row from the log. A mirror and a log must read the table again, and only once.
func hiddenGapCases() map[string]func(c *changeCase) {
	const insert = "INSERT INTO t VALUES (2, 2)"
	const unlogged = "ALTER TABLE t SET UNLOGGED; " + insert + "; ALTER TABLE t SET LOGGED"
	cases := map[string]func(c *changeCase){"harmless_entries": harmlessEntries}
	for name, statements := range map[string][]string{
		"after_truncate": {narrow, "TRUNCATE t", unlogged},
		"with_truncate":  {narrow, "TRUNCATE t; " + unlogged},
		"before_vacuum":  {narrow, unlogged, "VACUUM FULL t"},
		"keyless":        {narrowKeyless, unlogged},
	} {
		for _, log := range []bool{false, true} {
			if log && name == "keyless" { // see TestPossibleGaps
				continue
			}
			cases[fmt.Sprint("hidden_", name, "_", log)] = func(c *changeCase) {
				c.run(statements[0])
				config := c.pipeline()
				config.Log = log
				m := c.mirrorOf(config).started()
				m.stop()
				m.listsOnly = true
				c.run(statements[1:]...)
				m.restore()
				m.await(database.EventSnapshotEnd, 1)
				m.awaitReading()
				m.counted(1+len(c.column("SELECT id FROM t")), 1)
			}
		}
	}
	return cases
}

// awaitReading takes a checkpoint once the source has compared the present catalog with its position, and has no doubt left.
func (m *mirror) awaitReading() {
	m.t.Helper()
	var now uint64
	st.Must(m.t, m.db.QueryRow("SELECT txid_current()").Scan(&now))
	st.Must(m.t, m.read(func() bool { return false }, func() error {
		m.exec("SELECT txid_current()") // a position is passed on when the log advances
		var at capture.Position
		st.Must(m.t, json.Unmarshal(m.open.Position(), &at))
		if at.Reading.Oldest <= now || at.Catalog == "" {
			return fmt.Errorf("the last reading is %+v", at.Reading)
		}
		return nil
	}))
	m.checkpoint()
}

// harmlessEntries adds entries to publications and removes them, in ways that the source sees.
func harmlessEntries(c *changeCase) {
	c.run(partitioned)
	m := c.mirrorOf(c.pipeline()).started()
	for _, statement := range []string{"CREATE TABLE u (id INT PRIMARY KEY); CREATE PUBLICATION other FOR TABLE u", "DROP TABLE u"} {
		c.run(statement, flushStatistics)
		m.awaitReading()
	}
	st.Equal(c.t, m.progress().Warnings)
	m.neverSaw("reload")
}

// labelRenamedAfterItsRow renames a new label before the job has adopted a catalog that has it.
func labelRenamedAfterItsRow(c *changeCase) {
	c.run("CREATE TYPE mood AS ENUM ('calm'); ALTER TABLE t ADD m mood")
	m := c.mirror().started()
	m.stop()
	c.run("ALTER TYPE mood ADD VALUE 'hapy'", "UPDATE t SET m = 'hapy'", "INSERT INTO t VALUES (2)", "INSERT INTO t VALUES (3)")
	m.restore()
	m.await(database.EventInsert, 1)
	m.checkpoint()
	m.stop()
	c.run("ALTER TYPE mood RENAME VALUE 'hapy' TO 'happy'")
	m.restore()
	m.converges()
}

// harmlessRewrite runs a statement while the job is down, and before a kill. u has no TOAST table, and VACUUM FULL removes that of w.
func harmlessRewrite(c *changeCase, statement string) {
	c.run(`CREATE TABLE u (id INT PRIMARY KEY); CREATE TABLE w (id INT PRIMARY KEY, v TEXT); ALTER TABLE w DROP v;
		CREATE TABLE y (id INT PRIMARY KEY); INSERT INTO u VALUES (0); INSERT INTO w VALUES (0); CREATE PUBLICATION $p FOR ALL TABLES`)
	m := c.mirrorOf(c.pipeline()).started()
	m.awaitReading()
	m.stop()
	// The altered table makes the source adopt the catalog before it has read the statement.
	c.run("ALTER TABLE y ADD a INT; INSERT INTO y VALUES (1)", statement, "GRANT SELECT ON u TO PUBLIC",
		"CREATE TABLE v (id INT PRIMARY KEY)")
	m.restore()
	m.converges()
	c.run(statement, "INSERT INTO u VALUES (1)")
	m.converges()
	m.checkpoint()
	m.stop()
	c.run("CREATE TABLE x (id INT PRIMARY KEY)")
	m.restore()
	m.converges()
	m.awaitReading()
	m.neverSaw("reload")
}

// rewrittenArchive leaves the trace that pg_repack does.
func rewrittenArchive(c *changeCase) {
	c.run("CREATE PUBLICATION $p FOR ALL TABLES")
	config := c.pipeline()
	config.Overwrites = true
	m := c.mirrorOf(config).started()
	m.stop()
	c.run("ALTER TABLE t SET UNLOGGED; ALTER TABLE t SET LOGGED", "CREATE TABLE v (id INT PRIMARY KEY)")
	m.restore()
	m.converges()
	m.counted(2, 1)
	m.awaitWarning("changed while UNLOGGED")
}
