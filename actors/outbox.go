package actors

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
)

// Outbox is the sending side of a subtask: its channels, their credit, and what waits for credit. The subtask's goroutine
// uses it; consumers touch credit and free lists only, through Recycle.
type Outbox struct {
	channels []*channel
	// blocked is how many channels have no credit. While it is above 0 the subtask takes no frames.
	blocked atomic.Int32
	waiting int   // elements queued in all channels
	shipped int64 // elements so far
	// behind says that the subtask works off a backlog: see pacing.go.
	behind atomic.Bool
	wake   func()
	send   func(to *actor.PID, f *flow.Frame)
	// over ends the wait of a producer for room; nil: it must not wait. room says that credit has come back.
	over <-chan struct{}
	room chan struct{}
	// large are the large frames under way: see outbox_large.go.
	large []largeFrame

	// unaligned is the newest unaligned checkpoint. Its barriers, and what precedes them, are sent without credit.
	unaligned flow.CheckpointID
	// urgent says that its snapshot waits for this subtask's current work, which may therefore use maxOverdraft.
	urgent bool
	attend func() // updates the two above; nil for nothing
}

// maxQueued is how many elements of a channel may wait for credit before its producer does: all that a record is expanded to need not
// be in memory at once. What a subtask usually makes of a batch is less.
const maxQueued = 64

// maxOverdraft is how many more elements may wait, or be in flight without credit, while the outbox is urgent. Batches have their
// full size then, so this is half a million records for each channel. An operator that emits more at once delays the checkpoint.
const maxOverdraft = 512

// channel is one output channel: where it leads, what it may send, and the batches it gets back.
type channel struct {
	outbox *Outbox
	to     *actor.PID
	lane   int
	seq    uint64
	credit atomic.Int32 // negative after Limit has withheld more than was left
	// The consumer's limits: the most rows of a frame (0 for no limit), and how much of laneCapacity is withheld from credit.
	rows, withheld atomic.Int32
	newestLarge    atomic.Uint64 // seq of the newest large frame; 0 for none

	queue      []flow.Element // waits for credit; bounded by what one turn can produce
	free       chan *flow.Frame
	release    func(flow.Batch) // is called before a batch enters free; may be nil
	spare      []*flow.Frame    // frames whose batch is in use again; the producer's own
	remote     bool             // leads to another process, over link once that is open
	link       Link
	opened     atomic.Bool       // link has had its first credit
	toldBehind bool              // what link was told last
	barrier    flow.CheckpointID // of the newest barrier that was queued; 0 once it is known to be sent
	// What is shown of the two above: the subtask stores them when it publishes its numbers.
	shownSent    atomic.Int64
	shownWaiting atomic.Int32
}

// newOutbox makes an outbox. wake is called, on any goroutine, when credit has come back to a blocked outbox.
func newOutbox(wake func(), send func(to *actor.PID, f *flow.Frame)) *Outbox {
	o := &Outbox{send: send, room: make(chan struct{}, 1)}
	o.wake = func() {
		o.nudge()
		wake()
	}
	return o
}

// nudge makes a producer that waits for room look again. Any goroutine may call it.
func (o *Outbox) nudge() {
	select {
	case o.room <- struct{}{}:
	default:
	}
}

// connect adds a channel that leads to a lane of the subtask at to, and returns its number.
func (o *Outbox) connect(to *actor.PID, lane int) *channel {
	c := &channel{outbox: o, to: to, lane: lane, free: make(chan *flow.Frame, laneCapacity+1)}
	c.credit.Store(laneCapacity)
	o.channels = append(o.channels, c)
	return c
}

// makeRemote makes c a channel to another process, which gives it credit when it is open.
func (c *channel) makeRemote() {
	c.remote = true
	c.credit.Store(0)
	c.outbox.blocked.Add(1)
}

// Full reports whether some channel has no credit left.
func (o *Outbox) Full() bool { return o.blocked.Load() > 0 }

// Drain sends what waits, as far as credit has come back, and reports whether nothing waits and no channel is blocked.
func (o *Outbox) Drain() bool {
	if o.waiting > 0 {
		o.drain()
	}
	return o.waiting == 0 && !o.Full()
}

func (o *Outbox) drain() {
	for _, c := range o.channels {
		if len(c.queue) > 0 {
			c.drain()
		}
	}
}

func (c *channel) drain() {
	n, overdraft := 0, c.overtaken()
	for n < len(c.queue) && (n < overdraft || c.credit.Load() > 0) {
		c.transmit(c.queue[n], n < overdraft)
		c.queue[n] = nil
		n++
	}
	if n > 0 {
		c.outbox.waiting -= n
		c.queue = append(c.queue[:0], c.queue[n:]...)
	}
}

// overtaken is how many queued elements are to be sent without credit: those up to the barrier of an unaligned checkpoint.
func (c *channel) overtaken() int {
	if c.barrier == 0 || c.barrier > c.outbox.unaligned || c.remote && !c.opened.Load() {
		return 0
	}
	c.barrier = 0
	for i, e := range slices.Backward(c.queue) {
		if _, ok := e.(flow.Barrier); ok {
			return i + 1
		}
	}
	return 0
}

// overfull reports whether the producer must wait before it ships more to c. Earlier overdrafts count, so that they cannot add up.
// A consumer's Limit alone takes the credit no lower than -laneCapacity.
func (c *channel) overfull() bool {
	n := len(c.queue) + max(0, -int(c.credit.Load())-laneCapacity)
	return n >= maxQueued+maxOverdraft || n >= maxQueued && !c.outbox.urgent
}

// backpressured reports whether an operator should pause a long firing.
func (o *Outbox) backpressured() bool {
	if o.urgent {
		return slices.ContainsFunc(o.channels, (*channel).overfull)
	}
	return o.waiting > 0 || o.Full()
}

// errStopped ends a function that emits while its subtask is being stopped.
var errStopped = errors.New("stopped while it waited for its outputs")

// await waits while full is true. All channels are served meanwhile: consumers may be waiting for one another's.
func (o *Outbox) await(full func() bool) {
	for o.over != nil {
		if o.attend != nil {
			o.attend()
		}
		o.drain()
		if !full() {
			return
		}
		select {
		case <-o.room:
		case <-o.over:
			panic(&Failure{Cause: errStopped})
		}
	}
}

// edge is the channels of one output edge of a subtask: operators.Shipper.
type edge struct {
	channels  []*channel
	debloated bool
}

// Empty implements operators.Shipper.
func (e *edge) Empty(i int) flow.Batch {
	c := e.channels[i]
	select {
	case f := <-c.free:
		b := f.Element.(flow.Batch) // Recycle keeps no others
		b.Reset()
		f.Element = nil
		c.spare = append(c.spare, f)
		return b
	default:
		return nil
	}
}

// ReleaseWith implements operators.ReleasingShipper.
func (e *edge) ReleaseWith(release func(flow.Batch)) {
	for _, c := range e.channels {
		c.release = release
	}
}

// FrameRows implements operators.Limits.
func (e *edge) FrameRows(i int) int {
	c := e.channels[i]
	if rows := c.rows.Load(); rows > 0 && !c.outbox.urgent {
		return int(rows)
	}
	return math.MaxInt
}

// Debloated implements operators.Allowances.
func (e *edge) Debloated() bool { return e.debloated }

// AllowedRows implements operators.Allowances. The consumer has rounded the rows of a frame up.
func (e *edge) AllowedRows(i int) int {
	c := e.channels[i]
	if rows := c.rows.Load(); rows > 0 {
		return int(rows-1) * int(laneCapacity-c.withheld.Load())
	}
	return math.MaxInt
}

// Backlogged implements operators.Limits: half of the frames that the consumer allows are in flight.
func (e *edge) Backlogged(i int) bool {
	c := e.channels[i]
	return c.rows.Load() > 0 && 2*c.credit.Load() <= laneCapacity-c.withheld.Load()
}

// WantedRows implements operators.BatchLimits. A consumer allows only the fewest frames, and yet more than a few rows in each, when it has
// found that smaller batches would not be faster.
func (e *edge) WantedRows() (all, most int) {
	const few = 4 // rows, with which a consumer only tests that
	waits := false
	for _, c := range e.channels {
		if n := int(c.rows.Load()); n > few && c.withheld.Load() == laneCapacity-operators.MinChannelFrames {
			all, most, waits = all+n, max(most, n), waits || c.credit.Load() <= 0
		}
	}
	if !waits {
		return 0, 0
	}
	return all, most
}

// Ship implements operators.Shipper.
func (e *edge) Ship(i int, el flow.Element) {
	c := e.channels[i]
	if c.outbox.shipped++; len(c.queue) > 0 || c.credit.Load() <= 0 {
		c.queue = append(c.queue, el)
		c.outbox.waiting++
		if b, ok := el.(flow.Barrier); ok { // it never waits: there is only one for each checkpoint
			c.barrier = b.Checkpoint
			c.drain()
		} else if c.overfull() {
			c.outbox.await(c.overfull)
		}
		return
	}
	c.transmit(el, false)
}

func (c *channel) transmit(e flow.Element, overdraft bool) {
	c.seq++
	if c.remote {
		c.transmitRemote(e, overdraft)
		return
	}
	f := c.frame()
	f.Lane, f.Seq, f.Element, f.Origin, f.Overdraft = c.lane, c.seq, e, c, overdraft
	if c.credit.Add(-1) == 0 {
		c.outbox.blocked.Add(1)
	}
	c.outbox.send(c.to, f)
}

// transmitRemote sends an element to another process. A batch is encoded on the spot, so its memory is free at once; its
// credit comes back when the consumer is done with it.
func (c *channel) transmitRemote(e flow.Element, overdraft bool) {
	if c.credit.Add(-1) == 0 {
		c.outbox.blocked.Add(1)
	}
	if behind := c.outbox.behind.Load(); behind != c.toldBehind {
		c.toldBehind = behind
		if l, ok := c.link.(BacklogLink); ok {
			l.SetBehind(behind)
		}
	}
	var err error
	if overdraft {
		err = c.link.Overdraw(c.seq, e)
	} else {
		err = c.link.Send(c.seq, e)
	}
	if err != nil {
		// The codec has refused a record, or the batch is too large. That counts as a failure of a function.
		panic(&Failure{Cause: &operators.Failed{Err: fmt.Errorf("element %d cannot be sent to %s: %w", c.seq, c.to.Id, err)}})
	}
	if _, ok := e.(flow.Batch); !ok || c.mayBeLarge(c.seq) {
		return
	}
	f := c.frame()
	f.Element = e
	c.keep(f)
}

// keep offers the batch of a frame that was consumed to the producer.
func (c *channel) keep(f *flow.Frame) {
	if c.release != nil {
		c.release(f.Element.(flow.Batch))
	}
	select {
	case c.free <- f:
	default:
	}
}

// grant gives the producer n credits back, or takes some away if n is negative.
func (c *channel) grant(n int) {
	now := c.credit.Add(int32(n))
	switch before := now - int32(n); {
	case before <= 0 && now > 0:
		// Wake even when other channels are blocked still: what waits for this one may be the barrier that they wait for.
		c.outbox.blocked.Add(-1)
		c.outbox.wake()
	case before > 0 && now <= 0:
		c.outbox.blocked.Add(1)
	}
	if c.newestLarge.Load() > 0 {
		c.outbox.nudge()
	}
}

// remoteGrant is grant for the credit that comes over link.
func (c *channel) remoteGrant(n int) {
	c.opened.Store(true)
	c.grant(n)
}

// Limit implements operators.Limiter. Only the goroutine that grants the channel's credit calls it. The producer may send one more
// frame on credit that it has already seen; the lane has room for that, since the credit was real.
func (c *channel) Limit(rows, frames int) {
	c.rows.Store(int32(min(rows, math.MaxInt32)))
	withheld := laneCapacity - min(laneCapacity, max(1, frames))
	c.grant(int(c.withheld.Swap(int32(withheld))) - withheld)
}

func (c *channel) frame() *flow.Frame {
	last := len(c.spare) - 1
	if last < 0 {
		return &flow.Frame{}
	}
	f := c.spare[last]
	c.spare = c.spare[:last]
	return f
}

// Behind implements BacklogOrigin.
func (c *channel) Behind() bool { return c.outbox.behind.Load() }

// Recycle implements flow.Origin.
func (c *channel) Recycle(f *flow.Frame) {
	if _, ok := f.Element.(flow.Batch); ok && !c.mayBeLarge(f.Seq) {
		c.keep(f)
	}
	c.grant(1)
}
