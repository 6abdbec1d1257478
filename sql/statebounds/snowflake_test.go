package statebounds

import (
	"fmt"
	"math/rand/v2"
	"testing"
)

// An aggregation that is split at several joins has the results of batch mode, under changes and across restores.
func TestSumsOverChainsOfJoins(t *testing.T) {
	random, queries := rand.New(rand.NewPCG(1, 2)), 400
	if testing.Short() {
		queries = 10
	}
	pick := func(all ...string) string { return all[random.IntN(len(all))] }
	join := func() string { return pick("JOIN", "JOIN", "LEFT JOIN", "RIGHT JOIN", "FULL JOIN") }
	call := func() string {
		return pick("COUNT(*)", "COUNT(o.cents)", "SUM(o.cents)", "MIN(o.cents)", "MAX(o.id)", "SUM(o.cents * s.sold)", "AVG(o.cents)",
			"COUNT(*) FILTER (WHERE o.cents > 500000000)", "SUM(CAST(o.cents AS DECIMAL(12, 2)))", "COUNT(DISTINCT o.cents)")
	}
	for range queries {
		keys := pick("b.low", "b.low, s.sold", "b.id, b.high", "b.low, s.id", "b.low, c.id", "MOD(b.low, 2), s.region")
		text := fmt.Sprintf("SELECT %s, %s, %s FROM orders o %s customers c ON o.customer = c.id %s shops s ON c.shop = s.id "+
			"%s bands b ON s.region = b.id %s %s GROUP BY %[1]s", keys, call(), call(), join(), join(), join(),
			pick("", "", "AND b.low > s.sold"), pick("", "", "WHERE s.sold < 310"))
		t.Run("", func(t *testing.T) {
			t.Log(text)
			costOf(t, text, heap, "even", 300)
		})
	}
}
