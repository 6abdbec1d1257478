package exec

import (
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// retired stands in for an operator that the plan does not need.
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
	if ctx.Restore.IsDryRun() { // the check before a restore refuses state that no operator declares
		return o.old.Open(ctx)
	}
	o.in.Record = o.out.Next()
	return nil
}
