package pipeline

import (
	"fmt"
	"slices"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/plainvalue"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/expr"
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

	ctx       *operators.Context
	tables    map[uint64]*tableRows
	holding   []*tableRows
	heldBytes int
}

// mappedTable is a table of the source with what the sink gets of it.
type mappedTable struct {
	*replica.Table
	source    *database.TableSchema
	inputs    []types.Type
	key       []int      // the columns of the source that make up the sink's key
	transform *transform // nil for none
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

// tableOf maps the types of a table, transforms it and routes it. previous may be nil.
func (d *definition) tableOf(s, previous *database.TableSchema) (m *mappedTable, err error) {
	t := &replica.Table{ID: s.ID, Source: d.tableID(s.TableName), Key: s.Key}
	for i, c := range s.Columns {
		mapped := replica.Column{ID: c.ID, Field: types.Field{Name: c.Name, Type: d.typeOf(c.Type), Comment: c.Comment}}
		mapped.Type.NotNull = c.NotNull && slices.Contains(s.Key, i) // the log may have NULLs from before the constraint
		isOld := func(old database.ColumnSchema) bool { return old.ID == c.ID }
		if c.Initial != nil && previous != nil && !slices.ContainsFunc(previous.Columns, isOld) {
			if mapped.Initial, err = encodeInitial(mapped.Type, *c.Initial); err != nil {
				return nil, fmt.Errorf("the default of column %s of %s: %w", c.Name, t.Source, err)
			}
		}
		t.Columns = append(t.Columns, mapped)
	}
	m = &mappedTable{Table: t, source: s, inputs: t.Types(), key: s.Key}
	if at := slices.IndexFunc(d.transforms, func(r transformRule) bool { return r.source.MatchString(t.Source) }); at >= 0 {
		if m.transform, m.key, err = d.bind(&d.transforms[at], s.TableName, t); err != nil {
			return nil, err
		}
		m.inputs = m.transform.inputs
	}
	for _, at := range m.key {
		if c := s.Columns[at]; d.rounds(c.Type) {
			return nil, fmt.Errorf("column %s is in the key of %s, and different values of it may become the same double; set "+
				"debezium.decimal.handling.mode to precise or string", c.Name, t.Source)
		}
	}
	t.Targets, err = d.targets(s.TableName)
	return m, err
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
		t.rows, c.holding = formats.NewRows(t.inputs), append(c.holding, t)
	}
	switch {
	case e.Kind == database.EventDelete:
		err = c.addRow(t, operators.Delete, e.Before, e.Time)
	case e.Kind == database.EventUpdate:
		err = c.addUpdate(t, e)
	case e.Replaces && t.transform != nil && t.transform.filter != nil: // the filter may have to delete an earlier version
		err = c.addRow(t, operators.UpdateAfter, e.Values, e.Time)
	default:
		err = c.addRow(t, operators.Insert, e.Values, e.Time)
	}
	if err != nil {
		return err
	}
	if c.heldBytes > maxHeldBytes {
		c.Flush()
	} else if t.rows.Len() >= column.BatchRows-1 {
		c.flush(t)
	}
	return nil
}

func (t *mappedTable) errKey(at int) error {
	return fmt.Errorf("column %s of %s is in primary-keys, and a row has no value for it: it must never be NULL, and the table needs "+
		"REPLICA IDENTITY FULL", t.source.Columns[at].Name, t.Source)
}

func (c *converter) addUpdate(t *tableRows, e *database.Event) error {
	moved := len(t.key) == 0
	for _, at := range t.key {
		if e.Before == nil && !slices.Contains(t.source.Key, at) {
			return t.errKey(at)
		}
		moved = moved || e.Before != nil && (e.Before[at] == nil || e.Values[at] == nil || *e.Before[at] != *e.Values[at])
	}
	if e.Before != nil && (moved || c.sink.wantsOldRows()) {
		if err := c.addRow(t, operators.UpdateBefore, e.Before, e.Time); err != nil {
			return err
		}
	}
	return c.addRow(t, operators.UpdateAfter, e.Values, e.Time)
}

var eventTypes = map[operators.Op]string{
	operators.Insert: "+I", operators.UpdateBefore: "-U", operators.UpdateAfter: "+U", operators.Delete: "-D",
}

func (c *converter) addRow(t *tableRows, op operators.Op, values []*string, at flow.Time) error {
	t.rows.Begin(op)
	for i, printed := range values {
		if printed == nil || t.transform != nil && !t.transform.reads[i] {
			if slices.Contains(t.key, i) {
				return t.errKey(i)
			}
			continue
		}
		c.heldBytes += len(*printed)
		if plainvalue.Set(t.rows, i, &t.inputs[i], *printed) {
			continue
		}
		v, err := parseValue(t.inputs[i], *printed)
		if err == nil {
			t.rows.SetValue(i, v)
		} else if !op.Retracts() || len(t.key) == 0 || slices.Contains(t.key, i) { // a delete needs only its key
			return fmt.Errorf("column %s of %s: %w; a projection can leave the column out", t.source.Columns[i].Name, t.Source, err)
		}
	}
	if t.transform != nil {
		t.rows.SetText(len(values)+eventTypeColumn, eventTypes[op])
		t.rows.SetInt(len(values)+timeColumn, int64(at))
	}
	return nil
}
