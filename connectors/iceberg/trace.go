package iceberg

import (
	"encoding/json"
	"fmt"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/preview"
	"github.com/weirstream/weir/operators"
)

// This file follows a traced row to the commit of the files that contain it.

// TraceText implements operators.TraceTexter.
func (p *piece) TraceText() string {
	var layout pieceLayout
	_ = json.Unmarshal([]byte(p.Binding), &layout) // a piece without a layout is shown without a name
	return preview.WithField(fmt.Sprintf(`{"rows":%d}`, p.Rows.RowCount()), "table", layout.Database+"."+layout.Name)
}

// TraceText implements operators.TraceTexter. A committable has statistics of other rows, so it is not shown.
func (p *commitPart) TraceText() string { return fmt.Sprintf(`{"files of writer":%d}`, p.Subtask+1) }

// Trace implements operators.Traceable.
func (o *indexedWriter) Trace(t *operators.Tracer, _ int, v any, _ flow.Time) {
	prefix := tablePrefix(v.(*piece).Table)
	t.IfHeld(func() {
		if table := o.tables[prefix]; table != nil && table.active {
			o.traces.Keep(t, table, struct{}{}, "for the next checkpoint, which closes its file")
		}
	})
}

// Account implements operators.Accountable.
func (*indexedWriter) Account() (flow.Outcome, string) {
	return flow.Consumed, "the writer has no files to commit for it at this checkpoint"
}

// Account implements operators.Accountable.
func (*distributor) Account() (flow.Outcome, string) {
	return flow.Consumed, "no target takes rows from it; weir pipeline status shows stopped tables"
}

// Account implements operators.Accountable.
func (*router) Account() (flow.Outcome, string) {
	return flow.Filtered, "filtered: it has NULL in a NOT NULL column"
}
