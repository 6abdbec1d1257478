package plan_test

import (
	"slices"
	"testing"

	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/sql/plan"
)

// A subquery keeps the state of release 517bf7b if its result was right there. Otherwise a step of that release is gone, so a restore is refused.
func TestReleasedSubqueries(t *testing.T) {
	c := tables{}
	c.add(t, `CREATE TABLE a (id INT, k INT, z INT)`, "1 1 1")
	c.add(t, `CREATE TABLE b (k INT, v INT)`, "1 1")
	lateral := func(item string) string {
		return " FROM a LEFT JOIN LATERAL (SELECT " + item + " AS n FROM b WHERE b.k = a.k) ON TRUE"
	}
	for _, x := range []struct {
		query    string
		kept     bool
		released string // the only join
	}{
		{"SELECT n" + lateral("COUNT(*)"), false, "Join-d1e45bde156b79d0"},
		{"SELECT *" + lateral("COUNT(*)"), false, "Join-e9b2204c142c81eb"},
		{"SELECT COALESCE(n, 1)" + lateral("COUNT(*)"), false, "Join-d1e45bde156b79d0"},
		{"SELECT id" + lateral("COUNT(*)") + " WHERE n < 1", false, "Join-52dc180fd378da1e"},
		{"SELECT COALESCE(n, 0)" + lateral("COUNT(*)"), true, "Join-d1e45bde156b79d0"},
		{"SELECT n" + lateral("COUNT(*)") + " WHERE n > 0", true, "Join-d1e45bde156b79d0"},
		{"SELECT n" + lateral("SUM(v) * 2"), true, "Join-ea85fb150d269248"},
		{"SELECT (SELECT SUM(v) + 1 FROM b WHERE b.k = a.k GROUP BY ()) FROM a", true, "Join-13b0c6569e794969"},
		{"SELECT (SELECT MAX(v) FROM b WHERE b.k = a.k), (SELECT MAX(v) FROM b WHERE b.k = k) FROM a", false, "Join-13b0c6569e794969"},
		{"SELECT (SELECT MAX(v) FROM b WHERE b.k = a.id), (SELECT MAX(v) FROM b WHERE b.k = id) FROM a", true, "Join-34b9fc0b7e6ac279"},
		{"SELECT (SELECT MAX(v) FROM b WHERE b.k = a.id) FROM a GROUP BY (SELECT MAX(v) FROM b WHERE b.k = id)", true, "Join-34b9fc0b7e6ac279"},
		{"SELECT (SELECT APPROX_COUNT_DISTINCT(v) + 1 FROM b WHERE b.k = a.k) FROM a", false, "Join-70666ea42e0a6cb5"},
		{"SELECT id FROM a WHERE id > ANY (SELECT * FROM (SELECT v FROM b))", true, "Join-bf950e4e8eb174e5"},
	} {
		joins := c.joinUIDs(t, x.query)
		if slices.Contains(joins, x.released) != x.kept || x.kept && len(joins) != 1 {
			t.Errorf("%s: has %v; the release had %s, to be kept: %v", x.query, joins, x.released, x.kept)
		}
	}
}

func (c tables) joinUIDs(t *testing.T, text string) (uids []string) {
	t.Helper()
	check := func(err error) {
		if err != nil {
			t.Fatalf("%s: %v", text, err)
		}
	}
	q, err := parser.Query(text)
	check(err)
	job := plan.NewJob(c, plan.Settings{})
	query, err := job.Query(q)
	check(err)
	job.To(query, "out", lines{memory.Collect[string](), query.Columns})
	built, err := job.Build("test")
	check(err)
	g, err := built.BuildFor(jobgraph.Options{})
	check(err)
	d, err := g.Describe()
	check(err)
	for _, n := range d.Nodes {
		if n.Kind == "Join" {
			uids = append(uids, n.UID)
		}
	}
	return uids
}
