package exec

import (
	"fmt"
	"strings"
	"time"
	"unsafe"

	"github.com/weirstream/weir/internal/preview"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// This file turns the state of a traced row's key into text. A kept row is a JSON array of its columns.

// showFunc takes one named part of a key's state: operators.Tracer.ShowState.
type showFunc = func(name string, v any)

// showKey adds what a table has for the key of the traced batch v to the span. The key is some of the batch's columns, which have the types ts.
// parts is given the zero V for a key that is not there.
func showKey[V any](t *operators.Tracer, in *table[V], v any, ts []types.Type, columns []int, parts func(v *V, show showFunc)) {
	b := v.(*column.Batch)
	if b.RowCount() == 0 {
		return
	}
	key := string(pick(FormOf(ts...), columns).Append(nil, b, columns, int(rowsOf(b)[0])))
	t.ShowState(func(show showFunc) {
		kept := in.find(key)
		if kept == nil {
			kept = new(V)
		}
		parts(kept, show)
	})
}

// firstValues are the texts of the first row of some columns.
func firstValues(columns []column.Column, ts []types.Type) []string {
	values := make([]string, len(ts))
	for k, t := range ts {
		values[k] = valueText(&columns[k], t, 0)
	}
	return values
}

func rowText(columns []column.Column, ts []types.Type) string {
	return "[" + strings.Join(firstValues(columns, ts), ",") + "]"
}

// shown is a list of stored rows for a trace.
func (l *layout) shown(s *rowList, ts []types.Type) any {
	return operators.ListState(s.len(), func(i int) string {
		return rowText(l.columnsOf(l.row(s, i)), ts)
	})
}

// shownPacked is a list of n packed rows for a trace.
func shownPacked(n int, ts []types.Type, row func(i int) string) any {
	return operators.ListState(n, func(i int) string {
		columns := make([]column.Column, len(ts))
		FormOf(ts...).appendTo(row(i), columns, 0)
		return rowText(columns, ts)
	})
}

// shownRanked is shownPacked for rows that have their place in an order.
func shownRanked(rows []rankedRow, ts []types.Type) any {
	return shownPacked(len(rows), ts, func(i int) string { return rows[i].row })
}

// shown is the results that accumulators have now, for a trace; nil for none.
func (a *aggregator) shown(memo unsafe.Pointer, of []Aggregate) (results any) {
	if memo == nil {
		return nil
	}
	defer func() { _ = recover() }() // a result that cannot be computed yet, such as a sum that overflows, must not fail the job
	columns := make([]column.Column, len(of))
	a.results([]unsafe.Pointer{memo}, columns)
	return preview.Raw(tupleText(firstValues(columns, resultTypes(of))))
}

// windowText is a session or a pane with what it holds. start and end are milliseconds by the clocks of the window's zone.
func windowText(start, end int64, name string, held any) string {
	text := func(ms int64) string { return time.UnixMilli(ms).UTC().Format("2006-01-02 15:04:05.000") }
	return fmt.Sprintf(`{"window":"[%s, %s)",%q:%s}`, text(start), text(end), name, preview.JSON(held, shownValue))
}
