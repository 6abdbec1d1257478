package exec

import (
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// retired is a pass-through in the place of a stateful operator that the plan no longer needs.
type retired struct {
	operators.Stateless
	old operators.Operator
	in  operators.Input[column.Batch]
	out Out
}

// NewRetired returns an operator that passes rows of these types on unchanged. It takes the place and the UID of old, so a job still
// restores from a checkpoint with state of old. That state is not read, and the next checkpoint no longer has it.
func NewRetired(old operators.Operator, ts []types.Type) operators.Operator {
	return &retired{old: old, out: Out{Form: rowdata.FormOf(ts...)}}
}

// Ports implements operators.Operator.
func (o *retired) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, []operators.OutputPort{&o.out}
}

// Open implements operators.Operator.
func (o *retired) Open(ctx *operators.Context) error {
	// A dry run checks before a restore that some operator declares each state of the checkpoint. Opening old declares its state.
	if ctx.Restore.IsDryRun() {
		return o.old.Open(ctx)
	}
	o.in.Record = o.out.Next()
	return nil
}
