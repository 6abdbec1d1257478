package join

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"

	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/types"
)

// consolidating opens a join of rows of two integers, and returns a function that passes it one batch and returns the output.
func consolidating(t *testing.T, kind opspec.JoinKind) func(side int, changes ...exectest.Change) []exectest.Change {
	ts := []types.Type{exectest.Integer, exectest.Integer}
	side, result := opspec.Side{Types: ts, Keys: []int{0}}, ts
	if kind.EmitsPairs() {
		result = append(ts, ts...)
	}
	spec := opspec.JoinSpec{Kind: kind, Left: side, Right: side, Condition: exectest.LessFilter(1, 3), Consolidates: true}
	h := ot.Open(t, ot.Setup{New: func() operators.Operator { return exectest.InBatches(exectest.ByRow(New(spec), result, ts, ts)) }})
	return func(side int, changes ...exectest.Change) []exectest.Change {
		ot.Push(h, side, changes, 0)
		h.Flush()
		return ot.Take[exectest.Change](h, 0)
	}
}

func TestChangesOfEqualRowsCancel(t *testing.T) {
	for _, others := range []int{0, 100} { // so many rows give the key an index
		push := consolidating(t, opspec.Inner)
		for i := range others {
			push(0, exectest.Inserted(fmt.Sprint("1 ", 10+i)))
		}
		push(1, exectest.Inserted("1 9"))
		plus, minus := exectest.Inserted("1 1"), exectest.Deleted("1 1")
		for i, c := range []struct {
			batch []exectest.Change
			want  string
		}{
			{[]exectest.Change{plus, minus}, "[]"},
			{[]exectest.Change{minus, plus}, "[-D 1 1 1 9 +I 1 1 1 9]"}, // the join learns of the row by its update
			{[]exectest.Change{minus, plus, minus, exectest.Inserted("1 2"), plus}, "[+I 1 2 1 9]"},
			{[]exectest.Change{minus, plus, minus}, "[-D 1 1 1 9]"},
		} {
			if got := fmt.Sprint(push(0, c.batch...)); got != c.want {
				t.Errorf("beside %d rows, batch %d gives %s, want %s", others, i, got, c.want)
			}
		}
	}
}

func TestConsolidatedJoinEqualsNestedLoops(t *testing.T) {
	for kind := opspec.Inner; kind <= opspec.Anti; kind++ {
		rng, push, got := rand.New(rand.NewPCG(uint64(kind), 9)), consolidating(t, kind), map[string]int{}
		var rows [2][]string
		for range 40 {
			var batch []exectest.Change
			s := rng.IntN(2)
			for range 1 + rng.IntN(12) {
				if n := len(rows[s]); n > 0 && rng.IntN(2) == 0 {
					at := rng.IntN(n)
					batch, rows[s][at] = append(batch, exectest.Deleted(rows[s][at])), rows[s][n-1]
					rows[s] = rows[s][:n-1]
					continue
				}
				row := fmt.Sprintf("%c %d", "-01"[rng.IntN(3)], rng.IntN(2))
				batch, rows[s] = append(batch, exectest.Inserted(row)), append(rows[s], row)
			}
			for _, c := range push(s, batch...) {
				got[c.Row] += map[bool]int{false: 1, true: -1}[c.Op.Retracts()]
				if got[c.Row] < 0 {
					t.Fatalf("%v: %v, which is not there", kind, c)
				}
			}
			maps.DeleteFunc(got, func(_ string, n int) bool { return n == 0 })
			if want := nestedLoops(kind, true, rows[0], rows[1]); !maps.Equal(got, want) {
				t.Fatalf("%v after %v:\n got %v\nwant %v", kind, batch, got, want)
			}
		}
	}
}
