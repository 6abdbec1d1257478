package plan_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/types"
)

// tables is a catalog of tables whose rows are in the test.
type tables map[string]*plan.Relation

func (c tables) Relation(name ast.Name, _ []ast.Hint) (*plan.Relation, error) {
	r := c[name.Last()]
	if r == nil {
		return nil, fmt.Errorf("there is no table %s", name.Last())
	}
	return r, nil
}

// table has rows as lines of values that blanks part; - is null, and times are seconds.
type table struct {
	names []string
	types []types.Type
	rows  *column.Batch
	kind  plan.Changelog
}

func (t table) Scan() (*plan.Scan, error) {
	return &plan.Scan{Changelog: t.kind, Source: func(columns []plan.Column) (connectors.Source[column.Batch], error) {
		some, ts := column.Batch{N: t.rows.N}, []types.Type{}
		for _, c := range columns {
			at := slices.Index(t.names, c.Name)
			some.Columns, ts = append(some.Columns, t.rows.Columns[at]), append(ts, t.types[at])
		}
		return exec.Values(ts, &some), nil
	}}, nil
}

func (t table) Write(plan.Write) (*plan.Sink, error) { return nil, fmt.Errorf("read only") }

func (c tables) add(t testing.TB, ddl, rows string) {
	t.Helper()
	all, err := parser.Parse(ddl)
	if err != nil {
		t.Fatal(err)
	}
	def := all[0].Statement.(*ast.CreateTable)
	tab := table{}
	for _, d := range def.Columns {
		if d.As == nil {
			tab.names, tab.types = append(tab.names, d.Name), append(tab.types, d.Type)
		}
	}
	b := rowdata.NewRows(tab.types)
	for line := range strings.Lines(rows) {
		for i, v := range strings.Fields(line) {
			one := &column.Column{}
			switch {
			case v == "-":
				one.SetNull(0)
			case tab.types[i].Physical() == types.Texts:
				one.Texts = []string{v}
			default:
				n, err := strconv.ParseInt(v, 10, 64)
				if err != nil {
					t.Fatal(err)
				}
				if tab.types[i].Kind == types.Timestamp {
					n *= 1_000_000
				}
				one.Ints = []int64{n}
			}
			b.Set(i, one)
		}
		b.Next()
	}
	tab.rows = b.Batch()
	name := def.Name.Last()
	c[name] = &plan.Relation{Path: []string{"default_catalog", "default_database", name}, Table: def, Connector: tab}
}

// run gives the changes that a query makes.
func (c tables) run(t testing.TB, text string, s plan.Settings, parallelism int) ([]string, error) {
	t.Helper()
	q, err := parser.Query(text)
	if err != nil {
		return nil, err
	}
	job := plan.NewJob(c, s)
	query, err := job.Query(q)
	if err != nil {
		return nil, err
	}
	sink := memory.Collect[string]()
	job.To(query, "test", lines{sink, query.Columns})
	built, err := job.Build("test")
	if err != nil {
		return nil, err
	}
	if _, err := local.Run(context.Background(), built, local.Config{Parallelism: parallelism}); err != nil {
		return nil, err
	}
	var all []string
	for _, x := range sink.Committed() {
		all = append(all, x.Value)
	}
	return all, nil
}

// lines is a sink that writes the changes of a query as texts.
type lines struct {
	*memory.Collector[string]
	columns []plan.Field
}

func (l lines) Writer(ctx connectors.WriterContext, states [][]byte) (connectors.Writer[column.Batch], error) {
	w, err := l.Collector.Writer(ctx, states)
	return lineWriter{w, l.columns}, err
}

type lineWriter struct {
	connectors.Writer[string]
	columns []plan.Field
}

func (w lineWriter) Write(b *column.Batch, t flow.Time) error {
	for _, i := range b.Selected() {
		line := b.Op(int(i)).String()
		for k, f := range w.columns {
			line += " " + textOf(f.Type, &b.Columns[k], int(i))
		}
		if err := w.Writer.Write(&line, t); err != nil {
			return err
		}
	}
	return nil
}

func textOf(t types.Type, c *column.Column, i int) string {
	switch {
	case c.Null(i):
		return "-"
	case t.Kind == types.Timestamp || t.Kind == types.TimestampLtz:
		return fmt.Sprint(c.Ints[i] / 1_000_000)
	case t.Physical() == types.Ints:
		return fmt.Sprint(c.Ints[i])
	case t.Physical() == types.Floats:
		return fmt.Sprint(c.Floats[i])
	}
	return c.Texts[i]
}

// folded is the table that changes leave, sorted.
func folded(t testing.TB, lines []string) []string {
	t.Helper()
	var rows []string
	for _, l := range lines {
		op, row, _ := strings.Cut(l, " ")
		if op == "+I" || op == "+U" {
			rows = append(rows, row)
			continue
		}
		at := slices.Index(rows, row)
		if at < 0 {
			t.Fatalf("%s is not there", l)
		}
		rows = slices.Delete(rows, at, at+1)
	}
	slices.Sort(rows)
	return rows
}

func TestOversizedQueriesAreRefused(t *testing.T) {
	c := tables{}
	c.add(t, `CREATE TABLE t (id BIGINT, v BIGINT, ts TIMESTAMP(3))`, "")
	for _, q := range []struct{ text, want string }{
		{"SELECT 1 FROM t GROUP BY CUBE (" + series("v + %d", ", ", 70) + ")", "4096 groupings"},
		{series("SELECT v + %d FROM t", " UNION ALL ", 1001), "1000 parts"},
	} {
		_, err := c.run(t, q.text, plan.Settings{}, 1)
		if err == nil || !strings.Contains(err.Error(), q.want) {
			t.Errorf("%s\n%v, want something with %q", q.text, err, q.want)
		}
	}
}

// Windows that are made of panes have the results of the plain form, late rows too. An aggregate of a window's own column needs the
// plain form.
func TestPanes(t *testing.T) {
	c, rng, rows := tables{}, rand.New(rand.NewPCG(7, 7)), ""
	for i := range 400 {
		rows += fmt.Sprintf("%c %d %d\n", 'a'+rng.IntN(3), rng.IntN(100), max(0, i/4-rng.IntN(12)))
	}
	c.add(t, `CREATE TABLE t (k STRING, v BIGINT, ts TIMESTAMP(3), WATERMARK FOR ts AS ts - INTERVAL '3' SECOND)`, rows)
	for _, window := range []string{
		"HOP(TABLE t, DESCRIPTOR(ts), INTERVAL '2' SECOND, INTERVAL '10' SECOND)",
		"HOP(TABLE t, DESCRIPTOR(ts), INTERVAL '2' SECOND, INTERVAL '4' SECOND, INTERVAL '1' SECOND)",
		"CUMULATE(TABLE t, DESCRIPTOR(ts), INTERVAL '5' SECOND, INTERVAL '20' SECOND)",
		"CUMULATE(TABLE t, DESCRIPTOR(ts), INTERVAL '1' SECOND, INTERVAL '7' SECOND, INTERVAL '-3' SECOND)",
		"SESSION(TABLE t PARTITION BY k, DESCRIPTOR(ts), INTERVAL '1' SECOND)",
	} {
		const text = "SELECT k, window_start, window_end, n, few, s, least, most FROM (SELECT k, window_start, window_end, COUNT(*) AS n, COUNT(*) FILTER (WHERE v > 50) AS few, " +
			"SUM(v) AS s, MIN(v) AS least, MAX(v + 1) AS most%s FROM TABLE(%s) GROUP BY k, window_start, window_end)"
		sliced, plain := fmt.Sprintf(text, "", window), fmt.Sprintf(text, ", MAX(window_end) AS a", window)
		if plan := c.explain(t, sliced); !strings.Contains(plan, "Pane") || strings.Contains(c.explain(t, plain), "Pane") {
			t.Fatalf("%s", plan)
		}
		want, err := c.run(t, plain, plan.Settings{}, 1)
		if err != nil {
			t.Fatal(err)
		}
		got, err := c.run(t, sliced, plan.Settings{}, 1)
		if err != nil {
			t.Fatal(err)
		}
		slices.Sort(want)
		slices.Sort(got)
		if len(want) < 50 || !slices.Equal(got, want) {
			t.Errorf("%s\n%d rows:  %v\nwant %d: %v", window, len(got), got, len(want), want)
		}
	}
}

func (c tables) explain(t *testing.T, text string) string {
	t.Helper()
	q, err := parser.Query(text)
	if err != nil {
		t.Fatal(err)
	}
	query, err := plan.NewJob(c, plan.Settings{}).Query(q)
	if err != nil {
		t.Fatal(err)
	}
	return query.Explain(false)
}

// Steps that mean the same keep their state, wherever they stand.
func TestCompare(t *testing.T) {
	c := tables{}
	c.add(t, `CREATE TABLE t (k STRING, v BIGINT, z BIGINT)`, "a 1 1")
	c.add(t, `CREATE TABLE u (k STRING, w BIGINT)`, "a 1")
	describe := func(names map[string]string, queries ...string) *jobgraph.Description {
		t.Helper()
		job := plan.NewJob(c, plan.Settings{})
		job.Names = names
		for _, text := range queries {
			sink, text, _ := strings.Cut(text, ": ")
			q, err := parser.Query(text)
			if err != nil {
				t.Fatal(err)
			}
			query, err := job.Query(q)
			if err != nil {
				t.Fatal(err)
			}
			job.To(query, sink, lines{memory.Collect[string](), query.Columns})
		}
		built, err := job.Build("test")
		if err != nil {
			t.Fatal(err)
		}
		g, err := built.BuildFor(jobgraph.Options{})
		if err != nil {
			t.Fatal(err)
		}
		d, err := g.Describe()
		if err != nil {
			t.Fatal(err)
		}
		return d
	}
	sums := "a: SELECT k, SUM(v) AS s FROM t GROUP BY k"
	joined := func(input string) string { return "a: SELECT i.x, u.w FROM (" + input + ") i JOIN u ON i.k = u.k" }
	union := func(later string) string {
		return "SELECT k, v AS x FROM t WHERE z > 0 UNION ALL SELECT k, " + later + " FROM t"
	}
	for _, x := range []struct {
		name      string
		old, now  []string
		want, not []string // in what is said, and not
	}{
		{"a filter, a join above", []string{sums}, []string{"a: SELECT x.k, x.s + 1 AS s, u.w FROM (SELECT k, SUM(v) AS s FROM t WHERE v > 0 GROUP BY k) x JOIN u ON x.k = u.k"},
			[]string{"kept     groups of t by k\n", "new      t, u by k = k", "kept     how far t was read"}, []string{"dropped"}},
		{"an aggregate", []string{sums}, []string{"a: SELECT k, MAX(v) AS m, SUM(v) AS s, COUNT(*) AS n FROM t GROUP BY k"},
			[]string{"kept     groups of t by k\n         starts empty: MAX(t.v BIGINT)\n         starts empty: COUNT(*)\n"}, []string{"dropped",
				"new"}},
		{"another key", []string{sums}, []string{"a: SELECT z, SUM(v) AS s FROM t GROUP BY z"}, []string{"new      groups of t by z", "dropped  groups of t by k"}, nil},
		{"another expression as the key", []string{"a: SELECT v + 1 AS x, COUNT(*) FROM t GROUP BY v + 1"}, []string{"a: SELECT v + 2 AS x, COUNT(*) FROM t GROUP BY v + 2"},
			[]string{"new      groups", "dropped  groups"}, nil},
		{"a column of a join", []string{"a: SELECT t.v, u.w FROM t JOIN u ON t.k = u.k"}, []string{"a: SELECT t.v, u.w, t.z FROM t JOIN u ON t.k = u.k"},
			[]string{"reset    t, u by k = k", "added to its rows: z BIGINT"}, nil},
		{"a filter on a joined table", []string{"a: SELECT t.v, u.w FROM t JOIN u ON t.k = u.k"}, []string{"a: SELECT t.v, u.w FROM t JOIN u ON t.k = u.k WHERE t.z > 1"},
			[]string{"kept     t, u by k = k"}, []string{"reset", "dropped", "earlier"}},
		{"another expression for a joined column", []string{joined("SELECT k, v AS x FROM t")}, []string{joined("SELECT k, z + 1 AS x FROM t")},
			[]string{"kept     t, u by k = k\n         earlier rows keep the values of t.v, which"}, []string{"from scratch"}},
		{"another expression for changing rows", []string{joined("SELECT k, SUM(v) + 1 AS x FROM t GROUP BY k")},
			[]string{joined("SELECT k, SUM(v) + 2 AS x FROM t GROUP BY k")}, []string{"earlier rows keep the values of", "from scratch"}, nil},
		{"another column in a later branch", []string{joined(union("v"))}, []string{joined(union("z"))},
			[]string{"kept     t, u by k = k\n         it may keep earlier values of t.v, which a later branch"}, nil},
		{"another column in a later branch of sums", []string{"a: SELECT k, SUM(x) FROM (" + union("v") + ") GROUP BY k"},
			[]string{"a: SELECT k, SUM(x) FROM (" + union("z") + ") GROUP BY k"}, []string{"it may keep earlier values of t.v,"}, nil},
		{"a further branch", []string{joined(union("v"))}, []string{joined(union("v") + " UNION ALL SELECT k, z FROM t")},
			[]string{"kept     t, u by k = k\n"}, []string{"earlier"}},
		{"another sink in front", []string{sums}, []string{"b: SELECT k, SUM(v) AS s FROM t WHERE z > 1 GROUP BY k", sums},
			[]string{"kept     groups of t by k\n", "new      groups of t by k\n", "new      output to b"}, []string{"dropped"}},
		{"a sink less", []string{"b: SELECT k, SUM(v) AS s FROM t WHERE z > 1 GROUP BY k", sums}, []string{sums},
			[]string{"kept     groups of t by k\n", "dropped  groups of t by k\n", "dropped  output to b"}, []string{"new"}},
	} {
		t.Run(x.name, func(t *testing.T) {
			old := describe(nil, x.old...)
			changes := plan.Compare(old, describe(nil, x.now...))
			got := changes.String()
			for _, want := range x.want {
				if !strings.Contains(strings.ReplaceAll(got, " with ", ", "), want) {
					t.Errorf("no %q in\n%s", want, got)
				}
			}
			for _, not := range x.not {
				if strings.Contains(got, not) {
					t.Errorf("%q in\n%s", not, got)
				}
			}
			// With its names the new version has the UIDs of the old one, and each goes to the step that was alike.
			sinks := map[string]string{}
			for _, n := range old.Nodes {
				sinks[n.UID] = n.State
			}
			for _, n := range describe(changes.Names, x.now...).Nodes {
				if was := sinks[n.UID]; strings.HasPrefix(n.State, "groups") && strings.Contains(was, "for a") != strings.Contains(n.State, "for a") && was != "" {
					t.Errorf("%q takes over %q", n.State, was)
				}
			}
		})
	}
}
