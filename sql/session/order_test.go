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
	streaming = "SET 'execution.runtime-mode' = 'streaming';"
	batch     = "SET 'execution.runtime-mode' = 'batch';"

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
