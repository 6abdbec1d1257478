package database_test

import (
	"cmp"
	"fmt"
	"testing"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/internal/cdcprogress"
	st "github.com/weirstream/weir/sql/storetest"
)

// TestPossibleGaps leaves ambiguous traces while the job is down. None of them copies a table again.
func TestPossibleGaps(t *testing.T) {
	t.Parallel()
	const (
		parts = `DROP TABLE t; CREATE TABLE t (id INT PRIMARY KEY) PARTITION BY LIST (id); CREATE TABLE t1 PARTITION OF t DEFAULT;
			CREATE TABLE t2 PARTITION OF t FOR VALUES IN (9); INSERT INTO t VALUES (1);`
		filter   = "ALTER PUBLICATION $p ADD TABLE t1 WHERE (id > 5); INSERT INTO t VALUES (2); ALTER PUBLICATION $p DROP TABLE t1"
		other    = "CREATE PUBLICATION other FOR TABLE t; DROP PUBLICATION other"
		unlogged = "ALTER TABLE t SET UNLOGGED; ALTER TABLE t SET LOGGED;"
	)
	cases := map[string]func(c *changeCase){
		"running": func(c *changeCase) {
			c.run(parts)
			m := c.mirrorOf(c.pipeline()).started()
			c.run(filter, flushStatistics)
			m.awaitWarning("weir verify")
		},
		"unfit": func(c *changeCase) {
			m := c.mirrorOf(c.pipeline()).started()
			c.run("CREATE TABLE p (k INT) PARTITION BY LIST (k); CREATE TABLE p1 PARTITION OF p DEFAULT; ALTER PUBLICATION $p ADD TABLE p")
			m.awaitReading()
			c.run(other, flushStatistics)
			m.awaitReading()
			m.awaitReading()
		},
	}
	for name, g := range map[string]struct {
		setup, work, grant, lock, warning string
		log, archive                      bool
	}{
		"row_filter":        {setup: parts, work: filter, warning: "row filter"},
		"row_filter_log":    {setup: parts, work: filter, warning: "row filter", log: true},
		"other_publication": {setup: parts, work: other, warning: "row filter"},
		"all_tables":        {setup: parts + "CREATE PUBLICATION $p FOR ALL TABLES", work: other},
		"rolled_back":       {setup: parts, work: "BEGIN; DROP TABLE t; ROLLBACK"},
		"empty_partition":   {setup: parts, work: "VACUUM FULL t", warning: "UNLOGGED"},
		"unlogged_part":     {setup: partitioned, work: "ALTER TABLE t1 SET UNLOGGED; ALTER TABLE t1 SET LOGGED", warning: "UNLOGGED"},
		"keyless_log":       {setup: narrowKeyless, work: unlogged, warning: "UNLOGGED", log: true},
		"keyless_archive":   {setup: narrowKeyless, work: unlogged, warning: "UNLOGGED", archive: true},
		"large_table":       {setup: narrow, work: unlogged + "UPDATE pg_class SET reltuples = 2e6 WHERE relname = 't'", warning: "UNLOGGED"},
		"parent_grant": {
			setup: parts + "CREATE PUBLICATION $p FOR TABLE t", work: "TRUNCATE t", grant: "GRANT SELECT ON t TO $p", archive: true,
		},
		"locked_table": {setup: narrow, work: "TRUNCATE t", lock: "BEGIN; LOCK t"},
	} {
		cases[name] = func(c *changeCase) {
			if g.lock != "" { // an open transaction would delay the slots and the readings of the other cases
				c = newChangeCase(c.t, postgres(c.t), name)
			}
			c.run(g.setup)
			config := c.pipeline()
			if g.grant != "" {
				config = c.asReader(g.grant)
			}
			config.Log, config.Overwrites, config.IgnoresTruncate = g.log, g.archive, g.archive
			m := c.mirrorOf(config).started()
			m.stop()
			c.run(g.work, flushStatistics)
			if g.lock != "" {
				m.restoreUnderLock(g.lock)
			} else {
				m.restore()
			}
			m.awaitReading()
			m.counted(1, 0)
			if g.warning == "" {
				st.Equal(c.t, m.progress().Warnings)
				return
			}
			m.restore()
			m.awaitWarning(g.warning)
			st.Has(c.t, fmt.Sprint(m.progress().Warnings), "weir verify")
		}
	}
	runCases(t, postgres(t), cases)
}

// restoreUnderLock holds a lock until the restored source has adopted the catalog.
func (m *mirror) restoreUnderLock(lock string) {
	m.run("CREATE TABLE u (id INT PRIMARY KEY)")
	holder := m.session()
	holder.exec(lock)
	m.restore()
	m.awaitProgress(func(p cdcprogress.Progress) bool { return len(p.Tables) == 2 })
	holder.exec("COMMIT")
}

// TestTransientTables creates and drops a table while the job is down. Either its row arrives, or a warning.
func TestTransientTables(t *testing.T) {
	t.Parallel()
	const usage, defaults = "GRANT USAGE ON SCHEMA s TO $p;", "ALTER DEFAULT PRIVILEGES IN SCHEMA s GRANT SELECT ON TABLES TO $p"
	cases := map[string]func(c *changeCase){}
	for name, g := range map[string]struct {
		grant, schema, published, then string
		archive, softDelete, arrives   bool
	}{
		"forbidden":     {grant: usage},
		"reads_all":     {grant: "GRANT pg_read_all_data TO $p", arrives: true},
		"default_grant": {grant: usage + defaults},
		"public_grant":  {grant: usage + "ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO PUBLIC"},
		"repacked":      {schema: "repack"},
		"other_schema":  {published: "TABLES IN SCHEMA public", then: "ALTER PUBLICATION $p ADD TABLE s.brief"},
		"archive":       {archive: true},
		"soft_delete":   {softDelete: true},
	} {
		cases[name] = func(c *changeCase) {
			c.run("CREATE SCHEMA s; CREATE SCHEMA repack; CREATE PUBLICATION $p FOR " + cmp.Or(g.published, "ALL TABLES"))
			config, table := c.pipeline(), cmp.Or(g.schema, "s")+".brief"
			if g.grant != "" {
				config = c.asReader("GRANT SELECT ON t TO $p", g.grant)
			}
			config.Filter = func(database.TableName) bool { return true }
			config.NeedsOldRows = func(s *database.TableSchema) bool { return g.softDelete && len(s.Key) > 0 }
			config.Log, config.Overwrites = !g.archive && !g.softDelete, g.archive
			m := c.mirrorOf(config).started()
			m.stop()
			m.listsOnly = true
			c.run("CREATE TABLE "+table+" (id INT PRIMARY KEY);"+g.then, "INSERT INTO "+table+" VALUES (7)", "DROP TABLE "+table)
			m.restore()
			m.catchUp()
			if g.arrives {
				m.saw("insert brief 7", "drop brief")
				return
			}
			m.neverSaw("brief")
			m.awaitWarning("changes of " + table + " up to")
		}
	}
	runCases(t, postgres(t), cases)
}
