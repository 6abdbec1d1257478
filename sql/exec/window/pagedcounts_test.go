package window

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/internal/overflow/overflowtest"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/types"
)

var overflowSeeds = flag.Int("overflow.seeds", 4, "the scripts of TestPagedCountsChangeNothing")

var (
	countedTypes = []types.Type{exectest.Integer, exectest.Integer, exectest.Text, exectest.Datetime}
	allCounts    = []opspec.Aggregate{distinctCount("number", 1), distinctCount("word", 2), distinctCount("both", 1, 2)}
	hop          = opspec.WindowSpec{Kind: opspec.Hop, Size: 60, Step: 10, Rowtime: 3}
	cumulate     = opspec.WindowSpec{Kind: opspec.Cumulate, Size: 120, Step: 10, Offset: 3, Rowtime: 3}
)

// counting opens window aggregates of countedTypes, and remembers the latest one.
type counting struct {
	window opspec.WindowSpec
	counts []opspec.Aggregate
	last   *paneAggregate
}

func (c *counting) new() operators.Operator {
	op := NewAggregate(opspec.PaneSpec{Types: countedTypes, Keys: []int{0}, Window: c.window, Counts: c.counts})
	c.last = op.(*paneAggregate)
	result := []types.Type{exectest.Integer, exectest.Datetime, exectest.Datetime, exectest.Datetime}
	result = append(result, slices.Repeat([]types.Type{exectest.Integer}, len(c.counts))...)
	return exectest.InBatches(exectest.ByRow(op, result, countedTypes))
}

func (c *counting) trees() int { return len(c.last.counts.pages.trees.Trees()) }

// countedRows has rows out of order, of which some are late, and pauses in which all windows end.
func countedRows(rng *rand.Rand, batches int) (script []ot.Event) {
	now := int64(100)
	for range batches {
		var batch []exectest.Change
		for range 1 + rng.IntN(6) {
			word := []string{"-", "a", "ab", "b", fmt.Sprint("w", rng.IntN(30))}[min(4, rng.IntN(9))]
			batch = append(batch, exectest.Inserted(fmt.Sprint(rng.IntN(8)/6*rng.IntN(3), rng.IntN(40), " ", word, " ", now+rng.Int64N(200)-70)))
		}
		now += rng.Int64N(6) + 400*(rng.Int64N(100)/99)
		script = append(script, ot.Record(0, batch, 0), ot.Watermark(0, flow.Time(now)))
	}
	return append(script, ot.Watermark(0, flow.Time(now+1000)))
}

// Between the rounds, a call is dropped and added again, and the calls change places.
func TestPagedCountsChangeNothing(t *testing.T) {
	overflowtest.TinySets(t)
	for seed := range *overflowSeeds {
		c := &counting{window: []opspec.WindowSpec{hop, cumulate}[seed%2]}
		exectest.CheckOverflow(t, countedRows(rand.New(rand.NewPCG(uint64(seed), 0)), 300), func(round int) operators.Operator {
			c.counts = slices.Clone(allCounts)
			if round == 2 {
				c.counts = slices.Delete(c.counts, seed%3, seed%3+1)
			} else if round > 5 {
				slices.Reverse(c.counts)
			}
			return c.new()
		}, c.trees, exectest.AnyOrder)
		if n := c.trees(); n > 0 {
			t.Errorf("seed %d: %d trees have outlived their windows", seed, n)
		}
	}
}

func TestStoredSpansAreRestored(t *testing.T) {
	overflowtest.TinySets(t)
	c := &counting{window: hop, counts: allCounts}
	exectest.CheckStored(t, "testdata/spans1.snapshot", countedRows(rand.New(rand.NewPCG(1, 2)), 100), c.new, c.trees, exectest.AnyOrder)
}

func visitors(from, n int, ms int64) ot.Event {
	batch := make([]exectest.Change, n)
	for i := range batch {
		batch[i] = exectest.Inserted(fmt.Sprint("0 ", (from+i)*7919%1_000_003, " a ", ms))
	}
	return ot.Record(0, batch, 0)
}

func TestEndedRunsLeaveTheirTree(t *testing.T) {
	overflowtest.TinySets(t)
	c := &counting{window: hop, counts: allCounts[:1]}
	h := ot.Open(t, ot.Setup{New: c.new, Disk: true, Memory: 1 << 20})
	for i := range 200 {
		h.Do(visitors(10*i, 10, int64(10*i)), ot.Watermark(0, flow.Time(10*i)))
	}
	const live = 10 * 6
	stored := 0
	for range c.last.counts.pages.trees.Trees()[0].From("") {
		stored++
	}
	if stored < live/2 || stored > 2*live {
		t.Errorf("the tree has %d runs, of which %d are in open windows", stored, live)
	}
}

// The subtask trims the state only between calls of the operator.
func TestASweepOfRunsStaysWithinTheBudget(t *testing.T) {
	overflowtest.TinySets(t)
	const values, budget = 20_000, 64 << 10
	c := &counting{window: hop, counts: allCounts[:1]}
	h := ot.Open(t, ot.Setup{New: c.new, Disk: true, Memory: budget})
	for i := 0; i < values; i += 1000 {
		h.Do(visitors(i, 1000, int64(50*(i/(values*3/4))))) // the last quarter outlives the others
	}
	pages := c.last.counts.pages.trees
	before := pages.Visits
	c.last.fireTimers(69)
	if read, kept := pages.Visits-before, pages.InMemory(); read < values/4 || kept > budget/64 {
		t.Errorf("the sweep has read %d pages, and left %d in memory", read, kept)
	}
}

func TestALargeCoverageIsPagedOnceItIsQuiet(t *testing.T) {
	c := &counting{window: cumulate, counts: allCounts[:1]}
	h := ot.Open(t, ot.Setup{New: c.new, Disk: true, Memory: 256 << 20, CheckpointInterval: time.Millisecond})
	values := 0
	// intervals returns how many runs the key's own entry has after some checkpoints.
	intervals := func(n, rows int) int {
		for range n {
			h.Do(visitors(values, rows, 5))
			h.Snapshot()
			values += rows
		}
		runs, _ := c.last.table.Find(c.last.batchKeys.Keys[0]).counts[0].InMemory()
		return runs
	}
	if busy, quiet := intervals(3, 1000), intervals(8, 1); busy != 3000 || quiet > 10 {
		t.Errorf("the entry has %d runs while it is busy, and then %d", busy, quiet)
	}
	h.Do(visitors(0, 1000, 20), visitors(values, 1, 20), ot.Watermark(0, 25))
	out := ot.Take[exectest.Change](h, 0)
	if len(out) != 2 || out[0].Row != fmt.Sprint("0 3 13 12 ", values) || out[1].Row != fmt.Sprint("0 3 23 22 ", values+1) {
		t.Errorf("the results are %v, with %d values", out, values)
	}
}
