package actors

import (
	"slices"

	"github.com/weirstream/weir/jobgraph"
)

// This file gives an iteration's feedback edge an outbox of its own, whose lack of credit does not stop the subtask's
// input: see operators/subtask_feedback.go.

// iterate, from a subtask's mailbox to the subtask, asks for one turn of its iteration.
type iterate struct{}

// outboxFor returns the outbox for the channels of an output edge. It is called once for each edge.
func (s *subtask) outboxFor(e *jobgraph.JobEdge) *Outbox {
	if !e.Feedback {
		return s.outbox
	}
	s.loop = newOutbox(s.outbox.wake, s.outbox.send)
	return s.loop
}

// channels lists the channels of all output edges. The slice must not be modified.
func (s *subtask) channels() []*channel {
	if s.loop == nil {
		return s.outbox.channels
	}
	return slices.Concat(s.outbox.channels, s.loop.channels)
}

// PauseLanes stops taking frames from the first n lanes, and resumes the others. The runner calls it while the head of a
// feedback edge has enough input: see operators/subtask_rounds.go.
func (s *subtask) PauseLanes(n int) {
	s.mailbox.mu.Lock()
	defer s.mailbox.mu.Unlock()
	s.mailbox.paused = n
}

// feedbackEdge implements operators.FeedbackShipper.
type feedbackEdge struct{ *edge }

func (e feedbackEdge) Full() bool { return e.channels[0].outbox.backpressured() }
