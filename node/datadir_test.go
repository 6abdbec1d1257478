package node

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/cluster/consensus"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/node/nodetest"
)

func dataDir(path string) string { return "weir.node.data-dir=" + path }

func (n *testNode) awaitVoters(running int) {
	n.t.Helper()
	n.await("the voters run", func() bool { q := n.p.Metadata.Seat.Quorum(); return q != nil && q.Running == running })
}

func TestTheOnlyJobManagerRefusesToStartWithoutItsLog(t *testing.T) {
	t.Parallel()
	n := startNode(t, nil).leads(1)
	n.p.Close()
	log := filepath.Join(cluster.RaftDir, consensus.LogFile)
	for name, damage := range map[string]func(dir string) error{
		"empty":      func(dir string) error { return os.Truncate(filepath.Join(dir, log), 0) },
		"deleted":    func(dir string) error { return os.Remove(filepath.Join(dir, log)) },
		"zeros":      func(dir string) error { return os.WriteFile(filepath.Join(dir, log), make([]byte, 1<<16), 0o600) },
		"its folder": func(dir string) error { return os.RemoveAll(filepath.Join(dir, cluster.RaftDir)) },
		"of release 0.4": func(dir string) error {
			return errors.Join(os.Remove(filepath.Join(dir, "HAD_LOG")), os.Truncate(filepath.Join(dir, log), 0))
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			if err := errors.Join(os.CopyFS(dir, os.DirFS(n.dir)), damage(dir)); err != nil {
				t.Fatal(err)
			}
			for range 2 { // a supervisor starts it again
				refusedToStart(t, []string{dataDir(dir)}, consensus.LogFile, "weir restore")
			}
		})
	}
}

// The first node has no weir.join, and the others have only its address.
func TestMembersFindEachOtherWithoutTheFirstNode(t *testing.T) {
	bubble.Test(t, testMembersFindEachOtherWithoutTheFirstNode)
}

func testMembersFindEachOtherWithoutTheFirstNode(t *testing.T) {
	shared := sharedStore(t)
	a := startNode(t, nil, shared).leads(1)
	join := "weir.join=" + a.gossip()
	b, c := startNode(t, nil, shared, join), startNode(t, nil, shared, join, "weir.gossip.port="+freePort(t))
	for _, n := range []*testNode{a, b, c} {
		n.awaitVoters(3)
		n.await("it has stored the members", func() bool { all, err := n.p.Dir.KnownMembers(); return err == nil && len(all) == 3 })
	}
	port, oldID := "weir.gossip.port="+c.gossip()[len("127.0.0.1:"):], a.p.Dir.NodeID()
	for _, n := range []*testNode{a, b, c} {
		n.p.Close()
	}
	b = startNode(t, nil, shared, join, dataDir(b.dir)) // at other addresses
	c = startNode(t, nil, shared, join, dataDir(c.dir), port)
	b.awaitVoters(2)
	c.await("there is a leader", func() bool { return c.p.Metadata.LeaderURL() != "" })

	if err := os.Remove(filepath.Join(a.dir, cluster.RaftDir, consensus.LogFile)); err != nil {
		t.Fatal(err)
	}
	a = startNode(t, nil, shared, dataDir(a.dir))
	a.says("the Raft log is missing or empty")
	a.awaitVoters(3)
	if a.p.Dir.NodeID() == oldID || a.log.has("made a new cluster") {
		t.Errorf("the node without its log votes under its old id, or has founded a cluster:\n%s", a.log)
	}
}

func TestACopyOfARunningNodeRefusesToStart(t *testing.T) {
	bubble.Test(t, testACopyOfARunningNodeRefusesToStart)
}

func testACopyOfARunningNodeRefusesToStart(t *testing.T) {
	shared := sharedStore(t)
	a := startNode(t, nil, shared)
	join := "weir.join=" + a.gossip()
	worker := startNode(t, nil, shared, join, "weir.node.roles=taskmanager")
	a.leads(2)
	copyOf := func(n *testNode) string {
		n.await("it has stored its address", func() bool { all, err := n.p.Dir.KnownMembers(); return err == nil && len(all) > 0 })
		dir := t.TempDir()
		for _, name := range []string{"NODE_ID", "MEMBERS"} { // the other files change while it runs
			text, err := os.ReadFile(filepath.Join(n.dir, name))
			if err != nil {
				t.Fatal(err)
			}
			nodetest.Put(t, filepath.Join(dir, name), string(text))
		}
		nodetest.Put(t, filepath.Join(dir, "CLUSTER_ID"), a.p.ClusterID())
		return dataDir(dir)
	}
	refusedToStart(t, []string{copyOf(a), shared, join}, a.p.Name, "is a copy")
	refusedToStart(t, []string{copyOf(a), shared}, a.p.Name, "is a copy")
	refusedToStart(t, []string{copyOf(worker), shared, join, "weir.node.roles=taskmanager"}, worker.p.Name, "is a copy")
	if a.log.has("member dead") {
		t.Errorf("a copy has displaced its original:\n%s", a.log)
	}
}
