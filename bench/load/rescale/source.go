package main

import (
	"encoding/binary"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
)

// queue is a source of the integers from 0. available says how many have arrived by a wall-clock time.
type queue struct{ available func(now flow.Time) int64 }

func (queue) Check() error  { return nil }
func (queue) Bounded() bool { return false }

func (queue) Enumerator() (connectors.Enumerator, error) {
	return connectors.Fixed(connectors.Eager, []connectors.Split{{ID: "queue", State: []byte{0}, Watermark: flow.MinTime}}), nil
}

func (q queue) Reader(ctx connectors.ReaderContext) (connectors.Reader[int64], error) {
	return &queueReader{queue: q, ctx: ctx}, nil
}

// queueReader reads the one split.
type queueReader struct {
	queue
	ctx         connectors.ReaderContext
	first, next int64
}

func (r *queueReader) Open(s connectors.Split) (connectors.SplitReader[int64], error) {
	r.first, _ = binary.Varint(s.State)
	r.next = r.first
	r.ctx.Measure(s.ID, func() connectors.Progress {
		return connectors.Progress{Records: r.next - r.first, Pending: r.available(r.ctx.Clock.Now()) - r.next}
	})
	return r, nil
}

func (r *queueReader) Poll(most int, emit func(*int64, flow.Time)) (connectors.Status, flow.Time, error) {
	now := r.ctx.Clock.Now()
	end := r.available(now)
	for stop := min(end, r.next+int64(most)); r.next < stop; r.next++ {
		emit(&r.next, flow.MinTime)
	}
	if r.next < end {
		return connectors.More, flow.MinTime, nil
	}
	return connectors.Idle, now + 1, nil
}

func (r *queueReader) Position() []byte { return binary.AppendVarint(nil, r.next) }
func (r *queueReader) Close() error     { return nil }
