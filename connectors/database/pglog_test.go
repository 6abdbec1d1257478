package database_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/database"
	st "github.com/weirstream/weir/sql/storetest"
)

// logOf starts a mirror that is a log of the case's tables.
func (c *changeCase) logOf(s database.SnapshotConfig) *mirror {
	return c.mirrorOf(database.CaptureConfig{Server: c.config, Slot: c.name, Filter: c.selects, Log: true, Snapshot: s})
}

// addUp is apply for a log. It fails if a key is inserted twice, or a row is retracted that the events so far do not add up to.
// It lists only the changes and the rows of first snapshots.
func (m *mirror) addUp(e *database.Event) {
	t := m.tables[e.Table.ID]
	if t == nil {
		t = &mirrorTable{rows: map[string]mirrorRow{}}
		m.tables[e.Table.ID] = t
	}
	switch {
	case e.Kind == database.EventSchema:
		t.schema = e.Table
		return
	case t.schema != e.Table:
		m.t.Fatalf("%s of %s has a schema that was not announced", kindNames[e.Kind], e.Table.Name)
	case e.Kind == database.EventDrop:
		delete(m.tables, e.Table.ID)
		m.events = append(m.events, "drop "+e.Table.Name)
	}
	if e.Values == nil && e.Before == nil || e.Repeats {
		return
	}
	shown := e.Values
	if shown == nil {
		shown = e.Before
	}
	text := fmt.Sprintf("%s %s %s", kindNames[e.Kind], e.Table.Name, t.text(t.row(shown)))
	m.events = append(m.events, text)
	if m.listsOnly {
		return
	}
	if e.Before != nil {
		if old := t.rows[t.key(e.Before)]; old == nil || e.Whole && t.text(old) != t.text(t.row(e.Before)) {
			m.t.Fatalf("%s retracts %s, and the log adds up to %s", text, t.text(t.row(e.Before)), t.text(old))
		}
		delete(t.rows, t.key(e.Before))
	}
	if e.Values != nil {
		if exists := t.rows[t.key(e.Values)] != nil; exists != (e.Kind == database.EventUpdate && e.Before == nil) {
			m.t.Fatalf("%s, and the key exists: %v", text, exists)
		}
		t.rows[t.key(e.Values)] = t.row(e.Values)
	}
}

// lists runs each of some statements while the source is down, and compares the changes that it then emits.
func (m *mirror) lists(statements []string, want ...string) {
	m.t.Helper()
	m.stop()
	m.events, m.listsOnly = nil, true
	// This makes the source adopt the present catalog before it reads the other changes.
	m.exec("ALTER TABLE other ADD c" + fmt.Sprint(m.serial) + " INT; DELETE FROM other; INSERT INTO other VALUES (1)")
	for _, statement := range statements {
		m.exec(statement)
	}
	m.serial++
	m.restore()
	m.catchUp()
	m.checkpoint()
	m.events = slices.DeleteFunc(m.events, func(e string) bool { return strings.Contains(e, " other ") })
	m.saw(want...)
}

// catchUp reads until all changes so far and all snapshots are emitted.
func (m *mirror) catchUp() {
	m.t.Helper()
	reached, err := database.Mark(m.t.Context(), m.config)
	st.Must(m.t, err)
	st.Must(m.t, m.read(func() bool { return false }, func() error {
		position := m.open.Position()
		if text := string(position); !reached(position) || strings.Contains(text, `"snapshots"`) || strings.Contains(text, "droppedBy") {
			return fmt.Errorf("the position is %.300s", text)
		}
		return nil
	}))
}

func (c *changeCase) startedLog(setup string) *mirror {
	c.exec("CREATE TABLE other (id INT PRIMARY KEY); " + setup)
	m := c.logOf(database.SnapshotConfig{})
	m.listsOnly = true
	return m.started()
}

var postgresLogCases = map[string]func(c *changeCase){
	"log_around_rewrites": func(c *changeCase) {
		m := c.startedLog("CREATE TABLE h (n INT); ALTER TABLE h REPLICA IDENTITY FULL")
		m.lists([]string{
			"INSERT INTO t VALUES (2, 2, 'b'); DELETE FROM t WHERE id = 2; INSERT INTO h VALUES (1)",
			"ALTER TABLE t ALTER n TYPE BIGINT; ALTER TABLE h ALTER n TYPE BIGINT; DELETE FROM t; DELETE FROM h",
			"INSERT INTO t VALUES (3, 3000000000, 'c')",
		}, "insert t 2,2,b", "delete t 2,NULL,NULL", "insert h 1", "delete t 1,NULL,NULL", "delete h 1", "insert t 3,3000000000,c")
		m.lists([]string{ // the values that are older than a conversion keep their types
			"INSERT INTO t VALUES (4, 4, 'four')", "ALTER TABLE t ALTER note TYPE NUMERIC(4, 2) USING length(note)",
			"INSERT INTO t VALUES (5, 5, 1.25)", "ALTER TABLE t ALTER note TYPE INT", "INSERT INTO t VALUES (6, 6, 6)",
		}, "insert t 4,4,four", "insert t 5,5,1.25", "insert t 6,6,6")
		m.lists([]string{ // and so do a dropped column and the earlier key
			"UPDATE t SET note = 0 WHERE id = 4; DELETE FROM t WHERE id = 5", "ALTER TABLE t DROP id, ADD PRIMARY KEY (n)",
			"DELETE FROM t WHERE n = 6",
		}, "update t 4,0,4", "delete t NULL,NULL,5", "delete t 6,NULL")
		if m.counts[database.EventRead] < 5 {
			c.t.Errorf("the table was not read again: %v", m.counts)
		}
	},
	"log_of_old_rows_before_a_default": func(c *changeCase) { // a value beside the key would make an old row look whole
		m := c.startedLog("CREATE TABLE w (id INT PRIMARY KEY, n INT); ALTER TABLE w REPLICA IDENTITY FULL; INSERT INTO w VALUES (1, NULL)")
		m.lists([]string{
			"DELETE FROM t; DELETE FROM w", "ALTER TABLE t ADD a INT DEFAULT 7; ALTER TABLE w ADD a INT DEFAULT 7",
		}, "delete t 1,NULL,NULL,NULL", "delete w 1,NULL,7")
	},
	"log_of_old_rows_of_partitions_before_a_default": func(c *changeCase) { // each partition has its own replica identity
		m := c.startedLog(`CREATE TABLE p (id INT PRIMARY KEY, n INT) PARTITION BY LIST (id); ALTER TABLE p REPLICA IDENTITY FULL;
			CREATE TABLE keyed PARTITION OF p FOR VALUES IN (1); CREATE TABLE whole PARTITION OF p FOR VALUES IN (2);
			ALTER TABLE whole REPLICA IDENTITY FULL; INSERT INTO p VALUES (1, 1), (2, NULL)`)
		m.lists([]string{
			"DELETE FROM p WHERE id = 1; DELETE FROM p", "ALTER TABLE p ADD a INT DEFAULT 7",
		}, "delete p 1,NULL,NULL", "delete p 2,NULL,7")
	},
	"log_of_dropped_and_exchanged_tables": func(c *changeCase) {
		m := c.startedLog("CREATE TABLE a (id INT PRIMARY KEY); CREATE TABLE b (id INT PRIMARY KEY)")
		m.lists([]string{
			"INSERT INTO a VALUES (1); DELETE FROM a", "ALTER TABLE a RENAME TO c; ALTER TABLE b RENAME TO a; ALTER TABLE c RENAME TO b",
		}, "insert b 1", "delete b 1")
		m.lists([]string{"INSERT INTO a VALUES (2)", "DROP TABLE a"}, "insert a 2", "drop a")
	},
	"log_of_a_table_dropped_during_its_first_copy": func(c *changeCase) {
		c.exec("CREATE TABLE other (id INT PRIMARY KEY); CREATE TABLE a (id INT PRIMARY KEY, n INT); " +
			"INSERT INTO a SELECT i, 0 FROM generate_series(1, 1000) i")
		m := c.logOf(crawling(1))
		m.listsOnly = true
		m.until(func() bool { return strings.Count(m.changesOf("a"), "read a") > 2 })
		m.checkpoint()
		m.stop()
		m.events = nil
		c.run("UPDATE a SET n = 1 WHERE id IN (1, 1000)", "DELETE FROM a WHERE id IN (2, 999)", "DROP TABLE a")
		m.restore()
		m.catchUp()
		st.Equal(c.t, []string{m.changesOf("a")}, "update a 1,1; delete a 2,NULL; drop a")
		m.awaitWarning("changes of public.a up to")
	},
	"log_of_tables_dropped_before_their_copies": func(c *changeCase) {
		c.exec("CREATE TABLE other (id INT PRIMARY KEY); CREATE TABLE a (n INT); ALTER TABLE a REPLICA IDENTITY FULL; " +
			"CREATE TABLE b (id INT PRIMARY KEY); INSERT INTO a SELECT generate_series(1, 1000); INSERT INTO b SELECT n FROM a")
		m := c.logOf(crawling(1))
		m.listsOnly = true
		m.await(database.EventRead, 1)
		m.checkpoint()
		m.stop()
		c.run("DROP TABLE a, b")
		m.restore()
		m.awaitWarning("changes of public.a up to")
		m.awaitWarning("changes of public.b up to")
	},
	"log_of_new_tables": func(c *changeCase) {
		m := c.startedLog("CREATE SCHEMA staging; CREATE PUBLICATION log_of_new_tables FOR ALL TABLES")
		m.lists([]string{
			"CREATE TABLE outbox (id INT PRIMARY KEY); INSERT INTO outbox VALUES (1); DELETE FROM outbox",
			"ALTER TABLE outbox ADD n INT DEFAULT 7", "INSERT INTO outbox VALUES (2, 2)",
		}, "insert outbox 1,7", "delete outbox 1,7", "insert outbox 2,2")
		c.exec("CREATE TABLE live (id INT PRIMARY KEY); INSERT INTO live VALUES (1); DELETE FROM live")
		m.events = nil
		m.catchUp()
		m.saw("insert live 1", "delete live 1")
		c.exec("CREATE TABLE staging.s (id INT PRIMARY KEY); INSERT INTO staging.s VALUES (1)") // the source passes over this row
		m.catchUp()
		m.checkpoint()
		m.lists([]string{"ALTER TABLE staging.s SET SCHEMA public", "INSERT INTO s VALUES (2)"}, "read s 1", "read s 2")
	},
	"log_of_a_published_schema": func(c *changeCase) {
		m := c.startedLog("CREATE PUBLICATION log_of_a_published_schema FOR TABLES IN SCHEMA public")
		m.lists([]string{"CREATE TABLE outbox (id INT PRIMARY KEY); INSERT INTO outbox VALUES (1), (2); DELETE FROM outbox WHERE id = 1"},
			"insert outbox 1", "insert outbox 2", "delete outbox 1")
	},
	"log_of_new_tables_without_a_key": func(c *changeCase) { // they get no later copy, so the consumer is only told of a rewrite
		m := c.startedLog("CREATE PUBLICATION log_of_new_tables_without_a_key FOR TABLES IN SCHEMA public")
		const create = "CREATE TABLE %s (n INT); ALTER TABLE %[1]s REPLICA IDENTITY FULL; INSERT INTO %[1]s VALUES (1)"
		m.lists([]string{fmt.Sprintf(create, "a")}, "insert a 1")
		st.Equal(c.t, []int{m.counts[database.EventReload]}, 0)
		m.lists([]string{fmt.Sprintf(create, "b"), "ALTER TABLE b ALTER n TYPE BIGINT USING n + 1"}, "insert b 1")
		st.Equal(c.t, []int{m.counts[database.EventReload]}, 1)
	},
	"log_of_transient_tables":             func(c *changeCase) { transientTables(c, "ALL TABLES") },
	"log_of_transient_tables_in_a_schema": func(c *changeCase) { transientTables(c, "TABLES IN SCHEMA public") },
	"log_without_withheld_columns": func(c *changeCase) { // the older rows in the log have the column that is then withheld and renamed
		m := c.startedLog("")
		m.lists([]string{
			"INSERT INTO t VALUES (2, 2, 'secret')", "ALTER PUBLICATION log_without_withheld_columns SET TABLE other, t (id, n)",
			"ALTER TABLE t RENAME note TO card",
		}, "insert t 2,2", "read t 1,0", "read t 2,2")
	},
	"log_of_partitions": func(c *changeCase) {
		m := c.startedLog("CREATE TABLE p (id INT PRIMARY KEY) PARTITION BY RANGE (id); " +
			"CREATE TABLE p1 PARTITION OF p FOR VALUES FROM (0) TO (10)")
		m.lists([]string{
			"CREATE TABLE p2 PARTITION OF p FOR VALUES FROM (10) TO (20); INSERT INTO p VALUES (11), (12)",
			"DELETE FROM p WHERE id = 11",
		}, "insert p 11", "insert p 12", "delete p 11")
		m.lists([]string{
			"CREATE TABLE p3 (id INT PRIMARY KEY); INSERT INTO p3 VALUES (21), (22)",
			"ALTER TABLE p ATTACH PARTITION p3 FOR VALUES FROM (20) TO (30)",
			"DELETE FROM p WHERE id = 21; INSERT INTO p VALUES (23)",
		}, "read p 22", "read p 23")
		m.lists([]string{ // one transaction creates and attaches it, and the log lacks the row that comes in between
			"CREATE TABLE p4 (LIKE p); INSERT INTO p4 VALUES (31); ALTER TABLE p ATTACH PARTITION p4 FOR VALUES FROM (30) TO (40)",
			"INSERT INTO p VALUES (32)",
		}, "read p 31", "read p 32")
		m.lists([]string{"INSERT INTO p VALUES (1)", "DROP TABLE p1"}, "insert p 1")
	},
	"log_of_a_new_partition_that_waits": func(c *changeCase) {
		m := writesWhileACopyWaits(c, newPartition)
		m.saw("insert t 2,2,b", "read p 11,0", "read p 12,0")
	},
	"log_of_a_new_partition_behind_a_later_copy": func(c *changeCase) {
		m := writesWhileACopyWaits(c, newPartition+"ALTER TABLE p ALTER n TYPE BIGINT USING n + 1")
		m.saw("insert p 11,0", "insert t 2,2,b", "insert p 12,0")
	},
	"log_of_a_new_table_that_waits": func(c *changeCase) { // without a key, it gets no later copy that could restore a row
		c.exec("CREATE PUBLICATION log_of_a_new_table_that_waits FOR TABLES IN SCHEMA public")
		m := writesWhileACopyWaits(c, "ALTER TABLE p RENAME TO old; CREATE TABLE p (id INT, n INT); ALTER TABLE p REPLICA IDENTITY FULL")
		slices.Sort(m.events)
		m.saw("insert t 2,2,b", "read p 11,0", "read p 12,0")
	},
	"log_through_ddl_in_a_snapshot": func(c *changeCase) {
		c.exec("INSERT INTO t SELECT generate_series(2, 20000), 0")
		m := c.logOf(database.SnapshotConfig{ChunkRows: 500})
		m.await(database.EventRead, 600)
		m.checkpoint()
		m.stop()
		c.exec("DELETE FROM t WHERE id % 100 = 0; ALTER TABLE t ALTER id TYPE BIGINT; UPDATE t SET n = 1 WHERE id % 100 = 1")
		m.restore()
		m.converges()
	},
	"log_under_random_ddl": func(c *changeCase) {
		rng := rand.New(rand.NewPCG(*captureFirst, 79))
		c.exec("INSERT INTO t SELECT generate_series(2, 40); CREATE TABLE h AS TABLE t; ALTER TABLE h REPLICA IDENTITY FULL")
		m := c.startedLog("")
		changes := int64(0)
		for range 120 {
			statement := randomPostgres(rng)
			if strings.Contains(statement, "md5") || strings.HasPrefix(statement, "CREATE") || strings.HasPrefix(statement, "DROP") {
				continue
			}
			if result, err := c.db.Exec(statement); err == nil {
				c.t.Log(statement)
				n, _ := result.RowsAffected()
				changes += n
			}
			if rng.IntN(8) == 0 {
				polls := rng.IntN(100)
				st.Must(c.t, m.read(func() bool { polls--; return polls < 0 }, func() error { return nil }))
				m.checkpoint()
				m.restore()
			}
		}
		if m.catchUp(); int64(len(m.events)) != changes {
			c.t.Errorf("%d changes were emitted, want %d; log: %s", len(m.events), changes, m.log.text)
		}
	},
}

// transientTables creates and drops tables while the source is down.
func transientTables(c *changeCase, published string) {
	m := c.startedLog("CREATE TABLE p (k INT PRIMARY KEY, v TEXT) PARTITION BY RANGE (k); CREATE PUBLICATION " + c.name + " FOR " + published)
	m.lists([]string{
		"CREATE TABLE brief (id INT PRIMARY KEY, n INT); INSERT INTO brief VALUES (1, 1); UPDATE brief SET n = 2",
		"ALTER TABLE brief DROP n, ADD s TEXT; INSERT INTO brief VALUES (2, 'b'); DELETE FROM brief WHERE id = 1", "DROP TABLE brief",
		"CREATE TABLE brief (n INT); ALTER TABLE brief REPLICA IDENTITY FULL; INSERT INTO brief VALUES (NULL); DELETE FROM brief",
		"DROP TABLE brief",
	}, "insert brief 1,1", "update brief 1,2", "insert brief 2,b", "delete brief 1,NULL", "insert brief NULL", "delete brief NULL",
		"drop brief", "drop brief")
	st.Equal(c.t, m.progress().Warnings)

	m.stop()
	m.events = nil
	c.run("CREATE TABLE u (id INT PRIMARY KEY)", "INSERT INTO u VALUES (1)", "INSERT INTO u VALUES (2)", "DROP TABLE u")
	m.restore()
	m.await(database.EventInsert, 1)
	m.checkpoint()
	m.restore()
	m.catchUp()
	m.saw("insert u 1", "insert u 2", "drop u")
	m.checkpoint()

	m.lists([]string{"CREATE TABLE p1 PARTITION OF p DEFAULT; INSERT INTO p VALUES (1, 'a')", "DROP TABLE p1; ALTER TABLE p RENAME v TO w"})
	m.awaitWarning("changes of public.p1 up to")
}

const newPartition = "CREATE TABLE p2 PARTITION OF p FOR VALUES FROM (10) TO (20); "

// writesWhileACopyWaits runs ddl, which must lead to a copy of p, and inserts two rows while an open transaction delays that copy.
// The source reads the first insert from the log during the delay, and the second one after it.
func writesWhileACopyWaits(c *changeCase, ddl string) *mirror {
	m := c.startedLog("CREATE TABLE p (id INT PRIMARY KEY, n INT) PARTITION BY RANGE (id); " +
		"CREATE TABLE p1 PARTITION OF p FOR VALUES FROM (0) TO (10); INSERT INTO p VALUES (1, 0)")
	m.stop()
	c.exec(ddl)
	open := c.session()
	open.exec("BEGIN; INSERT INTO p VALUES (12, 0)")
	m.restore()
	m.awaitWarning("an open transaction that has written to the table")
	c.exec("INSERT INTO p VALUES (11, 0); INSERT INTO t VALUES (2, 2, 'b')")
	m.awaitEvent("insert t 2,2,b")
	m.checkpoint()
	m.stop()
	open.exec("COMMIT")
	m.restore()
	m.catchUp()
	return m
}

// writesDuringSnapshot changes random rows of a table while its snapshot is read and interrupted. key is the expression of row i's key.
func writesDuringSnapshot(c *changeCase, m func(database.SnapshotConfig) *mirror, columns, key string) {
	const rows = 12_000 // more than the source reads ahead
	names := "k"
	if strings.Contains(columns, "j ") {
		names = "k, j"
	}
	keyOf := func(i int) string { return strings.ReplaceAll(key, "$", fmt.Sprint(i)) }
	c.exec(fmt.Sprintf("CREATE TABLE w (%s, n INT, PRIMARY KEY (%s)); ALTER TABLE w REPLICA IDENTITY FULL; "+
		"INSERT INTO w SELECT %s, 0 FROM generate_series(0, %d) i", columns, names, strings.ReplaceAll(key, "$", "(2 * i)"), rows))
	rng := rand.New(rand.NewPCG(*captureFirst, 3))
	log, open := m(database.SnapshotConfig{ChunkRows: 100, Readers: 3}), c.session()
	for round := 0; log.counts[database.EventConsistent] == 0; round++ {
		if round%4 == 1 { // some pages do not see this transaction, although they see later ones
			open.exec(fmt.Sprintf("BEGIN; INSERT INTO w VALUES (%s, 0)", keyOf(-1-round)))
		}
		for range 20 {
			a, b := keyOf(rng.IntN(2*rows)), keyOf(rng.IntN(2*rows))
			c.db.Exec([]string{ // a key may be taken
				fmt.Sprintf("INSERT INTO w VALUES (%s, 1)", a), fmt.Sprintf("DELETE FROM w WHERE (%s) = (%s)", names, a),
				fmt.Sprintf("UPDATE w SET n = n + 1 WHERE (%s) IN ((%s), (%s))", names, a, b),
				fmt.Sprintf("UPDATE w SET (%s) = ROW(%s) WHERE (%[1]s) = (%[3]s)", names, a, b),
			}[rng.IntN(4)])
		}
		polls := 1000
		log.until(func() bool { polls--; return polls < 0 || log.counts[database.EventConsistent] > 0 })
		if round%4 == 1 {
			open.exec("COMMIT")
		}
		if log.checkpoint(); round%3 == 1 {
			log.restore()
		}
	}
	if log.converges(); log.counts[database.EventUpdate] == 0 || log.counts[database.EventReload] != 0 {
		c.t.Errorf("the events were %v", log.counts)
	}
}

func TestPostgresIntoLog(t *testing.T) {
	t.Parallel()
	cases := map[string]func(c *changeCase){}
	for name, key := range map[string][2]string{
		"integer": {"k BIGINT", "$ - 9000"}, "uuid": {"k UUID", "md5(($)::text)::uuid"},
		"collated":  {`k TEXT COLLATE "und-x-icu"`, "chr(65 + abs($) % 3 * 16) || $"},
		"composite": {"k NUMERIC, j DATE", "$ / 7 * 0.5, DATE '2024-01-01' + $ % 7"},
	} {
		cases["log_snapshot_"+name] = func(c *changeCase) { writesDuringSnapshot(c, c.logOf, key[0], key[1]) }
	}
	for name, test := range postgresLogCases {
		cases[name] = test
	}
	runCases(t, postgres(t), cases)
}
