package node

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/node/nodetest"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

// numbersJob is the job numbers on a cluster of processes.
type numbersJob struct {
	t      *testing.T
	client *client.Client
	id     string
	params map[string]string
}

// submitNumbers starts a job that runs for a minute, and waits until it has committed some output.
func submitNumbers(t *testing.T, parallelism int, nodes ...*nodeProcess) *numbersJob {
	var addresses []string
	for _, n := range nodes {
		addresses = append(addresses, n.at.HTTP)
	}
	c := newClient(t, addresses...)
	j := &numbersJob{t: t, client: c, params: map[string]string{"output": t.TempDir(), "count": "30000", "rate": "500"}}
	wait.Until(t, "there are slots", func() bool {
		tms, err := c.TaskManagers(t.Context())
		return err == nil && len(tms) >= parallelism
	})
	var err error
	if j.id, err = c.Submit(t.Context(), web.Submission{Program: "numbers", Params: j.params, Parallelism: parallelism}); err != nil {
		t.Fatal(err)
	}
	j.checkpointsAdvance()
	return j
}

func (j *numbersJob) until(what string, holds func(web.Job) bool) (info web.Job) {
	j.t.Helper()
	wait.Until(j.t, what, func() (ok bool) {
		var err error
		info, err = j.client.Job(j.t.Context(), j.id)
		return err == nil && holds(info)
	})
	return info
}

func (j *numbersJob) checkpointsAdvance() {
	j.t.Helper()
	seen := map[int64]bool{}
	wait.Until(j.t, "checkpoints complete", func() bool {
		if c, err := j.client.Checkpoints(j.t.Context(), j.id); err == nil && c.Completed != nil {
			seen[int64(c.Completed.ID)] = true
		}
		return len(seen) >= 3
	})
}

// finish reads the rest of the input at full speed, from a savepoint, and checks that each number is there once.
func (j *numbersJob) finish(n *nodeProcess) {
	j.t.Helper()
	run := func(args ...string) string {
		code, out, errOut := node(j.t, nil, append(args, "--data-dir", n.dir)...)
		if code != 0 {
			j.t.Fatalf("%v: status %d\n%s%s", args, code, out, errOut)
		}
		return out
	}
	saved := j.t.TempDir()
	run("stop", j.id, "--savepoint-dir", saved)
	savepoints, _ := filepath.Glob(filepath.Join(saved, "*"))
	run("run", "numbers", "--from-savepoint", savepoints[0],
		"--param", "output="+j.params["output"], "--param", "count="+j.params["count"], "--param", "rate=0")
	if verdict, err := nodetest.Numbers(nil).Verify(j.params); err != nil {
		j.t.Error(verdict, err)
	}
}

func TestJobWaitsForAnUnmountedStore(t *testing.T) {
	t.Parallel()
	store := filepath.Join(t.TempDir(), "store")
	n := startNodeProcess(t, nil, "execution.checkpointing.dir="+store, "execution.checkpointing.interval=200ms")
	j := submitNumbers(t, 1, n)
	n.kill()
	if err := os.Rename(store, store+".away"); err != nil {
		t.Fatal(err)
	}
	n.again(t)
	info := j.until("it says what it waits for", func(info web.Job) bool { return strings.Contains(info.Reason, "waiting for checkpoint") })
	if info.State != "RESTARTING" || !strings.Contains(info.Reason, filepath.Join(store, j.id, "chk-")) {
		t.Errorf("the job is %s: %s", info.State, info.Reason)
	}
	if err := os.Rename(filepath.Join(store+".away", j.id), filepath.Join(store, j.id)); err != nil {
		t.Fatal(err)
	}
	j.until("it resumes", func(info web.Job) bool { return info.State == "RUNNING" })
	j.checkpointsAdvance()
	j.finish(n)
}

func TestNewLeaderAdoptsARunningJob(t *testing.T) { bubble.Test(t, testNewLeaderAdoptsARunningJob) }

func testNewLeaderAdoptsARunningJob(t *testing.T) {
	set := []string{"execution.checkpointing.dir=" + t.TempDir(), "execution.checkpointing.interval=200ms"}
	manager := append(slices.Clone(set), "weir.node.roles=jobmanager", "weir.bootstrap-expect=3")
	managers := []*nodeProcess{startNodeProcess(t, nil, manager...)}
	join := "weir.join=" + managers[0].at.Gossip
	for range 2 {
		managers = append(managers, startNodeProcess(t, nil, append(manager, join)...))
		startNodeProcess(t, nil, append(set, join, "weir.node.roles=taskmanager", "taskmanager.numberOfTaskSlots=1")...)
	}
	j := submitNumbers(t, 2, managers...)
	leader := -1
	wait.Until(t, "somebody leads", func() bool {
		members, _ := j.client.Members(t.Context())
		leader = slices.IndexFunc(managers, func(n *nodeProcess) bool {
			return slices.ContainsFunc(members, func(m web.Member) bool { return m.Leader && m.Name == n.at.Name })
		})
		return leader >= 0
	})
	managers[leader].kill()
	managers = slices.Delete(managers, leader, leader+1)
	wait.Until(t, "the job is adopted", func() bool {
		return strings.Contains(managers[0].log.String()+managers[1].log.String(), "a running job is adopted")
	})
	j.checkpointsAdvance()
	if info := j.until("it runs", func(info web.Job) bool { return info.State == "RUNNING" }); info.Restarts != 0 {
		t.Errorf("%d restarts", info.Restarts)
	}
	j.finish(managers[0])
}
