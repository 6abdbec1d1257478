package table

import (
	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/column"
)

// scattered is a sink of single records that are made of the rows of batches.
type scattered[T any] struct {
	connectors.Sink[T]
	// start makes the function of one writer that makes the record of row i.
	start func(connectors.WriterContext) (func(b *column.Batch, i int, v *T) error, error)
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
	make, err := s.start(ctx)
	if err != nil {
		return nil, err
	}
	inner, err := s.Sink.Writer(ctx, states)
	if err != nil {
		return nil, err
	}
	return &scatteredWriter[T]{WrappedWriter: connectors.WrappedWriter[T]{Writer: inner}, make: make}, nil
}

type scatteredWriter[T any] struct {
	connectors.WrappedWriter[T]
	make func(b *column.Batch, i int, v *T) error
	v    T
}

func (w *scatteredWriter[T]) Write(b *column.Batch, t flow.Time) error {
	for _, i := range b.Selected() {
		if err := w.make(b, int(i), &w.v); format.IsUnavailable(err) {
			return err
		} else if err != nil {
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

// narrow leaves b with some of its columns. They are put into room, which has a place for each.
func narrow(b *column.Batch, columns []int, room []column.Column) {
	for i, at := range columns {
		room[i] = b.Columns[at]
	}
	b.Columns = room
}
