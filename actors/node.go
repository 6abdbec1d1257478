package actors

import (
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/weirstream/weir/flow"
)

// node is the root of a process' actors: it keeps the JobManager, the TaskManagers and the services running, whatever ends them.
type node struct {
	env        *Env
	slots      int       // of each TaskManager
	leaders    []*leader // whom the TaskManagers follow
	term       flow.Term // of this node's JobManager; 0 while another node leads
	jobManager *actor.PID
	services   []*supervised
	stopping   bool
}

// Node is a running process' root.
type Node struct {
	env  *Env
	root *actor.PID
	name string

	taskManagers int
}

// StartNode starts so many TaskManagers, each with so many slots, under a root actor called name, which is unique to this
// start of the process. Lead makes it the cluster's leader.
func StartNode(env *Env, name string, taskManagers, slots int) (*Node, error) {
	n := &Node{env: env, name: name, taskManagers: taskManagers}
	if env.Members == nil {
		env.Members = n.TaskManagers
	}
	root, err := env.System.Root.SpawnNamed(env.props(func() actor.Actor {
		r := &node{env: env, slots: slots}
		for range taskManagers {
			r.leaders = append(r.leaders, &leader{})
		}
		return r
	}), name)
	if err != nil {
		return nil, fmt.Errorf("node %s: %w", name, err)
	}
	n.root = root
	return n, nil
}

const (
	jobManagerName    = "jobmanager"
	taskManagerPrefix = "taskmanager-"
)

// TaskManagersOf are the TaskManagers of a node: so many, in the process at address.
func TaskManagersOf(address, name string, taskManagers int) []Ref {
	refs := make([]Ref, taskManagers)
	for i := range refs {
		refs[i] = Ref{address, name}.child(fmt.Sprintf("%s%d", taskManagerPrefix, i))
	}
	return refs
}

// JobManagerOf is the JobManager of the node that leads.
func JobManagerOf(address, name string) Ref { return Ref{address, name}.child(jobManagerName) }

// TaskManagers are the node's TaskManagers that live; the slots of the others are stopped.
func (n *Node) TaskManagers() []Ref {
	var live []Ref
	for _, tm := range TaskManagersOf(n.env.System.Address(), n.name, n.taskManagers) {
		if _, alive := n.env.System.ProcessRegistry.GetLocal(tm.ID); alive {
			live = append(live, tm)
		}
	}
	return live
}

// Lead starts the JobManager, for a term that is higher than those of all JobManagers before it. A node that leads already
// goes on with a new JobManager.
func (n *Node) Lead(term flow.Term) { n.env.System.Root.Send(n.root, lead{term}) }

// Follow stops the JobManager: another node leads, or nobody for now.
func (n *Node) Follow() { n.env.System.Root.Send(n.root, lead{}) }

// lead says what term this node leads in; 0 for none.
type lead struct{ term flow.Term }

// Submit starts a job that was added to Env.Jobs.
func (n *Node) Submit(id flow.JobID) { n.env.System.Root.Send(n.root, submitJob{id}) }

// Recover resumes a job that was loaded into Env.Jobs after the JobManager had started.
func (n *Node) Recover(id flow.JobID) { n.env.System.Root.Send(n.root, recoverJob{id}) }

// Ask passes a request on to the JobManager: a StopJob, SavepointJob, RescaleJob or CancelJob.
func (n *Node) Ask(request any) { n.env.System.Root.Send(n.root, request) }

// Leave makes the TaskManagers hand back their slots: running checkpoints finish, and jobs move. The channel is closed when
// no slot is left.
func (n *Node) Leave() <-chan struct{} {
	left := make(chan struct{})
	n.LeaveThen(func() { close(left) })
	return left
}

// LeaveThen is Leave with a function that is called once, on any goroutine. It must not block.
func (n *Node) LeaveThen(left func()) {
	tms := n.TaskManagers()
	if len(tms) == 0 {
		left()
	}
	var gone atomic.Int64
	for _, tm := range tms {
		n.env.send(tm, leave{sync.OnceFunc(func() {
			if gone.Add(1) == int64(len(tms)) {
				left()
			}
		})})
	}
}

// MemberJoined tells the JobManager of TaskManagers of another process, so that they need not wait to be asked.
func (n *Node) MemberJoined(tms []Ref) { n.env.System.Root.Send(n.root, memberJoined{tms}) }

// MemberLost tells the JobManager that a process has ended: the one at address whose node had that name, or any if name is "".
func (n *Node) MemberLost(address, name, cause string) {
	n.env.System.Root.Send(n.root, memberLost{Ref{address, name}, cause})
}

// MemberSilent tells the JobManager that gossip has given a process up, which may only be paused or cut off. Its jobs
// restart elsewhere once its lease has expired, unless its heartbeats still arrive.
func (n *Node) MemberSilent(address, name, cause string) {
	n.env.System.Root.Send(n.root, memberSilent{Ref{address, name}, cause})
}

// Shutdown stops all actors, and waits for them.
func (n *Node) Shutdown() error { return n.env.System.Root.StopFuture(n.root).Wait() }

// Receive implements actor.Actor.
func (n *node) Receive(c actor.Context) {
	switch m := c.Message().(type) {
	case *actor.Started:
		for i := range n.leaders {
			n.spawnTaskManager(c, i)
		}
	case *actor.Stopping:
		n.stopping = true
	case *actor.Restarting:
		if len(n.services) > 0 && n.env.Fence != nil { // the next incarnation would not know them
			n.stopping = true
			n.env.Fence("its root actor has failed, and its services have stopped")
		}
	case lead:
		n.lead(c, m.term)
	case submitJob, recoverJob, StopJob, SavepointJob, RescaleJob, CancelJob, retuneJob, memberJoined, memberLost, memberSilent:
		if n.jobManager != nil {
			c.Send(n.jobManager, m)
		}
	case *supervised:
		n.services = append(n.services, m)
		n.spawnServices(c)
	case removeService:
		n.removeService(c, m.supervised)
	case wakeService:
		for _, s := range n.services {
			if s.Name == m.name && s.pid != nil {
				c.Send(s.pid, m)
			}
		}
	case Query:
		n.spawnQuery(c, m)
	case endQuery:
		n.stopQuery(c, m.name)
	case *actor.Terminated:
		n.terminated(c, m.Who)
	case Inject:
		n.env.inject(c.Self().Id, m, nil)
	}
}

// lead follows an election. A JobManager of an earlier term is stopped first, and the next one made when it has ended.
func (n *node) lead(c actor.Context, term flow.Term) {
	if n.stopping || term != 0 && term <= n.term { // nobody would stop a JobManager that is made while the node stops
		return
	}
	n.term = term
	switch {
	case n.jobManager != nil:
		c.Stop(n.jobManager)
	case term != 0:
		n.spawnJobManager(c)
	}
}

func (n *node) terminated(c actor.Context, who *actor.PID) {
	if n.stopping || QueryName(who.Id) != "" {
		return
	}
	n.env.note(who.Id, "its actor has ended")
	if n.jobManager != nil && who.Equal(n.jobManager) {
		n.jobManager = nil
		if n.term != 0 {
			n.spawnJobManager(c)
		}
		return
	}
	for i, tm := range TaskManagersOf(c.Self().Address, c.Self().Id, len(n.leaders)) {
		if refOf(who) == tm {
			n.spawnTaskManager(c, i)
		}
	}
	for _, s := range n.services {
		if s.pid != nil && who.Equal(s.pid) {
			s.pid = nil
		}
	}
	n.spawnServices(c)
}

func (n *node) spawnJobManager(c actor.Context) {
	pid, err := c.SpawnNamed(jobManagerProps(n.env, n.term), jobManagerName)
	if err != nil {
		panic(&Failure{Cause: fmt.Errorf("spawn of the JobManager: %w", err)})
	}
	n.jobManager = pid
}

func (n *node) spawnTaskManager(c actor.Context, i int) {
	props := taskManagerProps(n.env, n.slots, n.leaders[i])
	if _, err := c.SpawnNamed(props, fmt.Sprintf("%s%d", taskManagerPrefix, i)); err != nil {
		panic(&Failure{Cause: fmt.Errorf("spawn of TaskManager %d: %w", i, err)})
	}
}

// HandleFailure implements actor.SupervisorStrategy: whatever fails is restarted.
func (n *node) HandleFailure(_ *actor.ActorSystem, sup actor.Supervisor, child *actor.PID, _ *actor.RestartStatistics, reason, _ any) {
	f := failureOf(reason)
	n.env.Log.Error("actor has failed and is restarted", "actor", child.Id, "error", f.Error(), "stack", f.Stack)
	n.env.noteEnd(child.Id, 0, f.Error())
	if n.stopping {
		sup.StopChildren(child)
		return
	}
	sup.RestartChildren(child)
}
