package session_test

import (
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/testing/fixture"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/session"
)

func describeScript(script string, names map[string]string) (*jobgraph.Description, error) {
	job, err := session.Replay("job", script, names)
	if err != nil {
		return nil, err
	}
	g, err := job.BuildFor(jobgraph.Options{})
	if err != nil {
		return nil, err
	}
	return g.Describe()
}

func TestChangesOfAnEditedJoin(t *testing.T) {
	const (
		three  = " FROM fact f JOIN dim x ON f.a = x.id JOIN dim y ON x.up = y.id"
		four   = three + " LEFT JOIN big z ON f.b = z.id"
		lags   = " JOIN (SELECT a, LAG(a) OVER w AS p, LAG(b) OVER w AS q FROM fact WINDOW w AS (ORDER BY ts)) l ON l.a = f.a"
		groups = " FROM (SELECT up, MAX(s) AS s FROM dim GROUP BY up) x JOIN fact f ON f.a = x.up GROUP BY x.s"
		insert = "SET 'table.exec.mini-batch.enabled' = 'true'; INSERT INTO o SELECT "
	)
	for _, c := range []struct{ old, now, says, lost string }{
		{"f.b" + three, "f.b" + four, "starts empty: rows of big", ""},
		{"f.b" + three, "f.b" + four, "earlier rows for o are stale or duplicates", ""},
		{"f.b" + three, "f.a" + three, "earlier rows for o are not written again", ""},
		{"f.b" + three, "f.b" + three + " JOIN dim z ON f.b = z.id", "emits its whole result again", ""},
		{"f.b" + four, "f.b" + three, "kept     join of", "rows of big"},
		{"f.b" + strings.Replace(four, "LEFT", "", 1), "f.b" + three, "kept     join of", "rows of fact with NULL in fact.b"},
		{"f.b" + four, "CHAR_LENGTH(z.s)" + four, "reset    join of", "join of"},
		{"f.a" + three, "f.a" + four, "has not stored fact.b", "earlier rows of fact"},
		{"f.b" + three + " WHERE f.a > 0", "f.b" + four, "same filters", "earlier rows of fact"},
		{"SUM(f.b)" + three, "SUM(f.b)" + four, "emits its whole result again", "groups of"},
		{"SUM(f.b)" + three, "SUM(f.b)" + three + " JOIN dim z ON f.b = z.id", "new      join of", "join of"},
		{"COUNT(*)" + three + " AND f.b > y.up", "COUNT(*)" + three, "reset    join of", "join of"},
		{"/*+ MULTI_JOIN */ p + q" + three + lags, "/*+ MULTI_JOIN */ q" + three + lags, "lacks the rows of fact", "rows of fact"},
		{"SUM(f.b)" + groups, "SUM(f.b) + COUNT(*)" + groups, "reset    groups of dim, fact", "groups of dim, fact"},
	} {
		old, err := describeScript(submitJoin(t, insert+c.old).Script, nil)
		if err != nil {
			t.Fatal(err)
		}
		script := submitJoin(t, insert+c.now).Script
		now, err := describeScript(script, nil)
		if err != nil {
			t.Fatal(err)
		}
		changes := plan.Compare(old, now)
		lost := strings.Join(changes.Lost(), "; ")
		if !strings.Contains(changes.String(), c.says) || !strings.Contains(lost, c.lost) || c.lost == "" && lost != "" {
			t.Errorf("from %s to %s loses %q:\n%s", c.old, c.now, lost, changes)
		}
		if _, err := describeScript(script, changes.Names); err != nil {
			t.Error(err)
		}
		for name, edit := range changes.Names {
			damaged := strings.Replace(edit, `"parent":-1`, `"parent":1`, 1)
			if _, err := describeScript(script, map[string]string{name: damaged}); err == nil && damaged != edit {
				t.Errorf("the job accepts %s", damaged)
			}
		}
	}
}

// The fixture has the stored script of a job, and all that its fingerprint is made of.
func TestFixtureOfPlanVersion4(t *testing.T) {
	script := fixture.Read(t, "../suite/version4/script.gz", func() ([]byte, error) {
		return []byte(submitJoin(t, `SET 'table.exec.mini-batch.enabled' = 'true'; EXECUTE STATEMENT SET BEGIN
			INSERT INTO o SELECT COUNT(*) + SUM(f.b) + MIN(f.b)
			FROM (SELECT up, MAX(s) AS s FROM dim GROUP BY up) x LEFT JOIN fact f ON f.a = x.up GROUP BY x.s;
			INSERT INTO o SELECT /*+ MULTI_JOIN, STATE_TTL('f' = '1d') */ f.a FROM fact f JOIN dim x ON f.a = x.id JOIN dim y ON f.b = y.id;
			END`).Script), nil
	})
	d, err := describeScript(string(script), nil)
	if err != nil {
		t.Fatal(err)
	}
	want := fixture.Read(t, "../suite/version4/graph.gz", func() ([]byte, error) { return []byte(d.String()), nil })
	if d.String() != string(want) {
		t.Errorf("the job is\n%s\nand was\n%s", d, want)
	}
}
