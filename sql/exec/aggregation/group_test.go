package aggregation

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/types"
)

func sumsOf(rows []string, distinct bool) map[string]int {
	sums, seen := map[string]int{}, map[string]bool{}
	for _, r := range rows {
		if distinct && seen[r] {
			continue
		}
		seen[r] = true
		var k string
		var n int
		fmt.Sscan(r, &k, &n)
		sums[k] += n
	}
	want := map[string]int{}
	for k, n := range sums {
		want[fmt.Sprintf("%s %d", k, n)] = 1
	}
	return want
}

func TestGroup(t *testing.T) {
	ts := []types.Type{exectest.Text, exectest.Integer}
	for _, distinct := range []bool{false, true} {
		for _, atEnd := range []bool{false, true} {
			t.Run(fmt.Sprint(distinct, atEnd), func(t *testing.T) {
				rng := rand.New(rand.NewPCG(3, 3))
				script, live := exectest.Changelog(rng, 0, 50, func() string { return fmt.Sprintf("%c %d", 'a'+rng.IntN(3), rng.IntN(4)) })
				sums := []opspec.Aggregate{exectest.SumOf(1, distinct)}
				spec := opspec.GroupSpec{Types: ts, Keys: []int{0}, Aggregates: sums, Updating: true, DueColumn: -1, AtEnd: atEnd}
				got := ot.Verify(t, ot.Case{
					New:    func() operators.Operator { return exectest.ByRow(NewGroup(spec), ts, ts) },
					Script: script, Routes: []any{exectest.RouteBy(ts, 0)}, AnyOrder: true,
				})
				exectest.Check(t, got[0], sumsOf(live, distinct))
			})
		}
	}
}

// A window is emitted once, when the watermark reaches 1 ms before its end. Late rows are dropped.
func TestWindowGroup(t *testing.T) {
	ts := []types.Type{exectest.Text, exectest.Integer, exectest.Datetime}
	spec := opspec.GroupSpec{Types: ts, Keys: []int{0, 2}, Aggregates: []opspec.Aggregate{exectest.SumOf(1, false)}, DueColumn: 2, Early: 1}
	got := ot.Verify(t, ot.Case{
		New: func() operators.Operator {
			return exectest.ByRow(NewGroup(spec), []types.Type{exectest.Text, exectest.Datetime, exectest.Integer}, ts)
		},
		Script: ot.Script(
			ot.Record(0, exectest.Inserted("a 1 100"), 0), ot.Record(0, exectest.Inserted("a 2 200"), 0),
			ot.Record(0, exectest.Inserted("b 3 100"), 0), ot.Watermark(0, 98),
			ot.Record(0, exectest.Inserted("a 4 100"), 0), ot.Watermark(0, 99),
			ot.Record(0, exectest.Inserted("a 5 100"), 0), ot.Record(0, exectest.Inserted("a 6 200"), 0),
		),
		Routes: []any{exectest.RouteBy(ts, 0, 2)}, AnyOrder: true,
	})
	exectest.Check(t, got[0], map[string]int{"a 100 5": 1, "b 100 3": 1, "a 200 8": 1})
}
