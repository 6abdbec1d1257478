package session_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/results"
	"github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/stream"
)

const (
	streaming  = "SET 'execution.runtime-mode' = 'streaming';"
	batch      = "SET 'execution.runtime-mode' = 'batch';"
	olderBatch = batch + "SET 'table.optimizer.batch-plan-version' = '1';"

	// versions has arrays whose order is that of id, and rows whose order is the reverse.
	versions = `CREATE TABLE t (id INT, k STRING, n INT, ts TIMESTAMP(3), WATERMARK FOR ts AS ts)
		WITH ('connector' = 'filesystem', 'path' = '../suite/data/clauses.csv', 'format' = 'csv', 'csv.null-literal' = '');
		CREATE VIEW v (id, a, r) AS VALUES (5, ARRAY[2], ('aa', -1)), (2, ARRAY[-1, 5, 5], ('b', 1)), (4, ARRAY[1, 9, 0], ('aa', 1)),
		(0, CAST(NULL AS ARRAY<INT>), ('c', 0)), (3, ARRAY[1, 9], ('ab', 0)), (1, ARRAY[NULL, 7], ('ba', 0));`
)

// wantRows compares the final rows of each query, sorted and joined by "; ", or a part of its error after "error: ".
func wantRows(t *testing.T, modes []string, cases [][2]string) {
	t.Helper()
	for _, mode := range modes {
		var rows textRows
		s := session.New(session.Config{
			Store: catalog.NewMemory(), Engine: engine{t}, Output: func(session.Settings, bool) (results.Output, error) { return &rows, nil },
		})
		if err := s.Run(t.Context(), mode+"SET 'parallelism.default' = '2';"+versions); err != nil {
			t.Fatal(err)
		}
		for _, c := range cases {
			query, want := c[0], c[1]
			err := s.Run(t.Context(), query)
			got := strings.ReplaceAll(strings.TrimSpace(rows.String()), "\n", "; ")
			if part, fails := strings.CutPrefix(want, "error: "); fails && strings.Contains(fmt.Sprint(err), part) {
				continue
			}
			if err != nil || got != want {
				t.Errorf("%s %s\ngot  %s, %v\nwant %s", mode, query, got, err, want)
			}
		}
	}
}

func TestOrderByArraysAndRows(t *testing.T) {
	const ties = "(SELECT *, ARRAY[-id, 0] AS a, ROW(k, -id) AS r FROM t)"
	wantRows(t, []string{streaming, batch, olderBatch}, [][2]string{
		{"SELECT id FROM v ORDER BY a LIMIT 4", "0; 1; 2; 3"},
		{"SELECT id FROM v ORDER BY a NULLS LAST LIMIT 1", "1"},
		{"SELECT id FROM v ORDER BY a DESC LIMIT 2", "4; 5"},
		{"SELECT id FROM v ORDER BY a DESC NULLS FIRST LIMIT 2", "0; 5"},
		{"SELECT id FROM v ORDER BY r LIMIT 2 OFFSET 1", "3; 4"},
		{"SELECT id FROM v ORDER BY ARRAY[ROW(a, r)] DESC LIMIT 1", "5"},
		{"SELECT DISTINCT a FROM v ORDER BY a DESC LIMIT 1", "[2]"},
		{"SELECT a FROM v UNION SELECT ARRAY[3] ORDER BY 1 DESC LIMIT 2", "[2]; [3]"},
		{"SELECT * FROM (SELECT id FROM v ORDER BY a DESC LIMIT 1)", "5"},
		{"SELECT id FROM v QUALIFY ROW_NUMBER() OVER (ORDER BY a DESC) <= 2", "4; 5"},
		{"SELECT * FROM v QUALIFY ROW_NUMBER() OVER (ORDER BY r) = 1", "5 | [2] | (aa, -1)"},
		{"SELECT id, RANK() OVER (ORDER BY a) FROM v", "0 | 1; 1 | 2; 2 | 3; 3 | 4; 4 | 5; 5 | 6"},
		{"SELECT id, LAG(id) OVER (ORDER BY r) FROM v WHERE id > 2", "3 | 4; 4 | 5; 5 | NULL"},
		{"SELECT id, (SELECT MAX(id) FROM (SELECT id FROM v WHERE v.id <= t.id ORDER BY a DESC LIMIT 1)) FROM t", "1 | 1; 2 | 2; 3 | 3; 4 | 4"},
		{"SELECT k FROM t GROUP BY k ORDER BY ARRAY[COUNT(*), 0] DESC LIMIT 1", "a"},
		{"SELECT id, RANK() OVER (ORDER BY ts, a) FROM " + ties + " WHERE id < 3", "1 | 1; 2 | 2"},
		{"SELECT id FROM t ORDER BY MAP[k, n] LIMIT 1", "error: MAP<STRING, INT> cannot be ordered"},
		{"SELECT RANK() OVER (ORDER BY ROW(1, ARRAY[MAP[k, n]])) FROM t", "error: cannot be ordered"},
		{"SELECT k FROM t GROUP BY k ORDER BY COLLECT(n) LIMIT 1", "error: cannot be ordered"},
		{"SELECT ARRAY_AGG(id ORDER BY MAP[k, n]) FROM t", "error: cannot be ordered"},
		{"SELECT * FROM " + ties + " MATCH_RECOGNIZE (ORDER BY ts, MAP[k, n] MEASURES A.id AS i PATTERN (A))", "1; 2; 3; 4"},
	})
	wantRows(t, []string{batch}, [][2]string{
		{`SELECT * FROM (SELECT *, TIMESTAMP '2024-01-01 00:00:00' AS ts FROM v)
			MATCH_RECOGNIZE (ORDER BY ts, a MEASURES ARRAY_AGG(A.id) AS ids PATTERN (A{6}))`, "[0, 1, 2, 3, 4, 5]"},
	})
}

func TestOrderByInAggregates(t *testing.T) {
	const counts = "(SELECT k, COUNT(*) AS c FROM t GROUP BY k)" // its rows are retracted
	wantRows(t, []string{streaming, batch, olderBatch}, [][2]string{
		{"SELECT ARRAY_AGG(id ORDER BY id DESC), ARRAY_AGG(id ORDER BY id) FROM v", "[5, 4, 3, 2, 1, 0] | [0, 1, 2, 3, 4, 5]"},
		{"SELECT ARRAY_AGG(id ORDER BY n NULLS LAST, id DESC) FROM t", "[4, 3, 1, 2]"},
		{"SELECT ARRAY_AGG(id ORDER BY a DESC), ARRAY_AGG(id ORDER BY r) FROM v", "[5, 4, 3, 2, 1, 0] | [5, 4, 3, 2, 1, 0]"},
		{"SELECT ARRAY_AGG(a ORDER BY id) FROM v WHERE id < 2", "[NULL, [NULL, 7]]"},
		{"SELECT ARRAY_AGG(DISTINCT n ORDER BY n DESC) FROM t", "[30, 10, NULL]"},
		{"SELECT ARRAY_AGG(n IGNORE NULLS ORDER BY n) FILTER (WHERE id < 4) FROM t", "[10, 30]"},
		{"SELECT k, LISTAGG(CAST(id AS STRING), '-') WITHIN GROUP (ORDER BY ts DESC) FROM t GROUP BY k", "a | 4-3-1; b | 2"},
		{"SELECT LISTAGG(DISTINCT k ORDER BY k DESC), JSON_ARRAYAGG(n ORDER BY -n) FROM t", "b,a | [30,10,10]"},
		{"SELECT FIRST_VALUE(id ORDER BY r), LAST_VALUE(id ORDER BY r) FROM v", "5 | 0"},
		{"SELECT FIRST_VALUE(n ORDER BY n), LAST_VALUE(n ORDER BY id % 2 DESC, -id) FROM t", "10 | 10"},
		{"SELECT ARRAY_AGG(c ORDER BY c DESC), LISTAGG(k ORDER BY c) FROM " + counts, "[3, 1] | b,a"},
		{"SELECT k, ARRAY_AGG(id ORDER BY id DESC) FROM t GROUP BY ROLLUP (k)", "NULL | [4, 3, 2, 1]; a | [4, 3, 1]; b | [2]"},
		{"SELECT ARRAY_AGG(id ORDER BY (SELECT MAX(id) FROM v) - id) FROM t", "[4, 3, 2, 1]"},
		{"SELECT (SELECT ARRAY_AGG(v.id ORDER BY a DESC) FROM v WHERE v.id < t.id) FROM t WHERE id = 3", "[2, 1, 0]"},
		{"SELECT ARRAY_AGG(id ORDER BY id DESC) OVER (ORDER BY ts ROWS 1 PRECEDING) FROM t", "[1]; [2, 1]; [3, 2]; [4, 3]"},
		{"SELECT ARRAY_AGG(id ORDER BY id DESC) FROM t GROUP BY SESSION(ts, INTERVAL '5' SECOND)", "[3, 2, 1]; [4]"},
		{"SELECT ARRAY_AGG(id ORDER BY -id) FROM t GROUP BY HOP(ts, INTERVAL '10' SECOND, INTERVAL '20' SECOND)", "[3, 2, 1]; [4, 3, 2, 1]; [4]"},
		{"SELECT ARRAY_AGG(id ORDER BY nothing) FROM t", "error: there is no column nothing"},
		{"SELECT ARRAY_AGG(id ORDER BY SUM(n)) FROM t", "error: SUM is nested in ARRAY_AGG"},
	})
}

func TestAggregateOfNothingHasOneRow(t *testing.T) {
	wantRows(t, []string{streaming, batch}, [][2]string{
		{"SELECT COUNT(*) FROM t WHERE 1 = 0", "0"},
		{"SELECT COUNT(DISTINCT k), SUM(n), MAX(k), AVG(n), ARRAY_AGG(k ORDER BY n) FROM t WHERE FALSE", "0 | NULL | NULL | NULL | NULL"},
		{"SELECT COUNT(*) + 1 FROM t WHERE id > 0 AND 1 > 2", "1"},
		{"SELECT COUNT(*) FROM t WHERE n = NULL OR FALSE", "0"},
		{"SELECT COUNT(*) FROM t WHERE FALSE GROUP BY ()", "0"},
		{"SELECT COUNT(*) FROM t WHERE id = 1 AND 2 = id", "0"},
		{"SELECT COUNT(*) FROM t WHERE id BETWEEN 5 AND 1", "0"},
		{"SELECT COUNT(*) FROM t WHERE id >= 2 AND id < 2", "0"},
		{"SELECT COUNT(*) FROM t WHERE n IS NULL AND n > 0", "0"},
		{"SELECT COUNT(*) FROM (SELECT n, k FROM t WHERE k = 'a') WHERE k <> 'a'", "0"},
		{"SELECT COUNT(*) FROM (SELECT id, 1 AS c FROM t) WHERE c = 2", "0"},
		{"SELECT COUNT(*) FROM (SELECT id, 1 AS c FROM t) WHERE c = 1 AND id >= 2 AND id <= 2 AND id <> 3", "1"},
		{"SELECT COUNT(*) FROM (SELECT id AS n, n AS id FROM t WHERE id = 3) WHERE id = 10 AND n IS NOT NULL", "1"},
		{"SELECT COUNT(*) FROM (SELECT id + 1 AS id FROM t WHERE id = 3) WHERE id = 4", "1"},
		{"SELECT COUNT(*) FROM (SELECT id FROM t LIMIT 0)", "0"},
		{"SELECT COUNT(*) FROM (SELECT DISTINCT k FROM t WHERE FALSE)", "0"},
		{"SELECT COUNT(*) FROM (SELECT k FROM t WHERE FALSE GROUP BY k)", "0"},
		{"SELECT COUNT(*) FROM (SELECT id FROM t WHERE FALSE UNION ALL SELECT 1 FROM v WHERE FALSE)", "0"},
		{"SELECT COUNT(*) FROM (SELECT id FROM t WHERE FALSE UNION ALL SELECT 1)", "1"},
		{"SELECT COUNT(*) FROM (SELECT COUNT(*) FROM t WHERE FALSE)", "1"},
		{"SELECT COUNT(*) FROM t JOIN v ON t.id = v.id WHERE 1 = 0", "0"},
		{"SELECT COUNT(*) FROM t JOIN v ON FALSE", "0"},
		{"SELECT COUNT(*) FROM t LEFT JOIN v ON FALSE", "4"},
		{"SELECT COUNT(*) FROM (SELECT * FROM t WHERE FALSE) AS e RIGHT JOIN v ON e.id = v.id", "6"},
		{"SELECT COUNT(*) FROM t WHERE id NOT IN (SELECT id FROM v WHERE FALSE)", "4"},
		{"SELECT COUNT(*) FROM t WHERE NOT EXISTS (SELECT id FROM v WHERE FALSE)", "4"},
		{"SELECT COUNT(*) FROM t WHERE EXISTS (SELECT id FROM v WHERE FALSE)", "0"},
		{"SELECT id, (SELECT COUNT(*) FROM v WHERE FALSE) FROM t WHERE id = 1", "1 | 0"},
		{"SELECT id, EXISTS (SELECT * FROM v WHERE FALSE), id IN (SELECT id FROM v WHERE FALSE) FROM t WHERE id = 1", "1 | FALSE | FALSE"},
		{"SELECT COUNT(*) FROM t WHERE FALSE HAVING COUNT(*) > 0", "no rows"},
		{"SELECT COUNT(*) FROM t WHERE FALSE GROUP BY k", "no rows"},
	})
}

func TestEmptyGroupingOfNoRowsInBatchMode(t *testing.T) {
	wantRows(t, []string{batch}, [][2]string{{"SELECT COUNT(*) FROM t WHERE id > 9 GROUP BY ()", "0"}})
}

func TestUnknownFunctionIsNotFound(t *testing.T) {
	var cases [][2]string
	for _, call := range []string{"(id) FILTER (WHERE id > 0)", "(DISTINCT id)", "(*)", "(id ORDER BY n)", "(id) OVER (ORDER BY ts)"} {
		cases = append(cases, [2]string{"SELECT total_of" + call + " FROM t", "error: function TOTAL_OF not found"})
		cases = append(cases, [2]string{"SELECT k FROM t GROUP BY k HAVING total_of" + call + " > 1", "error: function TOTAL_OF not found"})
	}
	wantRows(t, []string{streaming}, cases)
}

// Release 0.4 kept wrong results for these queries. Only its own plan may restore them, with a warning.
func TestStateOfIgnoredOrderKeepsItsPlan(t *testing.T) {
	s := newPlanSession(t)
	submit := func(query string) session.Job {
		if err := s.Run(t.Context(), `CREATE TABLE IF NOT EXISTS t (a INT, b INT) WITH ('connector' = 'datagen');
			CREATE TABLE IF NOT EXISTS o (x STRING) WITH ('connector' = 'blackhole');
			SET 'execution.savepoint.path' = 'savepoint'; INSERT INTO o `+query); err != nil {
			t.Fatal(err)
		}
		return s.engine.job
	}
	uid := func(job *stream.Job) string {
		for _, n := range job.Graph().Nodes {
			if strings.HasPrefix(n.UID, "Rank") || strings.HasPrefix(n.UID, "GroupAggregate") {
				return n.UID
			}
		}
		return ""
	}
	replay := func(script string) *stream.Job {
		job, err := session.Replay("job", script, nil)
		if err != nil {
			t.Fatal(err)
		}
		return job
	}
	warns := func(job *stream.Job) bool {
		return strings.Contains(fmt.Sprint(job.Graph().Warnings), "results stay wrong")
	}
	unordered := uid(submit("SELECT LISTAGG(CAST(b AS STRING)) FROM t GROUP BY a").Graph)
	for _, c := range [][2]string{
		{"SELECT CAST(b AS STRING) FROM (SELECT ARRAY[a, b] v, b FROM t) ORDER BY v LIMIT 2", "Rank-f95b14398f46d8a4"},
		{"SELECT LISTAGG(CAST(b AS STRING) ORDER BY b) FROM t GROUP BY a", unordered},
		{"SELECT 'x' FROM t GROUP BY DISTINCT ROLLUP (a), ROLLUP (a)", uid(submit("SELECT 'x' FROM t GROUP BY ROLLUP (a), ROLLUP (a)").Graph)},
	} {
		job, released := submit(c[0]), c[1]
		stored, ok := session.OlderScript(job.Script)
		if !ok || job.Older == nil {
			t.Fatalf("%s has no older plan", c[0])
		}
		for older, plans := range map[bool][]*stream.Job{false: {job.Graph, replay(job.Script)}, true: {job.Older, replay(stored)}} {
			for _, p := range plans {
				if (uid(p) == released) != older || warns(p) != older {
					t.Errorf("%s, older %v: it has %s and %q, and had %s", c[0], older, uid(p), p.Graph().Warnings, released)
				}
			}
		}
		if !session.NeedsOlder(job.Graph, job.Older, func(saved string) bool { return saved == released }) {
			t.Errorf("%s does not restore %s", c[0], released)
		}
	}
	plain := submit("SELECT CAST(SUM(b) AS STRING) FROM t GROUP BY a")
	ordered := submit("SELECT CAST(SUM(b ORDER BY -b) AS STRING) FROM t GROUP BY a")
	if uid(ordered.Graph) != uid(plain.Graph) || ordered.Older != nil {
		t.Error("ORDER BY changes the plan of SUM")
	}
}
