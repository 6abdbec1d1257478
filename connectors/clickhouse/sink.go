package clickhouse

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/kit"
)

// Defaults of Batching. ClickHouse makes a part of each INSERT, so they are large.
const (
	DefaultRows     = 100_000
	DefaultBytes    = 16 << 20
	DefaultInterval = time.Second
)

// SinkConfig configures Sink.
type SinkConfig[T any] struct {
	Server Server
	// Table is a table of the server's Database. It must exist. Its columns that are not written get their defaults.
	Table string
	// Columns and Values say what is written: Values appends a value for each column to row. Subtasks call it concurrently. Without them T
	// is a struct whose fields are the columns, named by their ch tag or by their name in lower case. The tag "-" skips a field.
	Columns []string
	Values  func(row []any, v *T) []any
	// Key names the columns by which a row replaces another. The table must then be a ReplacingMergeTree that is ordered by them. If its
	// version column is not among the columns, the sink writes versions that only grow. Records with the same key must reach the same
	// subtask.
	Key []string
	// Deletes reports whether a record deletes the row with its key. It may be nil. The table needs a version column and a column that
	// marks deletes, which are both left to the sink: ReplacingMergeTree(version, is_deleted).
	Deletes func(v *T) bool
	// Batching says when an INSERT is sent; 0 takes the defaults above. One is sent at each checkpoint, too.
	Batching kit.Batching
	// ExactlyOnce inserts the rows of a checkpoint once it is complete, with deduplication tokens that stay the same after a restore.
	// Uncommitted rows are held in memory and in the checkpoint. Of Batching only Bytes applies. A table that is not replicated needs the
	// setting non_replicated_deduplication_window.
	ExactlyOnce bool
}

// Sink returns a sink that writes each record as a row: at least once, unless ExactlyOnce is set.
func Sink[T any](c SinkConfig[T]) connectors.Sink[T] {
	b := &c.Batching
	b.Rows, b.Bytes, b.Interval = cmp.Or(b.Rows, DefaultRows), cmp.Or(b.Bytes, DefaultBytes), cmp.Or(b.Interval, DefaultInterval)
	s := &sink[T]{SinkConfig: c}
	if c.Columns == nil && c.Values == nil {
		s.Columns, s.Values, s.invalid = structColumns[T]()
	}
	return s
}

type sink[T any] struct {
	SinkConfig[T]
	invalid error
}

func structColumns[T any]() (names []string, values func([]any, *T) []any, err error) {
	t := reflect.TypeFor[T]()
	if t.Kind() != reflect.Struct {
		return nil, nil, fmt.Errorf("records are of %v, and not a struct whose fields are the columns; set Columns and Values", t)
	}
	var indexes [][]int
	for _, f := range reflect.VisibleFields(t) {
		if name := cmp.Or(f.Tag.Get("ch"), strings.ToLower(f.Name)); f.IsExported() && !f.Anonymous && name != "-" {
			names, indexes = append(names, name), append(indexes, f.Index)
		}
	}
	return names, func(row []any, v *T) []any {
		for _, index := range indexes {
			row = append(row, nil)
			if field, err := reflect.ValueOf(v).Elem().FieldByIndexErr(index); err == nil { // the fields of a nil embedded struct are NULL
				row[len(row)-1] = field.Interface()
			}
		}
		return row
	}, nil
}

func (s *sink[T]) Check() error {
	if _, err := s.Server.client(connectors.WriterContext{}); err != nil {
		return err
	}
	err := cmp.Or(s.invalid, s.Batching.Check())
	switch missing := slices.IndexFunc(s.Key, func(name string) bool { return !slices.Contains(s.Columns, name) }); {
	case err != nil:
	case s.Table == "":
		err = errors.New("no Table is set")
	case len(s.Columns) == 0 || s.Values == nil:
		err = errors.New("there are no columns: export fields of the records, or set both Columns and Values")
	case len(slices.Compact(slices.Sorted(slices.Values(s.Columns)))) < len(s.Columns):
		err = fmt.Errorf("the columns %q have a name twice", s.Columns)
	case missing >= 0:
		err = fmt.Errorf("the key column %q is not among the columns %q", s.Key[missing], s.Columns)
	case s.Deletes != nil && len(s.Key) == 0:
		err = errors.New("a sink with Deletes needs a Key to find the rows")
	default:
		return nil
	}
	return fmt.Errorf("clickhouse: %w", err)
}
