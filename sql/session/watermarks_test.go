package session_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/results"
	"github.com/weirstream/weir/sql/session"
)

// orderedRows also measures how far the first column falls behind its maximum.
type orderedRows struct {
	textRows
	newest, disorder int64
}

func (r *orderedRows) Rows(b *column.Batch) error {
	for _, i := range b.Selected() {
		v := b.Columns[0].Ints[i]
		r.newest, r.disorder = max(r.newest, v), max(r.disorder, r.newest-v)
	}
	return r.textRows.Rows(b)
}

// The view "exact" reads the watermark, so its source does not coalesce watermarks.
func TestCoalescedWatermarksKeepResults(t *testing.T) {
	var lines []byte
	random, path := rand.New(rand.NewPCG(1, 2)), filepath.Join(t.TempDir(), "events.csv")
	for id := range 5000 {
		lines = fmt.Appendf(lines, "%d,%d,%d\n", id, random.IntN(200), 10_000+id*100-random.IntN(500)/499*3000)
	}
	if err := os.WriteFile(path, lines, 0o600); err != nil {
		t.Fatal(err)
	}
	var got orderedRows
	s := session.New(session.Config{
		Store: catalog.NewMemory(), Engine: engine{t}, Output: func(session.Settings, bool) (results.Output, error) { return &got, nil },
	})
	run := func(script string) string {
		got = orderedRows{}
		if err := s.Run(t.Context(), script); err != nil {
			t.Fatal(err)
		}
		return got.String()
	}
	run(`SET 'parallelism.default' = '1';
		CREATE TABLE events (id INT, k INT, ms BIGINT, ts AS TO_TIMESTAMP_LTZ(ms, 3), WATERMARK FOR ts AS ts - INTERVAL '1' SECOND)
		WITH ('connector' = 'filesystem', 'format' = 'csv', 'path' = '` + path + `');
		CREATE VIEW exact AS SELECT * FROM events WHERE CURRENT_WATERMARK(ts) IS NULL OR id >= 0`)
	const windows = "SELECT MAX(id), COUNT(*), FIRST_VALUE(id), SUM(n) FROM (%s) GROUP BY TUMBLE(ts, INTERVAL '10' SECOND)"
	over := "SELECT id, ts, COUNT(*) OVER (PARTITION BY k ORDER BY ts RANGE INTERVAL '30' SECOND PRECEDING) AS n FROM events"
	match := `SELECT id, ts, n FROM events MATCH_RECOGNIZE (PARTITION BY k ORDER BY ts MEASURES B.id AS id, MATCH_ROWTIME() AS ts, A.id AS n
		PATTERN (A B) WITHIN INTERVAL '20' SECOND DEFINE A AS A.id % 3 > 0)`
	latest := "SELECT * FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY k ORDER BY ts DESC) AS n FROM events) WHERE n = 1"
	for _, query := range []string{
		over, match, fmt.Sprintf(windows, over), fmt.Sprintf(windows, match), fmt.Sprintf(windows, latest),
		fmt.Sprintf(windows, "SELECT *, 1 AS n FROM events"),
	} {
		want := run(strings.ReplaceAll(query, "events", "exact"))
		if rows := run(query); rows != want || len(got.counts) < 40 || got.disorder > 50 {
			t.Errorf("%s: %d rows, equal: %v, up to %d events out of order", query, len(got.counts), rows == want, got.disorder)
		}
	}
}
