package node

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/actors/control"
	"github.com/weirstream/weir/actors/dataplane"
	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/node/nodetest"
)

// alone checks that no other node is a member of n's cluster.
func (n *testNode) alone() {
	n.t.Helper()
	if all := n.p.Peers.Gossip().Members(); len(all) != 1 {
		n.t.Errorf("%d members: %v", len(all), all)
	}
}

// TestUnreachableSeed: the node says which seed does not answer, and joins when there is somebody.
func TestUnreachableSeed(t *testing.T) { bubble.Test(t, testUnreachableSeed) }

func testUnreachableSeed(t *testing.T) {
	shared := sharedStore(t)
	port := freePort(t)
	n := startNode(t, []Job{crossedJob()}, "weir.join=127.0.0.1:"+port, shared)
	n.says("a node cannot be joined, it is tried again", "address=127.0.0.1:"+port, "nothing listens there: is the node running, and is this its gossip port?")
	seed := startNode(t, []Job{crossedJob()}, "weir.gossip.port="+port, shared).leads(2)
	seed.lives(2)
	if got := strings.Count(n.log.String(), "a node cannot be joined"); got != 1 {
		t.Errorf("the same is said %d times", got)
	}
}

// TestWaitingNodeEnds: a node that has found no cluster ends at once when it is told to.
func TestWaitingNodeEnds(t *testing.T) { bubble.Test(t, testWaitingNodeEnds) }

func testWaitingNodeEnds(t *testing.T) {
	n := startNode(t, nil, "weir.join=127.0.0.1:1")
	done := make(chan struct{})
	go func() { // ends with leave
		defer close(done)
		n.p.Leave(nil)
	}()
	select {
	case <-done:
	case <-n.ctx.Done():
		t.Fatal("it waits for slots that nobody uses")
	}
}

// sharedStore is the setting of a directory that all nodes of a test reach.
func sharedStore(t *testing.T) string { return "execution.checkpointing.dir=" + t.TempDir() }

func keysFile(t *testing.T, fill byte) string {
	t.Helper()
	return nodetest.Put(t, filepath.Join(t.TempDir(), "keys"), base64.StdEncoding.EncodeToString(bytes.Repeat([]byte{fill}, 32))+"\n")
}

// TestWrongGossipKey: both ends say so, with a key that is not the cluster's and without any; who has the key joins.
func TestWrongGossipKey(t *testing.T) { bubble.Test(t, testWrongGossipKey) }

func testWrongGossipKey(t *testing.T) {
	jobs := []Job{crossedJob()}
	right := "weir.gossip.keys.file=" + keysFile(t, 1)
	shared := sharedStore(t)
	n := startNode(t, jobs, right, shared).leads(1)
	join := "weir.join=" + n.gossip()
	for _, stranger := range []*testNode{startNode(t, jobs, join, "weir.gossip.keys.file="+keysFile(t, 2)), startNode(t, jobs, join)} {
		stranger.says("a node cannot be joined", "its gossip key differs from this node's: give all nodes of a cluster the same keys")
		stranger.alone()
	}
	n.says("gossip: refused: it is not encrypted with a key of this node; give all nodes of a cluster the same keys", "no installed keys could decrypt", "peer=127.0.0.1")
	n.says("gossip: refused", "remote state is not encrypted")
	n.alone()
	startNode(t, jobs, join, right, shared)
	n.leads(2).lives(2)
}

// TestForeignCluster: two clusters with different ids do not mix, neither by gossip nor by control messages or data. Both go on.
func TestForeignCluster(t *testing.T) { bubble.Test(t, testForeignCluster) }

func testForeignCluster(t *testing.T) {
	jobs := []Job{crossedJob()}
	a := startNode(t, jobs, "weir.cluster.id=red").leads(1)
	// One that makes its own cluster at the moment when it meets another.
	b := startNode(t, jobs, "weir.cluster.id=blue", "weir.bootstrap-expect=1", "weir.join="+a.gossip()).leads(1)
	b.says("a node cannot be joined", "it belongs to another cluster", "red", "blue", "correct the join addresses")
	a.says("belongs to another cluster, blue; this node belongs to red: correct the join")
	c := startNode(t, jobs, "weir.bootstrap-expect=1", "weir.join="+a.gossip()).leads(1)
	c.says("a node cannot be joined", "it belongs to another cluster")

	b.p.Engine.Post.Send(a.p.Engine.ControlAddress(), "nobody", []byte("x"))
	refusal := []string{b.p.Name + " is of cluster blue and " + a.p.Name + " of cluster red"}
	a.says(append(refusal, "a control connection is closed", "peer=127.0.0.1")...)
	b.says(append(refusal, "a process cannot be reached")...)

	lost := make(producerOfTest, 1)
	at := dataplane.Open{To: dataplane.Address{Job: "j", Attempt: 1, Subtask: flow.SubtaskID{Vertex: 1}}}
	batches, err := codec.BatchFor[nodetest.Number]()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := b.p.Engine.Pool.Open(dataplane.Peer{Address: a.p.Engine.Data.Addr().String(), Member: a.p.Name}, at, batches,
		lost); err != nil {
		t.Fatal(err)
	}
	words := fmt.Sprintf(`member %q is of cluster "blue" and member %q of cluster "red"`, b.p.Name, a.p.Name)
	select {
	case err := <-lost:
		if !strings.Contains(strings.ReplaceAll(err.Error(), `\"`, `"`), words) {
			t.Errorf("%v, want %s", err, words)
		}
	case <-a.ctx.Done():
		t.Fatal("the channel to another cluster has not failed")
	}
	a.await("the log says "+words, func() bool {
		return strings.Contains(strings.NewReplacer(`\`, "").Replace(a.log.String()), words)
	})
	for _, n := range []*testNode{a, b, c} {
		n.alone()
		n.lives(1)
	}
}

// producerOfTest is a dataplane.Producer.
type producerOfTest chan error

func (p producerOfTest) Grant(int)      {}
func (p producerOfTest) Fail(err error) { p <- err }

// TestOtherProtocol: a node that speaks another protocol is refused at both ends.
func TestOtherProtocol(t *testing.T) { bubble.Test(t, testOtherProtocol) }

func testOtherProtocol(t *testing.T) {
	n := startNode(t, []Job{crossedJob()}, "weir.cluster.id=red").leads(1)
	log := &logLines{}
	post := control.NewClient(control.Options{
		Cluster: func() string { return "red" }, Member: "older", Protocol: "weir-0", Log: slog.New(slog.NewTextHandler(log, nil)),
		Network: bubble.Network(t),
	})
	defer post.Close()
	post.Send(n.p.Engine.ControlAddress(), "nobody", nil)
	n.says("a control connection is closed", "older speaks protocol weir-0", "run one release on all nodes")
	n.await("the other end says so", func() bool { return log.has("a process cannot be reached", "run one release on all nodes") })
	n.lives(1)
}

// TestClockOff: a clock that is an hour ahead is said, and jobs run over both nodes.
func TestClockOff(t *testing.T) { bubble.Test(t, testClockOff) }

func testClockOff(t *testing.T) {
	jobs := []Job{crossedJob()}
	shared := sharedStore(t)
	n := startNode(t, jobs, shared).leads(1)
	clock := &testClock{}
	clock.advance(time.Hour)
	late := startNodeBy(t, clock, jobs, "weir.join="+n.gossip(), shared)
	n.says("the clocks of two nodes differ: correct one", "peer="+late.p.Name, `differs by"=1h0m0s`)
	late.says("the clocks of two nodes differ: correct one", "peer="+n.p.Name, `differs by"=-1h0m0s`)
	n.leads(2).lives(2)
}
