package aggregation

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/internal/overflow"
	"github.com/weirstream/weir/sql/exec/internal/overflow/overflowtest"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/types"
)

// pagingTypes are a key, a number, an order key, a share and a frequency.
var pagingTypes = []types.Type{exectest.Integer, exectest.Double, exectest.Text, exectest.Double, exectest.Integer}

func pagingRow(rng *rand.Rand) string {
	number := fmt.Sprint(rng.IntN(90) - 40)
	if rng.IntN(8) == 0 {
		number = []string{"-", "NaN", "-Inf", "-0"}[rng.IntN(4)]
	}
	return fmt.Sprint(rng.IntN(8)/6*rng.IntN(4), " ", number, " ", 10+rng.IntN(50), " 0.3 ", rng.IntN(20))
}

func aggregateOver(t *testing.T, c aggregate.Call, columns ...int) opspec.Aggregate {
	for _, k := range columns {
		c.Args = append(c.Args, pagingTypes[k])
	}
	a := exectest.AggregateOf(t, 0, c)
	a.Args, a.Name = columns, fmt.Sprint(c.Name, columns)
	return a
}

func retractingAggregates(t *testing.T) []opspec.Aggregate {
	return []opspec.Aggregate{
		aggregateOver(t, aggregate.Call{Name: "FIRST_VALUE", Retract: true}, 1),
		aggregateOver(t, aggregate.Call{Name: "LAST_VALUE", Retract: true}, 2),
		aggregateOver(t, aggregate.Call{Name: "PERCENTILE", Retract: true}, 1, 3),
		aggregateOver(t, aggregate.Call{Name: "PERCENTILE", Retract: true}, 1, 3, 4),
		aggregateOver(t, aggregate.Call{Name: "FIRST_VALUE", Retract: true, Ordered: true}, 1, 2),
		aggregateOver(t, aggregate.Call{Name: "LAST_VALUE", Retract: true, Ordered: true}, 1, 2),
	}
}

func retractingDistinctAggregates(t *testing.T) []opspec.Aggregate {
	return []opspec.Aggregate{
		aggregateOver(t, aggregate.Call{Name: "PERCENTILE", Retract: true, Distinct: true}, 4, 3),
		aggregateOver(t, aggregate.Call{Name: "LAST_VALUE", Retract: true, Distinct: true}, 1),
	}
}

func appendingAggregates(t *testing.T) []opspec.Aggregate {
	return []opspec.Aggregate{
		aggregateOver(t, aggregate.Call{Name: "COUNT", Distinct: true}, 1),
		aggregateOver(t, aggregate.Call{Name: "SUM", Distinct: true}, 4),
		aggregateOver(t, aggregate.Call{Name: "PERCENTILE"}, 1, 3),
	}
}

// Between the rounds, an aggregate is dropped and added again. At the end, a time to live removes all groups.
func TestPagingChangesNothing(t *testing.T) {
	overflowtest.Early(t)
	all := append(retractingAggregates(t), retractingDistinctAggregates(t)...)
	for seed := range *overflowSeeds {
		rng := rand.New(rand.NewPCG(uint64(seed), 0))
		script := append(exectest.Churn(rng, 0, 400, func() string { return pagingRow(rng) }), ot.Clock(20_000))
		var last *groupAggregate
		exectest.CheckOverflow(t, script, func(round int) operators.Operator {
			spec := opspec.GroupSpec{Types: pagingTypes, Keys: []int{0}, Aggregates: all, Updating: true, MiniBatch: seed%2 == 1, DueColumn: -1}
			if round == 2 {
				spec.Aggregates = slices.Delete(slices.Clone(all), seed%len(all), seed%len(all)+1)
			} else if round > 7 {
				spec.TTL = 1000
			}
			last = NewGroup(spec).(*groupAggregate)
			return exectest.InBatches(exectest.ByRow(last, last.resultTypes(), pagingTypes))
		}, func() int { return len(last.paging.trees.Trees()) })
		if n := len(last.paging.trees.Trees()); n > 0 {
			t.Errorf("seed %d: %d trees have outlived their groups", seed, n)
		}
	}
}

// deferring lets the subtask see the Deferrer within an adapter.
type deferring struct {
	operators.Operator
	operators.Deferrer
}

func TestPagingOfAppendedRowsChangesNothing(t *testing.T) {
	overflowtest.Early(t)
	for seed := range *overflowSeeds {
		rng := rand.New(rand.NewPCG(uint64(seed), 0))
		script := appendedRows(rng)
		var last *groupAggregate
		exectest.CheckOverflow(t, script, func(round int) operators.Operator {
			spec := opspec.GroupSpec{Types: pagingTypes, Keys: []int{0}, Aggregates: appendingAggregates(t), FeedsTables: round != 6, DueColumn: -1}
			last = NewGroup(spec).(*groupAggregate)
			if seed%2 == 0 {
				return exectest.InBatches(exectest.ByRow(last, last.resultTypes(), pagingTypes))
			}
			op := &deferredGroup{groupAggregate: last}
			return deferring{exectest.InBatches(exectest.ByRow(op, last.resultTypes(), pagingTypes)), op}
		}, func() int { return len(last.overflow.trees.Trees()) })
	}
}

func TestStoredPagesAreRestored(t *testing.T) {
	overflowtest.Early(t)
	rng := rand.New(rand.NewPCG(1, 2))
	check := func(name string, spec opspec.GroupSpec, script []ot.Event) {
		spec.Types, spec.Keys, spec.DueColumn = pagingTypes, []int{0}, -1
		var g *groupAggregate
		exectest.CheckStored(t, "testdata/"+name+".snapshot", script, func() operators.Operator {
			g = NewGroup(spec).(*groupAggregate)
			return exectest.InBatches(exectest.ByRow(g, g.resultTypes(), pagingTypes))
		}, func() int { return min(len(g.paging.trees.Trees()), len(g.overflow.trees.Trees())) })
	}
	changes := exectest.Churn(rng, 0, 200, func() string { return pagingRow(rng) })
	check("pagedvalues", opspec.GroupSpec{Aggregates: retractingAggregates(t), Updating: true}, changes)
	check("pagedsets", opspec.GroupSpec{Aggregates: appendingAggregates(t), FeedsTables: true}, appendedRows(rng))
}

func appendedRows(rng *rand.Rand) (script []ot.Event) {
	for range 200 {
		script = append(script, exectest.OneRow(0, pagingRow(rng)))
	}
	return script
}

// A restore moves the aggregates to other positions.
func TestARestoreWithOtherAggregatesKeepsTheValuesInTrees(t *testing.T) {
	overflowtest.Early(t)
	rng := rand.New(rand.NewPCG(1, 2))
	script := appendedRows(rng)
	for _, ttl := range []flow.Time{0, 1000} {
		all := appendingAggregates(t)
		var g *groupAggregate
		s := ot.Setup{Disk: true, Start: 10_000, New: func() operators.Operator {
			spec := opspec.GroupSpec{Types: pagingTypes, Keys: []int{0}, Aggregates: all, FeedsTables: true, TTL: ttl, DueColumn: -1}
			g = NewGroup(spec).(*groupAggregate)
			return exectest.InBatches(exectest.ByRow(g, g.resultTypes(), pagingTypes))
		}}
		entries := func() map[string]int {
			byName := map[string]int{}
			for _, store := range []*overflow.Store{g.paging.trees, g.overflow.trees, g.overflow.stamped} {
				for _, tree := range store.Trees() {
					for range tree.From("") {
						byName[all[tree.Number].Name]++
					}
				}
			}
			return byName
		}
		h := ot.Open(t, s)
		for _, e := range script {
			h.Do(e)
			h.Snapshot()
		}
		want := entries()
		if len(want) != len(all) {
			t.Fatalf("time to live %d: only these have trees: %v", ttl, want)
		}
		slices.Reverse(all)
		exectest.Restart(t, h, s)
		if got := entries(); !maps.Equal(got, want) {
			t.Errorf("time to live %d: the trees have %v entries, and not %v", ttl, got, want)
		}
	}
}

// tableAtBarriers plays a script in batches, with a restore after each few. It returns the latest row of each key at each of these.
func tableAtBarriers(t *testing.T, spec opspec.GroupSpec, script []exectest.Change) (tables []map[string]string, visits int) {
	var g *groupAggregate
	s := ot.Setup{Disk: true, Memory: 1 << 20, New: func() operators.Operator {
		op := NewGroup(spec)
		g, _ = op.(*groupAggregate)
		if spec.Deferred {
			g = op.(*deferredGroup).groupAggregate
		}
		return deferring{exectest.InBatches(exectest.ByRow(op, g.resultTypes(), pagingTypes)), op.(operators.Deferrer)}
	}}
	table := map[string]string{}
	for part := range slices.Chunk(script, 250) {
		h := ot.Open(t, s)
		for len(part) > 0 {
			n := min(1+len(part)%17, len(part))
			h.Do(ot.Record(0, part[:n], 0))
			part = part[n:]
		}
		s.Restore = []*ot.Snapshot{h.Snapshot()}
		for _, c := range ot.Take[exectest.Change](h, 0) {
			key, _, _ := strings.Cut(c.Row, " ")
			if c.Op.Retracts() && table[key] != c.Row {
				t.Fatalf("%v retracts another row than %q", c, table[key])
			}
			table[key] = c.Row
			if c.Op.Retracts() {
				delete(table, key)
			}
		}
		tables, visits = append(tables, maps.Clone(table)), visits+g.paging.trees.Visits
	}
	return tables, visits
}

// The groups grow, lose all their rows, and grow again.
func TestBacklogsChangeNoCheckpoint(t *testing.T) {
	overflowtest.Early(t)
	defer func(least, most int) { minPostponedRows, maxPostponedRows = least, most }(minPostponedRows, maxPostponedRows)
	for seed := range 12 {
		rng := rand.New(rand.NewPCG(uint64(seed), 1))
		spec := opspec.GroupSpec{
			Types: pagingTypes, Keys: []int{0}, Aggregates: append(retractingAggregates(t), retractingDistinctAggregates(t)...),
			Updating: true, MiniBatch: true, FeedsTables: true, HoldsChanges: seed%3 == 1, DueColumn: -1,
		}
		var script []exectest.Change
		var live []string
		for i := range 1500 {
			if len(live) == 0 || seed%3 == 2 || rng.IntN(10) < []int{9, 0, 7}[i/500] {
				live = append(live, pagingRow(rng))
				script = append(script, exectest.Inserted(live[len(live)-1]))
				continue
			}
			at := rng.IntN(len(live))
			script, live = append(script, exectest.Deleted(live[at])), slices.Delete(live, at, at+1)
		}
		if seed%3 == 2 {
			spec.Aggregates, spec.Updating, spec.Deferred = appendingAggregates(t), false, true
		}
		minPostponedRows = len(script)
		want, before := tableAtBarriers(t, spec, script)
		minPostponedRows, maxPostponedRows = 4, []int{200, 1 << 20}[seed%2]
		got, after := tableAtBarriers(t, spec, script)
		if !slices.EqualFunc(got, want, maps.Equal) || after >= before {
			t.Errorf("seed %d: with %d visits in place of %d, the tables are\n%v, and not\n%v", seed, after, before, got, want)
		}
	}
}
