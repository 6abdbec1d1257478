package actors

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/heapgoal"
)

// This file bounds the bytes of an outbox's large frames, from when they are shipped until their credit is back. A batch
// of narrow rows can expand to any number of wide ones before buffer debloating has seen one of them.

const (
	// maxLargeBytes is the most bytes of large frames, unless that is more than 1/largeShare of the memory limit.
	maxLargeBytes, largeShare = 64 << 20, 16
	// urgentFactor multiplies it while an unaligned checkpoint waits for the producer.
	urgentFactor = 2
)

// largeFrame is a large frame that its consumer may not have finished.
type largeFrame struct {
	channel *channel
	seq     uint64
	bytes   int64
}

// ShipLarge implements operators.LargeFrameShipper.
func (e *edge) ShipLarge(i int, b flow.Batch, bytes int) {
	c := e.channels[i]
	o, seq := c.outbox, c.seq+uint64(len(c.queue))+1
	c.newestLarge.Store(seq)
	o.large = append(o.large, largeFrame{c, seq, int64(bytes)})
	e.Ship(i, b)
	if o.tooLarge() {
		o.await(o.tooLarge)
	}
}

// tooLarge reports whether the producer must wait for its large frames. One frame may have any size.
func (o *Outbox) tooLarge() bool {
	kept, bytes := o.large[:0], int64(0)
	for _, f := range o.large {
		if !f.channel.consumed(f.seq) {
			kept, bytes = append(kept, f), bytes+f.bytes
		}
	}
	o.large = kept
	most := min(maxLargeBytes, heapgoal.Most()/largeShare)
	if o.urgent {
		most *= urgentFactor
	}
	return len(kept) > 1 && bytes > most
}

// consumed reports whether the credit of a frame is back. It may be wrong while the consumer changes its limit, which
// ends with a grant, and so with a nudge.
func (c *channel) consumed(seq uint64) bool {
	inFlight := int64(laneCapacity - c.withheld.Load() - c.credit.Load())
	return seq <= c.seq && int64(c.seq-seq) >= inFlight
}

// mayBeLarge reports whether a frame is not newer than the newest large one. Such a frame is not reused, because it
// would keep its records alive.
func (c *channel) mayBeLarge(seq uint64) bool { return seq <= c.newestLarge.Load() }
