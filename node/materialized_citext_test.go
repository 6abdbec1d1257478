package node

import (
	"strings"
	"testing"
)

// citextQueries read d.t, whose column s is a citext, and whose column x has the same texts. None shows the spelling of a group.
var citextQueries = []string{
	"SELECT id FROM d.t WHERE s OPERATOR(public.~~) 'A%'::public.citext OR s OPERATOR(public.!~) '[A-Z]'::text",
	"SELECT min(id) AS id, count(*) AS n FROM d.t GROUP BY x::public.citext HAVING count(s) > 0",
	"SELECT a.id, count(b.id) AS n FROM d.t a LEFT JOIN d.t b ON (a.x || '')::citext = b.s GROUP BY a.id",
	// 'bob' has several rows, but no outer row asks for it.
	"SELECT id, (SELECT b.id FROM d.t b WHERE lower(b.x) = a.s::text) AS b FROM (SELECT * FROM d.t WHERE id > 5) a",
	"SELECT id, (SELECT b.id FROM d.t b WHERE b.s = a.s AND b.id > 1) AS b FROM (SELECT * FROM d.t WHERE id < 4) a",

	"SELECT id, s LIKE 'aN_', s NOT LIKE 'Ä%', s ILIKE 'ä%', s LIKE x, x LIKE s, 'ANN'::text LIKE s, s LIKE NULL, s LIKE '' FROM d.t",
	"SELECT id, s ~ '^A', s !~ 'B$', s ~* 'N', s ~ '\\D', x ~ 'ANN'::citext, s LIKE 'C!%' ESCAPE '!' FROM d.t",
	"SELECT id, s OPERATOR(pg_catalog.=) 'ann', s OPERATOR(pg_catalog.~~) 'A%', s OPERATOR(pg_catalog.=) 'ann'::citext FROM d.t",
	"SELECT count(*) FROM d.t a JOIN d.t b ON a.s OPERATOR(pg_catalog.=) b.s",
	"SELECT id FROM d.t WHERE s OPERATOR(public.=) ANY (ARRAY['ANN'::public.citext, 'C%'::public.citext])",
	"SELECT id FROM d.t WHERE s OPERATOR(public.<>) ALL (ARRAY['ANN'::public.citext, 'C%'::public.citext])",
	"SELECT id, x::citext = s, x::citext = 'ANN', x::citext::text = 'ANN', id::citext, (id > 1)::citext, x::char(9)::citext FROM d.t",
	"SELECT count(DISTINCT x), count(DISTINCT x::citext), count(DISTINCT x || ''), count(DISTINCT (x || '')::citext), count(s) FROM d.t",
	"SELECT count(*) FROM (SELECT DISTINCT x::citext FROM d.t WHERE s IS NOT NULL) u",
	"SELECT count(*) FROM (SELECT x::citext AS c FROM d.t WHERE s IS NOT NULL) u WHERE c LIKE 'A%'",
	"SELECT id, rank() OVER (PARTITION BY x::citext ORDER BY id), rank() OVER (PARTITION BY x ORDER BY id), s FROM d.t",
	"SELECT id, CASE WHEN id > 2 THEN s ELSE (x || 'N')::citext END = 'annn' FROM d.t",
	"SELECT public.min(s), public.max(s) FROM d.t WHERE id IN (2, 4)",
}

// maintainedCitextQueries is how many of those also become materialized tables.
const maintainedCitextQueries = 5

func TestPatternsAndCastsOfCitext(t *testing.T) {
	f := followSource(t, false, "")
	f.exec(`CREATE EXTENSION citext; CREATE TABLE d.t (id int PRIMARY KEY, s citext, x text);
		INSERT INTO d.t SELECT id, x, x FROM (VALUES (1, 'Ann'), (2, 'ann'), (3, 'änn'), (4, 'Bob'), (5, 'bob'), (6, NULL), (7, 'c%'),
			(8, '')) v (id, x)`)
	f.follow("SELECT * FROM d.t")
	f.after()
	short := strings.NewReplacer("true", "t", "false", "f") // the two drivers spell booleans differently
	for _, query := range citextQueries {
		query += " ORDER BY 1"
		if got, want := f.s.run(strings.ReplaceAll(query, "d.t", "m0")), f.rows(query); short.Replace(got) != short.Replace(want) {
			t.Errorf("%s\n got %s\nwant %s", query, got, want)
		}
	}
	var n int
	if err := f.s.QueryRow(t.Context(), "SELECT count(*) FROM m0 WHERE s LIKE $1", "B%").Scan(&n); err != nil || n != 2 {
		t.Errorf("with a parameter: %d, %v", n, err)
	}
	f.s.expect("SELECT id FROM m0 WHERE s LIKE 'aX%' ESCAPE 'X'", "!for the source's type citext")
	f.s.expect("SELECT (SELECT b.id FROM m0 b WHERE b.s = a.s) FROM m0 a", "!several rows")
	f.s.expect("SELECT public.max(x) FROM m0", "!only for citext")
	f.s.expect("CREATE VIEW v AS SELECT public.max(s) FROM m0 WHERE x::citext LIKE 'C%'; TABLE v", "c%")
	for _, query := range citextQueries[:maintainedCitextQueries] {
		f.follow(query)
	}
	f.after("UPDATE d.t SET s = 'CY', x = 'cY' WHERE id = 2; INSERT INTO d.t VALUES (9, 'ANN', 'Dan'), (10, 'Eve', 'BOB')")
}

func TestAnUnknownLabelOfAnEnum(t *testing.T) {
	f := followSource(t, false, "")
	f.exec("CREATE TYPE level AS ENUM ('low', 'high'); CREATE TABLE d.t (id int PRIMARY KEY, e level); INSERT INTO d.t VALUES (1, 'low')")
	const invalid = "invalid input value for enum level"
	for _, condition := range []string{"e = 'LOW'", "e <> ''", "e IN ('low', 'no')", "'no'::level IS NULL", "coalesce(e, 'no') = e"} {
		f.s.expect("SELECT e FROM src.d.t WHERE "+condition, "!"+invalid)
	}
	f.s.expect("CREATE MATERIALIZED VIEW v AS SELECT id FROM src.d.t WHERE e = 'no'", "!"+invalid)
	f.s.expect("SELECT id FROM src.d.t WHERE e::text <> 'no' AND e IN ('low', NULL)", "1")
	var n int
	err := f.s.QueryRow(t.Context(), "SELECT count(*) FROM src.d.t WHERE e = $1", "no").Scan(&n)
	if err == nil || !strings.Contains(err.Error(), invalid) {
		t.Errorf("with a parameter: %d, %v", n, err)
	}

	// A materialized table has rows with the labels that were added after its CREATE.
	f.follow("SELECT * FROM d.t")
	f.exec("ALTER TYPE level ADD VALUE 'new'")
	f.after("UPDATE d.t SET e = 'new'")
	f.s.expect("SELECT count(*) FROM m0 WHERE e = 'new'", "1")

	// The source decides about a label that the table does not know, also in a lookup and through another table.
	f.s.expect("CREATE MATERIALIZED VIEW counts AS SELECT e, count(*) AS n FROM m0 GROUP BY e; CREATE INDEX by_e ON m0 (e)", "")
	f.s.await("SELECT n FROM counts WHERE e = 'new'", "1")
	for _, query := range []string{
		"SELECT count(*) FROM m0 WHERE e = 'no'", "SELECT id FROM m0 WHERE e = 'no'", "SELECT n FROM counts WHERE e = 'no'",
		"SELECT n FROM counts WHERE e IN ('new', 'no')", "CREATE MATERIALIZED VIEW v AS SELECT n FROM counts WHERE e <> 'no'",
	} {
		f.s.expect(query, "!"+invalid)
	}
	err = f.s.QueryRow(t.Context(), "SELECT n FROM counts WHERE e = $1", "no").Scan(&n)
	if err == nil || !strings.Contains(err.Error(), invalid) {
		t.Errorf("a lookup with a parameter: %d, %v", n, err)
	}
	f.exec("ALTER TYPE level ADD VALUE 'no'")
	f.s.expect("SELECT n FROM counts WHERE e = 'no'", "")
}
