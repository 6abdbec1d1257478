//go:build unix

package node

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/weirstream/weir/internal/portblock"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/node/nodetest"
	"github.com/weirstream/weir/web"
)

func listening(port int) bool {
	c, err := net.Dial("tcp", fmt.Sprint("127.0.0.1:", port))
	if err == nil {
		_ = c.Close()
	}
	return err == nil
}

// A running job takes a new interval and restart strategy, a taskmanager takes a reporter, and all of it outlives the leader.
func TestConfigSet(t *testing.T) { bubble.Test(t, testConfigSet) }

func testConfigSet(t *testing.T) {
	set := []string{"execution.checkpointing.dir=" + t.TempDir(), "execution.checkpointing.interval=1h", "restart-strategy.type=none"}
	manager := append(slices.Clip(set), "weir.bootstrap-expect=3", "weir.node.roles=jobmanager", "weir.gossip.rejoin-interval=200ms")
	nodes := []*nodeProcess{startNodeProcess(t, nil, manager...)}
	join := "weir.join=" + nodes[0].at.Gossip
	nodes = append(nodes, startNodeProcess(t, nil, append(manager, join)...), startNodeProcess(t, nil, append(manager, join)...))
	worker := startNodeProcess(t, nil, append(set, join, "weir.node.roles=taskmanager")...)
	c := newClient(t, nodes[0].at.HTTP, nodes[1].at.HTTP, nodes[2].at.HTTP)
	wait.Until(t, "the taskmanager is there", func() bool {
		tms, err := c.TaskManagers(t.Context())
		return err == nil && len(tms) == 1
	})
	id, err := c.Submit(t.Context(), web.Submission{
		Program: "numbers", Params: map[string]string{"output": t.TempDir(), "count": "1000000000", "rate": "100"},
	})
	if err != nil {
		t.Fatal(err)
	}
	config := func(status int, want string, args ...string) {
		t.Helper()
		code, out, errOut := node(t, nil, slices.Concat([]string{"config"}, args, []string{"--data-dir", worker.dir})...)
		if (code == 0) != (status == 0) || !strings.Contains(out+errOut, want) {
			t.Fatalf("config %v: status %d, want %q in: %s%s", args, code, want, out, errOut)
		}
	}
	checkpointsGoOn := func(what string) {
		t.Helper()
		first := int64(-1)
		wait.Until(t, what, func() bool {
			all, err := c.Checkpoints(t.Context(), id)
			if err == nil && first < 0 {
				first = all.Counts.Completed
			}
			return err == nil && all.Counts.Completed >= first+3
		})
	}
	config(1, "cannot change while a node runs", "set", "rest.port=1")
	config(1, "weir.log.level", "set", "weir.log.levle=debug")
	config(1, "must be a list of COMPONENT=LEVEL", "set", "weir.log.levels=kafak=debug")
	config(1, "not of one job", "set", "--job", id, "weir.log.level=debug")
	config(1, "cannot be turned on or off", "set", "--job", id, "execution.checkpointing.interval=0")
	config(1, "contains a secret", "set", "metrics.reporter.x.exporter.endpoint=http://ann:sesame@127.0.0.1:1")
	config(0, "no settings are overridden", "get")

	config(0, "interval: 100ms", "set", "execution.checkpointing.interval=100ms", "weir.log.levels=node=debug")
	checkpointsGoOn("the job takes the new interval")
	config(0, "fixed-delay", "set", "--job", id, "restart-strategy.type=fixed-delay", "restart-strategy.fixed-delay.attempts=20",
		"restart-strategy.fixed-delay.delay=10ms")
	config(0, "keeps its own restart-strategy.type", "set", "restart-strategy.type=none")
	wait.Until(t, "the taskmanager has heard", func() bool { return worker.log.has("settings have changed", "weir.log.levels") })
	worker.kill() // the job would fail with its first strategy
	worker.again(t)
	checkpointsGoOn("the job restarts")

	members, err := c.Members(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, n := range nodes {
		if slices.ContainsFunc(members, func(m web.Member) bool { return m.Leader && m.Name == n.at.Name }) {
			n.kill()
		}
	}
	checkpointsGoOn("the next leader has the interval")
	config(0, "weir.log.levels: node=debug", "get")
	config(0, "restart-strategy.type: none", "unset", "weir.log.levels")
}

func TestReloadOnHangup(t *testing.T) {
	if testing.Short() {
		t.Skip("starts a process")
	}
	t.Parallel()
	dir, port := t.TempDir(), portblock.For(t)
	file, logFile := filepath.Join(dir, "weir.yaml"), filepath.Join(dir, "log", "weir.log")
	nodetest.Put(t, file, "weir.log.level: info\n")
	n := startNodeProcess(t, []string{"WEIR_CONFIG=" + file}, "weir.log.file="+logFile, "weir.log.format=json")
	seen := 0
	reload := func(text string, wants ...string) {
		t.Helper()
		nodetest.Put(t, file, text)
		if err := n.cmd.Process.Signal(syscall.SIGHUP); err != nil {
			t.Fatal(err)
		}
		wait.Until(t, fmt.Sprint("the log has ", wants), func() bool {
			log, _ := os.ReadFile(logFile)
			if slices.ContainsFunc(wants, func(want string) bool { return !strings.Contains(string(log[seen:]), want) }) {
				return false
			}
			seen = len(log)
			return true
		})
	}
	reporter := fmt.Sprintf("metrics.reporter.prom.factory.class: prometheus\nmetrics.reporter.prom.port: %d\n", port)
	reload(reporter+"heartbeat.timeout: 1min\n", "settings were reloaded", `only at the next start`, "heartbeat.timeout")
	if !listening(port) {
		t.Error("the new reporter does not listen")
	}
	if reload("weir.log.level: loud\n", "were not reloaded", "loud"); !listening(port) {
		t.Error("a file with a mistake has stopped the reporter")
	}
	if reload("weir.trace.every: 5\n", "settings were reloaded", "weir.trace.every"); listening(port) {
		t.Error("the reporter that was removed still listens")
	}
}
