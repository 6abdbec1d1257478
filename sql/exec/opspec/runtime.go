package opspec

import (
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec/failedrows"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/timeservice"
)

// Runtime is the context in which one subtask compiles and evaluates expressions.
type Runtime struct {
	clock     timeservice.Clock
	watermark flow.Time
	// Operator is the context of the subtask. A function that runs in a worker process, such as a Python UDF, needs it.
	// NewRuntime always sets it, so it is nil only in a zero Runtime, where a call of such a function fails.
	Operator *operators.Context
	// Shared lets the expressions of one CalcSpec compute their common subexpressions once. It is set only while they are
	// compiled.
	Shared *expr.Shared
	// Budget limits the memory of the results of kernels. It belongs to the exec.Guard that calls them.
	Budget *expr.Budget
	// Unmet is the last of CalcSpec.Conditions that no row of a batch has met.
	Unmet string
	// FailedRows has the retractable errors of all guards of the operator. The first one that needs it opens it.
	FailedRows *failedrows.Set
}

// NewRuntime returns the Runtime of an operator, before its first watermark.
func NewRuntime(ctx *operators.Context) *Runtime {
	return &Runtime{clock: ctx.Clock, watermark: flow.MinTime, Operator: ctx}
}

// Now is the processing time.
func (r *Runtime) Now() time.Time { return r.clock.Now().Std() }

// Watermark returns the operator's current watermark.
func (r *Runtime) Watermark() flow.Time { return r.watermark }

// SetWatermark sets the value of Watermark.
func (r *Runtime) SetWatermark(t flow.Time) { r.watermark = t }
