package rank

import (
	"testing"

	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// The rows of a Top-N expire as the values of MAX do, also in a partition with an index.
func TestRankedRowsExpire(t *testing.T) {
	defer func(n int) { rowstore.MaxScannedRows = n }(rowstore.MaxScannedRows)
	ts := []types.Type{exectest.Integer, exectest.Integer, exectest.Text}
	spec := opspec.RankSpec{
		Types: ts, Partition: []int{0}, By: []rowdata.Order{{Column: 1, Desc: true}}, End: 2, Updating: true, DueColumn: -1, TTL: 800,
	}
	for _, rowstore.MaxScannedRows = range []int{1, 128} {
		exectest.VerifyByKey(t, func() operators.Operator { return NewTopN(spec) }, ts, ts, ot.Script(
			exectest.Inserts("1 9 a", "1 8 -", "1 7 c"), ot.Clock(10_500), exectest.Inserts("1 5 d"), ot.Clock(11_000),
			exectest.Inserts("1 1 e"), exectest.Retraction("1 7 c"), exectest.Retraction("1 9 a"),
		), map[string]int{"1 8 -": 1, "1 5 d": 1})
	}
}

// The first row of a key waits for the watermark for longer than the time to live.
func TestWaitingRowDoesNotExpire(t *testing.T) {
	ts := []types.Type{exectest.Integer, exectest.Datetime}
	spec := opspec.RankSpec{
		Types: ts, Partition: []int{0}, By: []rowdata.Order{{Column: 1}}, End: 1, DueColumn: 1, MarkEmitted: true, TTL: 800,
	}
	exectest.VerifyByKey(t, func() operators.Operator { return NewTopN(spec) }, ts, ts, ot.Script(
		exectest.Inserts("1 100"), ot.Clock(20_000), ot.Watermark(0, 100), exectest.Inserts("1 200"), ot.Watermark(0, 200),
		ot.Clock(30_000), exectest.Inserts("1 300"),
	), map[string]int{"1 100": 1, "1 300": 1})
}
