package exec

import (
	"github.com/weirstream/weir/internal/preview"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/failedrows"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/expr"
)

// This file is the part of a Guard for opspec.ErrorPolicy.Retractable. A row whose expression fails does not fail the job. Its error is
// counted in a failedrows.Set until the row is retracted, so a materialized table recovers when the row is corrected.

// storedErrorBytes bounds the message of a failed row, with its expression.
const storedErrorBytes = 1500

func (g *Guard) openFailedRows(run *opspec.Runtime) {
	if run.FailedRows == nil {
		set, err := failedrows.Open(g.ctx)
		if err != nil {
			g.ctx.Fail(err)
		}
		run.FailedRows = set
	}
	g.failedRows = run.FailedRows
	if g.policy.Relevant != nil {
		g.relevant = g.policy.Relevant(run)
	}
}

// countFailure adds the error of an inserted row, and removes that of a retracted one.
func (g *Guard) countFailure(b *column.Batch, row int, f *expr.Failure) {
	if g.relevant != nil && len(g.relevant(b, rowdata.RowsOf(b))) == 0 {
		return
	}
	copies := int64(1)
	if b.Op(row).Retracts() {
		copies = -1
	}
	g.failedRows.Add(preview.Cut(g.describe(b, row, f), storedErrorBytes), copies)
}
