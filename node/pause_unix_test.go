//go:build unix && (!weir_lean || weir_sql)

package node

import (
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/web"
)

// With the default timeouts, a node that stands still for some seconds restarts no job.
func TestAPauseIsNoDeath(t *testing.T) {
	if testing.Short() {
		t.Skip("pauses processes")
	}
	t.Parallel()
	set := []string{sharedStore(t), "taskmanager.numberOfTaskSlots=1", "execution.checkpointing.interval=200ms"}
	leader := startNodeProcess(t, nil, set...)
	worker := startNodeProcess(t, nil, append(set, "weir.node.roles=taskmanager", "weir.join="+leader.at.Gossip)...)
	c := newClient(t, leader.at.HTTP)
	params := map[string]string{"script": strings.Replace(blackholeScript, "SELECT n FROM src", "SELECT MAX(n) FROM src GROUP BY n % 7", 1)}
	id, err := c.Submit(t.Context(), web.Submission{Program: "sql", Params: params, Parallelism: 2})
	if err != nil {
		t.Fatal(err)
	}
	// attempt returns the job's attempt after one more checkpoint.
	attempt := func() int64 {
		var j web.Job
		wait.Until(t, "the job runs and takes a checkpoint", func() bool {
			if _, err = c.Savepoint(t.Context(), id, ""); err == nil {
				j, err = c.Job(t.Context(), id)
			}
			return err == nil
		})
		return j.Attempt
	}
	first := attempt()
	for _, n := range []*nodeProcess{worker, leader} {
		if err := n.cmd.Process.Signal(syscall.SIGSTOP); err != nil {
			t.Fatal(err)
		}
		wait.Elapse(3 * time.Second) // the pause
		if err := n.cmd.Process.Signal(syscall.SIGCONT); err != nil {
			t.Fatal(err)
		}
		if now := attempt(); now != first {
			t.Fatalf("a pause of %s has restarted the job: attempt %d, then %d", n.at.Name, first, now)
		}
	}
	worker.kill()
	wait.Until(t, "the killed node is missed", func() bool {
		members, err := c.Members(t.Context())
		return err == nil && len(members) == 1
	})
}
