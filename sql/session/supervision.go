package session

import (
	"cmp"
	"context"

	"github.com/weirstream/weir/internal/scratch"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/sql/results"
	"github.com/weirstream/weir/sql/types"
)

// This file puts statements under the node's budget for queries, through Config.Supervise. A query, an EXPLAIN or a SUBSCRIBE is
// supervised from start to end. For an INSERT, for DDL with a query and for the columns of a view, only the planning is supervised.
// So is that of the jobs of materialized tables.

// Supervision is the control of a node over one query, from before it is planned until its last row.
type Supervision interface {
	// Context ends when the query must.
	Context() context.Context
	// Pool is the query's share of the node's memory.
	Pool() *scratch.Pool
	// End takes the outcome of the query, and returns the error for the client.
	End(err error) error
}

// Work says what a supervised statement does.
type Work uint8

// The kinds of Work.
const (
	Querying Work = iota
	Subscribing
	// PlanningJob is for the job of materialized tables. It does not wait for queries, because other tables may depend on it.
	PlanningJob
)

// Interruptible is a results.Output whose Rows may wait for a client.
type Interruptible interface {
	// InterruptBy is called before Begin. Rows must not wait once ctx has ended.
	InterruptBy(ctx context.Context)
}

type poolKey struct{}

// poolOf returns nil unless ctx is that of a supervised statement.
func poolOf(ctx context.Context) *scratch.Pool {
	p, _ := ctx.Value(poolKey{}).(*scratch.Pool)
	return p
}

// supervise calls run, under Config.Supervise if the statement is a query, an EXPLAIN or a SUBSCRIBE.
func (s *Session) supervise(ctx context.Context, p parser.Parsed, run func(context.Context) error) (err error) {
	_, subscribes := p.Statement.(*ast.Subscribe)
	_, explains := p.Statement.(*ast.Explain)
	_, queries := p.Statement.(*ast.QueryStatement)
	if s.config.Supervise == nil {
		return run(ctx)
	} else if !subscribes && !explains && !queries {
		defer s.supervisePlanning(ctx, p.Statement)()
		return run(ctx)
	}
	work := Querying
	if subscribes {
		work = Subscribing
	}
	q, err := s.config.Supervise(ctx, p.Text, work)
	if err != nil {
		return err
	}
	defer func() { err = q.End(err) }()
	return run(context.WithValue(q.Context(), poolKey{}, q.Pool()))
}

// supervisePlanning puts the planning of a statement's query under Config.Supervise, until done is called. The rest of the statement
// stays outside, because ending a query must not end a job. Only its first words are shown: its options may have secrets.
func (s *Session) supervisePlanning(ctx context.Context, st ast.Statement) (done func()) {
	var words string
	switch st := st.(type) {
	case *ast.Insert, *ast.StatementSet:
		words = "INSERT"
	case *ast.CreateView, *ast.CreateMaterializedTable:
		words = "CREATE"
	case *ast.AlterMaterializedTable:
		words = "ALTER"
	case *ast.Describe:
		words = "DESCRIBE"
	case *ast.Show:
		words = "SHOW"
	case *ast.CreateTable:
		if st.As != nil {
			words = "CREATE"
		}
	}
	if words != "" {
		s.beginPlanning = func() (Supervision, error) { return s.config.Supervise(ctx, words, Querying) }
	}
	return func() { s.beginPlanning = nil }
}

// withinBudget calls a part of the planner, within the node's budget for queries if supervisePlanning has asked for that.
func (s *Session) withinBudget(planner func() error) error {
	return s.planUnder(s.beginPlanning, planner)
}

// planTablesJob is withinBudget for the job of materialized tables, whether a statement or the leader asks for it.
func (s *Session) planTablesJob(planner func() error) error {
	if s.config.Supervise == nil {
		return planner()
	}
	return s.planUnder(func() (Supervision, error) { return s.config.Supervise(s.statement, "PLAN", PlanningJob) }, planner)
}

// planUnder calls planner under the Supervision that begin returns, unless begin is nil or the session has one already.
func (s *Session) planUnder(begin func() (Supervision, error), planner func() error) (err error) {
	if begin == nil || s.pool != nil {
		return planner()
	}
	q, err := begin()
	if err != nil {
		return err
	}
	s.pool = q.Pool()
	defer func() { s.pool, err = nil, q.End(err) }()
	return cmp.Or(planner(), q.Context().Err())
}

// planWithin makes the planner use the memory of the statement of ctx, until done is called.
func (s *Session) planWithin(ctx context.Context) (done func()) {
	s.pool = poolOf(ctx)
	return func() { s.pool = nil }
}

// DescribeSupervised returns the result columns of a statement, as Describe does, and plans it within the node's budget for queries.
func (s *Session) DescribeSupervised(ctx context.Context, p parser.Parsed,
	parameterType func(*ast.Parameter, types.Type) types.Type) (fields []types.Field, err error) {
	err = s.supervise(ctx, p, func(ctx context.Context) (err error) {
		defer s.planWithin(ctx)()
		s.statement = ctx
		fields, err = s.Describe(p.Statement, parameterType)
		return err
	})
	return fields, err
}

// TablesSupervised is like Tables, and plans each view within the node's budget for queries. A view that exceeds it has no columns.
func (s *Session) TablesSupervised(ctx context.Context) (databases []string, tables []TableInfo, err error) {
	if s.config.Supervise != nil {
		s.beginPlanning = func() (Supervision, error) { return s.config.Supervise(ctx, "", Querying) }
		defer func() { s.beginPlanning = nil }()
	}
	return s.Tables()
}

// output makes the Output of the query that runs in ctx.
func (s *Session) output(ctx context.Context, bounded bool) (results.Output, error) {
	out, err := s.config.Output(s.Settings, bounded)
	pool := poolOf(ctx)
	if err != nil || pool == nil {
		return out, err
	}
	if o, ok := out.(Interruptible); ok {
		o.InterruptBy(ctx)
	}
	return boundedOutput{out, pool.Holder()}, nil
}

// boundedOutput passes wide rows on a few at a time. The rows of a batch may share one large string, and an Output copies each.
type boundedOutput struct {
	results.Output
	hold func(bytes int64) error
}

const (
	// outputBytes is the size of the strings at which a part of a batch is full.
	outputBytes = 256 << 10
	// outputCopies is how often a row is in memory while it is encoded and sent.
	outputCopies = 4
)

func (o boundedOutput) Rows(b *column.Batch) error {
	part := *b
	for rows := b.Selected(); len(rows) > 0; {
		n, bytes := 0, 0
		for ; n < len(rows) && bytes < outputBytes; n++ {
			bytes += b.TextBytes(rows[n])
		}
		if bytes > 2*outputBytes {
			if err := o.hold(outputCopies * int64(bytes)); err != nil {
				return err
			}
		}
		part.Rows, rows = rows[:n:n], rows[n:]
		if err := o.Output.Rows(&part); err != nil {
			return err
		}
	}
	return nil
}
