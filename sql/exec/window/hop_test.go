package window

import (
	"fmt"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/types"
)

// After its buffer has moved to keyed state, a HOP merges panes from both places into each window.
func TestHopMergesStoredPanes(t *testing.T) {
	const keys, steps = 300, 8
	ts := []types.Type{exectest.Integer, exectest.Integer, exectest.Datetime}
	for checkpoint := range steps {
		var op *bufferedHop
		h := ot.Open(t, ot.Setup{New: func() operators.Operator {
			window := opspec.WindowSpec{Kind: opspec.Hop, Rowtime: 2, Size: 30, Step: 10}
			sum := []opspec.Aggregate{exectest.SumOf(1, false)}
			op = NewAggregate(opspec.PaneSpec{Types: ts, Keys: []int{0}, Aggregates: sum, Window: window}).(*bufferedHop)
			return exectest.ByRow(op, []types.Type{exectest.Integer, exectest.Datetime, exectest.Datetime, exectest.Datetime, exectest.Integer}, ts)
		}})
		sums := map[[2]int]int{}
		for step := range steps {
			var rows []exectest.Change
			for i := range keys {
				key, ms := step*keys/3+i, (step-i%2)*10
				rows = append(rows, exectest.Inserted(fmt.Sprint(key, i, ms)))
				for end := max(ms, step*10) + 10; end <= ms+30; end += 10 {
					sums[[2]int{key, end}] += i
				}
			}
			h.Watermark(0, flow.Time(step*10))
			op.processBatch(exectest.BatchOf(ts, rows...), 0)
			if len(op.buffer.Windows) == 0 {
				t.Fatalf("step %d is not in the buffer", step)
			}
			if step == checkpoint {
				h.Snapshot()
			}
		}
		h.Watermark(0, 1000)
		var want []exectest.Change
		for of, sum := range sums {
			want = append(want, exectest.Inserted(fmt.Sprint(of[0], of[1]-30, of[1], of[1]-1, sum)))
		}
		exectest.SameRows(t, ot.Take[exectest.Change](h, 0), want)
	}
}
