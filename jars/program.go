package jars

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/weirstream/weir/internal/jobconfig"
)

// Program is a job jar, and how its main method is called.
type Program struct {
	// Jar is its path. Name is what errors call it, if not that.
	Jar, Name string
	// Libraries are the paths of further jars, which are uploaded with it.
	Libraries []string
	// Class is "" for that of the jar's manifest.
	Class     string
	Arguments []string
	// Settings are Flink's configuration, which the program may override.
	Settings map[string]string
	// ConfDir has a configuration file of Flink with defaults for Settings; "" for none.
	ConfDir string
	// NodeBackend is the state backend of a job that names none; "" for the heap.
	NodeBackend string
	// Parallelism, Savepoint and AllowNonRestored replace those of Settings, unless they are zero.
	Parallelism      int
	Savepoint        string
	AllowNonRestored bool
	// Detached makes execute() return before the job ends.
	Detached bool
	// Check prints to Stdout how each job would differ from its run on Flink.
	Check bool
	// SQL connects table environments to Weir's SQL engine. If it is nil, they are refused.
	SQL *Dialog
	// Dir gets the files of the jobs. The caller removes it.
	Dir string
	// Stdout and Stderr take what the program prints, and the progress of a download of the SDK. Both may be nil.
	Stdout, Stderr io.Writer
}

// Job is what one call of execute() asks for.
type Job struct {
	Name string
	// Plan is for Build.
	Plan        string
	Parallelism int
	// Files have to be uploaded before the job is submitted to a cluster.
	Files []File
	// Settings are those that Weir applies to the job. Ignored are the keys of those that it does not.
	Settings map[string]string
	Ignored  []string
	// Savepoint is one of Weir to restore from; "" for none. One of Flink is part of the plan.
	Savepoint        string
	AllowNonRestored bool

	plan *plan
}

// Running is a job that was submitted. It serves the program's JobClient, one call at a time.
type Running interface {
	// FlinkID has 32 hex digits, or is "" if the job has no such ID.
	FlinkID() string
	// Done is closed when the job has ended. Err then says why, unless it has finished or was stopped.
	Done() <-chan struct{}
	Err() error
	// State is the name of one of Weir's states.
	State(ctx context.Context) (string, error)
	Cancel(ctx context.Context) error
	Savepoint(ctx context.Context, dir string, stop, drain bool) (location string, err error)
	AskCoordinator(ctx context.Context, request []byte) ([]byte, error)
}

// Run calls the main method in a JVM, and submit for each of its jobs. An error of submit, or of a job, becomes an
// exception in the program. A job that uses what Weir does not support is refused before submit is called.
func (p Program) Run(ctx context.Context, submit func(Job) (Running, error)) error {
	l, request, err := p.prepare()
	if err != nil {
		return err
	}
	s := newSession(ctx)
	defer s.Stop()
	if err := s.connect(l); err != nil {
		return err
	}
	c, name := client{launch: l, submit: submit, sql: p.SQL}, cmp.Or(p.Name, p.Jar)
	for {
		reply, err := s.call(*request, nil)
		switch {
		case err != nil && c.failure != nil && strings.Contains(err.Error(), strings.TrimSpace(c.failure.Error())):
			return c.failure // the stack of main() adds nothing
		case err != nil && (!c.active || !s.exitedNormally()):
			return fmt.Errorf("%s: %w", name, err)
		case err == nil && reply.more():
		case !c.active:
			return cmp.Or(c.failure, fmt.Errorf("%s: the program has ended without calling execute()", name))
		default:
			return nil
		}
		answer, err := c.serve(ctx, reply)
		if ctx.Err() != nil { // the program must not continue
			return cmp.Or(err, ctx.Err())
		}
		if err != nil {
			c.failure, answer = err, []byte(err.Error())
		}
		request.begin(opAnswer).bool(err == nil).bytes(answer)
	}
}

// Plan calls the main method, and returns its job without submitting it. As in Flink's web submission, the program must
// have one job, and cannot control it or wait for it.
func (p Program) Plan(ctx context.Context) (only Job, err error) {
	var several error
	p.Detached = true
	err = p.Run(ctx, func(job Job) (Running, error) {
		if only.Plan != "" {
			several = errors.New("the program calls execute() more than once: submit it with the command run FILE.jar")
		}
		only = job
		return nil, several
	})
	return only, cmp.Or(several, err)
}

// prepare returns how to start the JVM, and opMain.
func (p Program) prepare() (*launch, *frame, error) {
	archive, err := ReadArchive(p.Jar)
	if err != nil {
		return nil, nil, err
	}
	if p.Class = cmp.Or(p.Class, archive.MainClass); p.Class == "" {
		return nil, nil, fmt.Errorf("%s: the jar's manifest has no Main-Class: name the class with -c CLASS", cmp.Or(p.Name, p.Jar))
	}
	config := map[string]string{}
	maps.Copy(config, p.Settings)
	if p.ConfDir != "" {
		config[confDirKey] = p.ConfDir
	}
	if backend, _ := jobconfig.BackendOf(p.NodeBackend); slices.Contains(backend.Names, "rocksdb") {
		config[nodeBackendKey] = "rocksdb"
	}
	if p.Parallelism > 0 {
		config[jobconfig.Parallelism] = strconv.Itoa(p.Parallelism)
	}
	if p.Savepoint != "" {
		config[jobconfig.RestorePath] = p.Savepoint
	}
	if p.AllowNonRestored {
		config[jobconfig.AllowNonRestored] = "true"
	}
	l := &launch{
		settings: clientSettings(config), stdout: p.Stdout, stderr: p.Stderr, progress: p.Stderr, log: slog.New(slog.DiscardHandler),
	}
	if l.release, err = chooseRelease(config[releaseKey], archive); err != nil {
		return nil, nil, err
	}
	request := mainRequest{MainClass: p.Class, Dir: p.Dir, Detached: p.Detached, Check: p.Check, Arguments: p.Arguments}
	for key, value := range config {
		request.Settings = append(request.Settings, setting{key, value})
	}
	for _, path := range p.Libraries {
		if _, err := ReadArchive(path); err != nil {
			return nil, nil, err
		}
		library, err := newFile(path)
		if err != nil {
			return nil, nil, err
		}
		l.libraries = append(l.libraries, library)
	}
	l.jar, err = newFile(p.Jar)
	return l, new(frame).begin(opMain).message(request), err
}

// exitedNormally reports whether the program has called System.exit(0).
func (s *session) exitedNormally() bool {
	select {
	case <-s.jvm.exited:
		return s.jvm.cmd.ProcessState.Success()
	default:
		return false
	}
}

// awaitTime is how long callAwait holds up the program's other calls.
const awaitTime = 100 * time.Millisecond

// client serves the calls of a program.
type client struct {
	launch  *launch
	submit  func(Job) (Running, error)
	sql     *Dialog
	active  bool      // it has submitted a job, or used SQL
	jobs    []Running // nil for one that was only planned
	failure error     // of the last call that has failed
}

func (c *client) serve(ctx context.Context, call *body) ([]byte, error) {
	kind, index := call.int8(), call.int32()
	switch {
	case kind == callSubmit:
		return c.start(call.rest)
	case kind == callSQL && c.sql == nil:
		return nil, errors.New("the jar uses the Table API: submit it with a binary that has SQL")
	case kind == callSQL:
		c.active = true
		return c.sql.serve(c, call.rest)
	case index < 0 || index >= len(c.jobs):
		return nil, errDamaged
	case c.jobs[index] == nil:
		return nil, errors.New("the program uses its JobClient or the job's results: submit it with the command run FILE.jar")
	}
	switch job := c.jobs[index]; kind {
	case callAwait:
		select {
		case <-job.Done():
			return []byte{1}, job.Err()
		case <-time.After(awaitTime):
			return nil, nil
		}
	case callState:
		state, err := job.State(ctx)
		return []byte(state), err
	case callCancel:
		return nil, job.Cancel(ctx)
	case callSavepoint:
		location, err := job.Savepoint(ctx, string(call.bytes()), call.bool(), call.bool())
		return []byte(location), err
	case callCoordinator:
		return job.AskCoordinator(ctx, call.rest)
	}
	return nil, errDamaged
}

func (c *client) start(planned []byte) ([]byte, error) {
	job, err := c.jobOf(planned)
	if err != nil {
		return nil, err
	}
	running, err := c.submit(job)
	if err != nil {
		return nil, err
	}
	id := ""
	if c.jobs, c.active = append(c.jobs, running), true; running != nil {
		id = running.FlinkID()
	}
	return *new(frame).int32(len(c.jobs) - 1).text(id), nil
}

// jobOf reads what Planner.java has written.
func (c *client) jobOf(text []byte) (job Job, err error) {
	var planned struct {
		Name, Graph string
		Bundle      []byte // in place of the file Graph
		Libraries   []string
		Parallelism int
		Settings    map[string]string
		Plan        plan
	}
	if err := json.Unmarshal(text, &planned); err != nil {
		return job, fmt.Errorf("%w: %w", errDamaged, err)
	}
	p := &planned.Plan
	graph := File{Path: planned.Graph, Content: planned.Bundle}
	if p.Graph, err = graph.encrypted(); err != nil {
		return job, err
	}
	for _, path := range planned.Libraries {
		library, err := newFile(path)
		if err != nil {
			return job, err
		}
		p.Libraries = append(p.Libraries, library)
	}
	p.Version, p.Release, p.Jar, p.Java = planVersion, c.launch.release, c.launch.jar, javaSettings(planned.Settings)
	encoded, err := p.encode()
	config := jobconfig.Normalize(planned.Settings)
	job = Job{Name: planned.Name, Plan: string(encoded), Parallelism: planned.Parallelism, Files: p.files(), plan: p}
	if p.FlinkSavepoint == "" {
		job.Savepoint, job.AllowNonRestored = config[jobconfig.RestorePath], config[jobconfig.AllowNonRestored] == "true"
	}
	delete(config, jobconfig.RestorePath)
	delete(config, jobconfig.AllowNonRestored)
	job.Settings, job.Ignored = jobSettings(config)
	return job, err
}
