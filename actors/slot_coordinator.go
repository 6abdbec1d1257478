package actors

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/scheduler"
)

const (
	// hostExtension has the message hostSegment.
	hostExtension extension = "coordinator-host"
	// hostSlot is the slot that runs a job's coordinator.
	hostSlot scheduler.SlotID = 0
)

// hostSegment is a piece of the stream of hostMessages between a master and hostSlot, in either direction.
type hostSegment struct{ Segment eventSegment }

var hostCodec = codec.MustFor[hostMessage]()

// hostLink is one end of that stream. Each master has a stream of its own.
type hostLink struct{ eventLink }

func (l *hostLink) send(m hostMessage) {
	data, err := hostCodec.Append(nil, &m)
	if err != nil {
		panic(&Failure{Cause: err})
	}
	l.Send(data)
}

// deliver calls handle for each message that a segment completes.
func (l *hostLink) deliver(segment hostSegment, handle func(hostMessage)) {
	for _, data := range l.receive(segment.Segment) {
		var m hostMessage
		_, err := hostCodec.Read(data, &m)
		if err != nil {
			panic(&Failure{Cause: err})
		}
		handle(m)
	}
}

// hostedCoordinator is a coordinatorHost in a slot, with its link to the current master.
type hostedCoordinator struct {
	coordinatorHost
	link *hostLink
}

// toCoordinator takes a segment from the master. The first one creates the host.
func (s *slot) toCoordinator(self *actor.PID, m hostSegment) {
	if s.hosted == nil {
		s.hosted = &hostedCoordinator{coordinatorHost: coordinatorHost{
			graph: s.graph, base: coordinatorContext(s.env, s.job, s.graph),
			inTurn:   func(f func()) { s.env.System.Root.Send(self, async{s.life.unless(f)}) },
			later:    func(f func()) { s.repeatToSubtask(self, f) },
			toMaster: func(m hostMessage) { s.hosted.link.send(m) },
		}}
		s.linkCoordinator(self)
	}
	s.hosted.link.deliver(m, s.hosted.fromMaster)
}

// repeatToSubtask calls repeat after askAgain. It waits longer while the master is behind, so that copies do not pile up.
func (s *slot) repeatToSubtask(self *actor.PID, repeat func()) {
	s.env.later(self, s.life, askAgain, func() {
		if s.hosted.link.backlogged() {
			s.repeatToSubtask(self, repeat)
		} else {
			repeat()
		}
	})
}

// linkCoordinator begins the stream with the current master, and drops that of the previous one.
func (s *slot) linkCoordinator(self *actor.PID) {
	l := &hostLink{}
	l.transmit = func(m eventSegment) {
		m.Attempt = flow.Attempt(s.attempt())
		s.env.send(s.master, hostSegment{m})
	}
	l.later = func(repeat func()) {
		s.env.later(self, s.life, askAgain, func() {
			if s.hosted.link == l {
				repeat()
			}
		})
	}
	s.hosted.link = l
}

// runsCoordinator reports whether the slot has a coordinator that a new master can continue with.
func (s *slot) runsCoordinator() bool {
	return s.hosted != nil && s.hosted.coordinator != nil && !s.hosted.failed
}

func (s *slot) adoptCoordinator(self *actor.PID, m adoptSlot) {
	if s.hosted == nil {
		return
	}
	s.linkCoordinator(self)
	s.hosted.masterChanged(m.Checkpoint)
	s.progress.barrier = max(s.progress.barrier, s.hosted.newest) // the coordinator sees a checkpoint before any subtask does
}
