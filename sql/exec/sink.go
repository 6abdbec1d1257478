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

// NewSink returns the operator that writes to a table. It enforces NOT NULL, and converts a changelog to upserts if the
// table takes those.
func NewSink(spec opspec.SinkSpec) operators.Operator {
	return operators.NewSink[column.Batch](&enforcingSink{spec.Sink, spec})
}

// SinkCheck returns the function that NewSink applies to each batch, for an operator that stores rows itself. The
// function returns nil if no row is left.
func SinkCheck(spec opspec.SinkSpec) func(*column.Batch) (*column.Batch, error) {
	return newEnforcingWriter(nil, &spec).enforce
}

// enforcingSink wraps each writer of a table's sink: first in the upsert buffers that the spec asks for, then in an
// enforcingWriter.
type enforcingSink struct {
	connectors.Sink[column.Batch]
	spec opspec.SinkSpec
}

// Writer implements connectors.Sink.
func (c *enforcingSink) Writer(ctx connectors.WriterContext, states [][]byte) (connectors.Writer[column.Batch], error) {
	span := &bufferedSpan{live: ctx.Span}
	if ctx.Span != nil {
		ctx.Span = span.get
	}
	w, err := c.Sink.Writer(ctx, states)
	if err != nil {
		return nil, err
	}
	if c.spec.FlushRows > 0 || c.spec.FlushInterval > 0 {
		w = newCompactor(w, &c.spec, ctx.Clock, span)
	}
	if c.spec.DeleteDelay > 0 {
		w = newDeleteDelayer(w, &c.spec, ctx.Clock, span)
	}
	return newEnforcingWriter(w, &c.spec), nil
}

// enforcingWriter makes each batch satisfy the constraints of the table before the next writer gets it.
type enforcingWriter struct {
	connectors.WrappedWriter[column.Batch]
	notNull []int // the NOT NULL columns
	spec    *opspec.SinkSpec
	dropped bool // no row of the last batch was left
}

func newEnforcingWriter(w connectors.Writer[column.Batch], spec *opspec.SinkSpec) *enforcingWriter {
	k := &enforcingWriter{WrappedWriter: connectors.WrappedWriter[column.Batch]{Writer: w}, spec: spec}
	for i, t := range spec.Types {
		if t.NotNull {
			k.notNull = append(k.notNull, i)
		}
	}
	return k
}

// Write implements connectors.Writer.
func (w *enforcingWriter) Write(b *column.Batch, t flow.Time) error {
	b, err := w.enforce(b)
	w.dropped = b == nil
	if b == nil {
		return err
	}
	return w.Writer.Write(b, t)
}

// enforce checks the NOT NULL columns of b, and converts it to upserts if necessary. It returns nil if no row is left.
func (w *enforcingWriter) enforce(b *column.Batch) (*column.Batch, error) {
	rows := rowdata.RowsOf(b)
	if len(rows) == 0 {
		return nil, nil
	}
	for _, k := range w.notNull {
		c := &b.Columns[k]
		optional := w.spec.KeyDeletes && !slices.Contains(w.spec.Upserts, k) // a retraction may have null here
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
		b = w.toUpserts(b, rows)
	}
	return b, nil
}

// toUpserts drops each UpdateBefore that the next row replaces. Any other becomes a Delete: a filter has dropped its
// UpdateAfter, or that has another key.
func (w *enforcingWriter) toUpserts(b *column.Batch, rows []int32) *column.Batch {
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
