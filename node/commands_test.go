package node

import (
	"encoding/json"
	"io"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/node/nodetest"
	"github.com/weirstream/weir/node/settings"
	"github.com/weirstream/weir/web"
)

// A person's way through a cluster of one real node: start, look, break, savepoint, rescale, stop, go on from there.
func TestCommandsOnNode(t *testing.T) { bubble.Test(t, testCommandsOnNode) }

func testCommandsOnNode(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "data")
	define := []string{"weir.node.data-dir=" + dir, "taskmanager.numberOfTaskSlots=3", "restart-strategy.exponential-delay.initial-backoff=10ms"}
	for _, port := range []string{"weir.gossip.port", "weir.control.port", "weir.raft.port", "taskmanager.data.port", "rest.port"} {
		define = append(define, port+"=0")
	}
	set, err := settings.Read(settings.Sources{Define: define})
	if err != nil {
		t.Fatal(err)
	}
	jobs := []Job{nodetest.Numbers(nil)}
	p, err := startServer(t, &testClock{}, set, jobs, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Close)
	must := func(args ...string) string {
		t.Helper()
		code, out, errOut := node(t, jobs, append(args, "--data-dir", dir)...)
		if code != 0 {
			t.Fatalf("node %s: status %d\n%s%s", strings.Join(args, " "), code, out, errOut)
		}
		return out
	}
	wait.Until(t, "the node leads", func() bool {
		_, out, _ := node(t, jobs, "members", "--data-dir", dir)
		return strings.Contains(out, "leader")
	})
	output := "output=" + t.TempDir()

	out := must("run", "numbers", "--param", output, "--param", "rate=0", "--parallelism", "2", "--verify")
	if !strings.Contains(out, "FINISHED after") || !strings.HasSuffix(out, "\nequal: 300\n") {
		t.Errorf("node run:\n%s", out)
	}

	endless := []string{"run", "numbers", "-d", "--param", "output=" + t.TempDir(), "--param", "count=100000000"}
	id := strings.TrimSpace(must(endless...))
	state := func() (j web.Job) {
		if err := json.Unmarshal([]byte(must("info", id, "--json")), &j); err != nil {
			t.Fatal(err)
		}
		return j
	}
	wait.Until(t, "the job runs", func() bool { return state().State == "RUNNING" })
	if out = must("list", "--running"); !strings.Contains(out, id) {
		t.Errorf("node list:\n%s", out)
	}
	out = must("actors", "--job", id)
	if !strings.Contains(out, "subtask ") {
		t.Fatalf("node actors:\n%s", out)
	}
	var all web.ActorList
	if err := json.Unmarshal([]byte(must("actors", "--job", id, "--kind", "subtask", "--json")), &all); err != nil || len(all.Actors) == 0 {
		t.Fatal(err, all)
	}
	if out = must("actors", "show", shortPID(all.Actors[0].PID)); !strings.Contains(out, all.Actors[0].PID) {
		t.Errorf("node actors show:\n%s", out)
	}
	must("actors", "kill", all.Actors[0].PID, "--panic")
	wait.Until(t, "the job has recovered", func() bool { j := state(); return j.Restarts == 1 && j.State == "RUNNING" })
	if at := must("savepoint", id, "mine"); !strings.HasPrefix(at, "mine/") {
		t.Errorf("node savepoint: %s", at)
	}
	must("rescale", id, "--parallelism", "3")
	wait.Until(t, "three of each run", func() bool {
		j := state()
		return j.State == "RUNNING" && j.Parallelism == 3 && j.Tasks.Running > 0 && j.Tasks.Running%3 == 0
	})
	if out = must("checkpoints", id); !strings.Contains(out, "savepoint") || !strings.Contains(out, "mine/") {
		t.Errorf("node checkpoints:\n%s", out)
	}

	var stopped struct{ Job, Savepoint string }
	if err := json.Unmarshal([]byte(must("stop", "numbers", "--json")), &stopped); err != nil || stopped.Job != id || stopped.Savepoint == "" {
		t.Fatal(err, stopped)
	}
	if j := state(); j.State != "STOPPED" {
		t.Errorf("after node stop it is %s", j.State)
	}
	next := strings.TrimSpace(must(append(endless, "--from-savepoint", stopped.Savepoint)...))
	must("cancel", next)
	if code, _, errOut := node(t, jobs, "cancel", next, "--data-dir", dir); code != 1 || !strings.Contains(errOut, "has ended: it is CANCELLED") {
		t.Errorf("cancelled twice: status %d, %s", code, errOut)
	}
	if out = must("logs", p.Name); !strings.Contains(out, "this node leads") {
		t.Errorf("node logs:\n%s", out)
	}
	if out = must("keys"); !strings.Contains(out, "not encrypted") {
		t.Errorf("node keys:\n%s", out)
	}
}

// shortPID is an end of a PID that only it has.
func shortPID(pid string) string { return pid[strings.LastIndex(pid, "slot/")+len("slot/"):] }
