package pipeline

import (
	"fmt"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/formats"
)

// maxHeldBytes bounds the text of the rows that wait for their batches to fill.
const maxHeldBytes = 4 << 20

// converter is the operator that turns the source's events into typed batches, one table in each. It has no state, because it emits
// what it holds before each barrier.
type converter struct {
	operators.Stateless
	*definition
	in   operators.Input[database.Event]
	out  operators.Output[replica.Batch]
	emit operators.Next[replica.Batch]

	ctx       *operators.Context
	tables    map[uint64]*tableRows
	holding   []*tableRows
	heldBytes int
}

// tableRows collects the rows of one table.
type tableRows struct {
	*mappedTable
	evaluator *evaluator    // nil without a transform
	rows      *formats.Rows // nil while it holds none
}

func (c *converter) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&c.in}, []operators.OutputPort{&c.out}
}

func (c *converter) Open(ctx *operators.Context) error {
	c.ctx, c.emit, c.tables = ctx, c.out.Next(), map[uint64]*tableRows{}
	c.in.Record = func(e *database.Event, _ flow.Time) {
		if err := c.take(e); err != nil {
			ctx.Fail(connectors.Permanent(err))
		}
	}
	return nil
}

// Flush implements operators.Flusher.
func (c *converter) Flush() {
	for _, t := range c.holding {
		c.flush(t)
		t.rows = nil
	}
	c.holding, c.heldBytes = c.holding[:0], 0
}

// EmitDeferred implements operators.Deferrer.
func (c *converter) EmitDeferred() { c.Flush() }

func (c *converter) Finish() bool {
	c.Flush()
	return true
}

func (c *converter) flush(t *tableRows) {
	if t.rows == nil || t.rows.Len() == 0 {
		return
	}
	rows := t.rows.Take()
	if t.evaluator != nil {
		result, err := t.evaluator.apply(&rows)
		if err != nil {
			c.ctx.Fail(connectors.Permanent(fmt.Errorf("the transform of %s: %w", t.Source, err)))
		}
		rows = column.Batch{}
		rows.Gather(column.Forms(t.Types()), &result, result.Rows)
	}
	if rows.N > 0 {
		c.emit(&replica.Batch{Table: t.Table, Rows: rows}, flow.MinTime)
	}
}

var changeKinds = map[database.EventKind]replica.Kind{
	database.EventSchema: replica.Schema, database.EventTruncate: replica.Truncate, database.EventReload: replica.Reload,
	database.EventDrop: replica.Drop, database.EventSnapshotEnd: replica.SnapshotEnd,
}

func (c *converter) take(e *database.Event) error {
	if e.Table == nil {
		return nil
	}
	t := c.tables[e.Table.ID]
	if t == nil || e.Kind == database.EventSchema {
		c.Flush()
		table, err := c.tableOf(e.Table, e.Previous)
		if err != nil {
			return err
		}
		t = &tableRows{mappedTable: table}
		if table.transform != nil {
			now := func() time.Time { return c.ctx.Clock.Now().Std() }
			t.evaluator = table.transform.compile(t.Key, &expr.Env{Zone: c.zone, Now: now})
		}
		c.tables[e.Table.ID] = t
	}
	switch e.Kind {
	case database.EventRead, database.EventInsert, database.EventUpdate, database.EventDelete:
		return c.addChange(t, e)
	}
	if kind, ok := changeKinds[e.Kind]; ok {
		c.Flush()
		c.emit(&replica.Batch{Kind: kind, Table: t.Table}, flow.MinTime)
	}
	if e.Kind == database.EventDrop {
		delete(c.tables, e.Table.ID)
	}
	return nil
}
