package generator

import (
	"fmt"
	"math"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
)

// Pace limits a source to that many records per second and split, so that stored records arrive as if they were live. 0
// means no limit. Splits and positions are unchanged, so a job can resume from a checkpoint at a different rate.
func Pace[T any](src connectors.Source[T], recordsPerSecond float64) connectors.Source[T] {
	return paced[T]{src, recordsPerSecond}
}

type paced[T any] struct {
	connectors.Source[T]
	rate float64
}

func (p paced[T]) Check() error {
	if p.rate < 0 || math.IsNaN(p.rate) || math.IsInf(p.rate, 0) {
		return fmt.Errorf("generator: Pace at %v is not a valid number of records per second; 0 means no limit", p.rate)
	}
	return p.Source.Check()
}

func (p paced[T]) Reader(ctx connectors.ReaderContext) (connectors.Reader[T], error) {
	r, err := p.Source.Reader(ctx)
	if err != nil || p.rate == 0 {
		return r, err
	}
	return pacedReader[T]{r, ctx, p.rate}, nil
}

type pacedReader[T any] struct {
	connectors.Reader[T]
	ctx  connectors.ReaderContext
	rate float64
}

func (r pacedReader[T]) Open(s connectors.Split) (connectors.SplitReader[T], error) {
	open, err := r.Reader.Open(s)
	if err != nil {
		return nil, err
	}
	p := &pacedSplit[T]{SplitReader: open, limit: newLimiter(r.ctx.Clock, r.rate, 0)}
	p.count = func(v *T, t flow.Time) {
		p.n++
		p.emit(v, t)
	}
	return p, nil
}

// pacedSplit counts what its split emits: that may be less than what was due.
type pacedSplit[T any] struct {
	connectors.SplitReader[T]
	limit *limiter
	count func(v *T, t flow.Time)
	emit  func(v *T, t flow.Time)
	n     int
}

func (p *pacedSplit[T]) Poll(max int, emit func(v *T, t flow.Time)) (connectors.Status, flow.Time, error) {
	due, wait := p.limit.take(max)
	if due == 0 {
		return connectors.Idle, wait, nil
	}
	p.n, p.emit = 0, emit
	status, next, err := p.SplitReader.Poll(due, p.count)
	p.limit.sent -= int64(due - p.n)
	return status, next, err
}
