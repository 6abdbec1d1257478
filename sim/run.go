package sim

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/stream"
)

const (
	jobID = flow.JobID("sim")
	// maxSteps is many times what a disturbed run takes: by then a job hangs, or an actor runs in circles.
	maxSteps = 400_000
	// maxCalm is how long, by the clock, a job may take to end after the last fault.
	maxCalm = 3 * time.Minute
)

// Result is how a run ended.
type Result struct {
	Seed    uint64
	Hash    uint64
	Steps   int
	Virtual time.Duration
	Status  actors.Status
	// Faults are the actors that were made to fail or stopped.
	Faults int
	// Kinds counts the faults by kind.
	Kinds map[string]int
	// Adoptions counts the new leaders that took the job over without a restart.
	Adoptions int
	Rescales  Rescales
	// Replays counts the restores of regions from checkpoints with in-flight data.
	Replays int
	// Outcome says how a run with damage has ended: exact, fell back, failed, waits or refused. It is "" for other runs.
	Outcome string
}

func (r Result) String() string {
	return fmt.Sprintf("seed %d: %v after %d steps and %v, %d faults, %d restarts, %d checkpoints and %d failed, trace %016x",
		r.Seed, r.Status.State, r.Steps, r.Virtual.Round(time.Millisecond), r.Faults, r.Status.Restarts, r.Status.Completed,
		r.Status.Failed, r.Hash)
}

// Run makes the run of a seed. The trace goes to out unless that is nil. An error says what was wrong with the run.
func Run(seed uint64, out io.Writer) (Result, error) {
	w := newWorld(seed, out)
	p := &pipeline{shape: newShape(w), counts: newTransactionalSink(), sums: newTransactionalSink()}
	p.forgets, p.program = seed%2 == 1, programOf(seed)
	if p.program {
		p.forgets = seed%8 == 1
	}
	p.debloat, p.unaligned, p.seed = debloatOf(seed), unalignedOf(seed), seed
	w.trace.note("shape", "%v", p.shape)
	r := Result{Seed: seed}
	c, err := newCluster(w, p)
	if err == nil {
		err = c.run()
		r.Faults, r.Status = c.struck-c.faults.left, c.raft.record.Status
		r.Rescales = c.rescales.result()
		r.Replays, r.Kinds, r.Adoptions = c.replays.count, c.faults.kinds, c.adoptions
	}
	if err == nil {
		r.Outcome, err = c.judge(p)
	} else if stuck, ok := errors.AsType[reported](err); ok {
		r.Outcome, err = string(stuck), cmp.Or(w.trace.bug, p.check(true, c.damage.fellBack()))
	}
	if err != nil {
		err = fmt.Errorf("seed %d: %w\nrepeat it with: make sim SEED=%d", seed, err, seed)
	}
	r.Hash, r.Steps, r.Virtual = w.trace.hash.Sum64(), w.steps, time.Duration(w.nanos)
	return r, err
}

// reported is the outcome of a job that cannot finish because of damage, and has named the file.
type reported string

func (r reported) Error() string { return "the job has reported damage: " + string(r) }

// judge checks a run whose job has finished.
func (c *cluster) judge(p *pipeline) (outcome string, _ error) {
	if err := cmp.Or(c.world.trace.bug, p.check(false, c.damage.fellBack())); err != nil {
		return "", err
	}
	if c.damage.fellBack() {
		outcome = "fell back"
	} else if c.damage != nil {
		outcome = "exact"
	}
	return outcome, c.cleared()
}

// debloatOf gives some seeds a target so short that limits change all the time and reach single records, and some none.
func debloatOf(seed uint64) operators.Debloat {
	switch seed % 5 {
	case 2:
		return operators.Debloat{Target: 3 * time.Millisecond, Window: 20 * time.Millisecond}
	case 3:
		return operators.Debloat{Disabled: true}
	}
	return operators.Debloat{}
}

// cluster is a running job in its world.
type cluster struct {
	world       *World
	net         *network
	raft        raft
	store       checkpoint.Store
	outage      outage // the latest
	adoptions   int
	graph       *jobgraph.JobGraph
	processes   []*process // by host; nil while a host is down
	starts      int
	program     bool             // the nodes do not have the job, and run it in workers
	workers     []*workerProcess // those that live
	parallelism int
	tms         int // TaskManagers of a process
	slots       int // of a TaskManager
	placement   scheduler.Placement
	debloat     operators.Debloat
	replays     replays
	faults      *faults
	rescales    *rescales
	struck      int // faults that were planned
	// damage and operator are nil unless damageOf says otherwise.
	damage   *damage
	operator *operator
}

func newCluster(w *World, p *pipeline) (*cluster, error) { return newClusterFor(w, p, p.build()) }

// newClusterFor runs any job on a cluster of the pipeline's shape.
func newClusterFor(w *World, p *pipeline, job *stream.Job) (*cluster, error) {
	graph, err := job.Build()
	if err != nil {
		return nil, err
	}
	jg, err := graph.Job(jobgraph.Options{Parallelism: p.parallelism, NoChaining: p.noChaining})
	if err != nil {
		return nil, err
	}
	c := &cluster{world: w, net: newNetwork(w), graph: jg, store: checkpoint.NewMemory(w.store), tms: p.tms, parallelism: p.parallelism}
	c.debloat, c.rescales = p.debloat, newRescales(c, p.seed)
	cfg := checkpoint.DefaultConfig()
	if p.forgets { // then the last checkpoint has only what is to be committed
		cfg.OnCancel = checkpoint.DeleteOnCancel
	}
	cfg.Interval, cfg.Timeout = 20+flow.Time(w.rand.IntN(200)), 3000
	cfg.Retained, cfg.Tolerable = 1+w.rand.IntN(3), checkpoint.MaxTolerable
	cfg.Unaligned, cfg.AlignedTimeout = p.unaligned.enabled, p.unaligned.timeout
	if p.seed%5 == 3 {
		cfg.IdleInterval = 1000
	}
	restart := scheduler.DefaultRestartConfig()
	restart.InitialBackoff, restart.MaxBackoff = 50, 2000
	c.raft.record = actors.JobRecord{Spec: actors.JobSpec{
		ID: jobID, Graph: jg, Run: "run", Checkpointing: cfg, Restart: restart, Rand: w.rand.Float64,
	}}
	if p.seed%7 != 0 { // the state is tiny
		c.raft.record.Spec.Preload = 1
	}
	if damageOf(p.seed) {
		c.allowDamage(p.seed)
		c.operator.sinks = []*transactionalSink{p.counts, p.sums}
	}
	if c.program = p.program; c.program {
		c.raft.record.Spec.Code.Program = "program"
	}
	tms := p.tms * p.hosts
	c.slots = (roomFor(jg, c.rescales.busy())+tms-1)/tms + w.rand.IntN(2)
	c.processes = make([]*process, p.hosts)
	for host := range c.processes {
		if err := c.boot(host); err != nil {
			return nil, err
		}
	}
	c.elect()
	c.faults = newFaults(w, c)
	c.struck = c.faults.left
	return c, nil
}

// allowDamage gives the cluster a store whose files may be damaged, and an operator. No process may have started.
func (c *cluster) allowDamage(seed uint64) {
	d, spec := &damage{cluster: c, rand: rand.New(rand.NewPCG(seed, 0xbad))}, &c.raft.record.Spec
	d.memory, d.mild = checkpoint.NewMemory(d.fault), d.rand.IntN(3) == 0
	c.store, c.damage, c.operator = d.memory, d, &operator{cluster: c, dir: "job-0"}
	spec.Dir, spec.Submitted, spec.Checkpointing.Incremental = c.operator.dir, c.world.Now(), d.rand.IntN(2) == 0
	if d.rand.IntN(3) == 0 {
		spec.OnDamage = scheduler.FailOnDamage
	}
}

// boot starts the process of a host.
func (c *cluster) boot(host int) error {
	c.starts++
	p, err := c.newProcess(host, c.starts)
	if err != nil {
		return err
	}
	c.processes[host] = p
	c.net.live[p.address] = p
	c.joined(p)
	return nil
}

// run goes on until the job has ended.
func (c *cluster) run() error {
	w := c.world
	var calm int64
	for {
		if s := c.raft.record.Status; s.State.Terminal() {
			if err := c.ended(s); err != nil || s.State == scheduler.Finished {
				return err
			}
			calm = w.nanos
		}
		if err := c.faults.step(); err != nil {
			return err
		}
		planned := c.rescales.left
		if c.rescales.step(); w.disturbed || c.rescales.left != planned {
			calm = w.nanos
		}
		if w.steps >= maxSteps || time.Duration(w.nanos-calm) > maxCalm {
			if c.damage.explainsWait(c.raft.leader.env.Jobs.Status(jobID).Reason) {
				return reported("waits")
			}
			return fmt.Errorf("the job has not ended after %d steps and %v: %s", w.steps, time.Duration(w.nanos), c.standing())
		}
		if !w.step() {
			return fmt.Errorf("nothing is left to be done, and the job has not ended: %s", c.standing())
		}
	}
}

// ended judges the end of a job. The operator resumes one that was stopped or cancelled.
func (c *cluster) ended(s actors.Status) error {
	switch {
	case s.State == scheduler.Finished:
		return nil
	case s.State == scheduler.Failed && c.damage.explains(s.Reason):
		return reported("failed")
	case s.State == scheduler.Failed || c.operator == nil:
		return fmt.Errorf("the job is %v: %s", s.State, s.Reason)
	}
	err := c.operator.resume()
	// A backup that is restored during a job's final commits leaves a checkpoint without state. After a stop that would be a bug.
	cutOff := errors.Is(err, checkpoint.ErrNoState) && !c.operator.endRecorded
	if errors.Is(err, errRefused) && (cutOff || c.damage.explains(err.Error())) {
		return reported("refused")
	}
	return err
}

// maxClearing is how long, by the clock, the slots of a job may outlive it.
const maxClearing = time.Minute

// cleared runs on until nothing is left of the job that has ended: a slot actor that nobody knows of would keep its
// TaskManager from leaving, and might still run something.
func (c *cluster) cleared() error {
	by := c.world.nanos + int64(maxClearing)
	for {
		left := c.left()
		if len(left) == 0 {
			return nil
		}
		if c.world.nanos > by {
			return fmt.Errorf("%v after the end of the job there are still %s", maxClearing, strings.Join(left, ", "))
		}
		for again := c.world.nanos + int64(time.Second); c.world.nanos < again && c.world.step(); {
		}
	}
}

// left are the slot actors that there are.
func (c *cluster) left() []string {
	left := c.standbys()
	for _, p := range c.processes {
		if p.dead {
			continue
		}
		for _, pid := range c.faults.actors(p) {
			if strings.Contains(pid.Id, "/slot/") {
				left = append(left, pid.Id)
			}
		}
	}
	for _, w := range c.workers {
		left = append(left, w.at.name)
	}
	return left
}

// standing says where a job that does not end stands.
func (c *cluster) standing() string {
	p := c.raft.leader
	s := p.env.Jobs.Status(jobID)
	lines := []string{fmt.Sprintf("%s leads: %v, attempt %v: %s", p.name, s.State, s.Attempt, s.Reason)}
	for _, r := range p.env.Stats.Read(jobID) {
		lines = append(lines, fmt.Sprintf("%+v", r))
	}
	return strings.Join(lines, "\n  ")
}
