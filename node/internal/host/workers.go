package host

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"sync"
	"time"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/internal/heapgoal"
	"github.com/weirstream/weir/node/programs"
	"github.com/weirstream/weir/node/settings"
)

// Workers are the worker processes of a node, by the names of their actors. The zero value has none.
type Workers struct{ byActor sync.Map }

// Process is the process that the worker actor of this name supervises, or nil.
func (w *Workers) Process(actor string) *programs.Process {
	if l, ok := w.byActor.Load(actor); ok {
		return l.(*launched).running()
	}
	return nil
}

func (w *Workers) running() (all []*programs.Process) {
	for _, l := range w.byActor.Range {
		if process := l.(*launched).running(); process != nil {
			all = append(all, process)
		}
	}
	return all
}

// WorkerTime bounds what a worker process may take to say what it has: one that hangs must not hide the others.
const WorkerTime = time.Second

// AskWorkers makes a call to all worker processes at once. One that ends or hangs is left out.
func AskWorkers[Out any](ctx context.Context, w *Workers, op string, in any) []Out {
	return AskWorkersFor[Out](ctx, w, op, in, WorkerTime)
}

// AskWorkersFor is AskWorkers for a call that may take as long as limit.
func AskWorkersFor[Out any](ctx context.Context, w *Workers, op string, in any, limit time.Duration) []Out {
	answers, _ := askAll[Out](ctx, w, op, in, limit) // these callers leave the others out
	return answers
}

// Unanswered is a worker process whose call has failed.
type Unanswered struct {
	PID int
	Err error
}

// AskEachWorker is AskWorkers that also returns the processes that it leaves out.
func AskEachWorker[Out any](ctx context.Context, w *Workers, op string, in any) ([]Out, []Unanswered) {
	return askAll[Out](ctx, w, op, in, WorkerTime)
}

func askAll[Out any](ctx context.Context, w *Workers, op string, in any, limit time.Duration) (all []Out, failed []Unanswered) {
	running := w.running()
	answers, errs := make([]Out, len(running)), make([]error, len(running))
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	var asked sync.WaitGroup
	for i, process := range running {
		asked.Go(func() { errs[i] = process.Call(ctx, op, in, &answers[i]) }) // ends with ctx
	}
	asked.Wait()
	for i, err := range errs {
		if err == nil {
			all = append(all, answers[i])
		} else {
			failed = append(failed, Unanswered{running[i].PID(), err})
		}
	}
	return all, failed
}

// launched is a worker process: actors.Process.
type launched struct {
	cancel context.CancelFunc
	gone   chan struct{} // closed when there is no process, and will be none

	mu      sync.Mutex // guards what follows
	killed  bool
	started bool
	process *programs.Process
}

func (l *launched) running() *programs.Process {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.process
}

// Launch implements actors.Programs.
func (h *Host) Launch(w actors.WorkerProcess, started func(actors.Ref), ended func(error)) actors.Process {
	ctx, cancel := context.WithCancel(h.Ctx)
	l := &launched{cancel: cancel, gone: make(chan struct{})}
	h.workers.byActor.Store(w.Host.ID, l)
	h.Errands.Go(func() { // ends with the process
		err := h.run(ctx, l, w, started)
		cancel()
		h.workers.byActor.CompareAndDelete(w.Host.ID, l)
		close(l.gone)
		ended(err)
	})
	return l
}

// Kill implements actors.Process.
func (l *launched) Kill() {
	l.mu.Lock()
	l.killed = true
	began := l.started
	l.mu.Unlock()
	l.cancel()
	if began { // else it is being fetched, and will not be started
		<-l.gone
	}
}

func (l *launched) begin() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.started = !l.killed
	return l.started
}

// run runs a worker process to its end.
func (h *Host) run(ctx context.Context, l *launched, w actors.WorkerProcess, started func(actors.Ref)) error {
	_, done, err := h.copy(w.Program) // the slow part, which nobody should have to wait for
	if err != nil {
		return err
	}
	defer done()
	if !l.begin() {
		return context.Canceled
	}
	for try := 1; ; try++ {
		if err := h.work(ctx, l, w, started); !errors.Is(err, errPortLost) || try == maxPortTries {
			return err
		}
	}
}

// errPortLost means that another process opened a port after the node had chosen it for a worker, and before the worker
// listened on it. That happens when nodes on one machine share a range.
var errPortLost = errors.New("another process took its port from weir.worker.ports")

// maxPortTries bounds how often a worker is started again for that reason.
const maxPortTries = 5

// work starts one process for a worker and waits for its end.
func (h *Host) work(ctx context.Context, l *launched, w actors.WorkerProcess, started func(actors.Ref)) error {
	proc, release, err := h.start(ctx, w.Program, w.Job)
	if err != nil {
		return err
	}
	defer release()
	stop := context.AfterFunc(ctx, proc.Kill)
	defer stop()
	in, releasePorts, err := h.worker(w)
	if err != nil {
		proc.Kill()
		return err
	}
	defer releasePorts()
	in.Set.StateBackend = backendIn(proc.Hello, in.Set.StateBackend)
	if warning := ignoredBy(proc.Hello, in.Set); warning != "" {
		h.Log.Warn(warning, "job", string(w.Job))
	}
	l.mu.Lock()
	l.process = proc
	l.mu.Unlock()
	var at actors.Ref
	if err := proc.Call(ctx, CallWork, in, &at); err != nil {
		proc.Kill()
		if strings.Contains(err.Error(), cluster.PortTaken) { // only the text of an error crosses the pipe
			return fmt.Errorf("%w: %w", errPortLost, err)
		}
		return fmt.Errorf("the worker process failed to start: %w", err)
	}
	h.Log.Info("a worker process runs", "job", string(w.Job), "pid", proc.PID(), "control", at.Address)
	started(at)
	<-proc.Gone()
	return proc.Err()
}

// worker returns the settings of a worker process: those of this node with the certificates in use, and ports of its
// own, which are reserved until release is called.
func (h *Host) worker(w actors.WorkerProcess) (in WorkerSettings, release func(), err error) {
	set := *h.Current()
	set.TLS = h.certificates
	if set.Control, set.Data, release, err = h.workerEndpoints(); err != nil {
		return in, nil, err
	}
	in = WorkerSettings{Name: "worker-" + cluster.NewIncarnation(), Cluster: h.ClusterID(), Worker: w, Set: &set}
	if limit := heapgoal.Limit(); limit != math.MaxInt64 { // GOMEMLIMIT of the node
		in.Memory = limit / int64(max(set.Slots, 1))
	}
	return in, release, nil
}

// ignoredBy returns a warning if a program does not know a setting that is in use, or "".
func ignoredBy(program programs.Hello, set *settings.Settings) string {
	if set.EagerRestore && !program.DownloadsFirst {
		return "weir.state-recovery.download-first is ignored, because the job's program was built with Weir 0.4 or earlier: rebuild it"
	}
	return ""
}

// backendIn returns the name by which a program knows the state backend b. A program of an earlier release has the
// engine runs under the name pebble, and would keep all state on the heap if it were given any other name.
func backendIn(program programs.Hello, b settings.Backend) settings.Backend {
	if b == settings.Runs && !program.HasRuns {
		return settings.Pebble
	}
	return b
}
