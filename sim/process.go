package sim

import (
	"fmt"
	"log/slog"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/disk"
	"github.com/weirstream/weir/timeservice"
)

// stateMemory, in bytes, is the budget of a subtask whose state is on disk.
const stateMemory = 64 << 10

// process is one start of a node's process: an actor system of its own. It is the dispatcher and the clock of its actors,
// so that nothing of it runs once it is dead, and nothing while it is paused.
type process struct {
	*World
	address string // the host: a process that is started again has the same
	name    string // of its root actor; unique to this start
	env     *actors.Env
	node    *actors.Node
	dead    bool
	resumes int64         // when it goes on, in nanoseconds; paused until then
	skew    time.Duration // by which its clock on the wall is wrong
	wall    timeservice.Forward
	served  map[actors.ChannelID]*receiver
	tms     int
	waiting []func() // of a fleet: the pass that runs, and those behind it
}

// newProcess starts a node.
func (c *cluster) newProcess(host, start int) (*process, error) {
	p := c.emptyProcess(fmt.Sprintf("host%d", host), fmt.Sprintf("host%d-%d", host, start))
	if before := c.processes[host]; before != nil {
		p.skew = before.skew
	}
	if c.program {
		p.env.Programs = &programs{cluster: c, node: p}
	}
	var err error
	p.node, err = actors.StartNode(p.env, p.name, p.tms, c.slots)
	return p, err
}

// emptyProcess makes a process without actors.
func (c *cluster) emptyProcess(address, name string) *process {
	p := &process{World: c.world, address: address, name: name, served: map[actors.ChannelID]*receiver{}, tms: c.tms}
	p.env = &actors.Env{
		System: actors.NewSmallSystem(), Dispatcher: p, Clock: p, Go: p.Go,
		Log: slog.New(logs{trace: c.world.trace}).With("at", p.name), Store: storeView{c.store, c, address},
		Stats: actors.NewStats(), Jobs: actors.NewJobs(), Placement: c.placement,
		Events: func(e actors.Event) {
			c.world.trace.note("event", "%s: %v", p.name, e)
			c.replays.see(e)
			c.checkState(p, e)
			if e.Kind == actors.JobAdopted {
				c.adoptions++
			}
			if c.rescales != nil {
				c.rescales.event(e)
			}
		},
		Graph:    func(code actors.Code) (*jobgraph.JobGraph, error) { return code.Rescaled(c.graph) },
		Debloat:  c.debloat,
		Members:  func() []actors.Ref { return c.members(p) },
		Exchange: &exchange{net: c.net, at: p}, Journal: &journal{raft: &c.raft, net: c.net, at: p, operator: c.operator},
	}
	if c.raft.record.Spec.Checkpointing.Incremental { // only state on disk has shared files
		p.env.Cold = func(string) (*state.Cold, error) { return disk.InMemory(state.NewBudget(stateMemory)), nil }
	}
	if c.rescales != nil {
		c.rescales.envs = append(c.rescales.envs, p.env)
	}
	p.env.Join(&mail{net: c.net, from: p}, p.address)
	p.env.System.EventStream.Subscribe(func(m any) {
		if d, ok := m.(*actor.DeadLetterEvent); ok {
			c.world.trace.note("dead", "%T for %s at %s", d.Message, d.PID.Id, p.name)
		}
	})
	return p
}

// own is an entry of this process: done when it runs, put off while it is paused, dropped when it is dead.
func (p *process) own(e entry) entry {
	return entry{e.kind, func() {
		switch {
		case p.dead:
		case p.nanos < p.resumes:
			p.World.after(time.Duration(p.resumes-p.nanos), p.own(e))
		default:
			e.run()
		}
	}}
}

// Now implements timeservice.Clock: what a process makes of a clock on the wall that may be wrong. Nanos and AfterFunc know
// nothing of that one.
func (p *process) Now() flow.Time {
	return p.wall.Time(int64(epoch)*int64(time.Millisecond)+p.nanos+int64(p.skew), p.nanos)
}

// Schedule implements actor.Dispatcher.
func (p *process) Schedule(pass func()) {
	if f := p.fleet; f != nil {
		f.queue(p, pass)
		return
	}
	p.World.Schedule(p.own(entry{"pass", pass}).run)
}

// Go runs work as a step of its own.
func (p *process) Go(work func()) { p.World.Go(p.own(entry{"work", work}).run) }

// AfterFunc implements timeservice.Clock.
func (p *process) AfterFunc(d time.Duration, f func()) timeservice.Alarm {
	return p.World.after(d, p.own(entry{"alarm", f}))
}
