package session_test

import (
	"database/sql"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/sql/results"
	"github.com/weirstream/weir/sql/session"
)

// spilling compares batch queries with SQLite, with enough memory and with none.
type spilling struct {
	*session.Session
	got *results.Collected
	db  *sql.DB
}

// newSpilling creates the table t with n rows. Half of them have k = 0, so that partition spans several blocks.
func newSpilling(t *testing.T, n int) spilling {
	db, err := sql.Open("sqlite", ":memory:")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = db.Close() })
	db.SetMaxOpenConns(1)
	rng := rand.New(rand.NewPCG(7, 8))
	var csv, values []string
	for i := range n {
		row := []string{fmt.Sprint(i), fmt.Sprint(i % 2 * rng.IntN(n/8)), fmt.Sprint(rng.IntN(200) - 50), fmt.Sprint("s", rng.IntN(40))}
		if c := 1 + rng.IntN(30); c < len(row) {
			row[c] = "-"
		}
		csv = append(csv, strings.Join(row, ","))
		values = append(values, strings.ReplaceAll("('"+strings.Join(row, "', '")+"')", "'-'", "NULL"))
	}
	_, err = db.Exec("CREATE TABLE t (id BIGINT, k BIGINT, v BIGINT, s TEXT); INSERT INTO t VALUES " + strings.Join(values, ", "))
	if err != nil {
		t.Fatal(err)
	}
	s, got := collecting(t, engine{t}, csvTable(t, t.TempDir(), "t", "id BIGINT, k BIGINT, v BIGINT, s STRING", strings.Join(csv, "\n")))
	return spilling{s, got, db}
}

// check runs a query, which must have the result that SQLite has for reference.
func (s spilling) check(t *testing.T, query, reference string) {
	t.Helper()
	want, err := lite(s.db, reference)
	if err != nil || len(want) == 0 {
		t.Fatalf("SQLite has %d rows: %v\n%s", len(want), err, reference)
	}
	for _, tiny := range []string{"true", ""} {
		if tiny == "" && testing.Short() {
			continue
		}
		s.Settings[keyTinyBudget], s.Settings["parallelism.default"] = tiny, map[string]string{"true": "2"}[tiny]
		if err := s.Run(t.Context(), query); err != nil {
			t.Errorf("%v\n%s", err, query)
		} else if got := s.got.Lines(false); !slices.Equal(got, want) {
			at := 0
			for at < min(len(got), len(want))-1 && got[at] == want[at] {
				at++
			}
			t.Errorf("tiny budget %q: %d rows, want %d: %s\n got %s\nwant %s",
				tiny, len(got), len(want), query, got[at:min(at+1, len(got))], want[at])
		}
	}
}

// These queries follow public reports about the batch operators of other engines.
func TestReportedBatchBugs(t *testing.T) {
	s := newSpilling(t, 2600)
	const (
		numbered = "SELECT k, s, ROW_NUMBER() OVER (PARTITION BY k, s) AS n FROM t WHERE "
		top      = "SELECT id, n FROM (SELECT id, ROW_NUMBER() OVER (%s) AS n FROM t) AS w WHERE %s"
	)
	for _, c := range []struct{ report, query, reference string }{
		{
			"apache/datafusion#12955: INTERSECT ALL keeps the smaller number of copies",
			"SELECT k, s FROM t WHERE v > 0 INTERSECT ALL SELECT k, s FROM t WHERE v < 40",
			"SELECT k, s FROM (" + numbered + "v > 0 INTERSECT " + numbered + "v < 40)",
		},
		{
			"apache/datafusion#12956: EXCEPT ALL subtracts copies",
			"SELECT k, s FROM t WHERE v > 0 EXCEPT ALL SELECT k, s FROM t WHERE v < 40",
			"SELECT k, s FROM (" + numbered + "v > 0 EXCEPT " + numbered + "v < 40)",
		},
		{
			"apache/datafusion#22946: one partition that exceeds the memory",
			"SELECT id, SUM(v) OVER () AS total, LEAD(s, 1500) OVER (ORDER BY id) AS later FROM t", "",
		},
		{
			"duckdb/duckdb#7808: DENSE_RANK over many partitions exceeds the memory",
			"SELECT id, DENSE_RANK() OVER (PARTITION BY k, v ORDER BY s) AS n FROM t", "",
		},
		{
			"duckdb/duckdb#2332: several windows share the memory",
			`SELECT id, ROW_NUMBER() OVER (PARTITION BY k ORDER BY s, id) AS a, SUM(v) OVER (PARTITION BY v ORDER BY s) AS b,
				COUNT(*) OVER (PARTITION BY s) AS c FROM t`, "",
		},
		{
			"duckdb/duckdb#24363: Top-N drops rows whose order is NULL",
			"SELECT k, n FROM (SELECT k, ROW_NUMBER() OVER (PARTITION BY k ORDER BY NULLIF(v, v)) AS n FROM t) AS w WHERE n <= 7", "",
		},
		{"duckdb/duckdb#24708: Top-N with a huge N", fmt.Sprintf(top, "ORDER BY v DESC, id", fmt.Sprint("n <= ", math.MaxInt64-1)), ""},
		{
			"apache/spark#16818: frame offsets beyond 32 bits",
			fmt.Sprintf(`SELECT id, COUNT(v) OVER (ORDER BY id ROWS BETWEEN CURRENT ROW AND %d FOLLOWING) AS a,
				COUNT(*) OVER (ORDER BY v * 4294967296 RANGE BETWEEN 4294967296 PRECEDING AND %[1]d FOLLOWING) AS b FROM t`, math.MaxInt64),
			`SELECT id, COUNT(v) OVER (ORDER BY id ROWS BETWEEN CURRENT ROW AND UNBOUNDED FOLLOWING) AS a, CASE WHEN v IS NULL THEN
				COUNT(*) OVER (PARTITION BY v) ELSE COUNT(*) OVER (ORDER BY v RANGE BETWEEN 1 PRECEDING AND UNBOUNDED FOLLOWING) END AS b FROM t`,
		},
		{
			"apache/spark#40138: the edge of a RANGE overflows the largest decimal",
			`SELECT id, COUNT(*) OVER (ORDER BY CAST('999999999999999999999999999999999999.99' AS DECIMAL(38, 2)) - CAST(id AS DECIMAL(38, 2))
				RANGE BETWEEN 10 PRECEDING AND 6 FOLLOWING) AS n FROM t WHERE id < 30`,
			"SELECT id, COUNT(*) OVER (ORDER BY -id RANGE BETWEEN 10 PRECEDING AND 6 FOLLOWING) AS n FROM t WHERE id < 30",
		},
		{
			"apache/flink#249: a record that is larger than the sort buffer",
			`SELECT id, CHAR_LENGTH(LAG(wide) OVER (ORDER BY wide, id)) AS n
				FROM (SELECT id, REPEAT(s, CASE WHEN MOD(id, 10) = 0 THEN 100000 ELSE 1 END) AS wide FROM t WHERE id < 50) AS w`,
			`SELECT id, LAG(LENGTH(wide)) OVER (ORDER BY wide, id) AS n
				FROM (SELECT id, REPLACE(HEX(ZEROBLOB(CASE WHEN id % 10 = 0 THEN 100000 ELSE 1 END)), '00', s) AS wide FROM t WHERE id < 50)`,
		},
		{
			"apache/datafusion#12136: an external sort of strings",
			"SELECT id FROM (SELECT id, s FROM t ORDER BY s DESC, CAST(id AS VARCHAR) LIMIT 1500 OFFSET 700) AS w", "",
		},
		{"deduplication", fmt.Sprintf(top, "PARTITION BY k, s ORDER BY v DESC, id", "n = 1"), ""},
		{"Top-N with an offset", fmt.Sprintf(top, "PARTITION BY k ORDER BY s, id DESC", "n BETWEEN 2 AND 5"), ""},
		{"INTERSECT and EXCEPT", "SELECT k, v FROM t INTERSECT SELECT v, k FROM t EXCEPT SELECT k, v FROM t WHERE s = 's1'",
			"SELECT * FROM (SELECT k, v FROM t INTERSECT SELECT v, k FROM t) EXCEPT SELECT k, v FROM t WHERE s = 's1'"},
		{"an outer join on an OR", "SELECT a.id AS x, b.id AS y FROM t AS a FULL JOIN (SELECT * FROM t WHERE k > 0) AS b " +
			"ON a.id = b.k OR a.id = b.id OR a.v = b.id", ""},
		{"a join on a key and an OR with nulls", "SELECT a.id AS x, b.id AS y FROM t AS a JOIN t AS b " +
			"ON a.s = b.s AND (a.v = b.v OR a.v IS NULL OR b.v IS NULL OR a.id = b.id)", ""},
		{
			"a join on a range of time",
			"WITH w AS (SELECT id, k, TO_TIMESTAMP_LTZ(id * 1000, 3) AS ts FROM t) SELECT a.id AS x, b.id AS y FROM w AS a LEFT JOIN w AS b " +
				"ON a.k = b.k AND b.ts BETWEEN a.ts + INTERVAL '1' SECOND AND a.ts + INTERVAL '6' SECOND",
			"SELECT a.id AS x, b.id AS y FROM t AS a LEFT JOIN t AS b ON a.k = b.k AND b.id BETWEEN a.id + 1 AND a.id + 6",
		},
		{"EXISTS on a range", "SELECT id FROM t AS a WHERE EXISTS (SELECT 1 FROM t AS b WHERE b.k = a.k AND b.v > a.v AND b.s <> a.s)", ""},
		{"a correlated scalar subquery", "SELECT id, (SELECT b.s FROM t AS b WHERE b.id = a.v) AS other FROM t AS a", ""},
		{"a distinct aggregate beside others", "SELECT k, COUNT(DISTINCT v) AS a, SUM(DISTINCT v) AS b, MAX(s) AS c FROM t GROUP BY k", ""},
		{"a distinct key", "SELECT k, COUNT(DISTINCT k) FILTER (WHERE v > 0) AS a, COUNT(*) FILTER (WHERE v < 9) AS b FROM t GROUP BY k", ""},
		{"a distinct aggregate of no rows", "SELECT COUNT(DISTINCT v) AS a, COUNT(*) AS b, SUM(v) AS c FROM t WHERE id < 0", ""},
	} {
		if c.reference == "" {
			c.reference = c.query
		}
		t.Run(c.report, func(t *testing.T) { s.check(t, c.query, c.reference) })
	}
	err := s.Run(t.Context(), "SELECT (SELECT b.s FROM t AS b WHERE b.k = a.v) FROM t AS a")
	if err == nil || !strings.Contains(err.Error(), "a scalar subquery returned several rows") {
		t.Errorf("got %v", err)
	}
}

// TestRandomFramesSpill compares random frames of OVER with SQLite. Sums of these doubles are exact.
func TestRandomFramesSpill(t *testing.T) {
	s, q, queries := newSpilling(t, 2600), &querier{Rand: rand.New(rand.NewPCG(9, 10))}, 4**seeds
	if testing.Short() {
		queries = 3
	}
	edges := []string{
		"UNBOUNDED PRECEDING", "1100 PRECEDING", "3 PRECEDING", "1 PRECEDING", "CURRENT ROW",
		"2 FOLLOWING", "30 FOLLOWING", "UNBOUNDED FOLLOWING",
	}
	for range queries {
		from := q.IntN(len(edges) - 1)
		to := max(1, from+q.IntN(len(edges)-from))
		order := q.pick("v", "v DESC", "v NULLS LAST", "v DESC NULLS FIRST")
		order = q.pick(order+", id ROWS", order+" RANGE", "CAST(v AS DOUBLE) DESC RANGE")
		query := fmt.Sprintf(`SELECT id, COUNT(*) OVER w AS a, SUM(v) OVER w AS b, MIN(s) OVER w AS c,
			CAST(SUM(CAST(id AS DOUBLE)) OVER w AS BIGINT) AS d FROM t WINDOW w AS (%s ORDER BY %s BETWEEN %s AND %s)`,
			q.pick("", "PARTITION BY k", "PARTITION BY s, k"), order, edges[from], edges[to])
		s.check(t, query, query)
	}
}
