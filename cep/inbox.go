package cep

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/state"
)

const (
	// maxInbox is the most events in an inbox. Moving them to keyed state delays a checkpoint by about 15 ms.
	maxInbox = 1 << 15
	// eventsPerTurn is the most events that are matched before the subtask can handle its other messages.
	eventsPerTurn = 4096
	// eventsPerCheck is the number of events after which a subtask looks whether its outputs are full.
	eventsPerCheck = 64
)

// inboxMode says why the process function is called.
type inboxMode uint8

const (
	arriving inboxMode = iota
	ripe               // the watermark has passed the event
	spilling           // the event moves from the inbox to keyed state
)

// inbox holds the events of all keys of a subtask until the watermark has passed them. That spares each event a timer
// and one of its two look-ups. Events move to keyed state before a snapshot and when the inbox is full, so an event in
// keyed state has always arrived before those in the inbox. An inbox is not used if state has a memory budget.
type inbox[T any] struct {
	enabled bool
	mode    inboxMode
	ignores func(event *T) bool
	process operators.Next[T] // sets the key and calls the process function

	ordered []waiting[T] // from head on: the events that arrived in the order of their times
	head    int
	others  queue[T]

	traces operators.Links[uint64, struct{}] // by arrival
}

func (b *inbox[T]) len() int { return len(b.ordered) - b.head + len(b.others.Events) }

// hold keeps an event, unless it has to wait in keyed state.
func (b *inbox[T]) hold(v *T, t flow.Time) bool {
	n := len(b.ordered)
	switch {
	case !b.enabled || b.mode != arriving:
		return false
	case n > 0 && t < b.ordered[n-1].Time:
		b.others.push(v, t)
	default:
		b.others.Arrivals++
		b.ordered = append(b.ordered, waiting[T]{*v, t, b.others.Arrivals})
	}
	return true
}

// first returns the earliest event, or nil.
func (b *inbox[T]) first() (e *waiting[T], ordered bool) {
	if ordered = b.head < len(b.ordered); ordered {
		e = &b.ordered[b.head]
	}
	if len(b.others.Events) > 0 && (e == nil || b.others.Events[0].before(e)) {
		return &b.others.Events[0], false
	}
	return e, ordered
}

// release passes at most limit events up to a time to the process function, and reports whether none is left.
func (b *inbox[T]) release(mode inboxMode, until flow.Time, limit int) (done bool) {
	b.mode = mode
	for ; limit > 0; limit-- {
		e, ordered := b.first()
		if done = e == nil || e.Time > until; done {
			break
		}
		if b.traces.Any() {
			b.traces.Resume(b.traces.Take(e.Arrival, nil), "matching", "", func() { b.pass(e) })
		} else {
			b.pass(e)
		}
		if ordered {
			b.head++
		} else {
			b.others.pop()
		}
	}
	if b.mode = arriving; b.head > len(b.ordered)/2 {
		n := copy(b.ordered, b.ordered[b.head:])
		clear(b.ordered[n:])
		b.ordered, b.head = b.ordered[:n], 0
	}
	return done
}

func (b *inbox[T]) pass(e *waiting[T]) {
	if b.mode != ripe || !b.ignores(&e.Value) {
		b.process(&e.Value, e.Time)
	}
}

func (b *inbox[T]) spill() { b.release(spilling, flow.MaxTime, b.len()) }

// keyedProcess is the operator of a keyed process function.
type keyedProcess interface {
	operators.Operator
	operators.Traceable
	operators.Waiter
}

// withInbox is a keyedProcess whose process function puts the events of input 0 into an inbox.
type withInbox[T any] struct {
	keyedProcess
	inbox  inbox[T]
	task   operators.Runtime
	traced bool // the current event is
}

// inboxOption is the stream.Option that wraps the operator in a withInbox.
func inboxOption[T any](n *jobgraph.Node) {
	create := n.New
	n.New = func() operators.Operator { return &withInbox[T]{keyedProcess: create().(keyedProcess)} }
}

// openingTask is the Task of the context while the process function is opened. It gives the function its inbox.
type openingTask[T any] struct {
	operators.Runtime
	inbox *inbox[T]
}

// Open implements operators.Operator.
func (w *withInbox[T]) Open(ctx *operators.Context) error {
	w.task, ctx.Task = ctx.Task, openingTask[T]{ctx.Task, &w.inbox}
	err := w.keyedProcess.Open(ctx)
	if ctx.Task = w.task; err != nil {
		return err
	}
	inputs, _ := w.Ports()
	in := inputs[0].(*operators.Input[T])
	one, many := in.Record, in.Many
	w.inbox.process = one
	in.Record = func(v *T, t flow.Time) {
		one(v, t)
		w.bound()
	}
	in.Many = func(values []T, times []flow.Time) {
		many(values, times)
		w.bound()
	}
	return nil
}

// bound empties a full inbox, but not within a trace, which would then follow the other events.
func (w *withInbox[T]) bound() {
	if w.inbox.len() >= maxInbox && !w.traced {
		w.inbox.spill()
	}
	w.traced = false
}

// Watermark implements operators.Operator. The timers fire after the events, which expire their own key's partial matches.
func (w *withInbox[T]) Watermark(mark flow.Watermark) (done bool) {
	for n := eventsPerCheck; !w.inbox.release(ripe, mark.Time, eventsPerCheck); n += eventsPerCheck {
		if n >= eventsPerTurn || w.task.Full() {
			return false
		}
	}
	return w.keyedProcess.Watermark(mark)
}

// Snapshot implements operators.Operator.
func (w *withInbox[T]) Snapshot(s *state.Snapshot, b flow.Barrier) error {
	w.inbox.spill()
	return w.keyedProcess.Snapshot(s, b)
}

// Waits implements operators.Waiter.
func (w *withInbox[T]) Waits() (operators.Waits, bool) {
	waits, ok := w.keyedProcess.Waits()
	if e, _ := w.inbox.first(); e != nil {
		waits.Next, waits.Count = min(waits.Next, e.Time), waits.Count+int64(w.inbox.len())
	}
	return waits, ok
}

// Trace implements operators.Traceable.
func (w *withInbox[T]) Trace(t *operators.Tracer, input int, v any, at flow.Time) {
	w.keyedProcess.Trace(t, input, v, at)
	w.traced = true
	before := w.inbox.others.Arrivals
	t.IfHeld(func() {
		if arrival := w.inbox.others.Arrivals; arrival != before {
			w.inbox.traces.Keep(t, arrival, struct{}{}, "for the watermark")
		}
	})
}

// Account implements operators.Accountable.
func (*withInbox[T]) Account() (flow.Outcome, string) {
	return flow.Consumed, "it completes no match; a partial match may contain it"
}
