package matview

import (
	"cmp"
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// processTruncating applies a batch to the copy of a captured table. If the batch has an exec.Truncate, all stored rows are deleted, and
// only the rows after the last Truncate are applied.
func (o *store) processTruncating(b *column.Batch, t flow.Time) {
	if !slices.Contains(b.Ops, exec.Truncate) {
		o.processBatch(b, t)
		return
	}
	rest := *b
	rest.Rows = rowdata.RowsOf(b)
	for i, row := range slices.Backward(rest.Rows) {
		if b.Op(int(row)) == exec.Truncate {
			o.deleteAll(t)
			rest.Rows = rest.Rows[i+1:]
			break
		}
	}
	if len(rest.Rows) > 0 {
		o.processBatch(&rest, t)
	}
}

// deleteAll empties the table by processing an ordinary delete for each row, so that the table's readers see the changes. To bound its
// memory, it collects about windowBytes of rows at a time, and reads a key group again until the group is empty.
func (o *store) deleteAll(t flow.Time) {
	deletes := rowdata.NewBuilder(o.spec.Types, func(b *column.Batch) { o.processBatch(b, t) })
	for group := o.ctx.Groups.From; o.ctx.Groups.Contains(group); {
		var rows []storedRow
		size := 0
		o.changes.read(group, func(key string, stored storedRow) {
			if size < windowBytes {
				stored.row = strings.Clone(cmp.Or(stored.row, key))
				rows, size = append(rows, stored), size+len(stored.row)+entryOverhead
			}
		})
		for _, stored := range rows {
			for range stored.copies {
				deletes.Packed(operators.Delete, stored.row)
			}
		}
		deletes.Flush()
		if size < windowBytes {
			group++
		}
	}
}
