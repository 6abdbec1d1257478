package pgwire

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"math"
	"math/rand/v2"
	"net"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"
	_ "github.com/jackc/pgx/v5/stdlib"

	"github.com/weirstream/weir/internal/testing/servertest"
	"github.com/weirstream/weir/node/sqlengine"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/session"
)

var (
	dialectQueries = flag.Int("dialect.queries", 0, "how many generated queries to compare with PostgreSQL")
	dialectSeed    = flag.Uint64("dialect.seed", 1, "the seed of those queries")
	dialectSymbol  = flag.String("dialect.symbol", "Q", "the symbol of the grammar that they begin with")
	dialectRecord  = flag.Bool("dialect.record", false, "write PostgreSQL's answers to "+dialectSample)
)

// dialectSample has a line for each query, followed by one with PostgreSQL's answer.
const dialectSample = "testdata/dialect.txt"

type localEngine struct {
	sqlengine.Local
	Activity
}

func (*localEngine) MayRun(ast.Statement) error         { return nil }
func (*localEngine) RepeatReads(context.Context) func() { return func() {} }

// localGate admits everybody to sessions with one catalog, whose jobs run in this process.
type localGate struct {
	plainGate
	store catalog.Store
}

func (g localGate) Login(context.Context, Credentials) (session.Config, func() (func(error), error), error) {
	return session.Config{Store: g.store, Engine: &localEngine{}}, func() (func(error), error) { return func(error) {}, nil }, nil
}

// serveLocally returns the URL of a server, without a database.
func serveLocally(t *testing.T) string { return serveAtMost(t, 100) }

func serveAtMost(t *testing.T, connections int) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		Serve(t.Context(), l, localGate{store: catalog.NewMemory()}, connections, slog.New(slog.DiscardHandler))
	}()
	t.Cleanup(func() { <-done })
	return "postgres://ann@" + l.Addr().String() + "/"
}

func connectAndRun(t *testing.T, url string, statements ...string) *pgx.Conn {
	t.Helper()
	c, err := pgx.Connect(t.Context(), url)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close(context.Background()) })
	for _, s := range statements {
		if _, err := c.Exec(t.Context(), s); err != nil {
			t.Fatal(err)
		}
	}
	return c
}

const berlin = "SET TIME ZONE 'Europe/Berlin'"

// answer has the names, the types and the rows of a result on one line. exact is false for what the manual says may differ: zeros at the
// end of a numeric, the sign of a zero, and the last digits of a float.
func answer(t *testing.T, c *pgx.Conn, query string, exact bool) (string, error) {
	r := c.PgConn().ExecParams(t.Context(), query, nil, nil, nil, nil)
	fields := append([]pgconn.FieldDescription(nil), r.FieldDescriptions()...)
	var b strings.Builder
	for _, f := range fields {
		fmt.Fprintf(&b, "%s:%d ", f.Name, f.DataTypeOID)
	}
	for r.NextRow() {
		b.WriteString("|")
		for i, v := range r.Values() {
			text := string(v)
			switch oid := fields[i].DataTypeOID; {
			case v == nil:
				text = "NULL"
			case exact:
			case oid == pgtype.NumericOID && strings.Contains(text, "."):
				text = strings.TrimSuffix(strings.TrimRight(text, "0"), ".")
			case oid == pgtype.Float8OID || oid == pgtype.Float4OID:
				f, _ := strconv.ParseFloat(text, 64)
				text = strconv.FormatFloat(math.Copysign(f, f+math.SmallestNonzeroFloat64), 'g', 14, 64)
			}
			b.WriteString(" " + text + ";")
		}
	}
	_, err := r.Close()
	return b.String(), err
}

func TestDialectAgainstPostgres(t *testing.T) {
	if *dialectQueries == 0 {
		t.Skip("make test-dialect runs this with PostgreSQL")
	}
	url := servertest.Postgres(t).URL
	connectAndRun(t, url, "CREATE DATABASE unicode TEMPLATE template0 LOCALE 'C.utf8'")
	theirs := connectAndRun(t, strings.Replace(url, "/postgres?", "/unicode?", 1), berlin, dialectTable, dialectFunctions,
		"CREATE SCHEMA ext; CREATE EXTENSION ltree SCHEMA ext; CREATE EXTENSION intarray SCHEMA ext",
		`CREATE EXTENSION "uuid-ossp" SCHEMA ext`)
	ours := connectAndRun(t, serveLocally(t)+"postgres", berlin, dialectTable, dialectFunctions)
	if *dialectRecord {
		lines := sampleLines(t)
		for i := 0; i < len(lines); i += 2 {
			var err error
			if lines[i+1], err = answer(t, theirs, lines[i], true); err != nil {
				lines[i+1] = "error"
			}
		}
		os.WriteFile(dialectSample, []byte(strings.Join(lines, "\n")+"\n"), 0o644)
	}
	r, counts := rand.New(rand.NewPCG(*dialectSeed, 0)), map[string]int{}
	for range *dialectQueries {
		query := generate(r, *dialectSymbol, 1+r.IntN(3))
		want, theirErr := answer(t, theirs, query, true)
		got, err := answer(t, ours, query, true)
		outcome := "equal"
		if err == nil && theirErr == nil && got != want {
			want, theirErr = answer(t, theirs, query, false)
			got, err = answer(t, ours, query, false)
			outcome = "equal but for trailing digits"
		}
		switch {
		case err != nil && strings.Contains(err.Error(), "bug"):
			t.Errorf("%s\n%v", query, err)
		case err != nil && theirErr != nil:
			outcome = "an error in both"
		case err != nil:
			outcome = "refused"
			t.Logf("refused: %s\n%v", query, err)
		case theirErr != nil:
			outcome = "an error only in PostgreSQL"
			t.Logf("answered: %s\n%v", query, theirErr)
		case got != want:
			outcome = "different"
			t.Errorf("different: %s\n got %s\nwant %s", query, got, want)
		}
		counts[outcome]++
	}
	t.Log(counts)
}

func sampleLines(t *testing.T) []string {
	text, err := os.ReadFile(dialectSample)
	if err != nil {
		t.Fatal(err)
	}
	return strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")
}

func TestDialectGivesTheRecordedAnswers(t *testing.T) {
	c := connectAndRun(t, serveLocally(t)+"postgres", berlin, dialectTable, dialectFunctions)
	for lines := sampleLines(t); len(lines) > 0; lines = lines[2:] {
		got, err := answer(t, c, lines[0], true)
		if err != nil {
			got = "error"
		}
		if got != lines[1] {
			t.Errorf("%s\n got %s (%v)\nwant %s", lines[0], got, err, lines[1])
		}
	}
}

func TestEachQueryKeepsItsDialect(t *testing.T) {
	url, query := serveLocally(t), " AS SELECT CAST(x AS INT) AS n FROM (VALUES (2.7)) AS v (x)"
	flink, dialect := connectAndRun(t, url+"weir", "CREATE VIEW cut"+query), connectAndRun(t, url+"postgres", "CREATE VIEW rounded"+query)
	connectAndRun(t, url+"postgres", "CREATE VIEW nested AS SELECT avg((SELECT n FROM cut)) FROM rounded", "SELECT * FROM nested")
	for c, want := range map[*pgx.Conn]string{flink: "n:23 n0:23 EXPR$2:23 | 2; 3; 2;", dialect: "n:23 n:23 int4:23 | 2; 3; 3;"} {
		if got, err := answer(t, c, "SELECT cut.n, rounded.n, 2.7::int FROM cut, rounded", true); got != want {
			t.Errorf("got %s, %v; want %s", got, err, want)
		}
	}
}

func TestDialectTakesParameters(t *testing.T) {
	c := connectAndRun(t, serveLocally(t)+"postgres", berlin, dialectTable)
	for _, x := range []struct {
		query, want string
		args        []any
	}{
		{"SELECT sum(id) FROM t WHERE id = ANY($1)", "4", []any{[]int32{1, 3}}},
		{"SELECT count(*) FROM t WHERE id = ANY($1::bigint[])", "0", []any{[]int64{}}},
		{"SELECT count(*) FROM t WHERE x <> ALL($1)", "2", []any{[]string{"Ann", ""}}},
		{"SELECT count(*) FROM t WHERE id <> ALL($1)", "0", []any{nil}},
		{"SELECT x || $2 FROM t WHERE id = $1::int LIMIT $3", "Ann's", []any{1, "'s", 1}},
		{"SELECT to_char(d - $1::interval, $2) FROM t WHERE n > $3 AND ts < $4", "30", []any{"1 day", "DD", 1.24, "2026-04-01 00:00:00"}},
		{"SELECT (0.1::real = ANY (SELECT 0.1))::text", "false", nil},
		{"SELECT ('NaN'::float8 > ALL (SELECT 1::float8))::text", "true", nil},
		{"SELECT ($1::jsonb -> $2 @> $3 AND '1'::jsonb = $4)::text", "true", []any{`{"a":[1]}`, "a", "1", "1.0"}},
		{"SELECT count(*) FROM t WHERE x::char(5) = $1 AND x::char(5) = ANY($2)", "1", []any{"Ann ", []string{"Ann", "b"}}},
		{"SELECT sum(id) FROM t WHERE (i, x) > ($1, $2) OR (id, d) IN (($3::int, $4))", "7", []any{7, "Ann", 2, "2024-02-29"}},
		{"SELECT (max(ts) - $1::interval)::text FROM t", "2026-12-19 11:00:00", []any{25 * time.Hour}},
		{"SELECT concat(lag(id, $1) OVER w, ntile($2::int) OVER w, sum(id) OVER (w ROWS $1 PRECEDING)) FROM t WINDOW w AS (ORDER BY id) " +
			"ORDER BY id DESC", "3412", []any{2, 4}},
		{"SELECT coalesce(NULL::jsonb, $1)::text", `{"a": 2, "b": 1}`, []any{`{"b":1,"a":2}`}},
		{"SELECT count(*) FROM t WHERE ARRAY[x] @> $1::varchar(3)[]", "1", []any{[]string{"Anna"}}},
		{"SELECT avg(i) FROM t", "-1.5000000000000000", nil},
		{"SELECT count(DISTINCT now()) FROM t WHERE now() >= current_date", "1", nil},
	} {
		var got pgtype.Text
		if err := c.QueryRow(t.Context(), x.query, x.args...).Scan(&got); err != nil || got.String != x.want {
			t.Errorf("%s: got %s, %v; want %s", x.query, got.String, err, x.want)
		}
	}
	var some, none []pgtype.Text // in the binary format
	if err := c.QueryRow(t.Context(), "SELECT ARRAY[$1, NULL], '{}'::text[]", "a").Scan(&some, &none); err != nil ||
		fmt.Sprint(some, none) != "[{a true} { false}] []" {
		t.Errorf("the arrays are %v and %v, %v", some, none, err)
	}
	r := c.PgConn().ExecParams(t.Context(), "SELECT date '2027-01-03' - $1", [][]byte{[]byte("-1 day 23:00:00")}, []uint32{pgtype.IntervalOID},
		nil, nil).Read()
	if r.Err != nil || string(r.Rows[0][0]) != "2027-01-03 01:00:00" {
		t.Errorf("a parameter that is declared as an interval gives %s, %v", r.Rows, r.Err)
	}
	var span pgtype.Interval
	if err := c.QueryRow(t.Context(), "SELECT interval '1 year -2 days 3s'").Scan(&span); err != nil ||
		span != (pgtype.Interval{Months: 12, Days: -2, Microseconds: 3e6, Valid: true}) {
		t.Errorf("the interval is %v, %v", span, err)
	}
}

// A view is planned without the columns that nothing reads. That must not change its rows.
func TestUnreadColumnsOfAViewStillCount(t *testing.T) {
	c := connectAndRun(t, serveLocally(t)+"postgres", dialectTable)
	for view, want := range map[string]string{
		"SELECT 1 AS one, generate_series(1, id) FROM t":                         "15",
		"SELECT 1 AS one, i + 1 AS k FROM t GROUP BY k":                          "4",
		"SELECT count(*), *, 1 AS one FROM (SELECT i, o FROM t) u GROUP BY 2, 3": "5",
		"SELECT 1 AS one, count(*) FROM t":                                       "1",
	} {
		if _, err := c.Exec(t.Context(), "DROP VIEW IF EXISTS w; CREATE VIEW w AS "+view); err != nil {
			t.Fatal(err)
		}
		if got, err := answer(t, c, "SELECT sum(one) FROM w", true); got != "sum:20 | "+want+";" {
			t.Errorf("%s: got %s, %v; want %s", view, got, err, want)
		}
	}
}

func TestAViewKeepsItsOrder(t *testing.T) {
	url := serveLocally(t)
	c := connectAndRun(t, url+"postgres", dialectTable, "CREATE VIEW best (k, y) AS (SELECT id, x FROM t ORDER BY n DESC)",
		"CREATE VIEW few AS SELECT k, y FROM best WHERE k > 1")
	connectAndRun(t, url+"weir", "CREATE VIEW flink AS SELECT id FROM t ORDER BY n")
	expectAll(t, c,
		"SELECT k FROM best", "[3][5][1][4][2]",
		"SELECT * FROM few LIMIT 2", "[3 ][5 x,y,,z]",
		"SELECT k FROM few ORDER BY k DESC LIMIT 2", "[5][4]",
		"SELECT (SELECT array_agg(k) FROM few), count(*) FROM few NATURAL JOIN best", "[{3,5,4,2} 3]",
		"SELECT id FROM (SELECT id FROM t ORDER BY ARRAY[id]) u WHERE id = 1", "[1]",
		"SELECT id FROM (SELECT id FROM t ORDER BY ARRAY[id]) u LIMIT 1", "!ORDER BY an array",
		"WITH c AS (SELECT g FROM generate_series(1, 9999) g ORDER BY random() LIMIT 3) "+
			"SELECT (SELECT sum(g) FROM c) = (SELECT sum(g) FROM (SELECT g FROM c LIMIT 3) u)", "[t]",
		"SELECT array_agg(id) FROM flink", "[{3,2,4,1,5}]", // in Flink's dialect, NULL is the smallest value
	)
}

// Drivers raise a data error for the class 22.
func TestErrorsOfRowsHaveTheirSQLState(t *testing.T) {
	c := connectAndRun(t, serveLocally(t)+"postgres", dialectTable)
	for value, want := range map[string]string{"1 / i": "22012", "x::int": "22P02", "i * 2000000000": "22000"} {
		_, err := answer(t, c, "SELECT "+value+" FROM t", true)
		if e, ok := errors.AsType[*pgconn.PgError](err); !ok || e.Code != want {
			t.Errorf("%s: got %v, want %s", value, err, want)
		}
	}
}

func TestDialectRefusesByName(t *testing.T) {
	c := connectAndRun(t, serveLocally(t)+"postgres", dialectTable)
	for query, want := range map[string]string{
		"SELECT date_format(ts, 'yyyy') FROM t":               "function date_format(timestamp, unknown)",
		"SELECT xmlelement(name a)":                           "XML",
		"SELECT x -> 'a' FROM t":                              "cast the string to jsonb",
		"SELECT to_jsonb(n) FROM t GROUP BY ROLLUP (1)":       "GROUP BY is not supported for",
		"SELECT DISTINCT to_json(n) FROM t":                   "DISTINCT is not supported for",
		"SELECT count(DISTINCT to_json(n)) FROM t":            "DISTINCT is not supported for",
		"SELECT DISTINCT ON (to_json(n)) i FROM t":            "DISTINCT ON is not supported for",
		"SELECT to_jsonb(1) EXCEPT SELECT to_jsonb(1.0)":      "EXCEPT is not supported for",
		"SELECT to_jsonb(i) IN (SELECT '7.0'::jsonb) FROM t":  "subquery is not supported for",
		"SELECT to_char(1, 'RN')":                             "to_char of a number",
		"SELECT ARRAY[ARRAY[i]] FROM t":                       "an array of ARRAY",
		"SELECT i FROM t ORDER BY ARRAY[i]":                   "ORDER BY an array",
		"SELECT DISTINCT ON (i) unnest(ARRAY[1]) FROM t":      "DISTINCT ON",
		"SELECT to_tsvector('english', x) FROM t":             "configuration 'simple'",
		"SELECT to_tsvector('simple', 'see example.com')":     `"example.com"`,
		"SELECT length(to_tsvector('simple', x)) FROM t":      "type tsvector",
		"SELECT to_tsvector('simple', x) FROM t ORDER BY 1":   "type tsvector",
		"SELECT ARRAY[i] < ARRAY[i] FROM t":                   "comparing values",
		"SELECT regexp_match(x, '(a|ab)(c|bcd)') FROM t":      "alternatives",
		"SELECT regexp_replace(x, 'n*', '', 'g') FROM t":      "empty string",
		"SELECT sum(DISTINCT ts - d) FROM t":                  "values of type interval",
		"SELECT max(ts - d) OVER () FROM t":                   "max(interval)",
		"SELECT array_agg(ts - d) FROM t":                     "an array of interval",
		"SELECT x OPERATOR(ext.<->) x FROM t":                 "this operator in OPERATOR",
		"SELECT (ARRAY[1])[1:1][1]":                           "a slice of several dimensions",
		"SELECT (ARRAY[1])[1][:]":                             "a slice of several dimensions",
		"SELECT * FROM ext.crosstab('') ct (a int, b text[])": "the table function crosstab",
		"SELECT * FROM json_to_record('{}') AS (a int[])":     "an array as a column",
		"SELECT FROM t":                                                 "SELECT without columns",
		"SELECT format('%I', x) FROM t":                                 "%I",
		"SELECT make_interval(1, years => 2)":                           "each at most once",
		"SELECT lower(coalesce(daterange(d, d), NULL)) FROM t":          "type daterange",
		"SELECT count(u.*) FROM t LEFT JOIN t u ON false":               "primary key",
		"SELECT i::positive FROM t":                                     "type positive",
		"SELECT to_char(1, 'L9')":                                       "write the currency symbol",
		"SELECT to_char(1, 'S9MI')":                                     "one sign",
		"SELECT ext.max(x) FROM t":                                      "only for citext",
		"SELECT x::citext = 'ann' FROM t":                               "type citext",
		"SELECT round(sum(n / 3) / 7, 22) FROM t":                       "digits of this quotient",
		"SELECT round(q / 7), q / 7 FROM (SELECT sum(1 / 3.0) q) u":     "digits of this quotient",
		"SELECT stddev(m / sign(-2.50)) FROM t":                         "digits of this quotient",
		"SELECT '\u2003' ~ '\\s'":                                       "white space outside ASCII",
		"SELECT ln(q) FROM (SELECT 1 / 3.0 q) u":                        "ROUND the result",
		"SELECT nth_value(i, id) OVER () FROM t":                        "nth_value",
		"SELECT i FROM t FOR UPDATE":                                    "lock no rows",
		"SELECT o, corr(i, b) FROM t GROUP BY o":                        "the aggregate corr",
		"SELECT nullif(random(), 1)":                                    "except as an item of ORDER BY",
		"SELECT (SELECT z.i FROM t z ORDER BY random() LIMIT 1) FROM t": "except as an item of ORDER BY",
		"SELECT x::xml FROM t":                                          "xml",
		`SELECT x ~ '\yA' FROM t`:                                       `\y in a regular expression`,
		"SELECT ts AT TIME ZONE '+02' FROM t":                           `time zone "+02"`,
		`SELECT x FROM t ORDER BY x COLLATE "en_US"`:                    "collation en_US",
		"SELECT k FROM (SELECT 1 / 3e20 AS k) AS one":                   "does not fit",

		"WITH RECURSIVE a AS (SELECT * FROM t), t AS (SELECT 1) SELECT * FROM a": "a reads t, which follows it",
		"SELECT 1 FROM t WHERE (i, id) = (SELECT 1, 2)":                          "comparing a row with anything but",
		"SELECT 1 FROM t JOIN t FOR SYSTEM_TIME AS OF PROCTIME() u ON t.i = u.i": "only the last of several matches",
	} {
		if _, err := answer(t, c, query, true); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", query, err, want)
		}
	}
}
