package pipeline

import (
	"strings"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/preview"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// FlushBatch implements operators.Batcher.
func (c *converter) FlushBatch() { c.Flush() }

// Trace implements operators.Traceable.
func (c *converter) Trace(t *operators.Tracer, _ int, v any, _ flow.Time) {
	t.IfHeld(func() { t.Explain(c.outcomeOf(v.(*database.Event))) })
}

// outcomeOf says why nothing was emitted for an event.
func (c *converter) outcomeOf(e *database.Event) (flow.Outcome, string) {
	if e.Table != nil && c.stops.Stopped(e.Table.ID) {
		return flow.Rejected, c.stops.TraceNote(e.Table.ID)
	}
	if _, changesTable := changeKind(e.Kind); e.Table == nil || changesTable {
		return flow.Consumed, "the event has no row"
	}
	return flow.Consumed, "it changes no row of its targets"
}

// explainFiltered is called when a table's transform has left no row of a batch.
func (c *converter) explainFiltered(t *tableRows) {
	const filterText = 1
	if c.ctx != nil && t.transform != nil && t.transform.filter != nil {
		c.ctx.Explain(flow.Filtered, "filtered by "+t.transform.rule.text[filterText])
	}
}

// batchText formats a replica.Batch for traces, with its rows and the names of its targets. It is the converter's operators.Step.Text.
func batchText(v any) string {
	b, text := v.(*replica.Batch), "{}"
	if b.Kind == replica.Rows {
		var names []string
		for _, c := range b.Table.Columns {
			names = append(names, c.Name)
		}
		text = rowdata.RowsText(names, b.Table.Types())(&b.Rows)
	}
	if b.Table == nil {
		return text
	}
	var targets []string
	for _, name := range b.Table.Targets {
		targets = append(targets, name.String())
	}
	return preview.WithField(text, "table", strings.Join(targets, ", "))
}
