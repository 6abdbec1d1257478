package database_test

import (
	"cmp"
	"database/sql"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/internal/testing/wait"
	st "github.com/weirstream/weir/sql/storetest"
)

var changesPatience = flag.Duration("changes.patience", 2*time.Minute, "how long a test waits for a change to arrive")

type lockedBuffer struct {
	mu   sync.Mutex // guards text
	text string
}

func (b *lockedBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.text += string(p)
	return len(p), nil
}

func (b *lockedBuffer) has(words string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return strings.Contains(b.text, words)
}

func orNull(v *string) string { return *cmp.Or(v, new("NULL")) }

// expect reads until the replica has exactly these rows, each written as "id n/length of note".
func (r *replica) expect(rows ...string) {
	r.t.Helper()
	slices.Sort(rows)
	r.until(func(int) bool { return slices.Equal(slices.Sorted(maps.Values(r.rows)), rows) }, "")
}

// warns reads until the source has logged these words.
func (r *replica) warns(words string) {
	r.t.Helper()
	r.until(func(int) bool { return r.log.has(words) }, "")
}

// purgeLogs deletes all of the binary log. The server keeps a file until it is no longer read or needed for recovery.
func (s *server) purgeLogs() {
	s.t.Helper()
	wait.Until(s.t, "the server has deleted its old logs", func() bool {
		s.exec("FLUSH BINARY LOGS")
		files := s.column("SHOW BINARY LOGS")
		s.exec("PURGE BINARY LOGS TO '" + files[len(files)-1] + "'")
		return len(s.column("SHOW BINARY LOGS")) == 1
	})
}

// column returns the first column of a query.
func (s *server) column(query string) (all []string) {
	s.t.Helper()
	rows, err := s.db.Query(query)
	if err != nil {
		s.t.Fatal(err)
	}
	defer rows.Close()
	for names, _ := rows.Columns(); rows.Next(); {
		places := slices.Repeat([]any{new(any)}, len(names))
		all, places[0] = append(all, ""), new(string)
		if err := rows.Scan(places...); err != nil {
			s.t.Fatal(err)
		}
		all[len(all)-1] = *places[0].(*string)
	}
	return all
}

// changeCase is a test with a database of its own, in which the table t has the row (1, 0, 'a').
type changeCase struct {
	*server
	t       *testing.T
	name    string
	changes database.ChangesConfig
}

// runCases runs cases side by side on one server. They mostly wait, so t.Parallel's limit would only slow them down.
func runCases(t *testing.T, s *server, cases map[string]func(c *changeCase)) {
	var all sync.WaitGroup
	for name, test := range cases {
		all.Go(func() { t.Run(name, func(t *testing.T) { test(newChangeCase(t, s, name)) }) })
	}
	all.Wait()
}

func newChangeCase(t *testing.T, s *server, name string) *changeCase {
	own := *s
	own.t = t
	own.exec("CREATE DATABASE " + name)
	own.config.URL = "postgres://weir@" + s.Address + "/" + name
	driver, dsn, schema := "pgx", own.config.URL, "public"
	if strings.HasPrefix(s.URL, "mysql") {
		own.config.URL = s.URL
		driver, dsn, schema = "mysql", "root@tcp("+s.Address+")/"+name+"?multiStatements=true", name
	}
	var err error
	if own.db, err = sql.Open(driver, dsn); err != nil {
		t.Fatal(err)
	}
	own.db.SetMaxOpenConns(1) // one session
	t.Cleanup(func() { _ = own.db.Close() })
	own.exec("CREATE TABLE t (id INT PRIMARY KEY, n INT, note TEXT); INSERT INTO t VALUES (1, 0, 'a')")
	return &changeCase{&own, t, name, database.ChangesConfig{
		Server: own.config, Table: schema + ".t", Columns: []string{"id", "n", "note"}, Key: []string{"id"}, Slot: name,
	}}
}

// follow starts a replica of t, and takes a checkpoint once it has read the snapshot and a change of the log.
func (c *changeCase) follow() *replica {
	c.t.Helper()
	r := newReplica(c.t, c.changes)
	r.until(func(n int) bool { return n > 0 }, "")
	c.exec("UPDATE t SET n = 1")
	r.until(func(int) bool { return r.last.Time != 0 }, "")
	r.checkpoint()
	return r
}

func (c *changeCase) pattern(table string) {
	schema, _, _ := strings.Cut(c.changes.Table, ".")
	c.changes.Table, c.changes.Tables = "", database.TablePattern{Schema: schema, Table: table}
}

// sharedCases hold for both databases.
var sharedCases = map[string]func(c *changeCase){
	"pattern": func(c *changeCase) { // shards share keys, one lacks a column, and a name that only contains a match is no match
		c.exec("CREATE TABLE t_1 (id INT PRIMARY KEY, note TEXT, n INT); CREATE TABLE t_2 (id INT PRIMARY KEY, note TEXT); " +
			"CREATE TABLE old_t_1 (x INT); CREATE TABLE t_0 (x INT); INSERT INTO t_1 VALUES (1, 'b', 5); INSERT INTO t_2 VALUES (1, 'cc')")
		c.pattern(`t|(?!t_0)t_\d+`)
		r := newReplica(c.t, c.changes)
		r.expect("t:1 0/1", "t_1:1 5/1", "t_2:1 NULL/2")
		r.checkpoint()
		c.exec("DELETE FROM t; UPDATE t_2 SET note = 'ccc'; INSERT INTO old_t_1 VALUES (1); UPDATE old_t_1 SET x = 2")
		c.exec("CREATE TABLE t_3 (n INT, id INT PRIMARY KEY, note TEXT); INSERT INTO t_3 VALUES (3, 1, '')")
		r.expect("t_1:1 5/1", "t_2:1 NULL/3", "t_3:1 3/0")
		r.open.Close()
		c.exec("CREATE TABLE staged (id INT PRIMARY KEY, n INT, note TEXT); INSERT INTO staged VALUES (4, 4, ''); ALTER TABLE staged " +
			"RENAME TO t_4")
		c.exec("ALTER TABLE t_2 ADD n INT DEFAULT 2; UPDATE t_3 SET n = 33")
		r.restore()
		r.expect("t_1:1 5/1", "t_2:1 2/3", "t_3:1 33/0", "t_4:4 4/0")
		c.exec("DROP TABLE t_1")
		r.until(nil, "dropped")
	},
	"pattern_mistakes": func(c *changeCase) {
		c.exec("CREATE TABLE t_keyless (id INT, n INT, note TEXT)")
		c.pattern("t.*")
		newReplica(c.t, c.changes).until(nil, "t_keyless has no primary key")
		c.exec("UPDATE t_keyless SET n = 1")
		c.changes.Tables.Table = "tt_*x"
		newReplica(c.t, c.changes).until(nil, "regular expressions")
		c.changes.Tables.Table, c.changes.Columns[1] = "t|u", "typo"
		newReplica(c.t, c.changes).until(nil, "has no column typo")
	},
	"widened_to_pattern": func(c *changeCase) {
		r := c.follow()
		c.exec("CREATE TABLE u (id INT PRIMARY KEY, n INT, note TEXT); INSERT INTO u VALUES (7, 7, ''); UPDATE t SET n = 2")
		c.pattern("t|u")
		r.saved = map[string]string{}
		r.reconfigure(c.changes)
		r.expect("t:1 2/1", "u:7 7/0")
	},
	"column_replaced": func(c *changeCase) {
		r := c.follow()
		r.open.Close()
		c.exec("UPDATE t SET n = 2")
		c.exec("ALTER TABLE t DROP n, ADD n INT DEFAULT 9")
		r.restore()
		r.expect("1 9/1")
		c.exec("INSERT INTO t (id, note) VALUES (2, '')")
		r.expect("1 9/1", "2 9/0")
	},
	"column_renamed": func(c *changeCase) {
		r := c.follow()
		c.exec("ALTER TABLE t RENAME COLUMN n TO m; UPDATE t SET m = 2")
		r.until(nil, "has no column n")
	},
	"released_state_in_a_snapshot": releasedState,
	"key_in_other_order": func(c *changeCase) { // pages follow the index, and resume within equal first columns
		c.exec("DROP TABLE t; CREATE TABLE t (id INT, n DECIMAL(30, 0), note TEXT, PRIMARY KEY (n, id))")
		var rows []string
		for id := range 700 {
			rows = append(rows, fmt.Sprintf("(%d, 1000000000000000000000%d, '')", id, id%7))
		}
		c.exec("INSERT INTO t VALUES " + strings.Join(rows, ", "))
		c.changes.Key = []string{"id", "n"}
		r := newReplica(c.t, c.changes)
		r.until(func(n int) bool { return n == 150 }, "")
		r.checkpoint()
		r.restore()
		if r.until(func(int) bool { return len(r.rows) == len(rows) }, ""); len(r.history) != len(rows) {
			c.t.Errorf("%d rows were read, and the table has %d", len(r.history), len(rows))
		}
	},
}

func TestPostgresChangeCases(t *testing.T) {
	database.LowerLimits()
	t.Parallel()
	cases := maps.Clone(sharedCases)
	maps.Copy(cases, postgresChangeCases)
	s := postgres(t)
	runCases(t, s, cases)

	c := newChangeCase(t, s, "slot_invalidated") // this affects all slots
	r := c.follow()
	r.open.Close()
	c.exec("ALTER SYSTEM SET max_slot_wal_keep_size = 0")
	c.exec("SELECT pg_reload_conf()")
	for len(c.column("SELECT 1 FROM pg_replication_slots WHERE wal_status = 'lost' AND slot_name = 'slot_invalidated'")) == 0 {
		c.exec("UPDATE t SET n = n + 1; SELECT pg_switch_wal(); CHECKPOINT")
	}
	r.restore()
	r.until(nil, "max_slot_wal_keep_size")

	c.exec("ALTER SYSTEM RESET max_slot_wal_keep_size")
	c.exec("SELECT pg_reload_conf()")
	c = newChangeCase(t, s, "synchronous_standby") // this blocks all commits
	r = c.follow()
	c.exec("ALTER SYSTEM SET synchronous_standby_names = '*'")
	c.exec("SELECT pg_reload_conf()")
	r.warns("synchronous standby")
}

// partitioned replaces t with a table that has the same row in its partition t1.
const partitioned = "DROP TABLE t; CREATE TABLE t (id INT PRIMARY KEY, n INT, note TEXT) PARTITION BY RANGE (id); " +
	"CREATE TABLE t1 PARTITION OF t FOR VALUES FROM (0) TO (10); INSERT INTO t VALUES (1, 0, 'a')"

var postgresChangeCases = map[string]func(c *changeCase){
	"old_slot": func(c *changeCase) { // a job without state updates the sink of an earlier one, and sees no old value
		c.exec("ALTER TABLE t REPLICA IDENTITY FULL; INSERT INTO t VALUES (2, 0, ''), (3, 0, '')")
		old := c.follow()
		old.expect("1 1/1", "2 1/0", "3 1/0")
		old.open.Close()
		c.exec("UPDATE t SET n = -1; DELETE FROM t WHERE id = 2; UPDATE t SET id = 4 WHERE id = 3")
		c.exec("UPDATE t SET n = 7")
		r := newReplica(c.t, c.changes)
		r.saved, r.rows = old.rows, maps.Clone(old.rows)
		if r.until(func(n int) bool { return n > 0 }, ""); !r.last.Deleted || r.last.Values[1] != nil {
			c.t.Errorf("the first change is %+v", r.last)
		}
		r.checkpoint()
		r.restore()
		if r.expect("1 7/1", "4 7/0"); len(r.history) != 2 {
			c.t.Errorf("the rows were %q", r.history)
		}
		r.open.Close()
		c.exec("TRUNCATE t; INSERT INTO t VALUES (5, 5, '')")
		r = newReplica(c.t, c.changes)
		r.expect("5 5/0")
		r.warns("truncated before its snapshot")
	},
	"slot_older_than_publication": func(c *changeCase) {
		c.exec("SELECT pg_create_logical_replication_slot(current_database(), 'pgoutput')")
		c.exec("UPDATE t SET n = 5")
		r := c.follow()
		r.expect("1 1/1")
	},
	"large_values_of_moved_rows": func(c *changeCase) { // each look-up but the last of a key finds no row, or another
		c.exec("ALTER TABLE t ALTER note SET STORAGE EXTERNAL; INSERT INTO t SELECT i, 0, repeat('x', 9000 + i) FROM generate_series(2, 5) i")
		r := c.follow()
		r.open.Close()
		c.exec("UPDATE t SET n = 2; UPDATE t SET id = 9 WHERE id = 2; UPDATE t SET id = 2 WHERE id = 3; UPDATE t SET id = 3 WHERE id = 9")
		c.exec("DELETE FROM t WHERE id >= 4; INSERT INTO t VALUES (4, 4, 'new'); UPDATE t SET n = 3 WHERE id = 1")
		r.restore()
		r.expect("1 3/1", "2 2/9003", "3 2/9002", "4 4/3")
	},
	"generated_column": func(c *changeCase) {
		c.exec("ALTER TABLE t DROP note, ADD note TEXT GENERATED ALWAYS AS (repeat('x', n)) STORED")
		r := c.follow()
		c.exec("UPDATE t SET n = 3; INSERT INTO t VALUES (2, 5)")
		r.expect("1 3/3", "2 5/5")
	},
	"generated_column_of_deleted_row": func(c *changeCase) {
		c.exec(`ALTER TABLE t DROP note, ADD "Extra" JSONB, ADD unset TEXT, ` +
			`ADD note TEXT GENERATED ALWAYS AS (repeat(COALESCE(unset, "Extra" ->> 'k', ''), n)) STORED`)
		r := c.follow()
		c.exec(`INSERT INTO t VALUES (2, 5, '{"k": "xy"}'); UPDATE t SET id = 3, n = 6 WHERE id = 2; DELETE FROM t WHERE id = 3; ` +
			`INSERT INTO t VALUES (4, 0)`)
		r.expect("1 1/0", "4 0/0")
		if want := []string{"2 5/10", "3 6/12", "4 0/0"}; !slices.Equal(r.history[max(0, len(r.history)-3):], want) {
			c.t.Errorf("the rows were %q, want %q at the end", r.history, want)
		}
	},
	"values_rewritten": func(c *changeCase) {
		r := c.follow()
		c.exec("ALTER TABLE t ALTER n TYPE INT USING n * 100")
		r.expect("1 100/1")
	},
	"label_renamed": func(c *changeCase) {
		c.exec("CREATE TYPE letter AS ENUM ('a'); ALTER TABLE t ALTER note TYPE letter USING 'a'")
		r := c.follow()
		c.exec("ALTER TYPE letter RENAME VALUE 'a' TO 'alpha'")
		r.expect("1 1/5")
	},
	"partition_attached": func(c *changeCase) { // rows move out of the default partition, as pg_partman moves them
		c.exec("DROP TABLE t; CREATE TABLE t (id INT PRIMARY KEY, n INT, note TEXT) PARTITION BY RANGE (id); " +
			"CREATE TABLE rest PARTITION OF t DEFAULT; INSERT INTO t VALUES (1, 0, 'a'), (10, 0, 'b')")
		r := c.follow()
		r.open.Close()
		c.exec("CREATE TABLE t1 (note TEXT, n INT, id INT NOT NULL); INSERT INTO t1 VALUES ('b', 5, 10), ('c', 6, 11); " +
			"DELETE FROM t WHERE id = 10; ALTER TABLE t ATTACH PARTITION t1 FOR VALUES FROM (10) TO (20)")
		r.restore()
		r.expect("1 1/1", "10 5/1", "11 6/1")
		c.exec("UPDATE t SET n = 7 WHERE id = 11")
		r.expect("1 1/1", "10 5/1", "11 7/1")
	},
	"partition_attached_again": func(c *changeCase) {
		c.exec(partitioned)
		r := c.follow()
		c.exec("BEGIN; ALTER TABLE t DETACH PARTITION t1; DELETE FROM t1; ALTER TABLE t ATTACH PARTITION t1 DEFAULT; COMMIT")
		r.until(nil, "dropped or detached")
	},
	"partition_truncated": func(c *changeCase) {
		c.exec(partitioned)
		r := c.follow()
		c.exec("CREATE TABLE t2 PARTITION OF t DEFAULT; INSERT INTO t VALUES (20, 2, ''); UPDATE t SET id = 21 WHERE id = 1")
		r.expect("20 2/0", "21 1/1")
		c.exec("INSERT INTO t VALUES (2, 2, ''); TRUNCATE t1")
		r.until(nil, "truncated")
	},
	"published_via_root": func(c *changeCase) { // the log then has no TRUNCATE of a partition
		c.exec(partitioned + "; CREATE PUBLICATION published_via_root FOR TABLE t WITH (publish_via_partition_root)")
		r := c.follow()
		c.exec("VACUUM FULL t1")
		r.warns("does not report TRUNCATE")
		c.exec("INSERT INTO t VALUES (2, 2, '')")
		r.expect("1 1/1", "2 2/0")
		c.exec("TRUNCATE t1")
		r.until(nil, "a partition of the table was truncated")
	},
	"all_tables_published": func(c *changeCase) { // as Debezium does it; the table has no partition yet
		c.exec("DROP TABLE t; CREATE TABLE t (id INT PRIMARY KEY, n INT, note TEXT) PARTITION BY RANGE (id); " +
			"CREATE TABLE u (id INT PRIMARY KEY); CREATE PUBLICATION all_tables_published FOR ALL TABLES")
		r := newReplica(c.t, c.changes)
		r.until(func(int) bool { return strings.Contains(string(r.open.Position()), "captured") }, "")
		c.exec("INSERT INTO u VALUES (5); TRUNCATE u; CREATE TABLE t1 PARTITION OF t DEFAULT; INSERT INTO t VALUES (1, 1, '')")
		r.expect("1 1/0")
	},
	"partition_unlogged": func(c *changeCase) {
		c.exec(partitioned)
		r := c.follow()
		c.exec("ALTER TABLE t1 SET UNLOGGED")
		r.until(nil, "SET LOGGED")
	},
	"partition_without_identity": func(c *changeCase) { // partitions do not inherit REPLICA IDENTITY USING INDEX
		c.exec(partitioned + "; ALTER TABLE t DROP CONSTRAINT t_pkey; CREATE UNIQUE INDEX i ON t (id); " +
			"ALTER TABLE t REPLICA IDENTITY USING INDEX i")
		newReplica(c.t, c.changes).until(nil, "the partition t1 has no replica identity")
		c.exec("UPDATE t SET n = 1")
	},
	"row_security": func(c *changeCase) { // the snapshot would lack rows whose changes the log has
		c.exec("CREATE USER tenant REPLICATION; GRANT SELECT ON t TO tenant; ALTER TABLE t ENABLE ROW LEVEL SECURITY; " +
			"CREATE PUBLICATION row_security FOR TABLE t")
		c.changes.Server.URL = strings.Replace(c.changes.Server.URL, "weir@", "tenant@", 1)
		newReplica(c.t, c.changes).until(nil, "row-level security")
	},
	"slot_grows": func(c *changeCase) { // other tables are written, and no checkpoint completes
		r := c.follow()
		c.exec("CREATE TABLE busy AS SELECT generate_series(1, 30000)")
		r.warns("keeps the server from deleting its log")
	},
	"row_filter": func(c *changeCase) {
		c.exec("CREATE PUBLICATION row_filter FOR TABLE t WHERE (id > 5)")
		newReplica(c.t, c.changes).until(nil, "row filter")
	},
	"unpublished": func(c *changeCase) {
		r := c.follow()
		c.exec("ALTER PUBLICATION unpublished DROP TABLE t")
		r.until(nil, "removed from the publication")
	},
	"deferrable_key": func(c *changeCase) { // it is no replica identity, so publishing the table would block updates
		c.exec("ALTER TABLE t DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (id) DEFERRABLE")
		newReplica(c.t, c.changes).until(nil, "is deferrable")
		c.exec("UPDATE t SET n = 1")
	},
	"key_added_later": func(c *changeCase) {
		c.pattern("t.*")
		r := c.follow()
		c.exec("CREATE TABLE t2 (id INT, n INT, note TEXT); INSERT INTO t2 VALUES (1, 0, '')")
		r.warns("cannot be captured yet")
		c.exec("UPDATE t2 SET n = 2; ALTER TABLE t2 ADD PRIMARY KEY (id)")
		r.expect("t:1 1/1", "t2:1 2/0")
	},
	"state_without_progress": func(c *changeCase) { // the format before Capture: the table is not read again
		c.exec("CREATE PUBLICATION state_without_progress FOR TABLE t")
		lsn := c.column("SELECT lsn - '0/0' FROM pg_create_logical_replication_slot('state_without_progress', 'pgoutput')")[0]
		table := c.column(`SELECT json_build_object('schema', 'public', 'name', 't', 'oid', oid::bigint, 'files', relfilenode::bigint,
			'attributes', (SELECT json_object_agg(attname, json_build_object('number', attnum, 'version', a.xmin::text::bigint))
			FROM pg_attribute a WHERE attrelid = c.oid AND attnum > 0)) FROM pg_class c WHERE relname = 't'`)[0]
		c.exec("INSERT INTO t VALUES (2, 3, '')")
		resumeFrom(c, `{"lsn":`+lsn+`,"selection":"public.t","captured":{"public.t":`+table+`}}`).expect("2 3/0")
	},
	"single_table_state": func(c *changeCase) {
		c.exec("INSERT INTO t VALUES (2, 0, 'b'); CREATE PUBLICATION single_table_state FOR TABLE t")
		lsn := c.column("SELECT lsn - '0/0' FROM pg_create_logical_replication_slot('single_table_state', 'pgoutput')")[0]
		c.exec("INSERT INTO t VALUES (0, 3, '')")
		resumeFrom(c, `{"lsn":`+lsn+`,"copied":false,"after":["1"]}`).expect("0 3/0", "2 0/1")
	},
}

// releasedState resumes a snapshot from the fields that a position had before Capture, and with more readers than there were then.
func releasedState(c *changeCase) {
	c.exec("DROP TABLE t; CREATE TABLE t (id INT, n INT, note TEXT, PRIMARY KEY (n, id)); INSERT INTO t " +
		"WITH RECURSIVE s (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM s WHERE i < 400) SELECT i, i % 3, '' FROM s")
	c.changes.Key = []string{"id", "n"}
	r := newReplica(c.t, c.changes)
	r.until(func(n int) bool { return n == 150 }, "")
	r.checkpoint()
	r.open.Close()
	var released struct {
		LSN       uint64  `json:"lsn"`
		File      string  `json:"file,omitempty"`
		Server    uint32  `json:"server,omitempty"`
		GTIDs     *string `json:"gtids,omitempty"`
		Selection string  `json:"selection"`
		Captured  map[string]struct {
			Schema, Name, Charset string
			OID, Files            uint64
			Attributes            map[string]struct{ Number, Version uint64 }
			Layout                json.RawMessage `json:",omitempty"`
		}
		Snapshots []struct {
			Table string
			After []string
		}
	}
	st.Must(c.t, json.Unmarshal(r.split.State, &released))
	st.Equal(c.t, released.Snapshots[0].After, "49", "1") // in the declared order
	var err error
	r.split.State, err = json.Marshal(released)
	st.Must(c.t, err)
	c.exec("DELETE FROM t WHERE id = 3")
	c.changes.Snapshot = database.SnapshotConfig{Readers: 2, ChunkRows: 30}
	r.reconfigure(c.changes)
	if r.until(func(int) bool { return r.last.Deleted }, ""); len(r.history) != 400 || len(r.rows) != 399 {
		c.t.Errorf("%d rows were read, and %d are left", len(r.history), len(r.rows))
	}
}

// resumeFrom starts a replica from state in an earlier format.
func resumeFrom(c *changeCase, state string) *replica {
	r := &replica{t: c.t, saved: map[string]string{}}
	r.split.ID, r.split.State = c.changes.Table, []byte(state)
	r.reconfigure(c.changes)
	c.t.Cleanup(func() { r.open.Close() })
	return r
}
