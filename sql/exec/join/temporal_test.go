package join

import (
	"slices"
	"testing"

	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/types"
)

// A version is valid up to its delete, and the key may return afterwards.
func TestTemporalJoinAcrossADelete(t *testing.T) {
	ts := []types.Type{exectest.Integer, exectest.Integer, exectest.Datetime}
	side := opspec.Side{Types: ts, Keys: []int{0}, Rowtime: 2}
	got := ot.Verify(t, ot.Case{
		New: func() operators.Operator {
			return exectest.ByRow(NewTemporal(opspec.TemporalSpec{Left: side, Right: side, Outer: true}), slices.Concat(ts, ts), ts, ts)
		},
		Script: ot.Script(
			ot.Record(1, exectest.Inserted("1 10 100"), 0), ot.Record(1, exectest.Deleted("1 10 200"), 0), ot.Watermark(0, 198),
			ot.Watermark(1, 198), ot.Fence(),
			exectest.Inserts("1 1 199", "1 2 200"), ot.Watermark(0, 250), ot.Watermark(1, 250), ot.Fence(),
			exectest.Inserts("1 3 299", "1 4 300"), ot.Record(1, exectest.Inserted("1 30 300"), 0),
		),
		Routes: []any{exectest.RouteBy(ts, 0), exectest.RouteBy(ts, 0)}, AnyOrder: true,
	})
	exectest.Check(t, got[0], map[string]int{"1 1 199 1 10 100": 1, "1 2 200 - - -": 1, "1 3 299 - - -": 1, "1 4 300 1 30 300": 1})
}

// A row is joined with the version that was valid at its time, in whatever order the two arrive.
func TestTemporalJoin(t *testing.T) {
	ts := []types.Type{exectest.Integer, exectest.Integer, exectest.Datetime}
	side := opspec.Side{Types: ts, Keys: []int{0}, Rowtime: 2}
	script := ot.Script(
		ot.Record(1, exectest.Inserted("1 10 100"), 0), ot.Record(0, exectest.Inserted("1 1 150"), 0),
		ot.Record(0, exectest.Inserted("2 2 150"), 0), ot.Record(0, exectest.Inserted("1 3 50"), 0),
		ot.Record(1, exectest.Inserted("1 20 200"), 0), ot.Record(0, exectest.Inserted("1 4 250"), 0), ot.Watermark(0, 160),
		ot.Watermark(1, 160), ot.Fence(),
		ot.Record(1, exectest.Inserted("2 30 240"), 0), ot.Record(0, exectest.Inserted("1 5 199"), 0),
		ot.Record(0, exectest.Inserted("2 6 245"), 0), ot.Record(0, exectest.Inserted("- 7 245"), 0),
	)
	got := ot.Verify(t, ot.Case{
		New: func() operators.Operator {
			return exectest.ByRow(NewTemporal(opspec.TemporalSpec{Left: side, Right: side, Outer: true}), append(slices.Clone(ts), ts...), ts, ts)
		},
		Script: script, Routes: []any{exectest.RouteBy(ts, 0), exectest.RouteBy(ts, 0)}, AnyOrder: true,
	})
	exectest.Check(t, got[0], map[string]int{
		"1 3 50 - - -": 1, "1 1 150 1 10 100": 1, "2 2 150 - - -": 1, "1 4 250 1 20 200": 1, "1 5 199 1 10 100": 1,
		"2 6 245 2 30 240": 1, "- 7 245 - - -": 1,
	})
}
