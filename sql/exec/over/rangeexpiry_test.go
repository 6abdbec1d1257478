package over

import (
	"fmt"
	"slices"
	"testing"

	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// A row finds its whole frame up to the last millisecond of the range, and a late one for half of the range longer.
func TestOverRangeKeepsItsFrame(t *testing.T) {
	ts := []types.Type{exectest.Integer, exectest.Integer, exectest.Datetime}
	spec := opspec.OverSpec{
		Types: ts, Partition: []int{0}, By: []rowdata.Order{{Column: 2}},
		Aggregates: []opspec.Aggregate{exectest.SumOf(1, true)}, Preceding: 100,
	}
	over := func() operators.Operator { return New(spec) }
	result := append(slices.Clone(ts), exectest.Integer)
	exectest.VerifyByKey(t, over, ts, result, ot.Script(
		exectest.Inserts("1 1 1000", "2 1 1000"), ot.Watermark(0, 1099), exectest.Inserts("1 2 1100"), ot.Watermark(0, 1150),
		exectest.Inserts("2 2 1050"),
		ot.Watermark(0, 5000), exectest.Inserts("1 4 5001"),
	), map[string]int{"1 1 1000 1": 1, "2 1 1000 1": 1, "1 2 1100 3": 1, "2 2 1050 3": 1, "1 4 5001 4": 1})

	spec.Time = opspec.ByArrival // with a time column that lags the clock by far
	exectest.VerifyByKey(t, over, ts, result, ot.Script(
		exectest.Inserts("1 1 1000"), ot.Clock(10_100), exectest.Inserts("1 2 1100"), ot.Clock(20_000), exectest.Inserts("1 4 9000"),
	), map[string]int{"1 1 1000 1": 1, "1 2 1100 3": 1, "1 4 9000 4": 1})
}

// Older releases rounded the time of a partition down by a step of the time to live, which may exceed the range.
func TestOverRangeKeepsARestoredFrame(t *testing.T) {
	ts := []types.Type{exectest.Integer, exectest.Integer, exectest.Datetime}
	spec := opspec.OverSpec{
		Types: ts, Partition: []int{0}, By: []rowdata.Order{{Column: 2}}, Aggregates: []opspec.Aggregate{exectest.SumOf(1, true)},
		Time: opspec.ByArrival, Preceding: 100,
	}
	setup := func(spec opspec.OverSpec) ot.Setup {
		return ot.Setup{New: func() operators.Operator {
			return exectest.ByRow(New(spec), append(slices.Clone(ts), exectest.Integer), ts)
		}, Start: 15_000}
	}
	released := spec // has the same state, and expires by the time to live
	released.Rows, released.TTL = true, 80_000
	h := ot.Open(t, setup(released))
	h.Do(exectest.Inserts("1 1 15000")...)
	h = exectest.Restart(t, h, setup(spec))
	h.Clock(15_050)
	h.Do(exectest.Inserts("1 2 15050")...)
	if got, want := fmt.Sprint(ot.Take[exectest.Change](h, 0)), fmt.Sprint([]exectest.Change{exectest.Inserted("1 2 15050 3")}); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
