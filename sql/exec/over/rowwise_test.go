package over

import (
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/types"
)

// oneByOne is ByRow for operators that make one change of all that a batch makes of a row: they get batches of one row.
func oneByOne(op operators.Operator, result []types.Type, inputs ...[]types.Type) operators.Operator {
	return exectest.NewRowwise(op, true, result, inputs)
}
