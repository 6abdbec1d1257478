package changelog

import (
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/types"
)

func TestConflicts(t *testing.T) {
	ts := []types.Type{exectest.Integer, exectest.Integer}
	var script []ot.Event
	for i, c := range []exectest.Change{
		exectest.Inserted("1 1"), exectest.Inserted("1 2"), exectest.Inserted("2 5"), exectest.Inserted("1 3"), exectest.Inserted("1 4"),
		exectest.Deleted("1 1"), exectest.Deleted("1 4"), exectest.Inserted("3 1"), exectest.Deleted("3 1"),
	} {
		script = append(script, ot.Record(0, c, flow.Time(i)))
	}
	for conflict, want := range map[opspec.Conflict]string{opspec.KeepNewest: "1 3", opspec.KeepOldest: "1 2"} {
		got := ot.Verify(t, ot.Case{
			New: func() operators.Operator {
				return exectest.ByRow(NewUpsertMaterializer(opspec.MaterializerSpec{Types: ts, Key: []int{0}, OnConflict: conflict}), ts, ts)
			},
			Script: script, Routes: []any{exectest.RouteBy(ts, 0)}, AnyOrder: true,
		})
		exectest.Check(t, got[0], map[string]int{want: 1, "2 5": 1})
	}
}
