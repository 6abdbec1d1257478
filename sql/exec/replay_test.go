package exec_test

import (
	"testing"

	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/exec/aggregation"
	"github.com/weirstream/weir/sql/exec/changelog"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/join"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/types"
)

// A failed attempt may have written the first half of changes that cancel each other, so a restored operator writes their key again.
func TestCancelledChangesAreRewrittenAfterARestore(t *testing.T) {
	ts := []types.Type{exectest.Integer, exectest.Integer}
	side := opspec.Side{Types: ts, Keys: []int{0}}
	for name, create := range map[string]func() operators.Operator{
		"group": func() operators.Operator {
			return exectest.ByRow(aggregation.NewGroup(opspec.GroupSpec{
				Types: ts, Keys: side.Keys, Aggregates: []opspec.Aggregate{exectest.SumOf(1, false)}, Updating: true, DueColumn: -1,
				MiniBatch: true, Rewrites: true,
			}), ts, ts)
		},
		"materializer": func() operators.Operator {
			return exectest.ByRow(changelog.NewUpsertMaterializer(opspec.MaterializerSpec{Types: ts, Key: side.Keys, Rewrites: true}), ts, ts)
		},
		"join": func() operators.Operator {
			spec := opspec.JoinSpec{Kind: opspec.Anti, Left: side, Right: side, Consolidates: true, Rewrites: true}
			return exectest.ByRow(join.New(spec), ts, ts, ts)
		},
	} {
		setup := ot.Setup{New: func() operators.Operator { return exectest.InBatches(create()) }}
		h := ot.Open(t, setup)
		push := func(changes ...exectest.Change) []exectest.Change {
			ot.Push(h, 0, changes, 0)
			h.Flush()
			return ot.Take[exectest.Change](h, 0)
		}
		push(exectest.Inserted("1 5"))
		update := []exectest.Change{{Op: operators.UpdateBefore, Row: "1 5"}, {Op: operators.UpdateAfter, Row: "1 5"}}
		if got := push(update...); len(got) > 0 {
			t.Errorf("%s: the first attempt emits %v", name, got)
		}
		h = exectest.Restart(t, h, setup)
		if got := push(update...); len(got) != 2 || got[1].Op.Retracts() || got[1].Row != "1 5" {
			t.Errorf("%s: the next attempt emits %v, want the row again", name, got)
		}
	}
}
