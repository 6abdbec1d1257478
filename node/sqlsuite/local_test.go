package sqlsuite

import (
	"context"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/results"
	"github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/state"
)

// localJob runs a query in this process. It is the session's engine.
type localJob struct {
	session.Engine // no case lists or stops jobs

	config   local.Config
	settings []string
	feeder   *feeder // nil leaves the sources as they are
	// planOnly starts nothing.
	planOnly bool
	// meanwhile is called while the job runs, and ended when it has ended without an error. Either may be nil.
	meanwhile, ended func(*local.Execution)

	// Of the last run.
	graph     *jobgraph.Graph
	execution *local.Execution
}

// ChoosesPlan gives queries the newest streaming plan, as the engines of the binary do.
func (*localJob) ChoosesPlan() bool { return true }

func (j *localJob) ID() string { return "job" }

func (j *localJob) Start(_ context.Context, job session.Job) (_ session.Execution, err error) {
	if j.graph = job.Graph.Graph(); j.planOnly {
		return j, nil
	}
	if j.feeder != nil { // no source reads before the state has its limit
		j.feeder.mu.Lock()
		defer j.feeder.mu.Unlock()
	}
	if j.execution, err = local.Start(job.Graph, j.config); err == nil {
		j.execution.LimitState(1)
	}
	return j, err
}

func (j *localJob) Wait(ctx context.Context) error {
	if j.planOnly {
		return nil
	}
	defer j.execution.Close()
	if j.meanwhile != nil {
		j.meanwhile(j.execution)
	}
	select {
	case <-j.execution.Done():
	case <-ctx.Done():
		return ctx.Err()
	}
	_, err := j.execution.Wait()
	if err == nil && j.ended != nil {
		j.ended(j.execution)
	}
	return err
}

// execute runs a statement in a new session, and adds its rows to got.
func (r *run) execute(j *localJob, statement string, got *result) error {
	config := session.Config{Store: catalog.NewMemory(), Engine: j, Output: into(got)}
	var s *session.Session
	if j.feeder != nil {
		config.Connect = func(path []string, def *ast.CreateTable) (plan.Connector, error) {
			return j.feeder.connect(path, def, s.Settings.Zone())
		}
	}
	s = session.New(config)
	r.must(s.Run(r.ctx, strings.Join(slices.Concat(r.statements, j.settings), ";\n")))
	return s.Run(r.ctx, statement)
}

func into(got *result) func(session.Settings, bool) (results.Output, error) {
	return func(s session.Settings, _ bool) (results.Output, error) {
		got.zone = s.Zone()
		return got, nil
	}
}

func (r *run) answer(j *localJob) (*result, error) {
	got := &result{}
	err := r.execute(j, r.query, got)
	if err == nil && j.graph != nil {
		r.checkTraceable(j.graph)
	}
	return got, err
}

func (r *run) explain(settings []string) string {
	got := &result{}
	r.must(r.execute(&localJob{settings: settings}, "EXPLAIN "+r.query, got))
	return strings.Join(got.rows, "\n")
}

// operatorsOf counts the operators whose UIDs begin with one of the kinds.
func operatorsOf(g *jobgraph.Graph, kinds ...string) (n int) {
	for _, node := range g.Nodes {
		if kind, _, _ := strings.Cut(node.UID, "-"); slices.Contains(kinds, kind) {
			n++
		}
	}
	return n
}

// hasState reports whether a job has one of the common operators that keep state.
func hasState(g *jobgraph.Graph) bool {
	return operatorsOf(g, "GroupAggregate", "Join", "Rank", "Deduplicate", "OverAggregate", "Match", "WindowAggregate") > 0
}

func oneSubtask(r *run) (*result, error) { return r.answer(&localJob{}) }

// onBackend gives a job on disk one byte of memory, so that its state is evicted after each record.
func (r *run) onBackend(backend string, parallelism int) *localJob {
	j := &localJob{config: local.Config{Parallelism: parallelism}, feeder: &feeder{}}
	if backend == heap {
		return j
	}
	j.config.StateBackend, j.config.StateDir = backend, r.t.TempDir()
	j.ended = func(x *local.Execution) {
		if hasState(j.graph) {
			r.observe("state was read back from disk", slices.ContainsFunc(x.Subtasks(), func(subtask actors.Reading) bool {
				return slices.ContainsFunc(subtask.States, func(s state.Reading) bool { return s.DiskReads > 0 })
			}))
		}
	}
	return j
}

func withoutMemory(backend string) func(*run) (*result, error) {
	return func(r *run) (*result, error) { return r.answer(r.onBackend(backend, 2)) }
}

// spilling runs stage by stage in one slot, with one byte of memory.
func spilling(r *run) (*result, error) {
	j := &localJob{
		config:   local.Config{Parallelism: 2, Slots: 1, StateMemory: 1, SpillDir: r.t.TempDir()},
		settings: []string{set("execution.batch-shuffle-mode", "ALL_EXCHANGES_BLOCKING")},
	}
	past := time.Unix(1, 0) // a spill file is unlinked at once, and shows only in the time of its directory
	r.must(os.Chtimes(j.config.SpillDir, past, past))
	j.ended = func(x *local.Execution) {
		if !x.Graph().Staged {
			r.fatalf("the job has no blocking shuffles")
		}
		info, err := os.Stat(j.config.SpillDir)
		r.must(err)
		if hasState(j.graph) {
			r.observe("rows were spilled", info.ModTime().After(past))
		}
	}
	return r.answer(j)
}

var noOptimizations = []string{
	set("table.optimizer.disabled-rules", "all"), set("table.optimizer.runtime-filter.enabled", "false"),
	set("table.optimizer.streaming-plan-version", "1"),
}

// withoutShortcuts has no chaining, no local aggregation, and no pushdown into sources. Batches have single records, so
// no watermarks are coalesced either.
func withoutShortcuts(r *run) (*result, error) {
	j := &localJob{config: local.Config{DisableChaining: true}, settings: noOptimizations, feeder: &feeder{}}
	j.ended = func(x *local.Execution) {
		for _, v := range x.Graph().Vertices {
			if len(v.Steps) > 1 {
				r.fatalf("%s is a chain", v.Name)
			}
		}
		for uid, s := range j.feeder.progress() {
			if s.lines > 0 && s.rows > 2*s.records { // an update has two rows
				r.fatalf("%s has read %d rows in %d batches", uid, s.rows, s.records)
			}
		}
	}
	return r.answer(j)
}

func withoutRewrites(r *run) (*result, error) {
	got, err := r.answer(&localJob{config: local.Config{Parallelism: 2}, settings: noOptimizations})
	if err == nil {
		plain := r.explain(noOptimizations)
		if strings.Contains(plain, "LocalGroupAggregate") {
			r.fatalf("the plan is optimized:\n%s", plain)
		}
		r.observe("the plan differed from the optimized one", plain != r.explain(nil))
	}
	return got, err
}

// withMiniBatches turns on the shortcuts that are off by default. Without debloating, a file is one batch.
func withMiniBatches(r *run) (*result, error) {
	j := &localJob{config: local.Config{Parallelism: 2}}
	j.config.Debloat.Disabled = true
	plain, err := r.answer(j)
	if err != nil {
		return nil, err
	}
	j.settings = []string{set("table.exec.mini-batch.enabled", "true"), set("table.optimizer.agg-phase-strategy", "TWO_PHASE")}
	got, err := r.answer(j)
	if err == nil && plain.retractions > 0 {
		r.observe("there were fewer changes", got.changes < plain.changes)
	}
	return got, err
}

// withFirstBatchPlanner is how the batch jobs of the oldest releases still run: on the streaming operators.
func withFirstBatchPlanner(r *run) (*result, error) {
	settings := []string{set("table.optimizer.batch-plan-version", "1")}
	got, err := r.answer(&localJob{config: local.Config{Parallelism: 2}, settings: settings})
	if err == nil && strings.Contains(r.explain(settings), "estimatedRows") {
		r.fatalf("the plan is optimized")
	}
	return got, err
}
