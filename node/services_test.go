package node

import (
	"bytes"
	"fmt"
	"maps"
	"net/http"
	"path"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/portblock"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/node/nodetest"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/stream"
)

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
func reactiveJob(t *testing.T, clock *testClock, define ...string) (n *testNode, grow func() *testNode) {
	jobs, shared := []Job{talliedJob()}, sharedStore(t)
	n = startNodeBy(t, clock, jobs, append(define, shared, "scheduler-mode=reactive", settleQuickly)...).leads(1)
	id := n.submit("tallied", 1, map[string]string{"output": t.TempDir()})
	n.runsAs(id, "made → seen×1, work×1, count → out×1")
	return n, func() *testNode {
		added := startNode(t, jobs, shared, "weir.join="+n.gossip(), "weir.node.roles=taskmanager")
		n.runsAs(id, "made → seen×2, work×2, count → out×2")
		return added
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

// services lists those in the live tree.
func (n *testNode) services() (names []string) {
	for _, v := range n.p.Engine.Env.Views(n.p.Name) {
		if v.Kind == actors.ServiceActor {
			names = append(names, path.Base(v.ID))
		}
	}
	return names
}

// killServices stops each service in the tree, makes it hang, and makes it panic. Only that service may restart, and its work must begin
// again. The tree must have the expected ones.
func (n *testNode) killServices(kill func(id string, flags ...string), expected ...string) {
	for _, name := range expected {
		n.await(name+" is in the tree", func() bool { return slices.Contains(n.services(), name) })
	}
	want := map[string]int64{}
	for _, name := range n.services() {
		id := n.p.Name + "/service/" + name
		runsAgain := func(incarnation string) {
			n.await(name+" runs again", func() bool {
				n.p.Engine.Root.Wake(name)
				return n.log.has("a service runs again", "service="+name+" ", "incarnation="+incarnation)
			})
		}
		kill(id, "--stop")
		runsAgain("2")
		kill(id, "--hang", "10ms")
		kill(id)
		runsAgain("3")
		want[name] = 1
		if got := n.restartedActors(); !maps.Equal(got, want) {
			n.t.Errorf("restarted: %v, want %v", got, want)
		}
	}
}

func testEachServiceCanBeKilled(t *testing.T) {
	postgres, gateway, scrapes := portblock.For(t), portblock.For(t), portblock.For(t)
	n, grow := reactiveJob(t, &testClock{}, fmt.Sprint("weir.postgres.port=", postgres),
		fmt.Sprint("sql-gateway.endpoint.rest.port=", gateway),
		"metrics.reporter.prom.factory.class=prometheus", fmt.Sprint("metrics.reporter.prom.port=", scrapes))
	kill := func(id string, flags ...string) {
		n.command(0, "service "+path.Base(id), "actors")
		n.command(0, " to ", append([]string{"actors", "kill", id}, flags...)...)
	}
	pgConnect(t, postgres, "") // an open connection must not delay the restart
	n.killServices(kill, "autoscaler", "copies-sweeper", "crash-guard", "history", "http", "member-addresses", "memory-guard", "metrics-prom",
		"job-health", "source-probe",
		"pipeline-status", "postgres", "recovery", "settings", "sql-gateway", "store-mark", "store-sweeper", "table-files", "table-refresher")
	worker := grow()
	worker.killServices(kill, "settings")

	pgConnect(t, postgres, "").expect("SELECT 1", "1")
	for _, port := range []int{gateway, scrapes} {
		answer, err := httpClient(t, nil).Get(fmt.Sprintf("http://127.0.0.1:%d/v1/info", port))
		if err != nil || answer.Body.Close() != nil || answer.StatusCode != http.StatusOK {
			t.Errorf("port %d: %v, %v", port, answer, err)
		}
	}
	n.command(0, "", "config", "set", "weir.trace.every=7")
	worker.says("settings have changed", "weir.trace.every")
	n.await("the new member's address is stored", func() bool {
		known, err := n.p.Dir.KnownMembers()
		return err == nil && strings.Contains(fmt.Sprint(known), worker.gossip())
	})
}

func TestAccessServicesCanBeKilled(t *testing.T) { bubble.Test(t, testAccessServicesCanBeKilled) }

func testAccessServicesCanBeKilled(t *testing.T) {
	access, secret := nodetest.Put(t, filepath.Join(t.TempDir(), "access.yaml"), "roles: {viewer: {users: [ann]}}\n"), newSecret(t)
	n := startNode(t, nil, secret.setting(), "weir.access.file="+access).leads(1)
	_, file, _ := strings.Cut(secret.setting(), "=")
	n.killServices(func(id string, flags ...string) {
		n.command(0, " to ", append([]string{"actors", "kill", id, "--secret-file", file}, flags...)...)
	}, "access-file", "access-policies")
	nodetest.Put(t, access, "roles: {viewer: {users: [bob]}}\n")
	n.says("the access file was reloaded")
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
