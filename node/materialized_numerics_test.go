package node

import (
	"strings"
	"testing"
)

// plainNumericQueries read d.t, whose columns n and m have no precision. They must give PostgreSQL's text.
var plainNumericQueries = []string{
	"SELECT g, round(avg(n), 4) AS a, round(sum(n) / sum(m) * 100, 2) AS p, trim_scale(sum(n * m))::text AS s FROM d.t GROUP BY g",
	"SELECT id, round(n / m, 9) AS q, (n / m)::numeric(30, 1) AS c, (n / m)::bigint AS i, ceil(-n / m) AS u FROM d.t",

	"SELECT id, n / m > 0.5, n / m = 2.5, 1 <= n / m, n / m IS NULL, n = 1.5, n IN (10, 0.25) FROM d.t",
	"SELECT id, round(abs(n / m - 1), 3), trunc(greatest(n / m, 1, NULL), 2), floor(least(n / m, m / 7)) FROM d.t",
	"SELECT id, round(CASE WHEN g = 1 THEN n / m ELSE 0 END + coalesce(n / nullif(m, 3), 1), 5), round(1 / (m / 7), 6) FROM d.t",
	"SELECT id, trim_scale(n / 100), trim_scale(n % m), round(n, 2) || '', to_json(trim_scale(n))::text FROM d.t",
	"SELECT id, n::numeric(20, 4) / 3, (n / m)::real > 1, to_char(n / m, '99990.99') FROM d.t",
	"SELECT g, round(stddev(n), 6), round(var_pop(n), 3), avg(n) > 2, avg(n::numeric(20, 4)) FROM d.t WHERE id < 7 GROUP BY g",
	"SELECT count(DISTINCT n), count(*) FROM (SELECT n FROM d.t UNION ALL SELECT 1.5) u",
}

// unknownDigits depend on the trailing zeros of n, which each passes through another kind of operator.
var unknownDigits = []string{
	"n::text FROM d.t", "n || 'x' FROM d.t", "concat(-n) FROM d.t", "json_build_object('n', n) FROM d.t", "jsonb_agg(n) FROM d.t",
	"(n + 1)::text FROM d.t", "sum(n)::text FROM d.t", "max(n)::text FROM d.t GROUP BY g", "nullif(n, 0)::text FROM d.t",
	"x::text FROM (SELECT -n AS x FROM d.t) s", "x::text FROM (SELECT coalesce(n, 0) * 2 AS x FROM d.t) s",
	"x::text FROM (SELECT 1 AS x UNION ALL SELECT n FROM d.t) s", "(lag(n, 1, 0) OVER (ORDER BY id))::text FROM d.t",
	"x::text FROM (SELECT 1::numeric(38, 18) AS x UNION ALL SELECT n FROM d.t) s", "(SELECT min(n) FROM d.t)::text",
	"(sum(n) OVER (ORDER BY id))::text FROM d.t", "(array_agg(n))[1]::text FROM d.t", "a[1]::text FROM d.t",
	"x::text FROM d.t, unnest(a) x", "n::text FROM d.t GROUP BY n", "n::text FROM d.t FULL JOIN (SELECT 1.5 AS n) s USING (n)",
	"n / 3 FROM d.t", "1 / n FROM d.t", "avg(n) FROM d.t", "stddev(n) FROM d.t", "sum(n / m) FROM d.t", "ARRAY[n / m] FROM d.t",
}

func TestPlainNumerics(t *testing.T) {
	f := followSource(t, false, "")
	f.exec(`CREATE TABLE d.t (id int PRIMARY KEY, g int, n numeric, m numeric, a numeric[] DEFAULT '{1.50}');
		INSERT INTO d.t VALUES (1, 1, 1.50, 3), (2, 1, 10, 4.000), (3, 1, 0.25, -11), (4, 2, 100000.0000000000000000000, 3),
			(5, 2, -2, 0.7), (6, 2, NULL, 1), (7, 3, 0.000000000000000001, 1), (8, 3, 0, 12345678901)`)
	f.s.expect("CREATE MATERIALIZED VIEW stored AS SELECT * FROM d.t", "")
	f.s.await("SELECT n, m, a, n * 2, n / 8 FROM stored WHERE id = 1", "1.5|3|{1.5}|3|0.1875")
	for _, table := range []string{"src.d.t", "stored"} {
		for _, query := range plainNumericQueries {
			query += " ORDER BY 1"
			f.s.expect(strings.ReplaceAll(query, "d.t", table), strings.NewReplacer("true", "t", "false", "f").Replace(f.rows(query)))
		}
		for _, query := range unknownDigits {
			f.s.expect("SELECT "+strings.ReplaceAll(query, "d.t", table), "!a numeric without a precision")
		}
	}
	f.s.expect("SELECT round(n / 3, 17) FROM stored WHERE id = 2", "!depends on the last digits of a quotient")
	f.s.expect("SELECT to_json(a) FROM stored", "!cannot become JSON")
	f.s.expect("SELECT n / (m - 3) > 1 FROM stored", "!division by zero")
	var n string
	if err := f.s.QueryRow(t.Context(), "SELECT n FROM stored WHERE id = $1", 2).Scan(&n); err != nil || n != "10" {
		t.Errorf("with a parameter: %q, %v", n, err)
	}

	f.follow(plainNumericQueries[0])
	f.follow(plainNumericQueries[1])
	f.after("UPDATE d.t SET n = n * 1.10 WHERE g < 3", "DELETE FROM d.t WHERE id = 4")
	f.s.expect("ALTER CATALOG src SET ('numeric.decimals' = 'fixed'); SELECT m::text, 1 / m FROM src.d.t WHERE id = 2",
		"4.000000000000000000|0.25000000000000000000")
}
