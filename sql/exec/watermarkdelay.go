package exec

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// watermarkDelay forwards rows unchanged, and subtracts a delay from each watermark.
type watermarkDelay struct {
	operators.Stateless
	by  flow.Time
	in  operators.Input[column.Batch]
	out Out
	ctx *operators.Context
}

// NewWatermarkDelay returns an operator that holds watermarks back by some milliseconds. It follows an interval join,
// whose results have times that the input's watermark has already passed. It must be the head of its chain.
func NewWatermarkDelay(ts []types.Type, by flow.Time) operators.Operator {
	return &watermarkDelay{by: by, out: Out{Form: rowdata.FormOf(ts...)}}
}

// Ports implements operators.Operator.
func (d *watermarkDelay) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&d.in}, []operators.OutputPort{&d.out}
}

// Open implements operators.Operator.
func (d *watermarkDelay) Open(ctx *operators.Context) error {
	d.ctx, d.in.Record = ctx, d.out.Next()
	return nil
}

// OwnsWatermarks implements operators.WatermarkOwner: the engine does not forward the watermarks of the input.
func (d *watermarkDelay) OwnsWatermarks() {}

// HearWatermark implements operators.WatermarkHearer. It receives each watermark of the input, and emits the delayed
// one.
func (d *watermarkDelay) HearWatermark(w flow.Watermark) {
	w.Time = w.Time.Add(-d.by)
	d.ctx.Task.EmitWatermark(w)
}
