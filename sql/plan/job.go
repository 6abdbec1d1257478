package plan

import (
	"errors"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/internal/bind"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/internal/physical"
	"github.com/weirstream/weir/sql/internal/rules"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/stream"
)

// Job is one or several queries that run together. What they have in common runs once.
type Job struct {
	binder   *bind.Binder
	rewriter *rules.Rewriter
	inserts  []*ast.Insert
	sinks    []*logical.Node // of the inserts, then of the queries that were sent somewhere
	built    *physical.Plan  // by the last AddTo
	meters   physical.Meters // see Analyze

	// Names are other UIDs for steps that have some: those whose state they take over. See Changes.
	Names map[string]string
	// Scope is put in front of all UIDs: it tells the steps of this query from those of others in the same job.
	Scope string
}

// NewJob starts a job whose queries read and write the tables of a catalog.
func NewJob(c Catalog, s Settings) *Job {
	binder := bind.New(c, s, func(history bool) logical.Mode { return rules.ModeOf(s, history) })
	return &Job{binder: binder, rewriter: rules.New(binder)}
}

// Query is a planned query.
type Query struct {
	Columns []Field
	// Changes says that the result has more ops than inserts.
	Changes bool
	node    *logical.Node
	job     *Job
}

// Query plans a query, whose rows go nowhere yet.
func (j *Job) Query(q *ast.Query) (*Query, error) {
	n, err := j.binder.Query(q)
	if err != nil {
		return nil, err
	}
	query := &Query{Changes: n.Updating, node: n, job: j}
	for _, c := range n.Columns {
		query.Columns = append(query.Columns, Field{Name: c.Name, Type: c.Type, Time: c.Time})
	}
	return query, nil
}

// Bounded reports whether the input of the query ends.
func (q *Query) Bounded() bool { return q.node.Bounded() }

// Key returns the columns by which a query updates its rows, such as those of GROUP BY; nil if it has none.
func (q *Query) Key() []int {
	if !q.Changes || len(q.node.UniqueKeys) == 0 || len(q.node.UniqueKeys[0]) == 0 {
		return nil
	}
	return slices.Clone(q.node.UniqueKeys[0])
}

// To sends the rows of a query to a sink, which has one subtask: their order is kept.
func (j *Job) To(q *Query, name string, sink connectors.Sink[column.Batch]) {
	op := &logical.SinkOp{}
	op.Sink = sink
	n := logical.NewSink(q.node, name, op)
	n.Singleton = true
	j.sinks = append(j.sinks, n)
}

// Insert plans INSERT INTO.
func (j *Job) Insert(i *ast.Insert) error { return j.InsertAll([]*ast.Insert{i}) }

// InsertAll plans the INSERTs of a statement set. Unlike a call of Insert for each, it takes time in proportion to their number. If they
// read views, those may keep other columns than with Insert, so the plan may not fit the state of a released job.
func (j *Job) InsertAll(inserts []*ast.Insert) error {
	if len(inserts) == 0 {
		return nil
	}
	for i := range len(inserts) - 1 { // the binder collects the columns that are needed in this order, and plans depend on it
		if _, err := j.binder.Inserts(inserts[i : i+1]); err != nil {
			return err
		}
	}
	all := slices.Concat(j.inserts, inserts)
	sinks, err := j.binder.Inserts(all)
	if err != nil {
		return err
	}
	j.sinks, j.inserts = append(sinks, j.sinks[len(j.inserts):]...), all
	return nil
}

// Into sends the rows of a query to r, and adds all steps to a job. It returns the step of r.
func (j *Job) Into(job *stream.Job, q *Query, at ast.Node, r Records) (*jobgraph.Node, error) {
	var made *jobgraph.Node
	options := r.Options
	r.Options = func(step *jobgraph.Node) {
		made = step
		options(step)
	}
	n, err := j.binder.Records(q.node, at, &r)
	if err != nil {
		return nil, err
	}
	j.sinks = append(j.sinks, n)
	j.AddTo(job)
	return made, nil
}

// lower applies the rules to the plan upstream of some sinks, and chooses its operators.
func (j *Job) lower(sinks ...*logical.Node) *physical.Plan {
	j.rewriter.Apply(sinks)
	return physical.New(j.binder.Planner(), sinks)
}

// running is the plan that was built, or else the one that would be.
func (j *Job) running() *physical.Plan {
	if j.built != nil {
		return j.built
	}
	return j.lower(j.sinks...)
}

// Build makes a job that runs as any other.
func (j *Job) Build(name string) (*stream.Job, error) {
	job := stream.NewJob(name)
	if err := j.BuildInto(job); err != nil {
		return nil, err
	}
	return job, nil
}

// BuildInto is Build for a job that may have other queries, which were planned separately.
func (j *Job) BuildInto(job *stream.Job) error {
	if len(j.sinks) == 0 {
		return errors.New("the job has no query that writes anything")
	}
	j.AddTo(job)
	return j.built.CheckQueriesEmit()
}

// RecordOf describes an edge that carries rows of these types.
func RecordOf(ts []types.Type) jobgraph.Record { return physical.RecordOf(ts) }

// AddTo adds the steps of all queries to a job that has others, too.
func (j *Job) AddTo(job *stream.Job) {
	j.built = j.lower(j.sinks...)
	j.built.AddTo(job.Graph(), physical.GraphOptions{Scope: j.Scope, Renamed: j.Names, Meters: j.meters})
}

// Explain is the plan of all queries: see Query.Explain.
func (j *Job) Explain(changelog bool) string {
	var all []string
	p := j.lower(j.sinks...)
	for _, s := range j.sinks {
		all = append(all, j.explain(p, s, changelog))
	}
	return strings.Join(all, "\n")
}

// Explain is the plan as a tree of operators, the last first. An operator that several read is written once, and named
// by its number elsewhere. With changelog it says which operators retract rows.
func (q *Query) Explain(changelog bool) string {
	out := &logical.Node{Kind: logical.KindOutput, Inputs: []*logical.Node{q.node}, Columns: q.node.Columns, Updating: q.Changes}
	p := q.job.lower(out)
	return q.job.explain(p, out.Inputs[0], changelog)
}

// Analyze is To for EXPLAIN ANALYZE: the job also measures its operators. It must run in this process. Once it has ended,
// the returned function gives the plan with the rows and the time of each operator.
func (j *Job) Analyze(q *Query, sink connectors.Sink[column.Batch]) func(changelog bool) string {
	j.To(q, "result", sink)
	j.meters = physical.Meters{}
	top := j.sinks[len(j.sinks)-1]
	return func(changelog bool) string {
		p := j.running()
		return j.explain(p, top.Inputs[0], changelog)
	}
}

func (j *Job) explain(p *physical.Plan, n *logical.Node, changelog bool) string {
	o := physical.ExplainOptions{Changelog: changelog, Meters: j.meters}
	if j.Optimized() {
		o.Rows = j.rewriter.Estimates()
	}
	return p.Explain(n, o)
}

// Optimized reports whether the optimizer plans the job. Join hints have no effect otherwise.
func (j *Job) Optimized() bool { return j.binder.Planner().Mode.Optimized }

// StreamingVersion is the oldest Settings.StreamingVersion that gives the plan of the job.
func (j *Job) StreamingVersion() int {
	switch p := j.binder.Planner(); {
	case p.NeedsVersion4:
		return StreamingV4
	case p.HasMultiJoin || p.HasRewrittenJoins || p.HasSinkOperators:
		return StreamingV3
	}
	return j.BinaryJoinVersion()
}

// BinaryJoinVersion is StreamingVersion for the same job without what StreamingV3 and later versions add.
func (j *Job) BinaryJoinVersion() int { return max(StreamingV1, j.binder.Planner().UsedVersion) }

// Corrected reports whether Settings.LegacyPlan would give the job another plan.
func (j *Job) Corrected() bool { return j.binder.Planner().Corrected }

// HasExactSum reports whether the job depends on Settings.RoundedSums being false.
func (j *Job) HasExactSum() bool { return j.binder.Planner().HasExactSum }

// RemembersResults reports whether the job depends on Settings.RecomputesRetractions being false.
func (j *Job) RemembersResults() bool { return j.binder.Planner().RemembersResults }

// IgnoredHints returns the hints that the job does not follow. Call it after the job is built.
func (j *Job) IgnoredHints() []IgnoredHint { return j.binder.Planner().IgnoredHints }

// IgnoredClauses returns the reason for each clause that has no effect on the job.
func (j *Job) IgnoredClauses() map[string]string { return j.binder.Planner().IgnoredClauses }

// Statistics returns those by which the job was optimized, as Settings.Statistics. With them another process derives the same
// plan, even if the tables have changed since.
func (j *Job) Statistics() map[string]Statistics { return j.rewriter.Statistics() }

// Growth is an Operator whose state nothing bounds, on input that does not end. Keeps is what it keeps, and Cure what
// the user can do about it. IgnoresTTL says that a time to live is set, and does not remove that state.
type Growth = physical.Growth

// Growth lists such operators, in the order of the data flow. Call it after the job is built.
func (j *Job) Growth() []Growth { return j.running().Growth() }

// CostWarnings names the operators of a materialized table whose cost for one change grows with their state. Call it after the job
// is built.
func (j *Job) CostWarnings() []string { return j.running().CostWarnings() }

// Unremembered names the operators whose non-deterministic values may differ in a retraction. Call it after the job is built.
func (j *Job) Unremembered() []string { return j.running().Unremembered() }

// InsertNeverWrites says why an INSERT in batch mode will never write a row, or returns nil. Call it after the job is built.
func (j *Job) InsertNeverWrites() error { return j.running().CheckInsertsEmit() }
