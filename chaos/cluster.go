package chaos

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/weirstream/weir/internal/launch"
	"github.com/weirstream/weir/web/client"
)

const (
	// jobManagers is how many nodes can lead: with three, one may be gone.
	jobManagers = 3
	// lease is the heartbeat time-out that the nodes are given: short, so that there is time for pauses that are longer.
	lease = 3 * time.Second
	// cancelLimit is what the nodes are given for stopping subtasks; some hangs are longer.
	cancelLimit = 5 * time.Second
	// leaveLimit is what the nodes are given to leave, and leaveSlack what they may take longer before that is a problem.
	leaveLimit, leaveSlack = 10 * time.Second, 10 * time.Second
	// readyLimit is how long a node may take to be ready in a cluster that others disturb.
	readyLimit = 45 * time.Second
	// dumpLimit is how long a node may take to write down its stacks.
	dumpLimit = 10 * time.Second
	// callLimit bounds one try of one call: nodes that are paused do not answer.
	callLimit = 6 * time.Second
	// againAfter is when a node that has ended by itself is started again.
	againAfter = 500 * time.Millisecond
	poll       = 100 * time.Millisecond
)

// Node is one node of the cluster, over all its processes.
type Node struct {
	Index int
	Name  string
	Roles string

	// Guarded by Cluster.mu:
	claimed bool // by a fault
	silent  bool // claimed by a fault that keeps it from answering
	proc    *Process
	ending  bool // its process is being ended from here
	starts  int
}

// Cluster is the nodes.
type Cluster struct {
	options *Options
	net     Network
	starter *launch.Launcher
	problem func(format string, args ...any) // makes the verdict wrong
	note    func(format string, args ...any)
	// secure sets these before the first node starts.
	login    client.Config
	security []string

	mu      sync.Mutex // guards what follows, and the nodes' fields
	nodes   []*Node    // the last is the one that joins and leaves
	selfEnd int        // processes that have ended by themselves
	begun   bool       // all have been ready once; before that, no node may end
	closed  bool
	waiting bool // a fault waits for all nodes, so no other gets one

	watch sync.WaitGroup // of the goroutines that wait for processes: they end with these
}

func newCluster(o *Options, n Network, problem, note func(string, ...any)) *Cluster {
	c := &Cluster{options: o, net: n, starter: launch.New(), problem: problem, note: note}
	for i := range o.Nodes + 1 {
		roles := "jobmanager,taskmanager"
		if i >= jobManagers {
			roles = "taskmanager"
		}
		c.nodes = append(c.nodes, &Node{Index: i, Name: fmt.Sprintf("node%d", i+1), Roles: roles})
	}
	return c
}

// regular are the nodes that are there from the beginning; spare is the one that joins and leaves.
func (c *Cluster) regular() []*Node { return c.nodes[:len(c.nodes)-1] }
func (c *Cluster) spare() *Node     { return c.nodes[len(c.nodes)-1] }

// start starts a process of the node, with a plan for its checkpoint store or "".
func (c *Cluster) start(n *Node, store string) error {
	_, err := c.startAs(n, variant{store: store})
	return err
}

// variant is how one process of a node differs from the others.
type variant struct {
	store  string // a plan for its checkpoint store
	stderr string // a file for its standard error, in place of the log
	mayEnd bool   // it is not started again if it exits
}

func (c *Cluster) startAs(n *Node, v variant) (*Process, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return nil, errors.New("the cluster is being ended")
	}
	dir := filepath.Join(c.options.Dir, n.Name)
	if err := os.MkdirAll(filepath.Join(dir, "data"), 0o755); err != nil {
		return nil, err
	}
	argv := c.command(n, filepath.Join(dir, "data"), v.store)
	if v.stderr != "" {
		argv = append([]string{"sh", "-c", `exec "$@" 2>"$0"`, v.stderr}, argv...)
	}
	p, err := start(c.starter, n.Name, c.net.Command(n.Index, argv), filepath.Join(dir, "log"))
	if err != nil {
		return nil, err
	}
	n.proc, n.ending = p, v.mayEnd
	n.starts++
	c.net.Started(n.Index, p.PID)
	// Ends with the process, which close ends.
	c.watch.Go(func() { c.await(n, p) })
	return p, nil
}

func (c *Cluster) command(n *Node, data, store string) []string {
	o := c.options
	argv := []string{o.Node, "start", "--data-dir", data, "--roles", n.Roles, "--slots", strconv.Itoa(o.Slots)}
	var join []string
	for _, other := range c.nodes[:min(jobManagers, o.Nodes)] {
		if other != n {
			join = append(join, c.net.Gossip(other.Index))
		}
	}
	if len(join) > 0 {
		argv = append(argv, "--join", strings.Join(join, ","))
	}
	if strings.Contains(n.Roles, "jobmanager") {
		argv = append(argv, "--bootstrap-expect", strconv.Itoa(min(jobManagers, o.Nodes)))
	}
	values := []string{
		"execution.checkpointing.dir=" + filepath.Join(o.Dir, "checkpoints"),
		"execution.checkpointing.savepoint-dir=" + filepath.Join(o.Dir, "checkpoints", "savepoints"),
		"execution.checkpointing.interval=500ms", "execution.checkpointing.timeout=10s",
		"execution.checkpointing.tolerable-failed-checkpoints=1000",
		"task.cancellation.timeout=" + cancelLimit.String(), "weir.leave.timeout=" + leaveLimit.String(),
		"slot.request.timeout=10min", "cluster.evenly-spread-out-slots=true", "weir.rescale.preload-threshold=1b",
		"restart-strategy.type=exponential-delay", "restart-strategy.exponential-delay.initial-backoff=100ms",
		"restart-strategy.exponential-delay.max-backoff=1s", "restart-strategy.exponential-delay.reset-backoff-threshold=5s",
	}
	if !o.defaultHeartbeats {
		values = append(values, "heartbeat.interval=500ms", "heartbeat.timeout="+lease.String())
	}
	values = append(values, c.net.Settings(n.Index)...)
	if o.Disk {
		values = append(values, "taskmanager.memory.managed.size=4mb", "execution.state-recovery.from-local=true",
			"state.backend.forst.cache.size-based-limit=2mb") // so most of Pebble's state is read from the store
	}
	values = slices.Concat(values, c.security, o.Settings)
	if store != "" {
		values = append(values, "weir.chaos.store="+store)
	}
	for _, v := range values {
		argv = append(argv, "-D", v)
	}
	return argv
}

// await looks at how a process has ended, and starts the node again if it did so by itself.
func (c *Cluster) await(n *Node, p *Process) {
	p.Wait()
	how, _ := p.Ended()
	log := p.Tail()
	if crash := crashIn(log); crash != "" {
		c.problem("%s crashed (%s): %s: see %s", n.Name, how, crash, p.Log)
	}
	c.mu.Lock()
	expected := n.ending || c.closed || n.proc != p
	started := c.begun
	if !expected {
		c.selfEnd++
	}
	c.mu.Unlock()
	if expected {
		return
	}
	text := fmt.Sprintf("%s has ended by itself (%s): %s", n.Name, how, lastLine(log))
	if !started {
		c.problem("%s: see %s", text, p.Log)
		return
	}
	c.note("%s", text)
	pause(context.Background(), againAfter)
	c.mu.Lock()
	expected = n.ending || c.closed || n.proc != p
	c.mu.Unlock()
	if expected {
		return
	}
	if err := c.start(n, ""); err != nil {
		c.note("%s: %v", n.Name, err)
	}
}

// end has a node's process end by a signal and waits for it, not longer than the limit; then it is killed. 0 is no limit.
func (c *Cluster) end(n *Node, sig syscall.Signal, limit time.Duration) (inTime bool) {
	c.mu.Lock()
	n.ending = true
	p := n.proc
	c.mu.Unlock()
	if p == nil {
		return true
	}
	_ = p.Signal(sig)
	if limit == 0 {
		p.Wait()
		return true
	}
	late := time.NewTimer(limit)
	defer late.Stop()
	select {
	case <-p.Done():
		return true
	case <-late.C:
		p.Kill()
		return false
	}
}

// signal sends a signal to a node's process.
func (c *Cluster) signal(n *Node, sig syscall.Signal) {
	c.mu.Lock()
	p := n.proc
	c.mu.Unlock()
	if p != nil {
		_ = p.Signal(sig)
	}
}

// dump ends all processes in a way that leaves the stacks of their goroutines in their logs.
func (c *Cluster) dump() {
	var all sync.WaitGroup
	for _, n := range c.nodes {
		all.Go(func() { c.end(n, syscall.SIGQUIT, dumpLimit) })
	}
	all.Wait()
}

// close ends all processes and waits for them.
func (c *Cluster) close() {
	c.mu.Lock()
	c.closed = true
	var all []*Process
	for _, n := range c.nodes {
		if n.proc != nil {
			all = append(all, n.proc)
		}
	}
	c.mu.Unlock()
	for _, p := range all {
		_ = p.Signal(syscall.SIGKILL)
	}
	for _, p := range all {
		p.Wait()
	}
	c.watch.Wait()
	c.starter.Close()
}

// claim takes the nodes that pick chooses out of those that are free (I3). It is nil when there are none.
func (c *Cluster) claim(silent bool, pick func(free []*Node) []*Node) []*Node {
	c.mu.Lock()
	defer c.mu.Unlock()
	var free []*Node
	claimed := 0
	for _, n := range c.regular() {
		if n.claimed {
			claimed++
		} else if n.proc != nil {
			free = append(free, n)
		}
	}
	chosen := pick(free)
	if len(chosen) == 0 || c.waiting || claimed+len(chosen) > c.options.maxClaimed() {
		return nil
	}
	for _, n := range chosen {
		n.claimed, n.silent = true, silent
	}
	return chosen
}

// claimAll takes all nodes if they are free. Otherwise it keeps other faults from claiming any, until it succeeds or
// stopWaiting is called.
func (c *Cluster) claimAll(silent bool) []*Node {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.waiting = slices.ContainsFunc(c.regular(), func(n *Node) bool { return n.claimed })
	if c.waiting {
		return nil
	}
	for _, n := range c.regular() {
		n.claimed, n.silent = true, silent
	}
	return c.regular()
}

func (c *Cluster) stopWaiting() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.waiting = false
}

func (c *Cluster) release(nodes ...*Node) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, n := range nodes {
		n.claimed, n.silent = false, false
	}
}

// up counts the nodes that run and are claimed by no fault.
func (c *Cluster) up() (up, all int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, n := range c.regular() {
		if !n.silent {
			up++
		}
	}
	return up, len(c.regular())
}

// answering returns the addresses of the nodes that can be expected to answer, beginning with any of them.
func (c *Cluster) answering(first uint64) []string {
	c.mu.Lock()
	var at []string
	for _, n := range c.regular() {
		if !n.silent {
			at = append(at, c.net.HTTP(n.Index))
		}
	}
	c.mu.Unlock()
	k := int(first % uint64(max(1, len(at))))
	return append(at[k:], at[:k]...)
}

// client calls those nodes.
func (c *Cluster) client(first uint64) (*client.Client, error) {
	at := c.answering(first)
	if len(at) == 0 {
		return nil, passed("no node can answer now") // as during a restore from a backup
	}
	return c.connect(at...)
}

func (c *Cluster) connect(addresses ...string) (*client.Client, error) {
	config := c.login
	config.Addresses, config.Timeout = addresses, callLimit
	return client.New(config)
}

// ask calls f with a client.
func (c *Cluster) ask(first uint64, f func(cl *client.Client) error) error {
	cl, err := c.client(first)
	if err != nil {
		return err
	}
	defer cl.Close()
	return f(cl)
}

// leader is the node that leads, or nil.
func (c *Cluster) leader(ctx context.Context) *Node {
	var found *Node
	_ = c.ask(0, func(cl *client.Client) error { // nobody answers: nobody is known to lead
		members, err := cl.Members(ctx)
		for _, m := range members {
			if u, err := url.Parse(m.HTTP); err == nil && m.Leader {
				for _, n := range c.nodes {
					if at := c.net.HTTP(n.Index); at == u.Host || at == m.HTTP {
						found = n
					}
				}
			}
		}
		return err
	})
	return found
}

// ready waits until the nodes say that they are. Its error says which are not.
func (c *Cluster) ready(ctx context.Context, limit time.Duration, nodes ...*Node) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	var last []string
	for {
		last = last[:0]
		for _, n := range nodes {
			if why := c.notReady(ctx, n); why != "" {
				last = append(last, n.Name+": "+why)
			}
		}
		if len(last) == 0 {
			return nil
		}
		pause(ctx, poll)
		if ctx.Err() != nil {
			return fmt.Errorf("not ready after %v: %s", limit, strings.Join(last, "; "))
		}
	}
}

// notReady says why a node is not; "" when it is.
func (c *Cluster) notReady(ctx context.Context, n *Node) string {
	cl, err := c.connect(c.net.HTTP(n.Index))
	if err != nil {
		return err.Error()
	}
	defer cl.Close()
	h, err := cl.Health(ctx)
	switch {
	case err != nil:
		return err.Error()
	case !h.Ready:
		return "it is " + h.Status + " " + h.NotReady
	}
	return ""
}

// pids are the processes that live, for reports.
func (c *Cluster) pids() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	var all []string
	for _, n := range c.nodes {
		if n.proc != nil {
			if _, ended := n.proc.Ended(); !ended {
				all = append(all, fmt.Sprintf("%s %d", n.Name, n.proc.PID))
			}
		}
	}
	slices.Sort(all)
	return strings.Join(all, ", ")
}

// selfEnded is how many processes have ended without being told to.
func (c *Cluster) selfEnded() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.selfEnd
}

// begin says that all nodes have been ready.
func (c *Cluster) begin() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.begun = true
}
