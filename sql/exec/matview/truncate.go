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

// processTruncating is processBatch for the copy of a captured table. The rows before the last exec.Truncate do not count.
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

// deleteAll deletes each row as if the source had. It reads up to windowBytes of them at a time.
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
