package rank

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/internal/overflow/overflowtest"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

var tailSeeds = flag.Int("tail.seeds", 4, "the scripts of TestTailsChangeNothing")

// Rows tie, repeat and are NULL. One round has a time to live, which ends the tails, and N grows in a later one.
func TestTailsChangeNothing(t *testing.T) {
	overflowtest.Early(t)
	defer func(n int) { spareRows = n }(spareRows)
	spareRows = 1
	ts := []types.Type{exectest.Integer, exectest.Integer, exectest.Text}
	orders := [][]rowdata.Order{nil, {{Column: 1, Desc: true}}, {{Column: 2, Desc: true, NullsLast: true}, {Column: 1}}, {{Column: 2}}}
	for seed := range *tailSeeds {
		rng := rand.New(rand.NewPCG(uint64(seed), 0))
		script := exectest.Churn(rng, 0, 400, func() string {
			return fmt.Sprint(rng.IntN(8)/7, rng.IntN(30)-9, " ", []string{"-", "a", "a\x00", "ab"}[rng.IntN(4)])
		})
		var last *topN
		exectest.CheckOverflow(t, script, func(round int) operators.Operator {
			spec := opspec.RankSpec{
				Types: ts, Partition: []int{0}, By: orders[seed%len(orders)], Offset: seed % 3 / 2, End: 1 + seed%3 + round/7*9,
				Number: seed%5 < 2, Updating: true, DueColumn: -1,
			}
			if round == 5 {
				spec.TTL = 1000
			}
			last = NewTopN(spec).(*topN)
			return exectest.InBatches(exectest.ByRow(last, spec.ResultTypes(), ts))
		}, func() int { return len(last.tails.Trees()) })
		for _, tree := range last.tails.Trees() {
			if v := last.table.Find(tree.Owner); v == nil || !v.hasTail {
				t.Errorf("seed %d: tree %d has outlived its tail", seed, tree.Number)
			}
		}
	}
}
