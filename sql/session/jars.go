package session

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/worker"
	"github.com/weirstream/weir/stream"
)

// Jars runs the tables and catalogs of one session whose code is in a jar. One goroutine at a time calls it.
type Jars interface {
	// Begin is called before each statement, and End after it. Between statements, queries may be described.
	Begin(ctx context.Context)
	End()
	// Table and Catalog are asked about the connectors and types that Weir lacks. They return nil if there are no jars.
	Table(path []string, def *ast.CreateTable) (plan.Connector, error)
	Catalog(name string, options []ast.Option) (connector.Catalog, error)
	// Uses reports whether a job reads or writes such a table.
	Uses(j Job) bool
	// Complete adds the operators of those tables to a job. With attach, the job goes to the Java program instead.
	Complete(j *Job, attach bool) error
}

// JarEnv gives Jars access to its session.
type JarEnv struct {
	// Paths returns those of ADD JAR and pipeline.jars, which may not exist.
	Paths    func() []string
	Settings func() Settings
	// Columns returns all columns of a table, with the types of the computed ones.
	Columns func(path []string, def *ast.CreateTable) ([]plan.Field, error)
	Find    func(ast.Name) (*catalog.Entry, error)
	Warn    func(text string)
}

// JarJob is a job as the runner of jars takes it. Its Settings replace those of the session.
type JarJob struct {
	Plan     string
	Settings map[string]string
}

func (s *Session) openJars() {
	if s.config.Jars == nil {
		return
	}
	s.inJars = s.config.Jars(JarEnv{
		Paths:    func() []string { return worker.JarPaths(s.jars, s.Settings) },
		Settings: func() Settings { return s.Settings },
		Columns:  s.typed, Find: s.Catalog.Find, Warn: s.warn,
	})
	s.Catalog.OpenOther = s.inJars.Catalog
}

// connectInJar returns nil for a table with one of Weir's connectors.
func (s *Session) connectInJar(path []string, def *ast.CreateTable) (plan.Connector, error) {
	if s.inJars == nil || slices.ContainsFunc(def.Options, func(o ast.Option) bool {
		return o.Key == "connector.type" || o.Key == "connector" && slices.Contains(connector.Names(), o.Value)
	}) {
		return nil, nil
	}
	return s.inJars.Table(path, def)
}

func (s *Session) addJars(j *Job) error {
	if s.inJars == nil || !s.inJars.Uses(*j) {
		return nil
	}
	return s.inJars.Complete(j, false)
}

func (s *Session) refuseJars(j Job, what string) error {
	if s.inJars != nil && s.inJars.Uses(j) {
		return fmt.Errorf("%s cannot use the connector of a jar", what)
	}
	return nil
}

// Attach plans an INSERT or a statement set as a part of the next DataStream job of a Java program.
func (s *Session) Attach(ctx context.Context, st ast.Statement, script string) error {
	if s.inJars == nil {
		return errors.New("only a Java program can attach statements to its job")
	}
	s.inJars.Begin(ctx)
	defer s.inJars.End()
	s.ignored = nil
	defer s.workers.Release()
	defer s.using(useInsert)()
	// A program's job cannot fall back to the joins that the savepoint of an earlier release has.
	binaryJoins := Settings{"table.optimizer.multi-join.enabled": "false"}
	maps.Copy(binaryJoins, s.Settings)
	var job Job
	err := s.withSettings(binaryJoins, func() (err error) { job, err = s.inserts(script, insertsOf(st)); return err })
	if err == nil {
		err = s.inJars.Complete(&job, true)
	}
	return ast.Locate(script, err)
}

// ReplayInJar is Replay for a script in the plan of a jar's job. A node has authorized only the secrets that are
// written in planText, and no materialized table.
func ReplayInJar(script, planText string, jars func(JarEnv) Jars) (*stream.Job, error) {
	if len(TablesRead(script)) > 0 {
		return nil, errors.New("a job with the operators of a jar cannot read a materialized table")
	}
	return replayScript("query", script, Config{Jars: jars, AllowSecret: writtenIn(planText)}, nil)
}
