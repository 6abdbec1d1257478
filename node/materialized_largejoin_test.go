package node

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/portblock"
	"github.com/weirstream/weir/internal/testing/bubble"
)

// Joins whose keys are paged have the results and the errors of their queries, while scalars change and the job is rescaled.
func TestTablesOverLargeJoinKeys(t *testing.T) {
	if testing.Short() {
		t.Skip("it runs 300 queries")
	}
	bubble.Alone(t, testTablesOverLargeJoinKeys)
}

func testTablesOverLargeJoinKeys(t *testing.T) {
	const bound, bounds = "(SELECT MAX(n) FROM cur WHERE id = 0)", "(SELECT k, n FROM cur WHERE id < 2) b"
	queries := []string{
		"SELECT id, n AS v FROM cur WHERE n > 1.5 * " + bound,
		"SELECT id, n AS v FROM cur WHERE 10000 / n > " + bound,
		"SELECT id, n AS v FROM cur WHERE n <= 10000 / " + bound,
		"SELECT id, 10000 / n AS v FROM cur WHERE n < " + bound,
		"SELECT id, n AS v FROM cur WHERE CAST(n AS DOUBLE) / n * n >= " + bound,
		"SELECT id, v FROM (SELECT id, n, " + bound + " AS v FROM cur) WHERE n BETWEEN v - 2 AND v + 2",
		"SELECT id, n AS v FROM cur a WHERE n < (SELECT AVG(n) FROM cur b WHERE a.k = b.k AND b.id < 4)",
		"WITH t AS (SELECT id, n, " + bound + " AS m FROM cur) SELECT id, n AS v FROM t WHERE n > m UNION ALL SELECT id, m FROM t WHERE n < 9",
		"SELECT id, a.n AS v FROM cur a JOIN " + bounds + " ON a.k = b.k AND a.n < b.n AND b.n / a.n > 0",
		"SELECT id, b.k AS v FROM cur a LEFT JOIN " + bounds + " ON a.k = b.k AND 10000 / a.n < b.n",
		"SELECT id, n AS v FROM cur a WHERE NOT EXISTS (SELECT 1 FROM " + bounds + " WHERE a.n < b.n)",
	}
	port := portblock.For(t)
	n := startNode(t, nil, "taskmanager.numberOfTaskSlots=3", fmt.Sprint("weir.postgres.port=", port)).leads(3)
	c, random, rows := newChangingRows(pgConnect(t, port, "")), rand.New(rand.NewPCG(1, 2)), map[int]int{}
	for id := range 2400 {
		rows[id] = 1 + random.IntN(300)
	}
	c.set(rows)
	for i, query := range queries {
		c.expect(fmt.Sprintf("CREATE MATERIALIZED TABLE t%d%s%s", i, eachSecond, query), "")
	}
	for round, scalar := range []int{100, 103, 101, 99, 104, 0, 102, 100, absent, 98, 99, 250, 248} {
		c.set(map[int]int{0: scalar, 1: 100 + random.IntN(5), 7: round / 2 % 2, 8 + random.IntN(2000): 95 + random.IntN(10)})
		for i, query := range queries {
			const sums = "SELECT COUNT(*), SUM(id), SUM(v) FROM "
			got, want := c.run(fmt.Sprint(sums, "t", i)), c.run(sums+"("+query+")")
			if fails := strings.HasPrefix(want, "!"); fails && !strings.Contains(got, "its query fails for") || !fails && got != want {
				t.Errorf("round %d: %s\n got %s\nwant %s", round, query, got, want)
			}
		}
		if round%5 == 3 {
			n.command(0, "", "rescale", jobOfTable(c.pgSession, "cur"), "--parallelism", fmt.Sprint(3-round/5*2))
		}
	}
}
