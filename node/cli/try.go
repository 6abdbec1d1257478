package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/weirstream/weir/internal/units"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/node/settings"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

// tryFlags are the flags of node try.
type tryFlags struct {
	nodes       int
	parallelism int
	params      []string
	killAfter   time.Duration
	dir         string
}

// tryCommand shows a cluster to somebody who has none: it starts one, runs a job on it, and kills a node under the job.
func tryCommand(jobs []registry.Job) *cobra.Command {
	var f tryFlags
	c := &cobra.Command{
		Use: "try JOB", Short: "Demonstrate recovery: start a local cluster, run a job, and kill -9 a node", Args: cobra.ArbitraryArgs,
		Long: "Start a cluster of processes on this machine: one jobmanager, which is also a taskmanager, and further\n" +
			"taskmanagers. Run a job on it, kill -9 one of the job's taskmanagers, and show the recovery. Finally, compare\n" +
			"the committed output with a sequential computation.",
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) != 1 {
				return usageError{fmt.Errorf("node try takes the name of one job, not %d: node jobs lists them", len(args))}
			}
			job, err := registry.Find(jobs, args[0])
			if err != nil {
				return err
			}
			params, err := job.Values(f.params)
			if err != nil {
				return err
			}
			if f.nodes < 2 || f.parallelism < 1 {
				return usageError{errors.New("--nodes must be 2 or more, and --parallelism 1 or more")}
			}
			ctx, cancel := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
			defer cancel()
			return f.try(ctx, c.OutOrStdout(), job, params)
		},
	}
	fl := c.Flags()
	fl.IntVar(&f.nodes, "nodes", 3, "processes")
	fl.IntVar(&f.parallelism, "parallelism", 2, "number of subtasks per operator")
	fl.StringArrayVar(&f.params, "param", nil, "a job parameter, as name=value; may be repeated")
	fl.DurationVar(&f.killAfter, "kill-after", 10*time.Second, "kill a taskmanager after this long; 0 kills none")
	fl.StringVar(&f.dir, "dir", "", "directory for the nodes' data; by default a temporary one, which is removed on exit")
	completeParams(c, jobs)
	return c
}

func (f *tryFlags) try(ctx context.Context, out io.Writer, job registry.Job, params map[string]string) error {
	dir := f.dir
	if dir == "" {
		made, err := os.MkdirTemp("", "weir-")
		if err != nil {
			return err
		}
		defer os.RemoveAll(made) // it is in the system's temporary directory
		dir = made
	}
	for k, v := range params { // the nodes have the same working directory, but a person may have typed ~ or ..
		if k == "output" && v != "" {
			abs, err := filepath.Abs(v)
			if err != nil {
				return err
			}
			params[k] = abs
		}
	}
	t := &trial{out: out, dir: dir, begun: time.Now(), slots: f.parallelism}
	defer t.end()
	if err := t.start(ctx, f.nodes); err != nil {
		return err
	}
	id, err := t.c.Submit(ctx, web.Submission{Program: job.Name, Params: params, Parallelism: f.parallelism})
	if err != nil {
		return err
	}
	t.say("submitted %s with parallelism %d", id, f.parallelism)
	t.say("web UI: http://%s/#/jobs/%s", t.nodes[0].at.HTTP, id)
	ended := make(chan error, 1)
	var last web.Job
	go func() { // ends with the job, or with ctx
		var err error
		last, err = t.c.Await(ctx, id, nil)
		ended <- err
	}()
	if err := t.watch(ctx, id, f.killAfter, ended); err != nil {
		return err
	}
	if last.State != "FINISHED" {
		return fmt.Errorf("job %s is %s: %s", id, last.State, last.Reason)
	}
	t.say("%s: attempt %d, %d restarts", last.State, last.Attempt&(1<<32-1), last.Restarts)
	if job.Verify == nil {
		return nil
	}
	verdict, err := job.Verify(params)
	if err != nil {
		return fmt.Errorf("the output differs from the sequential computation: %w", err)
	}
	fmt.Fprintln(out, verdict)
	return nil
}

// trial is a cluster of processes that this one has started.
type trial struct {
	out   io.Writer
	dir   string
	begun time.Time
	slots int // of each node
	nodes []*trialNode
	c     *client.Client
}

type trialNode struct {
	cmd  *exec.Cmd
	log  *os.File
	at   settings.Addresses
	dead bool
}

func (t *trial) say(format string, a ...any) {
	fmt.Fprintf(t.out, "%6.1fs  %s\n", time.Since(t.begun).Seconds(), fmt.Sprintf(format, a...))
}

const (
	// nodeTimeout is how long a node may take to be ready.
	nodeTimeout = 15 * time.Second
	// lookEvery is how often it is asked meanwhile.
	lookEvery = 10 * time.Millisecond
)

func (t *trial) start(ctx context.Context, nodes int) error {
	for i := range nodes {
		if err := t.startNode(ctx, i); err != nil {
			return err
		}
	}
	c, err := client.New(client.Config{Addresses: []string{t.nodes[0].at.HTTP}})
	if err != nil {
		return err
	}
	t.c = c
	return t.until(ctx, "all taskmanagers have registered", func() (bool, error) {
		tms, err := c.TaskManagers(ctx)
		return len(tms) == nodes, err
	})
}

func (t *trial) startNode(ctx context.Context, i int) error {
	exe, err := os.Executable()
	if err != nil {
		return err
	}
	data := filepath.Join(t.dir, fmt.Sprintf("node-%d", i))
	if err := os.MkdirAll(data, 0o755); err != nil {
		return err
	}
	args := []string{"start", "--data-dir", data, "--slots", fmt.Sprint(t.slots)}
	for _, k := range []string{"weir.gossip.port", "weir.control.port", "weir.raft.port", "taskmanager.data.port", "rest.port"} {
		args = append(args, "-D", k+"=0")
	}
	args = append(args, "-D", "execution.checkpointing.dir="+filepath.Join(t.dir, "checkpoints"), "-D", "execution.checkpointing.interval=1s",
		"-D", "cluster.evenly-spread-out-slots=true")
	role := "jobmanager and taskmanager"
	if i > 0 {
		args = append(args, "--join", t.nodes[0].at.Gossip, "--roles", "taskmanager")
		role = "taskmanager"
	}
	log, err := os.Create(filepath.Join(t.dir, fmt.Sprintf("node-%d.log", i)))
	if err != nil {
		return err
	}
	n := &trialNode{cmd: exec.Command(exe, args...), log: log}
	n.cmd.Stdout, n.cmd.Stderr = log, log
	if err := n.cmd.Start(); err != nil {
		return err
	}
	begun := time.Now()
	t.nodes = append(t.nodes, n)
	err = t.until(ctx, fmt.Sprintf("node %d is up (its log is %s)", i, log.Name()), func() (bool, error) {
		b, err := os.ReadFile(filepath.Join(data, settings.AddressesFile))
		return err == nil && json.Unmarshal(b, &n.at) == nil && n.at.PID == n.cmd.Process.Pid, nil
	})
	if err == nil {
		t.say("node %d, %s, is process %d, HTTP at %s (%d ms)", i, role, n.at.PID, n.at.HTTP, time.Since(begun).Milliseconds())
	}
	return err
}

func (t *trial) until(ctx context.Context, what string, done func() (bool, error)) error {
	ctx, cancel := context.WithTimeout(ctx, nodeTimeout)
	defer cancel()
	tick := time.NewTicker(lookEvery)
	defer tick.Stop()
	var last error
	for {
		ok, err := done()
		if ok && err == nil {
			return nil
		}
		last = err
		select {
		case <-ctx.Done():
			return fmt.Errorf("timed out waiting until %s: %w", what, errors.Join(last, ctx.Err()))
		case <-tick.C:
		}
	}
}

// sayEvery is how often the progress of the job is told.
const sayEvery = 2 * time.Second

// watch tells how the job goes, and kills a node under it.
func (t *trial) watch(ctx context.Context, id string, killAfter time.Duration, ended <-chan error) error {
	tick := time.NewTicker(sayEvery)
	defer tick.Stop()
	var kill <-chan time.Time
	if killAfter > 0 {
		kill = time.After(killAfter)
	}
	for {
		select {
		case err := <-ended:
			return err
		case <-tick.C:
			j, err := t.c.Job(ctx, id)
			if err == nil {
				t.say("%s%s", j.State, progress(j))
			}
		case <-kill:
			if err := t.kill(ctx, id); err != nil {
				return err
			}
		}
	}
}

// progress says how much the steps of a job have done.
func progress(j web.Job) string {
	var parts []string
	for _, v := range j.Titled().Vertices {
		var in, out int64
		for _, s := range v.Subtasks {
			in, out = in+s.RecordsIn, out+s.RecordsOut
		}
		parts = append(parts, fmt.Sprintf("%s: %s in, %s out", v.Name, units.Count(in), units.Count(out)))
	}
	if len(parts) == 0 {
		return ""
	}
	return "   " + strings.Join(parts, "; ")
}

// kill ends the last taskmanager that works for the job, as kill -9 does, and measures how long the job is away.
func (t *trial) kill(ctx context.Context, id string) error {
	before, err := t.c.Job(ctx, id)
	if err != nil {
		return err
	}
	n, err := t.working(ctx)
	if err != nil {
		return err
	}
	t.say("kill -9 %d: %s", n.at.PID, n.at.Name)
	at := time.Now()
	n.dead = true
	if err := n.cmd.Process.Kill(); err != nil {
		return err
	}
	_ = n.cmd.Wait() // it was killed
	return t.until(ctx, "the job runs again", func() (bool, error) {
		j, err := t.c.Job(ctx, id)
		// It is asked again until the timeout.
		if err != nil || j.State != "RUNNING" && j.State != "DRAINING" && !j.State.Terminal() || j.Restarts == before.Restarts {
			return false, nil
		}
		t.say("recovered in %d ms: %s on the remaining nodes", time.Since(at).Milliseconds(), j.State)
		return true, nil
	})
}

// working is a taskmanager with slots in use that is not the jobmanager too.
func (t *trial) working(ctx context.Context) (*trialNode, error) {
	tms, err := t.c.TaskManagers(ctx)
	if err != nil {
		return nil, err
	}
	for _, tm := range tms {
		for _, n := range t.nodes[1:] {
			if tm.Address == n.at.Control && tm.Free < tm.Slots {
				return n, nil
			}
		}
	}
	return nil, errors.New("the job runs on no taskmanager that can be killed: raise --parallelism")
}

// end ends all processes: those that do not listen, hard.
func (t *trial) end() {
	for _, n := range t.nodes {
		if !n.dead {
			_ = n.cmd.Process.Signal(os.Interrupt) // it may be gone
		}
	}
	for _, n := range slices.Backward(t.nodes) {
		if n.dead {
			continue
		}
		hard := time.AfterFunc(nodeTimeout/3, func() { _ = n.cmd.Process.Kill() }) // it may be gone
		_ = n.cmd.Wait()                                                           // it was told to end
		hard.Stop()
	}
	for _, n := range t.nodes {
		n.log.Close() // the node has written through its own descriptor
	}
}
