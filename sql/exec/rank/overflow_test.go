package rank

import (
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/internal/overflow/overflowtest"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

var tailSeeds = flag.Int("tail.seeds", 6, "the scripts of TestTailsChangeNothing")

// Rows tie, repeat and are NULL. A time to live begins in some round, and may end again. N grows in a late one, or is unlimited.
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
		script = exectest.EveryTenth(script, func(i int) []ot.Event { return []ot.Event{ot.Clock(flow.Time(10_000 + 30*i + i/95*5000))} })
		var last *topN
		exectest.CheckOverflow(t, script, func(round int) operators.Operator {
			spec := opspec.RankSpec{
				Types: ts, Partition: []int{0}, By: orders[seed%len(orders)], Offset: seed % 3 / 2, End: 1 + seed%3 + round/7*9,
				Number: seed%5 < 2, Updating: true, DueColumn: -1,
			}
			if round == 5 || seed%2 == 1 && round >= seed%7-1 {
				spec.TTL = 1000
			}
			if seed%7 == 2 {
				spec.Offset, spec.End, spec.Number = seed%4, math.MaxInt, false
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

func TestAStoredTailWithStampsIsRestored(t *testing.T) {
	overflowtest.Early(t)
	defer func(n int) { spareRows = n }(spareRows)
	spareRows = 1
	rng, ts := rand.New(rand.NewPCG(1, 2)), []types.Type{exectest.Integer, exectest.Integer}
	script := exectest.Churn(rng, 0, 300, func() string { return fmt.Sprint(rng.IntN(40), rng.IntN(3)) })
	script = exectest.EveryTenth(script, func(i int) []ot.Event { return []ot.Event{ot.Clock(flow.Time(10_000 + max(i-45, 0)*70))} })
	var r *topN
	exectest.CheckStored(t, "testdata/stampedtail.snapshot", script, func() operators.Operator {
		r = NewTopN(opspec.RankSpec{Types: ts, By: []rowdata.Order{{}}, End: 5, Updating: true, DueColumn: -1, TTL: 1000}).(*topN)
		return exectest.InBatches(exectest.ByRow(r, ts, ts))
	}, func() int { return len(r.tails.Trees()) })
}

func TestAnOffsetStoresOnlyTheSkippedRows(t *testing.T) {
	ts := []types.Type{exectest.Integer, exectest.Integer}
	for _, offset := range []int{0, 1, 2, 7, 300} {
		rng := rand.New(rand.NewPCG(uint64(offset), 0))
		var script []ot.Event
		for i := range 1000 {
			script = append(script, exectest.OneRow(0, fmt.Sprint(rng.IntN(200)-i/10, i)))
		}
		play := func(end int) (out []exectest.Change, stored int) {
			var r *topN
			s := ot.Setup{Disk: true, New: func() operators.Operator {
				r = NewTopN(opspec.RankSpec{Types: ts, By: []rowdata.Order{{}}, Offset: offset, End: end, DueColumn: -1}).(*topN)
				return exectest.InBatches(exectest.ByRow(r, ts, ts))
			}}
			h := ot.Open(t, s)
			h.Do(script[:500]...)
			h.Flush()
			out = ot.Take[exectest.Change](h, 0)
			h = exectest.Restart(t, h, s)
			h.Do(script[500:]...)
			h.Flush()
			r.table.ForEach(func(_ string, v *topNState) { stored += v.rows.Len() })
			return append(out, ot.Take[exectest.Change](h, 0)...), stored
		}
		want, _ := play(len(script)) // a limit that is never reached
		if got, stored := play(math.MaxInt); !slices.Equal(got, want) || stored != offset {
			t.Errorf("offset %d: %d rows are stored, and the output is\n%v, and not\n%v", offset, stored, got, want)
		}
	}
}
