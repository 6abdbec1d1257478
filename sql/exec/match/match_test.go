package match

import (
	"fmt"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// A match is emitted once its last row has arrived, and the search continues as AFTER MATCH SKIP says.
func TestMatch(t *testing.T) {
	ts := []types.Type{exectest.Text, exectest.Integer, exectest.Datetime}
	price := opspec.MatchRead{Vars: ^uint64(0), Column: 1, Type: exectest.Integer}
	before := opspec.MatchRead{Vars: ^uint64(0), Column: 1, Offset: 1, Type: exectest.Integer}
	down := &opspec.MatchExpr{Reads: []opspec.MatchRead{price, before}, Filter: exectest.LessFilter(0, 1)}
	up := &opspec.MatchExpr{Reads: []opspec.MatchRead{before, price}, Filter: exectest.LessFilter(0, 1)}
	first := func(*opspec.Runtime) opspec.Kernel {
		return func(b *column.Batch, _ []int32) *column.Column { return &b.Columns[0] }
	}
	measure := func(vars uint64) opspec.MatchExpr {
		return opspec.MatchExpr{Reads: []opspec.MatchRead{{Vars: vars, Column: 1, Type: exectest.Integer}}, Type: exectest.Integer, Kernel: first}
	}
	spec := opspec.MatchSpec{
		Types: ts, Partition: []int{0}, By: []rowdata.Order{{Column: 2}}, Defines: []*opspec.MatchExpr{nil, down, up}, Skip: opspec.PastLastRow,
		Pattern: opspec.Pattern{
			Var: -1, Min: 1, Max: 1,
			Seq: []opspec.Pattern{{Var: 0, Min: 1, Max: 1}, {Var: 1, Min: 1, Max: -1}, {Var: 2, Min: 1, Max: 1}},
		},
		Measures: []opspec.MatchExpr{measure(1), measure(2), measure(4)},
	}
	var script []ot.Event
	for i, v := range []int{9, 7, 5, 6, 8, 4, 4, 3, 9} {
		script = append(script,
			ot.Record(0, exectest.Inserted(fmt.Sprintf("a %d %d", v, 10*i)), 0),
			ot.Record(0, exectest.Inserted(fmt.Sprintf("b %d %d", 10-v, 10*i)), 0))
		if i%3 == 2 {
			script = append(script, ot.Watermark(0, flow.Time(10*i-5)))
		}
	}
	got := ot.Verify(t, ot.Case{
		New: func() operators.Operator {
			return exectest.ByRow(New(spec), []types.Type{exectest.Text, exectest.Integer, exectest.Integer, exectest.Integer}, ts)
		},
		Script: script, Routes: []any{exectest.RouteBy(ts, 0)}, AnyOrder: true,
	})
	exectest.Check(t, got[0], map[string]int{"a 9 5 6": 1, "a 4 3 9": 1, "b 5 2 6": 1})
}
