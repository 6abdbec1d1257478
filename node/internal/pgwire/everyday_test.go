package pgwire

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	_ "github.com/weirstream/weir/connectors/files/table"
)

// expectAll runs scripts, each followed by its rows, or by ! and a part of its error.
func expectAll(t *testing.T, c *pgx.Conn, pairs ...string) {
	t.Helper()
	for ; len(pairs) > 0; pairs = pairs[2:] {
		var rows []string
		results, err := c.PgConn().Exec(t.Context(), pairs[0]).ReadAll()
		for _, r := range results {
			for _, row := range r.Rows {
				rows = append(rows, fmt.Sprintf("%s", row))
			}
		}
		want, fails := strings.CutPrefix(pairs[1], "!")
		if got := strings.Join(rows, ""); fails != (err != nil) || fails && !strings.Contains(err.Error(), want) || !fails && got != want {
			t.Errorf("%s\n got %s, %v\nwant %s", pairs[0], got, err, pairs[1])
		}
	}
}

// keyedTable creates the table k.
func keyedTable(t *testing.T) string {
	path := filepath.Join(t.TempDir(), "k.csv")
	if err := os.WriteFile(path, []byte("1,\"paid \",[1]\n7,\"Ann  \",[2]\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	return `CREATE TABLE k (id int PRIMARY KEY NOT ENFORCED, state char(5), j jsonb)
		WITH ('connector' = 'filesystem', 'format' = 'csv', 'path' = '` + path + `')`
}

func TestGroupByAPrimaryKey(t *testing.T) {
	url := serveLocally(t)
	expectAll(t, connectAndRun(t, url+"postgres", dialectTable, keyedTable(t)),
		"SELECT k.*, count(t.id) FROM k LEFT JOIN t ON t.i = k.id GROUP BY k.id ORDER BY state", "[7 Ann   [2] 2][1 paid  [1] 0]",
		"SELECT j, count(*) FROM t LEFT JOIN k ON t.i = k.id GROUP BY k.id, j ORDER BY 2", "[[2] 2][ 3]",
		"SELECT (SELECT count(*) FROM t WHERE x = k.state) FROM k GROUP BY id HAVING j @> '2'", "[1]",
		"SELECT c FROM k AS u (a, b, c) WHERE id IS NULL GROUP BY a", "!no column id",
		"SELECT c FROM k AS u (a, b, c) GROUP BY a ORDER BY a", "[[1]][[2]]",
		"SELECT state FROM k GROUP BY ROLLUP (id)", "!neither in GROUP BY",
		"SELECT x FROM k, t GROUP BY k.id", "!neither in GROUP BY",
		"SELECT u.state FROM k, k u GROUP BY k.id", "!neither in GROUP BY",
	)
	expectAll(t, connectAndRun(t, url+"weir"), "SELECT state FROM k GROUP BY id", "!neither in GROUP BY")
}

func TestACharColumnIgnoresItsPadding(t *testing.T) {
	const query = "SELECT length(state) AS n, state || '!' AS s FROM k WHERE state = 'paid'"
	expectAll(t, connectAndRun(t, serveLocally(t)+"postgres", dialectTable, keyedTable(t)),
		query, "[4 paid!]",
		"CREATE VIEW paid AS "+query+"; TABLE paid", "[4 paid!]",
		"CREATE VIEW released AS POSTGRES ("+query+"); TABLE released", "",
		"SELECT t.id FROM k JOIN t ON x = state; SELECT t.id FROM k JOIN t ON v = state", "[1][5]",
		"SELECT max(state) = 'paid' FROM (TABLE k) AS u", "[t]",
	)
}

func TestSchemas(t *testing.T) {
	url := serveLocally(t)
	c := connectAndRun(t, url+"postgres", dialectTable)
	expectAll(t, c,
		"CREATE SCHEMA Marts; CREATE SCHEMA IF NOT EXISTS marts; CREATE SCHEMA IF NOT EXISTS public; SHOW DATABASES", "[default_database][marts]",
		"CREATE SCHEMA s AUTHORIZATION bob", "!AUTHORIZATION",
		"CREATE VIEW marts.a AS SELECT max(public.t.id) FROM postgres.public.t; TABLE marts.a", "[5]",
		"SET search_path = nowhere, marts, public; CREATE VIEW b AS SELECT count(*) FROM t, a; SHOW search_path", "[marts, public]",
		"WITH t AS (SELECT 9) SELECT * FROM t", "[9]",
		"CREATE VIEW t AS SELECT 1; TABLE t; TABLE b; RESET search_path; TABLE marts.b", "[1][5][5]",
		"TABLE b", "!no table b",
		`SELECT count(*) FROM "postgres".INFORMATION_SCHEMA.columns WHERE table_name = 't' AND table_schema = 'public'`, "[14]",
		"SELECT viewname FROM postgres.pg_catalog.pg_views WHERE schemaname ILIKE 'default_database'", "[t]",
		"DROP SCHEMA public CASCADE", "!no database",
		"DROP SCHEMA marts", "!not empty",
	)
	connectAndRun(t, url+"weir", "CREATE DATABASE `public`; CREATE VIEW `public`.t AS SELECT 2")
	expectAll(t, c, "TABLE public.t; TABLE marts.a; DROP SCHEMA marts CASCADE; DROP SCHEMA IF EXISTS marts", "[2][5]")
}

func TestFunctionsInSQL(t *testing.T) {
	const replace = "CREATE OR REPLACE FUNCTION f(a int) RETURNS int RETURN "
	url := serveLocally(t) + "postgres"
	connectAndRun(t, url, dialectTable, dialectFunctions, replace+"a + 1")
	c := connectAndRun(t, url)
	for _, want := range []int{2, 3} { // pgx prepares the statement once
		var got int
		if err := c.QueryRow(t.Context(), "SELECT f($1)", 1).Scan(&got); err != nil || got != want {
			t.Errorf("got %d, %v; want %d", got, err, want)
		}
		expectAll(t, c, replace+"a + 2", "")
	}
	expectAll(t, c,
		"CREATE VIEW w AS SELECT f(1), name_of(1); TABLE w", "[3 Ann]",
		replace+"0", "!default_database.w calls",
		"DROP FUNCTION f(int)", "!drop the view first",
		"CREATE TEMPORARY VIEW w AS SELECT 1; DROP FUNCTION f", "!drop the view first",
		"DROP TEMPORARY VIEW w; TABLE w", "[3 Ann]",
		"SELECT f(1, 2)", "!takes 1 arguments",
		"SELECT f(1.5)", "!takes integer here",
		"SELECT name_of(max(id)) FROM t", "!an aggregate",
		"WITH t AS (SELECT 1 AS id, 'b' AS x) SELECT name_of(1)", "!a query of WITH",
		"SELECT "+strings.Repeat("half(", 40)+"1"+strings.Repeat(")", 40), "!so deeply",
		"CREATE OR REPLACE FUNCTION f(a text) RETURNS int RETURN 1", "!overloaded",
		"CREATE FUNCTION lower(int) RETURNS int RETURN 1", "!built-in",
		"CREATE FUNCTION g() RETURNS trigger AS $$ BEGIN END; $$ LANGUAGE plpgsql", "!LANGUAGE plpgsql",
		"CREATE FUNCTION g() RETURNS int AS 'SELECT 1; SELECT 2' LANGUAGE sql", "!one SELECT",
		"CREATE FUNCTION g() RETURNS int AS 'SELECT nothing FROM t' LANGUAGE sql", "!no column nothing",
		"CREATE FUNCTION g() RETURNS int SECURITY DEFINER RETURN 1", "!SECURITY",
		"DROP VIEW w; "+replace+"f(a); SELECT f(1)", "!recursion",
		"DROP FUNCTION f; SELECT f(1)", "!f(integer) does not exist",
		"CREATE SCHEMA s; CREATE FUNCTION s.g() RETURNS int RETURN 4; SELECT s.g()", "[4]",
		"CREATE FUNCTION h(bigint) RETURNS int RETURN 4; SELECT h(count(*)) FROM t", "!does not use",
		"DROP SCHEMA s", "!the function g",
		"DROP SCHEMA s CASCADE; SELECT s.g()", "!does not exist",
	)
}

func TestACursorWithHold(t *testing.T) {
	const held = " NO SCROLL CURSOR WITH HOLD FOR SELECT id FROM t ORDER BY id;"
	expectAll(t, connectAndRun(t, serveLocally(t)+"postgres", dialectTable),
		"DECLARE a"+held, "",
		"FETCH 2 FROM a; BEGIN; DECLARE b"+held+"COMMIT; BEGIN; DECLARE c"+held+"ROLLBACK", "[1][2]",
		"SELECT name FROM pg_catalog.pg_cursors; FETCH a; FETCH b", "[a][b][3][1]",
		"CLOSE a; FETCH a", "!does not exist",
		"BEGIN ISOLATION LEVEL REPEATABLE READ; DECLARE d"+held, "!REPEATABLE READ",
	)
}

func TestTheLimitOfConnectionsIsToldAfterTheHandshake(t *testing.T) {
	url := serveAtMost(t, 1) + "postgres"
	connectAndRun(t, url)
	if _, err := pgx.Connect(t.Context(), url); err == nil || !strings.Contains(err.Error(), "the limit of a node is 1;") {
		t.Errorf("the second connection: %v", err)
	}
}

func TestJSONInTheBinaryFormat(t *testing.T) {
	c := connectAndRun(t, serveLocally(t)+"postgres")
	r := c.PgConn().ExecParams(t.Context(), `SELECT '[1,2]'::json, '[1,2]'::jsonb`, nil, nil, nil, []int16{1}).Read()
	if got := fmt.Sprintf("%s", r.Rows); r.Err != nil || got != "[[[1,2] \x01[1, 2]]]" {
		t.Errorf("got %q, %v", got, r.Err)
	}
}
