package node

import (
	"fmt"
	"testing"
)

// compare runs each query once, also as a materialized table, and compares its rows with the source's before and after each change.
func (f *followedSource) compare(queries []string, changes ...string) {
	f.t.Helper()
	for _, query := range queries {
		f.s.expect(inCatalog(query)+" ORDER BY 1", f.rows(query+" ORDER BY 1"))
	}
	if f.t.Failed() { // each table would be awaited in vain
		f.t.FailNow()
	}
	for _, query := range queries {
		f.follow(query)
	}
	f.after(changes...)
}

func TestNegativeZeroIsTheKeyZero(t *testing.T) {
	f := followSource(t, false, "")
	f.exec(`CREATE TABLE d.a (id int PRIMARY KEY, x float8, r real, l float8[]); CREATE TABLE d.b (id int PRIMARY KEY, x float8);
		INSERT INTO d.a VALUES (1, 0, '-0', '{0,NULL}'), (2, '-0', 0, '{-0,NULL}'), (3, 'NaN', 1, NULL), (4, NULL, NULL, '{}');
		INSERT INTO d.b VALUES (1, '-0'), (2, 'NaN'), (3, 0)`)
	f.compare([]string{
		"SELECT a.id * 10 + b.id AS i FROM d.a JOIN d.b USING (x) UNION ALL SELECT -a.id FROM d.a LEFT JOIN d.b ON a.r = b.x",
		"SELECT min(id) AS i, count(*) AS n FROM d.a GROUP BY GROUPING SETS (x, r, l)",
		"SELECT min(id) AS i, string_agg(x::text, ' ' ORDER BY id) AS s FROM d.a GROUP BY x",
		"SELECT count(DISTINCT x) AS x, count(DISTINCT l) AS l, count(DISTINCT (x, r)) AS p, cardinality(array_agg(DISTINCT r)) AS r FROM d.a",
		"SELECT count(*) AS n FROM (SELECT DISTINCT x, r FROM d.a) s, (SELECT x FROM d.a UNION SELECT x FROM d.b) u",
		"SELECT count(*) AS n FROM (SELECT x FROM d.a WHERE id = 1 INTERSECT SELECT x FROM d.b WHERE id = 1) s",
		"SELECT count(*) AS n FROM (SELECT x FROM d.a EXCEPT SELECT x FROM d.b WHERE id < 3) s",
		"SELECT id, row_number() OVER (PARTITION BY x ORDER BY id) AS n FROM (SELECT DISTINCT ON (r, id % 3) * FROM d.a ORDER BY r, id % 3) s",
		"SELECT id, (x IN (SELECT x FROM d.b))::int AS i, (SELECT count(*) FROM d.b WHERE b.x = a.x) AS n FROM d.a",
		"SELECT id, (SELECT id FROM d.b WHERE b.x = a.x ORDER BY id LIMIT 1) AS i FROM d.a WHERE x IN (SELECT x FROM d.b WHERE id < 3)",
		"SELECT id, (SELECT count(*) FROM d.b WHERE b.x IS NOT DISTINCT FROM a.x OR b.id = 2) AS n FROM d.a",
	}, "UPDATE d.a SET x = -x, r = -r WHERE id = 1", "DELETE FROM d.a WHERE id = 2; DELETE FROM d.b WHERE id = 3")
}

func TestVarcharIsComparedWithCharWithoutBlanks(t *testing.T) {
	f := followSource(t, false, "")
	f.exec(`CREATE TABLE d.a (id int PRIMARY KEY, v varchar(5), w varchar, t text, l varchar[], c char(3));
		INSERT INTO d.a VALUES (1, 'a ', 'a  ', 'a ', '{"a "}', 'a'), (2, 'b', 'b', 'b', '{b}', 'b'), (3, NULL, 'c ', 'c ', NULL, 'c')`)
	for _, x := range []string{
		"v", "w", "t", "v::text", "t::varchar", "lower(v)", "v || ''", "coalesce(v, t)", "coalesce(t, v)", "coalesce(NULL, w, '')", "l[1]",
		"CASE WHEN id = 1 THEN v END", "CASE id WHEN 1 THEN v ELSE t END", "greatest(v, w)", "nullif(v, '')", "min(v) OVER (PARTITION BY id)",
		"first_value(v) OVER (PARTITION BY id)", "first_value(v::text) OVER (PARTITION BY id)", "(SELECT w FROM d.a WHERE id = 1)",
	} {
		for _, query := range []string{
			"SELECT id, (%s = c)::int, (c < %[1]s)::int FROM d.a",
			"SELECT s.id * 10 + a.id, (x = c)::int FROM (SELECT id, %s AS x FROM d.a) s JOIN d.a ON x = c",
		} {
			query = fmt.Sprintf(query, x) + " ORDER BY 1"
			f.s.expect(inCatalog(query), f.rows(query))
		}
	}
	f.s.expect("SELECT id FROM src.d.a WHERE v IN (SELECT c FROM src.d.a)", "!cast both to text")
	f.compare([]string{
		"SELECT id, v, v::text AS t, c FROM d.a",
		"SELECT id FROM d.a WHERE v::text IN (SELECT c FROM d.a)",
		"SELECT a.id * 10 + b.id AS i FROM d.a JOIN d.a b ON a.w = b.c WHERE a.v = a.c",
		"SELECT min(id) AS i, (v = c)::int AS v, (min(v) = c)::int AS m, (w::text = c)::int AS w FROM d.a GROUP BY v, c, w::text",
		"SELECT count(*) AS n FROM (SELECT v AS x, t AS y, c FROM d.a UNION ALL SELECT t, v, c FROM d.a) s WHERE x = c AND y <> c",
	}, "INSERT INTO d.a VALUES (4, 'd  ', 'a ', 'd ', NULL, 'd')")
	const inherited = "SELECT id, (v = c)::int AS v, (t = c)::int AS t FROM m0"
	f.s.expect(inherited+" ORDER BY 1", "1|1|0 2|1|1 3|| 4|1|0")
	f.s.expect("CREATE MATERIALIZED VIEW above AS "+inherited, "")
	f.s.await("SELECT * FROM above ORDER BY 1", "1|1|0 2|1|1 3|| 4|1|0")
}

func TestDivisionByTheQuotientOfASubquery(t *testing.T) {
	f := followSource(t, false, "")
	f.exec(`CREATE TABLE d.t (id int PRIMARY KEY, a int); CREATE TABLE d.u (id int PRIMARY KEY, g int, i int, l bigint, n numeric(10, 2));
		INSERT INTO d.t VALUES (1, 10), (2, 1000000); INSERT INTO d.u VALUES (1, 1, 1, 1, 1.5), (2, 1, 2, 2, 2.25), (3, 2, 4, 4, 4)`)
	// The text shows all digits, which the column of a table would fill up with zeros.
	const quotient = "SELECT (a / x)::text AS q FROM d.t, "
	f.compare([]string{
		quotient + "(SELECT sum(i) AS x FROM d.u UNION SELECT avg(i) FROM d.u) s",
		quotient + "(SELECT sum(l) AS x FROM d.u UNION SELECT sum(n) FROM d.u UNION ALL SELECT avg(n) FROM d.u GROUP BY g) s",
		quotient + "(SELECT DISTINCT * FROM (SELECT avg(i) AS x FROM d.u GROUP BY g ORDER BY 1 DESC LIMIT 2) r) s",
		"WITH s AS (SELECT g, avg(n) AS x FROM d.u GROUP BY g) SELECT id, round(a / x * 100, 14) AS p FROM d.t JOIN s ON g = id",
		"SELECT id, (a / (SELECT avg(i) FROM d.u))::text AS q FROM d.t",
		"SELECT id, (a / (SELECT avg(i) FROM d.u WHERE g = t.id))::text AS q FROM d.t",
		"SELECT id FROM d.t, (SELECT avg(n) AS x FROM d.u) s WHERE x / a > 0.1 AND x IN (SELECT avg(n) FROM d.u)",
	}, "UPDATE d.u SET i = 1, n = 30000 WHERE id = 2", "DELETE FROM d.u WHERE id = 3")
}

func TestAColumnOfUsingHasTheCommonType(t *testing.T) {
	f := followSource(t, false, "")
	f.exec(`CREATE TABLE d.a (id int PRIMARY KEY, k int, day date, g text);
		INSERT INTO d.a VALUES (1, 1, '2024-01-02', 'x'), (2, 3, NULL, 'x');
		CREATE TABLE d.b (i int PRIMARY KEY, k numeric(4, 2), day timestamp, g text); INSERT INTO d.b VALUES (1, 1, '2024-01-02', 'x')`)
	f.compare([]string{
		"SELECT id, (k / 2)::text AS q, k::text, day::text, g, a.day::text AS own FROM d.a JOIN d.b USING (k, g, day)",
		"SELECT id, (k / 2)::text AS q, k::text, day::text FROM (SELECT * FROM d.a NATURAL LEFT JOIN d.b) s",
		"SELECT day::text, count(*) AS n FROM d.a JOIN d.b USING (day) JOIN d.a c USING (day) WHERE day > '2024-01-01' GROUP BY day",
		"SELECT id, k::text, day::text FROM d.b LEFT JOIN d.a USING (k, day)",
	}, "INSERT INTO d.b VALUES (2, 3, '2024-01-03', 'x'); UPDATE d.a SET day = '2024-01-03' WHERE id = 2")
}
