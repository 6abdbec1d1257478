package session

import (
	"cmp"
	"context"
	"errors"
	"io"
	"maps"
	"strings"
	"time"

	"github.com/weirstream/weir/internal/jobconfig"
	"github.com/weirstream/weir/internal/scratch"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/results"
	"github.com/weirstream/weir/sql/session/internal/materialized"
	"github.com/weirstream/weir/sql/table"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/sql/worker"
	"github.com/weirstream/weir/stream"
	"github.com/weirstream/weir/timeservice"
)

// Engine runs jobs.
type Engine interface {
	// Start starts a job. It is called by one goroutine at a time.
	Start(ctx context.Context, j Job) (Execution, error)
	// Jobs lists jobs for SHOW JOBS: id, name, status, start time.
	Jobs(ctx context.Context) ([][]string, error)
	// Stop ends a job for STOP JOB.
	Stop(ctx context.Context, id string, savepoint, drain bool) (string, error)
}

// Comparer is an Engine that knows what becomes of the state of a running job when another one takes its place.
type Comparer interface {
	// Changes says it. against is an id or a name; empty for the job with the name of next.
	Changes(ctx context.Context, against string, next Job) (string, error)
}

// Job is one or several queries that run together.
type Job struct {
	Name string
	// Query says that the rows go to whoever asked, and not to tables: such a job runs in this process.
	Query bool
	// Graph is the planned job.
	Graph *stream.Job
	// Older is Graph as earlier releases plan it, if that differs and the job starts from a savepoint: see NeedsOlder.
	Older *stream.Job
	// Oldest are the plans of still earlier releases that differ from Older, the newest first.
	Oldest []*stream.Job
	// Script are statements that plan the same job in another process; empty for a Query.
	Script string
	// Parts divide the Script of a job that materialized tables share, which ReplayParts plans. Other jobs have none.
	Parts []Part
	// Settings are those of the session.
	Settings Settings
	// Used are the keys of those that only some jobs read, and this one does.
	Used []string
	// Files must be uploaded before another process runs Script.
	Files []worker.File
	// Jar is set if some operators run in a JVM. Another process then needs it in place of Script.
	Jar *JarJob
	// Bounded says that the input ends.
	Bounded bool
	// Unused is told of settings that have no effect; it may be nil.
	Unused func(text string)
	// Dropped is told how many rows a job in this process has dropped: when it ends, and soon after its first late row.
	// Any goroutine may call it; it may be nil.
	Dropped func(text string)
}

// Execution is a job that runs.
type Execution interface {
	ID() string
	// Wait returns when the job has ended, or ctx is done: then a Query's job is ended, and others go on.
	Wait(ctx context.Context) error
}

// Config is what a Session needs.
type Config struct {
	Store  catalog.Store
	Engine Engine
	// Output makes what takes the next result. bounded says that the result ends.
	Output func(s Settings, bounded bool) (results.Output, error)
	// MarksUUIDs sets Type.Interval to ast.UUID in the columns of results that are a uuid of an attached database.
	MarksUUIDs bool
	// Turns is shared by sessions that may change materialized tables at the same time. It may be nil.
	Turns *Turns
	// Notes is told what statements without a result have done; nil for nobody.
	Notes func(text string)
	// Unused gets warnings, each once: of options, settings, hints and jars that have no effect, and of definitions that differ
	// from the stored ones; nil for Notes.
	Unused func(text string)
	// Dropped is Job.Dropped. It is also told when a query reads a materialized table whose job has ended.
	Dropped func(text string)
	// Connect makes the connectors of tables in place of those that their options name; nil for these.
	Connect func(path []string, def *ast.CreateTable) (plan.Connector, error)
	// Started is told of each job when it has begun. A query's session is free for the next statement from then on, on another goroutine.
	// A SUBSCRIBE counts as a query without an id.
	Started func(id string, query bool)
	// Out and Err are where the connector 'print' writes; nil is the process's own.
	Out, Err io.Writer
	// Into is a job that INSERTs add their steps to, where that is somebody else's: nothing is started then.
	Into *stream.Job
	// Detach has INSERTs run on while the next statement begins; else each is waited for, if its input ends.
	Detach bool
	// Redefine has CREATE take the place of a table or view that is there.
	Redefine bool
	// Names are other UIDs for steps with state: see plan.Changes.
	Names map[string]string
	// AllowSecret is asked before a reference to a secret is resolved, with a name such as env:NAME. nil allows all.
	AllowSecret func(name string) error
	// AllowFunction is asked before a function is created that runs the user's code in a worker. nil allows that.
	AllowFunction func() error
	// Jars makes what runs the connectors and catalogs of a session's jars. If it is nil, jars serve only functions.
	Jars func(JarEnv) Jars
	// Supervise is called before a statement with a query is planned, and may wait. It is nil outside a node.
	Supervise func(ctx context.Context, text string, work Work) (Supervision, error)
	// Settings to begin with.
	Settings Settings

	tables TableReader   // see ReplayWith
	pool   *scratch.Pool // see ReplayParts
}

// Session runs statements.
type Session struct {
	Catalog    *catalog.Session
	Settings   Settings
	config     Config
	initial    Settings
	jars       []string
	inJars     Jars // nil without Config.Jars
	workers    worker.Functions
	running    []Execution
	warnings   []string        // for SHOW WARNINGS
	repeatable map[string]bool // those of the warnings that the current statement reports again
	ignored    []string        // the warnings of the job that is being planned

	unresolved error // about the first secret that the current statement could not resolve

	sources     sourceAnswers // of the current statement
	use         sourceUse
	checksTypes bool // see checkingTypes

	releaseTurn func()          // see awaitTurn
	statement   context.Context // of the statement that is being planned, for awaitQueued
	replaced    *catalog.Entry  // see startInPlaceOf

	pool          *scratch.Pool               // of the supervised statement that is being planned, or nil
	beginPlanning func() (Supervision, error) // see supervisePlanning

	snapshots     snapshots              // of the current statement
	pins          map[string]*pin        // of the current statement, by dataflow or table
	metRename     bool                   // see notePlanned
	unpinned      map[string]bool        // the names of the other tables of the last query
	flow          *materialized.Dataflow // that the job which is being planned is a part of; nil for none
	rescales      bool                   // the statement may change the parallelism of the job of a materialized table
	refreshes     bool                   // the job that is being planned may be that of a materialized table
	reading       reading
	readable      []string                                    // in Replay: the materialized tables that the job may read
	laterLabels   map[laterLabel]bool                         // see labels.go
	definitions   map[string]definition                       // of lookups, by the names that they were written with
	parameterType func(*ast.Parameter, types.Type) types.Type // during Describe
}

// New makes a session.
func New(c Config) *Session {
	if c.Notes == nil {
		c.Notes = func(string) {}
	}
	if c.Unused == nil {
		c.Unused = c.Notes
	}
	if c.Started == nil {
		c.Started = func(string, bool) {}
	}
	s := &Session{config: c, Settings: Settings{}, initial: maps.Clone(c.Settings), snapshots: snapshots{}, pins: map[string]*pin{}}
	s.laterLabels = map[laterLabel]bool{}
	s.definitions, s.unpinned = map[string]definition{}, map[string]bool{}
	maps.Copy(s.Settings, c.Settings)
	s.Catalog = catalog.NewSession(c.Store, s.connect)
	s.Catalog.Check, s.Catalog.Redefine, s.Catalog.Warn = s.checkTable, c.Redefine, s.warn
	s.Catalog.Repeated, s.Catalog.Tolerate = c.Into != nil, s.tolerates
	s.Catalog.Provide, s.Catalog.CheckModel = s.provide, s.checkModel
	s.Catalog.Resolve = func(reference string) (string, error) { return s.resolve(reference, false) }
	s.Catalog.Querying = func() bool { return s.reading == inQuery }
	s.Catalog.Await, s.Catalog.Running = s.awaitQueued, func() bool { return s.use != useOther }
	s.statement = context.Background()
	s.forgetSources()
	s.openJars()
	return s
}

// planning is what the planner needs to know of the session.
func (s *Session) planning() (plan.Settings, error) {
	set, err := s.Settings.plan()
	set.Catalog, set.Database = s.Catalog.Current()
	set.Functions, set.ParameterType = s.function, s.parameterType
	set.StreamingVersion = cmp.Or(set.StreamingVersion, s.defaultStreamingVersion())
	set.SharedCapture = s.flow != nil && s.flow.Captures
	if s.checksTypes {
		set.SourceTypes, set.NarrowScans = s.sourceTypes, s.use == useOther
		set.WarnOfSource, set.LacksLabel, set.FindEnum = s.warn, s.lacksLabel, s.findEnum
	} else if err == nil {
		set.StoredTypes, err = s.Settings.storedTypes()
	}
	set.Pool, set.SmallConstants = s.pool, s.pool != nil && !s.refreshes
	set.Now = func() time.Time { return timeservice.Wall{}.Now().Std() }
	return set, err
}

func (s *Session) connect(path []string, def *ast.CreateTable) (plan.Connector, error) {
	s.noteTyped(path, def)
	if c, err := s.connectMaterialized(path, def); c != nil || err != nil {
		return c, err
	}
	s.unpinned[path[len(path)-1]] = true
	if s.config.Connect != nil {
		return s.config.Connect(path, def)
	}
	if c, err := s.connectInJar(path, def); c != nil || err != nil {
		return c, err
	}
	set, err := s.planning()
	if err == nil {
		def, err = s.asUsed(path, def)
	}
	if err != nil {
		return nil, err
	}
	ignored := func(keys []string, reason string) { s.ignore("options of table "+path[len(path)-1], reason, keys...) }
	return s.newTable(path, def, table.Env{Out: s.config.Out, Err: s.config.Err, Zone: set.Zone, Ignored: ignored})
}

// ErrQuit is what QUIT and EXIT return.
var ErrQuit = errors.New("quit")

// Run runs the statements of a script, until one fails. Statements before a syntax error run.
func (s *Session) Run(ctx context.Context, script string) error {
	parsed, wrong := parser.ParseTolerant(script)
	for _, p := range parsed {
		if err := s.Execute(ctx, p, script); err != nil {
			return err
		}
	}
	return wrong
}

// Execute runs one statement of a script.
func (s *Session) Execute(ctx context.Context, p parser.Parsed, script string) error {
	s.ignored, s.unresolved, s.snapshots, s.pins = nil, nil, snapshots{}, map[string]*pin{}
	s.forgetIgnoredClauses()
	clear(s.definitions) // the statement may change what a name means
	s.forgetSources()
	defer s.snapshots.close()
	defer s.workers.Release()
	if s.inJars != nil {
		s.inJars.Begin(ctx)
		defer s.inJars.End()
	}
	if p.Refused != nil && !s.tolerates(p.Refused) {
		return ast.Locate(script, p.Refused)
	}
	for _, c := range p.Ignored {
		s.warn(IgnoredText("clause", c.Reason, []string{c.Clause}))
	}
	s.checkClauses(p.Statement)
	err := s.supervise(ctx, p, func(ctx context.Context) error {
		s.statement = ctx
		return s.execute(ctx, p.Statement, script)
	})
	return ast.Locate(script, err)
}

func (s *Session) execute(ctx context.Context, st ast.Statement, script string) error {
	switch st := st.(type) {
	case *ast.QueryStatement:
		return s.query(ctx, st.Query)
	case *ast.Insert:
		return s.insert(ctx, script, st)
	case *ast.StatementSet:
		return s.insert(ctx, script, st.Inserts...)
	case *ast.Explain:
		return s.explain(ctx, st, script)
	case *ast.Set:
		return s.set(st)
	case *ast.Reset:
		return s.reset(st)
	case *ast.Show:
		return s.show(ctx, st)
	case *ast.Describe:
		return s.describe(st)
	case *ast.CreateTable:
		return s.createTable(ctx, st, script)
	case *ast.AlterTable:
		return s.alterTable(ctx, st, script)
	case *ast.CreateMaterializedTable:
		defer s.repeatWarnings()()
		return s.createMaterialized(ctx, st, script)
	case *ast.AlterMaterializedTable:
		defer s.repeatWarnings()()
		return s.alterMaterialized(ctx, st, script)
	case *ast.WaitForLSN:
		return s.waitForLSN(ctx, st)
	case *ast.CreateIndex:
		return s.createIndex(ctx, st)
	case *ast.Subscribe:
		return s.subscribe(ctx, st)
	case *ast.Drop:
		switch st.Kind {
		case ast.MaterializedTable:
			return s.dropMaterialized(ctx, st)
		case "INDEX":
			return s.dropIndex(ctx, st)
		}
	case *ast.Jar:
		s.warn(s.jar(st))
		return nil
	case *ast.StopJob:
		return s.stopJob(ctx, st)
	case *ast.Command:
		if st.Word == "QUIT" || st.Word == "EXIT" {
			return ErrQuit
		}
		return nil
	}
	if note, err := s.define(st, script); note != "" || err != nil {
		if err == nil {
			s.config.Notes(note)
		}
		return err
	}
	return ast.Errorf(st, "this statement is not supported")
}

// define runs the statements that change the catalog, and what has no meaning here. It returns what was done.
func (s *Session) define(st ast.Statement, script string) (string, error) {
	switch st := st.(type) {
	case *ast.CreateView:
		return s.createView(st, script)
	case *ast.CreateDatabase:
		return "database " + st.Name.Last() + " is created", s.Catalog.CreateDatabase(st)
	case *ast.CreateCatalog:
		return "catalog " + st.Name + " is created", s.Catalog.CreateCatalog(st)
	case *ast.CreateFunction:
		return s.createFunction(st)
	case *ast.CreateModel:
		made, err := s.Catalog.CreateModel(st)
		return madeNote(made, "model "+st.Name.Last()), err
	case *ast.AlterModel:
		return "model " + st.Name.Last() + " is changed", s.Catalog.AlterModel(st)
	case *ast.AlterView:
		return "view " + st.Name.Last() + " is changed", s.Catalog.AlterView(st, script)
	case *ast.AlterDatabase:
		_, err := s.Catalog.Created("DATABASE", st.Name)
		if err == nil {
			s.warn("the properties of databases have no effect")
		}
		return "database properties have no effect here", err
	case *ast.AlterCatalog:
		return "catalog " + st.Name.Last() + " is changed", s.Catalog.AlterCatalog(st)
	case *ast.Drop:
		return strings.ToLower(st.Kind) + " " + st.Name.Last() + " is dropped", s.Catalog.Drop(st)
	case *ast.Use:
		if len(st.Modules) > 0 {
			return "there is one module, core", nil
		}
		return "using " + strings.Join(st.Name.Parts, "."), s.Catalog.Use(st)
	case *ast.Module:
		return "modules are not needed: all functions are built in", nil
	case *ast.Modify:
		if st.Kind == "ANALYZE" {
			return "statistics are not needed", nil
		}
		return "", ast.Errorf(st, "%s is not supported, because no connector can change rows in place; write changes to a table with a "+
			"primary key using INSERT INTO", st.Kind)
	}
	return "", nil
}

// jar remembers jars for SHOW JARS, for functions, and for Config.Jars.
func (s *Session) jar(j *ast.Jar) string {
	if j.Remove {
		kept := s.jars[:0]
		for _, p := range s.jars {
			if p != j.Path {
				kept = append(kept, p)
			}
		}
		s.jars = kept
		return j.Path + " is removed"
	}
	s.jars = append(s.jars, j.Path)
	return j.Path + " is added for functions, and for connectors and catalogs that Weir lacks"
}

func (s *Session) createView(v *ast.CreateView, script string) (string, error) {
	var fields []types.Field
	if s.flow == nil { // the copies of a dataflow lack the columns that only an unread column of the view needs
		q, err := s.planned(v.Query)
		if err != nil && v.Query.Postgres { // the operators of a range depend on the types of the source
			end := s.checkingTypes()
			q, err = s.planned(v.Query)
			end()
		}
		if err != nil {
			return "", err
		}
		fields = fieldsOf(q.Columns)
	}
	made, err := s.Catalog.CreateView(v, script, fields)
	return madeNote(made, "view "+v.Name.Last()), err
}

func madeNote(made bool, what string) string {
	if made {
		return what + " is created"
	}
	return what + " already exists"
}

func (s *Session) createTable(ctx context.Context, t *ast.CreateTable, script string) error {
	var fields []types.Field
	if t.As != nil {
		q, err := s.planned(t.As)
		if err != nil {
			return err
		}
		fields = storedFields(q.Columns)
	}
	made, err := s.Catalog.CreateTable(t, script, fields)
	if err != nil {
		return err
	}
	s.config.Notes(madeNote(made, "table "+t.Name.Last()))
	if t.As == nil || !made {
		return nil
	}
	i := &ast.Insert{At: t.At, Table: t.Name, Query: t.As}
	for _, f := range fields {
		i.Columns = append(i.Columns, ast.Name{At: t.As.At, Parts: []string{f.Name}})
	}
	if err := s.insert(ctx, script, i); err != nil {
		return errors.Join(err, s.Catalog.Drop(&ast.Drop{Kind: "TABLE", Temporary: t.Temporary, IfExists: true, Name: t.Name}))
	}
	return nil
}

// planned plans a query to see its columns.
func (s *Session) planned(q *ast.Query) (result *plan.Query, _ error) {
	err := s.withinBudget(func() error {
		set, err := s.planning()
		if err == nil {
			result, err = plan.NewJob(s.Catalog, set).Query(q)
		}
		return err
	})
	return result, err
}

func fieldsOf(columns []plan.Field) []types.Field {
	fields := make([]types.Field, len(columns))
	for i, c := range columns {
		fields[i] = types.Field{Name: c.Name, Type: c.Type}
	}
	return fields
}

// storedFields are the columns of a table that holds the result of a query.
func storedFields(columns []plan.Field) []types.Field {
	fields := fieldsOf(columns)
	for i, f := range fields {
		if f.Type.IsText() && f.Type.Length == 0 { // of '', which no column can have
			fields[i].Type.Kind, fields[i].Type.Length = types.Varchar, 1
		}
	}
	return fields
}

func (s *Session) set(st *ast.Set) error {
	if st.Key == "" {
		return s.rows([]string{"key", "value"}, s.Settings.shown())
	}
	if err := s.Settings.set(st.Key, st.Value); err != nil {
		return ast.Errorf(st, "%s", err)
	}
	return nil
}

func (s *Session) reset(st *ast.Reset) error {
	if st.Key == "" {
		s.Settings = maps.Clone(s.initial)
		if s.Settings == nil {
			s.Settings = Settings{}
		}
		return nil
	}
	key := jobconfig.ClientKey(st.Key)
	delete(s.Settings, key)
	if v, ok := s.initial[key]; ok {
		s.Settings[key] = v
	}
	return nil
}

func (s *Session) stopJob(ctx context.Context, st *ast.StopJob) error {
	savepoint, err := s.config.Engine.Stop(ctx, st.Job, st.Savepoint, st.Drain)
	if err != nil {
		return ast.Errorf(st, "%s", err)
	}
	if st.Savepoint {
		return s.rows([]string{"savepoint path"}, [][]string{{savepoint}})
	}
	s.config.Notes("job " + st.Job + " is stopped")
	return nil
}
