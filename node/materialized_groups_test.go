package node

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// Rows that are stored with their groups equal a batch query of the live input, through retractions and restores.
func TestMaterializedGroupsOfAChangelog(t *testing.T) {
	queries := map[string]string{
		"heap":   "SELECT k, COUNT(*) AS c, SUM(CAST(n AS DECIMAL(30, 2))) AS total, AVG(n) FILTER (WHERE n > 5) AS mean FROM @ GROUP BY k",
		"runs":   "SELECT REPEAT('x', SUM(n)) AS bar, k FROM @ GROUP BY k HAVING SUM(n) % 3 <> 0",
		"pebble": "SELECT k, SUM(n * 0.5e0) AS half FROM @ GROUP BY k",
	}
	s, changes, current := pgConnect(t, startPostgresNode(t, 8), ""), t.TempDir(), t.TempDir()
	s.expect(fmt.Sprintf(`CREATE TABLE changes (k STRING, n INT) WITH ('connector' = 'filesystem', 'path' = '%s',
		'format' = 'debezium-json', 'source.monitor-interval' = '50 ms'); SET 'parallelism.default' = '2';
		CREATE TABLE live (k STRING, n INT) WITH ('connector' = 'filesystem', 'path' = '%s', 'format' = 'json')`, changes, current), "")
	for name, query := range queries {
		s.expect(fmt.Sprintf("SET 'state.backend.type' = '%s'; CREATE MATERIALIZED TABLE %[1]s FRESHNESS = INTERVAL '1' SECOND AS %s",
			name, strings.Replace(query, "@", "changes", 1)), "")
	}
	random := rand.New(rand.NewPCG(1, 2))
	var live []string
	for round := range 3 {
		var log strings.Builder
		for range 3000 {
			if i := random.IntN(100); i < len(live) {
				fmt.Fprintf(&log, `{"op":"d","before":%s}`+"\n", live[i])
				live = slices.Delete(live, i, i+1)
				continue
			}
			row := fmt.Sprintf(`{"k":"%d","n":%d}`, random.IntN(30), random.IntN(10))
			live = append(live, strings.NewReplacer(`"0"`, "null", ":0", ":null").Replace(row))
			fmt.Fprintf(&log, `{"op":"c","after":%s}`+"\n", live[len(live)-1])
		}
		addInput(t, changes, fmt.Sprint(round), log.String())
		addInput(t, current, "rows", strings.Join(live, "\n"))
		for name, query := range queries {
			for _, clause := range []string{" ORDER BY k", " WHERE k = '1'", " WHERE k = '2'", " WHERE k > '2' ORDER BY k"} {
				s.await("SELECT * FROM "+name+clause, s.run("SELECT * FROM ("+strings.Replace(query, "@", "live", 1)+")"+clause))
			}
			s.expect(fmt.Sprintf("ALTER MATERIALIZED TABLE %s SUSPEND; ALTER MATERIALIZED TABLE %[1]s RESUME", name), "")
		}
	}
}
