package actors

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/scheduler"
)

// This file is the TaskManager's, the slot's and the subtask's side of an adoption: see job_adopt.go.
//
// The messages below extend the protocol. A new master has heard no announcement yet, so a slot shows that it
// understands them by having an Attempt in its TaskManager's registration. Earlier releases leave that at 0.

type (
	// adoptSlot, from a new master by way of the TaskManager, tells a running slot and its subtasks to follow that master.
	adoptSlot struct {
		Term   flow.Term
		Job    flow.JobID
		Master Ref
		Slot   scheduler.SlotID
		Place  scheduler.Place
		// Run and Layout are what the slot must be running, in Attempt. As is the attempt's new number.
		Run         string
		Layout      uint64
		Attempt, As flow.Attempt
		// Checkpoint is the latest completed one. The slot must have started from it, unless it Wrote it.
		Checkpoint flow.CheckpointID
		Wrote      bool
	}
	// slotAdopted answers adoptSlot.
	slotAdopted struct {
		Slot scheduler.SlotID
		// Refused says why the slot has to restart instead.
		Refused     string
		At          Ref
		Incarnation int64
		// Deployed is the attempt's original number.
		Deployed flow.Attempt
		// Barrier is the highest checkpoint that the slot has heard of.
		Barrier flow.CheckpointID
	}
	// readerAdopted is a source subtask's answer to adoptSlot.
	readerAdopted struct {
		Vertex flow.VertexID
		scheduler.RunningReader
		HadSplit bool
	}
)

// layoutOf is a checksum of how a graph's operators are divided into subtasks and slots, which a rescale changes.
func layoutOf(g *jobgraph.JobGraph) uint64 {
	var text strings.Builder
	for _, v := range g.Vertices {
		fmt.Fprintf(&text, "%q %d %q\n", v.Group, v.Parallelism, v.UIDs())
	}
	return flow.HashString(text.String())
}

func (t *taskManager) adoptSlot(c actor.Context, m adoptSlot) {
	if m.Term != t.term {
		return
	}
	if w := t.workers[m.Job]; w != nil {
		c.Send(w.pid, m)
		return
	}
	h := t.held[slotKey{m.Job, m.Slot}]
	if h == nil || h.place != m.Place || h.releasing {
		t.env.send(m.Master, slotAdopted{Slot: m.Slot, Refused: "has stopped"})
		return
	}
	h.job.Store(&m.Master)
	c.Send(h.pid, m)
}

func (w *programWorker) adoptSlot(m adoptSlot) {
	s := w.slots[m.Slot]
	if s == nil || s.start.Place != m.Place || !s.held || s.releasing {
		w.env.send(m.Master, slotAdopted{Slot: m.Slot, Refused: "has stopped"})
		return
	}
	s.start.Master = m.Master
	w.pass(m)
}

// slotProgress is what a slot remembers of its attempt for a master that adopts it.
type slotProgress struct {
	// as is the attempt's number after an adoption; 0 before.
	as flow.Attempt
	// base is the latest completed checkpoint at the time of the deployment or the adoption.
	base flow.CheckpointID
	// barrier is the highest checkpoint that it has heard of, and completed the highest that it knows to be complete.
	barrier, completed flow.CheckpointID
	// ending says that the attempt was told to stop reading. Only a restart undoes that.
	ending bool
}

func (p *slotProgress) sawBarrier(b flow.Barrier) {
	p.barrier, p.ending = max(p.barrier, b.Checkpoint), p.ending || b.Kind != flow.Periodic
}

func (s *slot) adopt(c actor.Context, m adoptSlot) {
	if repeated := s.is(m.As) && s.master == m.Master; !repeated {
		if why := s.refusal(m); why != "" {
			s.env.send(m.Master, slotAdopted{Slot: s.id, Refused: why})
			return
		}
		s.master, s.progress.as, s.progress.base = m.Master, m.As, m.Checkpoint
		s.runs.Store(int64(m.As))
		s.adoptCoordinator(c.Self(), m)
		s.env.note(c.Self().Id, fmt.Sprintf("a new master has adopted it as attempt %v", m.As))
	}
	s.forward(c, m) // before the answer, so that all subtasks have it before the new master's first barrier
	s.announce()
	s.env.send(s.master, slotAdopted{
		Slot: s.id, At: refOf(c.Self()), Incarnation: s.incarnation, Deployed: s.deployed.Attempt, Barrier: s.progress.barrier,
	})
}

// refusal says why the slot cannot be adopted, or is "".
func (s *slot) refusal(m adoptSlot) string {
	switch {
	case !s.running || s.failed || !s.is(m.Attempt):
		return "has restarted"
	case s.progress.ending || s.deployed.Last:
		return "was being stopped"
	case s.deployed.Run != m.Run || layoutOf(s.graph) != m.Layout:
		return "was being rescaled"
	case s.graph.Coordination != nil && s.id == hostSlot && !s.runsCoordinator():
		return "has no running coordinator"
	case !m.Wrote && s.progress.base != m.Checkpoint, max(s.progress.base, s.progress.completed) > m.Checkpoint:
		// After a fall-back, readers have forgotten splits that the older checkpoint would deal out again.
		return fmt.Sprintf("does not continue from %v", m.Checkpoint)
	}
	return ""
}

func (s *subtask) adopt(m adoptSlot) {
	s.job, s.adoptedAs = m.Master, m.As
	if m.Checkpoint > s.completed { // the previous master did not live to tell
		s.checkpointCompleted(m.Checkpoint)
	}
	if s.runner.Source() == nil {
		return
	}
	reader := scheduler.RunningReader{Subtask: s.id.Index, Attempt: m.As, NoMore: s.given.noMore}
	for _, id := range slices.Sorted(maps.Keys(s.given.splits)) {
		reader.Splits = append(reader.Splits, scheduler.GivenSplit{ID: id, Sum: s.given.splits[id]})
	}
	s.env.send(s.job, readerAdopted{s.id.Vertex, reader, s.given.splits != nil})
}

// givenSplits are the splits that a reader was given, until a completed checkpoint has their end.
type givenSplits struct {
	splits map[string]uint64            // their scheduler.SplitSum; nil before the first
	ended  map[string]flow.CheckpointID // the first checkpoint with the split's end
	noMore bool
}

func (g *givenSplits) assigned(m assignSplits) {
	g.noMore = m.NoMore
	for _, split := range m.Splits {
		if g.splits == nil {
			g.splits, g.ended = map[string]uint64{}, map[string]flow.CheckpointID{}
		}
		g.splits[split.ID] = scheduler.SplitSum(split)
	}
}

func (g *givenSplits) checkpointed(id flow.CheckpointID, p *operators.Positions) {
	for _, split := range p.Finished {
		if _, given := g.splits[split]; given && g.ended[split] == 0 {
			g.ended[split] = id
		}
	}
}

func (g *givenSplits) completed(id flow.CheckpointID) {
	for split, in := range g.ended {
		if in <= id {
			delete(g.splits, split)
			delete(g.ended, split)
		}
	}
}
