package aggregation

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/opspec"
)

// Between the rounds, an aggregate is dropped and added again.
func TestPagedWindowsChangeNothing(t *testing.T) {
	tinySets(t)
	ts := append(slices.Clone(pagingTypes), exectest.Datetime)
	for seed := range 2 * *overflowSeeds {
		rng, rows := rand.New(rand.NewPCG(uint64(seed), 0)), 0
		script := exectest.Churn(rng, 0, 600, func() string {
			rows++
			return fmt.Sprint(pagingRow(rng), " ", 100*(1+(rows+rng.IntN(60))/100))
		})
		all := slices.Concat(retractingAggregates(t), newChangingGroup(t, 0).spec.Aggregates[:3])
		if seed%2 == 1 {
			all, script = appendingAggregates(t), nil
			for i := range 600 {
				script = append(script, exectest.OneRow(0, fmt.Sprint(pagingRow(rng), " ", 100*(1+(i+rng.IntN(60))/100))))
			}
		}
		script = exectest.EveryTenth(script, func(i int) []ot.Event { return []ot.Event{ot.Watermark(0, flow.Time(500*i/len(script)))} })
		var last *groupAggregate
		trees := func() int { return len(last.overflow.trees.Trees()) + len(last.paging.trees.Trees()) }
		exectest.CheckOverflow(t, append(script, ot.Watermark(0, 1000)), func(round int) operators.Operator {
			spec := opspec.GroupSpec{Types: ts, Keys: []int{0, 5}, Aggregates: all, Updating: seed%2 == 0, DueColumn: 5}
			if round == 2 {
				spec.Aggregates = all[1:]
			}
			op := NewGroup(spec).(*windowGroup)
			last = op.groupAggregate
			return exectest.InBatches(exectest.ByRow(op, last.resultTypes(), ts))
		}, trees, exectest.AnyOrder)
		if n := trees(); n > 0 {
			t.Errorf("seed %d: %d trees have outlived their windows", seed, n)
		}
	}
}
