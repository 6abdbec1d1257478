package batch

import (
	"errors"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/state"
)

// blockingOperator is embedded by operators that collect one input in scratch space, and emit at its end.
type blockingOperator struct {
	operators.Stateless
	in     operators.Input[column.Batch]
	out    exec.Out
	space  workspace
	emit   func(b *column.Batch)
	finish func() // nil after it was called
}

// open passes each batch to add, and calls finish at the end of the input.
func (o *blockingOperator) open(ctx *operators.Context, add func(b *column.Batch), finish func()) {
	next := o.out.Emitter()
	o.space.Space, o.finish = ctx.OpenScratch(), finish
	o.emit = func(b *column.Batch) {
		o.space.Check()
		next(b)
	}
	o.in.Record = func(b *column.Batch, _ flow.Time) {
		if o.finish == nil {
			ctx.Fail(errors.New("rows have arrived after the final watermark"))
		}
		add(b)
	}
}

// Ports implements operators.Operator.
func (o *blockingOperator) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, []operators.OutputPort{&o.out}
}

// Watermark implements operators.Operator.
func (o *blockingOperator) Watermark(w flow.Watermark) bool {
	if finish := o.finish; w.Time == flow.MaxTime && finish != nil {
		o.finish = nil
		finish()
		_ = o.space.Close() // nothing is read from the file any more
	}
	return true
}

// Snapshot implements operators.Operator.
func (o *blockingOperator) Snapshot(_ *state.Snapshot, b flow.Barrier) error {
	return operators.BatchSnapshot(b)
}

// Close implements operators.Operator.
func (o *blockingOperator) Close() error { return o.space.Close() }
