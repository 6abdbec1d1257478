package host

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"time"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/scratch"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/node/settings"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/timeservice"
)

// wiringTime bounds what a program may take to make the graph of a job: it may look for files, or ask servers.
const wiringTime = 20 * time.Second

// maxWiring, in bytes, of a graph that is not compressed.
const maxWiring = 64 << 20

// PlanID is an id for a job that is only planned.
func PlanID() flow.JobID { return flow.JobID("plan-" + cluster.NewIncarnation()) }

// Graph makes the graph of one of the jobs in this binary.
func Graph(jobs []registry.Job, c actors.Code) (*jobgraph.JobGraph, error) {
	return graphWithin(nil, jobs, c)
}

func graphWithin(pool *scratch.Pool, jobs []registry.Job, c actors.Code) (*jobgraph.JobGraph, error) {
	g, err := buildGraph(pool, jobs, c)
	if err != nil {
		return nil, err
	}
	return jobOf(g, c)
}

// AcceptedGraph is Graph for a job that the cluster has accepted. A SQL job is planned within the node's budget, before all queries.
func (h *Host) AcceptedGraph(jobs []registry.Job, c actors.Code) (g *jobgraph.JobGraph, err error) {
	if c.Job != registry.SQL {
		return Graph(jobs, c)
	}
	err = h.queries.PlanJob(func(pool *scratch.Pool) (err error) { g, err = graphWithin(pool, jobs, c); return err })
	return g, err
}

// jobOf chains a graph as c says.
func jobOf(g *jobgraph.Graph, c actors.Code) (*jobgraph.JobGraph, error) {
	o, err := c.Options()
	if err != nil {
		return nil, err
	}
	return g.Job(o)
}

// buildGraph makes the graph of one of these jobs.
func buildGraph(pool *scratch.Pool, jobs []registry.Job, c actors.Code) (*jobgraph.Graph, error) {
	job, err := registry.Named(jobs, c.Job)
	if err != nil {
		return nil, err
	}
	var given []string
	for _, a := range c.Arguments() {
		given = append(given, a.Name+"="+a.Value)
	}
	params, err := job.Values(given)
	if err != nil {
		return nil, err
	}
	made, err := registry.BuildWithin(pool, job, params)
	if err != nil {
		return nil, fmt.Errorf("job %s: %w", c.Job, err)
	}
	settings.ApplyModes(made, c.Modes())
	return made.Build()
}

// AskWiring has the program make the graph of a job, for its record.
func (h *Host) AskWiring(id flow.JobID, c actors.Code) ([]byte, error) {
	var w jobgraph.Wiring
	if err := h.call(h.Ctx, id, c.Program, CallWiring, c, &w); err != nil {
		return nil, fmt.Errorf("in the program: %w", err)
	}
	var b bytes.Buffer
	z := gzip.NewWriter(&b)
	if err := json.NewEncoder(z).Encode(w); err != nil {
		return nil, err
	}
	err := z.Close()
	return b.Bytes(), err
}

// GraphFor makes the graph of a job that may be a program's: then it has no code, and its enumerators are in a process
// of the program.
func (h *Host) GraphFor(id flow.JobID, c actors.Code, wiring []byte) (*jobgraph.JobGraph, error) {
	if c.Program == "" {
		return h.AcceptedGraph(h.Jobs, c)
	}
	z, err := gzip.NewReader(bytes.NewReader(wiring))
	if err != nil {
		return nil, fmt.Errorf("job %s: its graph: %w", id, err)
	}
	var w jobgraph.Wiring
	if err := json.NewDecoder(io.LimitReader(z, maxWiring)).Decode(&w); err != nil {
		return nil, fmt.Errorf("job %s: its graph: %w", id, err)
	}
	g, err := w.Graph(func(uid string, a connectors.Assignment) (connectors.Enumerator, error) {
		return h.enumerator(id, c, uid, a)
	})
	if err != nil {
		return nil, err
	}
	for i, n := range w.Nodes {
		if n.CleansUp {
			g.Nodes[i].CleanUp = h.cleanUp(c)
		}
	}
	return jobOf(g, c)
}

// PlanOf makes the graph of a job that nobody has started. A SQL job is planned as a query of the user, and may fail for the budget.
func (h *Host) PlanOf(c actors.Code, user string) (g *jobgraph.JobGraph, err error) {
	switch {
	case c.Program == "" && c.Job == registry.SQL:
		err = h.queries.PlanNewJob(h.Ctx, user, func(pool *scratch.Pool) (err error) { g, err = graphWithin(pool, h.Jobs, c); return err })
		return g, err
	case c.Program == "":
		return Graph(h.Jobs, c)
	}
	id := PlanID()
	wiring, err := h.AskWiring(id, c)
	if err != nil {
		return nil, err
	}
	return h.GraphFor(id, c, wiring)
}

// RunRestoreCheck runs a check where the code of the job is. The report is nil if the program cannot give one.
func (h *Host) RunRestoreCheck(spec *actors.JobSpec, check *actors.RestoreCheck) (*actors.RestoreReport, error) {
	if spec.Code.Program == "" {
		report, err := check.Compare(spec.Graph)
		return &report, err
	}
	call := restoreCheckCall{spec.Code, check}
	var answer stateComparison
	report := &answer.Report
	if err := h.call(h.Ctx, spec.ID, spec.Code.Program, callCompareState, call, &answer); err != nil {
		// Programs of earlier releases know only callCheckRestore, or neither call.
		report = nil
		if !errors.Is(err, context.DeadlineExceeded) {
			err = h.call(h.Ctx, spec.ID, spec.Code.Program, callCheckRestore, call, &answer.Refusal)
		}
		if err != nil {
			h.Log.Info("state types will only be compared when the job restores", "job", spec.ID, "reason", err)
		}
	}
	if answer.Refusal != "" {
		return nil, errors.New(answer.Refusal)
	}
	return report, nil
}

// Committers names the sinks of a job that would commit their output with checkpoints.
func (h *Host) Committers(ctx context.Context, c actors.Code) (names []string, err error) {
	if c.Program == "" {
		return committersOf(h.Jobs, c)
	}
	if err := h.call(ctx, PlanID(), c.Program, callCommitters, c, &names); err != nil {
		return nil, fmt.Errorf("in the program, which must not be built with weir_lean alone by an earlier release: %w", err)
	}
	return names, nil
}

// committersOf asks each sink of a job for its committer. No writer is made, and nothing is recovered or committed.
func committersOf(jobs []registry.Job, c actors.Code) (names []string, err error) {
	g, err := buildGraph(nil, jobs, c)
	if err != nil {
		return nil, err
	}
	run := cluster.NewIncarnation()
	for _, n := range g.Nodes {
		if n.Kind != "sink" {
			continue
		}
		sink, ok := n.New().(*operators.Sink)
		if !ok {
			continue
		}
		commits, err := sink.Commits(connectors.WriterContext{
			Job: flow.JobID("plan-" + run), UID: n.UID, Name: n.Name, Parallelism: 1, Run: string(run), Fresh: true,
			Clock: timeservice.Wall{}, Log: slog.New(slog.DiscardHandler),
		})
		if err != nil {
			return nil, fmt.Errorf("sink %s: %w", n.Name, err)
		}
		if commits {
			names = append(names, n.Name)
		}
	}
	return names, nil
}
