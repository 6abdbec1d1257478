package join

import (
	"fmt"
	"slices"
	"testing"

	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/types"
)

// The rows of a window are joined when it ends, and late rows are dropped.
func TestWindowJoin(t *testing.T) {
	ts := []types.Type{exectest.Integer, exectest.Datetime}
	side := opspec.Side{Types: ts, Keys: []int{1}, Rowtime: 1, Keep: -1}
	spec := opspec.JoinSpec{
		Kind: opspec.FullOuter, Left: side, Right: side, Interval: true, Windows: true, Condition: exectest.LessFilter(0, 2),
	}
	got := ot.Verify(t, ot.Case{
		New: func() operators.Operator { return exectest.ByRow(New(spec), slices.Concat(ts, ts), ts, ts) },
		Script: ot.Script(
			ot.Record(0, exectest.Inserted("1 10"), 0), ot.Record(0, exectest.Inserted("5 10"), 0),
			ot.Record(1, exectest.Inserted("3 10"), 0), ot.Record(1, exectest.Inserted("4 20"), 0),
			ot.Watermark(0, 9), ot.Watermark(1, 9), ot.Fence(), ot.Record(1, exectest.Inserted("9 10"), 0),
		),
		Routes: []any{exectest.RouteBy(ts, 1), exectest.RouteBy(ts, 1)}, AnyOrder: true,
	})
	exectest.Check(t, got[0], exectest.RowSet("1 10 3 10; 5 10 - -; - - 4 20"))
}

// Held windows give the same results as keyed state, whenever a checkpoint moves them there.
func TestWindowJoinOfUniqueKeys(t *testing.T) {
	ts := []types.Type{exectest.Integer, exectest.Integer, exectest.Datetime}
	for unique := range 2 {
		side := opspec.Side{Types: ts, Keys: []int{0, 2}, Rowtime: 2, Keep: -1}
		spec := opspec.JoinSpec{Left: side, Right: side, Interval: true, Windows: true, Condition: exectest.LessFilter(3*unique+1, 4-3*unique)}
		spec.Left.Unique, spec.Right.Unique = unique == 0, unique == 1
		one := func(row string) ot.Event { return ot.Record(unique, exectest.Inserted(row), 0) }
		many := func(row string) ot.Event { return ot.Record(1-unique, exectest.Inserted(row), 0) }
		got := ot.Verify(t, ot.Case{
			New: func() operators.Operator { return exectest.ByRow(New(spec), slices.Concat(ts, ts), ts, ts) },
			Script: ot.Script(
				one("1 5 20"), one("1 5 10"), one("- 5 10"), many("1 6 10"), many("1 4 10"), many("- 6 10"), many("2 6 10"),
				many("2 7 10"), many("1 7 10"),
				ot.Watermark(0, 9), ot.Watermark(1, 9), ot.Fence(), many("1 9 10"), many("1 8 20"), many("1 8 30"),
			),
			Routes: []any{exectest.RouteBy(ts, 0, 2), exectest.RouteBy(ts, 0, 2)}, AnyOrder: true,
		})
		want := []string{"1 5 10 1 6 10; 1 5 10 1 7 10; 1 5 20 1 8 20", "1 6 10 1 5 10; 1 7 10 1 5 10; 1 8 20 1 5 20"}[unique]
		exectest.Check(t, got[0], exectest.RowSet(want))
	}
}

func TestWindowJoinOfRepeatedKeys(t *testing.T) {
	ts := []types.Type{exectest.Integer, exectest.Integer, exectest.Datetime}
	side := opspec.Side{Types: ts, Keys: []int{0, 2}, Rowtime: 2, Keep: -1}
	spec := opspec.JoinSpec{Left: side, Right: side, Interval: true, Windows: true, Condition: exectest.LessFilter(1, 4)}
	create := func() operators.Operator { return exectest.ByRow(New(spec), slices.Concat(ts, ts), ts, ts) }
	row := func(s int, row string) ot.Event { return ot.Record(s, exectest.Inserted(row), 0) }
	got := ot.Verify(t, ot.Case{
		New: create,
		Script: ot.Script(
			row(0, "1 1 10"), row(0, "1 3 10"), row(0, "- 1 10"), row(0, "2 1 10"), row(0, "1 1 20"), row(0, "1 1 30"),
			row(1, "1 2 10"), row(1, "1 4 10"), row(1, "- 2 10"), row(1, "1 5 20"),
			ot.Watermark(0, 19), ot.Watermark(1, 19), ot.Fence(), row(1, "1 9 10"), row(1, "1 6 30"),
		),
		Routes: []any{exectest.RouteBy(ts, 0, 2), exectest.RouteBy(ts, 0, 2)}, AnyOrder: true,
	})
	exectest.Check(t, got[0], exectest.RowSet("1 1 10 1 2 10; 1 1 10 1 4 10; 1 3 10 1 4 10; 1 1 20 1 5 20; 1 1 30 1 6 30"))

	for _, n := range []int{50, 520} { // more pairs than a batch has, and more than maxWindowPairs
		var j *windowJoin
		h := ot.Open(t, ot.Setup{New: func() operators.Operator {
			j = New(spec).(*windowJoin)
			return exectest.ByRow(j, slices.Concat(ts, ts), ts, ts)
		}})
		var want []exectest.Change
		for i := range n {
			h.Do(row(0, fmt.Sprint(1, i, 10)), row(1, "1 0 10"))
			want = append(want, exectest.Inserted(fmt.Sprint(1, i, 10, 1, 999, 10)), exectest.Inserted(fmt.Sprint(1, i, 10, 1, 998, 10)))
		}
		h.Do(row(1, "1 999 10"), row(1, "1 998 10"), ot.Watermark(0, 1), ot.Watermark(1, 1))
		if waits, _ := j.Waits(); waits.Next != 10 || waits.Count != 1 {
			t.Errorf("a held window waits for %+v", waits)
		}
		h.Do(ot.Watermark(0, 9), ot.Watermark(1, 9))
		if got := ot.Take[exectest.Change](h, 0); !slices.Equal(got, want) || (j.storedUntil == 9) != (n*n > maxWindowPairs) {
			t.Errorf("%d rows: %d pairs, with keyed state until %d", n, len(got), j.storedUntil)
		}
	}
}
