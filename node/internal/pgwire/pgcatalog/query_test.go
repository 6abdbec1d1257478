package pgcatalog

import (
	"bytes"
	"context"
	"strings"
	"testing"
)

// answers have the rows that psql -At -R ' ' prints, or an SQLSTATE.
var answers = [][2]string{
	{`SELECT 1 + 2 * 3, NULL IS NOT NULL, 1 IN (2, NULL), 1 NOT IN (2, 3), NULL AND false, 'a_' LIKE 'a\_'`, "7|f||t|f|t"},
	{`SELECT ARRAY['a b', NULL, ''], ('{1,2}'::int[])[2], 2 = ALL('{}'::int[]), 1 IS DISTINCT FROM NULL`, `{"a b",NULL,""}|2|t|t`},
	{`SELECT x FROM (VALUES (1), (NULL), (2), (2)) v(x) UNION SELECT 3 ORDER BY 1 DESC LIMIT 3`, " 3 2"},
	{`SELECT n % 2, string_agg(n::text, '' ORDER BY n DESC) FROM generate_series(1, 5) n GROUP BY 1 HAVING count(*) > 2`, "1|531"},
	{`SELECT count(*), max(n) FROM generate_series(1, 0) n`, "0|"},
	{`SELECT * FROM unnest(ARRAY[7], ARRAY[$$a;$$, 'b']) WITH ORDINALITY u (x, y, n)`, "7|a;|1 |b|2"},
	{`SELECT unnest(ARRAY[7]), generate_series(1, 2)`, "7|1 |2"},
	{`SELECT (SELECT max(m) FROM (SELECT m FROM generate_series(1, n) m) s) FROM generate_series(1, 2) n`, "1 2"},
	{`SELECT (WITH w AS (SELECT n) SELECT x FROM (SELECT n AS x FROM w) s) FROM generate_series(1, 2) n`, "1 2"},
	{`SELECT row_number() OVER (PARTITION BY n % 2 ORDER BY n DESC) FROM generate_series(1, 3) n ORDER BY n`, "2 1 1"},
	{`SELECT c.oid::regclass, indkey[0] FROM pg_class c LEFT JOIN pg_index ON indrelid = c.oid ORDER BY relname`, "s.t|1 s.t_pkey|"},
	{`SELECT format_type(atttypid, atttypmod) FROM pg_attribute WHERE attrelid = 's.t'::regclass`, "numeric(5,2)"},
	{`SELECT * FROM generate_series(1, 2) n LEFT JOIN (VALUES (2, 'a/' LIKE 'a//' ESCAPE '/')) v(n, b) USING (n)`, "1| 2|t"},
	{`WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r WHERE n < 3) SELECT n FROM r`, "1 2 3"},
	{`WITH RECURSIVE r(n) AS (SELECT 1 UNION SELECT (n + 1) % 3 FROM r) SELECT n FROM r`, "1 2 0"},
	{`WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL SELECT 2) SELECT n FROM r`, "1 2"},
	{`SELECT 't'::regclass`, "42P01"},
	{`SELECT oid FROM pg_class, pg_type`, "42702"},
	{`SELECT pg_reload_conf()`, "42883"},
	{`SELECT pg_sleep('0.001'), pg_sleep(-1), 1`, "||1"},
	{`SELECT pg_sleep('soon')`, "22P02"},
	{`SELECT (SELECT oid FROM pg_type)`, "21000"},
	{`SELECT 1 FROM pg_type a FULL JOIN pg_type b ON true`, "42601"},
}

func answer(ctx context.Context, text string) string {
	db := &Database{Set: func(_, value string, _ bool) (string, error) { return value, nil }, Schema: "other"}
	db.Load = func() ([]string, []Table, error) {
		key := Column{Name: "k", OID: typeNamed("numeric"), Modifier: NumericModifier(5, 2)}
		return []string{"s"}, []Table{{Schema: "s", Name: "t", Columns: []Column{key}, Key: []int{0}}}, nil
	}
	tokens, _ := Scan(nil, text)
	q, err := Prepare(tokens, nil)
	var rows [][][]byte
	if err == nil {
		rows, err = q.Run(ctx, db, nil)
	}
	if err != nil {
		return err.(*Error).Code
	}
	var lines []string
	for _, row := range rows {
		lines = append(lines, string(bytes.Join(row, []byte("|"))))
	}
	return strings.Join(lines, " ")
}

func TestAnswers(t *testing.T) {
	for _, c := range append(answers, [2]string{"SELECT * FROM generate_series(1, 1000000000000)", "54000"}) {
		if got := answer(t.Context(), c[0]); got != c[1] {
			t.Errorf("%s: got %q, want %q", c[0], got, c[1])
		}
	}
}

func TestASignalIsRefusedInACondition(t *testing.T) {
	for _, rest := range []string{
		"WHERE pg_terminate_backend(pid) AND usename = 'ann'",
		"WHERE (SELECT pg_cancel_backend(pid)) AND usename = 'ann'",
		"JOIN pg_type ON pg_terminate_backend(pid) WHERE typname = 'x'",
		"GROUP BY pid HAVING pg_terminate_backend(pid) AND pid = 7",
	} {
		if got := answer(t.Context(), "SELECT pid FROM pg_stat_activity "+rest); got != "0A000" {
			t.Errorf("%s: got %q", rest, got)
		}
	}
}

func TestOwns(t *testing.T) {
	for text, want := range map[string]bool{
		"select version()": true, "SELECT current_user": true, `SELECT 1 FROM "pg_catalog".x`: true, "SELECT 1 FROM pg_type": true,
		"SELECT 1": false, "SELECT 'pg_catalog.x'": false, "SELECT user FROM pg_orders": false, "INSERT INTO t SELECT version()": false,
	} {
		if tokens, _ := Scan(nil, text); Owns(tokens) != want {
			t.Errorf("%s: want %v", text, want)
		}
	}
}

// No query panics. The context has ended, so that long ones stop early.
func FuzzQuery(f *testing.F) {
	for _, c := range answers {
		f.Add(c[0])
	}
	ctx, cancel := context.WithCancel(f.Context())
	cancel()
	f.Fuzz(func(_ *testing.T, text string) { answer(ctx, text) })
}
