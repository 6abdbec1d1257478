package jars

import (
	"bytes"
	"context"
	"maps"
	"regexp"
	"slices"
	"sync"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
)

// lastInputTime is how long the JVM of a closed coordinator has for its remaining input, such as the last checkpoint's
// completion.
const lastInputTime = 2 * time.Second

// operatorID matches Flink's ID of an operator.
var operatorID = regexp.MustCompile(`^[0-9a-f]{32}$`)

// coordinator implements operators.Coordinator. It runs Flink's OperatorCoordinators, and with them the enumerators of
// sources, in the JVM of the job's first slot: see Coordinators.java. The state under a UID is Flink's ID of the
// checkpoint, followed by the ID and the state of each coordinator that is stored there.
type coordinator struct {
	plan *plan
	ctx  operators.CoordinatorContext
	// offset keeps Flink's IDs of checkpoints growing after a restore under a lower number.
	// Sinks name transactions by them.
	offset   int64
	start    startRequest
	stateful bool     // an operator has a coordinator or a master hook
	session  *session // unless stateful, nil until a subtask makes a request
	queued   chan struct{}
	closed   chan struct{}

	// mu guards input, which has the elements of the next opCoordinate.
	mu    sync.Mutex
	input frame
}

func (p *plan) startCoordinator(ctx operators.CoordinatorContext) operators.Coordinator {
	c := &coordinator{plan: p, ctx: ctx, queued: make(chan struct{}, 1), closed: make(chan struct{})}
	restoredID := p.firstID(ctx.Restored)
	var states []byte
	for _, uid := range slices.Sorted(maps.Keys(ctx.States)) {
		if state := (body{rest: ctx.States[uid]}); operatorID.MatchString(uid) { // the others are sources of SQL
			restoredID = max(restoredID, state.int64())
			states = append(states, state.rest...)
		}
	}
	c.start = startRequest{Fresh: ctx.Restored == 0, Parallelism: p.parallelisms(ctx.ParallelismOf), States: states, Checkpoint: restoredID}
	c.offset = restoredID - int64(ctx.Restored)
	for _, subtask := range p.subtasks(ctx.ParallelismOf) {
		ctx.Send(subtask, *new(frame).int8(eventHello).int64(c.offset))
	}
	c.stateful = slices.ContainsFunc(p.Vertices, func(v vertex) bool { return v.Coordinated })
	if c.stateful {
		c.connect()
	}
	return c
}

// connect starts the session, unless there is one.
func (c *coordinator) connect() {
	if c.session != nil {
		return
	}
	request := new(frame).begin(opStart).message(c.start)
	c.session, c.start = newSession(context.Background()), startRequest{}
	go func() { // ends after Close
		defer c.session.Stop()
		if err := c.run(request); err != nil {
			c.ctx.Fail(&operators.Failed{Err: err})
		}
	}()
}

func (c *coordinator) run(request *frame) error {
	if err := c.session.connect(c.plan.launch(c.ctx.Job, c.ctx.Fetch, c.ctx.Log)); err != nil {
		return err
	}
	for last := false; ; {
		reply, err := c.session.call(*request, nil)
		if err != nil || last {
			return err
		}
		if err := c.dispatch(reply); err != nil {
			return err
		}
		select {
		case <-c.queued:
		case <-c.session.wake:
		case <-c.session.ended:
		case <-c.closed:
			last = true
		}
		c.mu.Lock()
		*request, c.input = append(*request.begin(opCoordinate), c.input...), nil
		c.mu.Unlock()
	}
}

func (c *coordinator) dispatch(b *body) error {
	for b.more() {
		if b.int8() == coordinateSnapshot {
			c.save(b.int64(), b.bytes)
			continue
		}
		e, vertices := readMessage[envelope](b), c.plan.Vertices
		if b.err != nil || uint(e.Vertex) >= uint(len(vertices)) || uint(e.Subtask) >= uint(c.ctx.ParallelismOf(vertices[e.Vertex].UID)) {
			return errDamaged
		}
		send := c.ctx.Send
		if bytes.HasPrefix(e.Event, []byte{eventResponse}) { // the subtask may be waiting for it ahead of a barrier
			send = c.ctx.SendNow
		}
		send(operators.Address{UID: vertices[e.Vertex].UID, Subtask: e.Subtask}, e.Event)
	}
	return b.err
}

// save calls next for the state of each vertex.
func (c *coordinator) save(flinkID int64, next func() []byte) {
	states := map[string][]byte{}
	for _, v := range c.plan.Vertices {
		for _, uid := range v.coordinatedUIDs() {
			states[uid] = *new(frame).int64(flinkID)
		}
		for saved := (body{rest: next()}); saved.more(); {
			id, state := string(saved.bytes()), saved.bytes()
			states[v.owner(id)] = append(states[v.owner(id)], *new(frame).text(id).bytes(state)...)
		}
	}
	c.ctx.Saved(flow.CheckpointID(flinkID-c.offset), states)
}

func (c *coordinator) enqueue(element *frame) {
	if c.session == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.input = append(c.input, *element...)
	select {
	case c.queued <- struct{}{}:
	default:
	}
}

func (c *coordinator) Deliver(from operators.Address, event []byte) {
	switch b := (&body{rest: event}); b.int8() {
	case eventOperator, eventRequest:
		c.connect()
		index := slices.IndexFunc(c.plan.Vertices, func(v vertex) bool { return v.UID == from.UID })
		c.enqueue(new(frame).int8(coordinateEvent).message(envelope{index, from.Subtask, event}))
	}
}

func (c *coordinator) Snapshot(id flow.CheckpointID) {
	if flinkID := int64(id) + c.offset; !c.stateful {
		c.save(flinkID, func() []byte { return nil })
	} else {
		c.enqueue(new(frame).int8(coordinateSnapshot).int64(flinkID))
	}
}

func (c *coordinator) CheckpointEnded(id flow.CheckpointID, completed bool) {
	c.enqueue(new(frame).int8(coordinateEnded).message(checkpointEnd{int64(id) + c.offset, completed}))
}

func (c *coordinator) Close() {
	if close(c.closed); c.session != nil {
		time.AfterFunc(lastInputTime, c.session.Stop)
	}
}
