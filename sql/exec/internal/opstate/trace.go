package opstate

import (
	"fmt"
	"time"

	"github.com/weirstream/weir/internal/preview"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// A trace follows one row through a job, and has a span for each operator that the row passes. The functions of this
// file add to a span what the operator has stored for the row's key. A traced row travels in a batch of its own.

// ShowFunc adds one named part of a key's state to a span: see operators.Tracer.ShowState.
type ShowFunc = func(name string, v any)

// TraceKey adds the state of a traced row's key to the span. v is the *column.Batch with the row, ts are the types of
// its columns, and columns are the key. TraceKey calls parts with the key's value, or the zero V if the table has none,
// and parts calls show for each thing that it wants to display.
func TraceKey[V any](
	t *operators.Tracer, table *Table[V], v any, ts []types.Type, columns []int, parts func(v *V, show ShowFunc),
) {
	b := v.(*column.Batch)
	if b.RowCount() == 0 {
		return
	}
	key := string(rowdata.Project(rowdata.FormOf(ts...), columns).Append(nil, b, columns, int(rowdata.RowsOf(b)[0])))
	t.ShowState(func(show ShowFunc) {
		kept := table.Find(key)
		if kept == nil {
			kept = new(V)
		}
		parts(kept, show)
	})
}

// TracePacked formats n packed rows for a trace, each as a JSON array of its columns.
func TracePacked(n int, ts []types.Type, row func(i int) string) any {
	return operators.ListState(n, func(i int) string {
		columns := make([]column.Column, len(ts))
		rowdata.FormOf(ts...).Unpack(row(i), columns, 0)
		return rowdata.RowText(columns, ts)
	})
}

// TraceSorted is TracePacked for rows with sort keys.
func TraceSorted(rows []rowdata.SortedRow, ts []types.Type) any {
	return TracePacked(len(rows), ts, func(i int) string { return rows[i].Row })
}

// TraceWindow formats a session or a pane for a trace, as {"window":"[start, end)","name":held}. start and end are
// milliseconds of local time in the window's zone.
func TraceWindow(start, end int64, name string, held any) string {
	text := func(ms int64) string { return time.UnixMilli(ms).UTC().Format("2006-01-02 15:04:05.000") }
	return fmt.Sprintf(`{"window":"[%s, %s)",%q:%s}`, text(start), text(end), name, preview.JSON(held, rowdata.MaxShownValue))
}
