package actors

import (
	"fmt"
	"io"
	"strings"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
)

// ChannelID names a channel between subtasks of different processes: by where it ends.
type ChannelID struct {
	Job     flow.JobID
	To      flow.SubtaskID
	Attempt flow.Attempt
	Lane    int
}

func (c ChannelID) String() string {
	return fmt.Sprintf("%s %v#%v lane %d", c.Job, c.To, c.Attempt, c.Lane)
}

// Exchange carries the elements of channels between processes: each channel in order and without loss, or broken for good.
// Within a process elements are frames that are posted to the consumer's mailbox, and no Exchange is asked.
type Exchange interface {
	// Open makes the sending end of a channel to a subtask below a node in another process. It does not block: nothing may
	// be sent until credit has come. events are called on any goroutine.
	Open(node Ref, id ChannelID, edge *jobgraph.JobEdge, events ChannelEvents) (Link, error)
	// Serve makes the receiving ends of a subtask: lanes[i] is the edge of its lane i, nil for those fed in this process. The
	// sender of each may have so many elements under way as window says. deliver takes the frames, those of a lane one at
	// a time, and does not block; broken is called at most once for a lane.
	Serve(job flow.JobID, a flow.Attempt, to flow.SubtaskID, lanes []*jobgraph.JobEdge, window int,
		deliver func(*flow.Frame), broken func(lane int, err error)) (io.Closer, error)
}

// Link is the sending end of a channel. Only its subtask uses it.
type Link interface {
	// Send encodes an element and sends it, without waiting. What happens to the connection, ChannelEvents tell; an error
	// means that this element cannot be sent to anybody.
	Send(seq uint64, e flow.Element) error
	// Overdraw is Send for an element that may have no credit, once the channel has had some. It uses up future credit, and
	// its frame is delivered with Overdraft set.
	Overdraw(seq uint64, e flow.Element) error
	io.Closer
}

// BacklogLink is a Link that can tell the consumer that its producer works off a backlog. That only saves CPU time.
type BacklogLink interface {
	// SetBehind applies to the elements that follow.
	SetBehind(behind bool)
}

// BacklogOrigin is the Origin of the frames of a BacklogLink.
type BacklogOrigin interface {
	// Behind is the newest value that the producer has set.
	Behind() bool
}

// Metered is what a Link, and the end that Serve returns, may be beside.
type Metered interface {
	// Bytes is how much has gone through so far. Any goroutine may ask, after Close too.
	Bytes() int64
}

// ChannelEvents is what a sender hears of its channel.
type ChannelEvents struct {
	Credit func(n int) // so many elements more may be sent
	// Limit passes on the consumer's call of operators.Limiter, which the Origin of each delivered frame must implement.
	Limit  func(rows, frames int)
	Broken func(err error) // at most once
}

// nodeRef is the root actor above an actor.
func (r Ref) nodeRef() Ref {
	name, _, _ := strings.Cut(r.ID, "/")
	return Ref{r.Address, name}
}

// slotOf finds the slot of each subtask of the region.
func (d *deploy) slotOf() map[flow.SubtaskID]Ref {
	slots := map[flow.SubtaskID]Ref{}
	for i, p := range d.Peers {
		for _, id := range p.Subtasks {
			slots[id] = d.Slots[i]
		}
	}
	return slots
}

// serve makes the receiving ends of the channels that come from other processes. It runs before the subtask does, so that
// no sender can be early: senders open their channels when all of the region are ready.
func (s *subtask) serve(slot *actor.PID) {
	var remote []*jobgraph.JobEdge
	any := false
	for _, l := range s.graph.Lanes(s.id) {
		var edge *jobgraph.JobEdge
		if s.slots[l.From].Address != slot.Address {
			edge, any = s.graph.Edges[l.Edge], true
		}
		remote = append(remote, edge)
	}
	if !any || s.graph.Staged {
		return
	}
	end, err := s.env.Exchange.Serve(s.jobID, s.deploy.Attempt, s.id, remote, laneCapacity, func(f *flow.Frame) {
		s.mailbox.PostUserMessage(f)
	}, func(lane int, err error) { s.broken(ChannelID{s.jobID, s.id, s.deploy.Attempt, lane}, err) })
	if err != nil {
		panic(&Failure{Cause: fmt.Errorf("channels to %v: %w", s.id, err)})
	}
	s.links = append(s.links, end)
	if m, ok := end.(Metered); ok {
		s.received = append(s.received, m)
	}
}

// addressedFrame is a frame with its consumer.
type addressedFrame struct {
	to    *actor.PID
	frame *flow.Frame
}

// sendFrame posts a frame to a consumer in this process. An operator may emit while it opens, before the region runs.
// Its consumer may not be spawned by then, and the frame would be lost, so it waits. Credit bounds how many.
func (s *subtask) sendFrame(to *actor.PID, f *flow.Frame) {
	if !s.started {
		s.unsent = append(s.unsent, addressedFrame{to, f})
		return
	}
	s.env.System.Root.Send(to, f)
}

func (s *subtask) sendEarlyFrames() {
	for _, u := range s.unsent {
		s.sendFrame(u.to, u.frame)
	}
	s.unsent = nil
}

// remoteChannel is a channel to another process that is to be opened.
type remoteChannel struct {
	channel *channel
	node    Ref
	id      ChannelID
	edge    *jobgraph.JobEdge
}

// dial opens the channels to other processes.
func (s *subtask) dial() {
	for _, remote := range s.remote {
		link, err := s.env.Exchange.Open(remote.node, remote.id, remote.edge, ChannelEvents{
			Credit: remote.channel.remoteGrant, Limit: remote.channel.Limit, Broken: func(err error) { s.broken(remote.id, err) },
		})
		if err != nil {
			s.Fail(fmt.Errorf("channel %v: %w", remote.id, err))
		}
		remote.channel.link = link
		s.links = append(s.links, link)
		if m, ok := link.(Metered); ok {
			s.sent = append(s.sent, m)
		}
	}
	s.remote = nil
}

// broken fails the subtask, and with it the region. Any goroutine calls it.
func (s *subtask) broken(id ChannelID, err error) {
	s.mailbox.PostUserMessage(channelBroken{fmt.Errorf("channel %v: %w", id, err)})
}

// hangUp closes the ends of all channels to other processes.
func (s *subtask) hangUp() {
	for _, l := range s.links {
		if err := l.Close(); err != nil {
			s.env.Log.Warn("closing a channel", "subtask", s.id.String(), "error", err)
		}
	}
	s.links = nil
}
