package node

import "testing"

// standardQueries are those whose results differ between Flink and standard SQL, and their neighbours. The first column orders the rows.
var standardQueries = []string{
	"SELECT a.id, v FROM d.a, LATERAL (SELECT DISTINCT ON (y) b.id AS v FROM d.b WHERE b.k = a.k ORDER BY y, b.id) z WHERE v < 30",
	"SELECT a.id, v FROM d.a, LATERAL (SELECT b.id AS v FROM d.b WHERE b.k = a.k ORDER BY b.id FETCH FIRST 1 ROW WITH TIES) z",
	"SELECT z.* FROM d.a, LATERAL (SELECT b.id, row_number() OVER (ORDER BY b.id) AS v, count(*) OVER () AS n FROM d.b WHERE b.k = a.k) z",
	"SELECT a.id, n FROM d.a, LATERAL (SELECT count(*) AS n FROM d.b WHERE b.k = a.k) z",
	"SELECT a.id, n, m FROM d.a LEFT JOIN LATERAL (SELECT count(*) AS n, coalesce(sum(y), 0) AS m FROM d.b WHERE b.k = a.k) z ON true",
	"SELECT id FROM d.a WHERE 0 IN (SELECT count(*) FROM d.b WHERE b.k = a.k)",
	"SELECT id FROM d.a WHERE id NOT IN (SELECT max(y) FROM d.b WHERE b.k = a.k)",
	"SELECT id FROM d.a WHERE EXISTS (SELECT 1 FROM d.b WHERE b.k = a.k HAVING count(*) = 0)",
	"SELECT id, (SELECT count(*) FROM d.b WHERE b.k = a.k HAVING count(*) < 2) AS n FROM d.a",
	"SELECT id, (SELECT coalesce(max(y), (SELECT max(id) FROM d.b)) FROM d.b WHERE b.k = a.k) AS n FROM d.a",
	"SELECT id, (SELECT count(*) FROM d.b WHERE b.k = a.k) AS n FROM d.a",
	"SELECT coalesce(k, 0) AS k, count(*) AS n, sum(y) AS y, grouping(k) AS g FROM d.b GROUP BY ROLLUP (k)",
	"SELECT count(*) AS n, max(y) AS y FROM d.b WHERE id > 20 GROUP BY ()",
	"SELECT a.id * 100 + coalesce(y, 0) AS i, n FROM d.a, LATERAL (SELECT y, count(*) AS n FROM d.b WHERE b.k = a.k GROUP BY CUBE (y)) z",
	"SELECT a.id, n, m FROM d.a LEFT JOIN LATERAL (SELECT count(id) AS n, max(id) AS m FROM d.b WHERE b.k = a.k AND id > a.id) z ON true",
	"SELECT a.id, n, m FROM d.a LEFT JOIN LATERAL (SELECT min(id) + 1 AS n, max(id) AS m FROM d.b WHERE b.k = a.k) z ON true",
	"SELECT id FROM (SELECT id FROM d.a ORDER BY id LIMIT 9223372036854775807 OFFSET 1) z",
	"(SELECT id FROM (SELECT id FROM d.a ORDER BY k DESC) z LIMIT 2) UNION ALL SELECT 0",
	"WITH z AS (SELECT id FROM d.b ORDER BY y DESC, id) SELECT count(*) AS n, string_agg(id::text, '-') AS s FROM z GROUP BY ()",
	"SELECT id, row_number() OVER () AS n FROM (SELECT id FROM d.b ORDER BY y DESC, id) z",
	"SELECT id FROM d.a WHERE k NOT IN ((SELECT k FROM d.b))",
	"SELECT id FROM d.b WHERE (y, id) > (5, 10)",
}

func TestCorrelatedQueriesAndTotalsAreThoseOfPostgres(t *testing.T) {
	f := followSource(t, false, "")
	f.exec(`CREATE TABLE d.a (id int PRIMARY KEY, k int); CREATE TABLE d.b (id int PRIMARY KEY, k int, y int);
		INSERT INTO d.a VALUES (1, 1), (2, 2), (3, 3), (4, NULL); INSERT INTO d.b VALUES (10, 1, 5), (20, 2, 5)`)
	for _, query := range standardQueries {
		f.follow(query)
	}
	for _, change := range []string{"INSERT INTO d.b VALUES (30, 3, 1), (40, 1, 6)", "DELETE FROM d.b", "INSERT INTO d.b VALUES (10, 2, 7)"} {
		f.after(change)
	}
	f.after("DELETE FROM d.b")
	for _, query := range standardQueries {
		f.s.expect(inCatalog(query)+" ORDER BY 1", f.rows(query+" ORDER BY 1"))
	}
	f.s.expect("CREATE MATERIALIZED VIEW never AS SELECT count(*) FROM src.d.a WHERE false", "!its conditions are never true")
	f.s.expect("SELECT (SELECT max(a.id) FROM src.d.b LIMIT 1) FROM src.d.a", "!an aggregate of only the outer query's columns")
	f.s.expect("SELECT (SELECT count(a.id + b.id) FROM src.d.b) FROM src.d.a WHERE id = 1", "0")
}

func TestAScalarSubqueryFailsOnlyForKeysThatAreAsked(t *testing.T) {
	f := followSource(t, false, "")
	f.exec(`CREATE TABLE d.a (id int PRIMARY KEY, k text, y int); CREATE TABLE d.b (id int PRIMARY KEY, k text, y int);
		INSERT INTO d.a VALUES (1, 'x', 1), (2, NULL, 2), (3, 'z', 3); INSERT INTO d.b VALUES (1, 'x', 5), (2, 'y', 6), (3, 'y', 7)`)
	queries := []string{
		"SELECT id, (SELECT y FROM d.b WHERE b.k = a.k) AS n FROM d.a",
		"SELECT id FROM d.a WHERE y < (SELECT y FROM d.b WHERE b.k = a.k)",
		"SELECT k, (SELECT y FROM d.b WHERE b.k = a.k) AS n FROM d.a WHERE k IS NOT NULL GROUP BY k",
		"SELECT id, (SELECT (SELECT c.id FROM d.b c WHERE c.k = b.k) FROM d.b WHERE b.k = lower(a.k)) AS n FROM d.a",
		"SELECT id FROM d.a WHERE ('now'::text)::date > date '2020-01-01' + y",
	}
	for _, query := range queries {
		f.follow(query)
		f.s.expect(inCatalog(query)+" ORDER BY 1", f.rows(query+" ORDER BY 1"))
	}
	f.after("INSERT INTO d.b VALUES (4, NULL, 8), (5, NULL, 9), (6, 'z', 1)")
	f.after("DELETE FROM d.b WHERE id = 3; UPDATE d.a SET k = 'y' WHERE id = 1")
	f.after("INSERT INTO d.b VALUES (7, 'x', 1)")
	f.s.expect("SELECT (SELECT y FROM src.d.b WHERE b.k = a.k) FROM (VALUES ('x')) a (k)", "!returned several rows")
}
