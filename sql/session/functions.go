package session

import (
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/postgres"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/worker"
)

// inGo reports whether a name belongs to a function that was registered in Go. CREATE FUNCTION then refers to that one.
func inGo(name string) bool {
	return aggregate.Is(name) || slices.ContainsFunc(expr.UserFunctions(), func(own string) bool { return strings.EqualFold(own, name) })
}

func runsInWorker(f *ast.CreateFunction) bool { return worker.Runs(f) && !inGo(f.Name.Last()) }

// RunsWorkers reports whether a script creates a function that runs the user's code in a worker.
func RunsWorkers(script string) bool {
	statements, _ := parser.ParseTolerant(script) // those before a syntax error run
	return slices.ContainsFunc(statements, func(p parser.Parsed) bool {
		f, ok := p.Statement.(*ast.CreateFunction)
		return ok && runsInWorker(f)
	})
}

// createFunction does not load the function: its first call does.
func (s *Session) createFunction(f *ast.CreateFunction) (string, error) {
	name := f.Name.Last()
	switch {
	case f.Language == ast.LanguageSQL:
		return "function " + name + " is created", s.createSQLFunction(f)
	case inGo(name):
		return "function " + name + " is the one that was registered in Go", s.Catalog.CreateFunction(f)
	case !worker.Runs(f):
		note := fmt.Sprintf("function %s cannot be called here; register one in Go under this name, by sql.Function", name)
		return note, s.Catalog.CreateFunction(f)
	case s.config.AllowFunction != nil:
		if err := s.config.AllowFunction(); err != nil {
			return "", ast.Errorf(f, "%s", err)
		}
	}
	if hidden(f) {
		s.warn("the built-in function " + strings.ToUpper(name) + " hides yours: create it as a TEMPORARY SYSTEM FUNCTION")
	}
	return "function " + name + " is created", s.Catalog.CreateFunction(f)
}

// createSQLFunction plans a call of the function before it stores it.
func (s *Session) createSQLFunction(f *ast.CreateFunction) error {
	path, err := s.Catalog.Path(f.Name)
	switch {
	case err != nil:
		return err
	case f.Temporary || f.System || f.Jars != nil || f.Options != nil:
		return ast.Errorf(f, "a function in LANGUAGE sql does not support TEMPORARY, SYSTEM, USING or WITH")
	case postgres.Defines(f.Name.Last()):
		return ast.Errorf(f.Name, "%s is a built-in function, and cannot be overloaded: choose another name", f.Name.Last())
	}
	if err := s.planCall(path, f.Class); err != nil {
		return ast.Errorf(f.Name, "function %s: %s", f.Name.Last(), err)
	}
	return s.Catalog.CreateSQLFunction(f, path)
}

func (s *Session) planCall(path []string, definition string) error {
	call, parameters, err := parser.InlineFunction(path, definition)
	if err != nil {
		return err
	}
	t, err := parser.PostgresDialect("SELECT " + call + "(" + strings.Join(slices.Repeat([]string{"NULL"}, len(parameters)), ", ") + ")")
	if err == nil {
		t, err = s.Catalog.Complete(t)
	}
	if err == nil {
		_, err = s.planned(t.Statement.(*ast.QueryStatement).Query)
	}
	return err
}

// hidden reports whether a built-in function takes precedence. As in Flink, only a system function overrides one.
func hidden(f *ast.CreateFunction) bool {
	return !f.System && slices.Contains(expr.Functions(), strings.ToUpper(f.Name.Last()))
}

// function is plan.Settings.Functions.
func (s *Session) function(name string) (plan.Function, error) {
	f := s.Catalog.Functions()[strings.ToLower(name)]
	if f == nil || !runsInWorker(f) || hidden(f) {
		return plan.Function{}, nil
	}
	return s.workers.Load(f, s.Settings, s.jars)
}

// addFunctions makes the script of a job create the functions that it calls.
func (s *Session) addFunctions(j *Job) error {
	engine, remote := s.config.Engine.(Remote)
	statements, files, err := s.workers.Replay(s.Catalog.Functions(), s.Settings, s.jars, j.Script, remote && engine.RunsInsertsElsewhere())
	j.Script, j.Files = statements+j.Script, files
	return err
}
