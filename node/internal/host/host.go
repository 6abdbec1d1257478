package host

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/node/internal/queries"
	"github.com/weirstream/weir/node/programs"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/node/settings"
	"github.com/weirstream/weir/node/version"
)

// Host is the node's side of programs. It starts their processes: workers, which run slots (actors.Programs), and those
// that the masters of jobs call for whatever needs the code. Any goroutine may use it.
type Host struct {
	*proc.Scope
	Jobs    []registry.Job // of this binary
	Library programs.Library
	Copies  *programs.Copies
	// Removing is held while an executable that no job needs is removed. Uploads and submissions hold it for reading, so
	// they find an executable whole or not at all.
	Removing sync.RWMutex

	workers       *Workers
	queries       *queries.Supervisor
	encrypts      bool         // programs must be able to encrypt data at rest
	certificates  settings.TLS // for workers
	control, data string       // the addresses of this node
	ports         workerPorts
	forHere       sync.Map // the executable for this platform, by the digest of each program that runs here

	mu      sync.Mutex // guards what follows
	masters map[flow.JobID]*masterProgram
	ready   map[string]*readyProgram
}

// Config is what a Host needs of its node.
type Config struct {
	Jobs          []registry.Job
	Storage       *proc.Storage
	Queries       *queries.Supervisor // has the budget for planning SQL jobs
	Workers       *Workers            // in which the Host registers its worker processes
	Dir           string              // the data directory
	Certificates  settings.TLS
	Control, Data string // addresses
}

// New returns a Host whose processes end when scope is closed.
func New(scope *proc.Scope, c Config) *Host {
	library := programs.Library{Store: c.Storage.Places} // executables are not encrypted
	h := &Host{
		Scope: scope, Jobs: c.Jobs, Library: library, Copies: programs.NewCopies(library, filepath.Join(c.Dir, ProgramsDir)),
		workers: c.Workers, encrypts: c.Storage.Keys != nil, certificates: c.Certificates, control: c.Control, data: c.Data,
		queries: c.Queries, masters: map[flow.JobID]*masterProgram{}, ready: map[string]*readyProgram{},
	}
	scope.Closing(h.closeAll)
	return h
}

// ProgramsDir is in the data directory of a node.
const ProgramsDir = "programs"

// IdleProgram is how long a process, or the copy of an executable, that nobody uses is kept for the next one who does.
const IdleProgram = time.Second

// readyProgram is a process that was asked what it has, and waits for a job.
type readyProgram struct {
	process *programs.Process
	done    func()
	log     *atomic.Pointer[slog.Logger]
}

// prepare starts a program to ask it for its jobs. The process is kept for a moment: a job is likely to come.
func (h *Host) prepare(ctx context.Context, digest string) ([]programs.Job, error) {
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
	time.AfterFunc(IdleProgram, func() {
		if h.take(digest, r) == r {
			r.end()
		}
	})
	return jobs, nil
}

// take is the process that is ready for a program: only, if that is given; nil for none.
func (h *Host) take(digest string, only *readyProgram) *readyProgram {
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

// start starts a program for a job. done gives up the executable when the process has ended.
func (h *Host) start(ctx context.Context, digest string, job flow.JobID) (_ *programs.Process, done func(), err error) {
	r := h.take(digest, nil)
	if r == nil {
		if r, err = h.begin(ctx, digest); err != nil {
			return nil, nil, err
		}
	}
	r.log.Store(h.Log.With("job", string(job), "worker", r.process.PID()))
	return r.process, func() { time.AfterFunc(IdleProgram, r.done) }, nil
}

// copy is copies.Use for the executable of a program that this node can run.
func (h *Host) copy(digest string) (path string, done func(), _ error) {
	own, known := h.forHere.Load(digest) // a process must be able to restart while the store is away
	if !known {
		e, err := h.Library.For(digest, proc.Platform)
		switch {
		case programs.Incomplete(err): // it is being looked at before it is complete
			return h.Copies.Use(digest)
		case err != nil:
			return "", nil, err
		}
		own = e.Digest
		h.forHere.Store(digest, own)
	}
	forget := func() {
		if !h.Copies.InUse(own.(string)) {
			h.forHere.Delete(digest)
		}
	}
	path, release, err := h.Copies.Use(own.(string))
	if err != nil {
		forget()
		return "", nil, err
	}
	return path, func() { release(); forget() }, nil
}

// ErrFetch marks trouble of the store or of this node, for which the program and its user are not to blame.
var ErrFetch = errors.New("the program cannot be fetched")

// errCannotEncrypt refuses a program that would ignore the node's keys.
var errCannotEncrypt = errors.New("the program was built with a release of Weir that cannot encrypt data at rest, and this node " +
	"has weir.encryption.* set: build it with the release that the nodes run")

// begin starts a program that has no job yet.
func (h *Host) begin(ctx context.Context, digest string) (_ *readyProgram, err error) {
	path, done, err := h.copy(digest)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrFetch, err)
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
	log.Store(h.Log)
	child, err := programs.Start(ctx, programs.Options{
		Path: path, Env: h.Set.Vault.Environ(), Line: func(text string) { logLine(log.Load(), text) },
	})
	if err != nil {
		return nil, err
	}
	if child.Hello.Protocol != actors.Protocol {
		child.Kill()
		return nil, fmt.Errorf("the program was built with Weir %s, which uses a different protocol than this node (%s): build it with "+
			"the release that the nodes run", releaseOf(path), version.Release())
	}
	if h.encrypts && !child.Hello.Encrypts {
		child.Kill()
		return nil, errCannotEncrypt
	}
	return &readyProgram{child, done, log}, nil
}

// releaseOf is the release of Weir in an executable, for people.
func releaseOf(path string) string {
	f, err := os.Open(path)
	if err != nil { // it only improves a message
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

// closeAll ends all processes. Workers have ended with their actors.
func (h *Host) closeAll() {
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
	h.Copies.Clear()
}
