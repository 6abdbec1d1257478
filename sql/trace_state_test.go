package sql_test

import (
	"regexp"
	"testing"

	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/sql"
	"github.com/weirstream/weir/stream"
)

// Patterns, sorts and set operations show what they keep of row 7.
func TestTraceShowsKeptRows(t *testing.T) {
	for _, c := range []struct{ query, state string }{
		{`SELECT n FROM numbers MATCH_RECOGNIZE (ORDER BY ts MEASURES B.n AS n PATTERN (A B) DEFINE B AS B.n > A.n)`, `waiting: .* → .*\[7,.*\nmatching: `},
		{`SELECT n FROM numbers ORDER BY ts`, `waiting: .* → .*\[7,`},
		{`SELECT n FROM numbers INTERSECT SELECT CAST(7 AS BIGINT)`, `left: 0 → 1\nright: `},
		{`SELECT CAST(7 AS BIGINT) AS n EXCEPT ALL SELECT n FROM numbers`, `right: 0 → 1`},
		{`SELECT DISTINCT MOD(n, 2) AS n FROM numbers`, `rows: 3 → 4`},
	} {
		job := stream.NewJob("traced")
		env := sql.NewEnvironment(job)
		env.Run(twelveNumbers)
		sql.QueryChanges[oneNumber](env, c.query).To(memory.Collect[stream.Change[oneNumber]]())
		if log := runTraced(t, job); !regexp.MustCompile(c.state).MatchString(log.lines) {
			t.Errorf("%s: want %s in\n%s", c.query, c.state, log.lines)
		}
	}
}
