package node

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/node/cli"
	"github.com/weirstream/weir/node/nodetest"
	"github.com/weirstream/weir/web"
)

// TestDamageAndSettingsOfJob: a job that starts from a directory whose newest checkpoint is damaged takes the one before, or is
// refused: the node's setting says which, and a job's own comes before it.
func TestDamageAndSettingsOfJob(t *testing.T) { bubble.Test(t, testDamageAndSettingsOfJob) }

func testDamageAndSettingsOfJob(t *testing.T) {
	n := startNode(t, []Job{nodetest.Numbers(nil)}, "execution.checkpointing.interval=20ms", "execution.checkpointing.num-retained=3",
		"execution.checkpointing.on-damage=fail", "restart-strategy.type=none").leads(1)
	params := map[string]string{"output": t.TempDir(), "count": endless}
	id := n.submit("numbers", 1, params)
	at := filepath.Join(n.p.Set.CheckpointDir, id)
	n.await("it has some checkpoints", func() bool {
		c, err := n.Checkpoints(n.ctx, id)
		return err == nil && c.Counts.Completed >= 3
	})
	end := func(id string) {
		t.Helper()
		if err := n.Cancel(n.ctx, id); err != nil {
			t.Fatal(err)
		}
		n.await("it has ended", func() bool { return n.state(id).Terminal() })
	}
	end(id)
	all := nodetest.CheckpointsIn(t, at)
	if len(all) < 2 {
		t.Fatalf("there are only %v", all)
	}
	nodetest.Damage(t, all[0])
	params["output"] = t.TempDir()
	again := web.Submission{Program: "numbers", Params: params, FromSavepoint: id}
	if _, err := n.Submit(n.ctx, again); err == nil || !strings.Contains(err.Error(),
		"if you restore that one, output committed since may be duplicated") {
		t.Errorf("with on-damage fail: %v", err)
	}
	code, out, errOut := node(t, nil, "run", "numbers", "-d", "--json", "--data-dir", n.dir, "--param", "output="+params["output"], "--param", "count="+endless,
		"--from-savepoint", id, "-D", "execution.checkpointing.on-damage=fall-back", "-D", "restart-strategy.type=fixed-delay", "-D", "restart-strategy.fixed-delay.attempts=4")
	if code != 0 {
		t.Fatalf("status %d\n%s%s", code, out, errOut)
	}
	jobs, err := n.Jobs(n.ctx)
	if err != nil || len(jobs) != 2 {
		t.Fatalf("%v, %+v", err, jobs)
	}
	next := jobs[0].ID
	n.await("it runs", func() bool { return n.state(next) == "RUNNING" })
	c, err := n.Checkpoints(n.ctx, next)
	if err != nil || c.Restored == nil || filepath.Base(c.Restored.Location) != filepath.Base(all[1]) {
		t.Errorf("restored from %+v, %v; want %s", c.Restored, err, all[1])
	}
	if j, err := n.Job(n.ctx, next); err != nil || !strings.HasPrefix(j.Config.RestartStrategy, "fixed-delay: 4 restarts") {
		t.Errorf("%v, %+v", err, j.Config)
	}
	end(next)
	const warning = "had committed may be there twice"
	if j, err := n.Job(n.ctx, next); err != nil || len(j.Failures) != 1 || !strings.Contains(j.Failures[0].Cause, warning) ||
		!strings.Contains(out+errOut, warning) || !n.log.has(warning) {
		t.Errorf("the fallback is not reported: %v, %+v\n%s%s", err, j.Failures, out, errOut)
	}
	n.command(0, "This job may have duplicated output", "why", next)
	for _, c := range []struct {
		more []string
		says string
	}{
		{[]string{"-D", "rest.port=1"}, "rest.port is a setting of nodes"},
		{[]string{"-D", "restart-strategy.type"}, "write it as KEY=VALUE"},
	} {
		code, _, errOut := node(t, []Job{nodetest.Numbers(nil)}, append([]string{"run", "numbers", "--param", "output=" + t.TempDir(), "--data-dir", n.dir}, c.more...)...)
		if code != cli.ExitUsage || !strings.Contains(errOut, c.says) {
			t.Errorf("%v: status %d, %s", c.more, code, errOut)
		}
	}
}
