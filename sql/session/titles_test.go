package session_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/sql/session"
)

func TestOperatorsHaveTheUsersNames(t *testing.T) {
	for query, want := range map[string]string{
		"SELECT a FROM fact JOIN dim ON a = id":                                   "join of fact and dim",
		"SELECT f.a FROM fact f JOIN fact g ON f.a = g.b":                         "join of fact with itself",
		"SELECT a FROM fact JOIN dim d ON a = d.id JOIN big g ON b = g.id":        "join of fact, dim and big",
		"SELECT a FROM fact WHERE b > 1 AND b < 5":                                "filter on b",
		"SELECT COUNT(*) FROM fact GROUP BY s, a + 1":                             "aggregate by s, …",
		"SELECT a FROM fact WHERE b > 1 UNION ALL SELECT a FROM fact WHERE b < 0": "filter on b #2",
		"SELECT COUNT(*) FROM (SELECT a + 1 AS `x\ty` FROM fact) GROUP BY `x\ty`": "aggregate by x y",
		"SELECT COUNT(*) OVER (PARTITION BY s ORDER BY ts) FROM fact":             "OVER window by s",
		"SELECT COUNT(*) FROM TUMBLE(TABLE fact, DESCRIPTOR(ts), INTERVAL '1' HOUR) " +
			"GROUP BY window_start, window_end, s": "aggregate windows by s",
	} {
		job, err := session.ReplayParts(nil, nil, "j", joinTables+"INSERT INTO o "+query, "", nil)
		if err != nil {
			t.Fatal(query, err)
		}
		g, err := job.Graph().Job(jobgraph.Options{})
		if err != nil {
			t.Fatal(query, err)
		}
		var names []string
		for _, v := range g.Vertices {
			for _, s := range v.Steps {
				names = append(names, s.Name)
				for _, name := range []string{s.Name, s.PlanName} {
					if uids, err := g.Select(name); err != nil || uids[0] != s.UID {
						t.Errorf("%q selects %v, %v", name, uids, err)
					}
				}
			}
		}
		if all := strings.Join(names, "|"); !slices.Contains(names, want) || strings.Contains(all, "$") || strings.Contains(all, "default_") {
			t.Errorf("%s: want %q among %q", query, want, names)
		}
		if got := g.Vertices[0].Steps[0].PlanName; got != "TableSourceScan(default_catalog.default_database.fact)" {
			t.Errorf("%s: the released name has become %q", query, got)
		}
	}
}
