package over

import (
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

func TestOver(t *testing.T) {
	ts := []types.Type{exectest.Text, exectest.Integer, exectest.Datetime}
	result := append(slices.Clone(ts), exectest.Integer)
	by := []rowdata.Order{{Column: 2}}
	for name, c := range map[string]struct {
		spec opspec.OverSpec
		want string
	}{
		"range":    {opspec.OverSpec{By: by, Preceding: -1}, "a 1 10 1; a 2 20 6; a 3 20 6; b 4 15 4; a 5 40 11"},
		"rows":     {opspec.OverSpec{By: by, Preceding: -1, Rows: true}, "a 1 10 1; a 2 20 3; a 3 20 6; b 4 15 4; a 5 40 11"},
		"one row":  {opspec.OverSpec{By: by, Preceding: 1, Rows: true}, "a 1 10 1; a 2 20 3; a 3 20 5; b 4 15 4; a 5 40 8"},
		"interval": {opspec.OverSpec{By: by, Preceding: 10}, "a 1 10 1; a 2 20 6; a 3 20 6; b 4 15 4; a 5 40 5"},
		"changes": {opspec.OverSpec{By: by, Preceding: -1, Time: opspec.OnEveryChange},
			"a 1 10 1; a 2 20 6; a 3 20 6; b 4 15 4; a 5 40 11; a 9 5 -"},
		"end": {opspec.OverSpec{By: by, Preceding: -1, Time: opspec.AtTheEnd}, "a 1 10 1; a 2 20 6; a 3 20 6; b 4 15 4; a 5 40 11; a 9 5 -"},
	} {
		t.Run(name, func(t *testing.T) {
			spec := c.spec
			spec.Types, spec.Partition, spec.Aggregates = ts, []int{0}, []opspec.Aggregate{exectest.SumOf(1, false)}
			script := ot.Script(
				ot.Record(0, exectest.Inserted("a 2 20"), 0), ot.Record(0, exectest.Inserted("a 1 10"), 0),
				ot.Record(0, exectest.Inserted("b 4 15"), 0), ot.Record(0, exectest.Inserted("a 3 20"), 0),
				ot.Watermark(0, 20), ot.Record(0, exectest.Inserted("a 5 40"), 0),
			)
			if spec.Time == opspec.ByWatermark {
				script = append(script, ot.Record(0, exectest.Inserted("a 9 5"), 0)) // late
			}
			got := ot.Verify(t, ot.Case{
				New: func() operators.Operator { return oneByOne(New(spec), result, ts) }, Script: script,
				Routes: []any{exectest.RouteBy(ts, 0)}, AnyOrder: true,
			})
			want := map[string]int{}
			for _, row := range strings.Split(c.want, "; ") {
				if !strings.HasSuffix(row, "-") {
					want[row]++
				}
			}
			exectest.Check(t, got[0], want)
		})
	}
}

// oneByOne is exectest.ByRow with batches of one row, for operators that would merge the changes of a larger batch.
func oneByOne(op operators.Operator, result []types.Type, inputs ...[]types.Type) operators.Operator {
	return exectest.NewRowAdapter(op, true, result, inputs)
}
