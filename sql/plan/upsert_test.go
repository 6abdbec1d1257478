package plan_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/types"
)

// changing is a table whose rows have ops. Each row is a batch of its own.
type changing struct {
	table
	ops          []operators.Op
	marksInserts bool
}

func (c changing) Scan() (*plan.Scan, error) {
	scan := &plan.Scan{Changelog: c.kind, NullRowtimes: true, MarksInserts: c.marksInserts}
	scan.Source = func(columns []plan.Column) (connectors.Source[column.Batch], error) {
		var batches []column.Batch
		for i, op := range c.ops {
			var ts []types.Type
			var row []types.Value
			for _, col := range columns {
				at := slices.Index(c.names, col.Name)
				ts, row = append(ts, c.types[at]), append(row, c.rows.Columns[at].Value(c.types[at], i))
			}
			b := column.Builder{Types: ts}
			b.Row(op, row...)
			batches = append(batches, b.Batch)
		}
		return memory.Source(batches, nil), nil
	}
	return scan, nil
}

// define adds a table, whose first column may be marked as its primary key.
func (c tables) define(t testing.TB, ddl, rows string) *plan.Relation {
	if words := strings.Fields(ddl); strings.Contains(ddl, primary) {
		ddl = strings.TrimSuffix(strings.Replace(ddl, primary, "NOT NULL", 1), ")") + ", PRIMARY KEY " + words[1] + ") NOT ENFORCED)"
	}
	c.add(t, "CREATE TABLE "+ddl, rows)
	return c[strings.Fields(ddl)[0]]
}

// source adds a table. Its rows are separated by commas, and begin with + (insert), < and > (the halves of an update) or x (delete).
func (c tables) source(t testing.TB, kind plan.Changelog, ddl, rows string) {
	t.Helper()
	var ops []operators.Op
	var values []string
	for row := range strings.SplitSeq(rows, ",") {
		op, rest, _ := strings.Cut(strings.TrimSpace(row), " ")
		ops, values = append(ops, operators.Op(strings.Index("+<>x", op))), append(values, rest)
	}
	r := c.define(t, ddl, strings.Join(values, "\n"))
	tab := r.Connector.(table)
	tab.kind = kind
	r.Connector = changing{tab, ops, slices.Contains(ops, operators.Insert)}
}

// keyed is an upsert sink whose key is its first column. It collects upserts as their values, and deletes as "KEY gone".
type keyed struct {
	*memory.Collector[string]
	table
	options plan.Sink
}

func (k keyed) Write(plan.Write) (*plan.Sink, error) {
	k.options.Changelog, k.options.Sink = plan.Upserts, k
	return &k.options, nil
}

func (k keyed) Writer(ctx connectors.WriterContext, states [][]byte) (connectors.Writer[column.Batch], error) {
	w, err := k.Collector.Writer(ctx, states)
	return keyedWriter{w, k.types}, err
}

type keyedWriter struct {
	connectors.Writer[string]
	types []types.Type
}

func (w keyedWriter) Write(b *column.Batch, t flow.Time) error {
	for _, i := range b.Selected() {
		var cells []string
		for c, v := range b.Values(w.types, int(i)) {
			if w.types[c].Kind != types.Double { // random numbers
				cells = append(cells, types.Text(w.types[c], v, nil))
			}
		}
		if b.Op(int(i)).Retracts() {
			cells = []string{cells[0], "gone"}
		}
		if err := w.Writer.Write(new(strings.Join(cells, " ")), t); err != nil {
			return err
		}
	}
	return nil
}

func (c tables) sink(t testing.TB, ddl string, options plan.Sink) *memory.Collector[string] {
	r := c.define(t, ddl, "")
	k := keyed{memory.Collect[string](), r.Connector.(table), options}
	r.Connector = k
	return k.Collector
}

func (c tables) job(t *testing.T, inserts string) *plan.Job {
	t.Helper()
	all, err := parser.Parse(inserts)
	job := plan.NewJob(c, plan.Settings{DeleteDelay: new(time.Hour)}) // until the end of the input
	for i := 0; err == nil && i < len(all); i++ {
		err = job.Insert(all[i].Statement.(*ast.Insert))
	}
	if err != nil {
		t.Fatal(err)
	}
	return job
}

func runJob(t *testing.T, job *plan.Job, parallelism int) {
	t.Helper()
	built, err := job.Build("test")
	if err == nil {
		_, err = local.Run(t.Context(), built, local.Config{Parallelism: parallelism})
	}
	if err != nil {
		t.Fatal(err)
	}
}

func written(sink *memory.Collector[string]) (all []string) {
	for _, x := range sink.Committed() {
		all = append(all, x.Value)
	}
	return all
}

// applied is a table after the messages, in the order of its keys.
func applied(messages []string) string {
	rows := map[string]string{}
	for _, m := range messages {
		key, rest, _ := strings.Cut(m, " ")
		if rows[key] = m; rest == "gone" {
			delete(rows, key)
		}
	}
	return strings.Join(slices.Sorted(maps.Values(rows)), ", ")
}

const primary = "PRIMARY KEY NOT ENFORCED"

// The sink has rows 1 and 2, which the job has never seen. Row 1 is deleted, and row 2 is deleted and inserted again.
func TestDeletesOfUnknownRows(t *testing.T) {
	for _, x := range []struct {
		query, want string
		stateless   bool
	}{
		{"SELECT id, v FROM a", "2 20, 3 30", true},
		{"SELECT id, 600 / COALESCE(v, 0) FROM a", "2 30, 3 20", true},
		{"SELECT id, v FROM a WHERE id > 1", "1 old, 2 20, 3 30", true},
		{"SELECT id, v FROM a WHERE v > 20", "3 30", false},
		{"SELECT id, v FROM a WHERE RAND() < 2", "2 20, 3 30", false},
		{"SELECT id * 1, v FROM a", "2 20, 3 30", false},
		{"SELECT a.id, w FROM a JOIN b ON a.v = b.id", "2 7, 3 8", false},
		{"SELECT a.id, w FROM b JOIN a ON a.v = b.id WHERE a.id > 1", "1 old, 2 7, 3 8", false},
		{"SELECT a.id, COALESCE(w, 0) FROM a LEFT JOIN b ON a.v = b.id AND w = 7", "2 7, 3 0", false},
		{"SELECT id, v FROM a WHERE v IN (SELECT id FROM b)", "2 20, 3 30", false},
		{"SELECT id, v FROM a UNION ALL SELECT id, w FROM b", "2 20, 20 7, 3 30, 30 8", false},
		{"SELECT id, v FROM a ORDER BY v DESC LIMIT 2", "2 20, 3 30", false},
		{"SELECT id, MAX(v) FROM a GROUP BY id", "2 20, 3 30", false},
		{"SELECT a.id, SUM(w) FROM a JOIN b ON a.v >= b.id GROUP BY a.id", "2 7, 3 15", false},
		{"SELECT id, v FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY id ORDER BY v DESC) AS n FROM a) WHERE n = 1", "2 20, 3 30", false},
		{"SELECT v, id FROM a", "1 old, 2 old, 20 2, 30 3", false}, // the key of the source says nothing about that of the sink
	} {
		for _, parallelism := range []int{1, 3} {
			t.Run(fmt.Sprint(x.query, "/", parallelism), func(t *testing.T) {
				c := tables{}
				c.source(t, plan.Upserts, "a (id INT "+primary+", v INT, ts TIMESTAMP(3), WATERMARK FOR ts AS ts)",
					"x 1 - -, x 2 - -, > 2 20 1, > 3 30 2, > 4 30 3, x 4 - -")
				c.source(t, plan.Upserts, "b (id INT "+primary+", w INT)", "> 20 7, > 30 8")
				sink := c.sink(t, "o (id BIGINT "+primary+", v INT NOT NULL)", plan.Sink{KeyDeletes: true})
				job := c.job(t, "INSERT INTO o "+x.query)
				text := job.Explain(false)
				if strings.Contains(text, "ChangelogNormalize(key=[id], state=[none])") != x.stateless {
					t.Errorf("stateless should be %v:\n%s", x.stateless, text)
				}
				runJob(t, job, parallelism)
				if got := applied(append([]string{"1 old", "2 old"}, written(sink)...)); got != x.want {
					t.Errorf("got %s, want %s: %q", got, x.want, written(sink))
				}
			})
		}
	}
}

// The sink has row 1, which the job has never seen. Its update and its delete cancel each other in the join.
func TestDeleteOfAnUnknownRowPassesAMultiJoin(t *testing.T) {
	all, err := parser.Parse("INSERT INTO o SELECT a.id, a.v FROM a LEFT JOIN b ON a.v = b.id LEFT JOIN b c ON b.v = c.id")
	if err != nil {
		t.Fatal(err)
	}
	c := tables{}
	c.source(t, plan.Upserts, "a (id INT "+primary+", v INT)", "> 2 20, "+strings.Repeat("> 2 21, > 2 20, ", 50)+"> 1 10, x 1 -")
	c.source(t, plan.Upserts, "b (id INT "+primary+", v INT)", "> 1 1")
	sink := c.sink(t, "o (id INT "+primary+", v INT)", plan.Sink{KeyDeletes: true})
	job := plan.NewJob(c, plan.Settings{StreamingVersion: plan.StreamingV3})
	if err := job.Insert(all[0].Statement.(*ast.Insert)); err != nil {
		t.Fatal(err)
	}
	runJob(t, job, 1)
	if got := applied(append([]string{"1 old"}, written(sink)...)); got != "2 20" {
		t.Errorf("got %s, want only row 2: %q", got, written(sink))
	}
}

func TestJoinsStayInOrderForDeletesByKey(t *testing.T) {
	all, err := parser.Parse("INSERT INTO o SELECT c.id, a.v + b.v FROM a, b, c WHERE c.id = a.id AND c.v = b.id")
	if err != nil {
		t.Fatal(err)
	}
	for _, byKey := range []bool{false, true} {
		c := tables{}
		for _, name := range []string{"a", "b", "c"} {
			c.source(t, plan.Upserts, name+" (id INT "+primary+", v INT)", "> 1 1")
		}
		c.sink(t, "o (id INT "+primary+", v INT)", plan.Sink{KeyDeletes: byKey})
		job := plan.NewJob(c, plan.Settings{StreamingVersion: plan.StreamingV3})
		if err := job.Insert(all[0].Statement.(*ast.Insert)); err != nil {
			t.Fatal(err)
		}
		if text := job.Explain(false); strings.Contains(text, "keys=[ = ]") != byKey {
			t.Errorf("with deletes by key %v, the plan is\n%s", byKey, text)
		}
	}
}

// The sink has rows 1, 2, 5 and 9, which the job has never seen. Updates take rows 1 and 5 out of the result. Rows that the job
// knows to be outside of the result cause no deletes.
func TestUpdatesOfUnknownRows(t *testing.T) {
	c := tables{}
	c.source(t, plan.Upserts, "a (id INT "+primary+", v INT)", "> 1 0, > 2 20, + 3 0, > 3 1, > 1 2, + 4 40, > 4 0, > 9 0, x 2 -, > 5 0")
	sink := c.sink(t, "o (id BIGINT "+primary+", v INT NOT NULL)", plan.Sink{KeyDeletes: true})
	runJob(t, c.job(t, "INSERT INTO o SELECT * FROM a WHERE v > 10 AND id < 9"), 1)
	if got, want := strings.Join(written(sink), ", "), "1 gone, 2 20, 4 40, 4 gone, 2 gone, 5 gone"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// Debezium's deletes have only the key unless the database logs whole rows: the other values are null, or zero in a NOT NULL column.
// Deletes of whole rows that the filter dropped stay dropped.
func TestKeyOnlyDeletesOfAChangelogPassFilters(t *testing.T) {
	c := tables{}
	c.source(t, plan.Retracts, "a (id INT "+primary+", v INT)",
		"+ 1 20, + 2 30, + 3 5, + 4 40, + 9 90, x 1 -, x 2 0, x 3 5, < 4 40, > 4 4, x 9 -, + 5 50, x 5 50")
	sink := c.sink(t, "o (id BIGINT "+primary+", v INT NOT NULL)", plan.Sink{KeyDeletes: true})
	runJob(t, c.job(t, "INSERT INTO o SELECT id, 600 / v FROM a WHERE v > 10 AND id < 9"), 1)
	if got, want := strings.Join(written(sink), ", "), "1 30, 2 20, 4 15, 1 gone, 2 gone, 4 gone, 5 12, 5 gone"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// A delete by key must reach neither an aggregate that shares the source, nor a sink that needs whole rows.
func TestDeletesByKeyStayOnTheirPath(t *testing.T) {
	c := tables{}
	c.source(t, plan.Upserts, "a (id INT "+primary+", v INT)", "> 2 20, x 1 -, > 3 30, x 2 -")
	copied := c.sink(t, "copied (id INT "+primary+", v INT)", plan.Sink{KeyDeletes: true})
	whole := c.sink(t, "whole (id INT "+primary+", v INT NOT NULL)", plan.Sink{})
	counted := c.sink(t, "counted (id INT "+primary+", n BIGINT)", plan.Sink{KeyDeletes: true})
	runJob(t, c.job(t, "INSERT INTO copied SELECT * FROM a; INSERT INTO whole SELECT * FROM a; INSERT INTO counted SELECT 0, COUNT(*) FROM a"), 1)
	got := fmt.Sprintf("%q %q %s", written(copied), written(whole), applied(written(counted)))
	if want := `["2 20" "1 gone" "3 30" "2 gone"] ["2 20" "3 30" "2 gone"] 0 1`; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestMessagesOfUpsertSinks(t *testing.T) {
	const top = "SELECT rn, n FROM (SELECT n, ROW_NUMBER() OVER (ORDER BY n DESC) AS rn FROM g) WHERE rn <= 2"
	for _, x := range []struct {
		key, query, want string
		options          plan.Sink
	}{
		{key: "BIGINT", query: "SELECT n / 10, COUNT(*) FROM g GROUP BY n / 10", want: "0 1, 0 2, 0 3"},
		{key: "STRING", query: "SELECT CAST(n / 10 AS STRING), COUNT(*) FROM g GROUP BY n / 10", want: "0 1, 0 2, 0 3"},
		{key: "BIGINT", query: "SELECT n / 10 + 1, COUNT(*) FROM g GROUP BY n / 10", want: "1 1, 1 2, 1 3"},
		{key: "BIGINT", query: top, want: "1 1, 1 2, 2 1, 1 3, 2 2"},
		{key: "INT", query: "SELECT id, SUM(v) FROM r GROUP BY id", want: "1 10, 1 11"},
		{key: "INT", query: "SELECT n / 10, COUNT(*) FROM g GROUP BY n / 10", want: "0 3", options: plan.Sink{FlushRows: 2, FlushInterval: time.Hour}},
		{key: "INT", query: "SELECT n / 10, n FROM g", want: "0 1, 0 2, 0 3", options: plan.Sink{FlushRows: 1, FlushInterval: time.Hour}},
	} {
		t.Run(x.query, func(t *testing.T) {
			c := tables{}
			c.source(t, plan.Appends, "g (n INT)", "+ 1, + 2, + 3")
			c.source(t, plan.Retracts, "r (id INT, v INT)", "+ 1 10, < 1 10, > 1 11")
			sink := c.sink(t, "o (k "+x.key+" "+primary+", c BIGINT)", x.options)
			runJob(t, c.job(t, "INSERT INTO o "+x.query), 1)
			if got := strings.Join(written(sink), ", "); got != x.want {
				t.Errorf("got %s, want %s", got, x.want)
			}
		})
	}
}

func TestNonDeterministicColumnsLeaveNoRows(t *testing.T) {
	const random = "(SELECT n / 10 AS k, COUNT(*) AS c, RAND() AS r FROM g GROUP BY n / 10, n / 100 HAVING COUNT(*) < 3)"
	for query, want := range map[string]string{
		"SELECT n / 10, COUNT(*), RAND() FROM g GROUP BY n / 10 HAVING COUNT(*) < 3": "1 2",
		"SELECT * FROM " + random:                                       "1 2",
		"SELECT k, c, r FROM " + random + " JOIN b ON k = b.id":         "1 2",
		"SELECT k, c, r FROM " + random + " ORDER BY r LIMIT 5":         "1 2",
		"SELECT 7, c, r FROM " + random + " UNION ALL VALUES (8, 1, 0)": "7 2, 8 1",
	} {
		t.Run(query, func(t *testing.T) {
			c := tables{}
			c.source(t, plan.Appends, "g (n INT)", "+ 1, + 11, + 2, + 12, + 3")
			c.source(t, plan.Upserts, "b (id INT "+primary+", w INT)", "> 0 1, > 1 1, > 0 2, > 1 2")
			sink := c.sink(t, "o (k BIGINT "+primary+", c BIGINT, r DOUBLE)", plan.Sink{KeyDeletes: true})
			runJob(t, c.job(t, "INSERT INTO o "+query), 2)
			if got := applied(written(sink)); got != want {
				t.Errorf("got %s, want %s: %q", got, want, written(sink))
			}
		})
	}
}

// Orders move between customers, and customers change. No order ever leaves the result, so the sink gets no delete.
func TestJoinUpdatesDeleteNoKey(t *testing.T) {
	for seed := range uint64(4) {
		rng, orders, customers := rand.New(rand.NewPCG(seed, 0)), map[int]int{}, map[int]int{}
		var a, b, want []string
		for i := range 600 {
			order, customer := rng.IntN(200), i%3
			orders[order], customers[customer] = rng.IntN(3), i
			if a = append(a, fmt.Sprint("> ", order, orders[order])); i%50 < 3 || i > 596 {
				b = append(b, fmt.Sprint("> ", customer, i))
			}
		}
		for order, customer := range orders {
			want = append(want, fmt.Sprint(order, customers[customer]))
		}
		c := tables{}
		c.source(t, plan.Upserts, "a (id INT "+primary+", c INT)", strings.Join(a, ","))
		c.source(t, plan.Upserts, "b (id INT "+primary+", w INT)", strings.Join(b, ","))
		sink := c.sink(t, "o (id INT "+primary+", w INT)", plan.Sink{KeyDeletes: true})
		runJob(t, c.job(t, "INSERT INTO o SELECT a.id, w FROM a JOIN b ON a.c = b.id"), 1+int(seed))
		got := written(sink)
		if at := slices.IndexFunc(got, func(m string) bool { return strings.HasSuffix(m, "gone") }); at >= 0 {
			t.Errorf("seed %d: %s", seed, got[at])
		}
		if applied(got) != applied(want) {
			t.Errorf("seed %d:\ngot  %s\nwant %s", seed, applied(got), applied(want))
		}
	}
}

func TestNullRowtimes(t *testing.T) {
	c := tables{}
	c.source(t, plan.Appends, "t (id INT, ts TIMESTAMP(3), WATERMARK FOR ts AS ts)", "+ 1 1, + 2 -, + 3 3")
	const window = " SELECT COUNT(*) FROM TABLE(TUMBLE(TABLE v, DESCRIPTOR(ts), INTERVAL '1' DAY)) GROUP BY window_start, window_end"
	for query, rows := range map[string]int{
		"SELECT id FROM t": 3, "SELECT id FROM t WHERE ts IS NOT NULL": 2,
		"WITH v AS (SELECT * FROM t WHERE ts IS NOT NULL)" + window: 1, "WITH v AS (SELECT * FROM t WHERE id > 1)" + window: 0,
	} {
		got, err := c.run(t, query, plan.Settings{}, 1)
		if fails := err != nil && strings.Contains(err.Error(), "the rowtime column has a null"); len(got) != rows || fails != (rows == 0) {
			t.Errorf("%s: %q, %v", query, got, err)
		}
	}
}

// Running jobs of release 07794da keep their fingerprint, so a new binary recovers them. An upgrade loses no state that they need.
func TestUpsertJobsOfTheRelease(t *testing.T) {
	for query, released := range map[string]string{
		"SELECT * FROM a":                                   "f32fd0046d86b573",
		"SELECT id, v + 1 FROM a WHERE v > 0":               "fe7c6151dfac65fe",
		"SELECT a.id, b.v FROM a JOIN a AS b ON a.v = b.id": "8f7e50f045688527",
		"SELECT a.id, r FROM (SELECT *, RAND_INTEGER(9) AS r FROM a) a JOIN a AS b ON a.v = b.id": "6aafcb275a73846a",
	} {
		describe := func(options plan.Sink) *jobgraph.Description {
			c := tables{}
			c.source(t, plan.Upserts, "a (id INT "+primary+", v INT)", "> 1 1")
			c.sink(t, "o (id BIGINT "+primary+", v INT)", options)
			built, err := c.job(t, "INSERT INTO o "+query).Build("sql")
			if err != nil {
				t.Fatal(err)
			}
			g, err := built.BuildFor(jobgraph.Options{})
			if err != nil {
				t.Fatal(err)
			}
			if g.Fingerprint != released {
				t.Errorf("%s: the fingerprint is %s, and was %s", query, g.Fingerprint, released)
			}
			d, err := g.Describe()
			if err != nil {
				t.Fatal(err)
			}
			return d
		}
		stateful, now := describe(plan.Sink{}), describe(plan.Sink{KeyDeletes: true})
		if lost := plan.Compare(stateful, now).Lost(); len(lost) > 0 {
			t.Errorf("%s: lost %q", query, lost)
		}
	}
}
