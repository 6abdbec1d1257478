package plan_test

import (
	"strings"
	"testing"

	"github.com/weirstream/weir/sql/plan"
)

// Queries that go by time give these rows, and take none back.
func TestFinalResults(t *testing.T) {
	c := tables{}
	c.add(t, `CREATE TABLE t (k STRING, v BIGINT, ts TIMESTAMP(3), pt AS PROCTIME(), WATERMARK FOR ts AS ts)`, "a 1 1\nb 2 8\na 3 15\nc 4 22\na 5 29\nb 6 100")
	const tens = "TABLE(TUMBLE(TABLE t, DESCRIPTOR(ts), INTERVAL '10' SECOND))"
	for _, q := range []struct {
		name, text, want string
		batch            bool
	}{
		{"rows of an interval join are not late for a window", `SELECT COUNT(*) FROM t a LEFT JOIN t b
			ON a.k = b.k AND b.ts > a.ts AND b.ts < TIMESTAMPADD(SECOND, 20, a.ts) GROUP BY TUMBLE(a.ts, INTERVAL '10' SECOND)`, "1; 1; 2; 2", false},
		{"an interval of the clock", `SELECT a.v, b.v FROM t a LEFT JOIN t b
			ON a.v = b.v + 5 AND a.pt BETWEEN b.pt - INTERVAL '1' DAY AND b.pt + INTERVAL '1' DAY WHERE a.k = 'b'`, "2 -; 6 1", false},
		{"an anti join of windows", `SELECT v FROM ` + tens + ` a WHERE NOT EXISTS (SELECT * FROM ` + tens + ` b
			WHERE a.window_start = b.window_start AND a.window_end = b.window_end AND b.v > a.v)`, "2; 3; 5; 6", false},
		{"WHERE makes a LEFT JOIN an inner one", "SELECT a.v FROM t a LEFT JOIN t b ON a.v = b.v + 1 WHERE b.k = 'c'", "5", false},
		{"WHERE comes before sessions", `SELECT SUM(v) FROM TABLE(SESSION(TABLE t, DESCRIPTOR(ts), INTERVAL '10' SECOND))
			WHERE v <> 3 GROUP BY window_start, window_end`, "3; 6; 9", false},
		{"a greedy variable gives no row back", `SELECT * FROM t MATCH_RECOGNIZE (ORDER BY ts MEASURES B.v AS v
			AFTER MATCH SKIP PAST LAST ROW PATTERN (A+ B) DEFINE A AS v <> 3 AND v <> 6, B AS v <> 3)`, "6", false},
		{"the order of arrival", "SELECT v FROM t WHERE k = 'b' ORDER BY pt", "2; 6", false},
		{"any timestamp in batch mode", "SELECT SUM(v) FROM t GROUP BY TUMBLE(ts + INTERVAL '40' SECOND, INTERVAL '1' MINUTE)", "6; 6; 9", true},
		{"LEAD with NULLS LAST", "SELECT v, LEAD(v) OVER (ORDER BY NULLIF(v, 1) NULLS LAST) FROM t WHERE k = 'a'", "1 -; 3 5; 5 1", true},
		{"a whole partition keeps its order", `SELECT LAST_VALUE(v) OVER (ORDER BY v DESC ROWS BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING)
			FROM t WHERE k = 'b'`, "2; 2", true},
	} {
		t.Run(q.name, func(t *testing.T) {
			lines, err := c.run(t, q.text, plan.Settings{Batch: q.batch}, 1)
			if err != nil {
				t.Fatal(err)
			}
			if rows := folded(t, lines); strings.Join(rows, "; ") != q.want || len(rows) != len(lines) {
				t.Errorf("%q, want inserts of %s", lines, q.want)
			}
		})
	}
}
