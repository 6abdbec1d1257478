package exec

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// watermarkClock forwards rows unchanged, and replaces their watermarks by processing time.
type watermarkClock struct {
	operators.Stateless
	in  operators.Input[column.Batch]
	out Out
	ctx *operators.Context
}

// NewWatermarkClock returns the operator that precedes a window with opspec.WindowSpec.Clocked. It must be the head of its chain.
func NewWatermarkClock(ts []types.Type) operators.Operator {
	return &watermarkClock{out: Out{Form: rowdata.FormOf(ts...)}}
}

// Ports implements operators.Operator.
func (c *watermarkClock) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&c.in}, []operators.OutputPort{&c.out}
}

// Open implements operators.Operator.
func (c *watermarkClock) Open(ctx *operators.Context) error {
	c.ctx, c.in.Record = ctx, c.out.Next()
	ctx.Task.WakeAt(ctx.Clock.Now())
	return nil
}

// OwnsWatermarks implements operators.WatermarkOwner: the engine does not forward the watermarks of the input.
func (c *watermarkClock) OwnsWatermarks() {}

// ProcessingTime implements operators.Operator. It runs at the multiples of WatermarkInterval, at which most windows end.
func (c *watermarkClock) ProcessingTime(now flow.Time) bool {
	c.ctx.Task.EmitWatermark(flow.Watermark{Time: now - 1})
	c.ctx.Task.WakeAt(now - now%WatermarkInterval + WatermarkInterval)
	return true
}
