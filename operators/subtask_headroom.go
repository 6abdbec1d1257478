package operators

import (
	"math"
	"time"
)

// This file keeps buffer debloating from trapping a subtask with many lanes. Its frames begin so small that they cost more than their
// rows. Producers then wait for credit although no consumer is slow, the waits count against their rates, and the frames stay small.
//
// So such a subtask may also have as many rows in flight as it could process if it never waited, provided that its consumers allow it
// the output of those rows. A slow consumer allows little, and that still reaches every exchange upstream.

const (
	// headroomLaneRows bounds the headroom, for each lane. It is enough for frames that are worth their cost.
	headroomLaneRows = 256
	// headroomGrowth is by what factor the headroom may exceed the rows that were seen lately.
	headroomGrowth = 16
	// headroomEvery is how long the headroom is not computed again.
	headroomEvery = int64(time.Millisecond)
)

// Allowances are Limits that can tell what consumers process within the target of buffer debloating.
type Allowances interface {
	// Debloated reports whether buffer debloating is on.
	Debloated() bool
	// AllowedRows is at most the rows that the consumer of a channel has budgeted for it; math.MaxInt for no limit.
	AllowedRows(channel int) int
}

// headroom estimates the rows that a subtask and its consumers could process within the target. nil has none.
type headroom struct {
	tails   []*exchange
	most    float64
	stalled int64 // since when the outputs are full; 0 if they are not
	waited  int64 // for the outputs, since the last call of add

	// These and the channels' counts are halved once in each window.
	rows, nanos float64
	halvedAt    int64

	budget     float64
	computedAt int64
}

func newHeadroom(lanes int, tails []Partition) *headroom {
	if lanes <= fewLanes {
		return nil
	}
	h := &headroom{most: float64(headroomLaneRows * lanes)}
	for _, t := range tails {
		p, ok := t.(*exchange)
		if !ok {
			return nil
		}
		if _, ok := p.limits.(Allowances); !ok {
			return nil
		}
		h.tails = append(h.tails, p)
	}
	return h
}

// add records that n rows took d nanoseconds, including the waits for the outputs.
func (h *headroom) add(n int, d, now int64, m *rateMeter) {
	if h == nil {
		return
	}
	if float64(now-h.halvedAt) > m.window {
		h.halve()
		h.halvedAt = now
	}
	h.rows, h.nanos, h.waited = h.rows+float64(n), h.nanos+float64(max(0, d-h.waited)), 0
	if now-h.computedAt >= headroomEvery {
		own := h.rows * m.target / max(h.nanos, m.target/headroomGrowth)
		h.budget, h.computedAt = min(h.most, own, h.allowed()), now
	}
}

func (h *headroom) halve() {
	h.rows, h.nanos = h.rows/2, h.nanos/2
	for _, p := range h.tails {
		for c := range p.channels {
			p.channels[c].sent /= 2
		}
	}
}

// allowed is the rows of input whose output, if it is spread as lately, fits every channel.
func (h *headroom) allowed() float64 {
	rows := math.Inf(1)
	for _, p := range h.tails {
		limits := p.limits.(Allowances)
		for c := range p.channels {
			if sent := p.channels[c].sent; sent > 0 {
				rows = min(rows, float64(limits.AllowedRows(c))*h.rows/float64(sent))
			}
		}
	}
	return rows
}

// rowsInFlight is the estimate.
func (h *headroom) rowsInFlight() float64 {
	if h == nil {
		return 0
	}
	return h.budget
}

// noteStall ends a turn. full says that the subtask will wait for its outputs.
func (h *headroom) noteStall(now int64, full bool) {
	if full && h.stalled == 0 {
		h.stalled = now
	}
}

func (h *headroom) endStall(now int64) { h.waited, h.stalled = h.waited+now-h.stalled, 0 }

// forgetWaits is for when the time so far does not count at all.
func (h *headroom) forgetWaits() {
	if h != nil {
		h.waited, h.stalled = 0, 0
	}
}
