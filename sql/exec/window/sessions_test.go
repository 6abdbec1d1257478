package window

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/types"
)

func TestSessionIndexesChangeNothing(t *testing.T) {
	rng := rand.New(rand.NewPCG(6, 6))
	spec := opspec.WindowSpec{Kind: opspec.Session, Types: exectest.JoinTypes, Rowtime: 1, Size: 4, Partition: []int{0}}
	script := exectest.Churn(rng, 0, 300, func() string { return fmt.Sprintf("1 %d %c", rng.IntN(120), 'a'+rng.IntN(2)) })
	exectest.SameWithIndexes(t, func() operators.Operator {
		return exectest.InBatches(exectest.ByRow(New(spec), append(slices.Clone(exectest.JoinTypes), spec.Columns()...), exectest.JoinTypes))
	}, script, true)
}

// Rows that are at most one gap apart share a session, and late rows are dropped.
func TestSessions(t *testing.T) {
	ts := []types.Type{exectest.Integer, exectest.Datetime}
	spec := opspec.WindowSpec{Kind: opspec.Session, Types: ts, Rowtime: 1, Size: 10, Partition: []int{0}}
	result := append(slices.Clone(ts), spec.Columns()...)
	script := ot.Script(
		ot.Record(0, exectest.Inserted("1 0"), 0), ot.Record(0, exectest.Inserted("1 20"), 0),
		ot.Record(0, exectest.Inserted("1 10"), 0), ot.Record(0, exectest.Inserted("2 5"), 0), ot.Watermark(0, 20),
		ot.Record(0, exectest.Inserted("2 3"), 0), ot.Record(0, exectest.Inserted("1 29"), 0), ot.Watermark(0, 60),
		ot.Record(0, exectest.Inserted("1 39"), 0), ot.Record(0, exectest.Inserted("1 70"), 0),
	)
	got := ot.Verify(t, ot.Case{
		New:    func() operators.Operator { return exectest.ByRow(New(spec), result, ts) },
		Script: script, Routes: []any{exectest.RouteBy(ts, 0)}, AnyOrder: true,
	})
	exectest.Check(t, got[0], map[string]int{
		"1 0 0 39 38": 1, "1 10 0 39 38": 1, "1 20 0 39 38": 1, "1 29 0 39 38": 1, "2 5 5 15 14": 1, "1 70 70 80 79": 1,
	})
}
