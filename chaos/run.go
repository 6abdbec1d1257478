package chaos

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"time"

	"github.com/weirstream/weir/examples/ledger"
)

// Options are what can be set on a run.
type Options struct {
	Node      string // the node binary
	Dir       string // of logs, data, checkpoints and output; it must be empty
	Nodes     int
	Slots     int // of each node
	Faults    int
	Duration  time.Duration // over which the faults are spread
	Seed      uint64
	Kinds     []string // of faults, by their names or how they begin; none are all
	Network   string   // auto, netns, proxy or plain
	Rate      int64    // records a second
	Keys      int64
	Round     time.Duration // how long one job would take if nothing failed
	Settings  []string      // more settings of all nodes, key=value
	Programs  bool          // every other job is handed to the cluster as a program
	Jar       string        // a Flink jar with the class Ledger, which then is the job of every round
	Disk      bool          // half of the jobs have more state than memory, and incremental checkpoints
	Unaligned bool          // two thirds of the jobs have a slow sink and unaligned checkpoints
	Secure    bool          // nodes have a cluster secret, users, and encryption at rest
	Damage    bool          // also damage files, clone nodes, block logs, and run an operator's commands
	Tables    bool          // also run statements on materialized tables, and queries
	Out       io.Writer     // progress and report

	defaultHeartbeats bool // nodes detect failures as they do without settings
}

// Bounds of Options, against mistakes of units.
const (
	maxNodes    = 16
	maxFaults   = 100_000
	maxDuration = 24 * time.Hour
	minRound    = time.Second
)

func (o *Options) check() error {
	switch {
	case o.Nodes < 2 || o.Nodes > maxNodes:
		return fmt.Errorf("%d nodes are not from 2 to %d", o.Nodes, maxNodes)
	case o.Slots < 1 || o.maxParallelism() < startParallelism:
		return fmt.Errorf("%d slots of each of %d nodes: with a node down there must be %d", o.Slots, o.Nodes, startParallelism+o.tableSlots())
	case o.Faults < 0 || o.Faults > maxFaults:
		return fmt.Errorf("%d faults are not from 0 to %d", o.Faults, maxFaults)
	case o.Duration < time.Second || o.Duration > maxDuration:
		return fmt.Errorf("a duration of %v is not from 1s to %v", o.Duration, maxDuration)
	case o.Jar != "" && o.Unaligned:
		return errors.New("a jar takes no unaligned checkpoints: leave out one of the two options")
	case o.Tables && o.Damage:
		return errors.New("the check of materialized tables does not allow for damaged files: leave out one of the two options")
	case o.Rate < 1 || o.Keys < 1 || o.Round < minRound:
		return fmt.Errorf("rate %d and keys %d must be 1 or more, and a round of %v at least %v", o.Rate, o.Keys, o.Round, minRound)
	}
	return nil
}

// maxClaimed is how many nodes are down, paused or cut off at a time (I3).
func (o *Options) maxClaimed() int { return max(1, o.Nodes-2) }

// maxParallelism is what fits when one node is away.
func (o *Options) maxParallelism() int { return min(6, (o.Nodes-1)*o.Slots-o.tableSlots()) }

// tableSlots is the parallelism of the job of the materialized tables.
func (o *Options) tableSlots() int {
	if o.Tables {
		return 2
	}
	return 0
}

// calmLimit is how long a job may make no progress after the last fault. The time that it needs in all depends on the machine.
func (o *Options) calmLimit() time.Duration { return 2*o.Round + 90*time.Second }

// startLimit is how long a cluster may take to be ready at the beginning, when nothing fails yet.
const startLimit = 60 * time.Second

// spareFaults is by how much the plan is longer than it should be, for faults that find nothing to hit.
const spareFaults = 2

// tick is how often the state is printed.
const tick = 10 * time.Second

// Run is one run.
type Run struct {
	ctx     context.Context
	options *Options
	cluster *Cluster
	report  *Report
	job     job
	damage  roundDamage
	plan    []Planned
	tables  *tableLoad // nil without Options.Tables

	changing  sync.Mutex // held by whoever changes the job
	replacing sync.Mutex // held while a node has lost its disk
	spare     sync.Mutex // held while the further node is there
	start     time.Time

	mu     sync.Mutex // guards number, round and over, and what is printed
	number int        // of the round, from 1
	round  ledger.Config
	over   bool
	first  chan struct{} // closed when the first job was seen
	seen   sync.Once
	halt   context.CancelFunc // ends faults and rounds: what is wrong is looked at as it is
}

// Do runs it all. The error is of what could not even begin; whether the cluster did right is in the Report.
func Do(ctx context.Context, o Options) (report *Report, err error) {
	if err := o.check(); err != nil {
		return nil, err
	}
	if o.Dir, err = filepath.Abs(o.Dir); err != nil {
		return nil, err
	}
	kinds, err := Choose(Kinds(), o.Kinds)
	if err != nil {
		return nil, err
	}
	outer := ctx
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	r := &Run{halt: cancel, ctx: ctx, options: &o, report: newReport(&o), start: time.Now(), first: make(chan struct{})}
	net, err := newNetwork(ctx, o.Network, o.Nodes+1)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, net.Close()) }()
	r.print("network: %s", net.Name())
	for _, n := range net.Notes() {
		r.print("network: %s", n)
	}
	r.plan = Plan(o.Seed, o.Faults*spareFaults, o.Duration/time.Duration(max(1, o.Faults)), r.possible(ctx, kinds, net))
	r.cluster = newCluster(&o, net, r.problem, r.note)
	defer r.cluster.close()
	if err := r.boot(ctx); err != nil {
		return nil, err
	}
	if o.Tables {
		r.tables = &tableLoad{Run: r}
		if err := r.tables.prepare(ctx); err != nil {
			return nil, fmt.Errorf("the materialized tables cannot be created: %w", err)
		}
	}
	r.disturb(ctx)
	r.report.end(outer.Err(), time.Since(r.start), r.cluster.selfEnded())
	return r.report, nil
}

// possible leaves out the kinds that cannot be done here, and says so.
func (r *Run) possible(ctx context.Context, kinds []*Kind, net Network) []*Kind {
	store := r.takesStore(ctx)
	var all []*Kind
	for _, k := range kinds {
		switch {
		case k.needs == needDamage && !r.options.Damage:
			continue
		case k.needs == needCuts && !net.CanCut():
			r.report.skip(k, "this network cannot be cut")
		case k.needs == needSlow && !net.CanSlow():
			r.report.skip(k, "this network cannot be slowed")
		case k.needs == needStore && !store:
			r.report.skip(k, "the node does not take weir.chaos.store")
		default:
			all = append(all, k)
			continue
		}
		r.print("skipped: %s: %s", k.Name, r.report.Skipped[k.Name])
	}
	return all
}

// takesStore asks the binary whether its checkpoint store can be made to fail.
func (r *Run) takesStore(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, toolLimit)
	defer cancel()
	return exec.CommandContext(ctx, r.options.Node, "config", "-D", "weir.chaos.store=seed=1").Run() == nil
}

// boot starts the nodes and waits for them.
func (r *Run) boot(ctx context.Context) error {
	for _, d := range []string{"checkpoints", "output"} {
		if err := os.MkdirAll(filepath.Join(r.options.Dir, d), 0o755); err != nil {
			return err
		}
	}
	if r.options.Secure {
		if err := r.cluster.secure(); err != nil {
			return err
		}
	}
	for _, n := range r.cluster.regular() {
		if err := r.cluster.start(n, ""); err != nil {
			return err
		}
	}
	begin := time.Now()
	if err := r.cluster.ready(ctx, startLimit, r.cluster.regular()...); err != nil {
		return fmt.Errorf("the cluster does not start: %w%s (logs: %s/node*/log)", err, r.report.first(), r.options.Dir)
	}
	r.cluster.begin()
	r.print("ready after %v: %s", time.Since(begin).Round(time.Millisecond), r.cluster.pids())
	return nil
}

// disturb runs jobs and strikes until both are over, or something is wrong.
func (r *Run) disturb(ctx context.Context) {
	var all, tables sync.WaitGroup
	if r.tables != nil {
		tables.Go(func() { r.tables.work(ctx) }) // ends after its checks
	}
	ended := make(chan struct{})
	// Ended by r.halt, or when the last round is over.
	all.Go(func() { defer close(ended); r.rounds(ctx) })
	// Ended by r.halt.
	all.Go(func() { r.tell(ctx) })
	all.Go(func() { r.watchLeader(ctx) })
	select {
	case <-r.first:
		r.strikes(ctx, ended)
	case <-ended:
	case <-ctx.Done():
	}
	r.mu.Lock()
	r.over = true
	r.mu.Unlock()
	r.print("no more faults")
	<-ended
	tables.Wait()
	if !r.report.Right() {
		r.describe()
		r.cluster.dump()
	}
	r.halt()
	all.Wait()
}

// strikes does the faults of the plan at their times until there were enough, and waits for the last to be over. The end of the
// rounds ends it early.
func (r *Run) strikes(ctx context.Context, ended <-chan struct{}) {
	begin := time.Now()
	striking, stop := context.WithCancel(ctx)
	defer stop()
	var all sync.WaitGroup
	defer all.Wait()
	for _, p := range r.plan {
		due := time.NewTimer(time.Until(begin.Add(p.At)))
		select {
		case <-due.C:
		case <-ended:
			due.Stop()
			stop()
			return
		case <-ctx.Done():
			due.Stop()
			return
		}
		if r.report.Total() >= r.options.Faults {
			return
		}
		// Ends by itself: all that a fault waits for has a limit, and striking.
		all.Go(func() { r.strike(striking, p) })
	}
}

func (r *Run) strike(ctx context.Context, p Planned) {
	said := false
	s := &strike{run: r, rng: rand.New(rand.NewPCG(p.Seed, 0)), said: func(format string, args ...any) {
		said = true
		r.print("#%d %s: %s", p.Number, p.Kind.Name, fmt.Sprintf(format, args...))
	}}
	err := p.Kind.strike(ctx, s)
	var none errPassed
	switch {
	case err == nil:
		r.report.did(p.Kind)
	case ctx.Err() != nil:
	case errors.As(err, &none):
		r.report.pass(p.Kind)
		r.print("#%d %s: passed over: %v", p.Number, p.Kind.Name, err)
	default:
		if said {
			r.report.did(p.Kind)
		}
		r.problem("#%d %s: %v", p.Number, p.Kind.Name, err)
	}
}

// tell prints how the job stands, now and then.
func (r *Run) tell(ctx context.Context) {
	t := time.NewTicker(tick)
	defer t.Stop()
	for {
		select {
		case <-t.C:
			up, all := r.cluster.up()
			r.print("%s; %d of %d nodes free of faults", r.report.standing(), up, all)
		case <-ctx.Done():
			return
		}
	}
}

func (r *Run) print(format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	_, _ = fmt.Fprintf(r.options.Out, "[%6.1fs] %s\n", time.Since(r.start).Seconds(), fmt.Sprintf(format, args...)) // for people
}

// note prints what is worth knowing and no failure; late is a note that is counted.
func (r *Run) note(format string, args ...any) { r.print("note: "+format, args...) }

func (r *Run) late(format string, args ...any) {
	r.report.slow()
	r.note("late: "+format, args...)
}

// problem makes the verdict wrong.
func (r *Run) problem(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	r.report.problem(text)
	r.print("WRONG: %s", text)
	r.halt()
}

func (r *Run) enter(round int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.damage.reset()
	r.number, r.round = round, r.ledgerOf(round)
}

func (r *Run) config() ledger.Config {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.round
}

// calm reports whether the last fault is over.
func (r *Run) calm() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.over
}

func (r *Run) began() { r.seen.Do(func() { close(r.first) }) }
