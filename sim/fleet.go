package sim

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"time"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/blackhole"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/stream"
)

// Fleet is a large cluster whose job does nothing but exist: what its control plane costs.
type Fleet struct {
	Nodes int
	Seed  uint64
	// Joined lets all pipelines of the job end in one subtask: then they are one region, and fail together.
	Joined bool
	// CPU is the processor time of the calling thread, which is the one that Run is locked to; nil measures none.
	CPU func() time.Duration
}

// Sizes of a fleet: its job has slotTasks subtasks in each of nodeSlots slots of a node; a further one is free.
const (
	nodeSlots = 4 // with a thousand nodes a vertex has 4,000 subtasks, and may have 4,096
	slotTasks = 5
	// passTime is what an actor's handling of one message takes of the time of its node, which does one thing at a time.
	passTime = 10 * time.Microsecond
	// phaseLimit is how long, by the clock of the cluster, each phase may take.
	phaseLimit = 5 * time.Minute
	// memoryEvery is after how many steps memory is looked at.
	memoryEvery = 20_000
)

// Phase is what something cost the fleet.
type Phase struct {
	Name string
	// Took is the time by the clock of the cluster. It does not depend on the machine, as Messages and Bytes do not: those
	// that control the cluster and went from one node to another.
	Took            time.Duration
	Messages, Bytes int64
	// Leader is the processor time of the node that leads, CPU that of all nodes together.
	Leader, CPU time.Duration
}

// FleetResult is what a fleet came to.
type FleetResult struct {
	Nodes, Subtasks int
	Phases          []Phase
	Memory          uint64 // bytes of the heap of all nodes together, at most
	Hash            uint64 // of the trace
}

// fleet is how a world runs many nodes at once: each does one thing at a time, all side by side.
type fleet struct {
	*cluster
	cpu     func() time.Duration
	leading time.Duration
	result  FleetResult
}

// queue has a node run a pass of an actor when it has done those before.
func (f *fleet) queue(p *process, pass func()) {
	p.waiting = append(p.waiting, pass)
	if len(p.waiting) == 1 {
		f.world.after(passTime, entry{"pass", func() { f.pass(p) }})
	}
}

func (f *fleet) pass(p *process) {
	if p.dead {
		return
	}
	began := f.cpu()
	p.waiting[0]()
	if p == f.raft.leader {
		f.leading += f.cpu() - began
	}
	p.waiting[0] = nil
	if p.waiting = p.waiting[1:]; len(p.waiting) > 0 {
		f.world.after(passTime, entry{"pass", func() { f.pass(p) }})
	}
}

// Run starts the nodes, deploys the job, takes a checkpoint, and kills a node.
func (o Fleet) Run() (FleetResult, error) {
	if o.Nodes < 2 {
		return FleetResult{}, errors.New("a fleet has two nodes at least")
	}
	w := newWorld(o.Seed, nil)
	graph, err := o.graph()
	if err != nil {
		return FleetResult{}, err
	}
	f := &fleet{cpu: o.CPU, cluster: &cluster{
		world: w, net: newNetwork(w), graph: graph, store: checkpoint.NewMemory(w.store), tms: 1, slots: nodeSlots + 1, placement: scheduler.Spread,
	}}
	if f.cpu == nil {
		f.cpu = func() time.Duration { return 0 }
	}
	w.fleet = f
	f.result.Nodes, f.result.Subtasks = o.Nodes, len(graph.Subtasks())
	f.processes = make([]*process, o.Nodes)
	err = errors.Join(
		f.phase("start the nodes", f.start, func() bool {
			_, slots, _ := f.raft.leader.env.Jobs.Slots()
			return slots == o.Nodes*(nodeSlots+1)
		}),
		f.phase("deploy the job", f.submit, f.runs),
		f.phase("take a checkpoint", f.trigger, func() bool {
			a, _ := f.raft.leader.env.Jobs.Answer(jobID, "checkpoint")
			return a.Done && a.Err == ""
		}),
		f.phase("recover from a killed node", f.lose, func() bool { return f.status().Restarts > 0 && f.runs() }),
	)
	f.result.Hash = w.trace.hash.Sum64()
	return f.result, err
}

// phase begins something and runs the world until it is done.
func (f *fleet) phase(name string, begin func() error, done func() bool) error {
	w, n := f.world, f.net
	from, cpu, leading, messages, bytes := w.nanos, f.cpu(), f.leading, n.messages, n.bytes
	if err := begin(); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	for !done() {
		if w.nanos-from > int64(phaseLimit) || !w.step() {
			return fmt.Errorf("%s: not done after %v: the job is %v", name, time.Duration(w.nanos-from), f.status())
		}
		if w.steps%memoryEvery == 0 {
			f.weigh()
		}
	}
	f.weigh()
	f.result.Phases = append(f.result.Phases, Phase{
		Name: name, Took: time.Duration(w.nanos - from), Messages: n.messages - messages, Bytes: n.bytes - bytes,
		Leader: f.leading - leading, CPU: f.cpu() - cpu,
	})
	return nil
}

func (f *fleet) weigh() {
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	f.result.Memory = max(f.result.Memory, m.HeapInuse)
}

func (f *fleet) start() error {
	for host := range f.processes {
		if err := f.boot(host); err != nil {
			return err
		}
	}
	f.elect()
	return nil
}

func (f *fleet) submit() error {
	cfg := checkpoint.DefaultConfig()
	cfg.Interval = 0 // on demand
	f.raft.record = actors.JobRecord{Spec: actors.JobSpec{
		ID: jobID, Graph: f.graph, Run: "run", Checkpointing: cfg, Restart: scheduler.DefaultRestartConfig(), Rand: f.world.rand.Float64,
	}}
	l := f.raft.leader
	if _, err := l.env.Jobs.Add(f.raft.record.Spec); err != nil {
		return err
	}
	l.node.Submit(jobID)
	return nil
}

func (f *fleet) status() actors.Status { return f.raft.leader.env.Jobs.Status(jobID) }
func (f *fleet) runs() bool            { return f.status().State == scheduler.Running }

func (f *fleet) trigger() error {
	f.raft.leader.node.Ask(actors.SavepointJob{Job: jobID, Request: "checkpoint"})
	return nil
}

// lose kills a node that does not lead.
func (f *fleet) lose() error {
	p := f.processes[0]
	if p == f.raft.leader {
		p = f.processes[1]
	}
	p.dead = true
	delete(f.net.live, p.address)
	f.net.lose(p)
	f.lost(p, func() bool { return true })
	return nil
}

// graph is the fleet's job: pipelines of slotTasks subtasks, each in a slot.
func (o Fleet) graph() (*jobgraph.JobGraph, error) {
	job := stream.NewJob("fleet")
	pipelines := o.Nodes * nodeSlots
	step, wide := func(v *int) int { return *v }, stream.MaxParallelism(flow.MaxKeyGroups)
	s := stream.From(job, still{pipelines}, stream.NoWatermarks[int](), stream.Name("source"), wide)
	for i := range slotTasks - 2 {
		s = stream.Map(s, step, stream.StartNewChain(), stream.Name(fmt.Sprint("step ", i)), wide)
	}
	s.To(blackhole.Sink[int](), stream.StartNewChain(), stream.Name("sink"), wide)
	if o.Joined {
		stream.Map(s.Rebalance(), step, stream.Parallelism(1), stream.Name("all")).To(blackhole.Sink[int](), stream.Parallelism(1), stream.Name("end"))
	}
	g, err := job.Build()
	if err != nil {
		return nil, err
	}
	return g.Job(jobgraph.Options{Parallelism: pipelines})
}

// still is a source in which nothing ever comes: so many splits, dealt out to all readers.
type still struct{ splits int }

func (still) Check() error                                                    { return nil }
func (still) Bounded() bool                                                   { return false }
func (s still) Enumerator() (connectors.Enumerator, error)                    { return s, nil }
func (still) Reader(connectors.ReaderContext) (connectors.Reader[int], error) { return still{}, nil }

func (still) Assignment() connectors.Assignment { return connectors.Eager }
func (still) Snapshot() ([]byte, error)         { return nil, nil }
func (still) Restore([]byte) error              { return nil }
func (still) Close() error                      { return nil }

func (s still) Discover(context.Context) (fresh []connectors.Split, done bool, err error) {
	for i := range s.splits {
		fresh = append(fresh, connectors.Split{ID: fmt.Sprintf("split-%05d", i), Watermark: flow.MinTime})
	}
	return fresh, true, nil
}

func (still) Open(connectors.Split) (connectors.SplitReader[int], error) { return still{}, nil }
func (still) Position() []byte                                           { return nil }
func (still) Poll(int, func(*int, flow.Time)) (connectors.Status, flow.Time, error) {
	return connectors.Idle, flow.MaxTime, nil
}
