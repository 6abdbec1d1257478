package node

import (
	"strings"
	"testing"
)

// A rewrite changes rows of d.t (k, v) without logging them. Each line of its migration is sent by itself.
type rewrite struct{ name, setup, migration string }

const keyAndValue = "CREATE TABLE d.t (k int PRIMARY KEY, v int); INSERT INTO d.t VALUES (0, -10), (3, 20), (4, 20);"

// online takes the steps of pt-online-schema-change.
func online(clauses, rows string) string {
	return "CREATE TABLE d._t_new LIKE d.t; ALTER TABLE d._t_new " + clauses + "; INSERT IGNORE INTO d._t_new " + rows +
		"; RENAME TABLE d.t TO d._t_old, d._t_new TO d.t; DROP TABLE d._t_old"
}

// write precedes a migration, so that the job finds it in the log after it has noticed the migration in the catalog.
const write = "INSERT INTO d.t VALUES (7, 7)\n"

const onePartition = "CREATE TABLE d.t (k int PRIMARY KEY, v int) PARTITION BY RANGE (k); CREATE TABLE d.p PARTITION OF d.t DEFAULT"

const uniqueText = "CREATE TABLE d.t (k int PRIMARY KEY, v int, u varchar(9) UNIQUE); INSERT INTO d.t VALUES (1, 1, 'aa1'), (2, 2, 'aa2')"

const afterADrop = "CREATE TABLE d.t (k int PRIMARY KEY, a int, b int, v int); ALTER TABLE d.t DROP a, DROP b; " +
	"INSERT INTO d.t VALUES (1, 1)"

// lendName gives the name v to a new column, writes to that, and undoes the migration.
const lendName = "ALTER TABLE d.t RENAME v TO old; ALTER TABLE d.t ADD v int; UPDATE d.t SET v = old * 100; ALTER TABLE d.t DROP v; " +
	"ALTER TABLE d.t RENAME old TO v; INSERT INTO d.t VALUES (9, 9)"

// asStatement logs a write without its rows.
func asStatement(write string) string {
	return "SET binlog_format = STATEMENT; " + write + "; SET binlog_format = ROW"
}

var postgresRewrites = []rewrite{
	{"key values", keyAndValue, write + "ALTER TABLE d.t ALTER v TYPE int USING -v, ALTER k TYPE int USING k + 9"},
	{"key column", keyAndValue, write + "ALTER TABLE d.t DROP k, ADD k serial PRIMARY KEY"},
	{
		"key label", "CREATE TYPE d.e AS ENUM ('a', 'b'); CREATE TABLE d.t (v d.e, k d.e PRIMARY KEY); INSERT INTO d.t VALUES ('a', 'a')",
		"UPDATE d.t SET v = 'b'\nALTER TYPE d.e RENAME VALUE 'a' TO 'z'",
	},
	{
		"short-lived label", "CREATE TYPE d.e AS ENUM ('a'); CREATE TABLE d.t (k int PRIMARY KEY, v d.e)",
		"ALTER TYPE d.e ADD VALUE 'c'\nINSERT INTO d.t VALUES (3, 'c')\nALTER TYPE d.e RENAME VALUE 'c' TO 'z'",
	},
	{"rolled back", keyAndValue, lendName},
	{"rolled back after a drop", afterADrop, lendName},
	{"rolled back in a partition", onePartition + "; INSERT INTO d.t VALUES (1, 1)", lendName},
	{
		"name of a dropped column", "CREATE TABLE d.t (k int PRIMARY KEY, w int, v int); INSERT INTO d.t VALUES (1, 2, 3)",
		"ALTER TABLE d.t RENAME v TO old; ALTER TABLE d.t RENAME w TO v; UPDATE d.t SET v = 9; ALTER TABLE d.t DROP v; " +
			"ALTER TABLE d.t RENAME old TO v; ALTER TABLE d.t ADD old int",
	},
	{
		"unlogged partition", onePartition, write + "ALTER TABLE d.p SET UNLOGGED; DELETE FROM d.t; INSERT INTO d.t VALUES (9, 9); " +
			"ALTER TABLE d.p SET LOGGED; ALTER TABLE d.t ALTER v TYPE int USING v + 1",
	},
}

var mysqlRewrites = []rewrite{
	{
		"key label", "CREATE TABLE d.t (k enum('x') PRIMARY KEY, v int); INSERT INTO d.t VALUES ('x', 1)",
		"ALTER TABLE d.t MODIFY k enum('X')",
	},
	{"numbered zero", keyAndValue, write + "ALTER TABLE d.t MODIFY k int AUTO_INCREMENT"},
	{"ignored check", keyAndValue, "ALTER IGNORE TABLE d.t ADD CONSTRAINT positive CHECK (v > 0)"},
	{"ignored range", keyAndValue, "ALTER IGNORE TABLE d.t PARTITION BY RANGE (k) (PARTITION a VALUES LESS THAN (4))"},
	{"ignored collision", uniqueText, "ALTER IGNORE TABLE d.t MODIFY u varchar(2)"},
	{
		"generated", "CREATE TABLE d.t (k int PRIMARY KEY, p decimal(8, 2), v int AS (p * 100) STORED); INSERT INTO d.t (k, p) VALUES (1, 1.26)",
		"ALTER TABLE d.t MODIFY p decimal(8, 1)",
	},
	{"no key for a while", keyAndValue, "ALTER TABLE d.t DROP PRIMARY KEY; UPDATE d.t SET k = 7 - k; ALTER TABLE d.t ADD PRIMARY KEY (k)"},
	{
		"unlogged label", "CREATE TABLE d.t (k int PRIMARY KEY, v enum('x')); INSERT INTO d.t VALUES (1, 'x')",
		"SET STATEMENT sql_log_bin = 0 FOR ALTER TABLE d.t MODIFY v enum('x', 'y'); INSERT INTO d.t VALUES (2, 'y')",
	},
	{"swapped by hand", keyAndValue, online("COMMENT 'other rows'", "VALUES (3, 1), (8, 8)")},
	{"statement on a view", keyAndValue + "CREATE VIEW d.w AS SELECT * FROM d.t", asStatement("DELETE FROM d.w WHERE k = 3")},
	{
		"statement with a trigger",
		keyAndValue + "CREATE TABLE d.u (k int); CREATE TRIGGER d.g AFTER INSERT ON d.u FOR EACH ROW DELETE FROM d.t WHERE k = NEW.k",
		write + strings.Repeat(asStatement("INSERT INTO d.u VALUES (7), (3)")+"\n", 20) + "DROP TABLE d.u",
	},
	{
		"statement with a function",
		keyAndValue + "CREATE FUNCTION d.f() RETURNS int DETERMINISTIC BEGIN UPDATE d.t SET v = 5; RETURN 1; END", asStatement("DO d.f()"),
	},
	{"online unique key", keyAndValue, online("ADD UNIQUE (v)", "SELECT * FROM d.t")},
	{"online collision", uniqueText, online("MODIFY u varchar(2)", "SELECT * FROM d.t")},
	{
		"online rename", "CREATE TABLE d.t (k int PRIMARY KEY, v int, w int); INSERT INTO d.t VALUES (1, 1, 2)",
		online("DROP v, CHANGE w v int", "SELECT k, w FROM d.t"),
	},
	{
		"online expression",
		"CREATE TABLE d.t (k int PRIMARY KEY, g int AS (k * 2) STORED, v int AS (g + 1) STORED); INSERT INTO d.t (k) VALUES (1)",
		online("MODIFY g int AS (k * 3) STORED", "(k) SELECT k FROM d.t"),
	},
}

// The job is stopped meanwhile, so that it finds only the outcome in the source's catalog.
func TestCopiesFollowUnloggedRewrites(t *testing.T) {
	onEachSource(t, "", func(f *followedSource, mysql bool) {
		rewrites, text, dropSchema := postgresRewrites, "CAST(k AS text)", "DROP SCHEMA d CASCADE"
		if mysql {
			rewrites, text, dropSchema = mysqlRewrites, "RTRIM(CAST(k AS CHAR(9)))", "DROP SCHEMA d"
		}
		for _, r := range rewrites {
			f.t.Log(r.name)
			f.exec(r.setup)
			f.follow("SELECT " + text + " AS k, v /* " + r.name + " */ FROM d.t") // the source's driver caches a plan for each text
			f.after()
			f.s.expect("ALTER MATERIALIZED TABLE m0 SUSPEND", "")
			for statements := range strings.Lines(r.migration) {
				f.exec(statements)
			}
			f.s.expect("ALTER MATERIALIZED TABLE m0 RESUME", "")
			f.after()
			f.s.expect("DROP MATERIALIZED TABLE m0", "")
			f.exec(dropSchema + "; CREATE SCHEMA d")
			f.queries = nil
		}
	})
}

func TestShortLivedPartitionsLeaveNoRows(t *testing.T) {
	const (
		create = "CREATE TABLE d.q PARTITION OF d.t FOR VALUES FROM (100) TO (200); INSERT INTO d.t VALUES (100, 1)"
		detach = "ALTER TABLE d.t DETACH PARTITION d.q; UPDATE d.t SET v = v + 1"
	)
	for _, viaRoot := range []string{"false", "true"} {
		t.Run("via root="+viaRoot, func(t *testing.T) {
			f := followSource(t, false, "")
			f.exec(onePartition + "; INSERT INTO d.t VALUES (1, 1)")
			f.exec("CREATE PUBLICATION weir_src FOR TABLE d.t WITH (publish_via_partition_root = " + viaRoot + ")")
			f.follow("SELECT k, v FROM d.t")
			f.after(create, detach, "DROP TABLE d.q")
			for _, end := range []string{"SELECT 1", "DROP TABLE d.q"} {
				f.s.expect("ALTER MATERIALIZED TABLE m0 SUSPEND", "")
				f.exec(create + "; " + detach + "; " + end)
				f.s.expect("ALTER MATERIALIZED TABLE m0 RESUME", "")
				f.after("DROP TABLE IF EXISTS d.q")
			}
		})
	}
}

func TestIndirectWritesFailTheirReadersUnlessTheyAreIgnored(t *testing.T) {
	f := followSource(t, true, "")
	f.exec(keyAndValue + "CREATE VIEW d.w AS SELECT * FROM d.t; CREATE TABLE d.u (k int)")
	f.follow("SELECT k, v FROM d.t")
	for range 10 {
		f.after(asStatement("UPDATE d.w SET v = v + 1"))
	}
	f.exec(asStatement("INSERT INTO d.u VALUES (1)"))
	awaitState(f.s, "m0", "FAILED")
	f.s.expect("SHOW MATERIALIZED TABLES", "~let all sessions use binlog_format = ROW")
	f.s.expect("ALTER CATALOG src SET ('scan.indirect-writes' = 'ignore'); ALTER MATERIALIZED TABLE m0 RESUME", "")
	for range 12 {
		f.after(asStatement("INSERT INTO d.u VALUES (1)") + "; UPDATE d.t SET v = v + 1")
	}
}

func TestACascadeThatIsGoneFailsItsReaders(t *testing.T) {
	f := followSource(t, true, "")
	f.exec(keyAndValue + "CREATE TABLE d.p (v int PRIMARY KEY); INSERT INTO d.p VALUES (-10), (20)")
	f.follow("SELECT k, v FROM d.t")
	f.after()
	f.s.expect("ALTER MATERIALIZED TABLE m0 SUSPEND", "")
	f.exec(`ALTER TABLE d.t ADD CONSTRAINT f FOREIGN KEY (v) REFERENCES d.p (v) ON DELETE CASCADE; INSERT INTO d.t VALUES (9, 20);
		DELETE FROM d.p WHERE v = 20; ALTER TABLE d.t DROP FOREIGN KEY f`)
	f.s.expect("ALTER MATERIALIZED TABLE m0 RESUME", "")
	awaitState(f.s, "m0", "FAILED")
	f.s.expect("SHOW MATERIALIZED TABLES", "~had a cascading foreign key for a while")
	f.s.expect("ALTER MATERIALIZED TABLE m0 RESUME", "")
	f.after("INSERT INTO d.t VALUES (10, 10)")
}

func TestAColumnBecomesPadded(t *testing.T) {
	f := followSource(t, false, "")
	f.exec("CREATE TABLE d.t (k int PRIMARY KEY, a varchar(2)); INSERT INTO d.t VALUES (1, 'US')")
	f.follow("SELECT k, length(a) AS n FROM d.t WHERE a = 'US'")
	f.s.expect("CREATE MATERIALIZED VIEW plain AS TABLE src.d.t; CREATE MATERIALIZED VIEW above AS TABLE plain", "")
	f.s.expect("CREATE MATERIALIZED VIEW top AS SELECT count(*) FROM above WHERE a = 'US'", "")
	f.after("ALTER TABLE d.t ALTER a TYPE char(3); INSERT INTO d.t VALUES (2, 'US')")
	f.s.await("TABLE top", "2")
}
