package aggregation

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/opspec"
)

func newChangingGroup(t *testing.T, ttl flow.Time) *distinctGroup {
	d := newDistinctGroup(t, ttl)
	d.spec.Updating, d.spec.Aggregates = true, []opspec.Aggregate{
		aggregateOver(t, aggregate.Call{Name: "MAX", Retract: true}, 1),
		aggregateOver(t, aggregate.Call{Name: "MIN", Retract: true}, 2),
		aggregateOver(t, aggregate.Call{Name: "COUNT", Retract: true, Distinct: true}, 1),
		aggregateOver(t, aggregate.Call{Name: "LAST_VALUE", Retract: true, Ordered: true}, 1, 2),
	}
	return d
}

// timedChanges has batches of inserts and of deletes of earlier rows, 15 ms apart. No group is idle for long.
func timedChanges(rng *rand.Rand, batches int) (script []ot.Event) {
	var live []string
	for i := range batches {
		batch := []exectest.Change{exectest.Inserted(string(rune('0'+i%4)) + pagingRow(rng)[1:])}
		live = append(live, batch[0].Row)
		for range rng.IntN(4) {
			if at := rng.IntN(len(live)); rng.IntN(batches) < i && len(live) > 1 {
				batch, live = append(batch, exectest.Deleted(live[at])), slices.Delete(live, at, at+1)
			} else {
				live = append(live, pagingRow(rng))
				batch = append(batch, exectest.Inserted(live[len(live)-1]))
			}
		}
		script = append(script, ot.Clock(flow.Time(10_000+15*i)), ot.Record(0, batch, 0))
	}
	return script
}

// Between the rounds, an aggregate is dropped and added again. At the end, the time to live removes all groups.
func TestStampedCountsChangeNothing(t *testing.T) {
	tinySets(t)
	for seed := range 2 * *overflowSeeds {
		d, script := newChangingGroup(t, 600), append(timedChanges(rand.New(rand.NewPCG(uint64(seed), 0)), 400), ot.Clock(20_000))
		all := d.spec.Aggregates
		exectest.CheckOverflow(t, script, func(round int) operators.Operator {
			d.spec.Aggregates, d.spec.MiniBatch = all, seed%2 == 1
			if round == 9 {
				d.spec.Aggregates = slices.Delete(slices.Clone(all), seed%len(all), seed%len(all)+1)
			}
			return d.new()
		}, d.trees)
		if n := d.trees(); n > 0 {
			t.Errorf("seed %d: %d trees have outlived their groups", seed, n)
		}
	}
}

// The values stay in their trees, and so within the memory budget.
func TestTreesOutliveAChangeOfTheTimeToLive(t *testing.T) {
	tinySets(t)
	for _, d := range []*distinctGroup{newDistinctGroup(t, 0), newChangingGroup(t, 0)} {
		script := timedRows(rand.New(rand.NewPCG(1, 0)), 200)
		if d.spec.Updating {
			script = timedChanges(rand.New(rand.NewPCG(1, 0)), 200)
		}
		exectest.CheckOverflow(t, script, func(round int) operators.Operator {
			d.spec.TTL = flow.Time(round%2) * 8000 // nothing expires
			return d.new()
		}, d.trees)

		s := ot.Setup{New: d.new, Start: 10_000, Disk: true, Memory: 1 << 20}
		for round, events := range [][]ot.Event{script[:len(script)/2], nil, nil} {
			d.spec.TTL = flow.Time(round%2) * 8000
			h := ot.Open(t, s)
			h.Do(events...)
			s.Restore = []*ot.Snapshot{h.Snapshot()}
			if d.trees() == 0 {
				t.Errorf("round %d has no trees", round)
			}
		}
	}
}

// Sweeps are so slow here that each restore finds expired entries.
func TestAnotherTimeToLiveRevivesNoValues(t *testing.T) {
	tinySets(t)
	for seed := range 2 * *overflowSeeds {
		rng := rand.New(rand.NewPCG(uint64(seed), 0))
		d, script := newDistinctGroup(t, 0), timedRows(rng, 600)
		if seed%2 == 1 {
			d, script = newChangingGroup(t, 0), timedChanges(rng, 600)
		}
		exectest.CheckOverflow(t, script, func(round int) operators.Operator {
			d.spec.TTL = []flow.Time{400, 8000, 400, 392, 400, 0, 400, 1 << 30, 400, 800}[round]
			return d.new()
		}, d.trees)
	}
}

// The fixture has 1001 values of one group. All but one have expired under a time to live of 400 ms, and few of those are swept.
func TestAStoredTimeToLiveIsRestored(t *testing.T) {
	tinySets(t)
	d := newDistinctGroup(t, 8000)
	d.spec.Aggregates, d.spec.MiniBatch = d.spec.Aggregates[:1], true
	h := ot.Open(t, ot.Setup{New: exectest.FromFile(t, "testdata/stampttl1.snapshot", d.new), Start: 10_600, Disk: true, Memory: 1 << 20})
	h.Do(distinctRows(0, 1000))
	if out := ot.Take[exectest.Change](h, 0); len(out) == 0 || out[len(out)-1].Row != "0 2001" {
		t.Errorf("the values that had expired have caused %v", out)
	}
}

// The subtask trims the state only between calls of the operator.
func TestASweepAndADropStayWithinTheBudget(t *testing.T) {
	tinySets(t)
	const values, budget = 20_000, 64 << 10
	const maxPages = budget / 64
	d := newDistinctGroup(t, 400)
	d.spec.Aggregates, d.spec.MiniBatch = d.spec.Aggregates[:1], true
	h := ot.Open(t, ot.Setup{New: d.new, Start: 10_000, Disk: true, Memory: budget})
	for i := 0; i < values; i += 1000 {
		h.Do(distinctRows(i, 1000))
	}
	g, key := d.last, strings.Clone(d.last.batchKeys.Keys[0])
	v, _ := g.table.GetOrCreate(key)
	s, pages := g.stampedCounts(g.overflow.counting[0], key, v), g.overflow.stamped
	for _, c := range []struct {
		name string
		run  func()
	}{{"sweep", func() { s.sweep(values) }}, {"drop", func() { g.expireGroup(key) }}} {
		before := pages.Visits
		c.run()
		if read, kept := pages.Visits-before, pages.InMemory(); read < 2*maxPages || kept > maxPages {
			t.Errorf("a %s has read %d pages, and left %d in memory", c.name, read, kept)
		}
	}
}

func TestStoredStampsOfCountsAreRestored(t *testing.T) {
	tinySets(t)
	d := newChangingGroup(t, 600)
	exectest.CheckStored(t, "testdata/stampedcounts.snapshot", timedChanges(rand.New(rand.NewPCG(1, 2)), 160), d.new, d.trees)
}

func TestAPagedGroupExpiresDuringASnapshot(t *testing.T) {
	tinySets(t)
	d := newDistinctGroup(t, 0)
	s := ot.Setup{New: d.new, Start: 10_000, Disk: true, Memory: 1 << 20}
	h := ot.Open(t, s)
	h.Do(distinctRows(0, 100))
	d.spec.TTL = 400
	h = exectest.Restart(t, h, s)
	write := h.Freeze()
	h.Do(ot.Clock(11_000))
	s.Restore = []*ot.Snapshot{write()}
	h = ot.Open(t, s)
	h.Do(distinctRows(0, 1))
	for _, c := range ot.Take[exectest.Change](h, 0) {
		if !strings.HasPrefix(c.Row, "0 100 ") {
			t.Errorf("a repeated value has caused %v", c)
		}
	}
}

// The clock jumps, so whole groups expire, and their rows are retracted later.
func TestStampedCountsOfExpiredGroups(t *testing.T) {
	tinySets(t)
	for seed := range 8 * *overflowSeeds {
		rng, now := rand.New(rand.NewPCG(uint64(seed), 9)), flow.Time(10_000)
		script := timedChanges(rng, 400)
		for i := 0; i < len(script); i += 2 {
			now += flow.Time(rng.IntN(25) + 700*(rng.IntN(100)/99))
			script[i] = ot.Clock(now)
		}
		d := newChangingGroup(t, 600)
		d.spec.Aggregates, d.spec.MiniBatch = d.spec.Aggregates[:2], seed%2 == 1
		play := func(disk bool) []exectest.Change {
			h := ot.Open(t, ot.Setup{New: d.new, Start: 10_000, Disk: disk, Memory: 1 << 20})
			h.Do(script...)
			return ot.Take[exectest.Change](h, 0)
		}
		if !slices.Equal(play(true), play(false)) {
			t.Errorf("seed %d: the results on disk differ from those on the heap", seed)
		}
	}
}
