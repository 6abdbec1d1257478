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

// Values is a source of rows that are known beforehand: b has the rows that count.
func Values(ts []types.Type, b *column.Batch) connectors.Source[column.Batch] {
	return &values{types: ts, rows: rowdata.Compact(b, rowdata.FormOf(ts...))}
}

type values struct {
	types []types.Type
	rows  column.Batch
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

type valuesReader struct{ v *values }

// Open implements connectors.Reader.
func (r valuesReader) Open(s connectors.Split) (connectors.SplitReader[column.Batch], error) {
	at, n := binary.Uvarint(s.State)
	if n <= 0 || at > uint64(r.v.rows.N) {
		return nil, state.ErrDamaged
	}
	return &valuesSplit{r.v, int(at)}, nil
}

// Close implements connectors.Reader.
func (r valuesReader) Close() error { return nil }

type valuesSplit struct {
	v  *values
	at int
}

// Poll implements connectors.SplitReader.
func (s *valuesSplit) Poll(_ int, emit func(b *column.Batch, t flow.Time)) (connectors.Status, flow.Time, error) {
	to := min(s.at+column.BatchRows, s.v.rows.N)
	b := s.v.rows
	b.Rows = make([]int32, 0, to-s.at)
	for ; s.at < to; s.at++ {
		b.Rows = append(b.Rows, int32(s.at))
	}
	whole := rowdata.Compact(&b, rowdata.FormOf(s.v.types...))
	emit(&whole, flow.MinTime)
	if s.at == s.v.rows.N {
		return connectors.SplitDone, flow.MaxTime, nil
	}
	return connectors.More, flow.MinTime, nil
}

// Position implements connectors.SplitReader.
func (s *valuesSplit) Position() []byte { return binary.AppendUvarint(nil, uint64(s.at)) }

// Close implements connectors.SplitReader.
func (s *valuesSplit) Close() error { return nil }
