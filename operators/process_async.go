package operators

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/timeservice"
)

// Defaults of AsyncSpec.
const (
	// DefaultAsyncLimit is the default number of concurrent calls per subtask. At 10 ms per call, that is 10,000 per
	// second.
	DefaultAsyncLimit = 100
	// DefaultAsyncTimeout is the default timeout of one attempt.
	DefaultAsyncTimeout = 10 * time.Second
	// DefaultAsyncPause is the default delay before the first retry. It doubles with each retry, up to maxAsyncPause.
	DefaultAsyncPause = 100 * time.Millisecond
	maxAsyncPause     = 10 * time.Second
)

// AsyncSpec describes an operator that queries an external service for each record.
type AsyncSpec[I, O any] struct {
	// Call sends the request, and calls emit for each result before it returns, on its own goroutine. It runs
	// concurrently, and is called again with the same record after the job has failed. ctx is done when the attempt
	// times out or the job ends. For a traced record, ctx carries this operator's OpenTelemetry span.
	Call func(ctx context.Context, v *I, emit func(O)) error
	// AnyOrder emits results as they complete, instead of in input order. A result is never emitted after a watermark
	// that followed its record.
	AnyOrder bool
	// Limit is the maximum number of concurrent calls per subtask; 0 means DefaultAsyncLimit.
	Limit int
	// Timeout is the timeout of one attempt; 0 means DefaultAsyncTimeout.
	Timeout time.Duration
	// Retries is how often a failed call is retried, and Pause is the delay before the first retry; a Pause of 0 means
	// DefaultAsyncPause. An error marked connectors.Permanent is not retried.
	Retries int
	Pause   time.Duration
	// Failed handles a record whose attempts have all failed, and may emit a fallback. If it returns an error, or if it
	// is nil, the job fails.
	Failed func(v *I, err error, emit func(O)) error
	// Codec encodes in-flight records in snapshots.
	Codec flow.Codec[I]
}

// Check validates the spec.
func (s *AsyncSpec[I, O]) Check() error {
	switch {
	case s.Call == nil:
		return errors.New("the function Call is missing")
	case s.Limit < 0 || s.Retries < 0 || s.Timeout < 0 || s.Pause < 0:
		return fmt.Errorf("Limit %d, Retries %d, Timeout %v and Pause %v must not be negative", s.Limit, s.Retries, s.Timeout, s.Pause)
	}
	return nil
}

// The sections of an Async.
const (
	asyncCalls     = "async.calls"
	asyncWatermark = "async.watermark"
)

// Async calls an external service for each record. It must be the head of a chain, because downstream operators follow
// its watermarks, which wait for the results of earlier records.
type Async[I, O any] struct {
	spec     AsyncSpec[I, O]
	in       Input[I]
	out      Output[O]
	next     Next[O]
	ctx      *Context
	spans    []*asyncSpan[I, O] // oldest first; never empty
	waiting  []*asyncCall[I, O] // not begun
	links    Links[*asyncCall[I, O], struct{}]
	running  int
	left     int // calls whose results were not emitted
	heard    flow.Time
	finished bool
	stopped  bool // behind the barrier of a last checkpoint: what is under way is in it
}

// asyncSpan is the calls between two watermarks.
type asyncSpan[I, O any] struct {
	calls []*asyncCall[I, O] // those not emitted, and in any order some that were
	left  int
	mark  *flow.Watermark // behind the calls; nil for the newest span
}

type asyncCall[I, O any] struct {
	v       I
	time    flow.Time
	span    *asyncSpan[I, O]
	traced  flow.Trace // zero unless the record is traced
	results []O
	err     error
	done    bool
	emitted bool
}

// NewAsync returns an operator as spec says.
func NewAsync[I, O any](spec AsyncSpec[I, O]) *Async[I, O] {
	if spec.Limit == 0 {
		spec.Limit = DefaultAsyncLimit
	}
	if spec.Timeout == 0 {
		spec.Timeout = DefaultAsyncTimeout
	}
	if spec.Pause == 0 {
		spec.Pause = DefaultAsyncPause
	}
	return &Async[I, O]{spec: spec, spans: []*asyncSpan[I, O]{{}}, heard: flow.MinTime}
}

// OwnsWatermarks implements WatermarkOwner.
func (a *Async[I, O]) OwnsWatermarks() {}

// Ports implements Operator.
func (a *Async[I, O]) Ports() ([]InputPort, []OutputPort) {
	return []InputPort{&a.in}, []OutputPort{&a.out}
}

// Open implements Operator.
func (a *Async[I, O]) Open(ctx *Context) error {
	a.ctx, a.next = ctx, a.out.Next()
	a.in.Record = func(v *I, t flow.Time) { a.add(*v, t) }
	if err := a.restore(); err != nil {
		return err
	}
	a.begin()
	return nil
}

func (a *Async[I, O]) add(v I, t flow.Time) {
	span := a.spans[len(a.spans)-1]
	c := &asyncCall[I, O]{v: v, time: t, span: span, traced: a.ctx.Tracer.span()}
	span.calls = append(span.calls, c)
	span.left++
	a.left++
	a.waiting = append(a.waiting, c)
	a.begin()
}

// begin begins as many calls as may be under way.
func (a *Async[I, O]) begin() {
	for len(a.waiting) > 0 && a.running < a.spec.Limit {
		c := a.waiting[0]
		a.waiting[0] = nil
		a.waiting = a.waiting[1:]
		a.running++
		clock, tracer := a.ctx.Clock, a.ctx.Tracer
		a.ctx.Task.Go(func(stop <-chan struct{}) {
			c.err = a.spec.call(tracer.within(stopContext{stop}, c.traced), clock, c)
		}, func() { a.answered(c) })
	}
}

// call tries until there is an answer. It runs on a goroutine of its own.
func (s *AsyncSpec[I, O]) call(ctx context.Context, clock timeservice.Clock, c *asyncCall[I, O]) error {
	emit := func(o O) { c.results = append(c.results, o) }
	for try, wait := 0, s.Pause; ; try, wait = try+1, min(2*wait, maxAsyncPause) {
		c.results = c.results[:0]
		once, cancel := context.WithTimeout(ctx, s.Timeout)
		err := s.Call(once, &c.v, emit)
		cancel()
		if err == nil || ctx.Err() != nil {
			return err
		}
		if try == s.Retries || connectors.IsPermanent(err) {
			c.results = c.results[:0]
			if s.Failed != nil {
				return s.Failed(&c.v, err, emit)
			}
			return fmt.Errorf("try %d: %w", try+1, err)
		}
		over := make(chan struct{})
		alarm := clock.AfterFunc(wait, func() { close(over) })
		select {
		case <-over:
		case <-ctx.Done():
			alarm.Stop()
			return ctx.Err()
		}
	}
}

func (a *Async[I, O]) answered(c *asyncCall[I, O]) {
	if a.stopped {
		return
	}
	if c.err != nil {
		a.ctx.Fail(fmt.Errorf("%s: %w", a.ctx.Name, c.err))
	}
	c.done = true
	a.running--
	a.begin()
	if c.span == a.spans[0] {
		if a.spec.AnyOrder {
			a.emit(c)
		}
		a.release()
	}
}

func (a *Async[I, O]) emit(c *asyncCall[I, O]) {
	c.emitted = true
	a.links.Resume(a.links.Take(c, nil), "answer", "", func() {
		for i := range c.results {
			a.next(&c.results[i], c.time)
		}
	})
	c.results = nil
	c.span.left--
	a.left--
}

// release emits what nothing holds back any more.
func (a *Async[I, O]) release() {
	for {
		span := a.spans[0]
		for len(span.calls) > 0 && span.calls[0].done {
			if c := span.calls[0]; !c.emitted {
				a.emit(c)
			}
			span.calls[0] = nil
			span.calls = span.calls[1:]
		}
		if span.left > 0 || span.mark == nil {
			return
		}
		a.spans = a.spans[1:]
		a.ctx.Task.EmitWatermark(*span.mark)
		if a.spec.AnyOrder {
			for _, c := range a.spans[0].calls {
				if c.done {
					a.emit(c)
				}
			}
		}
	}
}

// HearWatermark implements WatermarkHearer.
func (a *Async[I, O]) HearWatermark(w flow.Watermark) {
	a.heard = max(a.heard, w.Time)
	newest := a.spans[len(a.spans)-1]
	newest.mark = &w
	a.spans = append(a.spans, &asyncSpan[I, O]{})
	a.release()
}

// Watermark is called for the end of the input, which waits for all results.
func (a *Async[I, O]) Watermark(w flow.Watermark) bool {
	a.finished = true
	return a.left == 0
}

// ProcessingTime implements Operator.
func (a *Async[I, O]) ProcessingTime(flow.Time) bool { return true }

// Finish implements Operator.
func (a *Async[I, O]) Finish() bool { return true }

// Blocked implements Blocker.
func (a *Async[I, O]) Blocked() bool { return a.left >= a.spec.Limit || a.finished && a.left > 0 }

// Snapshot saves the records whose results have not been emitted. Their calls are repeated after a restore.
func (a *Async[I, O]) Snapshot(s *state.Snapshot, b flow.Barrier) error {
	a.stopped = a.stopped || b.Kind != flow.Periodic
	var body []byte
	for _, span := range a.spans {
		for _, c := range span.calls {
			if c.emitted {
				continue
			}
			at := len(body)
			body = binary.LittleEndian.AppendUint64(append(body, 0, 0, 0, 0), uint64(c.time))
			var err error
			if body, err = a.spec.Codec.Append(body, &c.v); err != nil {
				return fmt.Errorf("a record that waits for its answer: %w", err)
			}
			binary.LittleEndian.PutUint32(body[at:], uint32(len(body)-at-4))
		}
	}
	s.AddBytes(a.ctx.Section(asyncCalls, state.Split, a.spec.Codec.Fingerprint()), body)
	s.AddBytes(a.ctx.Section(asyncWatermark, state.Task, taskWatermarkFormat), binary.LittleEndian.AppendUint64(nil, uint64(a.heard)))
	return nil
}

func (a *Async[I, O]) restore() error {
	heard, some, i := flow.MaxTime, false, 0
	err := a.ctx.Restore.All(a.ctx.UID, asyncWatermark, taskWatermarkFormat, func(b []byte) error {
		if len(b) != 8 {
			return state.ErrDamaged
		}
		heard, some = min(heard, flow.Time(binary.LittleEndian.Uint64(b))), true
		return nil
	})
	if err != nil {
		return err
	}
	part, parts := a.ctx.Restore.Share(a.ctx.Subtask, a.ctx.Parallelism)
	err = a.ctx.Restore.All(a.ctx.UID, asyncCalls, a.spec.Codec.Fingerprint(), func(b []byte) error {
		for ; len(b) > 0; i++ {
			if len(b) < 12 || uint64(binary.LittleEndian.Uint32(b)) > uint64(len(b)-4) || binary.LittleEndian.Uint32(b) < 8 {
				return state.ErrDamaged
			}
			one := b[4 : 4+binary.LittleEndian.Uint32(b)]
			b = b[4+len(one):]
			if i%parts != part {
				continue
			}
			var v I
			if rest, err := a.spec.Codec.Read(one[8:], &v); err != nil || len(rest) > 0 {
				return errors.Join(state.ErrDamaged, err)
			}
			a.add(v, flow.Time(binary.LittleEndian.Uint64(one)))
		}
		return nil
	})
	if err == nil && some && heard > a.ctx.RestoredWatermark {
		a.HearWatermark(flow.Watermark{Time: heard})
	}
	return err
}

// Close implements Operator.
func (a *Async[I, O]) Close() error { return nil }
