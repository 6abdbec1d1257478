package node

import (
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/node/nodetest"
)

// TestRunOutlivesItsNode: a command that knows one node goes on with the others when that one is killed under it.
func TestRunOutlivesItsNode(t *testing.T) { bubble.Test(t, testRunOutlivesItsNode) }

func testRunOutlivesItsNode(t *testing.T) {
	shared := sharedStore(t)
	lead := startNode(t, []Job{nodetest.Numbers(nil)}, shared).leads(1)
	door := startNodeProcess(t, nil, shared, "weir.join="+lead.gossip(), "weir.node.roles=taskmanager", "taskmanager.numberOfTaskSlots=1")
	lead.leads(2)
	type ended struct {
		code        int
		out, errOut string
	}
	end := make(chan ended, 1)
	out := t.TempDir()
	begun := time.Now()
	go func() { // ends with the command
		code, text, errOut := node(t, []Job{nodetest.Numbers(nil)}, "run", "numbers", "--param", "output="+out, "--param", "count=3000", "--param", "rate=1000", "--node", door.at.HTTP)
		end <- ended{code, text, errOut}
	}()
	lead.await("the job runs", func() bool {
		jobs, err := lead.Jobs(lead.ctx)
		return err == nil && len(jobs) == 1 && jobs[0].State == "RUNNING"
	})
	door.kill()
	e := <-end
	if e.code != 0 || !strings.Contains(e.out, "FINISHED") {
		t.Errorf("status %d after %v\n%s%s", e.code, time.Since(begun), e.out, e.errOut)
	}
	jobs, err := lead.Jobs(lead.ctx)
	if err != nil || len(jobs) != 1 {
		t.Errorf("%d jobs were started: %v", len(jobs), err)
	}
}
