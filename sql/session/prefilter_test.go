package session_test

import (
	"strings"
	"testing"
)

// Sources skip columns of the rows that a filter drops. Whatever sees such a row before the filter must get its values.
func TestSkippedColumnsDoNotChangeResults(t *testing.T) {
	const columns = "kind STRING, name STRING, stamp STRING, n INT, ts AS TO_TIMESTAMP(stamp), WATERMARK FOR ts AS ts"
	const rows = "buy,a,2026-01-01 00:00:01,1\nview,b,2026-01-01 00:05:00,2\nbuy,late,2026-01-01 00:00:02,3\ncart,c,2026-01-01 00:06:00,4\n"
	dir, names := t.TempDir(), strings.NewReplacer(`{"name":"`, "", `"}`, "")
	s, got := collecting(t, engine{t}, "SET 'execution.runtime-mode' = 'streaming'; SET 'parallelism.default' = '1';"+
		csvTable(t, dir, "t", columns, rows)+csvTable(t, dir, "bad", "kind STRING, name STRING, n INT", "view,a,x\n"))
	for query, want := range map[string]string{
		"SELECT name FROM t WHERE kind IN ('view', 'cart', 'none')":                              "b c",
		"SELECT name FROM t WHERE kind <> 'buy' AND n <= 2 OR 3 = n":                             "b late",
		"SELECT name FROM t WHERE kind = 'cart' OR stamp LIKE '%01'":                             "a c",
		"SELECT name FROM t WHERE n = 1 UNION ALL SELECT name FROM t WHERE n > 3":                "a c",
		"SELECT name FROM t WHERE n = 1 UNION ALL SELECT name FROM t WHERE n * n > 9":            "a c",
		"SELECT p AS name FROM (SELECT n, LAG(name) OVER (ORDER BY ts) AS p FROM t) WHERE n = 4": "b",
		// A dropped row closes the window.
		"SELECT MAX(name) AS name FROM t WHERE kind = 'buy' GROUP BY TUMBLE(ts, INTERVAL '1' MINUTE)": "a",
	} {
		if err := s.Run(t.Context(), query); err != nil || names.Replace(strings.Join(got.Lines(false), " ")) != want {
			t.Errorf("%s: got %v, %v; want %s", query, got.Lines(false), err, want)
		}
	}
	if err := s.Run(t.Context(), "SELECT * FROM bad WHERE kind = 'buy'"); err == nil || !strings.Contains(err.Error(), `cannot parse "x"`) {
		t.Errorf("an invalid value in a dropped row: %v", err)
	}
}
