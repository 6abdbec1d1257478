package sim

import (
	"fmt"
	"math/rand/v2"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/scheduler"
)

const (
	// maxRescales and maxRescaled bound how often a seed rescales its job, and to what parallelism.
	maxRescales, maxRescaled = 6, 4
	// maxRescaleGap is the most steps before the next rescale, and maxStageSteps the most between a stage's start and its fault.
	maxRescaleGap, maxStageSteps = 300, 12
	// takingOver is the stage after those of actors.RescaleStages: the next master deploys the job.
	takingOver = "taking over"
)

// Rescales counts what became of the rescales of a run.
type Rescales struct {
	// Asked counts requests, and Drains the nodes that were told to leave.
	Asked, Drains int
	// Done counts those that took effect, and Preloaded the subtasks that were activated from a standby.
	Done, Preloaded int
	// Struck counts faults by the stage in which they came.
	Struck map[string]int
}

// rescales asks a running job for one rescale after the other, and aims a fault at a stage of most of them.
type rescales struct {
	Rescales
	cluster *cluster
	rand    *rand.Rand
	left    int
	next    int    // step of the next request, or of the fault
	aim     string // the stage that is waited for; "" for none
	seen    string // the stage at the previous step
	armed   bool   // the fault comes at next
	envs    []*actors.Env
}

// rescalesOf says whether a seed concentrates on rescales. Other seeds have a few among their faults.
func rescalesOf(seed uint64) bool { return seed%3 == 0 }

func newRescales(c *cluster, seed uint64) *rescales {
	r := &rescales{cluster: c, rand: rand.New(rand.NewPCG(seed, 0x5ca1e)), Rescales: Rescales{Struck: map[string]int{}}}
	if seed != 0 && rescalesOf(seed) {
		r.left = 1 + r.rand.IntN(maxRescales)
	}
	return r
}

// busy reports whether more rescales or faults are to come.
func (r *rescales) busy() bool { return r.left > 0 || r.aim != "" || r.armed }

func (r *rescales) step() {
	if !r.busy() {
		return
	}
	c, w := r.cluster, r.cluster.world
	status := c.raft.leader.env.Jobs.Status(jobID)
	stage := status.Rescale
	if stage == "" && r.seen != "" && status.State != scheduler.Running {
		stage = takingOver
	}
	ended := stage == "" && r.seen != ""
	r.seen = stage
	switch {
	case r.armed && (w.steps >= r.next || stage != r.aim):
		r.Struck[r.aim]++
		w.trace.note("aim", "at %s", r.aim)
		r.armed, r.aim = false, ""
		c.faults.strike()
	case r.armed:
	case r.aim != "" && stage == r.aim:
		r.armed, r.next = true, w.steps+r.rand.IntN(maxStageSteps)
	case r.aim != "" && (ended || stage == "" && w.steps >= r.next):
		r.aim = ""
	case r.aim == "" && stage == "" && status.State == scheduler.Running && w.steps >= r.next:
		r.left--
		r.next = w.steps + 1 + r.rand.IntN(maxRescaleGap)
		if stages := append(actors.RescaleStages(), takingOver); r.rand.IntN(4) > 0 {
			r.aim = stages[r.rand.IntN(len(stages))]
		}
		if len(c.processes) > 1 && r.rand.IntN(4) == 0 {
			r.drain()
		} else {
			r.ask(maxRescaled)
		}
	}
}

// ask rescales the whole job, or some of its operators, to a parallelism of up to most.
func (r *rescales) ask(most int) {
	c := r.cluster
	m := actors.RescaleJob{Job: jobID, Request: fmt.Sprint("rescale-", c.world.steps)}
	if r.rand.IntN(3) == 0 {
		m.Parallelism, m.All = 1+r.rand.IntN(most), true
	} else {
		m.Operators, m.KeepVertices = map[string]int{}, r.rand.IntN(2) == 0
		for _, v := range c.graph.Vertices {
			for _, uid := range v.UIDs() {
				if r.rand.IntN(3) == 0 || len(m.Operators) == 0 && v == c.graph.Vertices[len(c.graph.Vertices)-1] {
					m.Operators[uid] = 1 + r.rand.IntN(most)
				}
			}
		}
	}
	r.Asked++
	c.world.trace.note("scale", "to %d %v", m.Parallelism, m.Operators)
	c.raft.leader.node.Ask(m)
}

// drain has a node hand back its slots, and then restarts it.
func (r *rescales) drain() {
	c := r.cluster
	p := c.processes[r.rand.IntN(len(c.processes))]
	if p.dead {
		return
	}
	r.Drains++
	c.world.trace.note("drain", "%s", p.name)
	end := p.own(entry{"left", func() { c.faults.crash(p) }})
	p.node.LeaveThen(func() { c.world.after(0, end) })
	c.world.after(maxPause, end) // as a node does that is not let go
}

func (r *rescales) event(e actors.Event) {
	if e.Kind == actors.JobRescaled && e.Cause == "" {
		r.Done++
	}
}

func (r *rescales) result() Rescales {
	for _, e := range r.envs {
		_, activated := e.Standbys()
		r.Preloaded += activated
	}
	return r.Rescales
}

// standbys names the processes that still hold state for a rescale.
func (c *cluster) standbys() (left []string) {
	for _, p := range c.processes {
		if n, _ := p.env.Standbys(); n > 0 && !p.dead {
			left = append(left, fmt.Sprintf("%d standbys at %s", n, p.name))
		}
	}
	return left
}

// roomFor is how many slots the graph may come to need.
func roomFor(g *jobgraph.JobGraph, rescaled bool) int {
	n := len(scheduler.NewPlan(g).Shares())
	if rescaled {
		return max(n, maxRescaled) + 1
	}
	return n
}
