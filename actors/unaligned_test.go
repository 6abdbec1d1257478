package actors

import (
	"strings"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/scheduler"
)

// pipe is one channel into a mailbox that is never scheduled: a consumer that takes nothing.
func pipe() (*Outbox, *edge, *Mailbox) {
	m := newMailbox(1, nil, nil, nil)
	o := newOutbox(func() {}, func(_ *actor.PID, f *flow.Frame) { m.PostUserMessage(f) })
	return o, &edge{channels: []*channel{o.connect(actor.NewPID(here, "consumer"), 0)}}, m
}

func TestOnlyUnalignedBarriersAreSentWithoutCredit(t *testing.T) {
	const batches = 3 * laneCapacity
	o, e, m := pipe()
	for range batches {
		e.Ship(0, flow.NewRecords[int](0))
	}
	e.Ship(0, flow.Barrier{Checkpoint: 7})
	e.Ship(0, flow.Watermark{})
	o.unaligned = 6
	o.Drain()
	if _, _, ok := m.Ahead(0, 7); ok || m.lanes[0].n != laneCapacity {
		t.Fatalf("%d frames were sent for an aligned checkpoint", m.lanes[0].n)
	}
	o.unaligned = 7
	o.Drain()
	ahead, _, ok := m.Ahead(0, 7)
	if !ok || len(ahead) != batches || o.waiting != 1 || !m.control.empty() {
		t.Fatalf("the barrier has arrived: %v, after %d frames; %d wait", ok, len(ahead), o.waiting)
	}
	m.DropBarriers(7)
	for seq := uint64(1); !o.Drain(); seq++ {
		f := m.popFrame()
		if f.Seq != seq {
			t.Fatalf("frame %d, want %d", f.Seq, seq)
		}
		f.Origin.Recycle(f)
	}
	if n := m.lanes[0].n; n != laneCapacity-1 {
		t.Errorf("the producer may go on with %d frames in the lane, want that once the overdraft is repaid", n)
	}
}

func TestStalledChannelTakesAnyNumberOfBarriers(t *testing.T) {
	o, e, m := pipe()
	for range laneCapacity {
		e.Ship(0, flow.NewRecords[int](0))
	}
	for o.unaligned = 1; o.unaligned < 2*maxOverdraft; o.unaligned++ {
		e.Ship(0, flow.Barrier{Checkpoint: o.unaligned})
		m.DropBarriers(o.unaligned)
	}
	if c := e.channels[0]; c.credit.Load() != 0 || m.lanes[0].n != laneCapacity || m.UserMessageCount() != laneCapacity {
		t.Errorf("credit %d, %d frames in the lane", c.credit.Load(), m.lanes[0].n)
	}
}

func TestOverdraftsDoNotAddUp(t *testing.T) {
	o, e, m := pipe()
	for o.unaligned = 1; o.unaligned < 5; o.unaligned++ {
		for o.urgent = true; !o.backpressured(); {
			e.Ship(0, flow.NewRecords[int](0))
		}
		e.Ship(0, flow.Barrier{Checkpoint: o.unaligned})
		m.DropBarriers(o.unaligned)
	}
	if n := m.lanes[0].n; n < maxOverdraft || n > maxOverdraft+maxQueued+2*laneCapacity {
		t.Errorf("%d frames are in the lane", n)
	}
}

func withInFlight(bytes int64) manifestAt {
	vertex := checkpoint.VertexState{Subtasks: []checkpoint.SubtaskState{{InFlight: bytes}}}
	return manifestAt{"chk", &checkpoint.Manifest{ID: 3, Vertices: []checkpoint.VertexState{vertex}}}
}

// A program of an earlier release would skip the in-flight data, so it is not deployed.
func TestInFlightDataIsNotDeployedToEarlierReleases(t *testing.T) {
	j := newJob(newStage(t).env, "job", Ref{}, 1, nil)
	j.machine, j.handling = &scheduler.Job{}, true // events stay in the queue
	j.manifests[2], j.manifests[3] = withInFlight(0), withInFlight(100)
	d := scheduler.Deploy{Place: scheduler.Place{TaskManager: "old"}}
	if d.Deployment.Checkpoint = 2; !j.mayDeploy(d) {
		t.Error("a checkpoint without in-flight data is withheld")
	}
	d.Deployment.Checkpoint = 3
	for range maxWithheld {
		if len(j.queue) > 0 || j.mayDeploy(d) {
			t.Fatalf("it is deployed, or given up too early: %v", j.queue)
		}
	}
	if len(j.queue) != 1 || !strings.Contains(j.queue[0].(scheduler.MasterFailed).Cause, "rebuild its program") {
		t.Errorf("events %v, want a failure that says what to do", j.queue)
	}
	if j.requestSplits(announcement(placedSlot{0, d.Place}, extensions)); !j.mayDeploy(d) {
		t.Error("it is withheld from a slot of this release")
	}
}

// A reader that awaits the end of another split must not start while that split's records are still in flight.
func TestAwaitedSplitNeedsACheckpointWithoutInFlightData(t *testing.T) {
	j := newJob(newStage(t).env, "job", Ref{}, 1, nil)
	parent, other := awaitedSplit{"shards", "parent"}, awaitedSplit{"shards", "other"}
	j.noteInFlight(withInFlight(100))
	if j.splitDrained(parent) || j.unaligned.undrained != 1 {
		t.Fatal("the split counts as drained, or the next checkpoint may be unaligned")
	}
	if j.noteInFlight(withInFlight(50)); j.splitDrained(parent) {
		t.Fatal("the split counts as drained after another unaligned checkpoint")
	}
	j.noteInFlight(withInFlight(0))
	j.noteInFlight(withInFlight(100))
	if !j.splitDrained(parent) || j.unaligned.undrained != 0 || j.splitDrained(other) {
		t.Error("want only the first split drained after an aligned checkpoint")
	}
}
