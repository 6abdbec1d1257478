package changelog

import (
	"testing"

	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/types"
)

// The rows of one key expire one by one, except for the visible one.
func TestConflictingRowsExpire(t *testing.T) {
	ts := []types.Type{exectest.Integer, exectest.Text}
	for conflict, want := range map[opspec.Conflict]string{opspec.KeepNewest: "1 c", opspec.KeepOldest: "1 a"} {
		spec := opspec.MaterializerSpec{Types: ts, Key: []int{0}, OnConflict: conflict, TTL: 800}
		exectest.VerifyByKey(t, func() operators.Operator { return NewUpsertMaterializer(spec) }, ts, ts, ot.Script(
			exectest.Inserts("1 a", "1 b", "2 a", "2 b"), ot.Clock(10_500), exectest.Inserts("1 c", "2 c"), ot.Clock(11_000),
			exectest.Inserts("1 d", "2 d"),
			exectest.Retraction("1 d"), exectest.Retraction("2 d"), exectest.Retraction("2 c"), exectest.Retraction("2 a"),
		), map[string]int{want: 1})
	}
}
