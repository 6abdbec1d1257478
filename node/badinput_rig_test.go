package node

import (
	"bytes"
	"context"
	"io"
	"net"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weirstream/weir/cluster/consensus"
	"github.com/weirstream/weir/connectors/files"
	"github.com/weirstream/weir/connectors/generator"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/node/internal/leader"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/node/internal/server"
	"github.com/weirstream/weir/node/internal/sqlapi"
	"github.com/weirstream/weir/node/nodetest"
	"github.com/weirstream/weir/node/settings"
	"github.com/weirstream/weir/stream"
	"github.com/weirstream/weir/timeservice"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

// nodeAPI is the API of a node in this process, with the parts of that node.
type nodeAPI struct {
	*sqlapi.Cluster
	p *server.Server
}

func apiOf(p *server.Server) *nodeAPI { return &nodeAPI{p.API.Cluster().(*sqlapi.Cluster), p} }

func (a *nodeAPI) url() string { return a.p.Credentials.URL(a.Access.Address) }

// raft is that of a jobmanager.
func (a *nodeAPI) raft() *consensus.Node { return a.p.Metadata.Seat.(*leader.Voter).Node }

// testNode is a node in this process, with its log.
type testNode struct {
	*nodeAPI
	t     *testing.T
	ctx   context.Context
	dir   string
	log   *logLines
	clock *testClock
}

// patience is far above what anything here takes, on a busy machine and under the race detector too.
const patience = wait.Patience

// freePorts are settings by which a node takes any ports that are free.
func freePorts() (define []string) {
	for _, key := range proc.PortKeys {
		define = append(define, key+"=0")
	}
	return define
}

// startNode starts a node with one slot. It is there when this returns, and may still look for its cluster.
func startNode(t *testing.T, jobs []Job, define ...string) *testNode {
	t.Helper()
	return startNodeBy(t, &testClock{}, jobs, define...)
}

func startNodeBy(t *testing.T, clock *testClock, jobs []Job, define ...string) *testNode {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	t.Cleanup(cancel)
	n := &testNode{t: t, ctx: ctx, dir: filepath.Join(t.TempDir(), "data"), log: &logLines{}, clock: clock}
	all := append(freePorts(), "weir.node.data-dir="+n.dir, "taskmanager.numberOfTaskSlots=1", "weir.gossip.rejoin-interval=100ms",
		"weir.raft.election-timeout=3s", "weir.leave.timeout=100ms", "heartbeat.interval=100ms")
	set, err := settings.Read(settings.Sources{Define: append(all, define...)})
	if err != nil {
		t.Fatal(err)
	}
	p, err := startServer(t, n.clock, set, jobs, n.log)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		p.Close()
		if t.Failed() {
			t.Logf("log of %s:\n%s", p.Name, n.log)
		}
	})
	n.nodeAPI = apiOf(p)
	return n
}

// startServer starts a node on a host of its own if the test is in a bubble, and otherwise on real sockets.
func startServer(t *testing.T, clock *testClock, set *settings.Settings, jobs []Job, w io.Writer) (*server.Server, error) {
	log, ring := server.Logger(set, w)
	return server.StartOn(server.Machine{Clock: clock, Network: bubble.Network(t)}, set, jobs, log, ring)
}

// gossip is where others join by this node.
func (n *testNode) gossip() string { return n.p.Peers.Gossip().Self().Gossip }

// leads waits until this node leads and slots slots are free.
func (n *testNode) leads(slots int) *testNode {
	n.t.Helper()
	n.await("it leads and has its slots", func() bool {
		free, _, _ := n.p.Engine.Env.Jobs.Slots()
		return n.Leading() == nil && free == slots
	})
	return n
}

// await is wait.Until. A test that fails prints the logs of its nodes.
func (n *testNode) await(what string, so func() bool) {
	n.t.Helper()
	wait.Until(n.t, what, so)
}

// says waits until one line of the log has all of words.
func (n *testNode) says(words ...string) {
	n.t.Helper()
	n.await("the log says "+strings.Join(words, " … "), func() bool { return n.log.has(words...) })
}

// lives checks that nothing in the log is a panic or a bug, and that the node takes and finishes a job with so many subtasks.
func (n *testNode) lives(parallelism int) {
	n.t.Helper()
	out := n.t.TempDir()
	id := n.submit("crossed", parallelism, map[string]string{"output": out, "count": "300"})
	n.await("the job ends", func() bool { return n.state(id).Terminal() })
	if state := n.state(id); state != "FINISHED" {
		n.t.Fatalf("the job is %s; log:\n%s", state, n.log)
	}
	if _, err := crossedJob().Verify(map[string]string{"output": out, "count": "300"}); err != nil {
		n.t.Error(err)
	}
	for _, bad := range []string{"panic", "is a bug", "this process is shutting down"} {
		if n.log.has(bad) {
			n.t.Errorf("the log of %s:\n%s", n.p.Name, n.log)
		}
	}
}

// submit starts a job as a client does: it has patience while the leader changes.
func (n *testNode) submit(job string, parallelism int, params map[string]string) string {
	n.t.Helper()
	cfg := client.Config{Addresses: []string{n.url()}, Network: bubble.Network(n.t)}
	if n.p.Credentials.TLS != nil {
		cfg.TLS = n.p.Credentials.TLS.Client()
	}
	c, err := client.New(cfg)
	if err != nil {
		n.t.Fatal(err)
	}
	defer c.Close()
	id, err := c.Submit(n.ctx, web.Submission{Program: job, Params: params, Parallelism: parallelism})
	if err != nil {
		n.t.Fatal(err)
	}
	return id
}

func (n *testNode) state(id string) web.JobState {
	n.t.Helper()
	j, err := n.Job(n.ctx, id)
	if err != nil {
		n.t.Fatal(err)
	}
	return j.State
}

// endless is how many numbers a job makes that is not to end by itself.
const endless = "100000000"

// crossedJob makes numbers and sends each half of them to the other subtask: over the network, when there are two nodes.
func crossedJob() Job {
	j := nodetest.Numbers(nil)
	return Job{
		Name: "crossed", Doc: "makes numbers and spreads them", Params: j.Params, Verify: j.Verify,
		Build: func(p map[string]string) (*stream.Job, error) {
			job := stream.NewJob("crossed")
			count, rate := int64(100_000_000), 2000.
			if p["count"] != endless {
				count, rate = 300, 0
			}
			made := stream.From(job, generator.New(count, nodetest.Fill, generator.Rate(rate)), stream.Monotonous[nodetest.Number](), stream.UID("made"))
			made.Rebalance().Filter(func(*nodetest.Number) bool { return true }, stream.UID("seen")).To(files.JSONSink[nodetest.Number](p["output"]), stream.UID("out"))
			return job, nil
		},
	}
}

// logLines is a log that can be asked.
type logLines struct {
	mu  sync.Mutex // guards buf
	buf bytes.Buffer
}

// Write implements io.Writer.
func (l *logLines) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.buf.Write(b)
}

func (l *logLines) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.buf.String()
}

// has reports whether one line has all of words. Quotes within lines are escaped by the handler.
func (l *logLines) has(words ...string) bool {
	for line := range strings.Lines(strings.ReplaceAll(l.String(), `\"`, `"`)) {
		all := true
		for _, w := range words {
			all = all && strings.Contains(line, w)
		}
		if all {
			return true
		}
	}
	return false
}

// testClock is the clock of this machine or of the bubble, or one that is ahead of it. It does not use Wall.Now, which
// remembers its last reading across all bubbles of the process.
type testClock struct {
	timeservice.Wall
	ahead atomic.Int64 // ns
	// onNanos, if set, is called by each Nanos.
	onNanos atomic.Pointer[func()]
}

// Now implements timeservice.Clock.
func (c *testClock) Now() flow.Time {
	return flow.Time(time.Now().Add(time.Duration(c.ahead.Load())).UnixMilli())
}

// Nanos implements timeservice.Clock.
func (c *testClock) Nanos() int64 {
	if f := c.onNanos.Load(); f != nil {
		(*f)()
	}
	return c.Wall.Nanos() + c.ahead.Load()
}

// advance moves it ahead.
func (c *testClock) advance(d time.Duration) { c.ahead.Add(int64(d)) }

// takenPort is a port of this machine that somebody listens on.
func takenPort(t *testing.T) string {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = ln.Close() })
	_, port, err := net.SplitHostPort(ln.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	return port
}
