package batch

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// This file continues the trace of a row with the first result that repeats its values: see exec.Out.HoldTrace.

// Arguments of HoldTrace: the input at which the row arrived, and where the given columns start in the result.
const onlyInput, firstResultColumn = 0, 0

// Trace implements operators.Traceable. A result begins with the columns of its input row.
func (o *blockingOperator) Trace(t *operators.Tracer, _ int, v any, _ flow.Time) {
	o.out.HoldTrace(t, onlyInput, v, rowdata.UpTo(len(v.(*column.Batch).Columns)), firstResultColumn, exec.WaitsForEnd)
}

// Trace implements operators.Traceable.
func (g *hashAggregate) Trace(t *operators.Tracer, _ int, v any, _ flow.Time) {
	g.out.HoldTrace(t, onlyInput, v, g.spec.Keys, firstResultColumn, exec.WaitsForEnd)
}

// Trace implements operators.Traceable.
func (o *setOperator) Trace(t *operators.Tracer, input int, v any, _ flow.Time) {
	o.out.HoldTrace(t, input, v, rowdata.UpTo(o.width), firstResultColumn, exec.WaitsForEnd)
}

// Trace implements operators.Traceable.
func (j *hashJoin) Trace(t *operators.Tracer, input int, v any, _ flow.Time) {
	switch {
	case input == 1 && !j.spec.Kind.EmitsPairs():
		t.Explain(flow.Consumed, "it only decides which rows of the other input pass")
	case j.table != nil:
		t.Explain(flow.Filtered, "filtered by the condition of the join")
	default:
		j.out.HoldTrace(t, input, v, rowdata.UpTo(len(j.forms[input])), input*len(j.forms[0]), exec.WaitsForMatch)
	}
}

// Account implements operators.Accountable.
func (*runtimeFilters) Account() (flow.Outcome, string) {
	return flow.Filtered, "filtered: a join downstream has no match for its key"
}
