package exec_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/exec/aggregation"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/internal/groupstate"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/window"
	"github.com/weirstream/weir/sql/types"
)

// bufferedScript returns batches that are large enough for the write buffer, with rows out of order, late rows and a
// gap in time. A row is a key, a number and a multiple of 10 ms. ends gives the window ends of a time, and sums has the
// expected sum for each key and window end.
func bufferedScript(ends func(ms int) []int) (script []ot.Event, sums map[[2]int]int) {
	rng, watermark := rand.New(rand.NewPCG(1, 1)), -1000
	sums = map[[2]int]int{}
	for _, now := range []int{0, 10, 15, 40, 50, 200, 209} {
		for range 2 * groupstate.MinBufferedRows {
			key, n, ms := rng.IntN(20), rng.IntN(100), (now/10+rng.IntN(7)-4)*10
			script = append(script, ot.Record(0, exectest.Inserted(fmt.Sprint(key, n, ms)), 0))
			for _, end := range ends(ms) {
				if end-1 > watermark {
					sums[[2]int{key, end}] += n
				}
			}
		}
		watermark = now
		script = append(script, ot.Watermark(0, flow.Time(now)))
	}
	return script, sums
}

// Windows have the same results wherever a checkpoint moves the write buffer to keyed state.
func TestWriteBuffer(t *testing.T) {
	ts, sum := []types.Type{exectest.Text, exectest.Integer, exectest.Datetime}, []opspec.Aggregate{exectest.SumOf(1, false)}
	for _, c := range []struct {
		name   string
		make   func() operators.Operator
		result []types.Type
		keys   []int
		ends   func(ms int) []int
		row    func(key, end, sum int) string
	}{
		{
			"group", func() operators.Operator {
				return aggregation.NewGroup(opspec.GroupSpec{Types: ts, Keys: []int{0, 2}, Aggregates: sum, DueColumn: 2, Early: 1})
			},
			[]types.Type{exectest.Text, exectest.Datetime, exectest.Integer}, []int{0, 2}, func(ms int) []int { return []int{ms} },
			func(key, end, sum int) string { return fmt.Sprint(key, end, sum) },
		},
		{
			"hop", func() operators.Operator {
				return window.NewAggregate(opspec.PaneSpec{
					Types: ts, Keys: []int{0}, Aggregates: sum, Window: opspec.WindowSpec{Kind: opspec.Hop, Rowtime: 2, Size: 30, Step: 10},
				})
			},
			[]types.Type{exectest.Text, exectest.Datetime, exectest.Datetime, exectest.Datetime, exectest.Integer},
			[]int{0}, func(ms int) []int { return []int{ms + 10, ms + 20, ms + 30} },
			func(key, end, sum int) string { return fmt.Sprint(key, end-30, end, end-1, sum) },
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			script, sums := bufferedScript(c.ends)
			want := map[string]int{}
			for of, sum := range sums {
				want[c.row(of[0], of[1], sum)] = 1
			}
			op := func() operators.Operator { return exectest.ByRow(c.make(), c.result, ts) }
			got := ot.Verify(t, ot.Case{New: op, Script: script, Routes: []any{exectest.RouteBy(ts, c.keys...)}, AnyOrder: true})
			exectest.Check(t, got[0], want)
		})
	}
}
