package join

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

const rangeShapes = "one equal between overlap failing"

// testRange compares the times of two rows of exectest.JoinTypes, in milliseconds.
type testRange struct {
	ops   []string
	form  types.Physical
	wide  [2]bool // the second operand of a side differs from its first
	fails bool    // for the value 3
}

func randomRange(rng *rand.Rand, shape string) testRange {
	r := testRange{form: types.Physical(rng.IntN(3)), fails: shape == "failing"}
	r.ops = []string{"<="[:1+rng.IntN(2)], ">="[:1+rng.IntN(2)]}
	if rng.IntN(2) == 0 {
		slices.Reverse(r.ops)
	}
	switch shape {
	case "equal":
		r.ops = []string{"="}
	case "between":
		r.wide[rng.IntN(2)] = true
	case "overlap":
		r.wide = [2]bool{true, true}
	default:
		r.ops = r.ops[:1]
	}
	return r
}

// operand returns NaN for a NULL, and in a range of floats for the value 7.
func (r testRange) operand(bound, s int, c *column.Column, row int32) float64 {
	n := c.Ints[row] / 1000
	switch {
	case c.Null(int(row)) || n == 7 && r.form == types.Floats:
		return math.NaN()
	case bound == 1 && r.wide[s]:
		n += n*n%11 - 4
	}
	return float64(n)
}

func (r testRange) failsFor(c *column.Column, row int32) bool { return r.fails && c.Ints[row] == 3000 }

func (r testRange) kernel(bound, s int) opspec.Kernel {
	return func(b *column.Batch, rows []int32) *column.Column {
		out := &column.Column{Ints: make([]int64, b.N), Floats: make([]float64, b.N), Texts: make([]string, b.N)}
		for _, i := range rows {
			if r.failsFor(&b.Columns[1], i) {
				panic(&operators.Failed{Err: &expr.Failure{}})
			}
			x := r.operand(bound, s, &b.Columns[1], i)
			out.Ints[i], out.Floats[i], out.Texts[i] = int64(x), x, strings.TrimRight(fmt.Sprint(500+x), "0")
			if b.Columns[1].Null(int(i)) {
				out.SetNull(int(i))
			}
		}
		return out
	}
}

// holds tests a pair, and counts its error as a retractable one.
func (r testRange) holds(b *column.Batch, i int32, failed *int) bool {
	if r.failsFor(&b.Columns[1], i) || r.failsFor(&b.Columns[4], i) {
		*failed += signOf(b.Op(int(i)))
		return false
	}
	for k, op := range r.ops {
		x, y := r.operand(k, 0, &b.Columns[1], i), r.operand(k, 1, &b.Columns[4], i)
		if !(x < y && op[0] == '<' || x > y && op[0] == '>' || x == y && op[len(op)-1] == '=') {
			return false
		}
	}
	return true
}

func signOf(op operators.Op) int {
	if op.Retracts() {
		return -1
	}
	return 1
}

func (r testRange) addTo(spec *opspec.JoinSpec, failed *int) {
	spec.Range = &opspec.Range{OneOperand: [2]bool{!r.wide[0], !r.wide[1]}}
	spec.IndexDecides = spec.Kind.IsSemiOrAnti() && len(r.ops) == 1 && r.ops[0] != "=" && !r.fails
	for k, op := range r.ops {
		bound := opspec.RangeBound{Op: op, Form: r.form}
		for s := range bound.Operands {
			bound.Operands[s] = func(*opspec.Runtime) opspec.Kernel { return r.kernel(k, s) }
		}
		spec.Range.Bounds = append(spec.Range.Bounds, bound)
	}
	spec.Condition = func(*opspec.Runtime) opspec.Filter {
		return func(b *column.Batch, rows []int32) (passed []int32) {
			for _, i := range rows {
				if r.holds(b, i, failed) {
					passed = append(passed, i)
				}
			}
			return passed
		}
	}
}

// The reader drops the time of the right side, after it has applied a downstream range.
func TestShortenedUpdatesLeaveTheSameResult(t *testing.T) {
	eachCase(t, "own downstream none", rangeShapes, func(t *testing.T, rng *rand.Rand, kind opspec.JoinKind, place, shape string) {
		p, r, failed := &pagedJoin{spec: exectest.JoinOf(kind)}, randomRange(rng, shape), 0
		p.spec.Consolidates, p.spec.Updates = true, &opspec.Updates{Read: [2][]int{{0, 1, 2}, {0, 2}}}
		downstream := place == "downstream" && kind.EmitsPairs()
		if place != "none" {
			r.addTo(&p.spec, &failed)
		}
		if downstream {
			p.spec.Condition, p.spec.Range.Downstream = nil, true
		}
		script := scriptFor(rng, &p.spec, "exact")
		result := func(paged bool) map[string]int {
			failed = 0
			rows := map[string]int{}
			for _, c := range p.play(t, script, paged, nil) {
				if downstream && !r.holds(exectest.BatchOf(slices.Repeat(exectest.JoinTypes, 2), c), 0, &failed) {
					continue
				}
				fields := strings.Fields(c.Row)
				row := fmt.Sprint(fields[:3], fields[len(fields)-1])
				rows[row] += signOf(c.Op)
				if rows[row] < 0 {
					t.Fatalf("%s is retracted, but does not exist", row)
				}
			}
			rows["errors"] = failed
			maps.DeleteFunc(rows, func(_ string, n int) bool { return n == 0 })
			return rows
		}
		if got, want := result(true), result(false); !maps.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	})
}

func TestAMovingBoundVisitsOnlyTheRowsThatItPasses(t *testing.T) {
	for _, kind := range []opspec.JoinKind{opspec.Inner, opspec.LeftOuter, opspec.Semi, opspec.Anti} {
		p := &pagedJoin{spec: exectest.JoinOf(kind)}
		p.spec.Consolidates, p.spec.Updates = true, &opspec.Updates{}
		testRange{ops: []string{">"}}.addTo(&p.spec, nil)
		h := ot.Open(t, ot.Setup{New: p.new})
		for i := range 3000 {
			h.Do(exectest.OneRow(0, fmt.Sprintf("1 %d a", i)))
		}
		move := func(from, to string) int {
			before := p.last.Visits()
			h.Do(ot.Record(1, []exectest.Change{exectest.Deleted(from), exectest.Inserted(to)}, 0))
			h.Flush()
			return p.last.Visits() - before
		}
		h.Do(exectest.OneRow(1, "1 1500 a"))
		move("1 1500 a", "1 1501 a")
		if visits := move("1 1501 a", "1 1503 a") + move("1 1503 a", "1 1500 a"); visits == 0 || visits > 200 {
			t.Errorf("%v: two updates take %d visits", kind, visits)
		}
	}
}
