package exec_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/aggregation"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/exec/window"
	"github.com/weirstream/weir/sql/types"
)

// skewedBatch returns rows of a key, a value, and one of three times from now on. Nine rows in ten have one of two
// keys, of which one is NULL.
func skewedBatch(random *rand.Rand, ts []types.Type, now int) *column.Batch {
	b := &column.Batch{Columns: make([]column.Column, len(ts))}
	for range 500 {
		key, value := []string{"hot", "-"}[random.IntN(2)], []string{"-", "1", "7"}[random.IntN(3)]
		if random.IntN(10) == 0 {
			key = fmt.Sprint(random.IntN(40))
		}
		exectest.Inserted(fmt.Sprint(key, " ", value, " ", now+10*random.IntN(3))).Add(b, ts)
	}
	return b
}

func TestPartialRowsGiveTheSameResultsAndLateCounts(t *testing.T) {
	ts, sums := []types.Type{exectest.Text, exectest.Integer, exectest.Datetime}, []opspec.Aggregate{exectest.SumOf(1, false)}
	group := func(due int) func() operators.Operator {
		return func() operators.Operator {
			return aggregation.NewGroup(opspec.GroupSpec{
				Types: ts, Keys: []int{0, 2}, Aggregates: sums, DueColumn: due, Early: 1, MiniBatch: true, Partials: true,
			})
		}
	}
	panes := func(kind opspec.WindowKind) func() operators.Operator {
		spec := opspec.WindowSpec{Kind: kind, Size: 20, Step: 10, Rowtime: 2}
		return func() operators.Operator {
			return window.NewAggregate(opspec.PaneSpec{Types: ts, Keys: []int{0}, Aggregates: sums, Window: spec, Partials: true})
		}
	}
	grouped := []types.Type{exectest.Text, exectest.Datetime, exectest.Integer}
	windowed := []types.Type{exectest.Text, exectest.Datetime, exectest.Datetime, exectest.Datetime, exectest.Integer}
	for name, c := range map[string]struct {
		op     func() operators.Operator
		result []types.Type
	}{
		"group":    {group(-1), grouped},
		"tumble":   {group(2), grouped},
		"hop":      {panes(opspec.Hop), windowed},
		"cumulate": {panes(opspec.Cumulate), windowed},
	} {
		run := func(combines bool) (result map[string]int64, late int64, sent int) {
			var op operators.Operator
			random := rand.New(rand.NewPCG(1, 2))
			h := ot.Open(t, ot.Setup{New: func() operators.Operator { op = c.op(); return exectest.ByRow(op, c.result, ts) }})
			ins, _ := op.Ports()
			send := func(b *column.Batch) {
				sent += b.RowCount()
				ins[0].(*operators.Input[column.Batch]).Record(b, 0)
			}
			local := exec.NewCombine(&exec.Combining{By: []int{0, 2}, Aggregates: sums}, rowdata.FormOf(ts...))
			for now := 0; now < 200; now += 10 {
				b := skewedBatch(random, ts, now)
				if combines {
					var partials *column.Batch
					partials, b.Rows = local(b, rowdata.RowsOf(b))
					send(partials)
				}
				send(b)
				if now%30 == 0 {
					h.Watermark(0, flow.Time(now+35))
				}
			}
			h.End()
			result = map[string]int64{}
			for _, row := range ot.Take[exectest.Change](h, 0) {
				result[row.Row] += row.Op.Weight()
				if result[row.Row] == 0 {
					delete(result, row.Row)
				}
			}
			return result, h.Counters().LateDropped.Load(), sent
		}
		want, wantLate, many := run(false)
		got, late, few := run(true)
		if len(want) == 0 || !maps.Equal(got, want) || late != wantLate || late == 0 && name != "group" || few > many/5 {
			t.Errorf("%s: %d results, %d late and %d sent rows; without combining %d, %d and %d",
				name, len(got), late, few, len(want), wantLate, many)
		}
	}
}
