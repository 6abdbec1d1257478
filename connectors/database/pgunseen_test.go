package database_test

import (
	"testing"

	"github.com/weirstream/weir/connectors/database"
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
		"array":     {"mood[]", "ARRAY[[m, NULL], [m, m]]"},
		"domain":    {"feeling", "m"},
		"composite": {"pair[]", "ARRAY[ROW('a,\"b', array_fill(m::feeling, '{2}', '{0}'), m)::pair, ROW(NULL, '{}', NULL)::pair]"},
		"range":     {"span[]", "ARRAY[span(m, NULL), 'empty']"},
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
		"partition": {partitioned, "t1"},
		"table":     {"CREATE PUBLICATION $p FOR ALL TABLES", "t"},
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
	runCases(t, postgres(t), cases)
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
		CREATE PUBLICATION $p FOR ALL TABLES`)
	m := c.mirrorOf(c.pipeline()).started()
	m.stop()
	c.run(statement, "CREATE TABLE v (id INT PRIMARY KEY)")
	m.restore()
	m.converges()
	c.run(statement, "INSERT INTO u VALUES (1)")
	m.converges()
	m.checkpoint()
	m.stop()
	c.run("CREATE TABLE x (id INT PRIMARY KEY)")
	m.restore()
	m.converges()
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
	m.neverSaw("reload")
	m.awaitWarning("changed while UNLOGGED")
}
