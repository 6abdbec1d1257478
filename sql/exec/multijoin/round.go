package multijoin

import (
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
)

// This file runs the rounds. In each step a subtask works, and then sends one message to each other subtask. It begins the
// next step when it has a message from each. operators/subtask_rounds.go makes the calls.

// Limits of a round.
const (
	// A subtask collects between minRoundRows and maxRoundRows rows, or maxRoundBytes, before it refuses input. A barrier waits
	// for two rounds, so it chooses the number for which a round takes about roundTime.
	minRoundRows, maxRoundRows = 16, 32 << 10
	maxRoundBytes              = 4 << 20
	maxRoundGrowth             = 16 // from one round to the next
	roundTime                  = 250 * time.Millisecond
	// budgetBytes is how many bytes of a tuple for another subtask count as one unit of a step's budget.
	budgetBytes = 64
	// A step sends a message between each pair of subtasks. So rounds of few rows are apart by pausePerPeer
	// for each other subtask, or by maxPause.
	pausePerPeer, maxPause = 4 * time.Millisecond, 200 * time.Millisecond
)

// Limits of a step, which are variables so that tests can lower them.
var (
	// stepBudget is how many tuples a subtask handles in one step. With budgetBytes, it bounds a message to about 4 MiB.
	stepBudget = 64 << 10
	// maxQueued is the number of tuples at one level of a subtask above which all subtasks stop feeding that level.
	maxQueued = 32 << 10
)

// phase is where in a round a subtask is.
type phase uint8

const (
	idle phase = iota
	// These two phases are skipped while no row waits.
	withdrawing // retracted rows are removed from the waiting rows
	admitting   // inserted rows are checked, and waiting rows are released
	joining     // tuples follow their paths
	closing     // the updates of the indexes are on their way
)

// peer is a subtask of the join. The entry for the subtask itself uses only updates.
type peer struct {
	inbox   []message // at most two, since no subtask is more than a step ahead
	next    message   // is filled during a step
	updates []indexUpdate
}

// receive stores a message.
func (o *operator) receive(m *message, _ flow.Time) {
	p := &o.peers[m.from]
	if len(p.inbox) == 0 {
		o.heard++
	}
	p.inbox, *m = append(p.inbox, *m), message{}
}

// Saturated reports whether the subtask has enough input for its next round.
func (o *operator) Saturated() bool {
	return o.pendingRows >= o.roundRows || o.pendingBytes >= maxRoundBytes
}

// InputStopped says at which barrier all inputs have stopped, or 0, and whether all have ended.
func (o *operator) InputStopped(barrier flow.CheckpointID, ended bool) {
	o.stop = inputStop{barrier, ended}
}

// Settled reports whether all subtasks had stopped at this subtask's barrier when they began the last round.
func (o *operator) Settled() bool { return o.phase == idle && o.agreed.barrier == o.stop.barrier }

// Done implements operators.Iterator.
func (o *operator) Done() bool { return o.phase == idle && o.agreed.ended }

// Progress returns how many rows the subtask has received, and for how many of those all results have been emitted.
func (o *operator) Progress() (received, processed int64) { return o.received, o.processed }

// Ready implements operators.Iterator. A subtask begins a round if another one has, if it has rows, or to tell the
// others that its input has stopped.
func (o *operator) Ready() bool {
	if o.phase != idle {
		return o.heard == len(o.peers)-1
	}
	announces := o.stop.ended != o.own.stop.ended || o.stop.barrier != 0 && o.stop.barrier != o.own.stop.barrier
	return o.heard > 0 || announces || o.inheritance != nil || o.sweepDue || o.pendingRows > 0 && (!o.pausing || o.Saturated())
}

// Work implements operators.Iterator. It does one step.
func (o *operator) Work() {
	began := o.ctx.Clock.Nanos()
	if o.blockedSince != 0 {
		began = o.blockedSince
	}
	var all status
	if o.phase != idle {
		all = o.gather()
	}
	o.budget, o.moved, o.knowsArrivals = stepBudget, false, o.phase != idle || len(o.peers) == 1
	switch {
	case o.phase == idle:
		o.beginRound()
	case o.phase == withdrawing && all.moving:
		o.runMoves(moveWithdraw)
	case o.phase == withdrawing:
		o.phase = admitting
		o.setWaiting(all.waiting)
		o.introduce()
		o.admit()
	case o.phase == admitting && all.moving:
		o.admit()
	case o.phase == admitting:
		o.endAdmission()
		o.beginJoining()
	case o.phase == closing:
		o.endRound(&all)
		return
	case all.busy == [2]bool{} && !all.moving:
		o.close()
	default:
		o.join(&all)
	}
	o.own.moving = o.moved
	now := o.ctx.Clock.Nanos()
	o.own.workNanos, o.blockedSince, o.unsent = o.own.workNanos+now-began, 0, len(o.peers) > 1
	if o.ctx.Task.Full() {
		o.blockedSince = now
	}
}

func (o *operator) beginRound() {
	o.phase, o.own, o.now = joining, status{waiting: o.ownWaiting()}, o.ctx.Clock.Now()
	if o.waiting != 0 {
		o.phase = withdrawing
	}
	o.sweep()
	if o.inheritance != nil {
		o.takeInherited()
	} else {
		o.takeInput()
	}
	if o.phase == withdrawing {
		o.runMoves(moveWithdraw)
	} else {
		o.introduce()
		o.beginJoining()
	}
}

// takeInput brings the pending rows into the round.
func (o *operator) takeInput() {
	o.own.stop, o.own.taken = o.stop, o.pendingRows
	o.pendingRows, o.pendingBytes = 0, 0
	o.traces.inRound = len(o.traces.retractions)
	for _, in := range o.inputs {
		o.takeChanges(in)
	}
}

func (o *operator) beginJoining() {
	o.phase, o.stuck = joining, false
	for _, in := range o.inputs {
		if o.inheritance == nil || o.inheritance.Replays {
			o.startPaths(in)
		}
	}
	o.join(&status{busy: [2]bool{len(o.peers) > 1}}) // before the first messages, another subtask may have retractions
}

// gather takes the messages of the last step, and returns the merged status of all subtasks.
func (o *operator) gather() status {
	all := o.own
	for i := range o.peers {
		p := &o.peers[i]
		if i == o.ctx.Subtask {
			continue
		}
		m := p.inbox[0]
		last := copy(p.inbox, p.inbox[1:])
		p.inbox[last], p.inbox = message{}, p.inbox[:last]
		if last == 0 {
			o.heard--
		}
		all.merge(&m.status)
		o.applyTraceNews(m.traces)
		for _, t := range m.tuples {
			o.enqueue(t)
		}
		for _, v := range m.moves {
			o.enqueueMove(v)
		}
		o.applyUpdates(m.updates)
	}
	return all
}

// join runs stages within the budget of a step. all is the status after the previous step.
func (o *operator) join(all *status) {
	o.evict()
	o.budget, o.sent = stepBudget, [2]bool{} // moves are never put off, so they must not keep the stages from running
	for o.budget > 0 {
		s := o.nextStage(all)
		if s == nil {
			break
		}
		o.run(s)
		o.evict()
	}
	o.result.flush()
	o.evict()
	for s, levels := range o.levels {
		o.own.busy[s], o.own.congested[s] = o.sent[s], 0
		for i, l := range levels {
			o.own.busy[s] = o.own.busy[s] || l.queued > 0
			if l.queued > maxQueued {
				o.own.congested[s] = i
			}
		}
	}
}

// nextStage returns the stage to run, or nil. It prefers retractions, and stages near the end of their paths, which keeps
// the queues short. Insertions are emitted only when no subtask has a retraction left.
func (o *operator) nextStage(all *status) *stage {
	retracting := all.busy[retraction]
	for s, levels := range o.levels {
		for i := len(levels) - 1; i >= all.congested[s]; i-- {
			l := &levels[i]
			if l.queued == 0 {
				continue
			}
			if sign(s) == insertion && i == o.emitLevel() && retracting {
				if l.queued > maxQueued {
					return nil
				}
				continue
			}
			for _, st := range l.stages {
				if len(st.queue.batches) > 0 {
					return st
				}
			}
		}
	}
	return nil
}

// close begins the last step, when all results of the round have been emitted.
func (o *operator) close() {
	o.phase, o.processed = closing, o.processed+int64(o.own.taken)
	o.evict() // the announcements of a round without further steps are still queued
	for _, s := range o.sides {
		s.arrivals, s.touched = s.arrivals[:0], nil
	}
	o.own.waiting = o.ownWaiting()
	for _, in := range o.inputs {
		o.storeInsertions(in)
	}
	o.sendInherited()
	for i := range o.peers {
		if p := &o.peers[i]; i == o.ctx.Subtask {
			o.applyUpdates(p.updates)
			p.updates = p.updates[:0]
		} else {
			p.next.updates, p.updates = p.updates, nil
		}
	}
}

// endRound adapts the size of the next rounds to the time that the slowest subtask has needed.
func (o *operator) endRound(all *status) {
	o.phase, o.agreed, o.blockedSince = idle, all.stop, 0
	o.endTraces()
	if o.inheritance != nil && !all.inheriting {
		o.inheritance, o.processed = nil, o.processed+1
	}
	o.awaitSweep()
	o.setWaiting(all.waiting)
	switch took := time.Duration(all.workNanos); {
	case took > 2*roundTime:
		o.roundRows = max(minRoundRows, int(int64(o.roundRows)*int64(roundTime)/int64(took)))
	case took < roundTime:
		growth := min(max(int(roundTime/max(took, 1)), 2), maxRoundGrowth)
		o.roundRows = max(o.roundRows, min(growth*all.taken, maxRoundRows))
	}
	if len(o.peers) > 1 {
		o.pausing, o.pauseEnd = true, o.ctx.Clock.Now().Add(flow.Duration(min(pausePerPeer*time.Duration(len(o.peers)-1), maxPause)))
	}
	o.awaitPause()
}

// awaitPause ends the pause after a round if its time has passed. Otherwise it sets an alarm for pending rows.
func (o *operator) awaitPause() {
	if !o.pausing || o.phase != idle || o.pendingRows == 0 {
		return
	}
	now := o.ctx.Clock.Now()
	o.pausing = now < o.pauseEnd && o.pauseEnd-now <= flow.Duration(maxPause) // the clock may have been set back
	if o.pausing {
		o.ctx.Task.WakeAt(o.pauseEnd)
	}
}

// ProcessingTime implements operators.Operator.
func (o *operator) ProcessingTime(flow.Time) bool {
	o.awaitPause()
	o.awaitSweep()
	return true
}

// Unsent implements operators.Iterator.
func (o *operator) Unsent() bool { return o.unsent }

// Send implements operators.Iterator. It ships the messages of a step.
func (o *operator) Send(to operators.Shipper) {
	for i := range o.peers {
		if i == o.ctx.Subtask {
			continue
		}
		m := &o.peers[i].next
		m.from, m.status = o.ctx.Subtask, o.own
		for _, t := range m.tuples {
			o.stages[t.stage].outgoing[i] = nil
		}
		frame, _ := to.Empty(i).(*flow.Records[message]) // nil if no frame has come back
		if frame == nil {
			frame = new(flow.Records[message])
		}
		frame.Append(m, flow.MinTime)
		*m = message{}
		to.Ship(i, frame)
	}
	o.unsent = false
}
