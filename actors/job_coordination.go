package actors

import (
	"context"
	"errors"
	"fmt"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/scheduler"
)

// coordination hosts the operators.Coordinator of one attempt, and orders its events with barriers:
//
//  1. The coordinator saves its state. Its later events are held, except those of SendNow.
//  2. When the subtasks have confirmed all earlier events, the sources are triggered.
//  3. A subtask gets the held events when it has acknowledged the checkpoint, or when that has ended.
type coordination struct {
	job         *job
	coordinator operators.Coordinator
	attempt     flow.Attempt
	life        *lifetime
	links       map[flow.SubtaskID]*gatedLink
	saved       flow.CheckpointID // the newest
	triggered   bool              // its barrier was sent
}

type gatedLink struct {
	eventLink
	shut bool
	held [][]byte
}

func (l *gatedLink) open() {
	for _, event := range l.held {
		l.Send(event)
	}
	l.shut, l.held = false, nil
}

// startCoordination does nothing for a job that has no coordinator.
func (j *job) startCoordination(e scheduler.RegionRestored) {
	graph := j.graph
	if j.stopCoordination(); graph.Coordination == nil {
		return
	}
	states, err := coordinatorStates(j.manifests[e.Checkpoint].Manifest)
	if err != nil {
		j.post(scheduler.MasterFailed{Cause: err.Error(), Permanent: true})
		return
	}
	c := &coordination{job: j, attempt: e.Attempt, life: newLifetime(), links: map[flow.SubtaskID]*gatedLink{}}
	for _, id := range e.Subtasks {
		c.links[id] = &gatedLink{eventLink: eventLink{later: func(f func()) { j.env.later(j.self, c.life, askAgain, f) }}}
	}
	inTurn := func(f func()) { j.env.System.Root.Send(j.self, async{c.life.unless(f)}) }
	c.coordinator = graph.Coordination.Start(operators.CoordinatorContext{
		Job: j.id, Log: j.env.Log.With("job", j.id), Fetch: j.env.Fetch, Restored: e.Checkpoint, States: states,
		ParallelismOf: func(uid string) int { return graph.VertexOf(uid).Parallelism },
		Send:          func(to operators.Address, event []byte) { inTurn(func() { c.send(to, event) }) },
		SendNow:       func(to operators.Address, event []byte) { inTurn(func() { c.linkTo(to).Send(event) }) },
		Saved:         func(id flow.CheckpointID, states map[string][]byte) { inTurn(func() { c.save(id, states) }) },
		Fail:          func(err error) { inTurn(func() { j.post(masterFailed(&Failure{Cause: err})) }) },
	})
	j.coordination = c
	j.env.Jobs.updateIn(j.term, j.id, func(r *jobRecord) { r.coordinator = c.coordinator })
}

func coordinatorStates(m *checkpoint.Manifest) (map[string][]byte, error) {
	states := map[string][]byte{}
	if m == nil {
		return states, nil
	}
	for _, source := range m.Sources {
		var part scheduler.SourcePart
		if err := decodeSourcePart(source.Enumerator, &part); err != nil {
			return nil, fmt.Errorf("operator %s: %v: coordinator state: %w", source.UID, m.ID, err)
		}
		states[source.UID] = part.Enumerator
	}
	return states, nil
}

func (j *job) stopCoordination() {
	if c := j.coordination; c != nil {
		j.coordination = nil
		c.life.end()
		c.coordinator.Close()
	}
}

func (c *coordination) linkTo(to operators.Address) *gatedLink {
	return c.links[flow.SubtaskID{Vertex: c.job.graph.VertexOf(to.UID).ID, Index: to.Subtask}]
}

func (c *coordination) send(to operators.Address, event []byte) {
	if l := c.linkTo(to); l.shut {
		l.held = append(l.held, event)
	} else {
		l.Send(event)
	}
}

// receive takes a subtask's segment. c may be nil.
func (c *coordination) receive(m eventSegment) {
	if c == nil || m.Attempt != c.attempt || c.links[m.Subtask] == nil {
		return
	}
	j, id, l := c.job, m.Subtask, c.links[m.Subtask]
	l.transmit = func(out eventSegment) {
		out.Attempt, out.Subtask = c.attempt, id
		j.env.send(j.slotActorOf(id), out)
	}
	for _, event := range l.receive(m) {
		c.coordinator.Deliver(operators.Address{UID: j.graph.Vertices[id.Vertex].Steps[0].UID, Subtask: id.Index}, event)
	}
	c.triggerIfFlushed()
}

func (c *coordination) save(id flow.CheckpointID, states map[string][]byte) {
	if b, _, pending := c.job.coord.Pending(); !pending || b.Checkpoint != id {
		return
	}
	c.openAll()
	for _, l := range c.links {
		l.shut = true
	}
	saved := c.job.saveSources(id)
	for _, uid := range c.job.graph.Coordination.UIDs {
		part, err := encodeSourcePart(scheduler.SourcePart{Enumerator: states[uid]})
		saved.Sources, saved.Err = append(saved.Sources, checkpoint.EnumeratorState{UID: uid, State: part}), errors.Join(saved.Err, err)
	}
	c.saved, c.triggered = id, false
	c.job.post(saved)
	c.triggerIfFlushed()
}

func (c *coordination) triggerIfFlushed() {
	if c.triggered {
		return
	}
	for _, l := range c.links {
		if !l.Flushed() {
			return
		}
	}
	if b, _, pending := c.job.coord.Pending(); pending && b.Checkpoint == c.saved {
		c.triggered = true
		c.job.trigger(b)
	}
}

func (c *coordination) openAll() {
	for _, id := range c.job.graph.Subtasks() {
		c.links[id].open()
	}
}

// acknowledged takes a subtask's acknowledgement of a checkpoint. c may be nil.
func (c *coordination) acknowledged(a checkpoint.Ack) {
	if c != nil && a.Attempt == c.attempt && a.ID == c.saved && c.links[a.Subtask] != nil {
		c.links[a.Subtask].open()
	}
}

// checkpointEnded takes the outcome of a checkpoint. c may be nil.
func (c *coordination) checkpointEnded(id flow.CheckpointID, completed bool) {
	if c == nil {
		return
	}
	if id == c.saved {
		c.openAll()
	}
	c.coordinator.CheckpointEnded(id, completed)
}

// ErrNoCoordinator is the error of AskCoordinator for a job that has none, or has not run under this leader.
var ErrNoCoordinator = errors.New("the job has no coordinator on this leader")

// AskCoordinator passes a client's request to the coordinator of a job's newest attempt, which may have ended.
func (j *Jobs) AskCoordinator(ctx context.Context, id flow.JobID, request []byte) ([]byte, error) {
	r, ok := j.get(id)
	if !ok || r.coordinator == nil {
		return nil, ErrNoCoordinator
	}
	return r.coordinator.Request(ctx, request)
}
