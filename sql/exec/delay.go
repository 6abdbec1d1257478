package exec

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// delay passes rows on as they are, and watermarks less a delay.
type delay struct {
	operators.Stateless
	by  flow.Time
	in  operators.Input[column.Batch]
	out Out
	ctx *operators.Context
}

// NewDelay returns an operator that holds watermarks back by some milliseconds. It stands behind a join with an interval, whose
// results have times that the watermark has passed. It must be the head of its chain.
func NewDelay(ts []types.Type, by flow.Time) operators.Operator {
	return &delay{by: by, out: Out{Form: FormOf(ts...)}}
}

// Ports implements operators.Operator.
func (d *delay) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&d.in}, []operators.OutputPort{&d.out}
}

// Open implements operators.Operator.
func (d *delay) Open(ctx *operators.Context) error {
	d.ctx, d.in.Record = ctx, d.out.Next()
	return nil
}

// OwnsWatermarks implements operators.WatermarkOwner.
func (d *delay) OwnsWatermarks() {}

// HearWatermark implements operators.WatermarkHearer.
func (d *delay) HearWatermark(w flow.Watermark) {
	w.Time = w.Time.Add(-d.by)
	d.ctx.Task.EmitWatermark(w)
}
