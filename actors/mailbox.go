package actors

import (
	"context"
	"fmt"
	"runtime/pprof"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/timeservice"
)

// Hooks are what a mailbox asks its actor between two messages, on the goroutine that processes them. They must not block
// and must not call back into the mailbox.
type Hooks interface {
	// Open sends what waits for credit, as far as that has come back, and reports whether frames may be taken: nothing
	// waits and all outputs have credit.
	Open() bool
	// Next is asked when there is neither a control message nor an open gate's frame to take, and before frames when
	// something is pending. It returns a message to deliver, or nil.
	Next(pendingOnly bool) any
}

// Mailbox is the mailbox of all of Weir's actors. A subtask's has a bounded lane for each input channel; the others have
// none. Order: system messages (never bounded), then control messages (never bounded, low rate), then, while Hooks.Open,
// frames of the lanes that are not held, round robin, then what Hooks.Next wants done.
type Mailbox struct {
	mu        sync.Mutex
	system    fifo
	control   fifo
	lanes     []lane
	next      int // lane to look at first
	frames    int // in all lanes that are not held
	paused    int // how many of the first lanes give no frames for now, held or not
	suspended bool
	scheduled atomic.Int32
	wakes     atomic.Uint32
	queued    atomic.Int32
	withheld  atomic.Int32  // places of each lane that buffer debloating leaves empty: look.go
	last      atomic.Uint32 // kind of the newest message: inspect.go

	// The actor has been given Stop, and has taken it without a panic. Only deliver uses these.
	stopping, stopped bool

	// For unaligned checkpoints: the newest one that overtake has named, what Ahead returns, and a function that is called on
	// the poster's goroutine when a snapshot may have become due.
	overtaking atomic.Int64
	ahead      []*flow.Frame
	nudge      func()

	hooks      Hooks // nil for actors without lanes and polling
	onStop     func()
	invoker    actor.MessageInvoker
	dispatcher actor.Dispatcher
	limit      turnLimit // the dispatcher, if it is one
	pass       func()    // process, made once
	meter      *Meter
}

// turnLimit is a dispatcher of subtasks that also limits their passes by time.
type turnLimit interface {
	// TurnOver takes the start of the pass, in Clock.Nanos.
	TurnOver(began int64) bool
}

// lane is a ring of frames. Only overdrafts make it grow beyond laneCapacity.
type lane struct {
	ring    []*flow.Frame
	head, n int
	held    bool
	seq     uint64            // of the newest frame
	barrier flow.CheckpointID // of the newest barrier
	// For those who look: the newest watermark that has arrived, and whether the input has ended.
	watermark flow.Time
	ended     bool
}

// fifo is a queue that keeps its memory.
type fifo struct {
	items []any
	head  int
}

func (q *fifo) push(m any)  { q.items = append(q.items, m) }
func (q *fifo) empty() bool { return q.head == len(q.items) }
func (q *fifo) pop() any {
	m := q.items[q.head]
	q.items[q.head] = nil
	if q.head++; q.head == len(q.items) {
		q.items, q.head = q.items[:0], 0
	}
	return m
}

// laneCapacity is how many frames a lane holds: the most credit that its channel can have.
const laneCapacity = operators.MaxChannelFrames

// newMailbox makes a mailbox. onStop, if not nil, is called on the poster's goroutine when the actor is told to stop or
// restart, to cancel what its Receive may be blocked in.
func newMailbox(lanes int, hooks Hooks, onStop func(), meter *Meter) *Mailbox {
	m := &Mailbox{lanes: make([]lane, lanes), hooks: hooks, onStop: onStop, meter: meter}
	for i := range m.lanes {
		m.lanes[i].ring = make([]*flow.Frame, laneCapacity)
		m.lanes[i].watermark = flow.MinTime
	}
	m.pass = m.process
	m.scheduled.Store(1) // until Start
	return m
}

// RegisterHandlers implements actor.Mailbox.
func (m *Mailbox) RegisterHandlers(i actor.MessageInvoker, d actor.Dispatcher) {
	m.invoker, m.dispatcher = i, d
	m.limit, _ = d.(turnLimit)
}

// Start implements actor.Mailbox. No pass runs before it: Proto.Actor makes an actor's name known before it registers the handlers and
// posts Started, and others may post to that name at once.
func (m *Mailbox) Start() {
	m.scheduled.Store(0)
	if m.wakes.Load() != 0 {
		m.Wake()
	}
}

// UserMessageCount implements actor.Mailbox.
func (m *Mailbox) UserMessageCount() int { return int(m.queued.Load()) }

// PostSystemMessage implements actor.Mailbox.
func (m *Mailbox) PostSystemMessage(msg any) {
	switch msg.(type) {
	case *actor.Stop, *actor.Restart:
		if m.onStop != nil {
			m.onStop()
		}
	}
	m.mu.Lock()
	m.system.push(msg)
	m.mu.Unlock()
	m.Wake()
}

// PostUserMessage implements actor.Mailbox. Frames go to their lane, all else is control. It never blocks: a frame for
// which there is no room was sent without credit, and fails the actor.
func (m *Mailbox) PostUserMessage(msg any) {
	m.mu.Lock()
	if f, ok := msg.(*flow.Frame); ok {
		if fault := m.push(f); fault != "" {
			m.control.push(&protocolViolation{fault})
		}
	} else if l, ok := msg.(*look); ok {
		m.answer(l)
		m.mu.Unlock()
		return
	} else {
		if o, ok := msg.(overtake); ok && m.nudge != nil {
			m.overtaking.Store(max(m.overtaking.Load(), int64(o.Barrier.Checkpoint)))
			m.nudge()
		}
		m.control.push(msg)
	}
	m.mu.Unlock()
	m.queued.Add(1)
	m.Wake()
}

type protocolViolation struct{ what string }

func (m *Mailbox) push(f *flow.Frame) (fault string) {
	if uint(f.Lane) >= uint(len(m.lanes)) {
		return fmt.Sprintf("frame for lane %d of %d", f.Lane, len(m.lanes))
	}
	l := &m.lanes[f.Lane]
	switch {
	case l.n >= laneCapacity && !f.Overdraft:
		return fmt.Sprintf("lane %d: frame %d was sent without credit", f.Lane, f.Seq)
	case f.Seq != l.seq+1:
		return fmt.Sprintf("lane %d: frame %d came after frame %d", f.Lane, f.Seq, l.seq)
	}
	l.seq = f.Seq
	switch e := f.Element.(type) {
	case flow.Watermark:
		l.watermark = e.Time
	case flow.EndOfInput:
		l.ended = true
	case flow.Barrier:
		if l.barrier = e.Checkpoint; m.nudge != nil {
			m.nudge()
		}
	}
	if l.n == len(l.ring) {
		l.grow()
	}
	l.ring[(l.head+l.n)%len(l.ring)] = f
	l.n++
	if !l.held {
		m.frames++
	}
	return ""
}

// hold stops or starts taking frames from a lane. Only the mailbox's own actor calls it.
func (m *Mailbox) hold(i int, held bool) {
	m.mu.Lock()
	if l := &m.lanes[i]; l.held != held {
		l.held = held
		if held {
			m.frames -= l.n
		} else {
			m.frames += l.n
		}
	}
	m.mu.Unlock()
}

// Wake makes the mailbox look again at what it may do. Any goroutine may call it.
func (m *Mailbox) Wake() {
	m.wakes.Add(1)
	if m.scheduled.CompareAndSwap(0, 1) {
		m.dispatcher.Schedule(m.pass)
	}
}

// process runs one pass, and schedules the next one while there is something to do. What others bring while the pass ends
// is not lost: they count a wake first and then try to schedule; the pass stops being scheduled first and then looks at
// the count.
func (m *Mailbox) process() {
	seen := m.wakes.Load()
	m.meter.begin()
	more := m.run()
	m.meter.end()
	if more {
		m.dispatcher.Schedule(m.pass) // still scheduled: nobody else does
		return
	}
	m.scheduled.Store(0)
	if m.wakes.Load() != seen && m.scheduled.CompareAndSwap(0, 1) {
		m.dispatcher.Schedule(m.pass)
	}
}

// run delivers messages until there are none, or the dispatcher's throughput or time is used up: then more is true.
func (m *Mailbox) run() (more bool) {
	var msg any
	returned := false
	defer func() {
		if r := recover(); r != nil { // a panic in Receive becomes a failure that the supervisor hears of
			f := failureOf(r)
			if s, ok := m.hooks.(interface{ locate(*Failure) }); ok {
				s.locate(f)
			}
			m.invoker.EscalateFailure(f, msg)
			more = true
		} else if !returned { // the goroutine ends here, and process with it: others go on
			m.invoker.EscalateFailure(failureOfExit(), msg)
			m.meter.end()
			m.dispatcher.Schedule(m.pass)
		}
	}()
	more = m.deliver(&msg)
	returned = true
	return more
}

// deliver is run without a net. msg is the current message.
func (m *Mailbox) deliver(in *any) (more bool) {
	for range max(1, m.dispatcher.Throughput()) {
		msg, system, ok := m.pop()
		*in = msg
		if !ok {
			return false
		}
		switch msg.(type) {
		case *actor.SuspendMailbox:
			m.suspend(true)
		case *actor.ResumeMailbox:
			m.suspend(false)
		case *actor.Stop:
			first := !m.stopping // later ones are ignored
			m.stopping = true
			m.last.Store(kindSystem)
			m.invoker.InvokeSystemMessage(msg)
			m.stopped = m.stopped || first
		case *actor.Restart:
			// Proto.Actor would revive a stopped actor, beside the successor that its parent has spawned under the same name.
			if !m.stopped {
				m.stopping = false
				m.last.Store(kindSystem)
				m.invoker.InvokeSystemMessage(msg)
			}
		default:
			if system {
				m.last.Store(kindSystem)
				m.invoker.InvokeSystemMessage(msg)
			} else {
				m.last.Store(kindOf(msg))
				m.invoker.InvokeUserMessage(msg)
			}
		}
		if m.limit != nil && m.limit.TurnOver(m.meter.started.Load()) && m.hooks.Open() { // with full outputs the pass ends anyway
			m.meter.interrupted = m.queued.Load() > 0 || len(m.lanes) == 0
			break
		}
	}
	return true
}

func (m *Mailbox) suspend(s bool) {
	m.mu.Lock()
	m.suspended = s
	m.mu.Unlock()
}

// pop takes the next message.
func (m *Mailbox) pop() (msg any, system, ok bool) {
	open := m.hooks == nil || m.hooks.Open()
	m.mu.Lock()
	switch {
	case !m.system.empty():
		msg = m.system.pop()
		m.mu.Unlock()
		return msg, true, true
	case m.suspended:
		m.mu.Unlock()
		return nil, false, false
	case !m.control.empty():
		msg = m.control.pop()
		m.mu.Unlock()
		m.queued.Add(-1)
		return msg, false, true
	case m.hooks == nil:
		m.mu.Unlock()
		return nil, false, false
	case !open:
		m.meter.blocked(m.frames > 0 || len(m.lanes) == 0) // a source has no lanes in which input could wait
		m.mu.Unlock()
		return nil, false, false
	}
	m.mu.Unlock()
	if msg = m.hooks.Next(true); msg != nil {
		return msg, false, true
	}
	if f := m.popFrame(); f != nil {
		m.queued.Add(-1)
		return f, false, true
	}
	msg = m.hooks.Next(false)
	return msg, false, msg != nil
}

func (m *Mailbox) popFrame() *flow.Frame {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.frames == 0 {
		return nil
	}
	for range m.lanes {
		l, paused := &m.lanes[m.next], m.next < m.paused
		if m.next++; m.next == len(m.lanes) {
			m.next = 0
		}
		if l.n > 0 && !l.held && !paused {
			return m.take(l)
		}
	}
	if m.paused > 0 {
		return nil
	}
	panic("mailbox: frames are counted that are in no lane")
}

// take removes the first frame of a lane. m.mu is held.
func (m *Mailbox) take(l *lane) *flow.Frame {
	f := l.ring[l.head]
	l.ring[l.head] = nil
	l.head = (l.head + 1) % len(l.ring)
	if l.n--; !l.held {
		m.frames--
	}
	return f
}

// Meter measures what share of the time a mailbox is busy, and how long it had frames that it could not take because the
// outputs were full. Written by the mailbox' goroutine, read by any.
type Meter struct {
	clock        timeservice.Clock
	first        atomic.Int64 // when the first pass began; 0 before
	started      atomic.Int64 // when the newest pass began
	passing      atomic.Int64 // when the pass under way began; 0 between passes
	blockedSince atomic.Int64 // 0: not blocked; 1: since the end of the pass under way
	busy         atomic.Int64
	backpressure atomic.Int64
	window       recent
	label        context.Context // names the subtask in profiles; nil for other actors
	// interrupted says that the pass, which ended at endedAt, ran out of time with input left. The wait for the next one counts as
	// busy, as a thread's wait for a core does in Flink. Only the mailbox's goroutine uses these.
	interrupted bool
	endedAt     int64
}

// recent is the window of time that shares are measured over. Those who look use it.
type recent struct {
	mu                sync.Mutex // guards all below
	at, busy, blocked int64      // when it began, and the totals then
	measured          bool       // the two below are those of a whole window
	busyShare         float64
	blockedShare      float64
}

// recentNanos is how long a window is at least, in nanoseconds: shorter ones jump.
const recentNanos = int64(time.Second)

// Labels of the subtasks' passes, and of the goroutines that they start. Profiles and the trace of a crash show them.
const (
	JobLabel    = "job"
	VertexLabel = "vertex"
)

func newMeter(clock timeservice.Clock) *Meter { return &Meter{clock: clock} }

// totals are the nanoseconds up to now that the mailbox was busy, and that its outputs were full: what lasts is counted as well.
func (m *Meter) totals(now int64) (busy, blocked int64) {
	busy, blocked = m.busy.Load(), m.backpressure.Load()
	if since := m.passing.Load(); since != 0 {
		busy += max(0, now-since)
	} else if since := m.blockedSince.Load(); since > 1 {
		blocked += max(0, now-since)
	}
	return busy, blocked
}

// shares are how much of the recent time the mailbox was busy, and how much its outputs were full. Any goroutine may ask.
func (m *Meter) shares() (busy, blocked float64) {
	if m == nil || m.first.Load() == 0 {
		return 0, 0
	}
	w := &m.window
	w.mu.Lock()
	defer w.mu.Unlock()
	now := m.clock.Nanos()
	b, f := m.totals(now)
	if w.at == 0 {
		w.at = m.first.Load()
	}
	span := now - w.at
	if !w.measured || span >= recentNanos {
		w.busyShare, w.blockedShare = shareOf(b-w.busy, span), shareOf(f-w.blocked, span)
	}
	if span >= recentNanos {
		w.at, w.busy, w.blocked, w.measured = now, b, f, true
	}
	return w.busyShare, w.blockedShare
}

// passAt is when the newest pass began.
func (m *Meter) passAt() flow.Time {
	if m == nil || m.started.Load() == 0 {
		return 0
	}
	return m.clock.Now() - flow.Time((m.clock.Nanos()-m.started.Load())/int64(time.Millisecond))
}

func (m *Meter) begin() {
	if m == nil {
		return
	}
	now := m.clock.Nanos()
	if m.started.Swap(now) == 0 {
		m.first.Store(now)
	}
	m.passing.Store(now)
	if m.interrupted {
		m.interrupted = false
		m.busy.Add(now - m.endedAt)
	}
	if since := m.blockedSince.Load(); since != 0 {
		m.blockedSince.Store(0)
		m.backpressure.Add(now - since)
	}
	if m.label != nil {
		pprof.SetGoroutineLabels(m.label)
	}
}

func (m *Meter) end() {
	if m == nil {
		return
	}
	now := m.clock.Nanos()
	m.passing.Store(0)
	m.endedAt = now
	m.busy.Add(now - m.started.Load())
	if m.blockedSince.Load() != 0 {
		m.blockedSince.Store(now)
	}
	if m.label != nil {
		pprof.SetGoroutineLabels(context.Background())
	}
}

// blocked notes that the pass ends because of full outputs.
func (m *Meter) blocked(waiting bool) {
	if m != nil && waiting {
		m.blockedSince.Store(1)
	}
}
