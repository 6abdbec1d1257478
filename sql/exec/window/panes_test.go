package window

import (
	"testing"

	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/types"
)

func TestPanes(t *testing.T) {
	ts := []types.Type{exectest.Text, exectest.Integer, exectest.Datetime}
	row := func(r string) ot.Event { return ot.Record(0, exectest.Inserted(r), 0) }
	timed := ot.Script(row("a 1 0"), row("a 2 20"), row("b 4 5"), row("a 8 10"), ot.Watermark(0, 15), row("b 16 1"), ot.Watermark(0, 50), row("a 32 3"))
	clocked := ot.Script(row("a 1 0"), row("a 2 0"), ot.Clock(110), row("a 4 0"), ot.Clock(200))
	for _, c := range []struct {
		window opspec.WindowSpec
		script []ot.Event
		want   string
	}{
		{
			opspec.WindowSpec{Kind: opspec.Hop, Rowtime: 2, Size: 20, Step: 10}, timed,
			"a -10 10 9 1; a 0 20 19 9; a 10 30 29 10; a 20 40 39 2; b -10 10 9 4; b 0 20 19 20",
		},
		{
			opspec.WindowSpec{Kind: opspec.Cumulate, Rowtime: 2, Size: 20, Step: 10}, timed,
			"a 0 10 9 1; a 0 20 19 9; a 20 30 29 2; a 20 40 39 2; b 0 10 9 4; b 0 20 19 20",
		},
		{opspec.WindowSpec{Kind: opspec.Session, Rowtime: 2, Size: 10}, timed, "a 0 30 29 11; b 5 15 14 4"},
		{opspec.WindowSpec{Kind: opspec.Tumble, Rowtime: -1, Size: 10}, clocked, "a 100 110 109 3; a 110 120 119 4"},
	} {
		t.Run(c.window.Kind.String(), func(t *testing.T) {
			spec := opspec.PaneSpec{Types: ts, Keys: []int{0}, Aggregates: []opspec.Aggregate{exectest.SumOf(1, false)}, Window: c.window}
			got := ot.Verify(t, ot.Case{
				New: func() operators.Operator {
					result := []types.Type{exectest.Text, exectest.Datetime, exectest.Datetime, exectest.Datetime, exectest.Integer}
					return exectest.ByRow(NewAggregate(spec), result, ts)
				},
				Script: c.script, Routes: []any{exectest.RouteBy(ts, 0)}, AnyOrder: true, Start: 100,
			})
			exectest.Check(t, got[0], exectest.RowSet(c.want))
		})
	}
}
