package connector

import (
	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/prefetch"
	"github.com/weirstream/weir/sql/column"
)

// RowEncoder makes the record v of row i of b. One v serves all rows of a writer. An error fails the job permanently,
// unless it is format.Unavailable.
type RowEncoder[T any] = func(b *column.Batch, i int, v *T) error

// Scatter makes a sink of batches of a sink of single records. start makes the encoder of one writer.
func Scatter[T any](sink connectors.Sink[T], start func(connectors.WriterContext) (RowEncoder[T], error)) connectors.Sink[column.Batch] {
	return &scattered[T]{sink, start}
}

type scattered[T any] struct {
	connectors.Sink[T]
	start func(connectors.WriterContext) (RowEncoder[T], error)
}

// Place implements connectors.Owner.
func (s *scattered[T]) Place() string {
	if o, ok := s.Sink.(connectors.Owner); ok {
		return o.Place()
	}
	return ""
}

// CleanUp implements connectors.Cleaner.
func (s *scattered[T]) CleanUp() connectors.CleanUp { return connectors.CleanUpOf(s.Sink) }

func (s *scattered[T]) Writer(ctx connectors.WriterContext, states [][]byte) (connectors.Writer[column.Batch], error) {
	encode, err := s.start(ctx)
	if err != nil {
		return nil, err
	}
	inner, err := s.Sink.Writer(ctx, states)
	if err != nil {
		return nil, err
	}
	return &scatteredWriter[T]{WrappedWriter: connectors.WrappedWriter[T]{Writer: inner}, encode: encode}, nil
}

type scatteredWriter[T any] struct {
	connectors.WrappedWriter[T]
	encode RowEncoder[T]
	v      T
}

// prefetchedRows is few enough that the strings of wide rows stay in the processor's caches until they are encoded.
const prefetchedRows = 32

func (w *scatteredWriter[T]) Write(b *column.Batch, t flow.Time) error {
	rows := b.Selected()
	for n, i := range rows {
		if n%prefetchedRows == 0 {
			for k := range b.Columns {
				prefetch.Strings(b.Columns[k].Texts, rows[n:min(n+prefetchedRows, len(rows))])
			}
		}
		if err := w.encode(b, int(i), &w.v); err != nil {
			if format.IsUnavailable(err) {
				return err
			}
			return connectors.Permanent(err)
		}
		at := t
		if b.Times != nil {
			at = b.Times[i]
		}
		if err := w.Writer.Write(&w.v, at); err != nil {
			return err
		}
	}
	return nil
}

// Narrow leaves b with some of its columns. They are put into room, which has a place for each.
func Narrow(b *column.Batch, columns []int, room []column.Column) {
	for i, at := range columns {
		room[i] = b.Columns[at]
	}
	b.Columns = room
}
