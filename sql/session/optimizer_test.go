package session_test

import (
	"database/sql"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/results"
	"github.com/weirstream/weir/sql/session"
)

const (
	keyDisabled = "table.optimizer.disabled-rules"
	// keyTinyBudget makes the engine of these tests run a job with a memory budget of one byte, so that batch operators spill.
	keyTinyBudget = "test.tiny-budget"
)

// variants returns settings that must not change the result of a batch query. n picks those that are not tried for every query.
func variants(n int) []session.Settings {
	all := []session.Settings{{keyDisabled: "all"}, {"parallelism.default": "3", keyTinyBudget: "true"}}
	rules := plan.Rules()
	return append(all, session.Settings{keyDisabled: string(rules[n%len(rules)])})
}

// compareVariants runs a batch query under each of some settings. It skips those whose plan it has seen.
func compareVariants(t *testing.T, s *session.Session, got *results.Collected, query string, want []string, all []session.Settings) {
	t.Helper()
	before, seen := s.Settings, map[string]bool{}
	defer func() { s.Settings = before }()
	for i, variant := range append([]session.Settings{nil}, all...) {
		s.Settings = maps.Clone(before)
		maps.Copy(s.Settings, variant)
		if err := s.Run(t.Context(), "EXPLAIN "+query); err != nil {
			t.Fatalf("%v: %v\n%s", variant, err, query)
		}
		explained := strings.Join(got.Lines(false), "\n") + variant[keyTinyBudget]
		if known := seen[explained]; known || i == 0 {
			seen[explained] = true
			continue
		}
		seen[explained] = true
		if err := s.Run(t.Context(), query); err != nil {
			t.Errorf("%v: %v\n%s", variant, err, query)
		} else if lines := got.Lines(false); !slices.Equal(lines, want) {
			t.Errorf("%v: %s\n got %s\nwant %s", variant, query, lines, want)
		}
	}
}

func collecting(t *testing.T, e session.Engine, script string) (*session.Session, *results.Collected) {
	t.Helper()
	got := &results.Collected{}
	s := session.New(session.Config{
		Store: catalog.NewMemory(), Engine: e, Settings: session.Settings{"execution.runtime-mode": "batch"},
		Output: func(session.Settings, bool) (results.Output, error) { return got, nil },
	})
	if err := s.Run(t.Context(), script); err != nil {
		t.Fatal(err)
	}
	return s, got
}

// csvTable writes a file, and returns the statement that declares it.
func csvTable(t *testing.T, dir, name, columns, rows string) string {
	t.Helper()
	path := filepath.Join(dir, name+".csv")
	if err := os.WriteFile(path, []byte(rows), 0o666); err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("CREATE TABLE %s (%s) WITH ('connector' = 'filesystem', 'path' = '%s', 'format' = 'csv', 'csv.null-literal' = '-');\n",
		name, columns, path)
}

// joinInput makes an input of a join: a table, or a subquery that rules may or may not see through.
func (q *querier) joinInput(depth int) (string, source) {
	table := q.pick("t", "u", "v")
	switch q.IntN(12) {
	case 0:
		table = "(SELECT c0, MIN(c1) AS c1, " + q.pick("COUNT(*)", "SUM(c2)") + " AS c2 FROM " + table + " GROUP BY c0)"
	case 1:
		table = "(SELECT c2 + 1 AS c0, c1, " + q.pick("CAST(1 AS BIGINT)", "COALESCE(c0, 0)") + " AS c2 FROM " + table + ")"
	case 2:
		table = "(SELECT * FROM " + table + q.pick(" UNION ALL", " UNION", " EXCEPT") + " SELECT c2, c1, c0 FROM u)"
	case 3:
		table = "(SELECT c0, c1, COUNT(*) OVER (PARTITION BY c0) AS c2 FROM " + table + ")"
	case 4, 5:
		if depth > 0 {
			table = "(" + q.joinQuery(2+q.IntN(2), depth-1) + ")"
		}
	}
	s := source{q.alias(), []kind{integer, text, integer}}
	return table + " AS " + s.alias, s
}

// link makes a condition between the last of some sources and the others.
func (q *querier) link(in []source) string {
	last, other := in[len(in)-1], in[q.IntN(len(in)-1)]
	k := kind(q.IntN(5) == 0)
	eq := q.pick(other.columns(k)...) + q.pick(" = ", " = ", " = ", " = ", " IS NOT DISTINCT FROM ") + q.pick(last.columns(k)...)
	some := func() string { return q.condition([]source{in[q.IntN(len(in))]}, 0) }
	switch q.IntN(8) {
	case 0:
		return fmt.Sprintf("(%s AND %s AND %s OR %[1]s AND %[4]s)", eq, some(), some(), some())
	case 1:
		return eq + " AND " + q.condition(in, 0)
	case 2:
		return eq + " AND " + q.pick(in[0].columns(integer)...) + " + 1 = " + q.pick(last.columns(integer)...)
	}
	return eq
}

// joinQuery joins n inputs, and has the columns of a table.
func (q *querier) joinQuery(n, depth int) string {
	from, first := q.joinInput(depth)
	in, where := []source{first}, []string{"1 = 1"}
	for range n - 1 {
		table, s := q.joinInput(depth)
		in = append(in, s)
		if kind := q.pick("", "", "LEFT", "LEFT", "RIGHT", "FULL", "CROSS"); kind == "CROSS" {
			from, where = from+" CROSS JOIN "+table, append(where, q.link(in))
		} else {
			from += " " + kind + " JOIN " + table + " ON " + q.link(in)
		}
	}
	for range q.IntN(3) {
		table, s := q.joinInput(0)
		of := in[q.IntN(n)]
		where = append(where, q.pick(
			q.condition(in, 1), q.pick(of.columns(integer)...)+q.pick(" > -1", " <> 1", " IS NULL", " IN (0, 1, 2)"),
			q.pick("", "NOT ")+"EXISTS (SELECT 1 FROM "+table+" WHERE "+q.link(append(slices.Clone(in), s))+")",
			of.alias+".c0"+q.pick(" IN ", " NOT IN ")+"(SELECT c2 FROM "+table+" WHERE "+q.pick("c0 > 0", "c1 = "+of.alias+".c1")+")",
			of.alias+".c2 <= (SELECT MAX(c2) FROM "+table+" WHERE c0 = "+of.alias+".c0)",
		))
	}
	return fmt.Sprintf("SELECT %s AS c0, %s AS c1, %s AS c2 FROM %s WHERE %s",
		q.value(integer, in, 0), q.value(text, in, 0), q.value(integer, in, 1), from, strings.Join(where, " AND "))
}

// madeUpStatistics are wrong on purpose: they lead the optimizer to all kinds of plans.
func (q *querier) madeUpStatistics() string {
	var tables []string
	for _, name := range []string{"t", "u", "v"} {
		tables = append(tables, fmt.Sprintf(`%q: {"rows": %d, "columns": {"c0": {"distinct": %d}, "c2": {"range": [0, %d]}}}`,
			name, 1<<q.IntN(24), 1<<q.IntN(16), 1<<q.IntN(16)))
	}
	return "{" + strings.Join(tables, ", ") + "}"
}

// TestRulesKeepResults compares random joins of up to a dozen inputs with SQLite: with each rule on and off, with wrong statistics,
// with a budget that forces spilling, and as a stream.
func TestRulesKeepResults(t *testing.T) {
	seeds, queries := *seeds, 10
	if testing.Short() {
		seeds, queries = 1, 3
	}
	for seed := range seeds {
		q := &querier{Rand: rand.New(rand.NewPCG(seed, 3))}
		db, err := sql.Open("sqlite", ":memory:")
		if err != nil {
			t.Fatal(err)
		}
		defer db.Close()
		db.SetMaxOpenConns(1)
		script, dir := "", t.TempDir()
		for _, name := range []string{"t", "u", "v"} {
			csv, insert := "", "CREATE TABLE "+name+" (c0 BIGINT, c1 TEXT, c2 BIGINT);"
			for range 4 + q.IntN(4) {
				row := []string{q.pick("0", "1", "2", "3", "-"), q.pick("a", "b", "ab", "-"), q.pick("0", "1", "2", "3", "1", "2", "-")}
				csv += strings.Join(row, ",") + "\n"
				insert += strings.NewReplacer("'-'", "NULL").Replace("INSERT INTO " + name + " VALUES ('" + strings.Join(row, "', '") + "');")
			}
			if _, err := db.Exec(insert); err != nil {
				t.Fatal(err)
			}
			script += csvTable(t, dir, name, "c0 BIGINT, c1 STRING, c2 BIGINT", csv)
		}
		s, got := collecting(t, engine{t}, script)
		for range queries {
			query := q.joinQuery(2+q.IntN(4), 1)
			if q.IntN(3) == 0 {
				query = "SELECT c1, COUNT(*) AS n, SUM(c0) AS s FROM (" + query + ") AS w GROUP BY c1 ORDER BY n, c1 LIMIT 2 OFFSET 1"
			}
			want, err := lite(db, query)
			if err != nil {
				t.Fatalf("seed %d: SQLite: %v\n%s", seed, err, query)
			}
			s.Settings["table.optimizer.statistics"] = q.madeUpStatistics()
			all := append(variants(0), session.Settings{"table.optimizer.statistics": ""})
			for _, rule := range plan.Rules() {
				all = append(all, session.Settings{keyDisabled: string(rule)})
			}
			if !strings.Contains(query, " OVER ") { // which needs an order in a stream
				all = append(all, session.Settings{"execution.runtime-mode": "streaming"})
			}
			compareVariants(t, s, got, query, want, all)
		}
	}
}

// A node plans a job again from its script, also after a restart. By then the files may have other sizes.
func TestScriptCarriesStatistics(t *testing.T) {
	dir, e := t.TempDir(), &planOnly{}
	tables := func(a, b int) string {
		return csvTable(t, dir, "a", "k INT", strings.Repeat("1\n", a)) + csvTable(t, dir, "b", "k INT", strings.Repeat("1\n", b))
	}
	const insert = "CREATE TABLE o (k INT) WITH ('connector' = 'blackhole'); INSERT INTO o SELECT a.k FROM a JOIN b ON a.k = b.k"
	fingerprint := func(j session.Job) string {
		g, err := j.Graph.BuildFor(jobgraph.Options{})
		if err != nil {
			t.Fatal(err)
		}
		return g.Fingerprint
	}
	collecting(t, e, tables(1000, 1)+insert)
	submitted := e.job
	collecting(t, e, tables(1, 1000)+insert)
	if fingerprint(e.job) == fingerprint(submitted) {
		t.Fatal("the sizes of the files do not affect the plan")
	}
	again, err := session.Replay(submitted.Name, submitted.Script, nil)
	if err != nil {
		t.Fatal(err)
	}
	if fingerprint(session.Job{Graph: again}) != fingerprint(submitted) {
		t.Errorf("this script gives another plan:\n%s", submitted.Script)
	}
}

// Wide joins get an order without cross products, whatever their shape and their written order. Each table maps 0 to 19 to itself.
func TestJoinsOfManyTables(t *testing.T) {
	var rows strings.Builder
	for i := range 20 {
		fmt.Fprintf(&rows, "%d,%d\n", i, i)
	}
	s, got := collecting(t, engine{t}, csvTable(t, t.TempDir(), "t", "id INT, link INT", rows.String()))
	shapes := map[string]func(i int) string{
		"chain": func(i int) string { return fmt.Sprintf("t%d.link = t%d.id", i-1, i) },
		"star":  func(i int) string { return fmt.Sprintf("t0.link = t%d.id", i) },
		"tree":  func(i int) string { return fmt.Sprintf("t%d.link = t%d.id", i/2, i) },
	}
	for name, link := range shapes {
		for _, n := range []int{11, 30, 70} {
			if n != 30 && (testing.Short() || name != "tree") {
				continue
			}
			var from, where []string
			for _, i := range rand.New(rand.NewPCG(1, 1)).Perm(n) {
				if from = append(from, fmt.Sprintf("t AS t%d", i)); i > 0 {
					where = append(where, link(i))
				}
			}
			query := "SELECT COUNT(*) AS n FROM " + strings.Join(from, ", ") + " WHERE t7.link < 5 AND " + strings.Join(where, " AND ")
			if err := s.Run(t.Context(), "EXPLAIN "+query); err != nil {
				t.Fatal(err)
			}
			if plan := strings.Join(got.Lines(false), "\n"); strings.Contains(plan, "keys=[ = ]") || strings.Count(plan, "Join(") != n-1 {
				t.Fatalf("a %s of %d tables:\n%s", name, n, plan)
			}
			if err := s.Run(t.Context(), query); err != nil || !slices.Equal(got.Lines(false), []string{`{"n":5}`}) {
				t.Errorf("a %s of %d tables: %v, %v", name, n, got.Lines(false), err)
			}
		}
	}
}

func TestExplainAnalyze(t *testing.T) {
	s, got := collecting(t, engine{t}, `SET 'parallelism.default' = '3'; CREATE TABLE n (i INT) WITH ('connector' = 'datagen',
		'rows-per-second' = '100000000', 'fields.i.kind' = 'sequence', 'fields.i.start' = '1', 'fields.i.end' = '50000')`)
	s.Settings["table.optimizer.runtime-filter.enabled"] = "false" // which would drop rows after the scan
	for _, mode := range []string{"batch", "streaming"} {
		s.Settings["execution.runtime-mode"] = mode
		const query = "SELECT i FROM n JOIN (VALUES (10), (20), (21)) AS v (k) ON i = k WHERE i % 10 = 0"
		if err := s.Run(t.Context(), "EXPLAIN ANALYZE "+query); err != nil {
			t.Fatal(err)
		}
		plan := strings.Join(got.Lines(false), "\n")
		for operator, rows := range map[string]int{"TableSourceScan": 50000, "Calc": 5000, "Values": 3, "Join": 2} {
			if !regexp.MustCompile(fmt.Sprintf(`%s\([^+]* rows=\[%d\] time=\[\d+\.\d ms\]`, operator, rows)).MatchString(plan) {
				t.Errorf("%s: no %s with %d rows in\n%s", mode, operator, rows, plan)
			}
		}
		if !regexp.MustCompile(`time=\[\d*([1-9]\d*\.\d|0\.[1-9]) ms`).MatchString(plan) {
			t.Errorf("%s: no time was measured:\n%s", mode, plan)
		}
	}
}
