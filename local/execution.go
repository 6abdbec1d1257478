package local

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/filesystem"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/scratch"
	"github.com/weirstream/weir/internal/vault"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/security/encryption"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/disk"
	"github.com/weirstream/weir/stream"
	"github.com/weirstream/weir/timeservice"
)

// Run runs a job until it ends. When ctx is done, it stops the job with a checkpoint from which it can be resumed.
func Run(ctx context.Context, job *stream.Job, cfg Config) (*Result, error) {
	x, err := Start(job, cfg)
	if err != nil {
		return nil, err
	}
	defer x.Close()
	select {
	case <-x.Done():
	case <-ctx.Done():
		x.Stop()
	}
	return x.Wait()
}

// Execution is a running job.
type Execution struct {
	work   sync.WaitGroup // goroutines that the actors have started
	graph  *jobgraph.JobGraph
	env    *actors.Env
	node   *actors.Node
	id     flow.JobID
	done   <-chan struct{}
	begun  time.Time
	notes  []string
	closed bool
	disk   *disk.Store         // for state that spills to disk; nil if all state is in memory
	remote *checkpoint.FSStore // nil unless the checkpoint directory is a URL
	// anywhere says that the store takes absolute paths, as it does for a job that restores from one.
	anywhere bool
}

// Result describes how a job ended.
type Result struct {
	State    scheduler.State
	Duration time.Duration
	Status   actors.Status
	Subtasks []actors.Reading
	// Rejected counts malformed input, and Late counts records that were dropped because they were late. Neither is in
	// the output. RejectReasons has each subtask's first reason for a rejection, with file and line.
	Rejected, Late int64
	RejectReasons  []string
}

// Start starts a job and returns without waiting for it. The caller must call Close.
func Start(job *stream.Job, cfg Config) (*Execution, error) {
	if err := cfg.check(); err != nil {
		return nil, err
	}
	graph, err := job.Build()
	if err != nil {
		return nil, err
	}
	jg, err := graph.Job(jobgraph.Options{Parallelism: cfg.Parallelism, NoChaining: cfg.DisableChaining})
	if err != nil {
		return nil, fmt.Errorf("job %s: %w", job.Name(), err)
	}
	x := &Execution{graph: jg, id: flow.JobID(jg.Name), begun: time.Now(), notes: graph.Notes()}
	spec := actors.JobSpec{
		ID: x.id, Code: actors.Code{Job: jg.Name, Fingerprint: jg.Fingerprint}, Graph: jg, Run: newRun(), Checkpointing: cfg.checkpointing(), Restart: cfg.restart(), Rand: rand.Float64,
		BufferTimeout: cfg.bufferTimeout(),
	}
	if cfg.FailOnDamage {
		spec.OnDamage = scheduler.FailOnDamage
	}
	store, err := x.open(cfg, &spec)
	if err == nil {
		err = x.start(cfg, store, spec)
	}
	if err != nil {
		x.closeDir()
		return nil, err
	}
	return x, nil
}

// open opens the checkpoint store, and finds the checkpoint to start from.
func (x *Execution) open(cfg Config, spec *actors.JobSpec) (checkpoint.Store, error) {
	store, where, ref := checkpoint.Store(checkpoint.NewMemory(nil)), "", cfg.Restore
	if cfg.CheckpointDir != "" {
		dir, root, err := x.openDir(cfg.CheckpointDir)
		if err != nil {
			return nil, err
		}
		where = "checkpoint directory " + cfg.CheckpointDir + ": "
		if err := belongs(dir, x.graph.Name); err != nil {
			return nil, fmt.Errorf("%s%w", where, err)
		}
		store, ref = dir, strings.TrimPrefix(ref, root+"/")
	}
	if checkpoint.Outside(ref) {
		store, where, x.anywhere = checkpoint.NewPlaces(store, cfg.CheckpointDir, noBuckets), "", true
	}
	if keys := encryption.New(encryption.Config{KeyFile: cfg.EncryptionKeyFile}, vault.Config{}); keys != nil {
		if err := keys.Check(); err != nil {
			return nil, err
		}
		store = keys.Wrap(store)
	}
	if ref == "" {
		return store, nil
	}
	found, err := checkpoint.FindRestore(store, ref, checkpoint.Expect{Job: x.graph.Name, NewestOnly: cfg.FailOnDamage, Sleep: time.Sleep})
	if err == nil {
		err = checkpoint.Reread(time.Sleep, func() (err error) {
			spec.Assigned, err = found.Assign(store, x.graph, cfg.AllowNonRestoredState)
			return err
		})
	}
	if err != nil {
		return nil, fmt.Errorf("%s%w", where, err)
	}
	x.notes = append(x.notes, found.Notes()...)
	spec.Restore, spec.AllowNonRestored = found, cfg.AllowNonRestoredState
	check, err := actors.NewRestoreCheck(store, spec)
	if err == nil {
		var report actors.RestoreReport
		report, err = check.Compare(x.graph)
		x.notes = append(x.notes, report.Warnings()...)
	}
	if err != nil {
		return nil, fmt.Errorf("%s%w", where, err)
	}
	return store, nil
}

// openDir opens a checkpoint directory that is a path or a URL. root is its absolute form.
func (x *Execution) openDir(at string) (_ checkpoint.Store, root string, err error) {
	if strings.HasPrefix(at, "file:/") {
		at = "/" + strings.TrimLeft(at[len("file:"):], "/")
	}
	if !filesystem.IsURL(at) {
		dir, err := checkpoint.NewDir(at)
		if err != nil {
			return nil, "", err
		}
		return dir, dir.Root(), nil
	}
	if x.remote, err = checkpoint.OpenURL(at, nil); err != nil {
		return nil, "", err
	}
	return x.remote, strings.TrimSuffix(at, "/"), x.remote.Check()
}

func (x *Execution) closeDir() {
	if x.remote != nil {
		_ = x.remote.Close() // everything was written
	}
}

func noBuckets(bucket string) (checkpoint.Store, error) {
	return nil, fmt.Errorf("%s cannot be read by a job without a cluster: copy the savepoint to a directory", bucket)
}

// belongs refuses a directory that holds only checkpoints of other jobs, which is probably a mistake.
func belongs(s checkpoint.Store, job string) error {
	all, err := s.List("")
	if err != nil {
		return err
	}
	mine, err := checkpoint.JobDir(job)
	if err != nil {
		return err
	}
	other := ""
	for _, f := range all {
		dir, _, _ := strings.Cut(f.Name, "/")
		if dir == mine {
			return nil
		}
		other = dir
	}
	if strings.HasPrefix(other, "chk-") {
		return errors.New("it is the subdirectory of one job: give its parent directory")
	}
	if other != "" {
		return fmt.Errorf("it holds checkpoints of job %s and none of job %s: give each job its own directory", other, job)
	}
	return nil
}

func (x *Execution) start(cfg Config, store checkpoint.Store, spec actors.JobSpec) error {
	log := cfg.Log
	if log == nil {
		log = slog.New(slog.NewTextHandler(io.Discard, nil))
	}
	x.env = &actors.Env{
		System:     actors.NewSmallSystem(),
		Dispatcher: actors.Goroutines{}, Workers: actors.NewWorkers(timeservice.Wall{}), Clock: timeservice.Wall{},
		Go:  x.work.Go, // ends with the work: see the callers
		Log: log, Store: store, Tracing: cfg.Tracing, Events: cfg.Events, Stats: actors.NewStats(), Jobs: actors.NewJobs(), Debloat: cfg.Debloat,
		Graph: func(c actors.Code) (*jobgraph.JobGraph, error) {
			return c.Rescaled(x.graph)
		},
	}
	x.env.Scratch = scratch.NewPool(cmp.Or(cfg.SpillDir, cfg.StateDir), cmp.Or(cfg.StateMemory, defaultStateMemory))
	encrypt := cfg.EncryptTemporaryFiles || cfg.EncryptionKeyFile != ""
	if encrypt {
		x.env.Scratch.Encrypt()
	}
	x.env.Scratch = cmp.Or(cfg.Scratch, x.env.Scratch)
	var err error
	if cfg.StateDir != "" {
		backend := cmp.Or(cfg.StateBackend, disk.Runs)
		if err := disk.CheckBackend(backend); err != nil {
			return err
		}
		if x.disk, err = disk.OpenTemp(cfg.StateDir, cmp.Or(cfg.StateMemory, defaultStateMemory)); err != nil {
			return err
		}
		if encrypt {
			x.disk.Encrypt()
		}
		x.env.Cold = func(string) (*state.Cold, error) { return x.disk.SubtaskOn(backend) }
	}
	x.env.Jobs.Begin(term)
	if x.done, err = x.env.Jobs.Add(spec); err != nil {
		return err
	}
	tms := max(1, cfg.TaskManagers)
	slots := (len(scheduler.NewPlan(x.graph).Shares()) + tms - 1) / tms
	if cfg.Slots < 0 || cfg.Slots > 0 && cfg.Slots < slots && !x.graph.Staged {
		return fmt.Errorf("%d slots are too few: the job needs %d on each TaskManager, unless it uses blocking shuffles", cfg.Slots, slots)
	}
	slots = cmp.Or(cfg.Slots, slots)
	if x.node, err = actors.StartNode(x.env, "local", tms, slots); err != nil {
		return err
	}
	x.node.Lead(term)
	x.node.Submit(x.id)
	return nil
}

// term is the leadership term of a single process.
const term = 1

// newRun names a submission.
func newRun() string {
	return strconv.FormatInt(time.Now().UnixMilli(), 36) + strconv.FormatUint(uint64(rand.Uint32()), 36)
}

func checkpointInterval(d time.Duration) flow.Time {
	if d > 0 {
		return max(checkpoint.MinInterval, flow.Duration(d))
	}
	return 0
}

// Done returns a channel that is closed when the job has ended.
func (x *Execution) Done() <-chan struct{} { return x.done }

// Graph returns the graph of the running job.
func (x *Execution) Graph() *jobgraph.JobGraph { return x.graph }

// Notes returns warnings from the job's start, such as damaged checkpoints that were skipped.
func (x *Execution) Notes() []string { return x.notes }

// Stop asks the job to stop with a checkpoint. If that keeps failing, the job fails.
func (x *Execution) Stop() { x.node.Ask(actors.StopJob{Job: x.id}) }

// Cancel asks the job to stop immediately, without a checkpoint.
func (x *Execution) Cancel() { x.node.Ask(actors.CancelJob{Job: x.id}) }

// Savepoint writes a savepoint under target, a subdirectory of the checkpoint directory. It returns the savepoint's
// path relative to the checkpoint directory.
func (x *Execution) Savepoint(ctx context.Context, target string) (string, error) {
	if err := x.checkTarget(target); err != nil {
		return "", err
	}
	request := newRun()
	a, err := x.ask(ctx, request, actors.SavepointJob{Job: x.id, Target: target, Request: request})
	return a.Savepoint, err
}

// StopWithSavepoint stops the job with a savepoint under target, as in Savepoint. If drain is true, the sources end first,
// and windows and timers fire as at the end of the input.
func (x *Execution) StopWithSavepoint(ctx context.Context, target string, drain bool) (string, error) {
	if err := x.checkTarget(target); err != nil {
		return "", err
	}
	request := newRun()
	a, err := x.ask(ctx, request, actors.StopJob{Job: x.id, Drain: drain, Savepoint: target, Request: request})
	return a.Savepoint, err
}

// checkTarget refuses a directory that the store cannot write. A stop would retry it until the job fails.
func (x *Execution) checkTarget(target string) error {
	if target == "" || x.anywhere && checkpoint.Outside(target) {
		return nil
	}
	if err := checkpoint.CheckName(strings.TrimSuffix(target, "/")); err != nil {
		return fmt.Errorf("the target of a savepoint must be a relative path below the checkpoint directory: %w", err)
	}
	return nil
}

// Rescale changes the parallelism of all operators that allow it. It returns once the change is decided; the job then
// restores from its last checkpoint.
func (x *Execution) Rescale(ctx context.Context, parallelism int) error {
	request := newRun()
	_, err := x.ask(ctx, request, actors.RescaleJob{Job: x.id, Parallelism: parallelism, All: true, Request: request})
	return err
}

// answerEvery is the interval at which a request is polled for its answer.
const answerEvery = 5 * time.Millisecond

func (x *Execution) ask(ctx context.Context, id string, request any) (actors.Answer, error) {
	x.node.Ask(request)
	tick := time.NewTicker(answerEvery)
	defer tick.Stop()
	for {
		if a, ok := x.env.Jobs.Answer(x.id, id); ok {
			if a.Err != "" {
				return a, fmt.Errorf("job %s: %s", x.id, a.Err)
			}
			return a, nil
		}
		select {
		case <-ctx.Done():
			return actors.Answer{}, fmt.Errorf("job %s has not answered: %w", x.id, ctx.Err())
		case <-tick.C:
		}
	}
}

// AskCoordinator serves the program of a jar: it passes a request to the job's coordinator, which other jobs lack.
func (x *Execution) AskCoordinator(ctx context.Context, request []byte) ([]byte, error) {
	return x.env.Jobs.AskCoordinator(ctx, x.id, request)
}

// Status returns the job's current status.
func (x *Execution) Status() actors.Status { return x.env.Jobs.Status(x.id) }

// Checkpoints returns the most recently ended checkpoints, oldest first.
func (x *Execution) Checkpoints() []checkpoint.Stats { return x.env.Jobs.Checkpoints(x.id).Newest }

// Subtasks returns the metrics of all subtasks.
func (x *Execution) Subtasks() []actors.Reading { return x.env.Stats.Read(x.id) }

// Heap measures the memory of the job's operators.
func (x *Execution) Heap() *actors.Heap { return &x.env.Heap }

// DeadLetters is how many of the rejected rows a SQL job has kept as dead letters.
func (x *Execution) DeadLetters() int64 { return x.env.Stats.DeadLetters(x.id) }

// Progress is how far the job has read its input. ok is false if a source is unbounded, or cannot tell yet.
func (x *Execution) Progress() (p actors.Progress, ok bool) { return x.env.Progress(x.id) }

// Written is how many records the sinks of each subtask have taken.
func (x *Execution) Written() map[flow.SubtaskID]int64 {
	all := map[flow.SubtaskID]int64{}
	for id, in := range x.env.Stats.Insights(x.id) {
		all[id] = in.Written
	}
	return all
}

// Actors lists the actors of this execution, for fault-injection tests.
func (x *Execution) Actors() []*actor.PID {
	var pids []*actor.PID
	for _, shard := range x.env.System.ProcessRegistry.LocalPIDs.LocalPIDs {
		for _, id := range shard.Keys() {
			if strings.HasPrefix(id, "local/") {
				pids = append(pids, actor.NewPID(x.env.System.Address(), id))
			}
		}
	}
	slices.SortFunc(pids, func(a, b *actor.PID) int { return strings.Compare(a.Id, b.Id) })
	return pids
}

// Inject makes the actor at pid fail as if it had panicked.
func (x *Execution) Inject(pid *actor.PID, reason string) {
	x.env.System.Root.Send(pid, actors.Inject{Reason: reason})
}

// Kill stops the actor at pid from the outside.
func (x *Execution) Kill(pid *actor.PID) { x.env.System.Root.Stop(pid) }

// LimitState gives the keyed state of a job with a StateDir so many bytes of memory, which may be less than a Config
// allows. It is for tests of state on disk, and does nothing for other jobs.
func (x *Execution) LimitState(bytes int64) {
	if x.disk != nil {
		x.disk.Budget().SetLimit(bytes)
	}
}

// Wait waits until the job ends. It returns an error if the job failed. Old checkpoints may still be deleted until Close returns.
func (x *Execution) Wait() (*Result, error) {
	<-x.done
	st := x.Status()
	r := &Result{State: st.State, Duration: time.Since(x.begun), Status: st, Subtasks: x.Subtasks()}
	for _, s := range r.Subtasks {
		r.Rejected, r.Late = r.Rejected+s.Rejected, r.Late+s.LateDropped
		if s.RejectReason != "" {
			r.RejectReasons = append(r.RejectReasons, s.RejectReason)
		}
	}
	if st.State == scheduler.Failed {
		return r, fmt.Errorf("job %s failed: %w", x.graph.Name, errors.New(st.Reason))
	}
	return r, nil
}

// Close releases the execution's actors, goroutines and files. A job that is still running is cancelled without a
// checkpoint.
func (x *Execution) Close() {
	if !x.closed {
		x.closed = true
		_ = x.node.Shutdown() // times out when user code hangs: nothing more can be done about that here
		x.finishWork()
		x.closeDir()
		if x.disk != nil {
			_ = x.disk.Close() // what is left is deleted by the next run
		}
	}
}

// lastWork is how long Close waits for the actors' background work.
const lastWork = 5 * time.Second

// finishWork waits for background work, such as deleting old checkpoints, so that their directory no longer changes
// after a run.
func (x *Execution) finishWork() {
	done := make(chan struct{})
	go func() { // ends with the work
		x.work.Wait()
		close(done)
	}()
	select {
	case <-done:
	case <-time.After(lastWork):
	}
}
