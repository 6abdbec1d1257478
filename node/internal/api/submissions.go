package api

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/internal/vault"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/node/internal/host"
	"github.com/weirstream/weir/node/internal/leader"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/node/settings"
	"github.com/weirstream/weir/web"
)

// submissions takes programs and new jobs.
type submissions struct {
	*proc.Scope
	meta       *leader.Metadata
	loader     *leader.Loader
	dispatcher *leader.Dispatcher
	sweeper    *leader.Sweeper
	host       *host.Host
	access     *Access
	env        *actors.Env
}

// Programs implements web.Jobs.
func (a *submissions) Programs(context.Context) ([]web.Program, error) {
	var all []web.Program
	for _, j := range a.host.Jobs {
		all = append(all, programOf(j))
	}
	slices.SortFunc(all, func(x, y web.Program) int { return cmp.Compare(x.Name, y.Name) })
	return all, nil
}

func programOf(j registry.Job) web.Program {
	w := web.Program{Name: j.Name, Doc: j.Doc}
	for _, q := range j.Params {
		w.Params = append(w.Params, web.Param{Name: q.Name, Default: secret.Hide(q.Name, q.Default), Doc: q.Doc})
	}
	return w
}

// given are the parameters of a submission, with the defaults of those that were not given.
func (a *submissions) given(ctx context.Context, s web.Submission) (registry.Job, map[string]string, error) {
	var job registry.Job
	var err error
	if s.Executable != "" {
		if err = a.access.MaySubmit(); err == nil {
			job, err = a.ProgramJob(s.Executable, s.Program)
		}
	} else if job, err = registry.Named(a.host.Jobs, s.Program); err != nil {
		err = web.Invalidf("%v", err)
	}
	if err != nil {
		return job, nil, err
	}
	var given []string
	for k, v := range s.Params {
		if v, err = a.unmasked(ctx, job, k, v); err != nil {
			return job, nil, err
		}
		given = append(given, k+"="+v)
	}
	params, err := job.Values(given)
	if err != nil {
		return job, nil, web.Invalidf("%v", err)
	}
	if job.Name == registry.Jar {
		if err := a.access.AuthorizeJar(ctx); err != nil {
			return job, nil, err
		}
	}
	if job.Name == registry.SQL && sql.RunsWorkers(params["script"]) { // before the script is planned
		if err := a.access.AuthorizeFunction(ctx, "job "+job.Name); err != nil {
			return job, nil, err
		}
	}
	if job.Name == registry.SQL {
		if err := a.access.authorizeTables(ctx, sql.TablesRead(params["script"])); err != nil {
			return job, nil, err
		}
	}
	return job, params, a.access.authorizeSecrets(ctx, job.Name, params)
}

// Graph implements web.Jobs.
func (a *submissions) Graph(ctx context.Context, s web.Submission) (web.Graph, error) {
	s, err := a.resolveJar(ctx, s)
	if err == nil {
		s, err = withPipelineFile(s)
	}
	if err != nil {
		return web.Graph{}, err
	}
	code, params, err := a.codeFor(ctx, s)
	if err != nil {
		return web.Graph{}, err
	}
	if older := a.loader.OlderParams(code, s.FromSavepoint); older != nil {
		s.Params = older
		return a.Graph(ctx, s)
	}
	g, err := a.host.PlanOf(code, submitter(ctx))
	if err != nil {
		g, err = a.loadedGraph(code, err)
	}
	if errors.Is(err, host.ErrFetch) {
		return web.Graph{}, host.ProgramError(err)
	} else if err != nil {
		return web.Graph{}, web.Invalidf("%v", err)
	}
	d, err := g.Describe()
	if err != nil {
		return web.Graph{}, web.Invalidf("%v", err)
	}
	out := web.Graph{Params: params, Parallelism: code.Parallelism, Fingerprint: g.Fingerprint, Description: d}
	if s.FromSavepoint != "" {
		spec := &actors.JobSpec{Code: code, Graph: g, AllowNonRestored: s.AllowNonRestored}
		if out.Restore, err = a.previewFor(ctx, spec, s.FromSavepoint); err != nil {
			return web.Graph{}, err
		}
	}
	if m := a.loader.ManifestForSQL(code, s.FromSavepoint); m != nil && a.access.AuthorizeRestore(ctx, m) == nil {
		out.Writer, _ = a.access.meta.WriterOf(m.Run, nil)
	}
	return out, nil
}

// loadedGraph returns the graph of a loaded job with this code, or else failure, which is the error of planning it again. A job whose
// input has moved can no longer be planned, and its upgrade to the new place must still compare the two versions.
func (a *submissions) loadedGraph(code actors.Code, failure error) (*jobgraph.JobGraph, error) {
	for _, j := range a.meta.Records.Jobs() {
		spec, loaded := a.env.Jobs.Spec(j.ID)
		if loaded && spec.Graph != nil && spec.Code.Job == code.Job && spec.Code.Program == code.Program && sameParams(spec.Code, code) {
			return spec.Graph, nil
		}
	}
	return nil, failure
}

func sameParams(a, b actors.Code) bool {
	return len(a.Params) == len(b.Params) && !slices.ContainsFunc(a.Params, func(p actors.Param) bool { return !slices.Contains(b.Params, p) })
}

// previewFor is Loader.PreviewRestore for the user of ctx.
func (a *submissions) previewFor(ctx context.Context, spec *actors.JobSpec, ref string) (*web.RestorePreview, error) {
	preview, err := a.loader.PreviewRestore(spec, ref)
	if m := spec.Restore.Manifest; m != nil {
		if err := a.access.AuthorizeRestore(ctx, m); err != nil {
			return nil, err
		}
	}
	if err != nil {
		return nil, web.Invalidf("%v", err)
	}
	return preview, nil
}

// codeFor returns the code that a submission would run, and its parameters with their defaults.
func (a *submissions) codeFor(ctx context.Context, s web.Submission) (actors.Code, map[string]string, error) {
	job, params, err := a.given(ctx, s)
	if err != nil {
		return actors.Code{}, nil, err
	}
	code := actors.Code{
		Job: job.Name, Program: s.Executable, Parallelism: cmp.Or(s.Parallelism, a.Set.Parallelism, 1), NoChaining: !a.Set.Chaining,
	}
	for k, v := range params {
		code.Params = append(code.Params, actors.Param{Name: k, Value: v})
	}
	return code.WithModes(settings.Modes(s.Settings)), params, nil
}

// Submit implements web.Commands.
func (a *submissions) Submit(ctx context.Context, asked web.Submission) (id string, err error) {
	err = a.withSubmission(ctx, asked, func(_ web.Submission, s leader.Submission) error {
		job, err := a.dispatcher.Submit(s)
		if err == nil {
			id = string(job)
		}
		return a.submitError(err)
	})
	return id, err
}

// withSubmission resolves a submission, checks the user's rights for it, and calls use while its program cannot be removed.
func (a *submissions) withSubmission(ctx context.Context, asked web.Submission, use func(web.Submission, leader.Submission) error) error {
	s, err := a.resolveJar(ctx, asked)
	if err == nil {
		s, err = withPipelineFile(s)
	}
	if err != nil {
		return err
	}
	if s.Executable != "" {
		a.host.Removing.RLock()
		defer a.host.Removing.RUnlock()
	}
	job, params, err := a.given(ctx, s)
	if err != nil {
		return err
	}
	owner, author, err := a.access.owners.ownerOfNewJob(ctx, job.Name, params)
	if err != nil {
		return err
	}
	var files []string
	if job.Name == registry.SQL {
		files = sql.Files(params["script"])
	} else if job.Name == registry.Jar {
		files = registry.JarFiles(params)
	}
	return use(s, leader.Submission{
		Key: s.Key, Job: job, Program: s.Executable, Params: params, Parallelism: s.Parallelism, Restore: s.FromSavepoint,
		AllowNonRestored: s.AllowNonRestored, Settings: s.Settings, Owner: owner, Author: author, Files: files,
		PlannedFrom: plannedFrom(asked, s),
		MayRestore:  func(m *checkpoint.Manifest) error { return a.access.AuthorizeRestore(ctx, m) },
	})
}

// submitError gives an error of the leader its HTTP status.
func (a *submissions) submitError(err error) error {
	switch {
	case errors.Is(err, leader.ErrNotLeading):
		return a.meta.NotLeader()
	case errors.As(err, new(*web.Forbidden)):
		return err
	case errors.Is(err, leader.ErrUncertain):
		return web.Unavailablef("%v: submit it again with the same key", err)
	case errors.Is(err, vault.ErrUnavailable), leader.IsStoreOutage(err):
		return web.Unavailablef("%v: submit the job again", err)
	case errors.Is(err, host.ErrFetch):
		return host.ProgramError(err)
	case errors.Is(err, metadata.ErrExists):
		return web.Conflictf("%v", err)
	case errors.Is(err, context.Canceled), err != nil && a.Ctx.Err() != nil: // not a fault of the job
		return web.Unavailablef("this node is shutting down (%v): submit the job again", err)
	case err != nil:
		return web.Invalidf("%v", err)
	}
	return nil
}

// Committers names the sinks that would commit their output with checkpoints if s were submitted.
func (a *submissions) Committers(ctx context.Context, s web.Submission) ([]string, error) {
	code, _, err := a.codeFor(ctx, s)
	if err != nil {
		return nil, err
	}
	if code.Job == registry.Jar {
		return nil, errors.New("the sinks of a jar cannot be inspected")
	}
	return a.host.Committers(ctx, code)
}
