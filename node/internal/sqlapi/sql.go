package sqlapi

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/weirstream/weir/internal/jobconfig"
	"github.com/weirstream/weir/jars/tablebridge"
	"github.com/weirstream/weir/node/cli"
	"github.com/weirstream/weir/node/internal/api"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/node/internal/queries"
	"github.com/weirstream/weir/node/internal/tables"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/node/sqlengine"
	"github.com/weirstream/weir/security"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/statedump"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/sql/results"
	"github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/sql/worker"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

func init() {
	api.RegisterSQL(api.SQL{
		Extend:       func(a *api.API) web.Cluster { return newCluster(a) },
		OpenGateway:  func(a *api.API) error { return a.Cluster().(*Cluster).openGateway() },
		OpenPostgres: func(a *api.API) error { return a.Cluster().(*Cluster).openPostgres() },
		StartSchedule: func(a *api.API) {
			c := a.Cluster().(*Cluster)
			a.Supervise(a.Ctx, c.scheduleService())
			a.Supervise(a.Ctx, c.keeperService())
			a.Supervise(a.Ctx, c.queueService())
		},
		PlanTables:   planTables,
		Planner:      func(a *api.API) registry.PartsPlanner { return a.Cluster().(*Cluster).planJob },
		RunsWorkers:  session.RunsWorkers,
		IsCaller:     catalog.IsCaller,
		TablesRead:   session.TablesRead,
		Tables:       catalog.MaterializedJobs,
		TableFacts:   func(ctx context.Context, a *api.API) []web.TableFacts { return a.Cluster().(*Cluster).tableFacts(ctx) },
		Define:       define,
		TableJobName: func(table string) string { return session.TableJob{Table: table}.JobName() },
		Declared:     declared,
		PreviousRows: catalog.PreviousRows,
		Files:        worker.Digests,
		DecodeState:  statedump.Decode,
	})
}

// Cluster is the API of a node with SQL.
type Cluster struct {
	*api.API
	tables  *tables.Reader
	hurried sync.Map // the ids of the jobs that are being asked for a checkpoint
	holds   readHolds
	keeper  keeper
	queue   tableQueue
	survey  tableSurvey
	turns   session.Turns // of all sessions in this process
	// self calls this node's API in process, with the rights of the cluster.
	self func() (*client.Client, error)
}

func newCluster(a *api.API) *Cluster {
	c := &Cluster{API: a, tables: tables.NewReader(a, a.Storage.Store), holds: readHolds{all: map[string]*readHold{}}}
	c.self = sync.OnceValues(func() (*client.Client, error) {
		return client.New(client.Config{Addresses: []string{a.Access.Address}, Transport: a.Access.HTTP.InProcess()})
	})
	a.StartLoop(proc.Loop{Name: "table-files", Run: c.tables.Run})
	return c
}

var _ interface {
	web.SQLChecker
	web.SQLRunner
	web.SQLReader
	web.Preparer
	web.TableReader
	web.TableQueue
} = (*Cluster)(nil)

// sqlSession configures a session that runs in this process, with the rights of the user of ctx.
func (a *Cluster) sqlSession(ctx context.Context, own *client.Client) session.Config {
	u, known := security.UserOf(ctx)
	if known {
		own = own.With(security.UserHeader, u.Encode())
	}
	cfg := cli.SQLSession(ctx, own)
	cfg.Store, cfg.Turns = sessionCatalog{cfg.Store, ctx, a}, &a.turns
	engine := cfg.Engine.(*sqlengine.Cluster)
	engine.EncryptTemporaryFiles, engine.Read, engine.Job = a.Storage.Keys != nil, a.tableReader(ctx, security.Use), a.jobReader(ctx)
	cfg.Supervise = a.queryAccess(ctx).supervise
	cfg.AllowFunction = func() error { return a.Access.AuthorizeFunction(ctx, "SQL session") }
	cfg.Jars = tablebridge.InOwnJVM(func() error { return a.Access.AuthorizeJar(ctx) }, nil)
	if known {
		cfg.AllowSecret = func(name string) error { return a.Access.AuthorizeSecret(u, name, "SQL session") }
	}
	return cfg
}

// CheckSQL implements web.SQLChecker.
func (a *Cluster) CheckSQL(script string) error {
	_, err := parser.Parse(script)
	return err
}

// RunSQL implements web.SQLRunner.
func (a *Cluster) RunSQL(ctx context.Context, script string, send func(web.SQLMessage)) error {
	return a.runScript(ctx, script, false, send)
}

// ReadSQL implements web.SQLReader.
func (a *Cluster) ReadSQL(ctx context.Context, script string, send func(web.SQLMessage)) error {
	return a.runScript(ctx, script, true, send)
}

func (a *Cluster) runScript(ctx context.Context, script string, reader bool, send func(web.SQLMessage)) error {
	if !a.Set.Submit { // a query reads all files that the node can read, as a program does
		return web.Conflictf("this node runs no queries, as web.submit.enable is false: run them with node sql")
	}
	statements, err := parser.Parse(script)
	if err != nil {
		return err
	}
	own, err := a.self()
	if err != nil {
		return err
	}
	cfg, explaining := a.sqlSession(ctx, own), false
	if reader {
		if slices.ContainsFunc(statements, func(p parser.Parsed) bool { return readerMayRun(p.Statement) != nil }) {
			return errOnlyReads
		}
		cfg = a.readerSession(ctx, own)
		cfg.Settings[jobconfig.RuntimeMode] = "batch" // all its queries are bounded, and it may not SET
	}
	cfg.Detach = true
	cfg.Notes = func(text string) { send(web.SQLMessage{Note: text}) }
	cfg.Dropped = cfg.Notes
	cfg.Started = func(id string, query bool) {
		if !query {
			send(web.SQLMessage{Job: id})
		}
	}
	var sending sync.WaitGroup
	defer sending.Wait()
	cfg.Output = func(s session.Settings, _ bool) (results.Output, error) {
		return &sqlOutput{send: send, zone: s.Zone(), plan: explaining, query: ctx, sending: &sending}, nil
	}
	s := session.New(cfg)
	for _, p := range statements {
		if q, ok := p.Statement.(*ast.QueryStatement); ok && !reader { // a plan shows the definitions of views
			explaining = true
			err := s.Execute(ctx, parser.Parsed{Statement: &ast.Explain{At: q.At, Statement: q}, Text: p.Text}, script)
			if errors.Is(err, queries.ErrCanceled) || errors.Is(err, queries.ErrMemory) { // the query reports its mistakes itself
				return err
			}
			explaining = false
		}
		if err := s.Execute(ctx, p, script); err != nil || ctx.Err() != nil {
			return err
		}
	}
	return nil
}

// sqlOutput sends one result as text: results.Output.
type sqlOutput struct {
	send  func(web.SQLMessage)
	zone  *time.Location
	plan  bool // the result is that of EXPLAIN
	types []types.Type

	query   context.Context
	sending *sync.WaitGroup // see sendRows
}

func (o *sqlOutput) Begin(fields []types.Field, _ bool) error {
	var m web.SQLMessage
	for _, f := range fields {
		m.Columns, o.types = append(m.Columns, web.SQLColumn{Name: f.Name, Type: f.Type.String()}), append(o.types, f.Type)
	}
	if !o.plan {
		o.send(m)
	}
	return nil
}

func (o *sqlOutput) Rows(b *column.Batch) error {
	var m web.SQLMessage
	for _, i := range b.Selected() {
		row := web.SQLRow{Op: b.Op(int(i)).String(), Values: make([]*string, len(o.types))}
		for k, v := range b.Values(o.types, int(i)) {
			if v != nil {
				row.Values[k] = new(types.Text(o.types[k], v, o.zone))
			}
		}
		if !o.plan {
			m.Rows = append(m.Rows, row)
		} else if text := row.Values[0]; text != nil {
			m.Plan += *text + "\n"
		}
	}
	return sendRows(o.query, o.sending, func() { o.send(m) })
}

func (o *sqlOutput) End(error) error { return nil }
