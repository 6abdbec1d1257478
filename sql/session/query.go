package session

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"unicode"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/jobconfig"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/results"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/stream"
)

// query runs a SELECT, and shows its rows as they come.
func (s *Session) query(ctx context.Context, q *ast.Query) error {
	shown := &shown{}
	clear(s.unpinned)
	job, planned, err := s.steadyQueryJob(ctx, q, shown)
	if err == nil && !job.Bounded && len(s.snapshots) > 0 && !strings.EqualFold(s.Settings[keyMode], "batch") {
		job, planned, err = s.queryJob(ctx, q, shown, inStream)
	}
	if err != nil {
		return err
	}
	for _, p := range s.pins {
		p.released = !job.Bounded
	}
	if job.Bounded {
		s.noteUnpinned()
	}
	if shown.out, err = s.output(ctx, job.Bounded); err != nil {
		return err
	}
	shown.fields = s.resultFields(planned)
	if err := shown.out.Begin(shown.fields, planned.Changes); err != nil {
		return err
	}
	x, err := s.config.Engine.Start(ctx, job)
	if err == nil {
		s.config.Started(x.ID(), true)
		err = x.Wait(ctx)
	}
	shown.close()
	return errors.Join(err, shown.out.End(err))
}

func (s *Session) queryJob(ctx context.Context, q *ast.Query, to *shown, r reading) (Job, *plan.Query, error) {
	defer s.readAs(r)()
	defer s.using(useQuery)()
	defer s.planWithin(ctx)()
	j, planned, err := s.planQuery(q)
	if err != nil {
		return Job{}, nil, err
	}
	j.To(planned, "result", to)
	job, err := s.build(j, "query", q)
	if err == nil {
		err = s.addJars(&job)
	}
	return job, planned, err
}

// planQuery plans a query that obeys the types of its sources, in a job of its own.
func (s *Session) planQuery(q *ast.Query) (*plan.Job, *plan.Query, error) {
	defer s.checkingTypes()()
	s.sources.trustsDeclared = !q.Postgres
	set, err := s.planning()
	if err != nil {
		return nil, nil, err
	}
	j := plan.NewJob(s.Catalog, set)
	planned, err := j.Query(q)
	return j, planned, cmp.Or(err, s.sources.failure)
}

// build makes the job of planned queries.
func (s *Session) build(j *plan.Job, name string, statements ...ast.Node) (Job, error) {
	if n := s.Settings[keyName]; n != "" {
		name = n
	}
	name = JobName(name)
	graph, err := s.graphOf(j, name)
	used := s.workers.UsedSettings()
	s.workers.Release()
	if err != nil {
		return Job{}, err
	}
	job := Job{Name: name, Graph: graph, Settings: s.Settings, Used: used, Bounded: true, Unused: s.warn, Dropped: s.config.Dropped}
	if _, job.Query = statements[0].(*ast.Query); job.Query && s.unresolved != nil {
		return Job{}, fmt.Errorf("a query runs in the client's process, which %w", s.unresolved)
	}
	for _, n := range graph.Graph().Nodes {
		job.Bounded = job.Bounded && (n.Source == nil || n.Source.Bounded)
	}
	return job, s.review(&job, j, statements)
}

// graphOf builds a job, or adds it to the dataflow that is being planned.
func (s *Session) graphOf(j *plan.Job, name string) (*stream.Job, error) {
	if s.flow == nil {
		return j.Build(name)
	}
	defer s.flow.EndPart()
	j.Scope = s.flow.Scope
	return s.flow.Job, j.BuildInto(s.flow.Job)
}

// review refuses settings and hints that would give wrong results, and warns of options and hints that have no effect.
func (s *Session) review(j *Job, planned *plan.Job, statements []ast.Node) error {
	if err := errors.Join(s.Settings.refuse(j), s.Settings.checkErrorPolicy(), s.checkHints(planned, statements)); err != nil {
		return err
	}
	s.checkGrowth(j, planned)
	for _, text := range planned.CostWarnings() {
		s.warn(text)
	}
	if !s.refreshes && !j.Query && strings.EqualFold(jobconfig.Value(s.Settings, jobconfig.RetractErrors), "true") {
		s.warn(IgnoredText("setting", "it applies only to materialized tables", []string{jobconfig.RetractErrors}))
	}
	for _, title := range planned.Unremembered() {
		s.ignored = append(s.ignored, "deleted rows may stay in the result, because the operator "+title+" computes a non-deterministic value "+
			"again for a retraction: compute that value in a subquery of its own")
	}
	graph := j.Graph.Graph()
	for _, text := range s.ignored {
		if s.warn(text); !slices.Contains(graph.Warnings, text) {
			graph.Warnings = append(graph.Warnings, text)
		}
	}
	return nil
}

// insertsOf returns nil unless st is an INSERT or a statement set.
func insertsOf(st ast.Statement) []*ast.Insert {
	switch st := st.(type) {
	case *ast.Insert:
		return []*ast.Insert{st}
	case *ast.StatementSet:
		return st.Inserts
	}
	return nil
}

func nodesOf(inserts []*ast.Insert) []ast.Node {
	nodes := make([]ast.Node, len(inserts))
	for i, n := range inserts {
		nodes[i] = n
	}
	return nodes
}

// maxName is the most characters of a job's name: it becomes a directory.
const maxName = 100

// JobName is name with what a job's name may have.
func JobName(name string) string {
	clean := strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) || r == '.' || r == '_' || r == '-' {
			return r
		}
		return '-'
	}, name)
	if r := []rune(clean); len(r) > maxName {
		clean = string(r[:maxName])
	}
	if clean = strings.Trim(clean, "-."); clean == "" {
		return "sql"
	}
	return clean
}

// inserted plans one or several INSERTs, and names their tables.
func (s *Session) inserted(inserts []*ast.Insert) (*plan.Job, []string, error) {
	set, err := s.planning()
	if err != nil {
		return nil, nil, err
	}
	set.KeptColumns = s.config.Names[jobconfig.KeptColumns]
	j := plan.NewJob(s.Catalog, set)
	j.Names = s.config.Names
	defer s.readAs(jobReading(set))()
	together := 1
	if s.flow != nil && s.flow.Captures { // copies read no views
		together = max(len(inserts), 1)
	}
	for some := range slices.Chunk(inserts, together) {
		if err := j.InsertAll(some); err != nil {
			return nil, nil, err
		}
	}
	var tables []string
	for _, i := range inserts {
		path, err := s.Catalog.Path(i.Table)
		if err != nil {
			return nil, nil, err
		}
		tables = append(tables, strings.Join(path, "."))
	}
	if len(inserts) == 0 {
		return nil, nil, errors.New("the statement set has no INSERT")
	}
	return j, tables, nil
}

// inserts makes the job of one or several INSERTs.
func (s *Session) inserts(script string, inserts []*ast.Insert) (job Job, _ error) {
	err := s.withInserts(inserts, func(j *plan.Job, tables []string) (err error) {
		job, err = s.build(j, "insert-into_"+strings.Join(tables, ","), nodesOf(inserts)...)
		if err == nil {
			job.Script, err = s.replay(j, script, inserts)
		}
		if err == nil {
			err = s.addFunctions(&job)
		}
		if err == nil {
			err = s.pinVersion(&job, j, func() (Job, error) { return s.inserts(script, inserts) })
		}
		return err
	})
	return job, err
}

// insert runs one or several INSERTs as one job.
func (s *Session) insert(ctx context.Context, script string, inserts ...*ast.Insert) error {
	defer s.using(useInsert)()
	if s.config.Into != nil {
		return s.withInserts(inserts, func(j *plan.Job, _ []string) error {
			j.AddTo(s.config.Into)
			return s.review(&Job{Graph: s.config.Into}, j, nodesOf(inserts))
		})
	}
	var job Job
	err := s.withinBudget(func() (err error) { job, err = s.inserts(script, inserts); return err })
	if err == nil {
		err = s.addJars(&job)
	}
	if err != nil {
		return err
	}
	if job.Bounded {
		s.warnOfStaleInputs(ctx, job)
	}
	x, err := s.config.Engine.Start(ctx, job)
	if err != nil {
		return err
	}
	s.config.Started(x.ID(), false)
	if !s.Settings.isTrue(keySync) && (s.config.Detach || !job.Bounded) {
		s.running = append(s.running, x)
		if s.config.Detach {
			return s.rows([]string{"job id"}, [][]string{{x.ID()}})
		}
		s.config.Notes(fmt.Sprintf("job %s runs on", x.ID()))
		return nil
	}
	if err := x.Wait(ctx); err != nil {
		return err
	}
	s.config.Notes(fmt.Sprintf("job %s has ended", x.ID()))
	return nil
}

// Wait waits for the jobs that run on.
func (s *Session) Wait(ctx context.Context) error {
	var errs []error
	for _, x := range s.running {
		errs = append(errs, x.Wait(ctx))
	}
	s.running = nil
	return errors.Join(errs...)
}

// shown is the sink that hands rows to an Output. What comes after close, from a job that is being stopped, is dropped.
type shown struct {
	mu     sync.Mutex // guards all below: the job's goroutine and the session's
	out    results.Output
	fields []types.Field
	closed bool
}

func (s *shown) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
}

func (s *shown) Check() error { return nil }

func (s *shown) Writer(connectors.WriterContext, [][]byte) (connectors.Writer[column.Batch], error) {
	return shownWriter{s}, nil
}

func (s *shown) Committer(connectors.WriterContext) (connectors.Committer, error) { return nil, nil }

type shownWriter struct{ *shown }

func (w shownWriter) Write(b *column.Batch, _ flow.Time) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.closed {
		return nil
	}
	for i, f := range w.fields {
		if !f.Type.NotNull || b.Columns[i].Nulls == nil {
			continue
		}
		for _, row := range b.Selected() {
			if b.Columns[i].Null(int(row)) {
				return connectors.Permanent(fmt.Errorf("column %s is NOT NULL, and a row has no value for it: declare it without NOT NULL", f.Name))
			}
		}
	}
	return w.out.Rows(b)
}

func (w shownWriter) Flush() error                                      { return nil }
func (w shownWriter) Prepare(flow.CheckpointID, bool) ([][]byte, error) { return nil, nil }
func (w shownWriter) Snapshot() ([][]byte, error)                       { return nil, nil }
func (w shownWriter) Close() error                                      { return nil }

// changes says what becomes of the state of a running job when these statements take its place.
func (s *Session) changes(ctx context.Context, e *ast.Explain, script string) error {
	engine, ok := s.config.Engine.(Comparer)
	if !ok {
		return ast.Errorf(e, "EXPLAIN CHANGES compares with a running job, and there is none here: omit --local")
	}
	inserts := insertsOf(e.Statement)
	if inserts == nil {
		return ast.Errorf(e.Statement, "EXPLAIN CHANGES takes an INSERT or a statement set")
	}
	job, err := s.inserts(script, inserts)
	if err != nil {
		return err
	}
	if err := s.refuseJars(job, "EXPLAIN CHANGES"); err != nil {
		return err
	}
	text, err := engine.Changes(ctx, e.Against, job)
	if err != nil {
		return ast.Errorf(e, "%s", err)
	}
	return s.text(text)
}

func (s *Session) explain(ctx context.Context, e *ast.Explain, script string) error {
	defer s.planWithin(ctx)()
	if slices.Contains(e.Details, "CHANGES") {
		return s.changes(ctx, e, script)
	}
	changelog := slices.Contains(e.Details, "CHANGELOG_MODE")
	if slices.Contains(e.Details, "ANALYZE") {
		return s.analyze(ctx, e, changelog)
	}
	set, err := s.planning()
	if err != nil {
		return err
	}
	j := plan.NewJob(s.Catalog, set)
	if _, isQuery := e.Statement.(*ast.QueryStatement); !isQuery {
		defer s.readAs(jobReading(set))()
	}
	text := ""
	switch st := e.Statement.(type) {
	case *ast.QueryStatement:
		q, err := j.Query(st.Query)
		if err != nil {
			return err
		}
		text = q.Explain(changelog)
	case *ast.Insert:
		err = j.Insert(st)
		text = j.Explain(changelog)
	case *ast.StatementSet:
		for _, i := range st.Inserts {
			if err := j.Insert(i); err != nil {
				return err
			}
		}
		text = j.Explain(changelog)
	default:
		return ast.Errorf(e.Statement, "EXPLAIN takes a query, an INSERT or a statement set")
	}
	if err != nil {
		return err
	}
	return s.text(text)
}

// replay are statements that plan the same job in another process.
func (s *Session) replay(j *plan.Job, script string, inserts []*ast.Insert) (string, error) {
	all, err := s.Catalog.Replay(nodesOf(inserts)...)
	if err != nil {
		return "", err
	}
	for _, key := range jobconfig.Keys(jobconfig.Planner) {
		if v := s.Settings[key]; v != "" {
			all = append(all, fmt.Sprintf("SET '%s' = '%s'", key, strings.ReplaceAll(v, "'", "''")))
		}
	}
	if strings.EqualFold(s.Settings[keyMode], "batch") && s.Settings[keyBatchVersion] == "" {
		all = append(all, fmt.Sprintf("SET '%s' = '%s'", keyBatchVersion, s.Settings.batchVersion()))
	}
	all = append(all, pinnedStatistics(j)...)
	text := strings.Join(all, ";\n") + ";\n"
	if len(inserts) == 1 {
		return text + insertText(script, inserts[0]) + ";\n", nil
	}
	text += "EXECUTE STATEMENT SET BEGIN\n"
	for _, i := range inserts {
		text += insertText(script, i) + ";\n"
	}
	return text + "END;\n", nil
}

// Replay plans the job of a Script. names are other UIDs for some of its steps: see plan.Changes. A script that names
// no version of the planner was stored when there was only one.
func Replay(name, script string, names map[string]string) (*stream.Job, error) {
	return ReplayWith(nil, name, script, names)
}

// ReplayWith is Replay for the node that runs the job, which reads materialized tables through tables.
func ReplayWith(tables TableReader, name, script string, names map[string]string) (*stream.Job, error) {
	return ReplayParts(tables, nil, name, script, "", names)
}

// replayScript completes cfg. readable are the materialized tables that the job may read.
func replayScript(name, script string, cfg Config, readable []string) (*stream.Job, error) {
	var c capture
	s := replaySession(name, cfg, readable, &c)
	if err := s.Run(context.Background(), script); err != nil {
		return nil, s.withOutage(err)
	}
	if c.job.Graph == nil {
		return nil, errors.New("the script has no INSERT")
	}
	graph := c.job.Graph.Graph()
	graph.Warnings = append(graph.Warnings, warningsOf(script)...)
	return c.job.Graph, nil
}

// replaySession returns a session with an empty catalog, whose job goes to c.
func replaySession(name string, cfg Config, readable []string, c *capture) *Session {
	settings := Settings{keyName: name, keyBatchVersion: strconv.Itoa(plan.BatchV1), keyStreamingVersion: strconv.Itoa(plan.StreamingV1)}
	settings[keyLegacyPlan], settings[jobconfig.RoundedSums], settings[jobconfig.RecomputeRetractions] = "true", "true", "true"
	cfg.Store, cfg.Engine, cfg.Settings = catalog.NewMemory(), c, settings
	s := New(cfg)
	s.refreshes, s.readable, s.pool = true, readable, cfg.pool
	return s
}

// capture is an Engine that runs nothing.
type capture struct{ job Job }

func (c *capture) Start(_ context.Context, j Job) (Execution, error) {
	c.job = j
	return c, nil
}

func (c *capture) ID() string                                               { return "" }
func (c *capture) Wait(context.Context) error                               { return nil }
func (c *capture) Jobs(context.Context) ([][]string, error)                 { return nil, nil }
func (c *capture) Stop(context.Context, string, bool, bool) (string, error) { return "", nil }

// insertText is an INSERT as it was written. That of CREATE TABLE AS was not, and is put together.
func insertText(script string, i *ast.Insert) string {
	start, end := i.Span()
	if text := script[start:end]; !strings.EqualFold(text[:min(len(text), 6)], "create") {
		return text
	}
	columns := make([]string, len(i.Columns))
	for n, c := range i.Columns {
		columns[n] = catalog.Quote(c.Last())
	}
	var table []string
	for _, part := range i.Table.Parts {
		table = append(table, catalog.Quote(part))
	}
	from, to := i.Query.Span()
	return fmt.Sprintf("INSERT INTO %s (%s) %s", strings.Join(table, "."), strings.Join(columns, ", "), script[from:to])
}
