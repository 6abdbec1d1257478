package host

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"sync"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/filesystem"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/node/programs"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/timeservice"
)

// Program is the program's side: a process that a node has started from an uploaded executable. It answers the calls
// that need the code of a job.
type Program struct {
	jobs []registry.Job

	mu          sync.Mutex // guards enumerators
	enumerators map[string]*openEnumerator
}

// NewProgram returns the Program that has these jobs.
func NewProgram(jobs []registry.Job) *Program {
	return &Program{jobs: jobs, enumerators: map[string]*openEnumerator{}}
}

// Hello is the first message to the node.
func (p *Program) Hello() programs.Hello {
	return programs.Hello{Protocol: actors.Protocol, Jobs: jobsOf(p.jobs), HasRuns: true, Encrypts: true, DownloadsFirst: true}
}

// Calls are the handlers by the names of their calls. The caller adds those of a worker.
func (p *Program) Calls() map[string]programs.Handler {
	return map[string]programs.Handler{
		CallWiring:          Handler(p.wiring),
		CallDiscover:        Handler(p.discover),
		callClose:           Handler(p.close),
		callCleanUp:         Handler(p.cleanUp),
		callCheckRestore:    Handler(p.checkRestore),
		callCompareState:    Handler(p.compareState),
		programs.CallVerify: Handler(p.verify),
		callCommitters:      Handler(func(_ context.Context, c actors.Code) ([]string, error) { return committersOf(p.jobs, c) }),
	}
}

type openEnumerator struct {
	mu sync.Mutex // one call after the other
	connectors.Enumerator
}

// jobsOf describes jobs for other processes.
func jobsOf(jobs []registry.Job) (all []programs.Job) {
	for _, j := range jobs {
		d := programs.Job{Name: j.Name, Doc: j.Doc}
		for _, p := range j.Params {
			d.Params = append(d.Params, programs.Param(p))
		}
		all = append(all, d)
	}
	return all
}

// build makes the graph of a job.
func (p *Program) build(c actors.Code) (*jobgraph.Graph, error) { return buildGraph(nil, p.jobs, c) }

func (p *Program) wiring(_ context.Context, c actors.Code) (*jobgraph.Wiring, error) {
	g, err := p.build(c)
	if err != nil {
		return nil, err
	}
	return g.Wiring()
}

func (p *Program) discover(ctx context.Context, in discovery) (out discovered, err error) {
	filesystem.Configure(in.FileSystems())
	e, err := p.enumerator(in)
	if err != nil {
		return out, err
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if out.Fresh, out.Done, err = e.Discover(ctx); err != nil {
		return out, err
	}
	out.State, err = e.Snapshot()
	return out, err
}

func (p *Program) enumerator(in discovery) (*openEnumerator, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if e := p.enumerators[in.Session]; e != nil {
		return e, nil
	}
	g, err := p.build(in.Code)
	if err != nil {
		return nil, err
	}
	for _, n := range g.Nodes {
		if n.UID != in.UID || n.Source == nil {
			continue
		}
		e, err := n.Source.Enumerator()
		if warns, ok := e.(connectors.LogSetter); ok && err == nil {
			warns.SetLog(slog.New(secret.Handler(slog.NewJSONHandler(os.Stderr, nil))).With("source", n.Name))
		}
		if err == nil && in.Begun {
			err = e.Restore(in.State)
		}
		if err != nil {
			return nil, err
		}
		p.enumerators[in.Session] = &openEnumerator{Enumerator: e}
		return p.enumerators[in.Session], nil
	}
	return nil, fmt.Errorf("job %s has no source %q any more", in.Code.Job, in.UID)
}

func (p *Program) close(_ context.Context, session string) (struct{}, error) {
	p.mu.Lock()
	e := p.enumerators[session]
	delete(p.enumerators, session)
	p.mu.Unlock()
	if e == nil {
		return struct{}{}, nil
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	return struct{}{}, e.Close()
}

func (p *Program) cleanUp(ctx context.Context, in cleanUpCall) (none struct{}, err error) {
	filesystem.Configure(in.FileSystems())
	g, err := p.build(in.Code)
	if err != nil {
		return none, err
	}
	in.Writer.Clock, in.Writer.Log = timeservice.Wall{}, slog.New(slog.NewJSONHandler(os.Stderr, nil))
	for _, n := range g.Nodes {
		if n.UID == in.Writer.UID && n.CleanUp != nil {
			return none, n.CleanUp(ctx, in.Writer, in.Remains)
		}
	}
	return none, fmt.Errorf("job %s has no sink %q any more", in.Code.Job, in.Writer.UID)
}

// checkRestore answers nodes of earlier releases.
func (p *Program) checkRestore(ctx context.Context, in restoreCheckCall) (refusal string, err error) {
	answer, err := p.compareState(ctx, in)
	return answer.Refusal, err
}

func (p *Program) compareState(_ context.Context, in restoreCheckCall) (answer stateComparison, err error) {
	g, err := p.build(in.Code)
	if err != nil {
		return answer, err
	}
	job, err := jobOf(g, in.Code)
	if err != nil {
		return answer, err
	}
	if answer.Report, err = in.Check.Compare(job); err != nil {
		answer.Refusal = err.Error()
	}
	return answer, nil
}

// verify compares what a job has committed with what it should have.
func (p *Program) verify(_ context.Context, in programs.Verification) (string, error) {
	job, err := registry.Find(p.jobs, in.Job)
	if err != nil {
		return "", err
	}
	if job.Verify == nil {
		return "", errors.New("job " + job.Name + " cannot verify its output")
	}
	var given []string
	for k, v := range in.Params {
		given = append(given, k+"="+v)
	}
	params, err := job.Values(given)
	if err != nil {
		return "", err
	}
	return job.Verify(params)
}
