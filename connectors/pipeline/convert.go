package pipeline

import (
	"fmt"
	"slices"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/plainvalue"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/types"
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

	tables    map[uint64]*tableRows
	holding   []*tableRows
	heldBytes int
}

// tableRows collects the rows of one table.
type tableRows struct {
	table *replica.Table
	types []types.Type
	rows  *formats.Rows // nil while it holds none
}

func (c *converter) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&c.in}, []operators.OutputPort{&c.out}
}

func (c *converter) Open(ctx *operators.Context) error {
	c.emit, c.tables = c.out.Next(), map[uint64]*tableRows{}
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
	if t.rows != nil && t.rows.Len() > 0 {
		c.emit(&replica.Batch{Table: t.table, Rows: t.rows.Take()}, flow.MinTime)
	}
}

var changeKinds = map[database.EventKind]replica.Kind{
	database.EventSchema: replica.Schema, database.EventTruncate: replica.Truncate, database.EventReload: replica.Reload,
	database.EventDrop: replica.Drop,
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
		t = &tableRows{table: table, types: table.Types()}
		c.tables[e.Table.ID] = t
	}
	switch e.Kind {
	case database.EventRead, database.EventInsert, database.EventUpdate, database.EventDelete:
		return c.addChange(t, e)
	}
	if kind, ok := changeKinds[e.Kind]; ok {
		c.Flush()
		c.emit(&replica.Batch{Kind: kind, Table: t.table}, flow.MinTime)
	}
	if e.Kind == database.EventDrop {
		delete(c.tables, e.Table.ID)
	}
	return nil
}

// tableOf maps the types of a table, and routes it. previous may be nil.
func (d *definition) tableOf(s, previous *database.TableSchema) (t *replica.Table, err error) {
	t = &replica.Table{ID: s.ID, Source: d.tableID(s.TableName), Key: s.Key}
	for _, c := range s.Columns {
		mapped := replica.Column{ID: c.ID, Field: types.Field{Name: c.Name, Type: d.typeOf(c.Type), Comment: c.Comment}}
		mapped.Type.NotNull = c.NotNull
		isOld := func(old database.ColumnSchema) bool { return old.ID == c.ID }
		if c.Initial != nil && previous != nil && !slices.ContainsFunc(previous.Columns, isOld) {
			if mapped.Initial, err = encodeInitial(mapped.Type, *c.Initial); err != nil {
				return nil, fmt.Errorf("the default of column %s of %s: %w", c.Name, t.Source, err)
			}
		}
		t.Columns = append(t.Columns, mapped)
	}
	t.Targets, err = d.targets(s.TableName)
	return t, err
}

func encodeInitial(t types.Type, printed string) ([]byte, error) {
	v, err := parseValue(t, printed)
	if err != nil {
		return nil, err
	}
	b := column.Builder{Types: []types.Type{t}}
	b.Row(operators.Insert, v)
	return column.Codec{}.Append(nil, new(b.Take()))
}

func (c *converter) addChange(t *tableRows, e *database.Event) (err error) {
	if t.rows == nil {
		t.rows, c.holding = formats.NewRows(t.types), append(c.holding, t)
	}
	switch key := t.table.Key; {
	case e.Kind == database.EventDelete:
		err = c.addRow(t, operators.Delete, e.Before)
	case e.Kind != database.EventUpdate:
		err = c.addRow(t, operators.Insert, e.Values)
	default:
		differs := func(at int) bool { return e.Before[at] == nil || e.Values[at] == nil || *e.Before[at] != *e.Values[at] }
		if e.Before != nil && (len(key) == 0 || c.sink.wantsOldRows() || slices.ContainsFunc(key, differs)) {
			err = c.addRow(t, operators.UpdateBefore, e.Before)
		}
		if err == nil {
			err = c.addRow(t, operators.UpdateAfter, e.Values)
		}
	}
	if c.heldBytes > maxHeldBytes {
		c.Flush()
	} else if t.rows.Len() >= column.BatchRows-1 {
		c.flush(t)
	}
	return err
}

func (c *converter) addRow(t *tableRows, op operators.Op, values []*string) error {
	t.rows.Begin(op)
	for i, printed := range values {
		if printed == nil {
			continue
		}
		if c.heldBytes += len(*printed); plainvalue.Set(t.rows, i, &t.types[i], *printed) {
			continue
		}
		v, err := parseValue(t.types[i], *printed)
		if key := t.table.Key; err != nil && (!op.Retracts() || len(key) == 0 || slices.Contains(key, i)) {
			return fmt.Errorf("column %s of %s: %w", t.table.Columns[i].Name, t.table.Source, err)
		} else if err == nil {
			t.rows.SetValue(i, v)
		}
	}
	return nil
}
