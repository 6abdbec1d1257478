package exec

import (
	"fmt"
	"slices"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// NewSink returns an operator as spec says.
func NewSink(spec opspec.SinkSpec) operators.Operator {
	return operators.NewSink[column.Batch](&checked{spec.Sink, spec})
}

// SinkCheck returns the function by which a sink makes a batch fit its table. That returns nil if no row is left.
func SinkCheck(spec opspec.SinkSpec) func(*column.Batch) (*column.Batch, error) {
	return newCheckedWriter(nil, &spec).accepted
}

type checked struct {
	connectors.Sink[column.Batch]
	spec opspec.SinkSpec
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

func newCheckedWriter(w connectors.Writer[column.Batch], spec *opspec.SinkSpec) *checkedWriter {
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
	spec     *opspec.SinkSpec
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
	rows := rowdata.RowsOf(b)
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
		rows = slices.DeleteFunc(slices.Clone(rows), null)
		if len(rows) == 0 {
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
			differs := func(k int) bool { return !rowdata.SameValue(&b.Columns[k], w.spec.Types[k].Physical(), i, rows[n+1]) }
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
