package node

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/heapgoal"
	"github.com/weirstream/weir/node/programs"
	"github.com/weirstream/weir/node/version"
)

// host runs the programs that were handed to the cluster, as processes beside this node: workers, which run slots (actors.Programs), and
// those that the masters of jobs ask for what needs the code.
type host struct {
	p       *process
	library programs.Library
	copies  *programs.Copies
	ports   workerPorts
	// forHere has the executable for this platform by the digest of each program that runs here.
	forHere sync.Map
	// removing is held while an executable that no job needs is removed. Uploads and submissions hold it for reading, so they find an
	// executable whole or not at all.
	removing sync.RWMutex

	mu      sync.Mutex // guards what follows
	masters map[flow.JobID]*masterProgram
	workers map[string]*launched // by the name of their actor
	ready   map[string]*readyProgram
}

// readyProgram is a process that was asked what it has, and waits for a job.
type readyProgram struct {
	process *programs.Process
	done    func()
	log     *atomic.Pointer[slog.Logger]
}

// prepare starts a program to ask it for its jobs. The process is kept for a moment: a job is likely to come.
func (h *host) prepare(ctx context.Context, digest string) ([]programs.Job, error) {
	r, err := h.begin(ctx, digest)
	if err != nil {
		return nil, err
	}
	jobs := r.process.Hello.Jobs
	if len(jobs) == 0 {
		r.process.Kill()
		r.done()
		return nil, errors.New("it has no jobs: call node.Main with at least one")
	}
	h.mu.Lock()
	old := h.ready[digest]
	h.ready[digest] = r
	h.mu.Unlock()
	old.end()
	time.AfterFunc(idleProgram, func() {
		if h.take(digest, r) == r {
			r.end()
		}
	})
	return jobs, nil
}

// take is the process that is ready for a program: only, if that is given; nil for none.
func (h *host) take(digest string, only *readyProgram) *readyProgram {
	h.mu.Lock()
	defer h.mu.Unlock()
	r := h.ready[digest]
	if r == nil || only != nil && r != only {
		return nil
	}
	delete(h.ready, digest)
	return r
}

func (r *readyProgram) end() {
	if r != nil {
		r.process.Kill()
		r.done()
	}
}

// programsDir is in the data directory of a node.
const programsDir = "programs"

// idleProgram is how long a process, or the copy of an executable, that nobody uses is kept for the next one who does.
const idleProgram = time.Second

func newHost(p *process) *host {
	l := programs.Library{Store: p.places} // executables are not encrypted
	return &host{
		p: p, library: l, copies: programs.NewCopies(l, filepath.Join(p.dir.Path(), programsDir)),
		masters: map[flow.JobID]*masterProgram{}, workers: map[string]*launched{}, ready: map[string]*readyProgram{},
	}
}

// start starts a program for a job. done gives up the executable when the process has ended.
func (h *host) start(ctx context.Context, digest string, job flow.JobID) (_ *programs.Process, done func(), err error) {
	r := h.take(digest, nil)
	if r == nil {
		if r, err = h.begin(ctx, digest); err != nil {
			return nil, nil, err
		}
	}
	r.log.Store(h.p.log.With("job", string(job), "worker", r.process.PID()))
	return r.process, func() { time.AfterFunc(idleProgram, r.done) }, nil
}

// copy is copies.Use for the executable of a program that this node can run.
func (h *host) copy(digest string) (path string, done func(), _ error) {
	own, known := h.forHere.Load(digest) // a process must be able to restart while the store is away
	if !known {
		e, err := h.library.For(digest, ownPlatform)
		switch {
		case errors.Is(err, programs.ErrNotFound): // it is being looked at before it is complete
			return h.copies.Use(digest)
		case err != nil:
			return "", nil, err
		}
		own = e.Digest
		h.forHere.Store(digest, own)
	}
	forget := func() {
		if !h.copies.InUse(own.(string)) {
			h.forHere.Delete(digest)
		}
	}
	path, release, err := h.copies.Use(own.(string))
	if err != nil {
		forget()
		return "", nil, err
	}
	return path, func() { release(); forget() }, nil
}

// errFetch marks trouble of the store or of this node, for which the program and its user are not to blame.
var errFetch = errors.New("the program cannot be fetched")

// begin starts a program that has no job yet.
func (h *host) begin(ctx context.Context, digest string) (_ *readyProgram, err error) {
	path, done, err := h.copy(digest)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errFetch, err)
	}
	defer func() {
		if err != nil {
			done()
		}
	}()
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	log := &atomic.Pointer[slog.Logger]{}
	log.Store(h.p.log)
	proc, err := programs.Start(ctx, programs.Options{
		Path: path, Env: h.p.set.Vault.Environ(), Line: func(text string) { logLine(log.Load(), text) },
	})
	if err != nil {
		return nil, err
	}
	if proc.Hello.Protocol != actors.Protocol {
		proc.Kill()
		return nil, fmt.Errorf("the program was built with Weir %s, which uses a different protocol than this node (%s): build it with "+
			"the release that the nodes run", releaseOf(path), version.Release())
	}
	if h.p.keys != nil && !proc.Hello.Encrypts {
		proc.Kill()
		return nil, errCannotEncrypt
	}
	return &readyProgram{proc, done, log}, nil
}

// releaseOf is the release of Weir in an executable, for people.
func releaseOf(path string) string {
	f, err := os.Open(path)
	if err != nil {
		return "of another release"
	}
	defer func() { _ = f.Close() }()   // it was only read
	about, _ := programs.Look(path, f) // it has run: it is one
	return cmp.Or(about.Weir, "devel")
}

// logLine logs what a program prints. What its own logger has written keeps its level and its attributes.
func logLine(log *slog.Logger, text string) {
	var record map[string]any
	if !strings.HasPrefix(text, `{"time":`) || json.Unmarshal([]byte(text), &record) != nil {
		log.Info(text)
		return
	}
	var level slog.Level
	_ = level.UnmarshalText(fmt.Append(nil, record["level"])) // INFO if it is none
	message := fmt.Sprint(record["msg"])
	for _, known := range []string{"time", "level", "msg", "job", "member"} {
		delete(record, known)
	}
	var attrs []any
	for _, k := range slices.Sorted(maps.Keys(record)) {
		attrs = append(attrs, k, record[k])
	}
	r := slog.NewRecord(time.Now(), level, message, 0) // without a caller, so that it is not filtered again
	r.Add(attrs...)
	_ = log.Handler().Handle(context.Background(), r) // as a Logger does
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

// Launch implements actors.Programs.
func (h *host) Launch(w actors.WorkerProcess, started func(actors.Ref), ended func(error)) actors.Process {
	ctx, cancel := context.WithCancel(h.p.ctx)
	l := &launched{cancel: cancel, gone: make(chan struct{})}
	h.mu.Lock()
	h.workers[w.Host.ID] = l
	h.mu.Unlock()
	h.p.background.Go(func() { // ends with the process
		err := h.run(ctx, l, w, started)
		cancel()
		h.mu.Lock()
		if h.workers[w.Host.ID] == l {
			delete(h.workers, w.Host.ID)
		}
		h.mu.Unlock()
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
func (h *host) run(ctx context.Context, l *launched, w actors.WorkerProcess, started func(actors.Ref)) error {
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
func (h *host) work(ctx context.Context, l *launched, w actors.WorkerProcess, started func(actors.Ref)) error {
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
	l.mu.Lock()
	l.process = proc
	l.mu.Unlock()
	var at actors.Ref
	if err := proc.Call(ctx, callWork, in, &at); err != nil {
		proc.Kill()
		if strings.Contains(err.Error(), cluster.PortTaken) { // only the text of an error crosses the pipe
			return fmt.Errorf("%w: %w", errPortLost, err)
		}
		return fmt.Errorf("the worker process failed to start: %w", err)
	}
	h.p.log.Info("a worker process runs", "job", string(w.Job), "pid", proc.PID(), "control", at.Address)
	started(at)
	<-proc.Gone()
	return proc.Err()
}

// worker returns the settings of a worker process: those of this node with the certificates in use, and ports of its
// own, which are reserved until release is called.
func (h *host) worker(w actors.WorkerProcess) (in workerSettings, release func(), err error) {
	set := *h.p.settings()
	set.TLS = h.p.certificates
	if set.Control, set.Data, release, err = h.workerEndpoints(); err != nil {
		return in, nil, err
	}
	in = workerSettings{Name: "worker-" + cluster.NewIncarnation(), Cluster: h.p.ownCluster(), Worker: w, Set: &set}
	if limit := heapgoal.Limit(); limit != math.MaxInt64 { // GOMEMLIMIT of the node
		in.Memory = limit / int64(max(set.Slots, 1))
	}
	return in, release, nil
}

// masterProgram is a process that the master of a job asks.
type masterProgram struct {
	users   int
	calls   sync.Mutex // guards what follows: one starts the process, the others wait
	process *programs.Process
	done    func()
}

// use has a program ready for the master of a job, until release is called.
func (h *host) use(job flow.JobID) (m *masterProgram, release func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if m = h.masters[job]; m == nil {
		m = &masterProgram{}
		h.masters[job] = m
	}
	m.users++
	return m, sync.OnceFunc(func() { time.AfterFunc(idleProgram, func() { h.leave(job, m) }) })
}

func (h *host) leave(job flow.JobID, m *masterProgram) {
	h.mu.Lock()
	m.users--
	last := m.users == 0
	if last {
		delete(h.masters, job)
	}
	h.mu.Unlock()
	if last {
		m.end()
	}
}

func (m *masterProgram) end() {
	m.calls.Lock()
	defer m.calls.Unlock()
	if m.process != nil {
		m.process.Kill()
		m.done()
		m.process = nil
	}
}

// ask calls the program, which is started if it does not run.
func (h *host) ask(ctx context.Context, m *masterProgram, job flow.JobID, digest, op string, in, out any) error {
	proc, err := h.masterProcessOf(ctx, m, job, digest)
	if err != nil {
		return err
	}
	return proc.Call(ctx, op, in, out)
}

// masterProcessOf returns the process of m, and starts it if necessary.
func (h *host) masterProcessOf(ctx context.Context, m *masterProgram, job flow.JobID, digest string) (*programs.Process, error) {
	m.calls.Lock()
	defer m.calls.Unlock()
	if m.process != nil {
		select {
		case <-m.process.Gone():
			m.done()
			m.process = nil
		default:
		}
	}
	if m.process == nil {
		var err error
		if m.process, m.done, err = h.start(ctx, digest, job); err != nil {
			m.process = nil
			return nil, err
		}
	}
	return m.process, nil
}

// closeAll ends all processes. Workers have ended with their actors.
func (h *host) closeAll() {
	h.mu.Lock()
	for digest, r := range h.ready {
		delete(h.ready, digest)
		defer r.end()
	}
	var all []*masterProgram
	for job, m := range h.masters {
		delete(h.masters, job)
		all = append(all, m)
	}
	h.mu.Unlock()
	for _, m := range all {
		m.end()
	}
	h.copies.Clear()
}

// farEnumerator is an enumerator in a process of the program: connectors.Enumerator. It can go on in another process.
type farEnumerator struct {
	h          *host
	job        flow.JobID
	code       actors.Code
	uid        string
	assignment connectors.Assignment
	session    string
	program    *masterProgram // once it was asked
	release    func()
	state      []byte
	begun      bool
}

func (h *host) enumerator(job flow.JobID, code actors.Code, uid string, a connectors.Assignment) (connectors.Enumerator, error) {
	return &farEnumerator{h: h, job: job, code: code, uid: uid, assignment: a, session: cluster.NewIncarnation()}, nil
}

// Assignment implements connectors.Enumerator.
func (e *farEnumerator) Assignment() connectors.Assignment { return e.assignment }

// Discover implements connectors.Enumerator.
func (e *farEnumerator) Discover(ctx context.Context) ([]connectors.Split, bool, error) {
	if e.program == nil {
		e.program, e.release = e.h.use(e.job)
	}
	var out discovered
	in := discovery{Session: e.session, Code: e.code, UID: e.uid, State: e.state, Begun: e.begun, Storage: e.h.p.set.Storage()}
	if err := e.h.ask(ctx, e.program, e.job, e.code.Program, callDiscover, in, &out); err != nil {
		return nil, false, err
	}
	e.state, e.begun = out.State, true
	if out.Done {
		return out.Fresh, true, e.Close()
	}
	return out.Fresh, false, nil
}

// Snapshot implements connectors.Enumerator.
func (e *farEnumerator) Snapshot() ([]byte, error) { return e.state, nil }

// Restore implements connectors.Enumerator.
func (e *farEnumerator) Restore(state []byte) error {
	e.state, e.begun = state, true
	return nil
}

// closeEnumeratorTime bounds the good-bye to an enumerator; its process may be about to end anyway.
const closeEnumeratorTime = time.Second

// Close implements connectors.Enumerator. It does not wait: the master's actor may call it.
func (e *farEnumerator) Close() error {
	if e.program == nil {
		return nil
	}
	program, release := e.program, e.release
	e.program = nil
	go func() { // ends after closeEnumeratorTime at the latest
		defer release()
		ctx, cancel := context.WithTimeout(e.h.p.ctx, closeEnumeratorTime)
		defer cancel()
		program.calls.Lock()
		proc := program.process
		program.calls.Unlock()
		if proc == nil {
			return
		}
		if err := proc.Call(ctx, callClose, e.session, nil); err != nil && !errors.As(err, new(*programs.Ended)) && ctx.Err() == nil {
			e.h.p.log.Warn("closing an enumerator", "job", string(e.job), "source", e.uid, "error", err)
		}
	}()
	return nil
}

// ownPlatform is that of this node. Tests change it.
var ownPlatform = runtime.GOOS + "/" + runtime.GOARCH
