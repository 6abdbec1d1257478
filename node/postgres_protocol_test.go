package node

import (
	"bytes"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/weirstream/weir/internal/portblock"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/internal/testing/wait"
)

const pgClients = "../tools/testservers/pgclients/"

// pgSession is a connection to a node's PostgreSQL port.
type pgSession struct {
	*pgx.Conn
	t       *testing.T
	notices string
}

func startPostgresNode(t *testing.T, slots int) (port int) {
	if testing.Short() {
		t.Skip("it waits for checkpoints")
	}
	if !bubble.Inside(t) {
		t.Parallel()
	}
	port = portblock.For(t)
	startNode(t, nil, fmt.Sprint("taskmanager.numberOfTaskSlots=", slots), fmt.Sprint("weir.postgres.port=", port)).leads(slots)
	return port
}

func pgConnect(t *testing.T, port int, options string) *pgSession {
	t.Helper()
	s := &pgSession{t: t}
	config, err := pgx.ParseConfig(fmt.Sprintf("host=127.0.0.1 port=%d dbname=weir user=weir sslmode=disable %s", port, options))
	if err == nil {
		config.DialFunc = dialer(t)
		config.OnNotice = func(_ *pgconn.PgConn, n *pgconn.Notice) { s.notices += n.Message + "\n" }
		s.Conn, err = pgx.ConnectConfig(t.Context(), config)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close(t.Context()) })
	return s
}

// run returns the rows of a simple query, as "a|b c|d", or its error after an exclamation mark.
func (s *pgSession) run(script string) string {
	all, err := s.PgConn().Exec(s.t.Context(), script).ReadAll()
	if err != nil {
		return "!" + err.Error()
	}
	var rows []string
	for _, result := range all {
		for _, row := range result.Rows {
			rows = append(rows, string(bytes.Join(row, []byte("|"))))
		}
	}
	return strings.Join(rows, " ")
}

// expect compares the result of run. After ! a part of the error is enough, and after ~ a part of the rows.
func (s *pgSession) expect(script, want string) {
	s.t.Helper()
	got := s.run(script)
	partial := strings.HasPrefix(want, "!") || strings.HasPrefix(want, "~")
	if got != want && !(partial && strings.Contains(got, want[1:]) && (got[0] == '!') == (want[0] == '!')) {
		s.t.Errorf("%s\n got %s\nwant %s", script, got, want)
	}
}

func (s *pgSession) await(script, want string) {
	s.t.Helper()
	last, notices := "", ""
	wait.Until(s.t, script+" gives "+want, func() bool {
		before := len(s.notices)
		if got := s.run(script); got != last || s.notices[before:] != notices {
			last, notices = got, s.notices[before:]
			s.t.Log(got, strings.TrimSpace(notices))
		}
		return last == want
	})
}

func startWithClientTables(t *testing.T) (port int) {
	port = startPostgresNode(t, 6)
	script, err := os.ReadFile(pgClients + "tables.sql")
	if err != nil {
		t.Fatal(err)
	}
	s := pgConnect(t, port, "")
	s.expect(string(script), "")
	s.await(`SELECT SUM(value) FROM totals; SELECT name FROM "Kinds"`, "4501500 it's")
	return port
}

func TestPostgresProtocol(t *testing.T) {
	port := startWithClientTables(t)
	for name, test := range map[string]func(*testing.T, *pgSession){
		"values": testPgValues, "statements": testPgStatements, "messages": testPgMessages, "grafana": testPgGrafana,
		"copy": testPgCopy, "cursors": testPgCursors,
	} {
		t.Run(name, func(t *testing.T) { test(t, pgConnect(t, port, "")) })
	}
	replayTool(pgConnect(t, port, ""), "dbeaver.sql")
	s := pgConnect(t, port, "dbname=postgres")
	replayTool(s, "dbeaver.sql")
	replayTool(s, "metabase.sql")
	testPgGrafana(t, s)
}

func testPgValues(t *testing.T, s *pgSession) {
	at := time.Date(2026, 3, 5, 10, 0, 0, 123456000, time.UTC)
	s.expect("SET TIME ZONE 'America/New_York'", "")
	for _, mode := range []pgx.QueryExecMode{pgx.QueryExecModeCacheStatement, pgx.QueryExecModeExec, pgx.QueryExecModeSimpleProtocol} {
		for kind, values := range map[string][]any{
			"text": {"", "'; DROP TABLE numbers; --", "$1 `\"\\ é /*", nil}, "int8": {int64(math.MinInt64)}, "bool": {false},
			"float8": {math.Inf(-1), 1e-300}, "bytea": {[]byte{}, []byte{0, '\''}}, "timestamp": {at}, "timestamptz": {at.Local()},
		} {
			for _, v := range values {
				var got any
				if err := s.QueryRow(t.Context(), "SELECT $1::"+kind, mode, v).Scan(&got); err != nil || !reflect.DeepEqual(got, v) {
					t.Errorf("%v, %s: got %#v, %v; want %#v", mode, kind, got, err, v)
				}
			}
		}
	}
	for _, c := range []struct {
		query, want string
		args        []any
	}{
		{"SELECT value FROM totals WHERE k = $1", "[1499500]", []any{1}},
		{"SELECT value FROM totals WHERE k = $1", "[]", []any{nil}},
		{"SELECT value FROM totals WHERE k = $1 LIMIT $2", "[]", []any{1, 0}},
		{"SELECT k FROM totals WHERE k IN ($2, $1) AND '$1' <> '' ORDER BY k", "[0 2]", []any{0, 2}},
		{"SELECT n % $1 FROM numbers GROUP BY n % $1 HAVING COUNT(*) > $2 ORDER BY 1", "[0 1]", []any{2, 5}},
		{"SELECT a.k FROM totals a JOIN totals b ON a.k = b.k + $1", "[2]", []any{2}},
		{`SELECT small FROM "Kinds" WHERE price = $1`, "[]", []any{"-12.341"}},
		{`SELECT small FROM "Kinds" WHERE price = $1`, "[-2]", []any{-12.34}},
		{"SELECT k FROM totals WHERE ARRAY_CONTAINS(CAST($1 AS ARRAY<INT>), k) ORDER BY k", "[0 2]", []any{[]any{2, nil, 0}}},
		{"SELECT k FROM totals WHERE ARRAY_CONTAINS(CAST($1 AS ARRAY<INT>), k)", "[]", []any{[]int32{}}},
		{"SHOW VIEWS", "[large_totals]", nil},
		{"SELECT attname FROM pg_attribute WHERE attrelid = $1::regclass AND attnum = ANY($2)", "[value]", []any{"totals", []int16{2}}},
	} {
		rows, _ := s.Query(t.Context(), c.query, c.args...)
		if got, err := pgx.CollectRows(rows, pgx.RowTo[any]); err != nil || fmt.Sprint(got) != c.want {
			t.Errorf("%s: got %v, %v; want %s", c.query, got, err, c.want)
		}
	}
}

func testPgStatements(t *testing.T, s *pgSession) {
	for _, c := range [][2]string{
		{"-- ping", ""},
		{"SELECT $1", "!42P02"},
		{"SELECT $65535; this is not read", "!42P02"},
		{"SELECT k FROM totals WHERE k = '1x'", "!22P02"},
		{"COPY totals FROM STDIN", "!0A000"},
		{"SET search_path = pg_catalog; SELECT value FROM weir.default_database.totals WHERE k = 1", "1499500"},
		{"SET search_path = nowhere", "!22023"},
		{"SELECT * FROM pg_catalog.pg_locks", "!no system catalog"},
		{"SET work_mem = '1GB'", "!42704"},
		{"SET client_encoding = 'LATIN1'", "!always"},
		{"SET search_path = public, default_database; SELECT current_schema()", "default_database"},
		{"BEGIN ISOLATION LEVEL SERIALIZABLE", "!0A000"},
		{"SELECT 1", "!25P02"},
		{"COMMIT; BEGIN READ ONLY; DROP VIEW large_totals", "!25006"},
		{"ROLLBACK; BEGIN; SET LOCAL TIME ZONE 'Asia/Tokyo'; SELECT instant FROM `Kinds`", "2026-03-05 19:00:00.123+09"},
		{"SAVEPOINT a; SELECT nothing FROM totals", "!42703"},
		{"ROLLBACK TO a; SHOW timezone; COMMIT; SHOW timezone", "Asia/Tokyo UTC"},
		{`BEGIN; CREATE TEMPORARY VIEW "a b" AS SELECT '7'::int4 AS "x""y"; ROLLBACK; SELECT "x""y" FROM "a b"`, "7"},
		{`DISCARD ALL; SELECT * FROM "a b"`, "!42P01"},
		{"CREATE TEMPORARY TABLE slow (n INT) WITH ('connector' = 'datagen', 'rows-per-second' = '1')", ""},
		{"SET statement_timeout = 50; SELECT * FROM slow", "!57014"},
		{"RESET ALL; SHOW statement_timeout", "0"},
	} {
		s.expect(c[0], c[1])
	}
	if !strings.Contains(s.notices, "a rollback does not undo") {
		t.Errorf("notices: %s", s.notices)
	}
}

// testPgMessages has the sequences that other servers of this protocol were reported to answer wrongly.
func testPgMessages(t *testing.T, s *pgSession) {
	type (
		parse    = pgproto3.Parse
		bind     = pgproto3.Bind
		execute  = pgproto3.Execute
		describe = pgproto3.Describe
	)
	// want has the type of each answer, with the code of an error.
	exchange := func(what, want string, messages ...pgproto3.FrontendMessage) {
		t.Helper()
		f, got := s.PgConn().Frontend(), ""
		for _, m := range append(messages, &pgproto3.Sync{}) {
			f.Send(m)
		}
		for f.Flush(); !strings.HasSuffix(got, "Z"); {
			m, err := f.Receive()
			if err != nil {
				t.Fatal(what, err)
			}
			if e, ok := m.(*pgproto3.ErrorResponse); ok {
				got += "(" + e.Code + ")"
			} else if raw, _ := m.Encode(nil); raw[0] != 'N' {
				got += string(raw[:1])
			}
		}
		if got != want+"Z" {
			t.Errorf("%s: got %s, want %sZ", what, got, want)
		}
	}
	const byKey = "SELECT value FROM totals WHERE k = $1"
	exchange("an unnamed statement is described", "1tT", &parse{Query: byKey}, &describe{ObjectType: 'S'})
	exchange("too few parameters", "(08P01)", &bind{}, &execute{})
	exchange("a short binary value", "(22P03)", &bind{ParameterFormatCodes: []int16{1}, Parameters: [][]byte{{1}}})
	exchange("a wrong format", "(08P01)", &bind{Parameters: [][]byte{{'1'}}, ResultFormatCodes: []int16{2}})
	// questdb 4975
	exchange("arguments outlive their message", "22DCC", &bind{DestinationPortal: "p", Parameters: [][]byte{{'1'}}},
		&bind{Parameters: [][]byte{{'9'}}}, &execute{Portal: "p"}, &execute{})
	exchange("Sync has closed the portal", "(34000)", &execute{Portal: "p"})
	// proxysql 5143
	exchange("an empty statement", "12nI", &parse{}, &bind{}, &describe{ObjectType: 'P'}, &execute{})
	// cube 4815
	exchange("two statements", "(42601)", &parse{Query: "SELECT 1; SELECT 2"}, &bind{}, &execute{})
	allBinary, one := []int16{1}, []byte{0, 0, 0, 1}
	exchange("greptimedb 8855", "12I", &parse{Query: ";;;"}, &bind{}, &execute{})
	exchange("proxysql 5955", "12DC", &parse{Query: "SELECT 1"}, &bind{ParameterFormatCodes: allBinary}, &execute{})
	exchange("ClickHouse 108469", "2DC", &bind{}, &pgproto3.Flush{}, &execute{})
	exchange("ClickHouse 118461", "12C", &parse{Query: byKey}, &bind{ParameterFormatCodes: allBinary, Parameters: [][]byte{nil}}, &execute{})
	exchange("proxysql 5273", "12DC", &parse{Query: "SELECT $1::int4, $2::int4, 3"},
		&bind{ParameterFormatCodes: allBinary, Parameters: [][]byte{one, one}}, &execute{})
	exchange("TiDB-for-PostgreSQL 10", "(08P01)", &bind{Parameters: [][]byte{{'1'}, {'1'}}, ResultFormatCodes: []int16{0, 1}})
	exchange("arcadedb 7906", "(42601)", &parse{Query: "SELEC"})
	exchange("a failed Parse leaves no stale statement", "(26000)", &bind{Parameters: [][]byte{{'1'}, {'1'}}}, &execute{})
	binary := func(what, want string, oid uint32, n int, raw ...byte) {
		t.Helper()
		exchange(what, want, &parse{Query: "SELECT version()", ParameterOIDs: slices.Repeat([]uint32{oid}, n)},
			&bind{ParameterFormatCodes: []int16{1}, Parameters: slices.Repeat([][]byte{raw}, n)})
	}
	binary("a number", "12", pgtype.NumericOID, 1, 0, 1, 0, 9, 0, 0, 0, 0, 0, 1)
	binary("a huge weight", "1(22P03)", pgtype.NumericOID, 1, 0, 1, 127, 255, 0, 0, 0, 0, 0, 1)
	binary("a huge scale", "1(22P03)", pgtype.NumericOID, 1, 0, 1, 0, 0, 0, 0, 127, 255, 0, 1)
	binary("many long numbers", "1(54000)", pgtype.NumericOID, 30000, 0, 1, 0, 38, 0, 0, 0, 0, 0, 1)
	binary("an array of numbers", "12", pgtype.NumericArrayOID, 1, make([]byte, 12)...)
	binary("a huge weight in an array", "1(22P03)", pgtype.NumericArrayOID, 1,
		0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 6, 164, 0, 0, 0, 1, 0, 0, 0, 1, 0, 0, 0, 10, 0, 1, 127, 255, 0, 0, 0, 0, 0, 1)
	var wide []pgproto3.FrontendMessage
	for i := range 64 {
		wide = append(wide, &parse{Name: fmt.Sprint(i), Query: "SELECT version(), $65535"})
	}
	exchange("parameters count as size", strings.Repeat("1", 63)+"(54000)", wide...)
	exchange("a name is taken", "1(42P05)", &parse{Name: "all", Query: "SELECT k FROM totals"}, &parse{Name: "all"})
	// arcadedb 8211
	exchange("what is missing can be closed", "3(26000)", &pgproto3.Close{ObjectType: 'S', Name: "x"}, &bind{PreparedStatement: "x"})
	s.expect("BEGIN", "")
	// arcadedb 6458
	exchange("a row limit", "2DDs", &bind{DestinationPortal: "p", PreparedStatement: "all"}, &execute{Portal: "p", MaxRows: 2})
	exchange("a portal lasts in a transaction", "DCC", &execute{Portal: "p", MaxRows: 2}, &execute{Portal: "p"})
	exchange("a portal is abandoned", "12Ds", &parse{Query: "SELECT n FROM numbers"}, &bind{}, &execute{MaxRows: 1})
	s.expect("COMMIT", "")
	exchange("DDL is prepared, not run", "1", &parse{Name: "create", Query: "CREATE TEMPORARY VIEW v AS SELECT 1 AS a"})
	for _, name := range []string{"first", "second"} {
		exchange("DDL runs each time", "2C1", &bind{PreparedStatement: "create"}, &execute{}, &parse{Name: name, Query: "SELECT * FROM v"})
		s.expect("DROP TEMPORARY VIEW v", "")
	}
	s.expect("CREATE TEMPORARY VIEW v AS SELECT 'text' AS a", "")
	exchange("the result has changed", "2(0A000)", &bind{PreparedStatement: "first"}, &execute{})
}

// testPgGrafana has queries of the forms that Grafana's data source sends for its editor and its macros.
func testPgGrafana(_ *testing.T, s *pgSession) {
	const path = "string_to_array(current_setting('search_path'), ',')"
	const inPath = `quote_ident(table_schema) IN (SELECT CASE WHEN trim(s[i]) = '"$user"' THEN user ELSE trim(s[i]) END
		FROM generate_series(array_lower(` + path + `, 1), array_upper(` + path + `, 1)) AS i, ` + path + ` s)`
	s.expect("SELECT current_setting('server_version_num')::int/100 AS version", "1500")
	s.expect("SELECT extversion FROM pg_extension WHERE extname = 'timescaledb'", "")
	s.expect(`SELECT CASE WHEN `+inPath+` THEN quote_ident(table_name) ELSE table_schema || '.' || table_name END AS "table"
		FROM information_schema.tables WHERE quote_ident(table_schema) NOT IN ('information_schema', 'pg_catalog')
		ORDER BY CASE WHEN `+inPath+` THEN 0 ELSE 1 END, 1`, `"Kinds" large_totals numbers totals`)
	s.expect(`SELECT quote_ident(column_name) AS "column", data_type AS "type" FROM information_schema.columns WHERE CASE
		WHEN array_length(parse_ident('totals'), 1) = 2 THEN false ELSE table_name = (parse_ident('totals'))[1] AND `+inPath+` END`,
		"k|integer value|bigint")
	for _, column := range []string{"ts", "instant"} {
		s.expect(fmt.Sprintf(`SELECT floor(extract(epoch from %s)/300)*300 AS "time", name AS metric, avg(ratio) AS value FROM "Kinds"
			WHERE %[1]s BETWEEN '2026-03-05T09:00:00.5Z' AND '2026-03-05T11:00:00Z' GROUP BY 1, 2 ORDER BY 1`, column), "1772704800|it's|1.5")
	}
	s.expect(`SELECT ts - interval '120 minutes' AS time FROM "Kinds" ORDER BY time LIMIT 50`, "2026-03-05 08:00:00.123456")
}

func TestPostgresClients(t *testing.T) {
	dir := os.Getenv("WEIR_TEST_PGCLIENTS")
	if dir == "" {
		t.Skip("make test-pgclients runs it")
	}
	port := fmt.Sprint(startWithClientTables(t))
	run := func(name, want, program string, args ...string) {
		t.Run(name, func(t *testing.T) {
			out, err := exec.CommandContext(t.Context(), program, args...).CombinedOutput()
			if err != nil || !strings.Contains(strings.Join(strings.Fields(string(out)), " "), want) {
				t.Errorf("%v; want %q in\n%s", err, want, out)
			}
		})
	}
	for command, want := range map[string]string{
		`\d`: "large_totals | view", `\dt+`: "by remainder", `\dv`: "(1 row)", `\di`: "totals_pkey", `\dn`: "default_database", `\l`: "UTF8",
		`\du`: "weir", `\df`: "(0 rows)", `\d totals`: `"totals_pkey" PRIMARY KEY, hash (k)`, `\d "Kinds"`: "price | numeric(20,2)",
		`\d+ numbers`: "from 1", `\d+ large_totals`: "View definition: SELECT k",
		`\copy (SELECT * FROM totals ORDER BY k) TO STDOUT CSV`: "0,1501500 1,1499500 2,1500500",
	} {
		run("psql "+command, want, "psql", "-X", "-h", "127.0.0.1", "-p", port, "-U", "weir", "-c", command)
	}
	for _, database := range []string{"weir", "postgres"} {
		for _, client := range []string{"psycopg", "psycopg2", "asyncpg", "sqlalchemy"} {
			run(client+" "+database, "", filepath.Join(dir, "bin", "python"), pgClients+"clients.py", client, port, database)
		}
		run("jdbc "+database, "", "java", "-cp", dir+":"+dir+"/*", "Jdbc", port, database)
		for _, tool := range []string{"cursors", "adbc", "polars", "duckdb"} {
			run(tool+" "+database, "", filepath.Join(dir, "bin", "python"), pgClients+"readers.py", tool, port, database)
		}
		t.Run("postgres_fdw "+database, func(t *testing.T) { testForeignTables(t, port, database) })
	}
	run("lib/pq", "3002000 -12.34 [0 255] 1772704800123", "go", "run", "-C", pgClients+"libpq", ".", port)
	run("node-postgres", "", "env", "NODE_PATH="+filepath.Join(dir, "node_modules"), "node", pgClients+"client.cjs", port)
}
