package actors

import (
	"fmt"
	"slices"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/operators"
)

// hostRig plays the coordinator, the master and the only subtask of a coordinatorHost, and logs what each of them gets.
type hostRig struct {
	host           *coordinatorHost
	ctx            operators.CoordinatorContext
	subtask        eventLink
	turns, repeats []func()
	masterless     bool
	log            []string
}

func newHostRig() *hostRig {
	r := &hostRig{}
	graph := &jobgraph.JobGraph{
		Vertices: []*jobgraph.Vertex{{Parallelism: 1, Steps: []operators.Step{{UID: "source"}}}},
		Coordination: &jobgraph.Coordination{
			Start:    func(ctx operators.CoordinatorContext) operators.Coordinator { r.ctx = ctx; return r },
			IsResult: func(event []byte) bool { return string(event) == "result" },
		},
	}
	inTurn, later := func(f func()) { r.turns = append(r.turns, f) }, func(f func()) { r.repeats = append(r.repeats, f) }
	r.host = &coordinatorHost{graph: graph, inTurn: inTurn, later: later, toMaster: r.toMaster}
	r.subtask = eventLink{later: later, transmit: func(m eventSegment) {
		inTurn(func() { r.host.fromMaster(hostMessage{Kind: hostRelay, Segment: m}) })
	}}
	r.host.fromMaster(hostMessage{Kind: hostStart, Checkpoint: 4})
	r.subtask.Send([]byte("hello"))
	return r
}

func (r *hostRig) toMaster(m hostMessage) {
	switch {
	case r.masterless:
	case m.Kind == hostRelay:
		for _, event := range r.subtask.receive(m.Segment) {
			r.note("subtask: %s", event)
		}
	case m.Kind == hostResult:
		r.note("master: result, confirmed %t", r.subtask.Flushed())
	case m.Kind == hostSaved:
		r.note("master: saved %d", m.Checkpoint)
	}
}

func (r *hostRig) note(format string, args ...any) {
	r.log = append(r.log, fmt.Sprintf(format, args...))
}

func (r *hostRig) Deliver(_ operators.Address, event []byte) { r.note("coordinator: %s", event) }
func (r *hostRig) CheckpointEnded(id flow.CheckpointID, done bool) {
	r.note("coordinator: %d %t", id, done)
}
func (r *hostRig) Close() {}

func (r *hostRig) Snapshot(id flow.CheckpointID) {
	r.ctx.Send(operators.Address{UID: "source"}, []byte("before"))
	r.ctx.Saved(id, nil)
	r.ctx.Send(operators.Address{UID: "source"}, []byte("after"))
}

// expect lets the links repeat once, runs until nothing happens, and compares the log.
func (r *hostRig) expect(t *testing.T, want ...string) {
	t.Helper()
	r.turns, r.repeats = append(r.turns, r.repeats...), nil
	for ; len(r.turns) > 0; r.turns = r.turns[1:] {
		r.turns[0]()
	}
	if !slices.Equal(r.log, want) {
		t.Fatalf("got %q, want %q", r.log, want)
	}
	r.log = nil
}

func TestHostOrdersEventsWithBarriers(t *testing.T) {
	r := newHostRig()
	r.expect(t, "coordinator: hello")
	r.host.fromMaster(hostMessage{Kind: hostSnapshot, Checkpoint: 5})
	r.expect(t, "subtask: before", "master: saved 5")
	r.host.fromMaster(hostMessage{Kind: hostAcknowledged, Checkpoint: 4})
	r.expect(t)
	r.host.fromMaster(hostMessage{Kind: hostAcknowledged, Checkpoint: 5})
	r.expect(t, "subtask: after")
	r.subtask.Send([]byte("result"))
	r.expect(t, "master: result, confirmed false")
}

func TestHostOutlivesItsMaster(t *testing.T) {
	for latest, outcome := range map[flow.CheckpointID]string{4: "coordinator: 5 false", 5: "coordinator: 5 true"} {
		r := newHostRig()
		r.expect(t, "coordinator: hello")
		r.host.fromMaster(hostMessage{Kind: hostSnapshot, Checkpoint: 5})
		r.masterless = true
		r.subtask.Send([]byte("request"))
		r.expect(t, "coordinator: request")
		r.masterless = false
		r.host.masterChanged(latest)
		r.expect(t, outcome, "subtask: before", "subtask: after")
		r.host.masterChanged(latest)
		r.expect(t)
	}
}
