package materialized

import (
	"context"
	"strconv"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/kit"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/matview"
)

// splitBlocks is the number of the spool's blocks in a split.
const splitBlocks = 16

// source is one scan of a Snapshot. It runs only in queries, which take no checkpoints.
type source struct {
	snapshot *Snapshot
	columns  []int // positions in the table
}

// blockRange is the state of a split.
type blockRange struct{ From, To int }

func (*source) Check() error  { return nil }
func (*source) Bounded() bool { return true }
func (*source) Close() error  { return nil }

func (s *source) Enumerator() (connectors.Enumerator, error) {
	return kit.DiscoverOnce(connectors.Pull, func(ctx context.Context) (splits []connectors.Split, _ error) {
		blocks, err := s.snapshot.load(ctx) // I2
		if err != nil {
			return nil, connectors.Permanent(err)
		}
		for from := 0; from < blocks; from += splitBlocks {
			splits = append(splits, kit.NewSplit(strconv.Itoa(from), blockRange{from, min(from+splitBlocks, blocks)}))
		}
		return splits, nil
	}), nil
}

func (s *source) Reader(connectors.ReaderContext) (connectors.Reader[column.Batch], error) {
	return s, nil
}

func (s *source) Open(split connectors.Split) (connectors.SplitReader[column.Batch], error) {
	r := &splitReader{source: s, rows: matview.NewStoredRows(s.snapshot.Types, nil)}
	return r, kit.DecodeState(split, &r.left)
}

type splitReader struct {
	*source
	left blockRange
	rows *matview.StoredRows // of the current block
}

func (r *splitReader) Position() []byte { return kit.EncodeState(r.left) }

func (r *splitReader) Poll(_ int, emit func(*column.Batch, flow.Time)) (connectors.Status, flow.Time, error) {
	all, err := r.rows.Next()
	switch {
	case err != nil:
	case all.N > 0:
		b := column.Batch{N: all.N}
		for _, c := range r.columns {
			b.Columns = append(b.Columns, all.Columns[c])
		}
		emit(&b, flow.MinTime)
	case r.left.From == r.left.To:
		return connectors.SplitDone, 0, nil
	default:
		s := r.snapshot
		err = s.withSpool(func() { r.rows = matview.NewStoredRows(s.Types, s.spool.Read(r.left.From, nil)) })
		r.left.From++
	}
	if err != nil {
		return connectors.Idle, 0, connectors.Permanent(err)
	}
	return connectors.More, 0, nil
}
