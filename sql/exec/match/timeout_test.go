package match

import (
	"testing"

	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// Rows that arrive within the pattern's time match, even though their time column lags the clock. Later ones do not.
func TestMatchTimesOutInProcessingTime(t *testing.T) {
	ts := []types.Type{exectest.Integer, exectest.Datetime}
	spec := opspec.MatchSpec{
		Types: ts, Partition: []int{0}, By: []rowdata.Order{{Column: 1}}, ProcessingTime: true, Within: 800,
		Pattern: opspec.Pattern{Var: 0, Min: 2, Max: 2}, Defines: []*opspec.MatchExpr{nil},
	}
	exectest.VerifyByKey(t, func() operators.Operator { return New(spec) }, ts, ts[:1], ot.Script(
		exectest.Inserts("1 1000", "2 1000"), ot.Clock(10_799), exectest.Inserts("1 1799"), ot.Clock(12_000), exectest.Inserts("2 3000"),
	), map[string]int{"1": 1})
}
