package opstate

import (
	"strings"

	"github.com/weirstream/weir/internal/preview"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// NoteCostlyKey is operators.Context.NoteCostlyKey for a packed key, which consists of some columns of rows with the types ts.
func NoteCostlyKey(ctx *operators.Context, ts []types.Type, key []int, packed string, rows int) {
	columns, values := make([]column.Column, len(key)), make([]string, len(key))
	rowdata.Project(rowdata.FormOf(ts...), key).Unpack(packed, columns, 0)
	for k, c := range key {
		values[k] = rowdata.ValueText(&columns[k], ts[c], 0)
	}
	// The copy keeps the report from holding on to the memory of a batch.
	ctx.NoteCostlyKey(strings.Clone(preview.Cut(rowdata.TupleText(values), rowdata.MaxShownKey)), rows)
}
