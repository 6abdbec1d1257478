package aggregation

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
	"github.com/weirstream/weir/sql/exec/internal/overflow/overflowtest"
	"github.com/weirstream/weir/sql/exec/opspec"
)

// tinySets makes a set of a few values too large for memory, until the test ends.
func tinySets(t *testing.T) {
	overflowtest.TinySets(t)
	swept := minSwept
	minSwept = 1
	t.Cleanup(func() { minSwept = swept })
}

// distinctGroup opens GROUP BYs of pagingTypes, and remembers the latest one.
type distinctGroup struct {
	spec opspec.GroupSpec
	last *groupAggregate
}

func newDistinctGroup(t *testing.T, ttl flow.Time) *distinctGroup {
	return &distinctGroup{spec: opspec.GroupSpec{Types: pagingTypes, Keys: []int{0}, DueColumn: -1, TTL: ttl, Aggregates: []opspec.Aggregate{
		aggregateOver(t, aggregate.Call{Name: "COUNT", Distinct: true}, 4),
		aggregateOver(t, aggregate.Call{Name: "COUNT", Distinct: true}, 2),
		aggregateOver(t, aggregate.Call{Name: "COUNT", Distinct: true}, 1),
		aggregateOver(t, aggregate.Call{Name: "PERCENTILE", Distinct: true}, 4, 3),
	}}}
}

func (d *distinctGroup) new() operators.Operator {
	d.last = NewGroup(d.spec).(*groupAggregate)
	return exectest.InBatches(exectest.ByRow(d.last, d.last.resultTypes(), pagingTypes))
}

func (d *distinctGroup) trees() int {
	return len(d.last.overflow.trees.Trees()) + len(d.last.overflow.stamped.Trees())
}

// timedRows has batches of rows, 15 ms apart.
func timedRows(rng *rand.Rand, batches int) (script []ot.Event) {
	for i := range batches {
		var batch []exectest.Change
		for range 1 + rng.IntN(3) {
			batch = append(batch, exectest.Inserted(pagingRow(rng)))
		}
		script = append(script, ot.Clock(flow.Time(10_000+15*i)), ot.Record(0, batch, 0))
	}
	return script
}

// Between the rounds, an aggregate is dropped and added again, and a time to live may be added. At the end, it removes all groups.
func TestPagedSetsChangeNothing(t *testing.T) {
	tinySets(t)
	for seed := range 3 * *overflowSeeds {
		d, script := newDistinctGroup(t, 0), append(timedRows(rand.New(rand.NewPCG(uint64(seed), 0)), 300), ot.Clock(20_000))
		all := d.spec.Aggregates
		exectest.CheckOverflow(t, script, func(round int) operators.Operator {
			d.spec.Aggregates, d.spec.MiniBatch, d.spec.TTL = all, seed%2 == 1, 0
			if round == 6 {
				d.spec.Aggregates = slices.Delete(slices.Clone(all), seed%len(all), seed%len(all)+1)
			}
			if seed%3 == 1 || seed%3 == 2 && round >= 2 {
				d.spec.TTL = 400
			}
			return d.new()
		}, d.trees)
		if n := d.trees() + len(d.last.paging.trees.Trees()); d.spec.TTL > 0 && n > 0 {
			t.Errorf("seed %d: %d trees have outlived their groups", seed, n)
		}
	}
}

func TestPagedSetsOutliveTheirTimeToLive(t *testing.T) {
	tinySets(t)
	d := newDistinctGroup(t, 0)
	exectest.CheckOverflow(t, timedRows(rand.New(rand.NewPCG(1, 0)), 200), func(round int) operators.Operator {
		d.spec.TTL = flow.Time(round/2%2) * 8000 // nothing expires
		return d.new()
	}, d.trees)
}

func TestStoredStampsAreRestored(t *testing.T) {
	tinySets(t)
	d := newDistinctGroup(t, 400)
	exectest.CheckStored(t, "testdata/stampedsets.snapshot", timedRows(rand.New(rand.NewPCG(1, 2)), 160), d.new, d.trees)
}

func distinctRows(from, n int) ot.Event {
	batch := make([]exectest.Change, n)
	for i := range batch {
		batch[i] = exectest.Inserted(fmt.Sprint("0 1 a 0.3 ", 1+(from+i)*7919%1_000_003))
	}
	return ot.Record(0, batch, 0)
}

func TestExpiredValuesLeaveTheirTree(t *testing.T) {
	tinySets(t)
	d := newDistinctGroup(t, 400)
	h := ot.Open(t, ot.Setup{New: d.new, Start: 10_000, Disk: true, Memory: 1 << 20})
	for i := range 400 {
		h.Do(ot.Clock(flow.Time(10_000+10*i)), distinctRows(5*i, 5))
	}
	const live = 5 * 45
	stored := 0
	for range d.last.overflow.stamped.Tree(d.last.batchKeys.Keys[0], 0).From("") {
		stored++
	}
	if stored < live/2 || stored > 3*live/2 {
		t.Errorf("the tree has %d values, of which about %d are alive", stored, live)
	}
}

func TestALargeSetIsPagedOnceItIsQuiet(t *testing.T) {
	for _, ttl := range []flow.Time{0, 1 << 30} {
		d := newDistinctGroup(t, ttl)
		d.spec.Aggregates, d.spec.MiniBatch = d.spec.Aggregates[:1], true
		h := ot.Open(t, ot.Setup{New: d.new, Start: 10_000, Disk: true, Memory: 256 << 20, CheckpointInterval: time.Millisecond})
		values := 0
		// intervals returns how many values the group's own entry has after some checkpoints.
		intervals := func(n, rows int) int {
			for range n {
				h.Do(distinctRows(values, rows))
				h.Snapshot()
				values += rows
			}
			return d.last.overflow.counting[0].Len(d.last.overflow.counting[0].in(d.last.table.Find(d.last.batchKeys.Keys[0])))
		}
		if busy, quiet := intervals(3, 1000), intervals(8, 1); busy != 3000 || quiet > 10 {
			t.Errorf("with a time to live of %d, the entry has %d values while it is busy, and then %d", ttl, busy, quiet)
		}
		h.Do(distinctRows(0, 1000), distinctRows(values, 1))
		if out := ot.Take[exectest.Change](h, 0); out[len(out)-1].Row != fmt.Sprint("0 ", values+1) {
			t.Errorf("the result is %v, with %d values", out[len(out)-1], values+1)
		}
	}
}
