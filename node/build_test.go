package node

import (
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/scheduler"
)

// asBuild has the nodes that make starts run another build.
func asBuild(t *testing.T, b scheduler.Build, make func() *testNode) *testNode {
	t.Helper()
	own := proc.Build
	defer func() { proc.Build = own }()
	proc.Build = func() scheduler.Build { return b }
	return make()
}

// TestOneBuild: two binaries that differ in a function only do not run one job together; the job says whom it does not count on.
func TestOneBuild(t *testing.T) {
	shared := sharedStore(t)
	a := startNode(t, []Job{crossedJob()}, shared).leads(1)
	join := "weir.join=" + a.gossip()
	b := asBuild(t, scheduler.Build{Digest: "of-another-file", Revision: "shop@0123456789abcdef", Platform: "linux/amd64"}, func() *testNode {
		return startNode(t, []Job{crossedJob()}, shared, join, "weir.node.roles=taskmanager")
	})
	a.leads(2)
	a.says("a TaskManager runs a different build", b.p.Name, "shop 0123456789ab")
	id := a.submit("crossed", 2, map[string]string{"output": t.TempDir(), "count": endless})
	a.await("the job waits, and says why", func() bool {
		j, err := a.Job(a.ctx, id)
		return err == nil && j.State == "WAITING_FOR_SLOTS" &&
			strings.Contains(j.Reason, b.p.Name+" (shop 0123456789ab): start these with the same binary as the others")
	})
	c := startNode(t, []Job{crossedJob()}, shared, join, "weir.node.roles=taskmanager")
	a.await("it runs on the nodes of its own build", func() bool {
		j, err := a.Job(a.ctx, id)
		if err != nil || j.State != "RUNNING" {
			return false
		}
		at := map[string]bool{}
		for _, v := range j.Vertices {
			for _, s := range v.Subtasks {
				at[s.TaskManager] = true
			}
		}
		return len(at) == 2 && at[a.p.Name] && at[c.p.Name]
	})
	if err := a.Cancel(a.ctx, id); err != nil {
		t.Error(err)
	}
}

// TestFinalNumbers: what the subtasks of a short job have measured on other nodes is known when it has ended.
func TestFinalNumbers(t *testing.T) { bubble.Test(t, testFinalNumbers) }

func testFinalNumbers(t *testing.T) {
	shared := sharedStore(t)
	a := startNode(t, []Job{crossedJob()}, shared, "heartbeat.interval=10s").leads(1)
	startNode(t, []Job{crossedJob()}, shared, "weir.join="+a.gossip(), "weir.node.roles=taskmanager", "heartbeat.interval=10s")
	a.leads(2)
	for range 5 {
		id := a.submit("crossed", 2, map[string]string{"output": t.TempDir(), "count": "300"})
		a.await("it ends", func() bool { return a.state(id) == "FINISHED" })
		j, err := a.Job(a.ctx, id)
		if err != nil {
			t.Fatal(err)
		}
		var made, seen int64
		for _, s := range j.Vertices[0].Subtasks {
			made += s.RecordsOut
		}
		for _, s := range j.Vertices[1].Subtasks {
			seen += s.RecordsIn
		}
		if made != 300 || seen != 300 {
			t.Errorf("%d made and %d seen of 300", made, seen)
		}
	}
}
