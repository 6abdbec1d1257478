package session_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weirstream/weir/sql/plan"
)

// editedTables has the append-only table e, and the changing tables a and b. The arguments are the type of e.d, and the expression of e.c.
func editedTables(decimal, computed string) string {
	const changing = "CREATE TABLE %s (id INT, k INT, g INT, x INT, PRIMARY KEY (id) NOT ENFORCED) WITH ('connector' = 'postgres-cdc', " +
		"'hostname' = '127.0.0.1', 'username' = 'u', 'database-name' = 'd', 'table-name' = '%[1]s', 'slot.name' = '%[1]s');"
	return "CREATE TABLE e (id INT, k INT, g INT, x INT, d " + decimal + ", c AS " + computed +
		", ts TIMESTAMP(3), WATERMARK FOR ts AS ts) WITH ('connector' = 'datagen');" +
		fmt.Sprintf(changing, "a") + fmt.Sprintf(changing, "b") +
		"CREATE TABLE r (k BIGINT, v BIGINT) WITH ('connector' = 'blackhole');" +
		"CREATE TABLE keyed (k BIGINT, v BIGINT, PRIMARY KEY (k) NOT ENFORCED) WITH ('connector' = 'jdbc', " +
		"'url' = 'jdbc:postgresql://127.0.0.1/d', 'table-name' = 'keyed');"
}

func compareScripts(t *testing.T, old, now string) *plan.Changes {
	t.Helper()
	before, err := describeScript(submitJoin(t, old).Script, nil)
	if err != nil {
		t.Fatal(err)
	}
	after, err := describeScript(submitJoin(t, now).Script, nil)
	if err != nil {
		t.Fatal(err)
	}
	return plan.Compare(before, after)
}

// stateAfter says what an upgrade does with the state.
func stateAfter(c *plan.Changes) string {
	switch {
	case len(c.Lost()) > 0:
		return "lost"
	case len(c.Unsound()) > 0:
		return "unsound"
	case len(c.Mismatches()) > 0:
		return "mismatched"
	case c.Replays():
		return "replayed"
	}
	return "kept"
}

// In each query, {old|new} is the edit.
func TestEditsThatStateDoesNotSurvive(t *testing.T) {
	const (
		self   = " FROM e l JOIN e r ON l.k = r.id "
		first  = " LEFT JOIN e l ON e.k = l.k AND l.g = "
		second = " LEFT JOIN e r ON e.k = r.k AND r.g = "
		tumble = " FROM TABLE(TUMBLE(TABLE e, DESCRIPTOR(ts), INTERVAL "
	)
	for _, c := range []struct{ query, state, says string }{
		// State that would be misread starts empty.
		{"SELECT 1, COUNT(*) FROM e GROUP BY d -- {DECIMAL(10, 2)|DECIMAL(10, 3)}", "lost", "reset    groups"},
		{"SELECT 1, COUNT(*) FROM e GROUP BY d -- {INT|DECIMAL(10, 2)}", "lost", "reset    groups"},
		{"SELECT 1, COUNT(*) FROM e GROUP BY d -- {INT|DOUBLE}", "lost", "reset    groups"},
		{"SELECT c, COUNT(*) FROM e GROUP BY c -- INT, {x + 1|x + 2}", "lost", "reset    groups"},
		{"SELECT l.k, SUM({l|r}.x)" + self + "GROUP BY l.k", "lost", "reset    groups"},
		{"SELECT l.k, SUM({l|r}.x) * 2 - SUM({r|l}.x)" + self + "GROUP BY l.k", "lost", "reset    groups"},
		{"SELECT {l|r}.g, COUNT(*)" + self + "GROUP BY {l|r}.g", "lost", "reset    groups"},
		{"SELECT l.x, r.x FROM e" + first + "{1|2}" + second + "{2|1}", "replayed", ""},
		{"SELECT l.x, r.x FROM (SELECT * FROM e WHERE g = {1|2}) l JOIN (SELECT * FROM e WHERE g = {2|1}) r ON l.k = r.k", "lost", "reset"},
		{"SELECT id, x FROM e ORDER BY x NULLS {FIRST|LAST}, id LIMIT 1", "lost", "reset"},
		{"SELECT k, x FROM a {EXCEPT|INTERSECT} SELECT k, x FROM b", "lost", "dropped  EXCEPT"},
		{"SELECT k, x FROM a {EXCEPT|EXCEPT ALL} SELECT k, x FROM b", "lost", "reset    EXCEPT"},
		{"SELECT k, COUNT(*) FROM e GROUP BY GROUPING SETS ((k, g), {(k), (g)|(g), (k)})", "lost", "reset    groups"},
		{"SELECT 1, COUNT(*)" + tumble + "'{1|5}' MINUTE)) GROUP BY window_start, window_end", "lost", "reset    groups"},

		// Retractions would not match the state.
		{"SELECT k, COUNT(*) FROM a WHERE x > {50|0} GROUP BY k", "unsound", "no longer has (a.x > 50); the query now has (a.x > 0)"},
		{"SELECT k, SUM(x) FROM a {|WHERE x > 0} GROUP BY k", "unsound", "run the job from scratch"},
		{"SELECT n, COUNT(*) FROM (SELECT COUNT(*) AS n FROM e GROUP BY k) WHERE n > {1|2} GROUP BY n", "unsound", "selected in another way"},
		{"SELECT a.k, COUNT(*) FROM a JOIN b ON a.k = b.k AND a.x {<|>} b.x GROUP BY a.k", "unsound", "selected in another way"},
		{"SELECT l.x, r.x FROM e l LEFT JOIN e r ON l.k = r.k AND l.x {<|>} r.x", "unsound", "selected in another way"},
		{"SELECT k, MAX(x) + {0|SUM(x)} FROM a GROUP BY k", "unsound", "the new aggregates lack the earlier rows"},
		{"keyed SELECT a.g, a.x + b.x + {0|1} FROM a JOIN b ON a.k = b.id", "unsound", "earlier rows keep the values of"},
		{"SELECT k, COUNT(*) + {SUM(x)|0} FROM a GROUP BY k", "lost", ""},
		{"SELECT n, COUNT(*) FROM (SELECT COUNT(*) AS n FROM e GROUP BY {k|g}) GROUP BY n", "lost", "do not match the state before it"},
		{"SELECT k, COUNT(*) FROM (SELECT k FROM a WHERE x > 5 UNION ALL SELECT k FROM a {WHERE x > 6|WHERE x > 5}) GROUP BY k", "unsound", ""},
		{"SELECT k, SUM(x) FROM (SELECT k, x FROM a {WHERE x > 5|} UNION ALL SELECT k, x FROM b) {|WHERE x > 5} GROUP BY k", "unsound", ""},
		{"SELECT k, COUNT(*) FROM a CROSS JOIN UNNEST(ARRAY[1, {2|2, 3}]) GROUP BY k", "unsound", "UNNEST"},
		{"SELECT a.k, COUNT(*) FROM a JOIN b ON a.g {=|IS NOT DISTINCT FROM} b.g GROUP BY a.k", "unsound", "IS NOT DISTINCT FROM"},
		{"SELECT k, v FROM a JOIN (VALUES (1, {5|6}), (2, 7)) t (g, v) ON a.g = t.g", "kept", "keep the values of VALUES [5 7]"},

		// Only the sink has earlier rows.
		{"keyed SELECT id, x FROM a WHERE x > {0|50}", "kept", "it keeps the earlier rows that the query no longer selects"},
		{"SELECT k, SUM(x) FROM a GROUP BY k HAVING SUM(x) > {0|50}", "kept", "it keeps the earlier rows"},
	} {
		t.Run(c.query, func(t *testing.T) {
			changes := compareScripts(t, editedScript(c.query, 0), editedScript(c.query, 1))
			if stateAfter(changes) != c.state || !strings.Contains(changes.String(), c.says) {
				t.Errorf("the state is %s, want %s and %q:\n%s", stateAfter(changes), c.state, c.says, changes)
			}
		})
	}
}

func TestEditsThatKeepAllState(t *testing.T) {
	for _, query := range []string{
		"SELECT 1, COUNT(*) FROM e GROUP BY d -- {INT|BIGINT}",
		"SELECT 1, COUNT(*) FROM e GROUP BY d -- {DECIMAL(10, 2)|DECIMAL(12, 2)}",
		"SELECT 1, COUNT(*) FROM e GROUP BY d -- {VARCHAR(5)|STRING}",
		"SELECT k, CARDINALITY(l) + CAST(v AS INT) + HOUR(w) + CARDINALITY(m) + {0|1} FROM e JOIN (VALUES (1, ARRAY[1.5], " +
			"12345678901234567890123.5, TIMESTAMP '2024-01-01 00:00:00.123456789', MAP['a', 1])) t (g, l, v, w, m) ON e.g = t.g",
		"SELECT k, SUM(x) + {0|MAX(x)} FROM e WHERE x > {0|1} GROUP BY k",
		"SELECT k, SUM(x) AS s FROM e WHERE x > {0|1} GROUP BY k ORDER BY s LIMIT 3",
		"SELECT k, SUM(x) + {0|1} FROM a WHERE {x > 0 AND g = 1|g = 1 AND x > 0} GROUP BY k",
		"SELECT {l|u}.k, SUM({r|v}.x) FROM a {l|u} JOIN a {r|v} ON {l|u}.k = {r|v}.id GROUP BY {l|u}.k",
		"SELECT {k|j}, SUM({x|y}) FROM (SELECT k AS {k|j}, x AS {x|y} FROM a WHERE g > 0) GROUP BY {k|j}",
		"SELECT a.k, COUNT(*) FROM a JOIN b ON {a.k = b.id|b.id = a.k} GROUP BY a.k",
		"SELECT k, COUNT(*) FROM (SELECT k FROM a WHERE x > {1|2} UNION ALL SELECT k FROM a WHERE x > {2|1}) GROUP BY k",
		"SELECT l.x, r.x FROM e l JOIN e r ON l.k = r.k AND l.g = 1 AND r.g = {2|3}",
	} {
		changes := compareScripts(t, editedScript(query, 0), editedScript(query, 1))
		if stateAfter(changes) != "kept" || strings.Contains(changes.String(), "earlier") {
			t.Errorf("%s:\n%s", query, changes)
		}
	}
}

// The branches differ only in their filters, and have one sink. Each keeps its own sums.
func TestBranchesKeepTheirOwnState(t *testing.T) {
	const high, low = "SELECT k + 10, SUM(x) FROM e WHERE x > 50 GROUP BY k", "SELECT k + 20, SUM(x) FROM e WHERE x <= 50 GROUP BY k"
	uidOfHigh := func(query string, names map[string]string) string {
		d, err := describeScript(submitJoin(t, editedScript(query, 0)).Script, names)
		if err != nil {
			t.Fatal(err)
		}
		for _, n := range d.Nodes {
			if n.Kind == "GroupAggregate" && strings.Contains(n.StoredInputs, `x \u003e 50`) {
				return n.UID
			}
		}
		t.Fatal("no such branch in", query)
		return ""
	}
	now := low + " UNION ALL " + high
	for _, old := range []string{high + " UNION ALL " + low, high} {
		changes := compareScripts(t, editedScript(old, 0), editedScript(now, 0))
		if got, want := uidOfHigh(now, changes.Names), uidOfHigh(old, nil); got != want || stateAfter(changes) != "kept" {
			t.Errorf("after %s, the branch has the state of %s instead of %s:\n%s", old, got, want, changes)
		}
	}
}

// chooseVersion replaces each {old|new} by its version 0 or 1.
func chooseVersion(text string, version int) string {
	for {
		from, to := strings.Index(text, "{"), strings.Index(text, "}")
		if from < 0 {
			return text
		}
		text = text[:from] + strings.Split(text[from+1:to], "|")[version] + text[to+1:]
	}
}

// editedScript returns version 0 or 1 of a query. It may begin with the sink keyed, and end with a comment for editedTables.
func editedScript(query string, version int) string {
	query, columns, _ := strings.Cut(chooseVersion(query, version), " -- ")
	decimal, computed := "INT", "x"
	if after, isComputed := strings.CutPrefix(columns, "INT, "); isComputed {
		computed = after
	} else if columns != "" {
		decimal = columns
	}
	if !strings.HasPrefix(query, "keyed") {
		query = "r " + query
	}
	return editedTables(decimal, computed) + "INSERT INTO " + query
}
