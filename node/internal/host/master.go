package host

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/node/programs"
	"github.com/weirstream/weir/node/settings"
)

// masterProgram is a process that the master of a job asks.
type masterProgram struct {
	users   int
	calls   sync.Mutex // guards what follows: one starts the process, the others wait
	process *programs.Process
	done    func()
}

// use has a program ready for the master of a job, until release is called.
func (h *Host) use(job flow.JobID) (m *masterProgram, release func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if m = h.masters[job]; m == nil {
		m = &masterProgram{}
		h.masters[job] = m
	}
	m.users++
	return m, sync.OnceFunc(func() { time.AfterFunc(IdleProgram, func() { h.leave(job, m) }) })
}

func (h *Host) leave(job flow.JobID, m *masterProgram) {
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

// call calls the program of a job once, and waits at most wiringTime for the answer. Fetching and starting it do not count:
// a large program in a slow store is not to blame.
func (h *Host) call(ctx context.Context, job flow.JobID, digest, op string, in, out any) error {
	m, release := h.use(job)
	defer release()
	proc, err := h.masterProcessOf(ctx, m, job, digest)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, wiringTime)
	defer cancel()
	return proc.Call(ctx, op, in, out)
}

// ask calls the program, which is started if it does not run.
func (h *Host) ask(ctx context.Context, m *masterProgram, job flow.JobID, digest, op string, in, out any) error {
	proc, err := h.masterProcessOf(ctx, m, job, digest)
	if err != nil {
		return err
	}
	return proc.Call(ctx, op, in, out)
}

// masterProcessOf returns the process of m, and starts it if necessary.
func (h *Host) masterProcessOf(ctx context.Context, m *masterProgram, job flow.JobID, digest string) (*programs.Process, error) {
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

// cleanUp is the CleanUp of the sinks of a program, for the job's master.
func (h *Host) cleanUp(code actors.Code) connectors.CleanUp {
	return func(ctx context.Context, w connectors.WriterContext, r connectors.Remains) error {
		m, release := h.use(w.Job)
		defer release()
		w.Clock, w.Log = nil, nil
		return h.ask(ctx, m, w.Job, code.Program, callCleanUp, cleanUpCall{code, w, r, h.Set.Storage()}, nil)
	}
}

// JobBackend returns the name to record for a job's own state backend. digest is the job's program, or "".
func (h *Host) JobBackend(id flow.JobID, digest string, b settings.Backend) (settings.Backend, error) {
	if digest == "" || b != settings.Runs {
		return b, nil
	}
	m, release := h.use(id)
	defer release()
	proc, err := h.masterProcessOf(h.Ctx, m, id, digest)
	if err != nil {
		return "", fmt.Errorf("in the program: %w", err)
	}
	return backendIn(proc.Hello, b), nil
}

// farEnumerator is an enumerator in a process of the program: connectors.Enumerator. It can go on in another process.
type farEnumerator struct {
	h          *Host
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

func (h *Host) enumerator(job flow.JobID, code actors.Code, uid string, a connectors.Assignment) (connectors.Enumerator, error) {
	return &farEnumerator{h: h, job: job, code: code, uid: uid, assignment: a, session: cluster.NewIncarnation()}, nil
}

// closeEnumeratorTime bounds the good-bye to an enumerator; its process may be about to end anyway.
const closeEnumeratorTime = time.Second

// Assignment implements connectors.Enumerator.
func (e *farEnumerator) Assignment() connectors.Assignment { return e.assignment }

// Discover implements connectors.Enumerator.
func (e *farEnumerator) Discover(ctx context.Context) ([]connectors.Split, bool, error) {
	if e.program == nil {
		e.program, e.release = e.h.use(e.job)
	}
	var out discovered
	in := discovery{Session: e.session, Code: e.code, UID: e.uid, State: e.state, Begun: e.begun, Storage: e.h.Set.Storage()}
	if err := e.h.ask(ctx, e.program, e.job, e.code.Program, CallDiscover, in, &out); err != nil {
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

// Close implements connectors.Enumerator. It does not wait: the master's actor may call it.
func (e *farEnumerator) Close() error {
	if e.program == nil {
		return nil
	}
	program, release := e.program, e.release
	e.program = nil
	go func() { // ends after closeEnumeratorTime at the latest
		defer release()
		ctx, cancel := context.WithTimeout(e.h.Ctx, closeEnumeratorTime)
		defer cancel()
		program.calls.Lock()
		proc := program.process
		program.calls.Unlock()
		if proc == nil {
			return
		}
		if err := proc.Call(ctx, callClose, e.session, nil); err != nil && !errors.As(err, new(*programs.Ended)) && ctx.Err() == nil {
			e.h.Log.Warn("closing an enumerator", "job", string(e.job), "source", e.uid, "error", err)
		}
	}()
	return nil
}
