package opspec

import (
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/timeservice"
)

// Runtime is the context in which one subtask compiles and evaluates expressions.
type Runtime struct {
	clock     timeservice.Clock
	watermark flow.Time
	// Operator is nil where functions that run in a worker cannot be called.
	Operator *operators.Context
	// Shared is set while the expressions of a CalcSpec are compiled.
	Shared *expr.Shared
	// Budget is the memory budget of the exec.Guard that calls the kernels.
	Budget *expr.Budget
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
