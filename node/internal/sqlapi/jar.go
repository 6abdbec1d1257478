package sqlapi

import (
	"context"
	"errors"
	"io"

	"github.com/weirstream/weir/jars"
	"github.com/weirstream/weir/node/internal/api"
	"github.com/weirstream/weir/node/sqlengine"
	"github.com/weirstream/weir/node/sqlengine/pyhost"
	"github.com/weirstream/weir/security"
	"github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/web"
)

// planTables is api.SQL.PlanTables. The caller has checked the right to run a jar.
func planTables(ctx context.Context, a *api.Access, p *jars.Program, store api.FileStore, plan func() error) ([]web.Submission, error) {
	engine := &jarPlanner{store: store}
	cfg := session.Config{Engine: engine, Out: io.Discard, Err: io.Discard}
	if u, known := security.UserOf(ctx); known {
		cfg.AllowSecret = func(name string) error { return a.AuthorizeSecret(u, name, "job of a jar") }
	}
	err := pyhost.ServeJar(ctx, p, func() (pyhost.Config, error) { return pyhost.Config{Session: cfg}, nil }, plan)
	return engine.jobs, err
}

var errOnlyPlanned = errors.New("the program uses its JobClient or the results of a query: submit it with the command run FILE.jar")

// jarPlanner is the engine of a Table program that runs on a node. It collects the jobs, and starts none. It is also
// their session.Execution, so a program that waits for its job continues at once.
type jarPlanner struct {
	store api.FileStore
	jobs  []web.Submission
}

func (e *jarPlanner) Start(ctx context.Context, j session.Job) (session.Execution, error) {
	if j.Query {
		return nil, errOnlyPlanned
	}
	s, err := sqlengine.SubmissionOf(j)
	for _, f := range j.Files {
		err = errors.Join(err, f.Read(func(content io.ReaderAt) error {
			return e.store(ctx, f.Digest, f.Size, io.NewSectionReader(content, 0, f.Size))
		}))
	}
	if err == nil {
		e.jobs = append(e.jobs, s)
	}
	return e, err
}

func (*jarPlanner) Jobs(context.Context) ([][]string, error) { return nil, errOnlyPlanned }
func (*jarPlanner) Stop(context.Context, string, bool, bool) (string, error) {
	return "", errOnlyPlanned
}
func (*jarPlanner) RunsInsertsElsewhere() bool { return true }
func (*jarPlanner) ChoosesPlan() bool          { return true }
func (*jarPlanner) ID() string                 { return "planned" }
func (*jarPlanner) Wait(context.Context) error { return nil }
