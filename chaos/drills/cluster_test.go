//go:build linux

package drills

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/launch"
	"github.com/weirstream/weir/internal/portblock"
	"github.com/weirstream/weir/internal/testing/wait"
)

// cluster is some nodes, and the Prometheus that watches them.
type cluster struct {
	owner      *testing.T
	dir        string
	launcher   *launch.Launcher
	nodes      []*node
	prometheus string // its URL
}

type node struct {
	*launch.Process
	command launch.Command
	port    int // the first of its block
}

func binary() string { return os.Getenv("WEIR_TEST_NODE") }

func needsDrills(t *testing.T) {
	if os.Getenv("WEIR_TEST_DRILLS") == "" {
		t.Skip("needs Prometheus, PostgreSQL and a node: run make drills")
	}
}

// newCluster starts a node for each string of flags, and a Prometheus whose rules are speedup times as fast.
func newCluster(t *testing.T, speedup int, flags ...string) *cluster {
	dir, err := os.MkdirTemp("", "weir-drills-")
	must(t, err)
	c := &cluster{owner: t, dir: dir, launcher: launch.New()}
	t.Cleanup(func() {
		c.launcher.Close()
		if t.Failed() {
			t.Log("the logs are in", dir)
		} else {
			os.RemoveAll(dir)
		}
	})
	for i, own := range flags {
		n := &node{port: portblock.For(t)}
		args := []string{binary(), "start", "--data-dir", fmt.Sprint(dir, "/node", i), "-D", "execution.checkpointing.interval=2s",
			"-D", "restart-strategy.exponential-delay.max-backoff=3s", "-D", "parallelism.default=1"}
		if !strings.Contains(own, "checkpointing.dir") {
			args = append(args, "-D", "execution.checkpointing.dir="+dir+"/store")
		}
		for k, key := range []string{"rest.port", "weir.gossip.port", "weir.control.port", "weir.raft.port", "taskmanager.data.port"} {
			args = append(args, "-D", fmt.Sprint(key, "=", n.port+k))
		}
		// With one core, a single subtask saturates a node.
		n.command = launch.Command{Args: append(args, strings.Fields(own)...), Env: []string{"GOMAXPROCS=1", "TZ=UTC", "TMPDIR=" + dir}}
		c.nodes = append(c.nodes, n)
	}
	for i, n := range c.nodes {
		if i > 0 || strings.Contains(flags[0], "--bootstrap-expect") {
			n.command.Args = append(n.command.Args, "--join", portblock.Address(c.nodes[(i+1)%len(c.nodes)].port+1))
		}
		c.start(n)
	}
	eventually(t, "the cluster has a leader", func() error {
		_, err := c.try("list")
		return err
	})
	c.startPrometheus(speedup)
	return c
}

func (c *cluster) start(n *node) {
	n.Process = c.spawn(c.owner, fmt.Sprint("node-", n.port), n.command)
}

// spawn starts a process that ends with t.
func (c *cluster) spawn(t *testing.T, name string, command launch.Command) *launch.Process {
	p, err := c.launcher.Start(name, command, filepath.Join(c.dir, name+".log"))
	must(t, err)
	t.Cleanup(func() {
		p.Kill()
		if strings.Contains(read(t, p.Log), "panic") { // supervision would hide it
			t.Error("there is a panic in", p.Log)
		}
	})
	return p
}

func (c *cluster) addresses() (all []string) {
	for _, n := range c.nodes {
		all = append(all, portblock.Address(n.port))
	}
	return all
}

func (c *cluster) command(args ...string) launch.Command {
	return launch.Command{Args: append([]string{binary()}, args...), Env: []string{"TZ=UTC", "WEIR_NODE=" + strings.Join(c.addresses(), ",")}}
}

// try runs weir, and returns all its output.
func (c *cluster) try(args ...string) (string, error) { return run(c.command(args...), "") }

func run(c launch.Command, input string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), *patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, c.Args[0], c.Args[1:]...)
	cmd.Env, cmd.Stdin = append(os.Environ(), c.Env...), strings.NewReader(input)
	out, err := cmd.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%.100q: %w\n%s", c.Args[1:], err, out)
	}
	return string(out), err
}

func eventually(t *testing.T, what string, try func() error) {
	t.Helper()
	err := wait.Within(*patience, func() error {
		err := try()
		if err != nil {
			wait.Elapse(2 * time.Second) // many drills poll at once
		}
		return err
	})
	if err != nil {
		t.Fatalf("timed out waiting until %s: %v", what, err)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
