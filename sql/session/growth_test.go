package session_test

import (
	"strings"
	"testing"

	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/results"
	"github.com/weirstream/weir/sql/session"
)

// A job gets one note about its unbounded state, and one for each time to live that has no effect.
func TestNotesOnStateGrowth(t *testing.T) {
	const (
		tables = `CREATE TABLE g (k INT, v INT, pt AS PROCTIME()) WITH ('connector' = 'datagen');
CREATE TABLE few (k INT, v INT) WITH ('connector' = 'datagen', 'number-of-rows' = '5');
CREATE TABLE o (k INT, v INT) WITH ('connector' = 'blackhole');`
		ttl     = "SET 'table.exec.state.ttl' = '1 h';"
		sums    = "SELECT k, SUM(v) FROM g GROUP BY k"
		pattern = "INSERT INTO o SELECT * FROM g MATCH_RECOGNIZE (PARTITION BY k ORDER BY pt MEASURES A.v AS v PATTERN (A B) DEFINE B AS B.v > 0)"
	)
	for script, want := range map[string][]string{
		"INSERT INTO o " + sums: {"unbounded state: aggregate by k keeps every group: SET 'table.exec.state.ttl'"},
		"INSERT INTO o SELECT DISTINCT a.k, b.v FROM g a JOIN g b ON a.k = b.v":                     {"both inputs", "; distinct k, v keeps"},
		"INSERT INTO o SELECT /*+ STATE_TTL('a' = '1h') */ a.k, b.v FROM g a JOIN g b ON a.k = b.v": {"every row of its right input"},
		pattern:       {"unbounded state: match pattern in g", "add WITHIN"},
		ttl + pattern: {"ignored time to live (the operator keeps every partial match: add WITHIN to the pattern): match pattern in g"},
		ttl + "INSERT INTO o SELECT k, CARDINALITY(ARRAY_AGG(v)) FROM g GROUP BY k": {"ignored time to live", "every value of ARRAY_AGG"},
		"INSERT INTO o SELECT /*+ STATE_TTL('g' = '1h') */ k, v FROM g":             {"ignored hint", "STATE_TTL(g)"},
		"INSERT INTO o SELECT /*+ STATE_TTL('a' = '1h') */ a.k, b.v FROM g a JOIN g b ON a.k = b.v AND " +
			"a.pt BETWEEN b.pt AND b.pt + INTERVAL '1' HOUR": {"ignored hint (a window or an interval bounds that state)"},
		"SET 'execution.runtime-mode' = 'batch'; INSERT INTO o " + sums: {"the job will never write a row", "g is unbounded"},

		ttl + "INSERT INTO o " + sums:                        nil,
		"INSERT INTO o SELECT k, SUM(v) FROM few GROUP BY k": nil,
		"INSERT INTO o SELECT MIN(k), SUM(v) FROM g":         nil,
		sums: nil,
	} {
		var notes []string
		s := session.New(session.Config{
			Store: catalog.NewMemory(), Engine: &planOnly{}, Unused: func(text string) { notes = append(notes, text) },
			Output: func(session.Settings, bool) (results.Output, error) { return &textRows{}, nil },
		})
		if err := s.Run(t.Context(), tables+script); err != nil {
			t.Fatalf("%s: %v", script, err)
		}
		if len(notes) != min(len(want), 1) {
			t.Errorf("%s: the notes are %q", script, notes)
			continue
		}
		for _, part := range want {
			if !strings.Contains(notes[0], part) {
				t.Errorf("%s: %q lacks %q", script, notes[0], part)
			}
		}
	}
}
