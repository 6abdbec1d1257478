package operators

import (
	"slices"

	"github.com/weirstream/weir/flow"
)

// This file runs the head of an iteration, whose subtasks send to each other on a feedback edge.
//
// The cycle cannot deadlock on credit, because receiving feedback never sends anything, and a subtask takes frames whether
// or not its feedback channels have credit.
//
// A checkpoint aligns in two phases. When the barrier has arrived on all other lanes, the subtask stops working, ships
// its remaining feedback, and sends the barrier on the feedback edge. When that barrier has arrived from all subtasks, no
// feedback is in flight to it, and it takes its snapshot like any other subtask.

// Iterator is implemented by the head of a chain that has a feedback edge. Its input for that edge must only store what arrives.
type Iterator interface {
	// Unsent reports whether feedback waits for Send.
	Unsent() bool
	// Send ships at most one batch on each channel of the feedback edge.
	Send(to Shipper)
	// Ready reports whether Work has something to do. It is asked only after the end of the other inputs.
	Ready() bool
	// Work does a short piece of the iteration. Only Work may emit records.
	Work()
	// Done reports whether the subtask has finished its part of the iteration.
	Done() bool
}

// FeedbackShipper is the Shipper of a feedback edge. Channel i leads to subtask i.
type FeedbackShipper interface {
	Shipper
	// Full reports whether a channel has no credit.
	Full() bool
}

// feedbackLoop is a runner's state for an Iterator.
type feedbackLoop struct {
	head     Iterator
	ship     FeedbackShipper
	channels int
	inputs   int               // lanes before those of the feedback edge
	barrier  flow.CheckpointID // newest that was sent on the feedback edge
	ended    bool              // the end of input was sent on it
}

func newFeedbackLoop(spec *TaskSpec, head Operator) *feedbackLoop {
	if spec.Feedback == nil {
		return nil
	}
	n := spec.Context.Parallelism
	return &feedbackLoop{head: head.(Iterator), ship: spec.Feedback, channels: n, inputs: len(spec.Lanes) - n}
}

func (l *feedbackLoop) broadcast(e flow.Element) {
	for c := range l.channels {
		l.ship.Ship(c, e)
	}
}

// loopTurn is the next action of an Iterator's subtask.
type loopTurn uint8

const (
	loopWait loopTurn = iota
	loopSend
	loopBarrier
	loopWatermark
	loopWork
	loopEnd
)

func (t *TaskRunner) nextLoopTurn() loopTurn {
	l := t.loop
	if l == nil || t.Pending() || l.ship.Full() {
		return loopWait
	}
	b, aligning := t.gate.Aligning()
	paused := aligning && !slices.Contains(t.gate.held[:l.inputs], false)
	switch {
	case paused && l.barrier == b.Checkpoint:
		return loopWait
	case l.head.Unsent():
		return loopSend
	case t.rounds != nil && paused:
		return t.nextRoundsTurn(b.Checkpoint)
	case t.rounds != nil:
		return t.nextRoundsTurn(0)
	case paused:
		return loopBarrier
	case t.phase != Running || l.ended || slices.Contains(t.gate.ended[:l.inputs], false):
		return loopWait
	case l.head.Done():
		return loopEnd
	case l.head.Ready():
		return loopWork
	}
	return loopWait
}

// CanIterate reports whether Iterate has something to do. Frames should be taken first.
func (t *TaskRunner) CanIterate() bool { return t.nextLoopTurn() != loopWait }

// Iterate does one turn of an iteration.
func (t *TaskRunner) Iterate() {
	switch l := t.loop; t.nextLoopTurn() {
	case loopSend:
		l.head.Send(l.ship)
	case loopBarrier:
		l.barrier = t.gate.barrier.Checkpoint
		l.broadcast(t.gate.barrier)
	case loopWatermark:
		t.rounds.sent = t.rounds.next
		l.broadcast(t.rounds.sent)
	case loopWork:
		l.head.Work()
		t.state.trim()
		t.pauseIfSaturated()
		if t.rounds == nil { // the work of a round grows with its input, so buffer debloating counts it
			t.pause()
		}
	case loopEnd:
		l.ended = true
		l.broadcast(flow.EndOfInput{})
	case loopWait:
	}
}
