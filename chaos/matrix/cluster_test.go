//go:build linux

package matrix

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/launch"
	"github.com/weirstream/weir/internal/portblock"
	"github.com/weirstream/weir/internal/testing/servertest"
	"github.com/weirstream/weir/internal/testing/wait"
)

// A build is the environment variable that names a binary of weir.
type build string

const (
	current  build = "WEIR_TEST_NODE"
	released build = "WEIR_TEST_RELEASED_NODE"
)

func (b build) path() string { return os.Getenv(string(b)) }

// cluster is three nodes with both roles, and a database for their jobs.
type cluster struct {
	dir      string
	launcher *launch.Launcher
	nodes    []*node
	db       *servertest.Database
	build    build // of all nodes; "" before their start, and after a failure that may have left some down
	store    string
}

type node struct {
	*launch.Process
	dir  string
	port int // the first of its block
}

func (n *node) http() string   { return portblock.Address(n.port) }
func (n *node) gossip() string { return portblock.Address(n.port + 1) }
func (n *node) sqlPort() int   { return n.port + 5 }

func newCluster(t *testing.T) *cluster {
	c := &cluster{db: servertest.Postgres(t), launcher: launch.New()}
	var err error
	c.dir, err = os.MkdirTemp("", "weir-matrix-")
	must(t, err)
	for i := range 3 {
		c.nodes = append(c.nodes, &node{dir: fmt.Sprint(c.dir, "/node", i), port: portblock.For(t)})
	}
	t.Cleanup(func() {
		c.destroy(t)
		c.launcher.Close()
		if t.Failed() {
			t.Log("the logs of the nodes and of the commands, and the jobs' files, are in", c.dir)
		} else {
			os.RemoveAll(c.dir)
		}
	})
	for _, b := range []build{current, released} {
		if b.path() != "" {
			must(t, os.Mkdir(filepath.Join(c.dir, string(b)), 0o755))
			must(t, os.Symlink(b.path(), filepath.Join(c.dir, string(b), "weir")))
		}
	}
	return c
}

// destroy kills all nodes, and deletes their data directories.
func (c *cluster) destroy(t *testing.T) {
	for _, n := range c.nodes {
		if n.Process != nil {
			n.Kill()
		}
	}
	for _, n := range c.nodes {
		wait.For(t, "the workers have released the data directory", func() error { return os.RemoveAll(n.dir) })
	}
}

// create replaces the cluster by an empty one.
func (c *cluster) create(t *testing.T, b build) {
	c.destroy(t)
	var err error
	c.store, err = os.MkdirTemp(c.dir, "checkpoints-")
	must(t, err)
	for _, n := range c.nodes {
		c.start(t, n, b, "--bootstrap-expect", "3")
	}
	c.awaitNodes(t)
	c.build = b
}

func (c *cluster) start(t *testing.T, n *node, b build, more ...string) {
	var others []string
	for _, other := range c.nodes {
		if other != n {
			others = append(others, other.gossip())
		}
	}
	// One node has slots for all jobs, as it must in a rolling upgrade.
	args := append([]string{b.path(), "start", "--data-dir", n.dir, "--slots", "32", "--join", strings.Join(others, ",")}, more...)
	for i, key := range []string{"rest.port", "weir.gossip.port", "weir.control.port", "weir.raft.port", "taskmanager.data.port"} {
		args = append(args, "-D", fmt.Sprint(key, "=", n.port+i))
	}
	args = append(args, "-D", "execution.checkpointing.dir="+c.store, "-D", "execution.checkpointing.interval=1s",
		"-D", "restart-strategy.exponential-delay.max-backoff=2s", "-D", fmt.Sprint("weir.postgres.port=", n.sqlPort()))
	var err error
	n.Process, err = c.launcher.Start(filepath.Base(n.dir), launch.Command{Args: args, Env: []string{"TMPDIR=" + c.dir}}, n.dir+".log")
	must(t, err)
}

func (c *cluster) awaitNodes(t *testing.T) {
	for _, n := range c.nodes {
		eventually(t, n.Name+" is one of three voters", func() error {
			c.checkNodes(t)
			out, err := c.try(current, "weir members --node "+n.http())
			if err == nil && !strings.Contains(out, "running: 3 of 3") {
				err = fmt.Errorf("the members are\n%s", out)
			}
			return err
		})
	}
}

func (c *cluster) checkNodes(t *testing.T) {
	for _, n := range c.nodes {
		if how, ended := n.Ended(); ended {
			t.Fatalf("%s has ended with %s:\n%s", n.Name, how, n.Tail())
		}
	}
}

// try runs a command line in which weir is the build b, and returns its standard output. An error has all its output.
func (c *cluster) try(b build, line string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), *patience)
	defer cancel()
	var addresses []string
	for _, n := range c.nodes {
		addresses = append(addresses, n.http())
	}
	var out, errOut strings.Builder
	cmd := exec.CommandContext(ctx, "sh", "-c", "exec "+line)
	cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.WaitDelay = c.dir, &out, &errOut, 10*time.Second
	cmd.Env = append(os.Environ(), "WEIR_NODE="+strings.Join(addresses, ","), "PATH="+filepath.Join(c.dir, string(b))+":"+os.Getenv("PATH"))
	began := time.Now()
	err := cmd.Run()
	if !strings.HasSuffix(line, "--json") {
		c.record(fmt.Sprintf("%s, %.1f s, %s$ %s\n%s%.1000s\n", began.Format(time.TimeOnly), time.Since(began).Seconds(), b, line, &errOut, &out))
	}
	if err != nil {
		return "", &commandError{line, out.String() + errOut.String(), err}
	}
	return out.String(), nil
}

type commandError struct {
	line, message string
	cause         error
}

func (e *commandError) Error() string { return fmt.Sprintf("%s: %v\n%s", e.line, e.cause, e.message) }

func (c *cluster) record(text string) {
	if log, err := os.OpenFile(c.dir+"/commands.log", os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644); err == nil { // only for diagnosis
		log.WriteString(text)
		log.Close()
	}
}

func (c *cluster) do(t *testing.T, line string) string {
	t.Helper()
	out, err := c.try(current, line)
	must(t, err)
	return out
}

// ask decodes the JSON of a command that changes nothing. It repeats one that fails, as during an election.
func ask[T any](t *testing.T, c *cluster, line string) (answer T) {
	t.Helper()
	var out string
	eventually(t, "the cluster answers", func() (err error) {
		out, err = c.try(current, line+" --json")
		return err
	})
	must(t, json.Unmarshal([]byte(out), &answer))
	return answer
}

func eventually(t *testing.T, what string, try func() error) {
	t.Helper()
	err := wait.Within(*patience, func() error {
		err := try()
		if err != nil {
			wait.Elapse(400 * time.Millisecond) // most attempts start a process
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
