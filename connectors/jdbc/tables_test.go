package jdbc_test

import (
	"database/sql"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors"
	jt "github.com/weirstream/weir/connectors/internal/journal/journaltest"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/connectors/jdbc"
	"github.com/weirstream/weir/internal/testing/servertest"
)

// copyTarget is a database that a pipeline writes.
type copyTarget struct {
	jt.Target
	db *sql.DB
}

func (x copyTarget) query(t *testing.T, text string) (all []map[string]string) {
	t.Helper()
	rows, err := x.db.Query(fmt.Sprint(text, " -- ", rand.Int())) // the driver would keep the columns that it has seen for a text
	if err != nil {
		t.Fatal(text, err)
	}
	defer rows.Close()
	names, _ := rows.Columns()
	for rows.Next() {
		places, row := make([]any, len(names)), map[string]string{}
		for i := range places {
			places[i] = new(sql.NullString)
		}
		rows.Scan(places...)
		for i, p := range places {
			if v := p.(*sql.NullString); v.Valid {
				row[names[i]] = v.String
			}
		}
		all = append(all, row)
	}
	if err := rows.Err(); err != nil {
		t.Fatal(text, err)
	}
	return all
}

func (x copyTarget) run(t *testing.T, text string) {
	t.Helper()
	if _, err := x.db.Exec(text); err != nil {
		t.Fatal(text, err)
	}
}

func newCopyTarget(t *testing.T, d *servertest.Database, url, quote string) (x copyTarget) {
	server, err := jdbc.Tables(jdbc.Config{URL: fmt.Sprintf(url, d.Address)})
	if err != nil {
		t.Fatal(err)
	}
	x.db, x.Server = d.DB, server
	x.Read = func(t *testing.T, table string) []map[string]string {
		return x.query(t, "SELECT * FROM lake."+quote+table+quote)
	}
	x.Staged = func(t *testing.T) int {
		return len(x.query(t, "SELECT id FROM weir_pipelines WHERE id LIKE 'staged/%'"))
	}
	x.Tables = func(t *testing.T) (names []string) {
		for _, row := range x.query(t, "SELECT table_name AS n FROM information_schema.tables WHERE table_schema = 'lake'") {
			names = append(names, row["n"])
		}
		return names
	}
	return x
}

// blocked runs the statements that block and release a table in one session.
func (x copyTarget) blocked(t *testing.T, table, reason, release string, block ...string) {
	t.Run("a table that is being "+table+" delays no other", func(t *testing.T) {
		conn, err := x.db.Conn(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		run := func(statements ...string) {
			for _, text := range statements {
				if _, err := conn.ExecContext(t.Context(), text); err != nil {
					t.Fatal(text, err)
				}
			}
		}
		x.Blocked(t, table, reason, func() { run(block...) }, func() { run(release) })
	})
}

func needsPipelines(t *testing.T) {
	if os.Getenv("WEIR_TEST_PIPELINES") == "" {
		t.Skip("make test-pipeline-sinks runs this with PostgreSQL and MariaDB")
	}
}

// The tests that follow Verify try faults that were reported for the JDBC sinks of Debezium, Kafka Connect, PeerDB and others.

func TestTablesInPostgres(t *testing.T) {
	needsPipelines(t)
	d := servertest.Postgres(t)
	x := newCopyTarget(t, d, "jdbc:postgresql://%s/postgres?user=weir", `"`)
	x.run(t, "ALTER DATABASE postgres SET TimeZone = 'Asia/Kolkata'")
	x.Verify(t)
	t.Run("many rows", x.ManyRows)
	x.reports(t)
	t.Run("infinity after a finite value, NaN, and years BC", func(t *testing.T) {
		j, table := x.Start(t, replica.Evolve), jt.Table(1, "special", "id:int*", "at:instant", "d:date", "f:double", "ats:timestamp[]")
		rows := jt.Rows(table, `+1|2024-01-01 00:00:00|0001-01-01|NaN|["2024-01-01 00:00:00.5"]`, "+2|-infinity|infinity|-Infinity|[]")
		j.Commit(rows)
		j.ReadsBack(rows)
		if got := x.query(t, "SELECT id FROM lake.special WHERE at = '2024-01-01 00:00Z' OR at = '-infinity'"); len(got) != 2 {
			t.Error(got)
		}
	})
	t.Run("a zero byte stops only its table", func(t *testing.T) {
		j, bad, good := x.Start(t, replica.Evolve), jt.Table(1, "zero", "id:int*", "s:text"), jt.Table(2, "beside", "s:text")
		j.Commit(jt.Event(replica.Schema, bad), jt.Event(replica.Schema, good))
		j.Stops("zero byte", jt.Rows(good, "+a"), jt.Rows(bad, "+1|a\x00"), jt.Event(replica.Schema, good), jt.Rows(good, "+b"))
		x.Has(t, "beside", "s=a", "s=b")
	})
	t.Run("a key that ignores case", func(t *testing.T) {
		x.run(t, "CREATE EXTENSION citext; CREATE COLLATION nocase (provider = icu, locale = 'und-u-ks-level2', deterministic = false)")
		x.foldedKey(t, "folds", "citext", "citext")
		x.foldedKey(t, "collated", "text COLLATE nocase", "nocase")
	})
	t.Run("long names are not cut", func(t *testing.T) {
		x.Start(t, replica.Evolve).Stops("63 bytes", jt.Rows(jt.Table(1, strings.Repeat("n", 64), "id:int*"), "+1"))
	})
	t.Run("a new copy keeps indexes, views and types", func(t *testing.T) {
		x.run(t, `CREATE TABLE lake.own (id uuid PRIMARY KEY, n int, note text DEFAULT 'kept'); CREATE INDEX own_n ON lake.own (n);
			CREATE VIEW own_view AS SELECT id FROM lake.own`)
		const id = "00000000-0000-0000-0000-00000000000a"
		j, table := x.Start(t, replica.Evolve), jt.Table(1, "own", "id:text*", "n:int")
		j.Commit(jt.Rows(table, "+"+id+"|1"), jt.Event(replica.Reload, table), jt.Rows(table, "+"+id+"|2"), jt.Event(replica.SnapshotEnd, table))
		x.Has(t, "own", "id="+id+" n=2 note=kept")
		if len(x.query(t, "SELECT 1 FROM own_view, pg_indexes WHERE indexname = 'own_n'")) != 1 {
			t.Error("the index or the view is gone")
		}
		j.Commit(jt.Event(replica.Drop, table)) // the view prevents that
		x.Has(t, "own")
	})
	t.Run("a missing privilege postpones a table, and loses nothing", func(t *testing.T) {
		x.run(t, "CREATE ROLE guest LOGIN; GRANT ALL ON weir_pipelines TO guest")
		j := newCopyTarget(t, d, "jdbc:postgresql://%s/postgres?user=guest", `"`).Start(t, replica.Evolve)
		j.Postpones("permission", jt.Rows(jt.Table(1, "granted", "a:int"), "+1"))
		x.run(t, "GRANT ALL ON SCHEMA lake TO guest")
		j.CatchUp()
		x.Has(t, "granted", "a=1")
	})
	x.run(t, "CREATE TABLE lake.migrated (id int PRIMARY KEY DEFAULT 1 + 1); CREATE UNIQUE INDEX ON lake.migrated ((id + 1)) WHERE id > 0")
	x.blocked(t, "migrated", "lock timeout", "ROLLBACK", "BEGIN", "LOCK lake.migrated")
	x.blocked(t, "edited", "lock timeout", "ROLLBACK", "BEGIN", "DELETE FROM lake.edited")
}

func TestTablesInMySQL(t *testing.T) {
	needsPipelines(t)
	d := servertest.MariaDB(t, "--sql-mode=", "--default-time-zone=+05:30", "--character-set-server=latin1")
	x := newCopyTarget(t, d, "jdbc:mysql://%s/mysql?user=root", "`")
	x.Verify(t)
	t.Run("many rows", x.ManyRows)
	x.reports(t)
	x.blocked(t, "migrated", "Lock wait timeout", "UNLOCK TABLES", "LOCK TABLES lake.migrated WRITE")
	x.blocked(t, "edited", "Lock wait timeout", "ROLLBACK", "BEGIN", "DELETE FROM lake.edited")
	x.run(t, "CREATE USER guest@'127.0.0.1'")
	for _, table := range []string{"mysql.*", "lake.revoked", "lake.revoked_beside"} {
		x.run(t, "GRANT ALL ON "+table+" TO guest@'127.0.0.1'")
	}
	newCopyTarget(t, d, "jdbc:mysql://%s/mysql?user=guest", "`").blocked(t, "revoked", "denied",
		"GRANT ALL ON lake.revoked TO guest@'127.0.0.1'", "REVOKE ALL ON lake.revoked FROM guest@'127.0.0.1'")
	t.Run("a key that ignores case", func(t *testing.T) { x.foldedKey(t, "folds", "varchar(9)", "latin1_swedish_ci") })
	t.Run("the first and the last day", func(t *testing.T) {
		j := x.Start(t, replica.Evolve)
		j.Commit(jt.Rows(jt.Table(1, "days", "id:bytes*", "at:timestamp"), "+YQ==|0001-01-01 00:00:00", "+Yg==|9999-12-31 23:59:59.999999"))
		x.Has(t, "days", "at=0001-01-01 00:00:00.000000 id=a", "at=9999-12-31 23:59:59.999999 id=b")
	})
	t.Run("what MySQL cannot store is not cut or replaced", func(t *testing.T) {
		x.Start(t, replica.Evolve).Stops("too long", jt.Rows(jt.Table(1, "long", "id:text*"), "+"+strings.Repeat("x", 769)))
		x.Start(t, replica.Evolve).Stops("fewer digits", jt.Rows(jt.Table(1, "floats", "id:int*", "f:float[]"), "+1|[0.1]"),
			jt.Event(replica.Schema, jt.Table(1, "floats", "id:int*", "f:double[]")))
		x.Start(t, replica.Evolve).Stops("NaN", jt.Rows(jt.Table(1, "nan", "id:int*", "f:double"), "+1|NaN"))
	})
}

// foldedKey writes to a table whose key ignores case. That works until the source has two keys that differ only in it.
func (x copyTarget) foldedKey(t *testing.T, name, declared, rule string) {
	x.run(t, fmt.Sprintf("CREATE TABLE lake.%s (id %s, n int, v int, PRIMARY KEY (id, n))", name, declared))
	j, table := x.Start(t, replica.Evolve), jt.Table(1, name, "id:text*", "n:int*", "v:int")
	j.Commit(jt.Rows(table, "+a|1|1", "+A|2|2", "+b|1|3"))
	j.Commit(jt.Rows(table, "-b|1|null", "+B|1|4", "+a|1|5", "+c|1|6", "-c|1|null", "+C|1|7"))
	j.Commit(jt.Rows(table, "+b|1|3", "-b|1|null", "+B|1|4")) // the log is replayed over a snapshot that has B
	j.Commit(jt.Rows(table, "-A|1|null"))                     // it must not find a
	for _, rows := range [][]string{{"+A|1|8"}, {"+d|1|8", "+D|1|9"}} {
		x.Start(t, replica.Evolve).Stops("the key column id is compared by "+rule, jt.Rows(table, rows...))
		x.Has(t, name, "id=a n=1 v=5", "id=A n=2 v=2", "id=B n=1 v=4", "id=C n=1 v=7")
	}
}

func (x copyTarget) reports(t *testing.T) {
	t.Run("names in mixed case, with dots and quotes", func(t *testing.T) {
		j, table := x.Start(t, replica.Evolve), jt.Table(1, "Mixed.Case", "ID:int*", "a\"b`c.d:int")
		j.Commit(jt.Rows(table, "+1|1"), jt.Event(replica.Reload, table), jt.Rows(table, "+2|2"), jt.Event(replica.SnapshotEnd, table))
		x.Has(t, "Mixed.Case", "ID=2 a\"b`c.d=2")
	})
	t.Run("only the key is NOT NULL", func(t *testing.T) {
		table := jt.Table(1, "nullable", "id:int*", "v:int")
		table.Columns[0].Type.NotNull, table.Columns[1].Type.NotNull = false, true
		x.Start(t, replica.Evolve).Commit(jt.Rows(table, "+1|1"))
		got := x.query(t, "SELECT is_nullable AS n FROM information_schema.columns WHERE table_name = 'nullable' ORDER BY ordinal_position")
		if !slices.Equal([]string{got[0]["n"], got[1]["n"]}, []string{"NO", "YES"}) {
			t.Error(got)
		}
	})
	t.Run("a second unique index", func(t *testing.T) {
		x.run(t, "CREATE TABLE lake.mails (id int PRIMARY KEY, mail int UNIQUE)")
		j, table := x.Start(t, replica.Evolve), jt.Table(1, "mails", "id:int*", "mail:int")
		j.Commit(jt.Rows(table, "+1|1", "+2|2"))
		j.Commit(jt.Rows(table, "+1|3", "+2|1", "+1|2"))
		j.Stops("src.mails", jt.Rows(table, "+3|1"))
		x.Has(t, "mails", "id=1 mail=2", "id=2 mail=1")
	})
	t.Run("a narrower column does not round", func(t *testing.T) {
		x.run(t, "CREATE TABLE lake.rounds (id int PRIMARY KEY, price numeric(8,1), clock time(0))")
		j, table := x.Start(t, replica.Evolve), jt.Table(1, "rounds", "id:int*", "price:money", "clock:time")
		j.Commit(jt.Rows(table, "+1|1.50|10:00:00"))
		j.Stops("would round the value 1.55", jt.Rows(table, "+2|1.55|10:00:00"))
		j.Stops("would round the value 10:00:00.5", jt.Event(replica.Reload, table), jt.Rows(table, "+2|1.50|10:00:00.5"))
		x.Has(t, "rounds", "clock=10:00:00 id=1 price=1.5")
	})
	t.Run("a table with another key", func(t *testing.T) {
		x.run(t, "CREATE TABLE lake.unkeyed (id int)")
		x.Start(t, replica.Evolve).Stops("it exists with the key []", jt.Rows(jt.Table(1, "unkeyed", "id:int*"), "+1"))
	})
	t.Run("a target that someone drops", func(t *testing.T) {
		j, table := x.Start(t, replica.Evolve), jt.Table(1, "lost", "id:int*")
		j.Commit(jt.Rows(table, "+1"))
		x.run(t, "DROP TABLE lake.lost")
		j.Stops("src.lost", jt.Rows(table, "+2"))
		j.Commit(jt.Event(replica.Reload, table), jt.Rows(table, "+1", "+2"), jt.Event(replica.SnapshotEnd, table))
		x.Has(t, "lost", "id=1", "id=2")
	})
	t.Run("a target that is restored from a backup", func(t *testing.T) {
		j, table := x.Start(t, replica.Evolve), jt.Table(1, "behind", "id:int*")
		j.Commit(jt.Rows(table, "+1"))
		x.run(t, "DELETE FROM weir_pipelines")
		if err := j.Try(jt.Rows(table, "+2")); !connectors.IsPermanent(err) || !strings.Contains(err.Error(), "lacks the changes") {
			t.Error(err)
		}
	})
}
