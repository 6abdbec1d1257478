package plan_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weirstream/weir/sql/plan"
)

// With a cost that is quadratic in the length of a match, each of these queries takes minutes.
func TestLongMatch(t *testing.T) {
	const n = 50_000
	var rows strings.Builder
	for i := range n {
		fmt.Fprintln(&rows, i+1, i+1)
	}
	c := tables{}
	c.add(t, `CREATE TABLE t (v BIGINT, ts TIMESTAMP(3), WATERMARK FOR ts AS ts)`, rows.String())
	for define, want := range map[string]string{
		"B AS B.v < 50000 AND B.v > A.v AND SUM(B.v) > 0, C AS C.v > FIRST(B.v)": "49998",
		"B AS B.v < 50000 AND B.v > PREV(v), C AS C.v < 0":                       "",
	} {
		lines, err := c.run(t, `SELECT * FROM t MATCH_RECOGNIZE (ORDER BY ts MEASURES COUNT(B.v) AS n AFTER MATCH SKIP PAST LAST ROW
			PATTERN (A B* C) DEFINE `+define+")", plan.Settings{}, 1)
		if err != nil || strings.Join(folded(t, lines), "; ") != want {
			t.Errorf("%s: %q, %v, want %q", define, lines, err, want)
		}
	}
}
