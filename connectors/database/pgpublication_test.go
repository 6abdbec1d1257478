package database_test

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/internal/cdcprogress"
	"github.com/weirstream/weir/internal/testing/wait"
	st "github.com/weirstream/weir/sql/storetest"
)

func TestPublications(t *testing.T) {
	t.Parallel()
	runPublicationCases(t, postgres(t), nil)
}

func TestSourcePostgresPublications(t *testing.T) {
	needsPipelines(t)
	runPublicationCases(t, recentPostgres(t, "initdb", "-A", "trust", "-E", "UTF8", "--locale=C"), recentCases)
}

// runPublicationCases runs the cases in groups that stay within the server's connections.
func runPublicationCases(t *testing.T, s *server, more map[string]func(c *changeCase)) {
	cases := maps.Clone(columnCases)
	maps.Copy(cases, stopCases)
	maps.Copy(cases, more)
	runCases(t, s, cases)
	runCases(t, s, gapCases())
}

// run executes statements one by one, in which $p stands for the case's name: that of its publication, its slot and its role.
func (c *changeCase) run(statements ...string) {
	c.t.Helper()
	for _, statement := range statements {
		c.exec(strings.ReplaceAll(statement, "$p", c.name))
	}
}

// pipeline returns the configuration that a pipeline would have.
func (c *changeCase) pipeline() database.CaptureConfig {
	return database.CaptureConfig{Server: c.config, Slot: c.name, Filter: c.selects, StopsTables: true}
}

// asReader is pipeline for a new role, which may replicate.
func (c *changeCase) asReader(grants ...string) database.CaptureConfig {
	c.run(append([]string{"CREATE USER $p REPLICATION"}, grants...)...)
	config := c.pipeline()
	config.Server.URL = strings.Replace(config.Server.URL, "weir@", c.name+"@", 1)
	return config
}

// shows reads until the mirror has exactly these lines, and is complete.
func (m *mirror) shows(want ...string) {
	m.t.Helper()
	slices.Sort(want)
	st.Must(m.t, m.read(func() bool { return false }, func() error {
		if got := m.lines(); !m.progress().Complete() || !slices.Equal(got, want) {
			return fmt.Errorf("the mirror has %q, want %q", got, want)
		}
		return nil
	}))
}

func (m *mirror) progress() cdcprogress.Progress {
	p, _ := cdcprogress.Of(m.open.Position())
	return p
}

// stops reads until the source reports a table as not captured, for a reason with these words.
func (m *mirror) stops(table, words string) {
	m.t.Helper()
	m.until(func() bool {
		p := m.progress()
		return slices.ContainsFunc(p.Unfit, func(u cdcprogress.Unfit) bool { return u.Name == table && strings.Contains(u.Reason, words) }) &&
			!slices.ContainsFunc(p.Tables, func(t cdcprogress.Table) bool { return t.Name == table })
	})
}

func (m *mirror) neverSaw(words string) {
	m.t.Helper()
	if slices.ContainsFunc(m.events, func(e string) bool { return strings.Contains(e, words) }) {
		m.t.Errorf("the events have %q: %q", words, m.events)
	}
}

// refuses checks that the description and a job both refuse a configuration with these words.
func (c *changeCase) refuses(config database.CaptureConfig, words string) {
	c.t.Helper()
	plan, err := database.DescribeCapture(context.Background(), config)
	if err != nil || !strings.Contains(fmt.Sprint(plan.Problems), words) {
		c.t.Errorf("the problems are %q, %v; want %q", plan.Problems, err, words)
	}
	c.mirrorOf(config).fails(words)
}

func readsOnly(names ...string) func(*database.TableSchema) []bool {
	return func(s *database.TableSchema) (reads []bool) {
		for _, c := range s.Columns {
			reads = append(reads, slices.Contains(names, c.Name))
		}
		return reads
	}
}

// presentRows returns what ReadRows gives for t.
func (c *changeCase) presentRows(config database.CaptureConfig) (rows []string) {
	c.t.Helper()
	st.Must(c.t, database.ReadRows(context.Background(), config, database.TableName{Schema: "public", Name: "t"}, nil,
		func(e *database.Event) error {
			var values []string
			for _, v := range e.Values {
				values = append(values, orNull(v))
			}
			if e.Kind == database.EventRead {
				rows = append(rows, strings.Join(values, ","))
			}
			return nil
		}))
	return rows
}

var columnCases = map[string]func(c *changeCase){
	"column_list": func(c *changeCase) {
		c.run("UPDATE t SET note = 'secret'", "CREATE PUBLICATION $p FOR TABLE t (id, n)")
		m := c.mirrorOf(c.pipeline())
		m.shows("t has id,n", "t: 1,0")
		c.run("ALTER TABLE t ADD more TEXT DEFAULT 'secret'", "INSERT INTO t VALUES (2, 2, 'secret')")
		m.shows("t has id,n", "t: 1,0", "t: 2,2")
		m.neverSaw("secret")
		m.neverSaw("reload")
		st.Equal(c.t, c.presentRows(c.pipeline()), "1,0", "2,2")
		c.run("ALTER PUBLICATION $p SET TABLE t")
		m.converges()
	},
	"column_list_set_later": func(c *changeCase) {
		c.run("ALTER TABLE t ADD loud TEXT GENERATED ALWAYS AS (note || '!') STORED")
		m := c.mirrorOf(c.pipeline()).started()
		c.run("ALTER PUBLICATION $p SET TABLE t (id, n); INSERT INTO t VALUES (2, 2, 'secret')")
		m.shows("t has id,n", "t: 1,0", "t: 2,2")
		m.neverSaw("secret")
	},
	"column_list_set_during_snapshot": func(c *changeCase) {
		c.run("INSERT INTO t SELECT i, 0, '' FROM generate_series(2, 200) i")
		config := c.pipeline()
		config.Snapshot = database.SnapshotConfig{ChunkRows: 10, RowsPerSecond: 50}
		m := c.mirrorOf(config)
		m.await(database.EventRead, 1)
		c.run("ALTER PUBLICATION $p SET TABLE t (id, n); UPDATE t SET note = 'secret' WHERE id = 200")
		m.await(database.EventReload, 1)
		m.neverSaw("secret")
	},
	"column_list_of_a_partition": func(c *changeCase) {
		c.run(partitioned, "CREATE TABLE t2 (note TEXT, n INT, id INT PRIMARY KEY); ALTER TABLE t ATTACH PARTITION t2 DEFAULT",
			"INSERT INTO t VALUES (20, 0, 'secret')", "CREATE PUBLICATION $p FOR TABLE t1, t2 (id, n)")
		m := c.mirrorOf(c.pipeline())
		m.shows("t has id,n", "t: 1,0", "t: 20,0")
		c.run("UPDATE t SET n = 1")
		m.shows("t has id,n", "t: 1,1", "t: 20,1")
		m.neverSaw("secret")
		m.neverSaw("reload")
	},
	"column_list_of_the_root": func(c *changeCase) {
		c.run(partitioned, "CREATE PUBLICATION $p FOR TABLE t (id, n) WITH (publish_via_partition_root)")
		m := c.mirrorOf(c.pipeline()).started()
		c.run("INSERT INTO t VALUES (2, 2, 'secret')")
		m.shows("t has id,n", "t: 1,0", "t: 2,2")
	},
	"column_list_without_the_key": func(c *changeCase) {
		c.run("CREATE PUBLICATION $p FOR TABLE t (n, note)")
		c.refuses(c.pipeline(), `leaves out "id" of public.t`)
	},
	"column_list_and_declared_columns": func(c *changeCase) {
		r := c.follow()
		c.run("ALTER PUBLICATION $p SET TABLE t (id, n); INSERT INTO t VALUES (2, 2, 'secret')")
		if r.until(nil, `leaves out "note" of public.t`); r.rows["2"] != "" {
			c.t.Errorf("the rows are %q", r.rows)
		}
	},
	"column_grants": func(c *changeCase) {
		config := c.asReader("GRANT SELECT (id, n) ON t TO $p", "CREATE PUBLICATION $p FOR TABLE t",
			"ALTER TABLE t ADD twice INT GENERATED ALWAYS AS (2 * n) STORED")
		c.refuses(config, `GRANT SELECT ("note", "twice")`)
		config.Reads = readsOnly("n")
		m := c.mirrorOf(config).started()
		c.run("INSERT INTO t VALUES (2, 2, 'secret')")
		m.shows("t has id,n,note,twice", "t: 1,0,NULL,NULL", "t: 2,2,NULL,NULL")
		st.Equal(c.t, c.presentRows(config), "1,0,NULL,NULL", "2,2,NULL,NULL")
	},
	"unused_column_is_not_looked_up": func(c *changeCase) { // any query of the table would fail
		config := c.asReader("ALTER TABLE t ADD twice INT GENERATED ALWAYS AS (2 * n) STORED, ALTER note SET STORAGE EXTERNAL",
			"UPDATE t SET note = repeat('x', 9000)", "GRANT SELECT ON t TO $p", "CREATE PUBLICATION $p FOR TABLE t")
		config.Reads, config.StopsTables = readsOnly("n"), false
		m := c.mirrorOf(config).started()
		c.run("ALTER TABLE t ENABLE ROW LEVEL SECURITY", "UPDATE t SET n = 5")
		m.shows("t has id,n,note,twice", "t: 1,5,NULL,NULL")
	},
	"generated_key_is_not_published": func(c *changeCase) {
		c.run("CREATE TABLE g (email TEXT, k TEXT GENERATED ALWAYS AS (lower(email)) STORED PRIMARY KEY); INSERT INTO g VALUES ('A')",
			"CREATE PUBLICATION $p FOR TABLE t")
		c.refuses(c.pipeline(), "generated column")
		c.run("UPDATE g SET email = 'B'")
	},
}

// recentCases need PostgreSQL 18.
var recentCases = map[string]func(c *changeCase){
	"stored_identity": func(c *changeCase) {
		const columns = " (n INT NOT NULL, k INT NOT NULL GENERATED ALWAYS AS (-n) STORED"
		c.run("CREATE TABLE a"+columns+" PRIMARY KEY)", "CREATE TABLE b"+columns+" UNIQUE); ALTER TABLE b REPLICA IDENTITY USING INDEX b_k_key",
			"CREATE TABLE f"+columns+"); ALTER TABLE f REPLICA IDENTITY FULL",
			"CREATE TABLE p"+columns+", PRIMARY KEY (n, k)) PARTITION BY LIST (n); CREATE TABLE p1 PARTITION OF p DEFAULT")
		m := c.mirrorOf(c.pipeline()).started()
		for _, table := range []string{"a", "b", "f", "p"} {
			m.follows(false, strings.ReplaceAll("INSERT INTO $t VALUES (1), (2); UPDATE $t SET n = 3 WHERE n = 1; DELETE FROM $t WHERE n = 2",
				"$t", table))
		}
	},
	"stored_identity_of_a_partition": func(c *changeCase) {
		c.run(partitioned, "ALTER TABLE t ADD k INT NOT NULL GENERATED ALWAYS AS (-id) STORED",
			"CREATE UNIQUE INDEX i ON t1 (k); ALTER TABLE t1 REPLICA IDENTITY USING INDEX i", "CREATE PUBLICATION $p")
		c.refuses(c.pipeline(), "t1 has a generated column in its replica identity")
		c.run("UPDATE t SET n = 1")
	},
	"transaction_timeout": func(c *changeCase) { // the snapshot is one transaction of several seconds
		c.run("CREATE TABLE h AS SELECT generate_series(1, 40); ALTER TABLE h REPLICA IDENTITY FULL",
			"ALTER DATABASE $p SET transaction_timeout = '1s'")
		config := c.pipeline()
		config.StopsTables, config.Snapshot = false, database.SnapshotConfig{ChunkRows: 5, RowsPerSecond: 10}
		c.mirrorOf(config).converges()
	},
	"virtual_identity": func(c *changeCase) {
		c.run(partitioned, "ALTER TABLE t ADD k INT GENERATED ALWAYS AS (-id) VIRTUAL; ALTER TABLE t1 REPLICA IDENTITY FULL")
		c.refuses(c.pipeline(), "t1 has a virtual generated column")
		newReplica(c.t, c.changes).until(nil, "t1 has a virtual generated column")
		c.run("UPDATE t SET n = 1")
	},
}

var stopCases = map[string]func(c *changeCase){
	"removed_and_added_while_running": func(c *changeCase) {
		c.run("CREATE TABLE u (id INT PRIMARY KEY)")
		m := c.mirrorOf(c.pipeline()).started()
		c.run("ALTER PUBLICATION $p DROP TABLE t", "DELETE FROM t")
		m.stops("t", "ADD TABLE")
		m.checkpoint()
		m.restore()
		c.run("INSERT INTO u VALUES (1)")
		m.await(database.EventInsert, 1)
		m.follows(true, "ALTER PUBLICATION "+c.name+" ADD TABLE t")
		m.neverSaw("drop")
	},
	"new_table_with_row_security": func(c *changeCase) {
		m := c.mirrorOf(c.asReader("GRANT pg_read_all_data TO $p", "CREATE PUBLICATION $p FOR ALL TABLES")).started()
		c.run("CREATE TABLE u (id INT PRIMARY KEY); INSERT INTO u VALUES (1); ALTER TABLE u ENABLE ROW LEVEL SECURITY")
		m.stops("u", "BYPASSRLS")
		c.run("ALTER ROLE $p BYPASSRLS", "UPDATE t SET n = 1")
		m.converges()
	},
	"failed_query_stops_one_table": func(c *changeCase) {
		m := c.mirrorOf(c.asReader("GRANT pg_read_all_data TO $p", "CREATE PUBLICATION $p FOR ALL TABLES",
			"CREATE TABLE u (id INT PRIMARY KEY); ALTER TABLE t ALTER note SET STORAGE EXTERNAL; UPDATE t SET note = repeat('x', 9000)")).started()
		c.run("ALTER TABLE t ENABLE ROW LEVEL SECURITY", "UPDATE t SET n = 1")
		m.stops("t", "row-level security")
		c.run("INSERT INTO u VALUES (1)")
		m.await(database.EventInsert, 1)
		m.follows(true, "ALTER TABLE t DISABLE ROW LEVEL SECURITY")
	},
	"locked_tables": func(c *changeCase) {
		c.run("CREATE TABLE big (id SERIAL PRIMARY KEY); CREATE SCHEMA staging; CREATE TABLE staging.u (id SERIAL PRIMARY KEY)")
		m, other := c.mirrorOf(c.pipeline()).started(), c.session()
		m.stop()
		c.run("ALTER TABLE staging.u SET SCHEMA public")
		other.exec("BEGIN; LOCK big, u")
		m.restore()
		m.stops("u", "locked")
		c.run("UPDATE t SET n = 1")
		m.await(database.EventUpdate, 1)
		other.exec("INSERT INTO u VALUES (1); COMMIT")
		m.converges()
	},
	"unselected_table_is_unpublished": func(c *changeCase) {
		c.run("CREATE TABLE u (id INT PRIMARY KEY)")
		m := c.mirrorOf(c.pipeline()).started()
		m.config.Filter = func(n database.TableName) bool { return n.Name == "t" }
		m.restore()
		m.until(func() bool { return m.checkpoint().LSN == 0 || len(c.column("SELECT 1 FROM pg_publication_rel")) == 1 })
		st.Equal(c.t, c.column("SELECT tablename FROM pg_publication_tables"), "t")
		m.neverSaw("reload")
	},
	"dropped_for_good": func(c *changeCase) {
		drops := func(want ...string) {
			c.t.Helper()
			report, err := database.DropCapture(context.Background(), c.pipeline())
			st.Must(c.t, err)
			st.Equal(c.t, report, want...)
			st.Equal(c.t, c.column("SELECT slot_name FROM pg_replication_slots WHERE database = current_database()"))
		}
		c.mirrorOf(c.pipeline()).started().stop()
		drops("dropped the replication slot "+c.name, "dropped the publication "+c.name)
		drops("there is no replication slot "+c.name, "there is no publication "+c.name)
		c.run("CREATE PUBLICATION $p FOR TABLE t")
		c.mirrorOf(c.pipeline()).started().stop()
		drops("dropped the replication slot "+c.name, "left the publication "+c.name+", which Weir has not created")
		st.Equal(c.t, c.column("SELECT pubname FROM pg_publication"), c.name)
	},
	"publish_modes": func(c *changeCase) {
		config := c.pipeline()
		config.Publication, config.Publish = "given", database.PublishNever
		c.refuses(config, `run CREATE PUBLICATION "given"`)
		c.run("CREATE PUBLICATION given")
		c.refuses(config, `run ALTER PUBLICATION "given" ADD TABLE`)
		config.Publish = database.PublishAlways
		c.mirrorOf(config).converges()
	},
	"partitions_without_a_common_key": func(c *changeCase) {
		c.run("DROP TABLE t; CREATE TABLE t (id INT, n INT) PARTITION BY LIST (n)",
			"CREATE TABLE t1 PARTITION OF t (PRIMARY KEY (id) DEFERRABLE) FOR VALUES IN (1)")
		c.refuses(c.pipeline(), "the partition t1 has no replica identity")
		c.run("ALTER TABLE t1 DROP CONSTRAINT t1_pkey, ADD PRIMARY KEY (id)")
		c.refuses(c.pipeline(), "its partition t1 logs only a key of its own")
		c.run("ALTER TABLE t1 REPLICA IDENTITY FULL")
		if plan, err := database.DescribeCapture(context.Background(), c.pipeline()); !strings.Contains(fmt.Sprint(plan), "a new partition") {
			c.t.Errorf("the plan is %v, %v", plan, err)
		}
		m := c.mirrorOf(c.pipeline()).started()
		c.run("CREATE TABLE t2 PARTITION OF t DEFAULT")
		m.until(func() bool {
			return strings.Contains(fmt.Sprint(m.progress().Warnings), "t2 has no replica identity, and refuses")
		})
		c.run("ALTER TABLE t2 ADD PRIMARY KEY (id); INSERT INTO t VALUES (2, 2)")
		m.converges()
		c.run("UPDATE t SET id = 3")
		m.stops("t", "its partition t2 logs only a key of its own")
	},
}

// gapCases hide the delete of a row from the log while the job is down. Capture then reads the table again, and Changes fails.
func gapCases() map[string]func(c *changeCase) {
	const all = "'insert, update, delete, truncate'"
	cases := map[string]func(c *changeCase){}
	for name, g := range map[string]struct{ setup, opens, closes string }{
		"dropped":     {"CREATE PUBLICATION $p FOR ALL TABLES", "DROP PUBLICATION $p", "CREATE PUBLICATION $p FOR ALL TABLES"},
		"table":       {"", "ALTER PUBLICATION $p DROP TABLE t", "ALTER PUBLICATION $p ADD TABLE t"},
		"filter":      {"", "ALTER PUBLICATION $p SET TABLE t WHERE (id > 5)", "ALTER PUBLICATION $p SET TABLE t"},
		"operations":  {"", "ALTER PUBLICATION $p SET (publish = 'insert')", "ALTER PUBLICATION $p SET (publish = " + all + ")"},
		"partition":   {byPartition, "ALTER PUBLICATION $p DROP TABLE t1", "ALTER PUBLICATION $p ADD TABLE t1"},
		"moved_table": {bySchema, "CREATE SCHEMA s; ALTER TABLE t SET SCHEMA s; SET search_path = s, public", "ALTER TABLE t SET SCHEMA public"},
		"schema":      {bySchema, "ALTER PUBLICATION $p DROP TABLES IN SCHEMA public", "ALTER PUBLICATION $p ADD TABLES IN SCHEMA public"},
	} {
		cases["gap_"+name] = func(c *changeCase) {
			c.run(g.setup)
			m := c.mirrorOf(c.pipeline()).started()
			c.changes.Slot, c.changes.Publication = c.name+"_2", c.name
			r := c.follow()
			r.open.Close()
			m.stop()
			c.run(g.opens, "DELETE FROM t", g.closes, "INSERT INTO t VALUES (3, 3, '')")
			m.restore()
			m.converges()
			m.follows(false, "INSERT INTO t VALUES (4, 4, '')")
			r.restore()
			r.until(nil, "server upgraded, so changes may be missing")
		}
	}
	cases["no_gap"] = func(c *changeCase) {
		c.run(partitioned, "CREATE TABLE t2 PARTITION OF t DEFAULT; CREATE TABLE u (id INT PRIMARY KEY); CREATE USER $p SUPERUSER",
			"CREATE SCHEMA other; CREATE TABLE other.x (id INT PRIMARY KEY); CREATE PUBLICATION $p FOR TABLE t1, t2, u, other.x")
		config := c.pipeline()
		config.IgnoresTruncate = true
		m := c.mirrorOf(config).started()
		m.stop()
		c.run("ALTER PUBLICATION $p SET TABLE t1, t2, u", "ALTER PUBLICATION $p OWNER TO $p", "VACUUM FULL pg_publication, pg_publication_rel",
			"DROP TABLE t2", "ALTER TABLE u ADD n INT")
		m.restore()
		m.until(func() bool { return slices.Contains(m.events, "schema u id,n") })
		m.neverSaw("reload")
	}
	cases["position_without_the_publication"] = positionWithoutThePublication
	cases["table_born_in_a_gap"] = func(c *changeCase) { // a log otherwise takes no snapshot of a new table
		c.run("CREATE PUBLICATION $p FOR ALL TABLES")
		m := c.logOf(database.SnapshotConfig{}).started()
		m.stop()
		m.listsOnly = true
		c.run("ALTER PUBLICATION $p SET (publish = 'delete')", "CREATE TABLE u (id INT PRIMARY KEY); INSERT INTO u VALUES (7)",
			"ALTER PUBLICATION $p SET (publish = "+all+")")
		m.restore()
		m.until(func() bool { return slices.Contains(m.events, "read u 7") && slices.Contains(m.events, "read t 1,0,a") })
	}
	cases["another_system"] = anotherSystem
	return cases
}

const (
	bySchema    = "CREATE PUBLICATION $p FOR TABLES IN SCHEMA public"
	byPartition = partitioned + "; CREATE PUBLICATION $p FOR TABLE t1"
)

// positionWithoutThePublication resumes from the fields that release 0.5 has stored. That causes no copy, and the server's complaint about
// a missing publication still does.
func positionWithoutThePublication(c *changeCase) {
	m := c.mirrorOf(c.pipeline()).started()
	resume := func(statements ...string) {
		m.checkpoint()
		m.stop()
		var position map[string]any
		st.Must(c.t, json.Unmarshal(m.split.State, &position))
		for _, table := range position["captured"].(map[string]any) {
			delete(table.(map[string]any), "publishing")
		}
		position["catalog"] = "another digest"
		m.split.State, _ = json.Marshal(position)
		c.run(statements...)
		m.restore()
	}
	resume("UPDATE t SET n = 1")
	m.until(func() bool { return strings.Contains(string(m.open.Position()), `"publishing"`) })
	m.converges()
	m.neverSaw("reload")
	resume("DROP PUBLICATION $p", "DELETE FROM t", "CREATE PUBLICATION $p FOR TABLE t")
	m.converges()
}

// anotherSystem resumes from a position that is behind its slot, and of another system, as it is after pg_upgrade.
func anotherSystem(c *changeCase) {
	m := c.mirrorOf(c.pipeline()).started()
	m.stop()
	c.run("DELETE FROM t")
	m.split.State = []byte(strings.Replace(string(m.split.State), `"system":"`, `"system":"1`, 1))
	wait.Until(c.t, "the slot is released", func() bool {
		_, err := c.db.Exec("SELECT pg_replication_slot_advance(current_database(), pg_current_wal_lsn())")
		return err == nil
	})
	m.restore()
	m.converges()
}

// A standby cannot publish a new table. That stops no other, and it is copied once the primary has published it.
func TestSourcePostgresStandby(t *testing.T) {
	needsPipelines(t)
	primary := recentPostgres(t, "initdb", "-A", "trust", "-E", "UTF8", "--locale=C")
	c := &changeCase{server: primary, t: t, name: "job"}
	c.run("CREATE TABLE t (id INT PRIMARY KEY); CREATE PUBLICATION $p FOR TABLE t")
	standby := recentPostgres(t, "pg_basebackup", "-R", "-c", "fast", "-d", primary.URL)
	config := c.pipeline()
	config.Server = standby.config
	m := c.mirrorOf(config)
	wait.Until(t, "the standby has created the slot", func() bool {
		c.exec("SELECT pg_log_standby_snapshot()")
		return standby.column("SELECT 1 FROM pg_replication_slots WHERE confirmed_flush_lsn IS NOT NULL") != nil
	})
	m.started()
	c.run("CREATE TABLE u (id INT PRIMARY KEY); INSERT INTO u VALUES (1)")
	m.stops("u", `on the primary, run ALTER PUBLICATION "job" ADD TABLE "public"."u"`)
	c.run("INSERT INTO t VALUES (1)")
	m.await(database.EventInsert, 1)
	c.run("ALTER PUBLICATION $p ADD TABLE u")
	m.converges()
}
