package dataplane

import (
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/timeservice"
)

// What an inlet is.
const (
	waits  int32 = iota // for its subtask
	opened              // frames may come
	closed              // what still comes is dropped
)

// inlet is the consumer's end of one channel. It is the Origin of the frames that it delivers.
type inlet struct {
	in    *incoming
	id    uint32
	open  opening
	state atomic.Int32
	alarm timeservice.Alarm // while it waits; under router.mu

	// Set before state is opened.
	end    *Endpoint
	codec  codec.BatchCodec
	credit int32
	free   chan *flow.Frame // recycled frames with their batches

	allowed atomic.Int32 // frames granted and not come yet
	owed    atomic.Int32 // frames recycled and not granted again
	window  atomic.Int32 // frames that the producer keeps in flight at most
	seq     uint64       // of the newest frame; the reader's
	failed  atomic.Bool  // a batch could not be decoded, and later frames are dropped
	behind  atomic.Bool
	limited atomic.Bool // see isLimited

	newestLarge atomic.Uint64 // seq of the newest large frame; 0 for none
}

// start opens the channel. The router's lock is held.
func (i *inlet) start(e *Endpoint, l Lane) {
	i.end, i.codec, i.credit = e, l.Codec, int32(l.Credit)
	i.free = make(chan *flow.Frame, l.Credit)
	i.allowed.Store(i.credit)
	i.window.Store(i.credit)
	if i.state.CompareAndSwap(waits, opened) {
		i.in.out.control(header{kind: credit, channel: i.id, number: uint64(l.Credit)}, nil)
	}
}

// take takes a DATA message. Only the reader calls it.
func (i *inlet) take(h header, payload []byte) error {
	switch i.state.Load() {
	case closed:
		return nil
	case waits:
		return fmt.Errorf("%v: a frame came before the channel was open", i.open)
	}
	if i.allowed.Add(-1) < h.element.leastCredit() {
		return fmt.Errorf("%v: frame %d was sent without credit", i.open, h.number)
	}
	if h.number != i.seq+1 {
		return fmt.Errorf("%v: frame %d came after frame %d", i.open, h.number, i.seq)
	}
	i.seq++
	i.end.received.Add(int64(len(payload) + headerBytes))
	if i.failed.Load() {
		return nil
	}
	if len(payload) >= operators.LargeFrameBytes {
		i.newestLarge.Store(h.number)
	}
	overdrawn := h.element&overdraft != 0
	h.element &^= overdraft
	f, err := i.frame(h, payload)
	if errors.Is(err, codec.ErrRecord) {
		// Other jobs share the connection, so it stays. Only the consumer is told, so that its failure is the job's first cause.
		i.failed.Store(true)
		i.end.to.Fail(i.open.Lane, fmt.Errorf("frame %d: %w", h.number, err))
		return nil
	}
	if err != nil {
		return fmt.Errorf("%v: frame %d: %w", i.open, h.number, err)
	}
	f.Overdraft = overdrawn
	i.end.to.Deliver(f)
	return nil
}

func (i *inlet) frame(h header, payload []byte) (*flow.Frame, error) {
	if h.element != batch {
		e, err := readElement(h.element, payload)
		return &flow.Frame{Lane: i.open.Lane, Seq: h.number, Element: e, Origin: i}, err
	}
	var f *flow.Frame
	var into flow.Batch
	select {
	case f = <-i.free:
		into, _ = f.Element.(flow.Batch)
	default:
		f = &flow.Frame{Lane: i.open.Lane, Origin: i}
	}
	b, err := i.codec.Decode(payload, into)
	if err != nil {
		return nil, err
	}
	f.Seq, f.Element = h.number, b
	return f, nil
}

// Recycle implements flow.Origin. Credit goes back when half of the window has gathered. That of a large frame goes back at
// once, because its producer may wait for it, and the frame is not reused, because it would keep its records alive.
// So does that of a barrier: an unaligned checkpoint takes barriers without telling the producer a limit, so the producer's
// initial window, which is smaller than the inlet's, would be used up for good.
func (i *inlet) Recycle(f *flow.Frame) {
	if i.state.Load() != opened {
		return
	}
	if _, barrier := f.Element.(flow.Barrier); barrier || f.Seq <= i.newestLarge.Load() {
		i.owed.Add(1)
		i.repayAll()
		return
	}
	if _, ok := f.Element.(flow.Batch); ok {
		select {
		case i.free <- f:
		default:
		}
	}
	i.repay(i.owed.Add(1))
}

// Behind is the newest value that has arrived from Channel.SetBehind.
func (i *inlet) Behind() bool { return i.behind.Load() }

// Limit passes the consumer's limits on to a LimitedProducer.
func (i *inlet) Limit(rows, frames int) {
	if i.state.Load() != opened {
		return
	}
	i.limited.Store(isLimited(frames))
	i.window.Store(min(i.credit, int32(frames)))
	i.tell(limiting, uint64(rows)<<32|uint64(frames))
	i.repay(i.owed.Load()) // a smaller window may be used up by what is owed
}

// repay grants the credit that is owed, once that is half of the window.
func (i *inlet) repay(owed int32) {
	if owed >= max(1, i.window.Load()/2) {
		i.repayAll()
	}
}

func (i *inlet) repayAll() {
	if n := i.owed.Swap(0); n > 0 {
		i.allowed.Add(n)
		i.tell(credit, uint64(n))
	}
}

// tell sends a limit or credit to the producer.
func (i *inlet) tell(k messageType, number uint64) {
	i.in.out.queueControl(header{kind: k, channel: i.id, number: number}, nil, i.behind.Load() && i.limited.Load())
}

// close ends the channel from this end; with a reason it has failed.
func (i *inlet) close(reason string) {
	if i.state.Swap(closed) == closed {
		return
	}
	i.in.remove(i.id)
	i.in.out.control(header{kind: closing, channel: i.id}, []byte(reason[:min(len(reason), maxText)]))
}

// lost ends the channel from the other end, which err is the reason of; nil for none.
func (i *inlet) lost(err error) {
	switch i.state.Swap(closed) {
	case waits:
		i.in.router.forget(i)
	case opened:
		if err != nil && !i.failed.Load() {
			i.end.to.Fail(i.open.Lane, err)
		}
	}
}
