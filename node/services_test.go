package node

import (
	"bytes"
	"maps"
	"runtime/debug"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/stream"
)

// services are the supervised services of a jobmanager.
var services = []string{"autoscaler", "copies-sweeper", "recovery", "store-sweeper", "table-refresher"}

// restartedActors are the names of the actors that have failed, with how often they have.
func (n *testNode) restartedActors() map[string]int64 {
	n.t.Helper()
	all, err := n.Actors(n.ctx)
	if err != nil {
		n.t.Fatal(err)
	}
	restarts := map[string]int64{}
	for _, a := range all {
		if a.Restarts > 0 {
			restarts[a.Name] = a.Restarts
		}
	}
	return restarts
}

// reactiveJob starts a node with one slot, and a job that the autoscaler looks after. grow adds a node, and waits until the
// autoscaler has given its slot to the job.
func reactiveJob(t *testing.T, clock *testClock) (n *testNode, grow func()) {
	jobs, shared := []Job{talliedJob()}, sharedStore(t)
	n = startNodeBy(t, clock, jobs, shared, "scheduler-mode=reactive", settleQuickly).leads(1)
	id := n.submit("tallied", 1, map[string]string{"output": t.TempDir()})
	n.runsAs(id, "made → seen×1, work×1, count → out×1")
	return n, func() {
		startNode(t, jobs, shared, "weir.join="+n.gossip(), "weir.node.roles=taskmanager")
		n.runsAs(id, "made → seen×2, work×2, count → out×2")
	}
}

func TestAPanicInTheAutoscalerRestartsOnlyTheAutoscaler(t *testing.T) {
	bubble.Test(t, testAPanicInTheAutoscalerRestartsOnlyTheAutoscaler)
}

func testAPanicInTheAutoscalerRestartsOnlyTheAutoscaler(t *testing.T) {
	clock := &testClock{}
	n, grow := reactiveJob(t, clock)
	var struck atomic.Bool
	clock.onNanos.Store(new(func() {
		if !struck.Load() && bytes.Contains(debug.Stack(), []byte("(*Autoscaler).round")) && !struck.Swap(true) {
			panic("a bug in a decision")
		}
	}))
	n.says("actor has failed and is restarted", "service/autoscaler", "a bug in a decision", "(*Autoscaler).round")
	n.await("the restart is counted", func() bool { return len(n.restartedActors()) > 0 })
	if got := n.restartedActors(); !maps.Equal(got, map[string]int64{"autoscaler": 1}) {
		t.Errorf("restarted: %v", got)
	}
	grow()
}

func TestEachServiceCanBeKilled(t *testing.T) { bubble.Test(t, testEachServiceCanBeKilled) }

func testEachServiceCanBeKilled(t *testing.T) {
	n, grow := reactiveJob(t, &testClock{})
	want := map[string]int64{}
	for _, name := range services {
		id := n.p.Name + "/service/" + name
		n.command(0, "service "+name, "actors")
		n.command(0, "told to stop", "actors", "kill", id, "--stop")
		n.await(name+" is back after its stop", func() bool {
			if len(n.p.Engine.Env.Incidents(id)) == 0 {
				return false
			}
			_, alive := n.p.Engine.Env.View(id)
			return alive
		})
		n.command(0, "made to hang", "actors", "kill", id, "--hang", "10ms")
		n.command(0, "told to panic", "actors", "kill", id)
		n.await(name+" is restarted", func() bool { return n.restartedActors()[name] > 0 })
		want[name] = 1
		if got := n.restartedActors(); !maps.Equal(got, want) {
			t.Errorf("restarted: %v, want %v", got, want)
		}
	}
	grow()
}

func TestAJobThatPanicsInRecoveryDelaysOnlyItself(t *testing.T) {
	bubble.Test(t, testAJobThatPanicsInRecoveryDelaysOnlyItself)
}

func testAJobThatPanicsInRecoveryDelaysOnlyItself(t *testing.T) {
	var broken atomic.Bool
	faulty := crossedJob()
	faulty.Name = "faulty"
	faulty.Build = func(p map[string]string) (*stream.Job, error) {
		if broken.Load() && bytes.Contains(debug.Stack(), []byte("(*Recovery).attempt")) {
			panic("a bug in loading")
		}
		return crossedJob().Build(p)
	}
	jobs, define := []Job{faulty, crossedJob()}, []string{sharedStore(t), "taskmanager.numberOfTaskSlots=2"}
	first := startNode(t, jobs, define...).leads(2)
	bad := first.submit("faulty", 1, map[string]string{"output": t.TempDir(), "count": endless})
	good := first.submit("crossed", 1, map[string]string{"output": t.TempDir(), "count": endless})
	first.p.Close()

	broken.Store(true)
	n := startNode(t, jobs, append(define, "weir.node.data-dir="+first.dir)...)
	n.says("actor has failed and is restarted", "service/recovery", "a bug in loading")
	runs := func(id string) func() bool {
		return func() bool { return n.p.Engine.Env.Jobs.Status(flow.JobID(id)).State == scheduler.Running }
	}
	n.await("the other job runs", runs(good))
	n.await("the job that cannot be loaded says that it waits", func() bool {
		j, err := n.Job(n.ctx, bad)
		return err == nil && j.State == "RESTARTING" && strings.Contains(j.Reason, "waiting to be recovered")
	})
	broken.Store(false)
	n.await("it runs once it can be loaded", runs(bad))
}

func TestANodeEndsWhenItsConsensusHasStopped(t *testing.T) {
	bubble.Test(t, testANodeEndsWhenItsConsensusHasStopped)
}

func testANodeEndsWhenItsConsensusHasStopped(t *testing.T) {
	n := startNode(t, nil).leads(1)
	ofNewerRelease := []byte{9, 1, 1, 0x80}
	_, _ = n.raft().Propose(n.ctx, ofNewerRelease) // the server stops while it answers
	select {
	case <-n.p.Fenced():
	case <-n.ctx.Done():
		t.Fatalf("the node does not end:\n%s", n.log)
	}
	if err := n.p.FenceError(); !strings.Contains(err.Error(), "start the newer release on this node") {
		t.Errorf("it ends with: %v", err)
	}
}
