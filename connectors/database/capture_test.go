package database_test

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/stdlib"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/internal/cdcreport"
	st "github.com/weirstream/weir/sql/storetest"
)

var (
	captureSeeds       = flag.Uint64("capture.seeds", 2, "how many random histories of DDL and transactions run side by side; at most 25")
	captureInterleaves = flag.Bool("capture.interleaves", false, "set CaptureConfig.Interleaves in all cases")
	captureFirst       = flag.Uint64("capture.first", 0, "the seed of the first")
)

func addRandomHistories(cases map[string]func(c *changeCase)) {
	for seed := *captureFirst; seed < *captureFirst+*captureSeeds; seed++ {
		cases[fmt.Sprint("random_", seed)] = func(c *changeCase) { randomHistory(c, seed, database.SnapshotConfig{}) }
	}
}

func TestCapture(t *testing.T) {
	database.LowerLimits()
	t.Parallel()
	cases := maps.Clone(captureCases)
	maps.Copy(cases, reportedCases)
	maps.Copy(cases, sqlCases)
	addRandomHistories(cases)
	runCases(t, postgres(t), cases)
}

// session opens another connection to the case's database. A transaction may span several of its statements.
func (c *changeCase) session() *server {
	var db *sql.DB
	if c.isMySQL() {
		var err error
		db, err = sql.Open("mysql", "root@tcp("+c.Address+")/"+c.name+"?multiStatements=true")
		st.Must(c.t, err)
	} else {
		config, err := pgx.ParseConfig(c.config.URL)
		st.Must(c.t, err)
		db = sql.OpenDB(sessionConnector{stdlib.GetConnector(*config)})
	}
	db.SetMaxOpenConns(1)
	c.t.Cleanup(func() { _ = db.Close() })
	return &server{t: c.t, db: db}
}

// sessionConnector opens connections that the pool keeps within a transaction. With those of pgx, the pool would replace the connection
// before the next statement, and so turn a COMMIT into a rollback.
type sessionConnector struct{ driver.Connector }

func (s sessionConnector) Connect(ctx context.Context) (driver.Conn, error) {
	conn, err := s.Connector.Connect(ctx)
	if err != nil {
		return nil, err
	}
	return sessionConn{conn.(*stdlib.Conn)}, nil
}

type sessionConn struct{ *stdlib.Conn }

func (sessionConn) ResetSession(context.Context) error { return nil }

var captureCases = map[string]func(c *changeCase){
	"schema_changes_in_order": func(c *changeCase) {
		m := c.mirror().started()
		for _, statement := range []string{
			"INSERT INTO t VALUES (2, 2, 'b'); ALTER TABLE t ADD flag BOOLEAN DEFAULT true; UPDATE t SET flag = false WHERE id = 2",
			"UPDATE t SET n = 3 WHERE id = 2; ALTER TABLE t RENAME id TO number; UPDATE t SET number = 3 WHERE number = 2",
			"ALTER TABLE t DROP n; ALTER TABLE t ALTER note TYPE VARCHAR; DELETE FROM t WHERE number = 3",
			"INSERT INTO t VALUES (4); ALTER TABLE t RENAME TO u; TRUNCATE u; INSERT INTO u VALUES (5)",
			"INSERT INTO u VALUES (6); DROP TABLE u",
		} {
			c.exec(statement)
			m.converges()
		}
		m.saw("insert t 2,2,b", "schema t id,n,note,flag", "update t 2,2,b,f",
			"update t 2,3,b,f", "schema t number,n,note,flag", "update t 3,3,b,f",
			"schema t number,note,flag", "delete t",
			"insert t 4,NULL,t", "schema u number,note,flag", "truncate u", "insert u 5,NULL,t",
			"insert u 6,NULL,t", "drop u")
	},
	"changed_while_down": func(c *changeCase) { // the log has three older layouts, and none needs another snapshot
		m := c.mirror().started()
		m.stop()
		c.exec("INSERT INTO t VALUES (2, 2, 'b'); ALTER TABLE t ADD a INT[] DEFAULT '{1,2}'; INSERT INTO t VALUES (3, 3, 'c', '{3}')")
		c.exec("ALTER TABLE t ADD b TIMESTAMPTZ DEFAULT now(); UPDATE t SET n = 9; ALTER TABLE t DROP note; ALTER TABLE t RENAME n TO m")
		m.restore()
		if m.converges(); m.counts[database.EventReload] != 0 {
			c.t.Errorf("the table was read again: %s", m.log.text)
		}
	},
	"doubtful_changes": func(c *changeCase) {
		m := c.mirror().started()
		for _, statement := range []string{
			"ALTER TABLE t ALTER n TYPE BIGINT USING n + 7",
			"ALTER TABLE t ADD r FLOAT DEFAULT random()",
			"ALTER TABLE t DROP r, ADD r FLOAT DEFAULT 1",
			"ALTER TABLE t DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (n, id)",
			"ALTER TABLE t ADD x INT DEFAULT 1; UPDATE t SET x = 5; ALTER TABLE t RENAME x TO y",
		} {
			m.stop()
			c.exec(statement)
			m.restore()
			m.await(database.EventReload, 1)
			m.converges()
			m.checkpoint()
		}
	},
	"names_exchanged": func(c *changeCase) {
		c.exec("CREATE TABLE u (k TEXT PRIMARY KEY); INSERT INTO u VALUES ('x'); CREATE TABLE v (LIKE u INCLUDING ALL)")
		m := c.mirror().started()
		c.exec("ALTER TABLE t RENAME TO w; ALTER TABLE u RENAME TO t; ALTER TABLE w RENAME TO u; " +
			"ALTER TABLE v RENAME TO old; CREATE TABLE v (id INT PRIMARY KEY); INSERT INTO v VALUES (1); INSERT INTO old VALUES ('y')")
		m.converges()
	},
	"inherited": func(c *changeCase) {
		c.exec("CREATE TABLE child (more INT, PRIMARY KEY (id)) INHERITS (t); INSERT INTO child VALUES (1, 5, 'c', 6), (2, 5, 'c', 6)")
		m := c.mirror().started()
		for _, statement := range []string{
			"UPDATE t SET n = n + 1; DELETE FROM t WHERE id = 2; ALTER TABLE t ADD a INT DEFAULT 3",
			"CREATE TABLE later (PRIMARY KEY (id)) INHERITS (child); INSERT INTO later (id) VALUES (1); TRUNCATE ONLY t",
			"ALTER TABLE later NO INHERIT child; INSERT INTO t VALUES (7); DROP TABLE child",
		} {
			c.exec(statement)
			m.converges()
		}
	},
	"altered_during_snapshot": func(c *changeCase) {
		c.exec("INSERT INTO t SELECT i, i, '' FROM generate_series(2, 2000) i")
		m := c.mirror()
		m.await(database.EventRead, 100)
		if p := m.checkpoint(); !p.Filling || !slices.Equal(p.Pending, []string{"public.t"}) {
			c.t.Errorf("the progress is %+v", p)
		}
		m.stop()
		c.exec("UPDATE t SET n = -n WHERE id % 50 = 0; ALTER TABLE t ADD a INT DEFAULT 4; ALTER TABLE t RENAME id TO k; ALTER TABLE t DROP note")
		m.restore()
		if m.converges(); m.counts[database.EventRead] != 2000 || !m.requested {
			c.t.Errorf("%d rows were read; a checkpoint was requested: %v", m.counts[database.EventRead], m.requested)
		}
	},
	"without_key": func(c *changeCase) { // the snapshot starts over, and has seen one of two transactions that the log also has
		c.exec("CREATE TABLE h (n INT, note TEXT); INSERT INTO h SELECT i % 10, '' FROM generate_series(1, 1000) i")
		c.mirror().fails(`ALTER TABLE "public"."h" REPLICA IDENTITY FULL`)
		c.exec("UPDATE h SET n = n; ALTER TABLE h REPLICA IDENTITY FULL")
		m := c.mirror()
		m.await(database.EventRead, 100)
		m.checkpoint()
		m.stop()
		other := c.session()
		other.exec("BEGIN; INSERT INTO h VALUES (1, 'late')")
		c.exec("INSERT INTO h VALUES (1, 'seen'); DELETE FROM h WHERE ctid = (SELECT min(ctid) FROM h)")
		m.restore()
		m.await(database.EventRead, 1)
		other.exec("COMMIT; UPDATE h SET note = 'x' WHERE n = 2")
		m.converges()
	},
	"transactions_stay_whole": func(c *changeCase) {
		c.exec("CREATE TABLE h (n INT); ALTER TABLE h REPLICA IDENTITY FULL")
		m := c.mirror().started()
		c.exec("INSERT INTO h SELECT generate_series(1, 2500); UPDATE t SET n = 1")
		m.await(database.EventInsert, 1)
		if p := m.checkpoint(); !p.Complete() || m.counts[database.EventUpdate] != 1 || p.Committed == 0 {
			c.t.Errorf("a checkpoint after %v has %+v", m.counts, p)
		}
		c.exec("INSERT INTO h SELECT generate_series(1, 6000)") // above the limit
		m.await(database.EventInsert, 1)
		if p := m.checkpoint(); !p.InTransaction {
			c.t.Errorf("a checkpoint after %v has %+v", m.counts, p)
		}
		m.restore()
		if m.converges(); !m.requested {
			c.t.Error("no checkpoint was requested at the end of the transaction")
		}
	},
	"connection_lost_in_transaction": func(c *changeCase) { // the rows are too many for the queue and the socket
		c.exec("CREATE TABLE h (n INT, note TEXT); ALTER TABLE h REPLICA IDENTITY FULL")
		m := c.mirror().started()
		c.exec("INSERT INTO h SELECT i, repeat('x', 500) FROM generate_series(1, 40000) i")
		m.await(database.EventInsert, 1)
		c.exec("SELECT pg_terminate_backend(active_pid) FROM pg_replication_slots WHERE slot_name = current_database()")
		c.exec("DELETE FROM t")
		if m.await(database.EventDelete, 1); m.counts[database.EventInsert] != 40000 {
			c.t.Errorf("%d rows have arrived", m.counts[database.EventInsert])
		}
	},
	"snapshot_only": func(c *changeCase) {
		c.exec("CREATE UNLOGGED TABLE h AS SELECT generate_series(1, 5) / 2 n; INSERT INTO t SELECT generate_series(2, 600)")
		onlySnapshots(c)
		st.Equal(c.t, c.column("SELECT slot_name FROM pg_replication_slots WHERE database = current_database() "+
			"UNION ALL SELECT pubname FROM pg_publication"))
	},
	"published_during_a_transaction": func(c *changeCase) {
		c.exec("CREATE SCHEMA staging; CREATE TABLE staging.u (id INT PRIMARY KEY)")
		m, other := c.mirror().started(), c.session()
		m.stop() // or it might publish the table before the transaction begins
		c.exec("ALTER TABLE staging.u SET SCHEMA public")
		other.exec("BEGIN; INSERT INTO u VALUES (1)")
		m.restore()
		m.until(func() bool { return c.column("SELECT 1 FROM pg_publication_tables WHERE tablename = 'u'") != nil })
		m.until(func() bool { return m.log.has("for an open transaction") })
		other.exec("INSERT INTO u VALUES (2); COMMIT")
		m.converges()
		c.exec("INSERT INTO u VALUES (3)")
		m.converges()
	},
	"slot_created_during_a_transaction": func(c *changeCase) {
		other := c.session()
		other.exec("BEGIN; SELECT txid_current()")
		m := c.mirror()
		m.until(func() bool {
			waits := c.column("SELECT 1 FROM pg_stat_activity WHERE datname = current_database() AND wait_event = 'transactionid'")
			return waits != nil && m.measure().Pending == cdcreport.CreatesSlot
		})
		other.exec("COMMIT")
		m.converges()
		if p := m.measure(); p.Pending != -1 {
			c.t.Errorf("with its slot, the source reports %+v", p)
		}
	},
	"old_slot": func(c *changeCase) {
		c.mirror().started().stop()
		c.exec("UPDATE t SET n = -1; TRUNCATE t; INSERT INTO t VALUES (1, 1, 'fixed')")
		m := c.mirror()
		m.converges()
		m.saw("schema t id,n,note", "read t 1,1,fixed", "end t")
	},
	"slot_in_use": func(c *changeCase) {
		first := c.mirror().started()
		c.exec("UPDATE t SET n = 1")
		first.converges()
		c.mirror().fails("is in use by another job")
		c.exec("UPDATE t SET n = 2")
		first.converges()
	},
	"dropped_slot": func(c *changeCase) {
		left := func() string {
			return fmt.Sprint(c.column("SELECT slot_name FROM pg_replication_slots WHERE database = current_database() " +
				"UNION ALL SELECT pubname FROM pg_publication"))
		}
		c.mirror().started().stop()
		for range 2 {
			if notice, err := database.DropSlot(context.Background(), c.config, c.name, ""); err != nil || notice != "" || left() != "[]" {
				c.t.Fatalf("%q, %v; %s are left", notice, err, left())
			}
		}
		c.exec("CREATE PUBLICATION dropped_slot FOR TABLE t")
		c.exec("SELECT pg_create_logical_replication_slot('dropped_slot', 'pgoutput')")
		notice, err := database.DropSlot(context.Background(), c.config, c.name, "")
		if err != nil || !strings.Contains(notice, "pg_drop_replication_slot('dropped_slot')") || left() != "[dropped_slot dropped_slot]" {
			c.t.Errorf("the user's slot: %q, %v; %s are left", notice, err, left())
		}
		c.exec("SELECT pg_drop_replication_slot('dropped_slot'); DROP PUBLICATION dropped_slot")
		c.exec("CREATE ROLE publisher; CREATE PUBLICATION weir_given FOR TABLE t; ALTER PUBLICATION weir_given OWNER TO publisher")
		c.exec("SELECT pg_create_logical_replication_slot('weir_given', 'pgoutput')")
		notice, err = database.DropSlot(context.Background(), c.config, "weir_given", "")
		if err != nil || notice != "" || left() != "[weir_given]" {
			c.t.Errorf("the publication of another role: %q, %v; %s are left", notice, err, left())
		}
	},
	"described": func(c *changeCase) {
		c.exec(`CREATE DOMAIN price AS NUMERIC(8, 2); CREATE DOMAIN net AS price; CREATE TABLE h (n INT); CREATE USER guest;
			CREATE TABLE "A b" (at TIMESTAMPTZ(3) NOT NULL DEFAULT now(), p net, id INT, m INT[][], PRIMARY KEY (id, at));
			COMMENT ON COLUMN "A b".p IS 'in euros'; GRANT SELECT ON "A b", h TO guest`)
		config := database.CaptureConfig{Server: c.config, Slot: c.name, Tables: []database.TableName{
			{Schema: "public", Name: "A b"}, {Schema: "public", Name: "t"}, {Schema: "public", Name: "h"}, {Schema: "public", Name: "typo"},
		}}
		config.Server.URL = strings.Replace(c.config.URL, "weir@", "guest@", 1)
		plan, err := database.DescribeCapture(context.Background(), config)
		st.Must(c.t, err)
		const want = "[{1 at timestamp(3) with time zone true now() <nil> } {2 p numeric(8,2) false  <nil> in euros} " +
			"{3 id integer true  <nil> } {4 m integer[][] false  <nil> }] [2 0]"
		if got := fmt.Sprint(plan.Tables[0].Columns, plan.Tables[0].Key); got != want || len(plan.Tables) != 3 {
			c.t.Errorf("%d tables, of which the first has %s", len(plan.Tables), got)
		}
		problems := []string{`ALTER ROLE "guest" REPLICATION`, "typo does not exist", "IDENTITY FULL", "GRANT SELECT", "CREATE PUBLICATION"}
		if !slices.EqualFunc(plan.Problems, problems, func(err error, words string) bool { return strings.Contains(err.Error(), words) }) {
			c.t.Errorf("the problems are %q", plan.Problems)
		} else if advice := plan.Problems[4].Error(); strings.Count(advice, `"public".`) != 2 {
			c.t.Errorf("the table without a replica identity is to be published: %s", advice)
		}
		config.Server, config.Tables = c.config, config.Tables[:2]
		if plan, err = database.DescribeCapture(context.Background(), config); err != nil || len(plan.Problems) > 0 {
			c.t.Errorf("%v, %q", err, plan.Problems)
		}
		if made := c.column("SELECT pubname FROM pg_publication"); made != nil {
			c.t.Errorf("%q was created", made)
		}
	},
}

// onlySnapshots reads the tables without their changes, first with a restore and then in a batch query. t has 600 rows.
func onlySnapshots(c *changeCase) {
	m := c.mirrorOf(database.CaptureConfig{Server: c.config, SnapshotOnly: true, Filter: c.selects})
	m.await(database.EventRead, 100)
	m.checkpoint()
	m.restore()
	m.until(func() bool { return m.ended })
	st.Equal(c.t, m.lines(), m.dump()...)
	table := c.declare("t", "t", "id INT", ", 'scan.startup.mode' = 'snapshot'")
	st.Equal(c.t, st.Select(c.t, "SET 'execution.runtime-mode' = 'batch';"+table, "COUNT(*); MAX(id)", "t"), "600|600")
}

// randomHistory issues transactions and DDL, while the job reads a little, takes checkpoints and fails.
func randomHistory(c *changeCase, seed uint64, snapshots database.SnapshotConfig) {
	rng := rand.New(rand.NewPCG(seed, 62))
	randomStatement := randomPostgres
	if c.isMySQL() {
		randomStatement = randomMySQL
		c.exec("CREATE TABLE h (id INT, n INT); INSERT INTO t (id) " +
			"WITH RECURSIVE s (i) AS (SELECT 2 UNION ALL SELECT i + 1 FROM s WHERE i < 700) SELECT i FROM s")
	} else {
		c.exec("CREATE TABLE h (id INT, n INT); ALTER TABLE h REPLICA IDENTITY FULL; INSERT INTO t SELECT generate_series(2, 700)")
	}
	m := c.mirrorWith(snapshots)
	m.await(database.EventRead, 1)
	m.checkpoint()
	for step := range 150 {
		statement := randomStatement(rng)
		if rng.IntN(3) == 0 {
			statement += "; " + randomStatement(rng)
		}
		if _, err := c.db.Exec(statement); err == nil { // many name a table or a column that is not there
			c.t.Log(statement)
		}
		polls := rng.IntN(200)
		st.Must(c.t, m.read(func() bool { polls--; return polls < 0 }, func() error { return nil }))
		switch rng.IntN(12) {
		case 0, 1, 2:
			m.checkpoint()
		case 3:
			m.restore()
		}
		if step%50 == 49 {
			m.converges()
		}
	}
}

func randomPostgres(rng *rand.Rand) string {
	pick := func(choices ...string) string { return choices[rng.IntN(len(choices))] }
	statement := pick(
		"INSERT INTO $t (id) SELECT generate_series($i, $i + 5) ON CONFLICT DO NOTHING", "DELETE FROM $t WHERE id % 23 = $i % 23",
		"UPDATE $t SET $c = $i WHERE id % 5 = $i % 5", "UPDATE $t SET n = id + $i WHERE id % 3 = 0", "UPDATE $t SET id = -id WHERE id % 7 = 0",
		"UPDATE $t SET note = (SELECT string_agg(md5(g || '$i'), '') FROM generate_series(1, 100) g) WHERE id % 60 = 0")
	if rng.IntN(3) == 0 {
		statement = pick(
			"ALTER TABLE $t ADD $c INT", "ALTER TABLE $t ADD $c INT DEFAULT $i", "ALTER TABLE $t ADD $c INT DEFAULT $i",
			"ALTER TABLE $t ADD $c INT DEFAULT random() * 99", "ALTER TABLE $t DROP $c", "ALTER TABLE $t RENAME $c TO $d",
			"ALTER TABLE $t ALTER $c TYPE BIGINT USING $c + 1", "ALTER TABLE $t ALTER $c SET DEFAULT $i", "ALTER TABLE $t RENAME TO $u",
			"CREATE TABLE $t (id INT PRIMARY KEY, n INT, note TEXT)", pick("TRUNCATE $t", "DROP TABLE $t", "VACUUM FULL $t"))
	}
	return withRandomNames(rng, statement)
}

// withRandomNames replaces $t and $u by tables, $c and $d by columns, and $i by an integer.
func withRandomNames(rng *rand.Rand, statement string) string {
	pick := func(choices ...string) string { return choices[rng.IntN(len(choices))] }
	tables, columns := []string{"t", "t", "h", "h", "u", "v"}, []string{"n", "a", "b", "c"}
	return strings.NewReplacer("$t", pick(tables...), "$u", pick(tables...), "$c", pick(columns...), "$d", pick(columns...),
		"$i", strconv.Itoa(rng.IntN(900))).Replace(statement)
}
