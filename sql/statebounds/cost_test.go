package statebounds

import (
	_ "embed"
	"flag"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors/print"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state/disk"
)

//go:embed testdata/costs.sql
var costQueries string

var (
	costQuery = regexp.MustCompile(`(?m)^-- (\w+)(: grows, because .+)?\n([^;]+);`)
	allCosts  = flag.Bool("all-costs", false, "run TestAChangeCostsTheSameInALargerTable for all queries, keys and backends")
)

// Each of two shops has enough of smallTable's orders for its key to be paged.
const smallTable, largeTable = 3000, 24_000

// cost is that of a change, for each changed row of the input and of the result.
type cost struct {
	visits, bytes float64
	fill          float64  // the visits for each order while the table fills
	warnings      []string // of the planner, about costly changes
	named         bool     // an operator has reported a costly key after the table has filled
}

func (c cost) String() string {
	return fmt.Sprintf("%.0f visits and %.0f bytes (%.0f visits to fill)", c.visits, c.bytes, c.fill)
}

func (c cost) growsTo(large cost) bool {
	return large.visits > 2*c.visits+20 || large.bytes > 2*c.bytes+1000
}

func TestAChangeCostsTheSameInALargerTable(t *testing.T) {
	for i, q := range costQuery.FindAllStringSubmatch(costQueries, -1) {
		name, exception, text := q[1], q[2] != "", q[3]
		for _, backend := range []string{disk.Runs, disk.Pebble, heap} {
			for _, keys := range []string{"skewed", "even"} {
				main := backend == disk.Runs && keys == "skewed"
				if !main && exception || !*allCosts && (!main || exception || testing.Short() && i%10 != 0) {
					continue
				}
				t.Run(name+"/"+backend+"/"+keys, func(t *testing.T) {
					small, large := costOf(t, text, backend, keys, smallTable), costOf(t, text, backend, keys, largeTable)
					t.Logf("%v, then %v", small, large)
					if grows := small.growsTo(large); grows != exception {
						t.Errorf("the cost grows: %v; the query is listed as an exception: %v", grows, exception)
					}
					if len(large.warnings) > 0 != exception || exception && !large.named {
						t.Errorf("the query is listed as an exception: %v; a key is named: %v; warnings: %q", exception, large.named, large.warnings)
					}
					if !exception && large.fill > 2*small.fill+20 {
						t.Error("filling is not linear")
					}
				})
			}
		}
	}
}

// costOf fills a query, changes its tables, restores it, and changes them again. It compares the result with that of batch mode.
func costOf(t *testing.T, text, backend, keys string, orders int64) (highest cost) {
	d := newShopDatabase(orders, map[string]int64{"skewed": 2, "even": orders / 10}[keys])
	m := &maintained{db: d, text: text, rows: multiset{}, changes: multiset{}}
	s := scenario{
		build: m.build, noWatermarks: true, interval: 200 * time.Millisecond, memory: 256 << 20,
		result: &operators.Input[column.Batch]{Record: func(b *column.Batch, _ flow.Time) { m.changes.addBatch(b, d.resultTypes) }},
	}
	m.rig = start(t, s, backend, 0, nil)
	m.step()
	highest.fill, highest.warnings = float64(m.visits())/float64(orders), m.warnings
	for _, k := range m.rig.tasks {
		k.ctx.Counters.CostlyKey.Store(nil)
	}
	for _, last := range []int64{10, orders} { // a change of an old order may change so many results that it hides a scan
		var visits, bytes []float64
		for range 11 {
			d.change(last)
			c := m.step()
			visits, bytes = append(visits, c.visits), append(bytes, c.bytes)
		}
		// Some checkpoints merge older files. Pebble compacts in the background, so most of those of a large table may have such files.
		// A key that is written whole shows in all of them.
		written := median(bytes)
		if backend == disk.Pebble && orders == largeTable {
			written = slices.Min(bytes)
		}
		highest.visits, highest.bytes = max(highest.visits, median(visits)), max(highest.bytes, written)
		highest.named = highest.named || slices.ContainsFunc(m.rig.tasks, func(k *task) bool { return k.ctx.Counters.CostlyKey.Load() != nil })
		saved := m.rig.checkpoint(true)
		m.rig.close()
		m.rig = start(t, s, backend, 0, saved)
	}
	if backend == heap { // each of its checkpoints has all state
		highest.bytes = 0
	}
	if want := m.inBatchMode(t); !maps.Equal(m.rows, want) || len(want) == 0 {
		t.Errorf("with %d orders, the %d rows differ from the %d of batch mode", orders, len(m.rows), len(want))
	}
	return highest
}

func median(values []float64) float64 { return slices.Sorted(slices.Values(values))[len(values)/2] }

// multiset counts rows by their text. It has no zeros.
type multiset map[string]int

func (s multiset) add(row string, n int) {
	s[row] += n
	if s[row] == 0 {
		delete(s, row)
	}
}

func (s multiset) addBatch(b *column.Batch, ts []types.Type) {
	for _, i := range b.Selected() {
		n := 1
		if b.Op(int(i)).Retracts() {
			n = -1
		}
		s.add(fmt.Sprint(b.Values(ts, int(i))), n)
	}
}

// maintained is a materialized table over a shopDatabase.
type maintained struct {
	rig           *rig
	db            *shopDatabase
	text          string
	rows, changes multiset
	warnings      []string
}

func (m *maintained) query(t *testing.T, job *plan.Job) *plan.Query {
	q, err := job.Query(parse(t, m.text).(*ast.QueryStatement).Query)
	if err != nil {
		t.Fatal(err)
	}
	m.db.resultTypes, m.db.resultKey = nil, q.Key()
	for _, c := range q.Columns {
		m.db.resultTypes = append(m.db.resultTypes, c.Type)
	}
	return q
}

func (m *maintained) build(t *testing.T, in *input) *jobgraph.Graph {
	m.db.in = in
	settings := plan.Settings{StreamingVersion: plan.NewestStreaming}
	m.query(t, plan.NewJob(m.db, settings))
	job := plan.NewJob(m.db, settings)
	if err := job.Insert(parse(t, "INSERT INTO stored "+m.text).(*ast.Insert)); err != nil {
		t.Fatal(err)
	}
	built, err := job.Build("cost")
	if err != nil {
		t.Fatal(err)
	}
	m.warnings = job.CostWarnings()
	return built.Graph()
}

func (m *maintained) inBatchMode(t *testing.T) multiset {
	m.db.in = nil
	rows, job := multiset{}, plan.NewJob(m.db, plan.Settings{Batch: true})
	job.To(m.query(t, job), "result", print.Sink(io.Discard, func(buf []byte, b *column.Batch, _ flow.Time) []byte {
		rows.addBatch(b, m.db.resultTypes)
		return buf
	}))
	built, err := job.Build("batch")
	if err == nil {
		_, err = local.Run(t.Context(), built, local.Config{Parallelism: 1})
	}
	if err != nil {
		t.Fatal(err)
	}
	return rows
}

// step applies the pending changes, and takes a checkpoint.
func (m *maintained) step() cost {
	const changedOrders = 3
	before := m.visits()
	m.rig.round()
	bytes := len(m.rig.checkpointSince(true, max(m.rig.last, 1)))
	changed := float64(changedOrders + len(m.changes))
	for row, n := range m.changes {
		m.rows.add(row, n)
	}
	clear(m.changes)
	clear(m.db.pending)
	return cost{visits: float64(m.visits()-before) / changed, bytes: float64(bytes) / changed}
}

// visits counts the stored rows and pages that operators have read, and the rows that they have emitted.
func (m *maintained) visits() int {
	n := m.rig.emitted
	for _, k := range m.rig.tasks {
		if op, ok := k.op.(interface{ Visits() int }); ok {
			n += op.Visits()
		}
	}
	return n
}
