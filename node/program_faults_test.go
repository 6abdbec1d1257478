package node

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/node/nodetest"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

var workerPID = regexp.MustCompile(`a worker process runs".* pid=(\d+)`)

// workersOf are the worker processes that nodes have started so far.
func workersOf(nodes ...*nodeProcess) (pids []int) {
	for _, n := range nodes {
		for _, m := range workerPID.FindAllStringSubmatch(n.log.String(), -1) {
			pid, _ := strconv.Atoi(m[1]) // digits
			pids = append(pids, pid)
		}
	}
	return pids
}

// living are those of pids that have not ended.
func living(pids []int) (left []int) {
	for _, pid := range pids {
		b, err := os.ReadFile(filepath.Join("/proc", strconv.Itoa(pid), "stat"))
		if err == nil && !strings.Contains(string(b), ") Z ") && syscall.Kill(pid, 0) == nil {
			left = append(left, pid)
		}
	}
	return left
}

// TestProgramUnderFaults: a program runs on three nodes that do not know it, while its worker processes are killed, an actor in one of
// them, one of the nodes, and the leader. Each number is there once, and no process is left.
func TestProgramUnderFaults(t *testing.T) {
	if testing.Short() {
		t.Skip("takes half a minute")
	}
	t.Parallel()
	if _, err := os.Stat("/proc/self/stat"); err != nil {
		t.Skip("looks for processes in /proc")
	}
	store := t.TempDir()
	set := []string{
		"execution.checkpointing.dir=" + store, "execution.checkpointing.interval=200ms", "taskmanager.numberOfTaskSlots=2", "weir.bootstrap-expect=3",
		"weir.gossip.rejoin-interval=200ms", "restart-strategy.type=fixed-delay", "restart-strategy.fixed-delay.attempts=50", "restart-strategy.fixed-delay.delay=10ms",
		"cluster.evenly-spread-out-slots=true",
	}
	first := startNodeProcess(t, nil, set...)
	nodes := []*nodeProcess{first}
	for range 2 {
		nodes = append(nodes, startNodeProcess(t, nil, append(set, "weir.join="+first.at.Gossip)...))
	}
	var addresses []string
	for _, n := range nodes {
		addresses = append(addresses, n.at.HTTP)
	}
	c := newClient(t, addresses...)
	ctx := t.Context()
	wait.Until(t, "all are there", func() bool {
		tms, err := c.TaskManagers(ctx)
		return err == nil && len(tms) == 3
	})
	e, err := c.Upload(ctx, os.Args[0], false)
	if err != nil {
		t.Fatal(err)
	}
	out := t.TempDir()
	params := map[string]string{"output": out, "count": "1000000000", "rate": "2000"}
	id, err := c.Submit(ctx, web.Submission{Program: "numbers", Executable: e.Digest, Params: params, Parallelism: 2})
	if err != nil {
		t.Fatal(err)
	}
	runs := func(what string) {
		t.Helper()
		begun := time.Now()
		wait.Until(t, what+": it runs, with a checkpoint since", func() bool {
			k, err := c.Checkpoints(ctx, id)
			j, err2 := c.Job(ctx, id)
			return err == nil && err2 == nil && j.State == "RUNNING" && k.Completed != nil && k.Completed.Triggered.Std().After(begun)
		})
	}
	runs("at first")
	pids := living(workersOf(nodes...))
	if len(pids) != 2 {
		t.Fatalf("%d worker processes run", len(pids))
	}
	_ = syscall.Kill(pids[0], syscall.SIGKILL)
	runs("after kill -9 of a worker")
	for _, kind := range []string{"worker", "subtask"} {
		all, err := c.Actors(ctx, client.ActorQuery{Job: id, Kind: kind})
		if err != nil || len(all.Actors) == 0 {
			t.Fatalf("no %s in the tree: %v", kind, err)
		}
		if err := c.KillActor(ctx, all.Actors[0].PID, web.Kill{Mode: web.Panic}); err != nil {
			t.Fatal(err)
		}
		runs("after a panic of " + all.Actors[0].PID)
	}
	members, err := c.Members(ctx)
	if err != nil {
		t.Fatal(err)
	}
	for _, n := range nodes {
		for _, m := range members {
			if m.Leader && m.Name == n.at.Name {
				n.kill()
			}
		}
	}
	runs("after the leader was killed")
	if _, err := c.Stop(ctx, id, web.Stop{Drain: true}); err != nil {
		t.Fatal(err)
	}
	if j, err := c.Await(ctx, id, nil); err != nil || j.State != "FINISHED" {
		t.Fatalf("%+v %v", j, err)
	}
	eachOnce(t, out)
	wait.Until(t, "no worker process is left", func() bool { return len(living(workersOf(nodes...))) == 0 })
}

// eachOnce checks that the files of a job hold the numbers from 0 on, each of them once.
func eachOnce(t *testing.T, dir string) {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(dir, "part-*"))
	if err != nil || len(names) == 0 {
		t.Fatalf("there is no output: %v", err)
	}
	var all []int64
	for _, name := range names {
		b, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(b)) {
			var v nodetest.Number
			if err := json.Unmarshal([]byte(line), &v); err != nil {
				t.Fatalf("%s: %q: %v", name, line, err)
			}
			all = append(all, v.N)
		}
	}
	slices.Sort(all)
	for i, n := range all {
		if n != int64(i) {
			t.Fatalf("of %d numbers, number %d is %d", len(all), i, n)
		}
	}
}
