package exec

import (
	"fmt"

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
	// Upserts leaves out what an UpdateAfter behind it replaces.
	Upserts bool
}

// NewSink returns an operator as spec says.
func NewSink(spec SinkSpec) operators.Operator {
	return operators.NewSink[column.Batch](&checked{spec.Sink, spec})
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
	k := &checkedWriter{WrappedWriter: connectors.WrappedWriter[column.Batch]{Writer: w}, upserts: c.spec.Upserts, names: c.spec.Names}
	for i, t := range c.spec.Types {
		if t.NotNull {
			k.required = append(k.required, i)
		}
	}
	return k, nil
}

type checkedWriter struct {
	connectors.WrappedWriter[column.Batch]
	required []int
	names    []string
	upserts  bool
}

// Write implements connectors.Writer.
func (w *checkedWriter) Write(b *column.Batch, t flow.Time) error {
	rows := rowsOf(b)
	if len(rows) == 0 {
		return nil
	}
	for _, k := range w.required {
		c := &b.Columns[k]
		if c.Nulls == nil {
			continue
		}
		for _, i := range rows {
			if c.Null(int(i)) {
				return connectors.Permanent(fmt.Errorf("column %s is NOT NULL, and a row has null there: filter such rows out, or use COALESCE", w.names[k]))
			}
		}
	}
	if w.upserts && b.Ops != nil {
		kept := make([]int32, 0, len(rows))
		for _, i := range rows {
			if b.Ops[i] != operators.UpdateBefore {
				kept = append(kept, i)
			}
		}
		if len(kept) == 0 {
			return nil
		}
		part := *b
		part.Rows = kept
		return w.Writer.Write(&part, t)
	}
	return w.Writer.Write(b, t)
}
