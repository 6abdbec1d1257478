package session_test

import (
	"strings"
	"testing"

	"github.com/weirstream/weir/sql/session"
)

// The state of release 0.5 needs Flink's plan of these queries, so a new job must name its version, and an old one must be told.
func TestStandardResultsNeedPlanVersion4(t *testing.T) {
	for query, differs := range map[string]bool{
		"SELECT n FROM fact f, LATERAL (SELECT count(*) AS n FROM dim WHERE dim.up = f.a) z":                                    true,
		"SELECT n FROM fact f, LATERAL (SELECT row_number() OVER (ORDER BY id) AS n FROM dim WHERE dim.up = f.a) z WHERE n = 1": true,
		"SELECT count(*) FROM fact GROUP BY ROLLUP (a)":                                                                         true,
		"SELECT a FROM (SELECT a FROM fact ORDER BY b) z LIMIT 3":                                                               true,
		"SELECT a FROM fact WHERE a IN ((SELECT id FROM dim))":                                                                  true,
		"SELECT count(*) FROM fact, unnest(ARRAY[a::real]) x GROUP BY x":                                                        true,
		"SELECT a FROM fact WHERE s::varchar = s::char(2)":                                                                      true,
		"SELECT b FROM fact JOIN (SELECT id::numeric(12, 2) AS a FROM dim) z USING (a)":                                         true,
		"SELECT count(*) FROM (SELECT a::real AS x FROM fact) z GROUP BY x":                                                     false,
		"SELECT a FROM fact WHERE s::varchar = s":                                                                               false,
		"SELECT a FROM (SELECT a FROM fact ORDER BY b) z":                                                                       false,
		"SELECT a FROM (SELECT a FROM fact) z LIMIT 3":                                                                          false,
		"SELECT (SELECT count(*) FROM dim WHERE dim.up = f.a) FROM fact f":                                                      false,
		"SELECT n FROM fact f LEFT JOIN LATERAL (SELECT max(id) AS n, min(id) + 1 AS m FROM dim WHERE dim.up = f.a) z ON true":  false,
		"SELECT a FROM fact WHERE a IN (SELECT max(id) FROM dim)":                                                               false,
		"SELECT count(*) FROM fact GROUP BY a, ROLLUP (b)":                                                                      false,
	} {
		job := submitJoin(t, "INSERT INTO o POSTGRES ("+query+")")
		if names := strings.Contains(job.Script, "streaming-plan-version' = '4'"); names != differs {
			t.Errorf("the script of %s is:\n%s", query, job.Script)
		}
		older, _ := session.OlderScript(job.Script)
		if !differs {
			continue
		}
		restored, err := session.Replay("job", older, nil)
		if err != nil {
			t.Fatal(err)
		}
		if warnings := strings.Join(restored.Graph().Warnings, "\n"); !strings.Contains(warnings, "keeps the plan of release 0.5") {
			t.Errorf("the older plan of %s has the warnings %q", query, warnings)
		}
	}
}

// Both tables have the column s. Grouping by the outer one too would join each of its values with all rows of the inner table.
func TestACorrelatedAggregateIsComputedOnlyForTheOuterColumnsThatItUses(t *testing.T) {
	job := submitJoin(t, `INSERT INTO o POSTGRES (SELECT n FROM fact f, LATERAL (SELECT count(s) AS n FROM dim WHERE up = f.a) z)`)
	var states []string
	for _, n := range job.Graph.Graph().Nodes {
		states = append(states, n.Format)
	}
	if all := strings.Join(states, "\n"); !strings.Contains(all, "rows of a in ") {
		t.Errorf("the domain is not that of a alone:\n%s", all)
	}
}
