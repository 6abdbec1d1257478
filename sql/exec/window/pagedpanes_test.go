package window

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/internal/overflow"
	"github.com/weirstream/weir/sql/exec/internal/overflow/overflowtest"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state/keyed"
)

var (
	// valueTypes are a key, a number, a word, a time and the share of PERCENTILE.
	valueTypes   = append(slices.Clone(countedTypes), exectest.Double)
	sessions     = opspec.WindowSpec{Kind: opspec.Session, Size: 8, Rowtime: 3}
	valueWindows = []opspec.WindowSpec{
		sessions,
		{Kind: opspec.Session, Size: 8, Rowtime: -1},
		{Kind: opspec.Tumble, Size: 60, Rowtime: -1},
		{Kind: opspec.Hop, Size: 60, Step: 10, Rowtime: -1},
		{Kind: opspec.Cumulate, Size: 120, Step: 10, Offset: 3, Rowtime: -1},
		hop,
		cumulate,
	}
)

// tinyParts is overflowtest.TinySets, and also merges and emits only a few values at once.
func tinyParts(t *testing.T) {
	overflowtest.TinySets(t)
	old := partBytes
	partBytes = 100
	t.Cleanup(func() { partBytes = old })
}

func valueAggregates(t *testing.T) (all []opspec.Aggregate) {
	add := func(name string, distinct bool, columns ...int) {
		c := aggregate.Call{Name: name, Distinct: distinct}
		for _, k := range columns {
			c.Args = append(c.Args, valueTypes[k])
		}
		a := exectest.AggregateOf(t, 0, c)
		a.Args, a.Name = columns, fmt.Sprint(name, distinct, columns)
		all = append(all, a)
	}
	add("COUNT", true, 1)
	add("PERCENTILE", false, 1, 4)
	add("COUNT", true, 2)
	add("SUM", true, 1)
	add("PERCENTILE", true, 1, 4)
	add("LISTAGG", true, 2)
	add("FIRST_VALUE", false, 1)
	add("SUM", false, 1)
	return all
}

// aggregating opens window aggregates of valueTypes, and remembers the latest one.
type aggregating struct {
	window opspec.WindowSpec
	calls  []opspec.Aggregate
	last   *paneAggregate
}

func (a *aggregating) new() operators.Operator {
	op := NewAggregate(opspec.PaneSpec{Types: valueTypes, Keys: []int{0}, Window: a.window, Aggregates: a.calls})
	if buffered, ok := op.(*bufferedHop); ok {
		a.last = buffered.paneAggregate
	} else {
		a.last = op.(*paneAggregate)
	}
	result := []types.Type{exectest.Integer, exectest.Datetime, exectest.Datetime, exectest.Datetime}
	return exectest.InBatches(exectest.ByRow(op, append(result, opspec.ResultTypes(a.calls)...), valueTypes))
}

func (a *aggregating) trees() int {
	if a.last.pages.trees == nil {
		return 0
	}
	return len(a.last.pages.trees.Trees())
}

// valueRows has rows so far out of order that sessions often merge, and pauses in which all windows end. Some rows are late.
func valueRows(rng *rand.Rand, batches int) (script []ot.Event) {
	now := flow.Time(10_000)
	for range batches {
		var batch []exectest.Change
		for range 1 + rng.IntN(6) {
			number := []string{"-", "0", fmt.Sprint(rng.IntN(80) - 20)}[min(2, rng.IntN(15))]
			word := []string{"-", "a", "ab", fmt.Sprint("w", rng.IntN(30))}[min(3, rng.IntN(9))]
			key, ms := rng.IntN(8)/6*rng.IntN(3), int(now)+rng.IntN(250)-20
			batch = append(batch, exectest.Inserted(fmt.Sprint(key, " ", number, " ", word, " ", ms, " 0.3")))
		}
		script = append(script, ot.Clock(now), ot.Watermark(0, now), ot.Record(0, batch, 0))
		now += flow.Time(rng.IntN(6) + 40*(rng.IntN(30)/29) + 400*(rng.IntN(100)/99))
	}
	return append(script, ot.Clock(now+1000), ot.Watermark(0, now+1000))
}

// Between the rounds, the aggregates are dropped and added again, and change places.
func TestPagedPanesChangeNothing(t *testing.T) {
	tinyParts(t)
	all := valueAggregates(t)
	for _, window := range valueWindows {
		for seed := range *overflowSeeds {
			t.Run(fmt.Sprint(window.Kind, window.Rowtime, "/", seed), func(t *testing.T) {
				a := &aggregating{window: window}
				exectest.CheckOverflow(t, valueRows(rand.New(rand.NewPCG(uint64(seed), 0)), 200), func(round int) operators.Operator {
					a.calls = slices.Clone(all)
					switch {
					case round == 2 && seed%4 == 3:
						a.calls = a.calls[5:]
					case round == 2:
						a.calls = slices.Delete(a.calls, seed%5, seed%5+1)
					case round > 5:
						slices.Reverse(a.calls)
					}
					return a.new()
				}, a.trees, exectest.AnyOrder)
				if n := a.trees(); n > 0 {
					t.Errorf("%d trees have outlived their windows", n)
				}
			})
		}
	}
}

func TestStoredPanePagesAreRestored(t *testing.T) {
	tinyParts(t)
	a := &aggregating{window: sessions, calls: valueAggregates(t)}
	exectest.CheckStored(t, "testdata/pagedpanes.snapshot", valueRows(rand.New(rand.NewPCG(1, 2)), 80), a.new, a.trees, exectest.AnyOrder)
}

// newValues has n rows of one key with the same time, whose numbers are scattered and all different.
func newValues(from, n int, ms int64) ot.Event {
	batch := make([]exectest.Change, n)
	for i := range batch {
		batch[i] = exectest.Inserted(fmt.Sprint("0 ", 1+(from+i)*7919%1_000_003, " a ", ms, " 0.5"))
	}
	return ot.Record(0, batch, 0)
}

// The bounds for a key of any size, and for a change of a few rows.
const maxEntryBytes, maxVisits = 1000, 200

const quietRows = 8

// beQuiet takes a few checkpoints, with a repeated row before each. A large key is then paged.
func beQuiet(h *ot.Harness) {
	for range quietRows {
		h.Do(newValues(0, 1, 1000))
		h.Snapshot()
	}
}

// Each change merges a new session into the large one: in turn an earlier one, and a later one.
func TestAChangeOfALargeSessionIsCheap(t *testing.T) {
	const batches, rows = 20, 1000
	a := &aggregating{window: sessions, calls: valueAggregates(t)[:2]}
	h := ot.Open(t, ot.Setup{New: a.new, Disk: true, Memory: 256 << 10, CheckpointInterval: time.Millisecond})
	for i := range batches {
		h.Do(newValues(i*rows, rows, 1000))
	}
	beQuiet(h)
	values, first, last := batches*rows, int64(1000), int64(1000)
	for i := range 20 {
		far, between := last+14, last+7
		if i%2 == 0 {
			far, between = first-14, first-7
		}
		first, last = min(first, far), max(last, far)
		before := a.last.pages.trees.Visits
		h.Do(newValues(values, 1, far), newValues(values+1, 1, between), newValues(i, 1, between))
		values += 2
		visits := a.last.pages.trees.Visits - before
		entry := a.last.codec().Encode(nil, a.last.table.Find(a.last.batchKeys.Keys[0]))
		if visits > maxVisits || len(entry) > maxEntryBytes {
			t.Errorf("change %d has read %d pages, and left an entry of %d bytes", i, visits, len(entry))
		}
		h.Snapshot()
	}
	h.Do(ot.Watermark(0, 10_000))
	var count int
	out := ot.Take[exectest.Change](h, 0)
	if _, err := fmt.Sscan(out[0].Row, new(int), new(int), new(int), new(int), &count); err != nil || len(out) != 1 || count != values {
		t.Errorf("the results are %v, with %d values", out, values)
	}
}

// No single pane is large, but together they exceed the budget many times.
func TestTheWindowsOfALargeKeyStayWithinTheBudget(t *testing.T) {
	const panes, rows, budget = 30, 1000, 256 << 10
	old := overflow.MaxSetBytes
	overflow.MaxSetBytes = func(*keyed.Store, int) int { return budget / 8 } // it has a minimum otherwise
	t.Cleanup(func() { overflow.MaxSetBytes = old })
	for _, kind := range []opspec.WindowKind{opspec.Hop, opspec.Cumulate} {
		a := &aggregating{window: opspec.WindowSpec{Kind: kind, Size: 10 * panes, Step: 10, Rowtime: -1}, calls: valueAggregates(t)[:1]}
		h := ot.Open(t, ot.Setup{New: a.new, Disk: true, Memory: budget})
		for i := range panes {
			h.Do(newValues(i*rows, rows, 0), newValues(0, 10, 0))
			size := a.last.pages.measure(a.last.table.Find(a.last.batchKeys.Keys[0]), &a.last.pages.calls[0])
			h.Do(ot.Clock(flow.Time(10*i + 10)))
			if pages := a.last.pages.trees.InMemory(); size.Bytes > budget/4 || pages > budget>>9 {
				t.Errorf("%v: after pane %d, sets of %d bytes and %d pages are in memory", kind, i, size.Bytes, pages)
			}
		}
		out, want := ot.Take[exectest.Change](h, 0), fmt.Sprint("0 0 300 299 ", panes*rows)
		if got := out[len(out)-1].Row; got != want {
			t.Errorf("%v: the last result is %s, and not %s", kind, got, want)
		}
	}
}
