package opspec

import (
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/timeservice"
)

// Runtime is what expressions may ask the subtask that works them out.
type Runtime struct {
	clock timeservice.Clock
	wm    flow.Time
	// Operator is nil where functions that run in a worker cannot be called.
	Operator *operators.Context
	// Shared is set while the expressions of a CalcSpec are compiled.
	Shared *expr.Shared
	// Budget is that of the guard that calls the kernels.
	Budget *expr.Budget
}

// Now is the processing time.
func (r *Runtime) Now() time.Time { return r.clock.Now().Std() }

// Watermark is where event time stands.
func (r *Runtime) Watermark() flow.Time { return r.wm }

// SetWatermark sets the value of Watermark.
func (r *Runtime) SetWatermark(t flow.Time) { r.wm = t }

// NewRuntime returns the Runtime of an operator, before its first watermark.
func NewRuntime(ctx *operators.Context) *Runtime {
	return &Runtime{clock: ctx.Clock, wm: flow.MinTime, Operator: ctx}
}
