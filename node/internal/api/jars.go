package api

import (
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"strings"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/jobconfig"
	"github.com/weirstream/weir/jars"
	"github.com/weirstream/weir/node/internal/host"
	"github.com/weirstream/weir/node/programs"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/web"
)

var _ web.CoordinatorAsker = (*API)(nil)

// AskCoordinator implements web.CoordinatorAsker.
func (a *submissions) AskCoordinator(ctx context.Context, job string, request []byte) ([]byte, error) {
	answer, err := a.env.Jobs.AskCoordinator(ctx, flow.JobID(job), request)
	switch {
	case errors.Is(err, actors.ErrNoCoordinator):
		return nil, web.Conflictf("%v", err)
	case err != nil:
		return nil, web.Invalidf("%v", err)
	}
	return answer, nil
}

// plannedFrom returns what identifies the submission of a jar when it is repeated with its key; nil for other jobs.
func plannedFrom(asked, resolved web.Submission) *web.Submission {
	if asked.Program == registry.Jar && asked.Executable == "" {
		asked.Params = map[string]string{registry.JarPlan: jars.Identity(asked.Params[registry.JarPlan]), "name": asked.Params["name"]}
	} else if resolved.Executable == asked.Executable {
		return nil
	}
	return &asked
}

// planRestores reports whether s is the job of a jar, whose plan itself restores this savepoint of Flink.
func planRestores(s web.Submission, savepoint string) bool {
	return s.Program == registry.Jar && savepoint == jars.FlinkSavepoint(s.Params[registry.JarPlan])
}

// resolveJar replaces the submission of an uploaded jar by that of its job, and leaves others as they are.
func (a *submissions) resolveJar(ctx context.Context, s web.Submission) (web.Submission, error) {
	if planRestores(s, s.FromSavepoint) {
		s.FromSavepoint = ""
	}
	e, err := a.host.Library.Get(s.Executable)
	if err != nil && !errors.Is(err, programs.ErrNotFound) { // the submission reports a missing executable
		return s, host.ProgramError(err)
	}
	if e.Platform != web.JarPlatform {
		return s, nil
	}
	given := make([]string, 0, len(s.Params))
	for name, value := range s.Params {
		given = append(given, name+"="+value)
	}
	params, err := jobNamed(e.Jobs[0]).Values(given)
	if err != nil {
		return s, web.Invalidf("%v", err)
	}
	if s.Program == "" || s.Program == e.Jobs[0].Name {
		s.Program = params[web.JarClass]
	}
	path, done, err := a.host.Copies.Use(e.Digest)
	if err != nil {
		return s, host.ProgramError(err)
	}
	defer done()
	return a.PlanJar(ctx, s, jars.Program{Jar: path, Name: e.Name, Arguments: web.SplitJarArguments(params[web.JarArguments])})
}

// PlanJar calls the main method of the class s.Program on this node, stores the files of its job, and returns the
// submission of that job. s provides the settings.
func (a *submissions) PlanJar(ctx context.Context, s web.Submission, p jars.Program) (_ web.Submission, err error) {
	if err := a.access.AuthorizeJar(ctx); err != nil {
		return s, err
	}
	if p.Dir, err = os.MkdirTemp("", "weir-plan-"); err != nil {
		return s, err
	}
	defer func() { _ = os.RemoveAll(p.Dir) }() // its files are in the store
	p.Class, p.Settings, p.Savepoint, p.AllowNonRestored = s.Program, s.Settings, s.FromSavepoint, s.AllowNonRestored
	p.NodeBackend = string(a.Set.StateBackend)
	if p.Parallelism = s.Parallelism; s.Settings[jobconfig.Parallelism] == "" {
		p.Parallelism = cmp.Or(s.Parallelism, a.Set.Parallelism)
	}
	var job jars.Job
	inserts, err := sql.PlanTables(ctx, a.access, &p, a.storeContent, func() (err error) { job, err = p.Plan(ctx); return err })
	switch {
	case ctx.Err() != nil:
		return s, web.Invalidf("the main method of %s has not returned within the time limit of a request: use the command run", p.Name)
	case err != nil:
		return s, web.Invalidf("%v", err)
	case len(inserts) == 1 && job.Plan == "":
		inserts[0].Key, inserts[0].Detached = s.Key, s.Detached
		return inserts[0], nil
	case len(inserts) > 0 || job.Plan == "":
		return s, web.Invalidf("%s must start exactly one job here: use a statement set, or the command run FILE.jar", p.Name)
	case len(job.Ignored) > 0:
		a.Log.Warn("settings have no effect on a jar", "jar", p.Name, "keys", strings.Join(job.Ignored, ", "))
	}
	for _, f := range job.Files {
		if f.Digest != s.Executable {
			err = errors.Join(err, a.store(ctx, f))
		}
	}
	s.Program, s.Executable, s.Params, s.Settings = registry.Jar, "", registry.JarParams(job), job.Settings
	s.Parallelism, s.FromSavepoint, s.AllowNonRestored = job.Parallelism, job.Savepoint, job.AllowNonRestored
	return s, err
}

func (a *submissions) store(ctx context.Context, f jars.File) error {
	in, err := os.Open(f.Path)
	if err != nil {
		return err
	}
	defer func() { _ = in.Close() }() // it was only read
	return a.storeContent(ctx, f.Digest, f.Size, in)
}

func (a *submissions) storeContent(ctx context.Context, digest string, size int64, in io.Reader) error {
	for n := range programs.Pieces(size) {
		piece, err := io.ReadAll(io.LimitReader(in, programs.PieceSize))
		if err == nil {
			err = a.PutPiece(ctx, digest, n, piece)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
