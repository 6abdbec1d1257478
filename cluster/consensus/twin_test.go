package consensus

import (
	"strings"
	"testing"

	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/internal/testing/bubble"
)

func TestFounderWithAnOldClusterIDLeavesTheOldLogsAlone(t *testing.T) {
	bubble.Test(t, testFounderWithAnOldClusterIDLeavesTheOldLogsAlone)
}

func testFounderWithAnOldClusterIDLeavesTheOldLogsAlone(t *testing.T) {
	a, b := start(t, config(t, "a", 1)), start(t, config(t, "b", 0))
	a.await(t, "leadership", anyLeader)
	acquaint(a, b)
	a.propose(t, "kept")
	b.sm.waitFor(t, "kept")
	if err := a.Close(); err != nil {
		t.Fatal(err)
	}

	cfg := config(t, "a2", 1)
	for range 3 { // each restart raises its term, and it must remember that it has always been alone
		twin := start(t, cfg)
		twin.await(t, "leadership", anyLeader)
		if err := twin.Close(); err != nil {
			t.Fatal(err)
		}
	}
	twin := start(t, cfg)
	twin.await(t, "leadership", anyLeader)
	twin.Observe([]cluster.Member{b.member()})
	select {
	case <-twin.Done():
	case <-patient(t).Done():
		t.Fatalf("it goes on, and the other server has the servers %v", b.Servers())
	}
	if err := twin.Err(); !strings.Contains(err.Error(), "node b has the log") {
		t.Error(err)
	}
	if !hasServer(b.servers(), "a") || hasServer(b.servers(), "a2") {
		t.Errorf("the other server has the servers %v", b.Servers())
	}
}

// Gossip shows a process for a while after it has ended.
func TestFounderOutlivesTheNewsOfItsPredecessor(t *testing.T) {
	bubble.Test(t, testFounderOutlivesTheNewsOfItsPredecessor)
}

func testFounderOutlivesTheNewsOfItsPredecessor(t *testing.T) {
	old, twin, b := start(t, config(t, "a", 1)), start(t, config(t, "a2", 1)), start(t, config(t, "b", 0))
	gone := old.member()
	if err := old.Close(); err != nil {
		t.Fatal(err)
	}
	twin.await(t, "leadership", anyLeader)
	twin.Observe([]cluster.Member{gone, b.member()})
	twin.waitServers(t, "a2", "b")
}
