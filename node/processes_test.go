package node

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/heapgoal"
	"github.com/weirstream/weir/internal/portblock"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/internal/timerwake"
	"github.com/weirstream/weir/node/cli"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/node/internal/server"
	"github.com/weirstream/weir/node/nodetest"
	"github.com/weirstream/weir/node/programs"
	"github.com/weirstream/weir/node/settings"
	"github.com/weirstream/weir/web"
)

// asNode has this test's binary be a node with job numbers.
const asNode = "WEIR_TEST_AS_NODE"

// asPlatform has it take itself for one of another system or processor.
const asPlatform = "WEIR_TEST_AS_PLATFORM"

func TestMain(m *testing.M) {
	if programs.Asked() {
		os.Exit(serveTestProgram())
	}
	if p := os.Getenv(asPlatform); p != "" {
		proc.Platform = p
	}
	if os.Getenv(withStagedJob) != "" {
		os.Exit(cli.Execute([]Job{stagedJob}, server.Run, os.Args[1:], os.Stdout, os.Stderr))
	}
	if os.Getenv(asNode) != "" {
		os.Exit(cli.Execute([]Job{nodetest.Numbers(nil)}, server.Run, os.Args[1:], os.Stdout, os.Stderr))
	}
	// Commands listen for signals and start timerwake. The goroutines of both serve the process, and must not be in a bubble.
	timerwake.Start()
	first := make(chan os.Signal, 1)
	signal.Notify(first, syscall.SIGHUP)
	signal.Stop(first)
	heapgoal.Set() // as in a node's own process
	// Tests outside of bubbles mostly wait, so more of them run at once than there are cores. The flag overrides this.
	if err := flag.Set("test.parallel", strconv.Itoa(max(runtime.GOMAXPROCS(0), 4))); err != nil {
		panic(err)
	}
	os.Exit(m.Run())
}

// nodeProcess is a node in a process of its own. In a bubble it is a node on a host of its own instead, without cmd.
type nodeProcess struct {
	dir string
	cmd *exec.Cmd
	at  settings.Addresses
	log *logLines

	env, args []string
	inBubble  *server.Server
}

// startNodeProcess starts a process, and waits until it has written down where it is reached.
func startNodeProcess(t *testing.T, env []string, define ...string) *nodeProcess {
	t.Helper()
	n := &nodeProcess{dir: filepath.Join(t.TempDir(), "data"), log: &logLines{}}
	args := []string{"start", "--data-dir", n.dir}
	port := portblock.For(t) // they stay the node's while it is down
	for _, key := range proc.PortKeys {
		args = append(args, "-D", fmt.Sprint(key, "=", port))
		port++
	}
	for _, d := range define {
		args = append(args, "-D", d)
	}
	n.start(t, append(append(os.Environ(), asNode+"=1"), env...), args)
	t.Cleanup(func() {
		n.kill()
		if t.Failed() {
			t.Logf("log of %s:\n%s", n.at.Name, n.log)
		}
	})
	return n
}

// again starts a node that was killed once more at its old addresses, as whatever supervises it would.
func (n *nodeProcess) again(t *testing.T) {
	t.Helper()
	n.start(t, n.env, n.args)
}

func (n *nodeProcess) start(t *testing.T, env, args []string) {
	t.Helper()
	_ = os.Remove(filepath.Join(n.dir, settings.AddressesFile)) // a process that was killed has left its own
	n.env, n.args = env, args
	if err := n.launch(t); err != nil {
		t.Fatal(err)
	}
	wait.Until(t, "the process says where it is", func() bool {
		b, err := os.ReadFile(filepath.Join(n.dir, settings.AddressesFile))
		return err == nil && json.Unmarshal(b, &n.at) == nil && n.at.HTTP != ""
	})
}

func (n *nodeProcess) launch(t *testing.T) error {
	if !bubble.Inside(t) {
		n.cmd = exec.Command(os.Args[0], n.args...)
		n.cmd.Env, n.cmd.Stderr = n.env, n.log
		return n.cmd.Start()
	}
	start := func(set *settings.Settings, jobs []Job, log io.Writer) (err error) {
		n.inBubble, err = startServer(t, &testClock{}, set, jobs, log)
		return err
	}
	if cli.Execute([]Job{nodetest.Numbers(nil)}, start, n.args, n.log, n.log) != 0 {
		return errors.New(n.log.String())
	}
	return nil
}

// kill ends it at once, if it has not ended. In a bubble that is so for its peers; its files are closed in order.
func (n *nodeProcess) kill() {
	if n.inBubble != nil {
		n.inBubble.Network.(*bubble.Host).Crash()
		n.inBubble.Close()
		return
	}
	_ = n.cmd.Process.Kill() // it may have ended
	_ = n.cmd.Wait()
}

// s3Server starts tools/testservers/cmd/s3server with buckets. Without its binary the test is skipped.
func s3Server(t *testing.T, buckets ...string) (endpoint string) {
	t.Helper()
	binary := os.Getenv("WEIR_S3_SERVER")
	if binary == "" {
		t.Skip("needs a real S3 server: run make test-all, or name its binary in WEIR_S3_SERVER")
	}
	cmd := exec.Command(binary, "-bucket", strings.Join(buckets, ","))
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	var complaints bytes.Buffer // read after the server has ended
	cmd.Stderr = &complaints
	if err := cmd.Start(); err != nil {
		t.Fatalf("WEIR_S3_SERVER: %v", err)
	}
	stop := sync.OnceFunc(func() {
		_ = in.Close() // it ends when its stdin does
		_ = cmd.Wait()
	})
	t.Cleanup(stop)
	lines := bufio.NewReader(out)
	line, err := lines.ReadString('\n')
	if err != nil {
		stop()
		t.Fatalf("the S3 server has not said where it is: %v %s", err, complaints.String())
	}
	go func() { _, _ = io.Copy(io.Discard, lines) }() // ends with the server
	return strings.TrimSpace(line)
}

// TestClusterOnS3: a cluster of processes keeps its checkpoints in a bucket. A taskmanager is killed, the job goes on on the spare
// one; it is stopped with a savepoint in another bucket, and goes on from there to its end. Each number is there once.
func TestClusterOnS3(t *testing.T) {
	t.Parallel()
	endpoint := s3Server(t, "checkpoints", "archive")
	env := []string{"AWS_ACCESS_KEY_ID=weir", "AWS_SECRET_ACCESS_KEY=weir-secret", "AWS_REGION=us-east-1"}
	common := []string{
		"execution.checkpointing.dir=s3://checkpoints/weir", "execution.checkpointing.interval=200ms", "s3.endpoint=" + endpoint,
		"s3.path.style.access=true", "taskmanager.numberOfTaskSlots=1", "restart-strategy.type=fixed-delay",
		"restart-strategy.fixed-delay.attempts=20", "restart-strategy.fixed-delay.delay=10ms",
	}
	lead := startNodeProcess(t, env, append(common, "weir.node.roles=jobmanager")...)
	var workers []*nodeProcess
	for range 3 {
		workers = append(workers, startNodeProcess(t, env, append(common, "weir.node.roles=taskmanager", "weir.join="+lead.at.Gossip)...))
	}
	must := func(into any, args ...string) {
		t.Helper()
		code, out, errOut := node(t, nil, append(args, "--json", "--data-dir", lead.dir)...)
		if code != 0 || json.Unmarshal([]byte(out), into) != nil {
			t.Fatalf("node %s: status %d\n%s%s\nlog of the leader:\n%s", strings.Join(args, " "), code, out, errOut, lead.log)
		}
	}
	wait.Until(t, "three slots are there", func() bool {
		code, out, _ := node(t, nil, "members", "--data-dir", lead.dir)
		return code == 0 && strings.Count(out, "taskmanager") >= 3
	})
	params := map[string]string{"output": t.TempDir(), "count": "30000"}
	submit := []string{"run", "numbers", "-d", "--parallelism", "2", "--param", "output=" + params["output"], "--param", "count=" + params["count"]}
	var job web.Submitted
	must(&job, append(submit, "--param", "rate=500")...) // a minute
	state := func() (j web.Job) {
		must(&j, "info", job.ID)
		return j
	}
	checkpoints := func() (c web.Checkpoints) {
		must(&c, "checkpoints", job.ID)
		return c
	}
	host := ""
	wait.Until(t, "there is a checkpoint, and it is known where subtasks are", func() bool {
		if j := state(); len(j.Vertices) > 0 {
			host = j.Vertices[0].Subtasks[0].Host
		}
		return host != "" && checkpoints().Completed != nil
	})
	begun := time.Now()
	i := slices.IndexFunc(workers, func(w *nodeProcess) bool { return w.at.Control == host })
	if i < 0 {
		t.Fatalf("the first subtask is at %q", host)
	}
	workers[i].kill()
	var j web.Job
	defer func() {
		if t.Failed() {
			t.Logf("the job: %+v\nlog of the leader:\n%s", j, lead.log)
		}
	}()
	wait.Until(t, "it resumes from a checkpoint in the bucket", func() bool {
		j = state()
		return j.Restarts >= 1 && j.State == "RUNNING" && checkpoints().Restored != nil && j.Vertices[0].Subtasks[0].Host != host
	})
	t.Logf("it runs again %v after the kill", time.Since(begun).Round(time.Millisecond))

	var at, stopped struct{ Job, Savepoint string }
	must(&at, "savepoint", job.ID, "s3://archive/kept")
	must(&stopped, "stop", job.ID, "--savepoint-dir", "s3://archive/stopped/")
	for _, d := range []struct{ Job, Savepoint string }{at, stopped} {
		if !strings.HasPrefix(d.Savepoint, "s3://archive/") {
			t.Errorf("a savepoint in %s", d.Savepoint)
		}
	}
	for dir, want := range map[string]string{"s3://no-such-bucket/x": "no-such-bucket", "s3://A/x": "cannot be a bucket"} {
		code, _, errOut := node(t, nil, append(submit, "--from-savepoint", dir, "--data-dir", lead.dir)...)
		if code != cli.ExitUsage || !strings.Contains(errOut, want) {
			t.Errorf("from %s: status %d, %s", dir, code, errOut)
		}
	}
	must(&job, append(submit, "--param", "rate=0", "--from-savepoint", stopped.Savepoint)...)
	wait.Until(t, "it comes to its end", func() bool { return state().State.Terminal() })
	if j = state(); j.State != "FINISHED" || j.Config.FromSavepoint != stopped.Savepoint {
		t.Errorf("%s: %s, from %s", j.State, j.Reason, j.Config.FromSavepoint)
	}
	if verdict, err := nodetest.Numbers(nil).Verify(params); err != nil {
		t.Error(verdict, err)
	}
}
