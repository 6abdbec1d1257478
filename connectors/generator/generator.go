package generator

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
)

// maxSplits bounds the splits of one generator: more than any job has source subtasks, few enough to be dealt at once.
const maxSplits = 1 << 16

// Option configures a generator.
type Option func(*options)

type options struct {
	rate   float64
	splits int
	period time.Duration
}

// Rate limits the generator to that many records per second, over all splits. By default it runs as fast as it can.
func Rate(recordsPerSecond float64) Option { return func(o *options) { o.rate = recordsPerSecond } }

// Period makes a generator with a Rate emit the records that are due once in every d. Downstream operators then get batches instead
// of single records, which takes far less CPU at low rates. It emits at multiples of d, so that all generators share their wake-ups.
// An unbounded generator follows the job's connectors.Waves instead, if those are further apart.
func Period(d time.Duration) Option { return func(o *options) { o.period = max(d, 0) } }

// Splits sets the number of splits, which limits how many subtasks can generate in parallel. The default is 1. Event n
// belongs to split n mod splits. A job that resumes from a checkpoint keeps its original splits.
func Splits(n int) Option { return func(o *options) { o.splits = n } }

// New returns a source of the events 0 to count-1. With a count of 0 it runs forever.
//
// fill writes event n to *v, which is zeroed before the call, and returns its timestamp, or flow.MinTime for none. It
// must depend only on n, because events are generated again after a restore, and must be safe for concurrent use. The
// data that *v refers to must not be modified afterwards.
func New[T any](count int64, fill func(n int64, v *T) flow.Time, opts ...Option) connectors.Source[T] {
	s := &source[T]{count: count, fill: fill, options: options{splits: 1}}
	for _, opt := range opts {
		opt(&s.options)
	}
	return s
}

type source[T any] struct {
	count int64
	fill  func(n int64, v *T) flow.Time
	options
}

func (s *source[T]) Check() error {
	switch {
	case s.fill == nil:
		return errors.New("generator: the function that generates the records is nil")
	case s.count < 0:
		return fmt.Errorf("generator: count %d is negative; 0 runs forever", s.count)
	case s.splits < 1 || s.splits > maxSplits:
		return fmt.Errorf("generator: Splits(%d) must be from 1 to %d", s.splits, maxSplits)
	case s.rate < 0 || math.IsNaN(s.rate) || math.IsInf(s.rate, 0):
		return fmt.Errorf("generator: Rate(%v) is not a valid number of records per second; omit it for no limit", s.rate)
	}
	return nil
}

func (s *source[T]) Bounded() bool { return s.count > 0 }

func (s *source[T]) Enumerator() (connectors.Enumerator, error) {
	if err := s.Check(); err != nil {
		return nil, err
	}
	splits := make([]connectors.Split, s.splits)
	for i := range splits {
		p := position{next: int64(i), step: int64(s.splits)}
		splits[i] = connectors.Split{ID: fmt.Sprintf("%d/%d", i, s.splits), State: p.encode(), Watermark: flow.MinTime}
	}
	return sized{connectors.Fixed(connectors.Eager, splits), s.count}, nil
}

// sized is an enumerator that knows how many records its splits have.
type sized struct {
	connectors.Enumerator
	count int64
}

// Remaining implements connectors.Sizer.
func (s sized) Remaining(split connectors.Split) int64 {
	p, err := decodePosition(split.State)
	if err != nil { // it is only an estimate, and the reader reports the error
		return 0
	}
	return p.remaining(s.count)
}

func (s *source[T]) Reader(ctx connectors.ReaderContext) (connectors.Reader[T], error) {
	if err := s.Check(); err != nil {
		return nil, err
	}
	r := &reader[T]{source: s, ctx: ctx}
	if s.rate > 0 && s.period > 0 { // its records wait already, and must not wait for a wave as well
		r.period = max(s.period, ctx.PaceInput().Period)
	}
	return r, nil
}

type reader[T any] struct {
	source *source[T]
	ctx    connectors.ReaderContext
	period time.Duration // between its bursts; 0 for none
}

func (r *reader[T]) Open(s connectors.Split) (connectors.SplitReader[T], error) {
	p, err := decodePosition(s.State)
	if err != nil {
		return nil, fmt.Errorf("generator: split %s: %w", s.ID, err)
	}
	sr := &splitReader[T]{position: p, count: r.source.count, fill: r.source.fill}
	if sr.count == 0 {
		sr.count = math.MaxInt64
	}
	if r.source.rate > 0 {
		sr.limit = newLimiter(r.ctx.Clock, r.source.rate/float64(p.step), r.period)
	}
	r.ctx.DescribeSplit(s.ID, connectors.SplitInfo{Remaining: func() int64 { return sr.remaining(sr.count) }})
	return sr, nil
}

func (r *reader[T]) Close() error { return nil }

type splitReader[T any] struct {
	position
	count int64
	fill  func(n int64, v *T) flow.Time
	limit *limiter // nil for none
	v     T
}

func (r *splitReader[T]) Poll(max int, emit func(v *T, t flow.Time)) (connectors.Status, flow.Time, error) {
	max, status, next := r.due(max)
	var zero T
	n, step, fill, v := r.next, r.step, r.fill, &r.v
	for range max {
		*v = zero
		t := fill(n, v)
		emit(v, t)
		n += step
	}
	r.moved(n)
	return status, next, nil
}

// PollBatch implements connectors.BatchReader.
func (r *splitReader[T]) PollBatch(values []T, times []flow.Time) (int, connectors.Status, flow.Time, error) {
	max, status, next := r.due(len(values))
	var zero T
	n, step, fill := r.next, r.step, r.fill
	for i := range max {
		v := &values[i]
		*v = zero
		times[i] = fill(n, v)
		n += step
	}
	r.moved(n)
	return max, status, next, nil
}

// due is how many events of most are to be made now, and how the split stands behind them.
func (r *splitReader[T]) due(most int) (n int, status connectors.Status, next flow.Time) {
	if r.next >= r.count {
		return 0, connectors.SplitDone, flow.MaxTime
	}
	if r.limit != nil {
		due, wait := r.limit.take(most)
		if due == 0 {
			return 0, connectors.Idle, wait
		}
		most = due
	}
	// The events that are left, in numbers that cannot overflow.
	if left := (r.count-1-r.next)/r.step + 1; int64(most) >= left {
		return int(left), connectors.SplitDone, flow.MaxTime
	}
	return most, connectors.More, flow.MaxTime
}

// moved says that next comes next.
func (r *splitReader[T]) moved(next int64) {
	if r.next = next; next < 0 { // an endless generator has come to the last int64
		r.next = r.count
	}
}

func (r *splitReader[T]) Position() []byte { return r.encode() }
func (r *splitReader[T]) Close() error     { return nil }

// position is a split's state: the number of its next event and the distance to the one after.
type position struct{ next, step int64 }

// remaining is how many records the split has from here up to count.
func (p position) remaining(count int64) int64 {
	if p.next >= count {
		return 0
	}
	return (count-1-p.next)/p.step + 1
}

func (p position) encode() []byte {
	return binary.AppendUvarint(binary.AppendUvarint(nil, uint64(p.next)), uint64(p.step))
}

func decodePosition(b []byte) (position, error) {
	next, n := binary.Uvarint(b)
	if n <= 0 || next > math.MaxInt64 {
		return position{}, fmt.Errorf("position % x is not of a generator", b)
	}
	step, m := binary.Uvarint(b[n:])
	if m <= 0 || step < 1 || step > maxSplits || n+m != len(b) {
		return position{}, fmt.Errorf("position % x is not of a generator", b)
	}
	return position{next: int64(next), step: int64(step)}, nil
}
