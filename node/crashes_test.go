package node

import (
	"testing"

	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/node/nodetest"
)

// Package crashguard tests how a node finds the job that has crashed it.
func TestAJobThatHasCrashedTwoNodesFails(t *testing.T) {
	bubble.Test(t, testAJobThatHasCrashedTwoNodesFails)
}

func testAJobThatHasCrashedTwoNodesFails(t *testing.T) {
	shared, jobs := sharedStore(t), []Job{nodetest.Numbers(nil)}
	a := startNode(t, jobs, shared, "taskmanager.numberOfTaskSlots=2").leads(2)
	run := func() string {
		id := a.submit("numbers", 1, map[string]string{"output": t.TempDir(), "count": "1000000", "rate": "10"})
		a.await("it runs", func() bool { return a.state(id) == "RUNNING" })
		return id
	}
	poison, innocent := run(), run()
	for _, job := range []string{poison, innocent, poison} {
		n := startNode(t, jobs, shared, "weir.join="+a.gossip(), "weir.node.roles=taskmanager")
		n.p.Peers.Update(func(m *cluster.Meta) { m.CrashedBy, m.Crashes = flow.JobID(job), 1 })
	}
	a.await("it fails", func() bool { return a.state(poison) == "FAILED" })
	a.says("the job has crashed a node 2 times in a row")
	if j, err := a.Job(a.ctx, innocent); err != nil || j.State != "RUNNING" || j.Restarts > 0 {
		t.Errorf("the other job is %s after %d restarts: %v", j.State, j.Restarts, err)
	}
}
