package jdbc

import (
	"errors"
	"fmt"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// Write configures Sink.
type Write struct {
	Config
	Columns []types.Field
	// Key has the indexes in Columns of the primary key. A row replaces the one with the same key. Without a Key, rows
	// are appended.
	Key []int
	// MaxRows and Interval limit how many rows are buffered and for how long; 0 sets no limit of that kind.
	MaxRows  int
	Interval time.Duration
	// ExactlyOnce writes the rows of a checkpoint when that is complete, as database.SinkConfig.ExactlyOnce does. With a Key the sink must
	// have one subtask: after a rescale, the pending rows of a key could otherwise be committed out of order.
	ExactlyOnce bool
}

// maxBuffered is the most rows that the sink buffers, whatever MaxRows says.
const maxBuffered = 10_000

// Sink writes rows to a table.
func Sink(w Write) connectors.Sink[column.Batch] {
	s := &sink{write: w, RowSink: database.RowSink[column.Batch]{
		Table: w.Table, Columns: namesOf(w.Columns), Key: w.Key, FoldNames: true, MaxRows: maxBuffered, Interval: w.Interval,
	}}
	s.Server, _ = w.server() // Check reports the error
	if w.MaxRows > 0 {
		s.MaxRows = min(w.MaxRows, maxBuffered)
	}
	if w.ExactlyOnce {
		s.Codec, s.Header = column.Codec{}, header(w.Columns)
	}
	ts := typesOf(w.Columns)
	s.Rows = func(b *column.Batch, add func([]any, bool) error) error {
		for _, i := range b.Selected() {
			op := b.Op(int(i))
			if op == operators.UpdateBefore {
				continue // the row that replaces it follows
			}
			if err := add(w.arguments(ts, b.Values(ts, int(i))), op == operators.Delete); err != nil {
				return err
			}
		}
		return nil
	}
	return s
}

type sink struct {
	database.RowSink[column.Batch]
	write Write
}

func (s *sink) Check() error {
	return errors.Join(s.write.Check(), s.write.checkTypes(s.write.Columns))
}

// header names the encoding and the columns of the batches in a committable.
func header(columns []types.Field) []byte {
	h := []byte(column.Codec{}.Fingerprint())
	for _, c := range columns {
		h = fmt.Appendf(h, " %q %s", c.Name, c.Type.Nullable())
	}
	return append(h, 0)
}
