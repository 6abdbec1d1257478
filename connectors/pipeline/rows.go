package pipeline

import (
	"fmt"
	"slices"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/plainvalue"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/formats"
)

func (c *converter) addChange(t *tableRows, e *database.Event) (err error) {
	c.flushBefore(t, e)
	if e.Batch != nil {
		c.addBatch(t, e)
		return nil
	}
	if t.rows == nil {
		t.rows, c.holding = formats.NewRows(t.inputs), append(c.holding, t)
	}
	switch {
	case e.Kind == database.EventDelete:
		err = c.addRow(t, operators.Delete, e.Before, e)
	case e.Kind == database.EventUpdate:
		err = c.addUpdate(t, e)
	case e.Repeats && !c.copied: // an update that changes nothing corrects the readers that keep rows by key, and adds no row for others
		repeated := *e
		repeated.Before, repeated.Whole = e.Values, true
		err = c.addUpdate(t, &repeated)
	case c.upserts(t, e):
		err = c.addRow(t, operators.UpdateAfter, e.Values, e)
	default:
		err = c.addRow(t, operators.Insert, e.Values, e)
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

// upserts reports whether a new row counts as an update, because a filter may have to delete an earlier version of it.
// A log gets no such delete, which its readers would retract although they never had the row.
func (c *converter) upserts(t *tableRows, e *database.Event) bool {
	return e.Replaces && t.transform != nil && t.transform.filter != nil && !(c.capture.Log && c.emitsOnce())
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
	filtered := t.transform != nil && t.transform.filter != nil // the filter may turn it into a delete
	if e.Before != nil && (moved || filtered || !c.keepsTables()) {
		if err := c.addRow(t, operators.UpdateBefore, e.Before, e); err != nil {
			return err
		}
	}
	return c.addRow(t, operators.UpdateAfter, e.Values, e)
}

func (c *converter) addRow(t *tableRows, op operators.Op, values []*string, e *database.Event) error {
	t.rows.Begin(op)
	for i, printed := range values {
		if printed == nil || t.transform != nil && !t.transform.reads[i] {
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
		t.transform.setMetadata(t.rows, op, e)
	}
	return nil
}
