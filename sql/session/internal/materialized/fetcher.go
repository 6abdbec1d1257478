package materialized

import (
	"context"
	"errors"
	"sync/atomic"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/kit"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/cdcprogress"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/sql/column"
)

var errHalfRead = errors.New("a batch job cannot resume in the middle of a materialized table: run it again")

// endOfRound follows the last rows of a table in an unbounded fetcher. It has no columns.
var endOfRound column.Batch

// fetcher is a source with one split and no position. run is called again after an error that is not permanent.
type fetcher struct {
	run     func(ctx context.Context, send func(...column.Batch) error) error
	bounded bool
	stalled *stall                    // of an unbounded one
	ctx     *connectors.ReaderContext // of a reader
	parent  *flow.Trace               // of a reader: the trace that its current batch continues, or zero
}

// traceColumn may follow the two columns of an unbounded fetcher's batch. It has a traceparent, and is not emitted.
const traceColumn = 2

// FirstTraced implements exec.TraceReader.
func (f fetcher) FirstTraced(rows []int32) (at int, from flow.Trace) {
	if *f.parent == (flow.Trace{}) {
		at = len(rows)
	}
	return at, *f.parent
}

// stall holds the reason for which a follower cannot read its table. The follower sets it, and the subtask puts it into checkpoints.
type stall struct{ why atomic.Value }

func (s *stall) set(why string) { s.why.Store(secret.Scrub(why)) }

func (s *stall) get() string {
	why, _ := s.why.Load().(string)
	return why
}

func (fetcher) Check() error    { return nil }
func (f fetcher) Bounded() bool { return f.bounded }
func (fetcher) Close() error    { return nil }

func (f fetcher) Enumerator() (connectors.Enumerator, error) {
	return kit.DiscoverOnce(connectors.Eager, func(context.Context) ([]connectors.Split, error) {
		return []connectors.Split{kit.NewSplit("table", f.position(false))}, nil
	}), nil
}

func (f fetcher) Reader(ctx connectors.ReaderContext) (connectors.Reader[column.Batch], error) {
	f.ctx, f.parent = &ctx, new(flow.Trace)
	return f, nil
}

// position is the state of the split. Until an unbounded fetcher has emitted the whole table once, it says that the
// tables downstream are still filling. While it is stalled, it says that they are stale.
func (f fetcher) position(begun bool) any {
	if f.bounded || begun && f.stalled.get() == "" {
		return begun
	}
	return cdcprogress.State{Progress: &cdcprogress.Progress{Filling: !begun, Stalled: f.stalled.get()}}
}

func (f fetcher) Open(split connectors.Split) (connectors.SplitReader[column.Batch], error) {
	r := &fetchReader{Pages: kit.NewPages[column.Batch](f.ctx, split.ID, patience), source: f}
	if progress, ok := cdcprogress.Of(split.State); ok {
		r.begun = !progress.Filling
	} else if err := kit.DecodeState(split, &r.begun); err != nil {
		return nil, err
	}
	if r.begun && f.bounded {
		return nil, connectors.Permanent(errHalfRead)
	}
	r.Start(func(ctx context.Context) error {
		return f.run(ctx, func(page ...column.Batch) error { return r.Send(page, -1) })
	})
	return r, nil
}

type fetchReader struct {
	*kit.Pages[column.Batch]
	source fetcher
	begun  bool
}

func (r *fetchReader) Position() []byte { return kit.EncodeState(r.source.position(r.begun)) }

func (r *fetchReader) Poll(_ int, emit func(*column.Batch, flow.Time)) (connectors.Status, flow.Time, error) {
	b, status, err := r.Next()
	switch {
	case b == nil:
	case r.source.bounded || b.Columns != nil:
		r.begun = r.source.bounded || r.begun
		// Traced batches follow in the same poll, so that tracing lets no further barrier into a patch.
		for more := true; more; more = r.isTraced(b) {
			r.emitNext(emit)
			if r.source.bounded {
				break
			}
			b, status, err = r.Next()
		}
	default: // endOfRound
		if request := r.source.ctx.RequestCheckpoint; !r.begun && request != nil {
			request()
		}
		r.Take()
		r.begun = true
	}
	return status, flow.MaxTime, err
}

func (r *fetchReader) isTraced(b *column.Batch) bool {
	return b != nil && !r.source.bounded && len(b.Columns) > traceColumn
}

func (r *fetchReader) emitNext(emit func(*column.Batch, flow.Time)) {
	b := r.Take()
	*r.source.parent = flow.Trace{}
	if r.isTraced(b) {
		*r.source.parent, _ = flow.ParseTraceParent(b.Columns[traceColumn].Texts[0])
		b.Columns = b.Columns[:traceColumn]
	}
	emit(b, flow.MinTime)
}
