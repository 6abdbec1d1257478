package plan_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/sql/plan"
)

// A Top-N of groups forgets the rows below its last place only where none of them can return without an update of its own.
func TestTopOfGroups(t *testing.T) {
	c, random := tables{}, rand.New(rand.NewPCG(1, 2))
	var rows strings.Builder
	for i := range 3000 {
		x := fmt.Sprint(random.IntN(2000) - 1000)
		if i < 400 {
			x = "-"
		}
		fmt.Fprintf(&rows, "%d %d %s\n", random.IntN(3), random.IntN(200), x)
	}
	c.add(t, "CREATE TABLE t (p INT, k INT, x INT)", rows.String())
	const query = `SELECT * FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY %s, p, k) AS place FROM (
		SELECT p, k, COUNT(*) AS n, MIN(x) AS low, MAX(x) AS high, SUM(x) AS total, -COUNT(*) AS neg FROM t GROUP BY p, k)
		%s) WHERE place <= 4`
	for _, over := range []string{
		"p ORDER BY n DESC", "p ORDER BY high DESC, n DESC", "p ORDER BY low NULLS LAST", "p ORDER BY low", "p ORDER BY n",
		"p ORDER BY high DESC NULLS FIRST", "p ORDER BY total DESC", "p ORDER BY neg DESC", "n ORDER BY high DESC",
	} {
		for _, where := range []string{"", "WHERE n < 5"} {
			text := fmt.Sprintf(query, over, where)
			want := c.rows(t, text, true)
			for _, parallelism := range []int{1, 3} {
				lines, err := c.run(t, text, plan.Settings{MiniBatch: parallelism > 1}, parallelism)
				if got := folded(t, lines); err != nil || len(got) == 0 || !slices.Equal(got, want) {
					t.Errorf("%s %s, parallelism %d: got %v (%v), want %v", over, where, parallelism, got, err, want)
				}
			}
		}
		all, _ := c.run(t, fmt.Sprintf(query, over, "WHERE n > 0"), plan.Settings{}, 1)
		if top, _ := c.run(t, fmt.Sprintf(query, over, ""), plan.Settings{}, 1); !slices.Equal(top, all) {
			t.Errorf("%s: the changelog differs from that of a Top-N that keeps all rows", over)
		}
	}
}
