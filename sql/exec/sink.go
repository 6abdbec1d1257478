package exec

import (
	"fmt"
	"slices"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// SinkSpec describes the end of a query.
type SinkSpec struct {
	Sink connectors.Sink[column.Batch]
	// Types and Names are those of the table: a null in a column that is NOT NULL fails the job. nil for no such check.
	Types []types.Type
	Names []string
	// DropNulls drops such a row instead.
	DropNulls bool
	// Upserts is the key of a table that takes no UpdateBefore; nil for other tables.
	Upserts []int
	// KeyDeletes says that a retraction may have null in all columns but those of Upserts.
	KeyDeletes bool
	// Moves, if not nil, reports whether an update needs a Delete although its key stays.
	Moves func(b *column.Batch, before, after int) bool
	// DeleteDelay is how long a Delete waits for a new row of its key, in milliseconds; 0 writes it at once. It needs Upserts.
	DeleteDelay flow.Time
	// FlushRows and FlushInterval bound a buffer that keeps the last row of each key; there is none if both are 0. It needs Upserts.
	FlushRows     int
	FlushInterval flow.Time
}

// NewSink returns an operator as spec says.
func NewSink(spec SinkSpec) operators.Operator {
	return operators.NewSink[column.Batch](&checked{spec.Sink, spec})
}

// SinkCheck returns the function by which a sink makes a batch fit its table. That returns nil if no row is left.
func SinkCheck(spec SinkSpec) func(*column.Batch) (*column.Batch, error) {
	return newCheckedWriter(nil, &spec).accepted
}

type checked struct {
	connectors.Sink[column.Batch]
	spec SinkSpec
}

// Writer implements connectors.Sink.
func (c *checked) Writer(ctx connectors.WriterContext, states [][]byte) (connectors.Writer[column.Batch], error) {
	w, err := c.Sink.Writer(ctx, states)
	if err != nil {
		return nil, err
	}
	if c.spec.FlushRows > 0 || c.spec.FlushInterval > 0 {
		w = newCompactor(w, &c.spec, ctx.Clock)
	}
	if c.spec.DeleteDelay > 0 {
		w = newDeleteDelayer(w, &c.spec, ctx.Clock)
	}
	return newCheckedWriter(w, &c.spec), nil
}

func newCheckedWriter(w connectors.Writer[column.Batch], spec *SinkSpec) *checkedWriter {
	k := &checkedWriter{WrappedWriter: connectors.WrappedWriter[column.Batch]{Writer: w}, spec: spec}
	for i, t := range spec.Types {
		if t.NotNull {
			k.required = append(k.required, i)
		}
	}
	return k
}

type checkedWriter struct {
	connectors.WrappedWriter[column.Batch]
	required []int
	spec     *SinkSpec
}

// Write implements connectors.Writer.
func (w *checkedWriter) Write(b *column.Batch, t flow.Time) error {
	b, err := w.accepted(b)
	if b == nil {
		return err
	}
	return w.Writer.Write(b, t)
}

// accepted returns the rows of b as the table takes them; nil if there are none.
func (w *checkedWriter) accepted(b *column.Batch) (*column.Batch, error) {
	rows := rowsOf(b)
	if len(rows) == 0 {
		return nil, nil
	}
	for _, k := range w.required {
		c := &b.Columns[k]
		optional := w.spec.KeyDeletes && !slices.Contains(w.spec.Upserts, k) // in a retraction
		null := func(i int32) bool { return c.Null(int(i)) && (!optional || !b.Op(int(i)).Retracts()) }
		if c.Nulls == nil || !slices.ContainsFunc(rows, null) {
			continue
		}
		if !w.spec.DropNulls {
			return nil, connectors.Permanent(fmt.Errorf("column %s is NOT NULL, and a row has null there: filter such rows out, "+
				"use COALESCE, or SET 'table.exec.sink.not-null-enforcer' = 'DROP'", w.spec.Names[k]))
		}
		if rows = slices.DeleteFunc(slices.Clone(rows), null); len(rows) == 0 {
			return nil, nil
		}
		part := *b
		part.Rows, b = rows, &part
	}
	if w.spec.Upserts != nil && b.Ops != nil {
		b = w.upserts(b, rows)
	}
	return b, nil
}

// upserts leaves out each UpdateBefore that the next row replaces. Any other becomes a Delete: a filter has dropped its UpdateAfter, or
// that has another key.
func (w *checkedWriter) upserts(b *column.Batch, rows []int32) *column.Batch {
	part := *b
	part.Rows, part.Ops = make([]int32, 0, len(rows)), slices.Clone(b.Ops)
	for n, i := range rows {
		if b.Ops[i] == operators.UpdateBefore {
			differs := func(k int) bool { return !sameValue(&b.Columns[k], w.spec.Types[k].Physical(), i, rows[n+1]) }
			replaced := n+1 < len(rows) && !slices.ContainsFunc(w.spec.Upserts, differs)
			if replaced && (w.spec.Moves == nil || !w.spec.Moves(b, int(i), int(rows[n+1]))) {
				continue
			}
			part.Ops[i] = operators.Delete
		}
		part.Rows = append(part.Rows, i)
	}
	return &part
}
