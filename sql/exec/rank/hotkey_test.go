package rank

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

func TestRankIndexesChangeNothing(t *testing.T) {
	ts := []types.Type{exectest.Integer, exectest.Text}
	for _, spec := range []opspec.RankSpec{
		{End: 3, Updating: true}, {Offset: 2, End: 9, Number: true, Updating: true}, {End: 20}, {Offset: 5, End: everything},
		{End: 1, Updating: true}, {End: 6, Number: true},
	} {
		rng, result := rand.New(rand.NewPCG(3, 3)), ts
		row := func() string { return fmt.Sprintf("%d %c", rng.IntN(6), 'a'+rng.IntN(4)) }
		script := exectest.Churn(rng, 0, 500, row)
		for i := 0; i < len(script) && !spec.Updating; i++ {
			script[i] = exectest.OneRow(0, fmt.Sprintf("%d a", rng.IntN(i+1)))
		}
		spec.Types, spec.By, spec.DueColumn = ts, []rowdata.Order{{Column: 0, Desc: true}}, -1
		if spec.Number {
			result = append(slices.Clone(ts), exectest.Integer)
		}
		newTopN := func() operators.Operator { return exectest.InBatches(exectest.ByRow(NewTopN(spec), result, ts)) }
		exectest.SameWithIndexes(t, newTopN, script, true)
	}
}

func TestRankWithIndexes(t *testing.T) {
	if testing.Short() {
		t.Skip("repeats a slow test")
	}
	exectest.SetMaxScannedRows(t, 1)
	TestRank(t)
}

func TestRankWorkOnChangingInput(t *testing.T) {
	ts := []types.Type{exectest.Integer, exectest.Integer}
	exectest.GrowsLinearly(t, func(t *testing.T, s ot.Setup, n int) int {
		var r *topN
		spec := opspec.RankSpec{Types: ts, By: []rowdata.Order{{Column: 0, Desc: true}}, End: 10, Updating: true, DueColumn: -1}
		s.New = func() operators.Operator { r = NewTopN(spec).(*topN); return exectest.ByRow(r, ts, ts) }
		exectest.UpdateCounts(ot.Open(t, s), n, 1)
		return r.layout.Visits
	})
}
