//go:build !weir_lean

package node

import (
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/testing/bubble"
)

// On a cluster that grows on demand, a rescale asks for its slots and waits for them.
func TestRescaleWaitsForSlots(t *testing.T) { bubble.Test(t, testRescaleWaitsForSlots) }

func testRescaleWaitsForSlots(t *testing.T) {
	jobs, shared := []Job{crossedJob()}, sharedStore(t)
	n := startNode(t, jobs, shared).leads(1)
	n.p.Set.Capacity = func() (int, string) { return 2, "the queue is full" }
	id := n.submit("crossed", 1, map[string]string{"output": t.TempDir(), "count": endless})
	n.await("it runs", func() bool { return n.state(id) == "RUNNING" })
	refused := func(parallelism int, want string) {
		t.Helper()
		if err := n.Rescale(n.ctx, id, parallelism); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
	required := func(want int) func() bool {
		return func() bool {
			s, err := n.Slots(n.ctx)
			return err == nil && s.Required == want
		}
	}
	refused(3, "would need 3 slots; the cluster may have at most 2")
	refused(1000, "is above its maximum of 128")
	n.await("the refused slots are not required", required(1))

	result := make(chan error, 1)
	// Ends with the rescale, or with the test.
	go func() { result <- n.Rescale(n.ctx, id, 2) }()
	n.await("the slots are required", required(2))
	refused(1, "is being rescaled already")
	startNode(t, jobs, shared, "weir.join="+n.gossip(), "weir.node.roles=taskmanager")
	if err := <-result; err != nil {
		t.Fatal(err)
	}
	if j, err := n.Job(n.ctx, id); err != nil || j.Parallelism != 2 {
		t.Errorf("%+v, %v", j, err)
	}
}
