package aggregation

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/internal/overflow/overflowtest"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/types"
)

var overflowSeeds = flag.Int("overflow.seeds", 2, "the scripts of TestOverflowChangesNothing")

// Between the rounds, an aggregate is dropped and added again, the others change places, and a time to live comes and goes.
func TestOverflowChangesNothing(t *testing.T) {
	overflowtest.Early(t)
	ts := []types.Type{exectest.Integer, exectest.Integer, exectest.Text}
	var all []opspec.Aggregate
	for _, name := range []string{"MAX", "MIN", "COUNT"} {
		for at := 1; at <= 2; at++ {
			all = append(all, exectest.AggregateOf(t, at, aggregate.Call{Name: name, Args: ts[at : at+1], Distinct: true, Retract: true}))
		}
	}
	for seed := range *overflowSeeds {
		rng := rand.New(rand.NewPCG(uint64(seed), 0))
		script := exectest.Churn(rng, 0, 400, func() string {
			word := fmt.Sprintf("%c%c%c", rng.IntN(3), rng.IntN(3), rng.IntN(3))[:1+rng.IntN(3)]
			return fmt.Sprint(rng.IntN(8)/6*rng.IntN(4), rng.IntN(90)-40, " ", []string{"-", word, word}[rng.IntN(3)])
		})
		var last *groupAggregate
		exectest.CheckOverflow(t, script, func(round int) operators.Operator {
			spec := opspec.GroupSpec{Types: ts, Keys: []int{0}, Aggregates: all, Updating: true, MiniBatch: seed%2 == 1, DueColumn: -1}
			switch round {
			case 2:
				spec.Aggregates = slices.Delete(slices.Clone(all), seed%len(all), seed%len(all)+1)
			case 6:
				spec.TTL = 1000
			}
			last = NewGroup(spec).(*groupAggregate)
			return exectest.InBatches(exectest.ByRow(last, last.resultTypes(), ts))
		}, func() int { return len(last.overflow.trees.Trees()) })
		for _, tree := range last.overflow.trees.Trees() {
			if v := last.table.Find(tree.Owner); v == nil || !v.overflows() {
				t.Errorf("seed %d: tree %d has outlived its group's mark", seed, tree.Number)
			}
		}
	}
}
