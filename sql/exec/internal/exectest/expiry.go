package exectest

import (
	"fmt"
	"testing"

	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/types"
)

// These tests check the results of operators that forget state. Package sql/statebounds checks that they do forget
// it.

func Inserts(rows ...string) (script []ot.Event) {
	for _, r := range rows {
		script = append(script, ot.Record(0, Inserted(r), 0))
	}
	return script
}

func Retraction(row string) ot.Event { return ot.Record(0, Deleted(row), 0) }

func BindTo(t *testing.T, column int, c aggregate.Call) opspec.Aggregate {
	f, err := aggregate.Bind(c)
	if err != nil {
		t.Fatal(err)
	}
	return opspec.Aggregate{Func: f, Args: []int{column}, Filter: -1, Type: f.Result, Name: fmt.Sprint(c.Name, column)}
}

// VerifyByKey verifies an operator with one input, which is keyed by its first column, and checks the table that it
// leaves.
func VerifyByKey(t *testing.T, op func() operators.Operator, ts, result []types.Type, script []ot.Event, want map[string]int) {
	t.Helper()
	got := ot.Verify(t, ot.Case{
		New:    func() operators.Operator { return ByRow(op(), result, ts) },
		Script: script, Routes: []any{RouteBy(ts, 0)}, AnyOrder: true, Start: 10_000,
	})
	Check(t, got[0], want)
}
