package exec

import (
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// Truncate is the op of a row that stands for the deletion of all rows. It occurs only between a captured table, which has no other
// use for that op, and its copy. One exchange lies between them, which sends the row to all subtasks.
const Truncate = operators.UpdateBefore

// EmitTruncate emits a batch with such a row.
func EmitTruncate(ts []types.Type, emit func(*column.Batch)) {
	b := rowdata.NewBuilder(ts, emit)
	b.AddNulls(0, len(ts))
	b.EndRow(Truncate)
	b.Flush()
}
