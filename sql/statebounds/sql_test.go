package statebounds

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/blackhole"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/aggregation"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/remote"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/types"
)

const (
	tumble   = "TABLE(TUMBLE(TABLE a, DESCRIPTOR(ts), INTERVAL '2' SECOND))"
	twoSteps = "INTERVAL '1' SECOND, INTERVAL '2' SECOND))"
	windows  = " GROUP BY k, window_start, window_end"
	byRange  = " RANGE BETWEEN INTERVAL '1' SECOND PRECEDING AND CURRENT ROW) FROM a"
	never    = " MEASURES A.id AS m PATTERN (A+ B) %s DEFINE B AS B.id < 0)"
	within   = "WITHIN INTERVAL '1' SECOND"
)

func topN(table, over string, n int) string {
	return fmt.Sprintf("SELECT id FROM (SELECT *, ROW_NUMBER() OVER (%s) AS n FROM %s) WHERE n <= %d", over, table, n)
}

func match(key, order, limit string) string {
	return fmt.Sprintf("SELECT m FROM a MATCH_RECOGNIZE (PARTITION BY %s ORDER BY %s"+never, key, order, limit)
}

func windowJoin(kind, left string) string {
	return "SELECT l.k, r.id FROM (" + left + ") l " + kind + " JOIN (SELECT * FROM " + tumble + ") r " +
		"ON l.k = r.k AND l.window_start = r.window_start AND l.window_end = r.window_end"
}

func intervalJoin(kind, key, at string) string {
	return fmt.Sprintf("SELECT l.id, r.id FROM a l %s JOIN b r ON l.%[2]s = r.%[2]s AND r.id = l.id + 1 AND "+
		"r.%[3]s BETWEEN l.%[3]s - INTERVAL '0.1' SECOND AND l.%[3]s + INTERVAL '0.1' SECOND", kind, key, at)
}

// boundedQueries need no time to live. EXPLAIN must name the bound. The tables are described at catalog.
var boundedQueries = map[exec.Bound]map[string]string{
	exec.BoundByWindow: {
		"tumble":                "SELECT k, SUM(id) FROM " + tumble + windows,
		"tumble distinct":       "SELECT k, COUNT(DISTINCT s), LISTAGG(s) FROM " + tumble + windows,
		"tumble by clock":       "SELECT k, SUM(id) FROM TABLE(TUMBLE(TABLE a, DESCRIPTOR(pt), INTERVAL '2' SECOND))" + windows,
		"hop":                   "SELECT k, SUM(id) FROM TABLE(HOP(TABLE a, DESCRIPTOR(ts), " + twoSteps + windows,
		"hop by clock":          "SELECT k, SUM(id) FROM TABLE(HOP(TABLE a, DESCRIPTOR(pt), " + twoSteps + windows,
		"cumulate":              "SELECT k, SUM(id) FROM TABLE(CUMULATE(TABLE a, DESCRIPTOR(ts), " + twoSteps + windows,
		"session":               "SELECT k, SUM(id) FROM TABLE(SESSION(TABLE a PARTITION BY k, DESCRIPTOR(ts), INTERVAL '1' SECOND))" + windows,
		"session rows":          "SELECT * FROM TABLE(SESSION(TABLE a PARTITION BY k, DESCRIPTOR(ts), INTERVAL '1' SECOND))",
		"session by clock":      "SELECT * FROM TABLE(SESSION(TABLE a PARTITION BY k, DESCRIPTOR(pt), INTERVAL '1' SECOND))",
		"window top-n":          topN(tumble, "PARTITION BY window_start, window_end, k ORDER BY id", 2),
		"window join":           windowJoin("FULL", "SELECT * FROM "+tumble),
		"window join of groups": windowJoin("", "SELECT k, window_start, window_end FROM "+tumble+windows),
	},
	exec.BoundByWatermark: {
		"interval join":          intervalJoin("", "k", "ts"),
		"outer interval join":    intervalJoin("FULL", "k", "ts"),
		"interval join, hot key": intervalJoin("LEFT", "hot", "ts"),
		"over range":             "SELECT SUM(id) OVER (PARTITION BY k ORDER BY ts" + byRange,
		"over range, hot key":    "SELECT MAX(id) OVER (PARTITION BY hot ORDER BY ts" + byRange,
		"match":                  match("k", "ts", within),
		"match, hot key":         match("hot", "ts", "WITHIN INTERVAL '0.1' SECOND"),
		"sort":                   "SELECT id FROM a ORDER BY ts",
	},
	exec.BoundByClock: {
		"interval join by clock": intervalJoin("LEFT", "k", "pt"),
		"over range by clock":    "SELECT SUM(id) OVER (PARTITION BY k ORDER BY pt" + byRange,
		"filter by clock":        "SELECT id FROM a WHERE ts > LOCALTIMESTAMP - INTERVAL '2' SECOND",
		"match by clock":         match("k", "pt", within),
	},
	exec.BoundByTTL: {
		"temporal join with a hint": "SELECT /*+ STATE_TTL('u' = '2s') */ a.id, u.s FROM a JOIN " +
			"versions FOR SYSTEM_TIME AS OF a.ts AS u ON a.id = u.id",
	},
	exec.BoundBySize: {
		"global aggregate": "SELECT COUNT(*), MAX(s), LAST_VALUE(s) FROM a",
		"limit":            "SELECT id FROM a ORDER BY id DESC LIMIT 3",
		"offset":           "SELECT id FROM a ORDER BY id OFFSET 2 ROWS",
		"over rows":        "SELECT LAG(id) OVER (ORDER BY ts) FROM a",
	},
}

// expiringQueries grow without a time to live, and not with one.
var expiringQueries = map[string]string{
	"multi-way join":         "SELECT /*+ MULTI_JOIN */ l.id, r.s, x.s FROM a l JOIN b r ON l.id = r.id JOIN b x ON l.k = x.id",
	"group":                  "SELECT k, SUM(id) FROM a GROUP BY k",
	"distinct integers":      "SELECT hot, COUNT(DISTINCT id) FROM a GROUP BY hot",
	"distinct strings":       "SELECT COUNT(DISTINCT s) FILTER (WHERE hot > 0), SUM(DISTINCT id * 0.5e0) FROM a",
	"distinct changes":       "SELECT hot, COUNT(DISTINCT id) FROM growing GROUP BY hot",
	"min and max of changes": "SELECT hot, MIN(id), MAX(s), MAX(id * 0.5e0) FROM growing GROUP BY hot",
	"select distinct":        "SELECT DISTINCT k FROM a",
	"intersect":              "SELECT k FROM a INTERSECT SELECT id FROM b",
	"except all":             "SELECT k FROM a EXCEPT ALL SELECT id FROM b",
	"join":                   "SELECT l.id, r.s FROM a l JOIN b r ON l.k = r.k",
	"full join":              "SELECT l.id, r.s FROM a l FULL JOIN b r ON l.k = r.id",
	"join, hot key":          "SELECT l.id, r.s FROM a l LEFT JOIN b r ON l.hot = r.hot + 3",
	"three tables":           "SELECT l.id, r.s, x.s FROM a l LEFT JOIN b r ON l.k = r.id LEFT JOIN b x ON l.id = x.id",
	"semi join":              "SELECT id FROM a WHERE k IN (SELECT id FROM b)",
	"anti join":              "SELECT id FROM a WHERE NOT EXISTS (SELECT 1 FROM b WHERE b.id = a.k)",
	"scalar subquery":        "SELECT (SELECT s FROM b WHERE b.id = a.k) FROM a",
	"top-n":                  topN("a", "PARTITION BY k ORDER BY id", 2),
	"top-n of changes":       topN("growing", "PARTITION BY hot ORDER BY id DESC", 2),
	"first row":              topN("a", "PARTITION BY k ORDER BY ts", 1),
	"last row":               topN("a", "PARTITION BY k ORDER BY pt DESC", 1),
	"over all rows":          "SELECT SUM(id) OVER (PARTITION BY k ORDER BY ts) FROM a",
	"over some rows":         "SELECT SUM(id) OVER (PARTITION BY k ORDER BY pt ROWS 2 PRECEDING) FROM a",
	"normalize":              "SELECT id, s FROM keyed",
	"lookup":                 "SELECT g.id, d.s FROM growing g JOIN b FOR SYSTEM_TIME AS OF g.pt AS d ON g.k = d.id",
	"materializer":           "INSERT INTO target SELECT k, s FROM growing",
	"materializer, hot key":  "INSERT INTO target SELECT hot, s FROM growing",
	"non-deterministic column": "INSERT INTO target SELECT id, u FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY hot ORDER BY id) AS n " +
		"FROM (SELECT *, UUID() AS u FROM growing)) WHERE n <= 2",
	"remembered results": "SELECT id, UUID() AS u FROM growing",
}

// retractedQueries are declared unbounded, but their input retracts each row after a while.
var retractedQueries = map[string]string{
	"remembered filter": "SELECT id FROM changes WHERE RAND() < 2",
	"group":             "SELECT k, SUM(id) FROM changes GROUP BY k",
	"values":            "SELECT hot, COUNT(DISTINCT id), MAX(id), MIN(s), FIRST_VALUE(s), LAST_VALUE(id) FROM changes GROUP BY hot",
	"select distinct":   "SELECT DISTINCT k FROM changes",
	"intersect":         "SELECT k FROM changes INTERSECT ALL SELECT id FROM upserts",
	"join":              "SELECT l.id, r.s FROM changes l FULL JOIN upserts r ON l.k = r.id",
	"join, hot key":     "SELECT l.id, r.s FROM changes l LEFT JOIN upserts r ON l.hot = r.hot + 3",
	"multi-way join":    "SELECT l.id, r.s, x.s FROM changes l LEFT JOIN upserts r ON l.k = r.id LEFT JOIN upserts x ON l.id = x.id",
	"multi-way join, hot key": "SELECT l.id, r.s, x.s FROM changes l LEFT JOIN upserts r ON l.hot = r.hot + 3 " +
		"LEFT JOIN upserts x ON l.s = x.s AND l.hot = x.hot LEFT JOIN upserts y ON l.hot = y.id - 5000000",
	"scalar subquery": "SELECT (SELECT s FROM upserts u WHERE u.k = c.id AND MOD(u.id, 2) = 0) FROM changes c",
	"top-n":           topN("changes", "PARTITION BY k ORDER BY id", 1),
	"top-n, hot key":  topN("changes", "PARTITION BY hot ORDER BY id DESC", 2),
	"over":            "SELECT SUM(id) OVER (PARTITION BY k ORDER BY id) FROM changes",
	"temporal join":   "SELECT a.id, u.s FROM a JOIN upserts FOR SYSTEM_TIME AS OF a.ts AS u ON a.id = u.id",
	"lookup":          "SELECT c.id, d.s FROM changes c JOIN b FOR SYSTEM_TIME AS OF c.pt AS d ON c.k = d.id",
	"materializer":    "INSERT INTO target SELECT k, s FROM changes",
	"filter by clock": "SELECT id FROM changes WHERE ts < LOCALTIMESTAMP",
	"mirrored rows":   "SELECT * FROM mirrored",
	"stored rows":     "INSERT INTO stored SELECT id, s FROM changes",
	"stored groups":   "INSERT INTO totals SELECT id, CAST(COUNT(*) AS STRING) FROM changes GROUP BY id",
}

// endlessQueries grow in spite of a time to live, which must be reported.
var endlessQueries = map[string]string{
	"list":                 "SELECT hot, CARDINALITY(ARRAY_AGG(id)) FROM a WHERE MOD(id, 4) = 0 GROUP BY hot",
	"last value":           "SELECT hot, LAST_VALUE(s) FROM growing GROUP BY hot",
	"distinct over":        "SELECT COUNT(DISTINCT id) OVER (PARTITION BY hot ORDER BY ts) FROM a",
	"over changes":         "SELECT SUM(id) OVER (PARTITION BY hot ORDER BY id) FROM growing",
	"offset":               "SELECT id FROM growing ORDER BY id OFFSET 2 ROWS",
	"match without within": match("k", "ts", ""),
	"stored rows":          "INSERT INTO stored SELECT id, s FROM a",
	"temporal join":        "SELECT a.id, u.s FROM a JOIN versions FOR SYSTEM_TIME AS OF a.ts AS u ON a.id = u.id",
}

const timeToLive = 2 * time.Second

func sqlScenarios() (all []scenario) {
	for bound, queries := range sorted(boundedQueries) {
		for name, text := range sorted(queries) {
			q := query{text: text, bound: bound}
			all = append(all, scenario{name: "sql/" + name, build: q.build, drains: bound != exec.BoundBySize})
		}
	}
	for name, text := range sorted(expiringQueries) {
		all = append(all,
			scenario{name: "sql/no ttl/" + name, build: query{text: text, bound: exec.Unbounded}.build, grows: true},
			scenario{name: "sql/ttl/" + name, build: query{text: text, bound: exec.BoundByTTL, ttl: timeToLive}.build, drains: true})
	}
	for name, text := range sorted(retractedQueries) {
		all = append(all, scenario{name: "sql/retracted/" + name, build: query{text: text, bound: exec.Unbounded}.build})
	}
	for name, text := range sorted(endlessQueries) {
		q := query{text: text, bound: exec.Unbounded, ttl: timeToLive}
		all = append(all, scenario{name: "sql/ttl ignored/" + name, build: q.build, grows: true})
	}
	return append(all,
		scenario{name: "sql/worker/aggregate", build: afterScan(workerGroup), drains: true},
		scenario{name: "sql/worker/process", build: afterScan(workerProcess), drains: true})
}

// query is a statement with the bound that its plan must declare.
type query struct {
	text  string
	bound exec.Bound
	ttl   time.Duration
}

// version is that of the streaming planner: the one with multi-way joins for a query that could have one.
func (q query) version() int {
	if strings.Count(q.text, " JOIN ") > 1 {
		return plan.StreamingV4
	}
	return plan.StreamingV1
}

func (q query) plan(t *testing.T, in *input) (*plan.Job, *jobgraph.Graph) {
	job := plan.NewJob(catalog{in}, plan.Settings{TTL: q.ttl, RememberLookups: true, MaintainsClock: true, StreamingVersion: q.version()})
	switch s := parse(t, q.text).(type) {
	case *ast.Insert:
		if err := job.Insert(s); err != nil {
			t.Fatal(err)
		}
	case *ast.QueryStatement:
		planned, err := job.Query(s.Query)
		if err != nil {
			t.Fatal(err)
		}
		job.To(planned, "result", blackhole.Sink[column.Batch]())
	}
	built, err := job.Build("bounds")
	if err != nil {
		t.Fatal(err)
	}
	return job, built.Graph()
}

// build also compares what the plan declares with what the scenario expects.
func (q query) build(t *testing.T, in *input) *jobgraph.Graph {
	job, graph := q.plan(t, in)
	if text := job.Explain(false); !strings.Contains(text, "stateBound=["+string(q.bound)+"]") {
		t.Errorf("no operator has the bound %q:\n%s", q.bound, text)
	}
	growth := job.Growth()
	// A materialized table over a changing one is expected to grow with it, and gets no warning.
	expected := q.text == retractedQueries["stored rows"] || q.text == retractedQueries["stored groups"]
	if len(growth) > 0 != (q.bound == exec.Unbounded && !expected) {
		t.Errorf("reported as unbounded: %v", growth)
	}
	for _, g := range growth {
		if g.IgnoresTTL != (q.ttl > 0) || g.Keeps == "" || g.Cure == "" {
			t.Errorf("with a time to live of %v, the report is %+v", q.ttl, g)
		}
	}
	return graph
}

func parse(t *testing.T, text string) ast.Statement {
	all, err := parser.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return all[0].Statement
}

// catalog has these tables, all with the same rows:
//
//   - a and b are append-only. versions is too, and has a primary key.
//   - changes retracts each row after liveRows others, and upserts deletes it by key.
//   - growing and keyed are the same kinds of changelog, but retract nothing.
//   - target takes upserts, and stored, totals and mirrored are materialized tables.
type catalog struct{ in *input }

func (c catalog) Relation(name ast.Name, _ []ast.Hint) (*plan.Relation, error) {
	n := name.Last()
	columns := "id BIGINT NOT NULL, k BIGINT, hot BIGINT, s STRING, ts TIMESTAMP(3), pt AS PROCTIME(), WATERMARK FOR ts AS ts"
	kind := map[string]plan.Changelog{"changes": plan.Retracts, "growing": plan.Retracts, "upserts": plan.Upserts, "keyed": plan.Upserts}[n]
	if n == "target" || n == "stored" || n == "totals" || n == "mirrored" {
		columns = "id BIGINT NOT NULL, s STRING"
	}
	if kind == plan.Upserts || n == "versions" || n == "target" {
		columns += ", PRIMARY KEY (id) NOT ENFORCED"
	}
	all, err := parser.Parse("CREATE TABLE " + n + " (" + columns + ")")
	if err != nil {
		return nil, err
	}
	t := table{c.in, kind, n == "changes" || n == "upserts"}
	relation := &plan.Relation{Path: []string{n}, Table: all[0].Statement.(*ast.CreateTable), Connector: t}
	if n == "stored" || n == "mirrored" {
		relation.Connector = storedTable{t, nil}
	} else if n == "totals" {
		relation.Connector = storedTable{t, []int{0}}
	}
	return relation, nil
}

type storedTable struct {
	table
	key []int
}

func (t storedTable) Write(plan.Write) (*plan.Sink, error) {
	return &plan.Sink{Changelog: plan.Retracts, Stored: true, StoredBy: t.key}, nil
}

// Scan gives each id a bucket with one row of nulls, and empties it after liveRows others.
func (t storedTable) Scan() (*plan.Scan, error) {
	buckets := source[column.Batch]{t.in, func(from, to int64, emit func(*column.Batch, flow.Time)) {
		b := column.Builder{Types: []types.Type{bigint, types.Of(types.Varbinary)}}
		for id := from; id < to; id++ {
			b.Row(operators.Insert, id, "\x02\x03\x02")
			b.Row(operators.Insert, id-liveRows, "")
		}
		emit(&b.Batch, flow.MinTime)
	}}
	return &plan.Scan{Mirrored: true, Source: func([]plan.Column) (connectors.Source[column.Batch], error) { return buckets, nil }}, nil
}

type table struct {
	in       *input
	kind     plan.Changelog
	retracts bool
}

func (t table) Write(plan.Write) (*plan.Sink, error) {
	return &plan.Sink{Changelog: plan.Upserts, Sink: blackhole.Sink[column.Batch]()}, nil
}

func (t table) Scan() (*plan.Scan, error) {
	return &plan.Scan{
		Changelog: t.kind,
		Source: func(columns []plan.Column) (connectors.Source[column.Batch], error) {
			return source[column.Batch]{t.in, func(from, to int64, emit func(*column.Batch, flow.Time)) {
				emit(t.rows(columns, from, to), flow.MinTime)
			}}, nil
		},
		Lookup: func(columns []plan.Column, _ []int) (plan.Lookup, error) {
			return lookup{table{}.rows(columns, 0, 1)}, nil
		},
	}, nil
}

func (t table) rows(columns []plan.Column, from, to int64) *column.Batch {
	var b column.Builder
	for _, c := range columns {
		b.Types = append(b.Types, c.Type)
	}
	row := make([]types.Value, len(columns))
	add := func(op operators.Op, e event) {
		for i, c := range columns {
			switch c.Name {
			case "id":
				row[i] = e.ID
			case "k":
				row[i] = e.Key
			case "hot":
				row[i] = e.Hot
			case "s":
				row[i] = strconv.FormatInt(1_000_000+e.ID, 10)
			case "ts":
				row[i] = int64(e.time()) * 1000
			}
		}
		b.Row(op, row...)
	}
	for id := from; id < to; id++ {
		if add(operators.Insert, eventOf(id)); t.retracts && id >= liveRows {
			add(operators.Delete, eventOf(id-liveRows))
		}
	}
	return &b.Batch
}

// lookup finds the same row for every key.
type lookup struct{ row *column.Batch }

func (l lookup) Open() (plan.LookupConn, error) { return l, nil }
func (l lookup) Close() error                   { return nil }

func (l lookup) Find(keys *column.Batch, found func(i int, rows *column.Batch)) error {
	for i := range keys.N {
		found(i, l.row)
	}
	return nil
}

var bigint = types.Of(types.BigInt)

// afterScan runs an operator that the planner makes only for functions in a worker. Its input is the column k.
func afterScan(op func() operators.Operator) func(t *testing.T, in *input) *jobgraph.Graph {
	return func(t *testing.T, in *input) *jobgraph.Graph {
		_, g := query{text: "SELECT k FROM a"}.plan(t, in)
		sink := g.Nodes[len(g.Nodes)-1]
		sink.Kind, sink.New = "worker", op
		return g
	}
}

func workerGroup() operators.Operator {
	count, _ := aggregate.Bind(aggregate.Call{Name: "COUNT"}) // it takes no argument
	return aggregation.NewRemoteGroup(opspec.GroupSpec{
		Types: []types.Type{bigint}, Keys: []int{0}, DueColumn: -1, TTL: flow.Duration(timeToLive),
		Aggregates: []opspec.Aggregate{{Func: count, Filter: -1, Type: bigint, Name: "count"}},
	}, "k")
}

// workerProcess has a fake of a worker's function, which gives each key state and clears it in a timer.
func workerProcess() operators.Operator {
	function := func(c *opspec.ProcessCall) (*opspec.ProcessReply, error) {
		reply, state := &opspec.ProcessReply{Watermark: flow.MinTime}, ""
		for k := range c.States {
			if c.Rows != nil {
				state = "state"
				reply.Timers = append(reply.Timers, opspec.ProcessTimer{Key: k, Time: c.Now + roundTime, Domain: operators.ProcessingTime})
			}
			reply.Changed, reply.States = append(reply.Changed, int64(k)), append(reply.States, state)
		}
		return reply, nil
	}
	return remote.NewProcess(opspec.ProcessSpec{
		Input: []types.Type{bigint}, Keys: []int{0}, Keyed: true,
		Open: func(*operators.Context) func(*opspec.ProcessCall) (*opspec.ProcessReply, error) { return function },
	})
}

// sorted visits a map in the order of its keys.
func sorted[K cmp.Ordered, V any](m map[K]V) iter.Seq2[K, V] {
	return func(yield func(K, V) bool) {
		for _, k := range slices.Sorted(maps.Keys(m)) {
			if !yield(k, m[k]) {
				return
			}
		}
	}
}
