package node

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/node/cli"
	"github.com/weirstream/weir/node/nodetest"
)

// TestAnotherStore: a node whose checkpoint directory is its own gets no slots of jobs, and whoever waits for them hears why.
func TestAnotherStore(t *testing.T) { bubble.Test(t, testAnotherStore) }

func testAnotherStore(t *testing.T) {
	shared := sharedStore(t)
	a := startNode(t, []Job{crossedJob()}, shared).leads(1)
	b := startNode(t, []Job{crossedJob()}, "weir.join="+a.gossip(), "weir.node.roles=taskmanager")
	a.says("a TaskManager gets no slots of jobs", b.p.Name, "set it to a location shared by all nodes")
	id := a.submit("crossed", 2, map[string]string{"output": t.TempDir(), "count": "300"})
	a.await("the job waits, and says why", func() bool {
		j, err := a.Job(a.ctx, id)
		return err == nil && j.State == "WAITING_FOR_SLOTS" &&
			strings.Contains(j.Reason, b.p.Name+" does not count: its execution.checkpointing.dir")
	})
	startNode(t, []Job{crossedJob()}, shared, "weir.join="+a.gossip(), "weir.node.roles=taskmanager")
	a.await("it runs when there is another node", func() bool { return a.state(id) == "FINISHED" })
}

// TestUnwritableCheckpointDir is found before anything starts.
func TestUnwritableCheckpointDir(t *testing.T) {
	t.Parallel()
	dir := "/proc/self" // nobody can write there, root neither
	if _, err := os.Stat(filepath.Join(dir, "stat")); err != nil {
		t.Skip("needs /proc")
	}
	code, _, errOut := node(t, []Job{nodetest.Numbers(nil)}, "run", "numbers", "--local", "--checkpoint-dir", dir, "--param", "output="+t.TempDir())
	if code == 0 || !strings.Contains(errOut, "use a writable directory") {
		t.Errorf("status %d: %s", code, errOut)
	}
}

// TestSettingsOfLocalRuns: -D is for --local too.
func TestSettingsOfLocalRuns(t *testing.T) {
	t.Parallel()
	args := []string{"run", "numbers", "--local", "--param", "output=" + t.TempDir(), "--param", "count=" + endless, "--fail-after", "100ms", "-D"}
	code, out, errOut := node(t, []Job{nodetest.Numbers(nil)}, append(args, "restart-strategy.type=none")...)
	if code != 1 || !strings.Contains(out, "FAILED") {
		t.Errorf("status %d: %s%s", code, out, errOut)
	}
	if code, _, errOut = node(t, []Job{nodetest.Numbers(nil)}, append(args, "rest.port=1")...); code != cli.ExitUsage || !strings.Contains(errOut, "rest.port is a setting of nodes") {
		t.Errorf("status %d: %s", code, errOut)
	}
}
