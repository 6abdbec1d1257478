package materialized

import (
	"context"
	"errors"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/kit"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/column"
)

var errHalfRead = errors.New("a batch job cannot resume in the middle of a materialized table: run it again")

// fetcher is a source with one split and no position. run is called again after an error that is not permanent.
type fetcher struct {
	run     func(ctx context.Context, send func(...column.Batch) error) error
	bounded bool
	ctx     *connectors.ReaderContext // of a reader
}

func (fetcher) Check() error    { return nil }
func (f fetcher) Bounded() bool { return f.bounded }
func (fetcher) Close() error    { return nil }

func (fetcher) Enumerator() (connectors.Enumerator, error) {
	return kit.DiscoverOnce(connectors.Eager, func(context.Context) ([]connectors.Split, error) {
		return []connectors.Split{kit.NewSplit("table", false)}, nil
	}), nil
}

func (f fetcher) Reader(ctx connectors.ReaderContext) (connectors.Reader[column.Batch], error) {
	f.ctx = &ctx
	return f, nil
}

func (f fetcher) Open(split connectors.Split) (connectors.SplitReader[column.Batch], error) {
	r := &fetchReader{Pages: kit.NewPages[column.Batch](f.ctx, split.ID, patience)}
	if err := kit.DecodeState(split, &r.begun); err != nil {
		return nil, err
	} else if r.begun && f.bounded {
		return nil, connectors.Permanent(errHalfRead)
	}
	r.Start(func(ctx context.Context) error {
		return f.run(ctx, func(page ...column.Batch) error { return r.Send(page, -1) })
	})
	return r, nil
}

type fetchReader struct {
	*kit.Pages[column.Batch]
	begun bool
}

func (r *fetchReader) Position() []byte { return kit.EncodeState(r.begun) }

func (r *fetchReader) Poll(_ int, emit func(*column.Batch, flow.Time)) (connectors.Status, flow.Time, error) {
	b, status, err := r.Next()
	if b != nil {
		r.begun = true
		emit(r.Take(), flow.MinTime)
	}
	return status, flow.MaxTime, err
}
