package exec

import (
	"encoding/binary"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state"
)

// values is a source with one split, whose state is the index of the next row.
type values struct {
	types []types.Type
	rows  column.Batch
}

// Values returns a bounded source of constant rows, as in a VALUES clause. It copies the selected rows of b.
func Values(ts []types.Type, b *column.Batch) connectors.Source[column.Batch] {
	return &values{types: ts, rows: rowdata.Compact(b, rowdata.FormOf(ts...))}
}

// Check implements connectors.Source.
func (v *values) Check() error { return nil }

// Bounded implements connectors.Source.
func (v *values) Bounded() bool { return true }

// Enumerator implements connectors.Source.
func (v *values) Enumerator() (connectors.Enumerator, error) {
	return connectors.Fixed(connectors.Pull, []connectors.Split{{ID: "values", State: binary.AppendUvarint(nil, 0), Watermark: flow.MinTime}}), nil
}

// Reader implements connectors.Source.
func (v *values) Reader(connectors.ReaderContext) (connectors.Reader[column.Batch], error) {
	return valuesReader{v}, nil
}

// valuesReader opens the only split.
type valuesReader struct{ v *values }

// Open implements connectors.Reader.
func (r valuesReader) Open(s connectors.Split) (connectors.SplitReader[column.Batch], error) {
	next, n := binary.Uvarint(s.State)
	if n <= 0 || next > uint64(r.v.rows.N) {
		return nil, state.ErrDamaged
	}
	return &valuesSplit{r.v, int(next)}, nil
}

// Close implements connectors.Reader.
func (r valuesReader) Close() error { return nil }

// valuesSplit emits the rows, one batch for each poll.
type valuesSplit struct {
	v    *values
	next int // the index of the next row
}

// Poll implements connectors.SplitReader.
func (s *valuesSplit) Poll(_ int, emit func(b *column.Batch, t flow.Time)) (connectors.Status, flow.Time, error) {
	to := min(s.next+column.BatchRows, s.v.rows.N)
	b := s.v.rows
	b.Rows = make([]int32, 0, to-s.next)
	for ; s.next < to; s.next++ {
		b.Rows = append(b.Rows, int32(s.next))
	}
	compacted := rowdata.Compact(&b, rowdata.FormOf(s.v.types...))
	emit(&compacted, flow.MinTime)
	if s.next == s.v.rows.N {
		return connectors.SplitDone, flow.MaxTime, nil
	}
	return connectors.More, flow.MinTime, nil
}

// Position implements connectors.SplitReader.
func (s *valuesSplit) Position() []byte { return binary.AppendUvarint(nil, uint64(s.next)) }

// Close implements connectors.SplitReader.
func (s *valuesSplit) Close() error { return nil }
