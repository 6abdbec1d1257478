package actors

import (
	"slices"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/flow"
)

// This file connects a subtask's mailbox, outbox and runner for unaligned checkpoints: see operators/subtask_overtake.go.

// unalignedCheckpoints is the protocol extension with the two messages below.
const unalignedCheckpoints extension = "unaligned-checkpoints"

// overtake, from the job to all its subtasks, makes a pending checkpoint unaligned. For a source it is a trigger as well.
// Without a barrier it only announces that there will be such checkpoints.
type overtake struct {
	Attempt flow.Attempt
	Barrier flow.Barrier
	Forced  bool
}

// acknowledgeUnaligned replaces acknowledge for a checkpoint that overtake has named.
type acknowledgeUnaligned struct{ checkpoint.UnalignedAck }

// takeSnapshot, from a subtask's mailbox to the subtask, says that the snapshot of an unaligned checkpoint is due.
type takeSnapshot struct{}

func (s *subtask) overtake(m overtake) {
	s.runner.EnableUnaligned(m.Forced)
	if s.env.Overtaking != nil {
		s.env.Overtaking()
	}
	if m.Barrier.Checkpoint != 0 && s.runner.Source() != nil {
		s.runner.Trigger(m.Barrier)
	}
}

// attend updates the outbox with the state of the newest unaligned checkpoint, and sends feedback that has waited for
// credit. It is called between two messages, and while an operator's call waits for the outbox.
func (s *subtask) attend() {
	if s.loop != nil {
		s.loop.Drain()
	}
	if id := flow.CheckpointID(s.mailbox.overtaking.Load()); id != 0 && s.runner != nil {
		s.outbox.unaligned = id
		s.outbox.urgent = s.started && !s.closed && s.runner.SnapshotDue(id, s.mailbox)
	}
}

// at is the frame at position i of the lane.
func (l *lane) at(i int) **flow.Frame { return &l.ring[(l.head+i)%len(l.ring)] }

// grow makes room for frames that were sent without credit.
func (l *lane) grow() {
	l.ring, l.head = slices.Concat(l.ring[l.head:], l.ring[:l.head], make([]*flow.Frame, len(l.ring))), 0
}

// Ahead implements operators.QueuedInput.
func (m *Mailbox) Ahead(i int, id flow.CheckpointID) ([]*flow.Frame, flow.Barrier, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	l := &m.lanes[i]
	m.ahead = m.ahead[:0]
	for k := 0; k < l.n && l.barrier >= id; k++ {
		f := *l.at(k)
		if b, ok := f.Element.(flow.Barrier); ok && b.Checkpoint == id {
			return m.ahead, b, true
		}
		m.ahead = append(m.ahead, f)
	}
	return nil, flow.Barrier{}, false
}

// Take implements operators.QueuedInput.
func (m *Mailbox) Take(i int) *flow.Frame {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.queued.Add(-1)
	return m.take(&m.lanes[i])
}

// DropBarriers implements operators.QueuedInput. It returns their credit, so that a stalled channel does not fill up with them.
func (m *Mailbox) DropBarriers(id flow.CheckpointID) {
	var dropped []*flow.Frame
	m.mu.Lock()
	for i := range m.lanes {
		l, kept := &m.lanes[i], 0
		for k := range l.n {
			f := *l.at(k)
			*l.at(k) = nil
			if b, ok := f.Element.(flow.Barrier); ok && b.Checkpoint <= id {
				dropped = append(dropped, f)
				continue
			}
			*l.at(kept) = f
			kept++
		}
		if !l.held {
			m.frames -= l.n - kept
		}
		l.n = kept
	}
	clear(m.ahead[:cap(m.ahead)])
	m.mu.Unlock()
	m.queued.Add(int32(-len(dropped)))
	for _, f := range dropped {
		f.Origin.Recycle(f)
	}
}
