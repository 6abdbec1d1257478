package exec_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/join"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/over"
	"github.com/weirstream/weir/sql/exec/rank"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// When many rows of a key wait through several watermarks, rowstore.SortBuffer moves them to a tree. Each operator that
// uses it must emit the same rows, in the same order, as with a plain list.
func TestSortBufferTreeChangesNoOutput(t *testing.T) {
	rng, by := rand.New(rand.NewPCG(4, 4)), []rowdata.Order{{Column: 1}}
	ts := []types.Type{exectest.Integer, exectest.Datetime, exectest.Integer}
	script := func(lanes int) (events []ot.Event) {
		for i := range 400 {
			events = append(events, ot.Record(rng.IntN(lanes), exectest.Inserted(fmt.Sprintf("1 %d %d", (i+rng.IntN(80))/4*4, i)), 0))
		}
		return exectest.EveryTenth(events, func(i int) (marks []ot.Event) {
			for lane := range lanes {
				marks = append(marks, ot.Watermark(lane, flow.Time(i)))
			}
			return marks
		})
	}
	side := opspec.Side{Types: ts, Keys: []int{0}, Rowtime: 1}
	for lanes, ops := range map[int][]func() operators.Operator{
		1: {
			func() operators.Operator {
				return exectest.ByRow(rank.NewSort(opspec.SortSpec{Types: ts, By: by, Rowtime: 1, Limit: -1}), ts, ts)
			},
			func() operators.Operator {
				spec := opspec.OverSpec{Types: ts, By: by, Aggregates: []opspec.Aggregate{exectest.SumOf(2, false)}, Rows: true, Preceding: 3}
				return exectest.ByRow(over.New(spec), append(slices.Clone(ts), exectest.Integer), ts)
			},
		},
		2: {func() operators.Operator {
			return exectest.ByRow(join.NewTemporal(opspec.TemporalSpec{Left: side, Right: side, Outer: true}), slices.Concat(ts, ts), ts, ts)
		}},
	} {
		for _, op := range ops {
			rng = rand.New(rand.NewPCG(4, 4))
			events := script(lanes)
			exectest.SetMaxScannedRows(t, math.MaxInt)
			want, _ := exectest.Play(t, op, events, len(events))
			exectest.SetMaxScannedRows(t, 2)
			if got, _ := exectest.Play(t, op, events, 97); len(want) == 0 || !slices.Equal(got, want) {
				t.Errorf("%d inputs: got %v\nwant %v", lanes, got, want)
			}
		}
	}
}
