package operators

import (
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/timeservice"
)

// This file runs a streaming iterator: the head of a chain whose subtasks process their input together, in rounds of messages
// on the feedback edge, while more input arrives. It differs from an iteration over bounded input in three ways:
//
//   - Backpressure. While the head has enough input for its next round, the subtask takes frames only from the feedback edge.
//   - Checkpoints. A subtask whose inputs have all delivered a barrier still serves the rounds of the others. It sends the
//     barrier on the feedback edge only when all subtasks have reached that barrier, and have no input left. So no round is
//     ever part of a snapshot.
//   - Watermarks. A subtask sends the watermark of its inputs on the feedback edge once the rows that preceded it have been
//     processed. The ordinary merge of all lanes then keeps the watermark after the results of those rows.

// streamingIterator is an Iterator whose Ready and Work are called from the start of its input.
type streamingIterator interface {
	Iterator
	// Saturated reports whether the head wants no more input until it has begun another round.
	Saturated() bool
	// InputStopped says at which barrier all inputs have stopped, or 0, and whether all have ended.
	InputStopped(barrier flow.CheckpointID, ended bool)
	// Settled reports whether all subtasks have stopped at that barrier, and have emitted all results of their input.
	Settled() bool
	// Progress returns how many rows this subtask has received, and for how many of those all results have been emitted.
	Progress() (received, processed int64)
}

// inputPauser is implemented by a Host that can stop taking frames from its first lanes, regardless of Hold and Release.
type inputPauser interface{ PauseLanes(n int) }

// roundsLoop is a runner's state for a streamingIterator.
type roundsLoop struct {
	head      streamingIterator
	saturated bool
	inputs    *timeservice.Merger // of the lanes before those of the feedback edge
	// next is the watermark that is sent when the head has processed nextRows. It equals sent if none waits.
	sent, next flow.Watermark
	nextRows   int64
}

// openRounds prepares the runner for a streamingIterator, if that is its head. All lanes stand at the watermark from.
func (t *TaskRunner) openRounds(from flow.Time) {
	head, ok := t.chain.Head().(streamingIterator)
	if !ok || t.loop == nil {
		return
	}
	w := flow.Watermark{Time: from}
	t.rounds = &roundsLoop{head: head, inputs: timeservice.NewMerger(t.loop.inputs, from), sent: w, next: w}
	if t.debloat != nil {
		for lane := t.loop.inputs; lane < len(t.lanes); lane++ {
			t.debloat.lanes[lane].unlimited = true
		}
	}
}

// carriesRounds reports whether a lane belongs to the feedback edge of a streamingIterator. Its records are not input.
func (t *TaskRunner) carriesRounds(lane int) bool { return t.rounds != nil && lane >= t.loop.inputs }

// waitsForRound reports whether the subtask refuses input because its head is saturated. That time counts as work.
func (t *TaskRunner) waitsForRound() bool { return t.rounds != nil && t.rounds.saturated }

// pauseIfSaturated stops or resumes the input of a streamingIterator.
func (t *TaskRunner) pauseIfSaturated() {
	r := t.rounds
	if r == nil || r.saturated == r.head.Saturated() {
		return
	}
	r.saturated = !r.saturated
	lanes := 0
	if r.saturated {
		lanes = t.loop.inputs
	}
	if host, ok := t.host.(inputPauser); ok {
		host.PauseLanes(lanes)
	}
}

// watermarkDue reports whether the watermark r.next is to be sent.
func (r *roundsLoop) watermarkDue() bool {
	received, processed := r.head.Progress()
	if r.next == r.sent {
		r.next, r.nextRows = r.inputs.Current(), received
	}
	return r.next != r.sent && processed >= r.nextRows
}

// nextRoundsTurn is nextLoopTurn for a streamingIterator. stopped is the checkpoint at which all inputs have stopped, or 0.
func (t *TaskRunner) nextRoundsTurn(stopped flow.CheckpointID) loopTurn {
	l, r := t.loop, t.rounds
	r.head.InputStopped(stopped, !slices.Contains(t.gate.ended[:l.inputs], false))
	switch {
	case !l.ended && r.watermarkDue():
		return loopWatermark
	case stopped != 0 && (l.ended || r.head.Settled()):
		return loopBarrier
	case t.phase != Running || l.ended:
		return loopWait
	case l.head.Done():
		return loopEnd
	case l.head.Ready():
		return loopWork
	}
	return loopWait
}
