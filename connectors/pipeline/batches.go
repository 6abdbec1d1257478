package pipeline

import (
	"slices"
	"unsafe"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/plainvalue"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/types"
)

// batchBuilder converts the rows of a snapshot where they are read, so that conversion scales with the readers. It leaves each row that
// it cannot convert to the converter, which reports the reason.
type batchBuilder struct {
	*mappedTable
	rows *formats.Rows
}

func (d *definition) newBatchBuilder(s *database.TableSchema) database.BatchBuilder {
	t, err := d.tableOf(s, nil)
	if err != nil { // the converter reports it
		return nil
	}
	return &batchBuilder{t, formats.NewRows(t.inputs)}
}

// Add implements database.BatchBuilder.
func (b *batchBuilder) Add(values [][]byte) bool {
	if slices.ContainsFunc(b.key, func(at int) bool { return values[at] == nil }) {
		return false
	}
	b.rows.Begin(operators.Insert)
	for i, printed := range values {
		switch t := &b.inputs[i]; {
		case printed == nil || b.transform != nil && !b.transform.reads[i]:
		case t.Kind == types.Varchar || t.Kind == types.Char:
			b.rows.SetBytes(i, printed)
		case plainvalue.Set(b.rows, i, t, unsafe.String(unsafe.SliceData(printed), len(printed))): // it keeps only strings
		default:
			v, err := parseValue(*t, string(printed))
			if err != nil { // the converter reports it
				b.rows.Undo(b.rows.Len() - 1)
				return false
			}
			b.rows.SetValue(i, v)
		}
	}
	if b.transform != nil {
		b.transform.setMetadata(b.rows, operators.Insert, &database.Event{Kind: database.EventRead})
	}
	return true
}

// Take implements database.BatchBuilder.
func (b *batchBuilder) Take() *column.Batch { return new(b.rows.Take()) }

// addBatch emits the rows that a batchBuilder has converted, after those that are held.
func (c *converter) addBatch(t *tableRows, e *database.Event) {
	rows := *e.Batch
	if c.upserts(t, e) {
		rows.Ops = slices.Repeat([]operators.Op{operators.UpdateAfter}, rows.N)
	}
	c.flush(t)
	c.emitRows(t, rows)
}
