package actors

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/scheduler"
)

// hostMessage passes between a job's master and its coordinatorHost, once and in order.
type hostMessage struct {
	Kind       hostMessageKind
	Checkpoint flow.CheckpointID
	Subtask    flow.SubtaskID
	States     map[string][]byte
	Segment    eventSegment
	Event      []byte
	Cause      string
	Site       string
	Permanent  bool
}

type hostMessageKind uint8

// The numbers are on the wire. The comments name the fields that are set.
const (
	// In both directions.
	hostRelay  hostMessageKind = iota // Segment, from or to a subtask
	hostResult                        // Subtask, Event: from or to the master's operators.Results
	// From the master.
	hostStart        // Checkpoint, States
	hostSnapshot     // Checkpoint
	hostAcknowledged // Checkpoint, Subtask
	hostCompleted    // Checkpoint
	hostAborted      // Checkpoint
	// From the host.
	hostSaved  // Checkpoint, States
	hostFailed // Cause, Site, Permanent
)

// coordinatorHost runs the operators.Coordinator of one attempt, and orders its events with barriers:
//
//  1. The coordinator saves its state. Its later events are held, except those of SendNow.
//  2. When the subtasks have confirmed all earlier events, the master gets that state, and triggers the sources.
//  3. A subtask gets the held events when it has acknowledged the checkpoint, or when that has ended.
//
// It is part of the job's first slot (slot_coordinator.go), so it outlives a master. The master only relays the segments
// of its links, which repeat whatever is lost with that master.
type coordinatorHost struct {
	graph *jobgraph.JobGraph
	// base has the fields of the coordinator's context that come from the node.
	base operators.CoordinatorContext
	// inTurn runs a function on the goroutine of the actor that has the host, and later does so after askAgain.
	inTurn, later func(func())
	toMaster      func(hostMessage)

	coordinator operators.Coordinator // nil before hostStart
	links       map[flow.SubtaskID]*gatedLink
	// pending is the checkpoint under way, or 0. newest is the highest that was begun, and completed the highest that is complete.
	pending, newest, completed flow.CheckpointID
	saved                      *hostMessage // of pending, until the links are flushed
	failed                     bool
}

// gatedLink is a link whose events can be held back.
type gatedLink struct {
	eventLink
	shut bool
	held [][]byte
}

func (l *gatedLink) sendOrHold(event []byte) {
	if l.shut {
		l.held = append(l.held, event)
	} else {
		l.Send(event)
	}
}

func (l *gatedLink) open() {
	for _, event := range l.held {
		l.Send(event)
	}
	l.shut, l.held = false, nil
}

func coordinatorContext(env *Env, job flow.JobID, g *jobgraph.JobGraph) operators.CoordinatorContext {
	return operators.CoordinatorContext{
		Job: job, Log: env.Log.With("job", job), Fetch: env.Fetch,
		ParallelismOf: func(uid string) int { return g.VertexOf(uid).Parallelism },
	}
}

func subtaskAt(g *jobgraph.JobGraph, a operators.Address) flow.SubtaskID {
	return flow.SubtaskID{Vertex: g.VertexOf(a.UID).ID, Index: a.Subtask}
}

func addressOf(g *jobgraph.JobGraph, id flow.SubtaskID) operators.Address {
	return operators.Address{UID: g.Vertices[id.Vertex].Steps[0].UID, Subtask: id.Index}
}

// fromMaster handles a message. The first one is hostStart.
func (h *coordinatorHost) fromMaster(m hostMessage) {
	switch m.Kind {
	case hostStart:
		h.start(m.Checkpoint, m.States)
	case hostRelay:
		h.fromSubtask(m.Segment)
	case hostResult:
		h.links[m.Subtask].Send(m.Event)
	case hostSnapshot:
		h.release()
		h.pending, h.newest = m.Checkpoint, m.Checkpoint
		h.coordinator.Snapshot(m.Checkpoint)
	case hostAcknowledged:
		if m.Checkpoint == h.pending {
			h.links[m.Subtask].open()
		}
	case hostCompleted, hostAborted:
		h.checkpointEnded(m.Checkpoint, m.Kind == hostCompleted)
	}
}

func (h *coordinatorHost) start(restored flow.CheckpointID, states map[string][]byte) {
	h.links, h.completed = map[flow.SubtaskID]*gatedLink{}, restored
	for _, id := range h.graph.Subtasks() {
		h.links[id] = &gatedLink{eventLink: eventLink{later: h.later}}
	}
	ctx := h.base
	ctx.Restored, ctx.States = restored, states
	ctx.Send = func(to operators.Address, event []byte) {
		h.inTurn(func() { h.links[subtaskAt(h.graph, to)].sendOrHold(event) })
	}
	ctx.SendNow = func(to operators.Address, event []byte) {
		h.inTurn(func() { h.links[subtaskAt(h.graph, to)].Send(event) })
	}
	ctx.Saved = func(id flow.CheckpointID, states map[string][]byte) { h.inTurn(func() { h.save(id, states) }) }
	ctx.Fail = func(err error) { h.inTurn(func() { h.fail(masterFailed(&Failure{Cause: err})) }) }
	h.coordinator = h.graph.Coordination.Start(ctx)
}

func (h *coordinatorHost) fail(f scheduler.MasterFailed) {
	h.failed = true
	h.toMaster(hostMessage{Kind: hostFailed, Cause: f.Cause, Site: f.Site, Permanent: f.Permanent})
}

func (h *coordinatorHost) fromSubtask(m eventSegment) {
	id, l := m.Subtask, h.links[m.Subtask]
	// A confirmation follows the results that it confirms, so that the master has the last ones before the job ends.
	l.transmit = func(out eventSegment) {
		out.Subtask = id
		h.inTurn(func() { h.toMaster(hostMessage{Kind: hostRelay, Segment: out}) })
	}
	for _, event := range l.receive(m) {
		if h.graph.Coordination.IsResult(event) {
			h.toMaster(hostMessage{Kind: hostResult, Subtask: id, Event: event})
		} else {
			h.coordinator.Deliver(addressOf(h.graph, id), event)
		}
	}
	h.reportIfFlushed()
}

func (h *coordinatorHost) save(id flow.CheckpointID, states map[string][]byte) {
	if id != h.pending {
		return
	}
	for _, l := range h.links {
		l.shut = true
	}
	h.saved = &hostMessage{Kind: hostSaved, Checkpoint: id, States: states}
	h.reportIfFlushed()
}

func (h *coordinatorHost) reportIfFlushed() {
	if h.saved == nil {
		return
	}
	for _, l := range h.links {
		if !l.Flushed() {
			return
		}
	}
	h.toMaster(*h.saved)
	h.saved = nil
}

// release forgets the pending checkpoint, and sends the events that were held for it.
func (h *coordinatorHost) release() {
	h.pending, h.saved = 0, nil
	for _, id := range h.graph.Subtasks() {
		h.links[id].open()
	}
}

func (h *coordinatorHost) checkpointEnded(id flow.CheckpointID, completed bool) {
	if id == h.pending {
		h.release()
	}
	if completed {
		h.completed = max(h.completed, id)
	}
	h.coordinator.CheckpointEnded(id, completed)
}

// masterChanged reports the outcomes that the previous master has left open. latest is the last completed checkpoint.
func (h *coordinatorHost) masterChanged(latest flow.CheckpointID) {
	if latest > h.completed {
		h.checkpointEnded(latest, true)
	}
	if h.pending != 0 {
		h.checkpointEnded(h.pending, false)
	}
}

func (h *coordinatorHost) close() {
	if h.coordinator != nil {
		h.coordinator.Close()
		h.coordinator = nil
	}
}
