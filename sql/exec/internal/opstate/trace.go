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

// This file turns the state of a traced row's key into text. A kept row is a JSON array of its columns.

// ShowFunc takes one named part of a key's state: operators.Tracer.ShowState.
type ShowFunc = func(name string, v any)

// TraceKey adds what a table has for the key of the traced batch v to the span. The key is some of the batch's columns, which have the types ts.
// parts is given the zero V for a key that is not there.
func TraceKey[V any](t *operators.Tracer, in *Table[V], v any, ts []types.Type, columns []int, parts func(v *V, show ShowFunc)) {
	b := v.(*column.Batch)
	if b.RowCount() == 0 {
		return
	}
	key := string(rowdata.Project(rowdata.FormOf(ts...), columns).Append(nil, b, columns, int(rowdata.RowsOf(b)[0])))
	t.ShowState(func(show ShowFunc) {
		kept := in.Find(key)
		if kept == nil {
			kept = new(V)
		}
		parts(kept, show)
	})
}

// TracePacked is a list of n packed rows for a trace.
func TracePacked(n int, ts []types.Type, row func(i int) string) any {
	return operators.ListState(n, func(i int) string {
		columns := make([]column.Column, len(ts))
		rowdata.FormOf(ts...).Unpack(row(i), columns, 0)
		return rowdata.RowText(columns, ts)
	})
}

// TraceSorted is TracePacked for rows that have their place in an order.
func TraceSorted(rows []rowdata.SortedRow, ts []types.Type) any {
	return TracePacked(len(rows), ts, func(i int) string { return rows[i].Row })
}

// TraceWindow is a session or a pane with what it holds. start and end are milliseconds by the clocks of the window's zone.
func TraceWindow(start, end int64, name string, held any) string {
	text := func(ms int64) string { return time.UnixMilli(ms).UTC().Format("2006-01-02 15:04:05.000") }
	return fmt.Sprintf(`{"window":"[%s, %s)",%q:%s}`, text(start), text(end), name, preview.JSON(held, rowdata.MaxShownValue))
}
