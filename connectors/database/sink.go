package database

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/connectors"
)

// DefaultBatch is the default number of rows in one transaction.
const DefaultBatch = 1000

// SinkConfig configures Sink. T is a struct whose fields are the columns, named by their db tag or by their name in
// lower case.
type SinkConfig[T any] struct {
	Server Server
	Table  string
	// Key names the columns of the primary key or of another unique key. A row replaces the one with the same key, so
	// writing it again after a failure changes nothing. Without a Key, rows are appended.
	Key []string
	// Deletes reports whether a record deletes the row with its key. It may be nil.
	Deletes func(v *T) bool
	// Batch is the most rows in one transaction; DefaultBatch for 0.
	Batch int
	// ExactlyOnce writes the rows of a checkpoint once it is complete. The same transaction records the commit in the
	// table weir_commits, which the sink creates. Rows are then written once even without a Key, and readers see no
	// rows of a failed attempt. Uncommitted rows are held in memory and in the checkpoint.
	ExactlyOnce bool
}

// Sink returns a sink that writes each record as a row.
func Sink[T any](c SinkConfig[T]) connectors.Sink[T] { return &sink[T]{c} }

type sink[T any] struct{ SinkConfig[T] }

func (s *sink[T]) Check() error {
	if err := s.Server.Check(); err != nil {
		return err
	}
	_, err := s.rows()
	return err
}

// rows validates the configuration and maps the fields of T to columns.
func (s *sink[T]) rows() (*RowSink[T], error) {
	columns, err := columnsOf(reflect.TypeFor[T]())
	switch {
	case err != nil:
		return nil, err
	case s.Table == "":
		return nil, errors.New("database: no Table is set")
	case s.Batch < 0:
		return nil, fmt.Errorf("database: Batch %d is negative", s.Batch)
	case s.Deletes != nil && len(s.Key) == 0:
		return nil, errors.New("database: Deletes needs a Key to find the rows")
	}
	r := &RowSink[T]{Server: s.Server, Table: s.Table, Columns: namesOf(columns), MaxRows: cmp.Or(s.Batch, DefaultBatch)}
	r.Rows = func(v *T, add func([]any, bool) error) error {
		return add(valuesOf(columns, v), s.Deletes != nil && s.Deletes(v))
	}
	for _, k := range s.Key {
		at := slices.Index(r.Columns, k)
		if at < 0 {
			return nil, fmt.Errorf("database: the key column %q is not among the records' columns %v", k, r.Columns)
		}
		r.Key = append(r.Key, at)
	}
	if s.ExactlyOnce {
		if r.Codec, err = codec.For[T](); err != nil {
			return nil, fmt.Errorf("database: %w", err)
		}
	}
	return r, nil
}

func (s *sink[T]) Writer(ctx connectors.WriterContext, state [][]byte) (connectors.Writer[T], error) {
	r, err := s.rows()
	if err != nil {
		return nil, err
	}
	return r.Writer(ctx, state)
}

func (s *sink[T]) Committer(ctx connectors.WriterContext) (connectors.Committer, error) {
	r, err := s.rows()
	if err != nil {
		return nil, err
	}
	return r.Committer(ctx)
}
