package exec

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/deadletter"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/sql/types"
)

// calcOf projects the columns id and n to id and an expression.
func calcOf(t *testing.T, text string, policy opspec.ErrorPolicy) opspec.CalcSpec {
	policy.Fields = []types.Field{{Name: "id", Type: exectest.Integer}, {Name: "n", Type: exectest.Integer}}
	spec := opspec.CalcSpec{OnError: policy}
	scope := &expr.Scope{Columns: []expr.Name{{Column: "id", Type: exectest.Integer}, {Column: "n", Type: exectest.Integer}}}
	for _, text := range []string{"id", text} {
		tree, err := parser.Expr(text)
		if err != nil {
			t.Fatal(err)
		}
		x, err := expr.Bind(tree, scope)
		if err != nil {
			t.Fatal(err)
		}
		spec.Types = append(spec.Types, x.Type())
		spec.Columns = append(spec.Columns, func(r *opspec.Runtime) opspec.Kernel {
			return expr.Compile(x, &expr.Env{Budget: r.Budget, Shared: r.Shared})
		})
	}
	return spec
}

// numbered returns a batch with a row (index, n) for each of ns. With updates, the rows alternate between UpdateBefore
// and UpdateAfter.
func numbered(ns []int64, updates bool) column.Batch {
	b := column.Builder{Types: []types.Type{exectest.Integer, exectest.Integer}}
	for i, n := range ns {
		op := operators.Insert
		if updates {
			op = []operators.Op{operators.UpdateBefore, operators.UpdateAfter}[i%2]
		}
		b.Row(op, int64(i), n)
	}
	return b.Take()
}

// parts returns the ids of each batch that a calc emits for b.
func parts(spec opspec.CalcSpec, b *column.Batch) (ids [][]int64) {
	ctx := &operators.Context{Counters: &operators.Counters{}}
	ctx.Counters.Rejected.Store(1) // so that nothing is logged
	GuardCalc(&spec, opspec.NewRuntime(ctx), func(out *column.Batch) {
		ids = append(ids, pickLast(make([]int64, out.RowCount()), out.Columns[0].Ints, rowdata.RowsOf(out)))
	}).Run(b)
	return ids
}

func TestSkippingKeepsOrderAndUpdates(t *testing.T) {
	spec, rng := calcOf(t, "6 / n", opspec.ErrorPolicy{Skip: true}), rand.New(rand.NewPCG(1, 2))
	for _, oneIn := range []int64{1, 2, 5, 100} {
		var ns, want []int64
		for i := range int64(1000) {
			ns = append(ns, rng.Int64N(oneIn))
			if ns[i] != 0 {
				want = append(want, i)
			}
		}
		got := parts(spec, new(numbered(ns, true)))
		if !slices.Equal(slices.Concat(got...), want) {
			t.Errorf("one in %d: got %v", oneIn, got)
		}
		for _, part := range got {
			if last := part[len(part)-1]; last%2 == 0 && ns[last+1] != 0 {
				t.Errorf("one in %d: the update at %d is split", oneIn, last)
			}
		}
	}
}

func TestLargeResultsComeInParts(t *testing.T) {
	got := parts(calcOf(t, "REPEAT('a', n)", opspec.ErrorPolicy{}), new(numbered(slices.Repeat([]int64{100_000}, 1000), false)))
	if len(slices.Concat(got...)) != 1000 || len(got) < 2 {
		t.Errorf("%d rows in %d parts", len(slices.Concat(got...)), len(got))
	}
}

// A kernel that has failed must not leave anything behind that changes the next row.
func TestFailureLeavesNoTrace(t *testing.T) {
	spec := calcOf(t, `1 / CAST('a' LIKE CASE n WHEN 0 THEN '!a' ELSE 'a' END ESCAPE '!' AS INT)`, opspec.ErrorPolicy{Skip: true})
	if got := slices.Concat(parts(spec, new(numbered([]int64{1, 0, 0, 1}, false)))...); !slices.Equal(got, []int64{0, 3}) {
		t.Error(got)
	}
}

func TestFailureNamesItsRow(t *testing.T) {
	h := ot.Open(t, ot.Setup{New: func() operators.Operator { return NewCalc(calcOf(t, "6 / n", opspec.ErrorPolicy{})) }})
	err := h.Fails(func() { ot.Push(h, 0, numbered([]int64{1, 2, 3, 0, 5, 0}, false), 0) })
	if err == nil || !strings.Contains(err.Error(), `the row is {"id":3,"n":0}; with SET 'table.exec.on-error'`) {
		t.Error(err)
	}
}

func TestWhenDeadLettersAreWritten(t *testing.T) {
	for name, event := range map[string]func(h *ot.Harness){
		"checkpoint": func(h *ot.Harness) { h.Snapshot() },
		"end":        (*ot.Harness).End,
		"time":       func(h *ot.Harness) { h.Clock(h.Now() + flow.Time(60_000)) },
	} {
		sink := memory.Collect[deadletter.Letter]()
		spec := calcOf(t, "6 / n", opspec.ErrorPolicy{Skip: true, Letters: sink})
		h := ot.Open(t, ot.Setup{New: func() operators.Operator { return NewCalc(spec) }})
		ot.Push(h, 0, numbered([]int64{1, 0, 3}, false), 0)
		early := len(sink.Committed())
		event(h)
		letters, counters := sink.Committed(), h.Counters()
		if early != 0 || len(letters) != 1 || string(letters[0].Value.Value) != `{"id":1,"n":0}` ||
			counters.Rejected.Load() != 1 || counters.DeadLetters.Load() != 1 {
			t.Errorf("%s: %d letters before, and then %+v", name, early, letters)
		}
	}
}
