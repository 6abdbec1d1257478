package sqlengine

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weirstream/weir/sql/catalog"
	sql "github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/web"
)

// An upgrade takes the plan that keeps the windows, however many of their aggregates go.
func TestUpgradeKeepsTheWindows(t *testing.T) {
	submission := func(version, aggregates string) (s web.Submission) {
		engine := &Cluster{plan: func(planned web.Submission) error { s = planned; return nil }}
		cfg := sql.Config{Store: catalog.NewMemory(), Engine: engine, Settings: sql.Settings{}}
		if version != "" {
			cfg.Settings["table.optimizer.streaming-plan-version"] = version
		}
		err := sql.New(cfg).Run(t.Context(), fmt.Sprintf(`
			CREATE TABLE t (u INT, a INT, b INT, ts TIMESTAMP(3), WATERMARK FOR ts AS ts) WITH ('connector' = 'datagen');
			CREATE TABLE o (n BIGINT) WITH ('connector' = 'blackhole');
			INSERT INTO o SELECT %s FROM TABLE(HOP(TABLE t, DESCRIPTOR(ts), INTERVAL '1' HOUR, INTERVAL '2' HOUR))
			GROUP BY window_start, window_end;`, aggregates))
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	for _, c := range []struct{ version, was, next string }{
		{"", "COUNT(DISTINCT u) + SUM(a) + SUM(b)", "COUNT(DISTINCT u)"},
		{"", "SUM(a) + LAST_VALUE(u)", "CAST(LAST_VALUE(u ORDER BY a) AS BIGINT)"},
		{"1", "COUNT(*) + SUM(a) + SUM(b)", "COUNT(*) + COUNT(DISTINCT u)"},
		{"1", "COUNT(DISTINCT u) + SUM(a)", "COUNT(DISTINCT u) + SUM(a * 100)"},
	} {
		before, err := graphOfSubmission(submission(c.version, c.was))
		if err != nil {
			t.Fatal(err)
		}
		changes, err := CompareWith(before.Description, new(submission("", c.next)), graphOfSubmission)
		if err != nil || lostOperators(changes) > 0 || len(changes.Lost()) == 0 {
			t.Errorf("%s to %s: %v\n%s", c.was, c.next, err, changes)
		} else if strings.Contains(changes.String(), "results stay wrong") != strings.Contains(c.next, "ORDER BY") {
			t.Errorf("%s to %s has the warning %q", c.was, c.next, changes.Warning)
		}
	}
}
