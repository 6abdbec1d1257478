package actors

import (
	"encoding/binary"

	"github.com/weirstream/weir/flow"
)

// eventSegment is a piece of the stream of events between a subtask and its job's coordinator, in either direction. It
// needs no announcement, because a release without it cannot build a job that has a coordinator.
type eventSegment struct {
	Attempt flow.Attempt
	Subtask flow.SubtaskID
	// Offset is where Data begins in the sender's stream. Received is how much the sender has of the opposite stream.
	Offset, Received int64
	Data             []byte
}

// maxSegment, in bytes, is well below maxMessage.
const maxSegment = 1 << 20

// eventLink is one end of a connection that carries events of any size once and in order, over messages that may be
// lost. One segment is in flight at a time.
type eventLink struct {
	// transmit is nil until the other end is known.
	transmit func(eventSegment)
	// later runs a function after askAgain.
	later func(func())

	unconfirmed         []byte // events after their lengths
	confirmed, received int64
	inFlight            int
	partial             []byte
}

// Send queues an event.
func (l *eventLink) Send(event []byte) {
	l.unconfirmed = append(binary.AppendUvarint(l.unconfirmed, uint64(len(event))), event...)
	l.sendNext()
}

// Flushed reports whether the other end has all events.
func (l *eventLink) Flushed() bool { return len(l.unconfirmed) == 0 }

// backlogged reports whether more than one segment is unconfirmed.
func (l *eventLink) backlogged() bool { return len(l.unconfirmed) > maxSegment }

func (l *eventLink) sendNext() {
	if l.transmit != nil && l.inFlight == 0 && !l.Flushed() {
		l.inFlight = min(len(l.unconfirmed), maxSegment)
		l.repeat(l.confirmed)
	}
}

func (l *eventLink) repeat(offset int64) {
	if offset == l.confirmed {
		l.transmit(eventSegment{Offset: offset, Received: l.received, Data: l.unconfirmed[:l.inFlight]})
		l.later(func() { l.repeat(offset) })
	}
}

// receive returns the events that a segment completes.
func (l *eventLink) receive(m eventSegment) (events [][]byte) {
	if m.Received > l.confirmed {
		l.unconfirmed, l.confirmed, l.inFlight = l.unconfirmed[l.inFlight:], m.Received, 0
	}
	if len(m.Data) > 0 {
		if m.Offset == l.received {
			l.partial, l.received = append(l.partial, m.Data...), l.received+int64(len(m.Data))
		}
		l.transmit(eventSegment{Received: l.received})
	}
	l.sendNext()
	for {
		size, n := binary.Uvarint(l.partial)
		if n <= 0 || size > uint64(len(l.partial)-n) {
			return events
		}
		end := n + int(size)
		events, l.partial = append(events, l.partial[n:end:end]), l.partial[end:]
	}
}

// coordinatorLink is the subtask's end. It implements operators.CoordinatorLink.
type coordinatorLink struct {
	eventLink
	subtask *subtask
}

func newCoordinatorLink(s *subtask) *coordinatorLink {
	return &coordinatorLink{subtask: s, eventLink: eventLink{
		transmit: func(m eventSegment) {
			m.Attempt, m.Subtask = s.attempt(), s.id
			s.env.send(s.job, m)
		},
		later: func(f func()) { s.later(askAgain, f) },
	}}
}

func (l *coordinatorLink) ParallelismOf(uid string) int {
	return l.subtask.graph.VertexOf(uid).Parallelism
}
