package node

import (
	"slices"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/node/nodetest"
	"github.com/weirstream/weir/web"
)

// The leader's machine goes silent, with a part of a job. The others take over by their default timeouts. When the
// machine is back its node follows, and each number is written once.
func TestALeaderIsCutOffAndComesBack(t *testing.T) { bubble.Test(t, testALeaderIsCutOffAndComesBack) }

func testALeaderIsCutOffAndComesBack(t *testing.T) {
	jobs := []Job{nodetest.Numbers(nil)}
	define := []string{sharedStore(t), "heartbeat.interval=1s", "weir.gossip.rejoin-interval=3s", "execution.checkpointing.interval=2s"}
	old := startNode(t, jobs, define...).leads(1)
	define = append(define, "weir.join="+old.gossip())
	others := []*testNode{startNode(t, jobs, define...), startNode(t, jobs, define...)}
	old.leads(3).awaitVoters(3)
	params := map[string]string{"output": t.TempDir(), "count": "200", "rate": "5"}
	id := old.submit("numbers", 3, params)
	wait.Elapse(3 * time.Second) // a part of the output is committed

	host := old.p.Network.(*bubble.Host)
	host.Isolate(true)
	var next *testNode
	old.await("another node leads, and misses a slot", func() bool {
		i := slices.IndexFunc(others, func(n *testNode) bool { return n.Leading() == nil })
		if i < 0 {
			return false
		}
		next = others[i]
		return old.Leading() != nil && next.state(id) == web.JobState("WAITING_FOR_SLOTS")
	})
	host.Isolate(false)
	old.await("it follows", func() bool { return old.p.Metadata.LeaderURL() == next.url() })
	next.await("the job ends", func() bool { return next.state(id).Terminal() })
	if _, err := nodetest.Numbers(nil).Verify(params); err != nil {
		t.Errorf("the job is %s: %v", next.state(id), err)
	}
}
