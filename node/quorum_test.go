package node

import (
	"errors"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/web"
)

// output runs a command against this node, and returns its output.
func (n *testNode) output(args ...string) string {
	n.t.Helper()
	code, out, errOut := node(n.t, nil, append(args, "--data-dir", n.dir)...)
	if code != 0 {
		n.t.Fatalf("%q: status %d: %s%s\nlog:\n%s", args, code, out, errOut, n.log)
	}
	return out
}

func (n *testNode) shows(words ...string) {
	n.t.Helper()
	n.await("members shows "+strings.Join(words, ", "), func() bool {
		out := n.output("members")
		for _, w := range words {
			if !strings.Contains(out, w) {
				return false
			}
		}
		return true
	})
}

// A jobmanager that is stopped keeps its vote. Only a command takes it.
func TestStoppingIsNotLeaving(t *testing.T) { bubble.Test(t, testStoppingIsNotLeaving) }

func testStoppingIsNotLeaving(t *testing.T) {
	opts := []string{sharedStore(t), "weir.raft.election-timeout=1min"}
	a := startNode(t, nil, opts...).leads(1)
	opts = append(opts, "weir.join="+a.gossip())
	b, c := startNode(t, nil, opts...), startNode(t, nil, opts...)
	worker := startNode(t, nil, append(opts, "weir.node.roles=taskmanager")...)
	worker.shows("voters running: 3 of 3", "survives the failure of 1")

	stopped := c.p.Dir.NodeID()
	if err := a.RemoveMember(a.ctx, c.p.Name); !errors.As(err, new(*web.Conflict)) {
		t.Errorf("the removal of a running node: %v", err)
	}
	c.p.Leave(nil)
	c.p.Close()
	a.shows("voters running: 2 of 3", "does not survive", stopped, "missing")
	b.shows("voters running: 2 of 3", stopped, "missing")
	if err := b.LeaveCluster(b.ctx); err == nil || !strings.Contains(err.Error(), "remove the missing ones first") {
		t.Errorf("leaving that would end the majority: %v", err)
	}
	a.await("the leader has heard from the other voter", func() bool { return a.RemoveMember(a.ctx, stopped) == nil })
	a.shows("voters running: 1 of 1", "standby")

	worker.output("members", "leave", a.p.Name)
	select {
	case <-a.p.Retired:
	default:
		t.Error("the node that has left is not told to shut down")
	}
	a.p.Close()
	b.await("the last jobmanager leads alone", func() bool { return b.Leading() == nil && b.Quorum().Voters == 1 })
}

func TestNoLeaderNamesTheLostMajority(t *testing.T) {
	bubble.Test(t, testNoLeaderNamesTheLostMajority)
}

func testNoLeaderNamesTheLostMajority(t *testing.T) {
	opts := []string{sharedStore(t), "weir.node.roles=jobmanager", "weir.raft.election-timeout=1s", "weir.bootstrap-expect=3"}
	a := startNode(t, nil, opts...)
	b, c := startNode(t, nil, append(opts, "weir.join="+a.gossip())...), startNode(t, nil, append(opts, "weir.join="+a.gossip())...)
	a.await("it is ready", func() bool { return a.Self().Ready })
	b.p.Close()
	c.p.Close()
	a.await("the error names the cause", func() bool {
		return a.Leading() != nil && strings.Contains(a.WhyNoLeader(), "only 1 of the 3 voters")
	})
}
