package node

import (
	"database/sql"
	"fmt"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/testing/servertest"
	"github.com/weirstream/weir/internal/testing/wait"
)

// followedSource is the catalog src with the schema d, and materialized tables that must equal their queries at the source.
type followedSource struct {
	bank
	s       *pgSession // in PostgreSQL's dialect, unless the source is MySQL
	queries []string
}

func followSource(t *testing.T, mysql bool, options string) *followedSource {
	f, port := &followedSource{bank: bank{t: t}}, startPostgresNode(t, 2)
	if mysql {
		f.Database, f.s = servertest.MariaDB(t, "--log-bin=log", "--binlog-format=ROW", "--server-id=1"), pgConnect(t, port, "")
		options += "'type' = 'mysql-cdc', 'username' = 'root'"
	} else {
		f.Database, f.s = servertest.Postgres(t), pgConnect(t, port, "dbname=postgres")
		options += "'type' = 'postgres-cdc', 'database-name' = 'postgres', 'username' = 'weir'"
	}
	f.exec("CREATE SCHEMA d")
	f.s.expect(fmt.Sprintf("CREATE CATALOG src WITH (%s, 'hostname' = '127.0.0.1', 'port' = '%d')", options, f.Port), "")
	f.s.expect("SET 'parallelism.default' = '2'", "")
	return f
}

func inCatalog(query string) string { return strings.ReplaceAll(query, " d.", " src.d.") }

// follow creates a table, and returns its name. The first column of the query must order its rows.
func (f *followedSource) follow(query string) string {
	f.t.Helper()
	name := fmt.Sprint("m", len(f.queries))
	if got := f.s.run("CREATE MATERIALIZED TABLE " + name + " FRESHNESS = INTERVAL '0.2' SECOND AS " + inCatalog(query)); got != "" {
		f.t.Fatal(query, got)
	}
	f.queries = append(f.queries, query)
	return name
}

// rows is pgSession.run at the source.
func (f *followedSource) rows(query string) string {
	f.t.Helper()
	rows, err := f.DB.QueryContext(f.t.Context(), query)
	if err != nil {
		f.t.Fatal(query, err)
	}
	defer rows.Close()
	var all []string
	texts, err := rows.Columns()
	for err == nil && rows.Next() {
		targets := make([]any, len(texts))
		for i := range targets {
			targets[i] = new(sql.NullString)
		}
		err = rows.Scan(targets...)
		row := make([]string, len(targets))
		for i, v := range targets {
			row[i] = v.(*sql.NullString).String
		}
		all = append(all, strings.Join(row, "|"))
	}
	if err != nil || rows.Err() != nil {
		f.t.Fatal(query, err, rows.Err())
	}
	return strings.Join(all, " ")
}

// after makes each change at the source, and waits until all tables have it.
func (f *followedSource) after(changes ...string) {
	f.t.Helper()
	for _, change := range append([]string{"SELECT 1"}, changes...) {
		f.t.Log(change)
		f.exec(change)
		for i, query := range f.queries {
			f.s.await(fmt.Sprintf("SELECT * FROM m%d ORDER BY 1", i), f.rows(query+" ORDER BY 1"))
		}
	}
}

func onEachSource(t *testing.T, options string, test func(f *followedSource, mysql bool)) {
	t.Parallel()
	for _, mysql := range []bool{false, true} {
		t.Run(fmt.Sprint("mysql=", mysql), func(t *testing.T) { test(followSource(t, mysql, options), mysql) })
	}
}

// createBag makes the table d.h with equal rows. one ends a statement that changes one of the rows with k = 1.
func (f *followedSource) createBag(mysql bool, copies int) (one string) {
	f.exec("CREATE TABLE d.h (note text, k int, v int, x float); INSERT INTO d.h VALUES " +
		strings.Repeat("('a', 1, 1, 0.1), (NULL, 2, NULL, NULL), ", copies) + "('b', 1, 1, 1e30)")
	if mysql {
		return " WHERE k = 1 LIMIT 1"
	}
	f.exec("ALTER TABLE d.h REPLICA IDENTITY FULL")
	return " WHERE ctid = (SELECT ctid FROM d.h WHERE k = 1 LIMIT 1)"
}

const bagSums = "SELECT k, count(*) AS n, sum(v) AS v, count(x) AS x FROM d.h GROUP BY k"

func TestTablesWithoutAKey(t *testing.T) {
	onEachSource(t, "", func(f *followedSource, mysql bool) {
		one := f.createBag(mysql, 5)
		f.s.expect("SELECT count(*) FROM src.d.h", "11")
		f.s.expect("CREATE MATERIALIZED TABLE wide"+eachSecond+"SELECT * FROM src.d.h; SELECT count(*) FROM wide", "11")
		f.follow(bagSums)
		f.follow("SELECT count(*) AS n FROM d.h")
		f.after("DELETE FROM d.h"+one, "UPDATE d.h SET v = 7"+one) // https://github.com/ClickHouse/walshadow/issues/114
		f.s.expect("DROP MATERIALIZED TABLE wide", "")
		f.follow(bagSums) // from the same copy
		rewrite := "ALTER TABLE d.h ALTER v TYPE int USING v + 1"
		if mysql {
			rewrite = "ALTER TABLE d.h DROP v, ADD v int DEFAULT 3"
		}
		f.after("UPDATE d.h SET v = v; DELETE FROM d.h WHERE k = 2", // https://github.com/powersync-ja/powersync-service/issues/27
			rewrite+"; DELETE FROM d.h"+one, "UPDATE d.h SET k = 3",
			"TRUNCATE d.h; INSERT INTO d.h (k) VALUES (1), (1), (2); DELETE FROM d.h"+one,
			"ALTER TABLE d.h ADD PRIMARY KEY (k); UPDATE d.h SET v = 9")
		if mysql {
			f.exec("CREATE TABLE d.u (k int NOT NULL UNIQUE); CREATE TABLE d.old (k int) ENGINE MyISAM")
			f.s.expect("DESCRIBE src.d.u", "~PRI(k)")
			f.s.expect("CREATE MATERIALIZED TABLE m AS SELECT * FROM src.d.old", "!ENGINE = InnoDB")
			f.exec("SET sql_log_bin = 0; UPDATE d.h SET v = 0; SET sql_log_bin = 1; DELETE FROM d.h" + one)
			awaitState(f.s, "m0", "FAILED")
			f.s.expect("SHOW MATERIALIZED TABLES", "~a row that its copy lacks")
			f.s.await("TABLE m1", "1")
		} else {
			f.exec("ALTER TABLE d.h REPLICA IDENTITY DEFAULT; UPDATE d.h SET v = 0")
			awaitState(f.s, "m0", "FAILED")
			f.s.expect("SHOW MATERIALIZED TABLES", "~REPLICA IDENTITY FULL")
		}
	})
}

// Each CREATE replaces the job by one that restores its last checkpoint.
func TestInterruptedSnapshotsWithoutAKey(t *testing.T) {
	onEachSource(t, "'scan.snapshot.max-rows-per-second' = '500', ", func(f *followedSource, mysql bool) {
		one := f.createBag(mysql, 750)
		writeUntil := func(status string) {
			wait.Until(f.t, status, func() bool {
				f.exec("BEGIN; INSERT INTO d.h VALUES ('a', 1, 1, 0.1); UPDATE d.h SET v = v + 1" + one + "; DELETE FROM d.h" + one + "; COMMIT")
				shown := f.s.run("SHOW MATERIALIZED TABLES")
				return strings.Contains(shown, status) || strings.Count(shown, "RUNNING") == len(f.queries)
			})
		}
		f.follow(bagSums)
		writeUntil("00 of about")
		f.follow("SELECT sum(v) AS v FROM d.h")
		writeUntil("m1|RUNNING")
		f.after("DELETE FROM d.h WHERE k = 2")
	})
}

func TestReplicaIdentities(t *testing.T) {
	f := followSource(t, false, "")
	f.exec(`CREATE TABLE d.u (k int NOT NULL UNIQUE, v int); CREATE TYPE mood AS ENUM ('sad');
		CREATE TABLE d.p (k int PRIMARY KEY DEFERRABLE, big text, m mood DEFAULT 'sad'); ALTER TABLE d.p ALTER big SET STORAGE EXTERNAL;
		INSERT INTO d.u VALUES (1, 1); INSERT INTO d.p VALUES (1, repeat('a', 9000)), (2, repeat('b', 8000))`)
	f.s.expect("CREATE MATERIALIZED VIEW m AS TABLE d.u", "!REPLICA IDENTITY USING INDEX u_k_key")
	f.s.expect("CREATE MATERIALIZED VIEW m AS TABLE d.p", "!has a deferrable primary key")
	f.exec("ALTER TABLE d.u REPLICA IDENTITY USING INDEX u_k_key; ALTER TABLE d.p REPLICA IDENTITY FULL")
	f.s.expect("CREATE TABLE keyed (PRIMARY KEY (k) NOT ENFORCED) LIKE src.d.p; CREATE MATERIALIZED VIEW m AS TABLE keyed", "!is deferrable")
	f.follow("SELECT * FROM d.u")
	f.follow("SELECT k, length(big) AS n, m FROM d.p")
	f.after("UPDATE d.u SET k = 2; UPDATE d.p SET k = 3 - k", // https://github.com/MaterializeInc/materialize/issues/8362
		"ALTER TYPE mood RENAME VALUE 'sad' TO 'blue'; DELETE FROM d.p WHERE k = 1")
}

func TestPartitionsLoseTheirRows(t *testing.T) {
	onEachSource(t, "", func(f *followedSource, mysql bool) {
		const fill = "; INSERT INTO d.t VALUES (1), (2)"
		if mysql {
			f.exec("CREATE TABLE d.t (k int PRIMARY KEY) PARTITION BY LIST (k) (PARTITION a VALUES IN (1), PARTITION b VALUES IN (2))" + fill)
			f.follow("SELECT sum(k) AS k FROM d.t")
			f.after("ALTER TABLE d.t TRUNCATE PARTITION a", "TRUNCATE d.t"+fill, "ALTER TABLE d.t DROP PARTITION b")
			return
		}
		f.exec(partitioned + fill + `; CREATE TABLE d.h (k int) PARTITION BY LIST (k); CREATE TABLE d.h1 AS SELECT 1 AS k FROM d.t;
			ALTER TABLE d.h1 REPLICA IDENTITY FULL`)
		f.follow("SELECT sum(k) AS k FROM d.t")
		f.follow("SELECT sum(k) AS k FROM d.h")
		f.after("TRUNCATE d.a", "TRUNCATE d.t"+fill, "ALTER TABLE d.h ATTACH PARTITION d.h1 DEFAULT; UPDATE d.h SET k = 2; DROP TABLE d.b")
	})
}

const partitioned = `CREATE TABLE d.t (k int PRIMARY KEY) PARTITION BY LIST (k); CREATE TABLE d.a PARTITION OF d.t FOR VALUES IN (1);
	CREATE TABLE d.b PARTITION OF d.t FOR VALUES IN (2)`

// https://github.com/MaterializeInc/materialize/pull/38432
func TestPublicationThatHidesTruncate(t *testing.T) {
	f := followSource(t, false, "'debezium.publication.name' = 'own', ")
	f.exec(partitioned + `; CREATE TABLE d.u (k int PRIMARY KEY); INSERT INTO d.t VALUES (1), (2); INSERT INTO d.u VALUES (4);
		CREATE PUBLICATION own FOR ALL TABLES WITH (publish = 'insert, update, delete', publish_via_partition_root)`)
	f.follow("SELECT k FROM d.t UNION ALL SELECT k FROM d.u")
	f.hasWarned("delete, truncate')", "publish_via_partition_root = false")
	f.after("TRUNCATE d.a, d.u; INSERT INTO d.u VALUES (5)")
}

func (f *followedSource) hasWarned(parts ...string) {
	f.t.Helper()
	for _, part := range parts {
		if !strings.Contains(f.s.notices, part) {
			f.t.Errorf("no notice has %q: %s", part, f.s.notices)
		}
	}
}

// A delete finds its row only if the snapshot and the log give the same value for each type.
func TestEachTypeWithoutAKey(t *testing.T) {
	onEachSource(t, "", func(f *followedSource, mysql bool) {
		const moment = "='2024-02-03 04:05:06.125'"
		kinds := `char(3)='a'; varchar(3)='é'; decimal(50, 2)=1.5; decimal(6, 2)=1.5; real=0.1; date='2024-02-03'; time(6)='04:05:06.125';
			bit(3)=b'101'; bit=b'1'; boolean=true; json='{"b": 1.0, "a": [1e3]}'; timestamp(3)` + moment
		if mysql {
			kinds += `; float=0.1234567; float(6, 2)=1.11; bigint unsigned=1; int(4) zerofill=1; year=2024; binary(3)='a'; varbinary(3)='a';
				blob='a'; enum('a')='a'; set('a', 'b')='b,a'; point=point(1, 2); time='04:05:06'; datetime(6)` + moment
		} else {
			kinds += `; jsonb='[1.0]'; bytea='a'; interval='1 day'; money=1; float8='NaN'; int[][]='{{1}}'; time[]='{04:05}'; bpchar='a ';
				varchar(3)[]='{a}'; char(2)[]='{a}'; jsonb[]='{1}'; numeric=1.5; timetz='04:05+02'; timestamptz` + moment
		}
		var columns, values []string
		for i, kind := range strings.Split(kinds, ";") {
			name, value, _ := strings.Cut(kind, "=")
			columns, values = append(columns, fmt.Sprint("c", i, " ", name)), append(values, value)
		}
		f.exec("CREATE TABLE d.h (" + strings.Join(columns, ", ") + "); INSERT INTO d.h VALUES (" + strings.Join(values, ", ") + ")")
		if !mysql {
			f.exec("ALTER TABLE d.h REPLICA IDENTITY FULL")
		}
		f.s.expect("CREATE MATERIALIZED TABLE m"+eachSecond+"SELECT * FROM src.d.h", "")
		f.s.await("SELECT c1 FROM m", "é")
		f.exec("UPDATE d.h SET c1 = 'b'")
		f.s.await("SELECT c1 FROM m", "b")
	})
}
