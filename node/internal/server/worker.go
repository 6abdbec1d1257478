package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"os"
	"runtime"
	"sync"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/heapgoal"
	"github.com/weirstream/weir/internal/network"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/internal/timerwake"
	"github.com/weirstream/weir/internal/units"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/metrics"
	"github.com/weirstream/weir/node/cli"
	"github.com/weirstream/weir/node/history"
	"github.com/weirstream/weir/node/internal/engine"
	"github.com/weirstream/weir/node/internal/host"
	"github.com/weirstream/weir/node/internal/observe"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/node/logging"
	"github.com/weirstream/weir/node/memguard"
	"github.com/weirstream/weir/node/programs"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/node/settings"
	"github.com/weirstream/weir/timeservice"
	"github.com/weirstream/weir/web"
)

// ServeProgram answers the node that has started this process, and returns the exit status.
func ServeProgram(jobs []registry.Job) int {
	heapgoal.Set()
	p, slots := host.NewProgram(jobs), &workerCalls{jobs: jobs}
	calls := p.Calls()
	maps.Copy(calls, slots.calls())
	if err := programs.Serve(p.Hello(), calls); err != nil {
		fmt.Fprintln(os.Stderr, "error:", err)
		return cli.ExitFailed
	}
	return 0
}

// worker is the parts of a program's process that runs slots. It ends with the process.
type worker struct {
	engine  *engine.Engine
	monitor *observe.Monitor
	actors  *observe.ActorTree

	configuring sync.Mutex // is held during a change of the settings
}

// startWorker starts the TaskManager of a program's process.
func startWorker(in host.WorkerSettings, jobs []registry.Job) (_ *worker, err error) {
	timerwake.Start()
	lines := slog.NewJSONHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelDebug})
	log := logging.New(secret.Handler(lines), in.Set.LogLevel, in.Set.LogLevels)
	data, at, err := proc.Listen(network.System{}, "data", in.Set.Data)
	if err != nil {
		return nil, err
	}
	scope := proc.NewScope(in.Name+engine.WorkerData+at, in.Cluster, in.Set, log, timeservice.Wall{})
	defer func() {
		if err != nil {
			scope.Close()
		}
	}()
	useVault(in.Set)
	files, err := proc.OpenTLS(scope, in.Set.TLS)
	if err != nil {
		return nil, err
	}
	storage, err := proc.OpenStorage(scope) // its node has checked the keys
	if err != nil {
		return nil, err
	}
	env := &actors.Env{Worker: &in.Worker, Graph: func(c actors.Code) (*jobgraph.JobGraph, error) { return host.Graph(jobs, c) }}
	mover := memguard.NewMover(memguard.Config{Warn: in.Set.MemoryGuard.Warn, Live: proc.LiveHeap, Collect: runtime.GC, Accounts: &env.Heap})
	scope.StartLoop(proc.Loop{Name: "memory-guard", Run: func(ctx context.Context) { guardMemory(ctx, mover) }})
	none := new(host.Workers)
	w := &worker{
		monitor: observe.NewMonitor(scope, env, none),
		actors:  observe.NewActorTree(scope, env, none, func() flow.Term { return 0 }),
	}
	if w.engine, err = engine.New(scope, env, storage, files, engine.NoPeers{}); err != nil {
		return nil, err
	}
	cold, cores := w.engine.Cold, runtime.GOMAXPROCS(0)
	env.Held = func(slots int) { // limits the process to its share of the node
		cold.HoldSlots(slots)
		runtime.GOMAXPROCS(coresFor(slots, in.Set.Slots, cores))
		if in.Memory > 0 {
			heapgoal.SetLimit(in.Memory * int64(max(slots, 1)))
		}
	}
	if err := w.engine.OpenData(data); err != nil {
		return nil, err
	}
	if err := w.engine.Start(); err != nil {
		return nil, err
	}
	go func() { // ends with the process
		<-scope.Fenced()
		os.Exit(cli.ExitFailed)
	}()
	return w, w.monitor.Reporters.StartForWorker()
}

// coresFor is how many cores a worker process may keep busy that has some of the node's slots: their share, and one
// more for the collection of garbage and for what the process does beside its slots.
func coresFor(held, slots, cores int) int {
	slots = max(slots, 1)
	return min(cores, (cores*max(held, 1)+slots-1)/slots+1)
}

// overdraft is how many times its share of memory a worker process may keep alive. Go's own limit only makes the
// collector work harder.
const overdraft = 2

// guardMemory ends this worker process before it takes the memory of its node and of other jobs. Before that, mover asks
// the job to move to disk. It returns when ctx is done.
func guardMemory(ctx context.Context, mover *memguard.Mover) {
	// When the machine runs out of memory, Linux then kills the largest worker and not the node. Other systems have no
	// such file.
	_ = os.WriteFile("/proc/self/oom_score_adj", []byte("1000"), 0)
	hard, _ := proc.HardMemoryLimit()
	for awaitStep(ctx) {
		mover.Step(min(heapgoal.Limit(), cmp.Or(hard, math.MaxInt64)))
		if live, share := proc.LiveHeap(), heapgoal.Limit(); live/overdraft > share {
			fmt.Fprintf(os.Stderr, "fatal error: out of memory: the job's live heap is %s, and its slots on this node have %s: raise "+
				"the node's GOMEMLIMIT, or set state.backend.type=pebble\n",
				units.Size(live), units.Size(share))
			os.Exit(cli.ExitFailed)
		}
	}
}

// workerCalls answers the calls that concern the slots of a program.
type workerCalls struct {
	jobs []registry.Job

	mu     sync.Mutex // guards worker
	worker *worker    // nil before host.CallWork
}

func (c *workerCalls) calls() map[string]programs.Handler {
	return map[string]programs.Handler{
		host.CallWork:   host.Handler(c.work),
		host.CallActors: onWorker(c, func(ctx context.Context, w *worker, _ struct{}) ([]web.Actor, error) { return w.actors.Actors(ctx) }),
		host.CallActor: onWorker(c, func(ctx context.Context, w *worker, name string) (web.ActorDetail, error) {
			return w.actors.Actor(ctx, w.engine.ControlAddress()+"/"+name)
		}),
		host.CallKill: onWorker(c, func(ctx context.Context, w *worker, in observe.Breaking) (struct{}, error) {
			return struct{}{}, w.actors.KillActor(ctx, w.engine.ControlAddress()+"/"+in.Name, in.Kill)
		}),
		host.CallMetrics: onWorker(c, func(_ context.Context, w *worker, labels []metrics.Label) (observe.WorkerMetrics, error) {
			out := w.monitor.WorkerMetrics(labels)
			out.Sent, out.Received = w.engine.Exchanged()
			return out, nil
		}),
		host.CallRecent: onWorker(c, func(_ context.Context, w *worker, _ struct{}) (map[string]history.Sample, error) {
			return w.monitor.Recent(), nil
		}),
		host.CallTraces: onWorker(c, func(ctx context.Context, w *worker, q web.TraceQuery) (web.SpanList, error) {
			return w.monitor.Traces(ctx, q)
		}),
		host.CallProfile: onWorker(c, func(ctx context.Context, w *worker, q web.ProfileQuery) (web.Profile, error) {
			return w.monitor.Profile(ctx, q)
		}),
		host.CallStacks: host.Handler(func(context.Context, struct{}) (web.Stacks, error) { return web.OwnStacks(), nil }),
		host.CallSettings: onWorker(c, func(_ context.Context, w *worker, from *settings.Settings) (struct{}, error) {
			set := *w.monitor.Set
			set.Adopt(from)
			w.configuring.Lock()
			defer w.configuring.Unlock()
			w.monitor.Configure(&set)
			return struct{}{}, nil
		}),
	}
}

// work starts the TaskManager of this process, and says where it is.
func (c *workerCalls) work(_ context.Context, in host.WorkerSettings) (actors.Ref, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.worker != nil {
		return actors.Ref{}, errors.New("the process already has its slots")
	}
	w, err := startWorker(in, c.jobs)
	if err != nil {
		return actors.Ref{}, err
	}
	c.worker = w
	return actors.TaskManagersOf(w.engine.ControlAddress(), w.engine.Name, 1)[0], nil
}

// onWorker makes a handler that fails until the process has its slots. Nodes of all releases then leave the process
// out.
func onWorker[In, Out any](c *workerCalls, f func(context.Context, *worker, In) (Out, error)) programs.Handler {
	return host.Handler(func(ctx context.Context, in In) (out Out, err error) {
		c.mu.Lock()
		w := c.worker
		c.mu.Unlock()
		if w == nil {
			return out, web.NotFoundf("the process has no actors yet")
		}
		return f(ctx, w, in)
	})
}
