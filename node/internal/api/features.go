package api

import (
	"context"
	"errors"
	"io"

	"github.com/weirstream/weir/checkpoint/inspect"
	"github.com/weirstream/weir/jars"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/web"
)

// FileStore stores a file as an upload would.
type FileStore func(ctx context.Context, digest string, size int64, content io.Reader) error

// SQL is what SQL adds to the API.
type SQL struct {
	// Extend returns the API with the routes of SQL.
	Extend func(*API) web.Cluster
	// StartSchedule starts refreshing materialized tables, until the process ends.
	StartSchedule func(*API)
	// OpenGateway starts the SQL gateway, which ends with the process.
	OpenGateway func(*API) error
	// OpenPostgres starts the server of PostgreSQL's wire protocol, which ends with the process.
	OpenPostgres func(*API) error
	// PlanTables calls plan while p has an engine for its table environments, and returns the jobs of their INSERTs.
	// store takes the files of these jobs.
	PlanTables func(ctx context.Context, a *Access, p *jars.Program, store FileStore, plan func() error) ([]web.Submission, error)
	// Planner plans the SQL jobs that run on a node. It is nil in a binary without SQL.
	Planner func(*API) registry.PartsPlanner
	// RunsWorkers reports whether a script creates functions that run code of the user.
	RunsWorkers func(script string) bool
	// TablesRead lists the materialized tables that a script reads.
	TablesRead func(script string) []string
	// Tables lists the materialized tables of a catalog by name, each with the jobs whose checkpoints have its rows, the newest last.
	Tables func(objects map[string]string) map[string][]string
	// TableFacts is that of web.HealthWatcher.
	TableFacts func(context.Context, *API) []web.TableFacts
	// Declared lists the full names of all tables that the script of a job defines.
	Declared func(script string) []string
	// TableJobName returns the name of the job of a materialized table with a full name.
	TableJobName func(table string) string
	// Define parses an object of the catalog.
	Define func(key, text string) Definition
	// IsCaller reports whether a text of the catalog is that of a view which calls the function with a key.
	IsCaller func(text, function string) bool
	// PreviousRows returns the checkpoint that queries read while one of those tables is filled again, or "".
	PreviousRows func(objects map[string]string, table string) string
	// Files are the digests of the uploaded files that the functions of a script need.
	Files func(script string) []string
	// DecodeState reads the state of SQL operators. If it is nil, that state is shown unread.
	DecodeState inspect.Decoder
}

// sql is what RegisterSQL was given. A binary without SQL refuses a SQL job when it builds the graph.
var sql = SQL{
	Extend: func(a *API) web.Cluster { return a },
	OpenGateway: func(*API) error {
		return errors.New("sql-gateway.endpoint.rest.port is set, and this binary has no SQL: build it with -tags weir_lean,weir_sql")
	},
	OpenPostgres: func(*API) error {
		return errors.New("weir.postgres.port is set, and this binary has no SQL: build it with -tags weir_lean,weir_sql")
	},
	PlanTables: func(_ context.Context, _ *Access, _ *jars.Program, _ FileStore, plan func() error) ([]web.Submission, error) {
		return nil, plan()
	},
	StartSchedule: func(*API) {},
	RunsWorkers:   func(string) bool { return false },
	TablesRead:    func(string) []string { return nil },
	Tables:        func(map[string]string) map[string][]string { return nil },
	TableFacts:    func(context.Context, *API) []web.TableFacts { return nil },
	Define:        func(string, string) Definition { return Definition{} },
	IsCaller:      func(string, string) bool { return false },
	TableJobName:  func(string) string { return "" },
	Declared:      func(string) []string { return nil },
	Files:         func(string) []string { return nil },
}

// RegisterSQL must be called from an init function.
func RegisterSQL(s SQL) { sql = s }

// TableJobs is leader.TableJobs.
func TableJobs(objects map[string]string) map[string]string {
	all := map[string]string{}
	for table, jobs := range sql.Tables(objects) {
		for _, job := range jobs {
			all[job] = table
		}
	}
	return all
}

// Cluster is the API with the optional features of this binary.
func (a *API) Cluster() web.Cluster {
	a.extend.Do(func() { a.extended = sql.Extend(a) })
	return a.extended
}

// Runnable returns the jobs of the binary as this node runs them: its SQL job reads materialized tables through the node.
func (a *API) Runnable(jobs []registry.Job) []registry.Job {
	if sql.Planner == nil {
		return jobs
	}
	return registry.WithPartsPlanner(jobs, sql.Planner(a))
}

// OpenGateway starts the SQL gateway and PostgreSQL's protocol, if the settings ask for them, and the schedule of
// materialized tables. All are clients of the node's HTTP server.
func (a *API) OpenGateway() error {
	sql.StartSchedule(a)
	if a.Set.PostgresPort != 0 {
		if err := sql.OpenPostgres(a); err != nil {
			return err
		}
	}
	if a.Set.SQLPort == 0 {
		return nil
	}
	return sql.OpenGateway(a)
}
