package api

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/internal/nearest"
	"github.com/weirstream/weir/node/internal/host"
	"github.com/weirstream/weir/node/internal/observe"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/node/programs"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/web"
)

func executableOf(e programs.Executable) web.Executable {
	w := web.Executable{
		Digest: e.Digest, Complete: true, PieceSize: programs.PieceSize, Name: e.Name, Size: e.Size, Uploaded: e.Uploaded, Platform: e.Platform,
		Weir: e.Weir, Kept: e.Keep, Others: e.Others,
	}
	for _, j := range e.Jobs {
		w.Jobs = append(w.Jobs, programOf(jobNamed(j)))
	}
	return w
}

// jobNamed is a job of a program as far as nodes know it: it cannot be built here.
func jobNamed(j programs.Job) registry.Job {
	out := registry.Job{Name: j.Name, Doc: j.Doc}
	for _, p := range j.Params {
		out.Params = append(out.Params, registry.Param(p))
	}
	return out
}

// Executables implements web.Executables.
func (a *submissions) Executables(context.Context) ([]web.Executable, error) {
	found, err := a.host.Library.All()
	if err != nil {
		return nil, err
	}
	var all []web.Executable
	for _, digest := range slices.Sorted(maps.Keys(found)) {
		e, err := a.host.Library.Get(digest)
		if programs.Incomplete(err) {
			continue // it is not complete, or was deleted just now
		}
		if err != nil {
			return nil, err
		}
		all = append(all, executableOf(e))
	}
	slices.SortStableFunc(all, func(x, y web.Executable) int { return cmp.Compare(y.Uploaded, x.Uploaded) })
	return all, nil
}

// Executable implements web.Executables.
func (a *submissions) Executable(_ context.Context, digest string) (web.Executable, error) {
	if !programs.IsDigest(digest) {
		return web.Executable{}, web.Invalidf("digest %.80q: it must be the SHA-256 of the file, 64 lower-case hex digits", digest)
	}
	a.host.Removing.RLock()
	defer a.host.Removing.RUnlock()
	e, err := a.host.Library.Get(digest)
	if err == nil {
		return executableOf(e), nil
	}
	if !programs.Incomplete(err) {
		return web.Executable{}, host.ProgramError(err)
	}
	have, err := a.host.Library.Have(digest)
	return web.Executable{Digest: digest, Pieces: have, PieceSize: programs.PieceSize}, host.ProgramError(err)
}

// PutPiece implements web.Executables.
func (a *submissions) PutPiece(ctx context.Context, digest string, piece int, data []byte) error {
	if err := a.access.MaySubmit(); err != nil {
		return err
	}
	if err := programs.CheckPiece(digest, piece, len(data)); err != nil {
		return web.Invalidf("%v", err)
	}
	clusterID, err := a.AwaitClusterID(ctx) // nobody would release a claim without it
	if err != nil {
		return err
	}
	err = a.host.Library.Put(digest, piece, data)
	if err == nil {
		err = a.host.Library.Claim(digest, programs.UploadedBy(clusterID))
	}
	if err != nil {
		return web.Unavailablef("the checkpoint store does not take the program (execution.checkpointing.dir): %v", err)
	}
	return nil
}

// Complete implements web.Executables.
func (a *submissions) Complete(ctx context.Context, digest string, c web.Completion) (web.Executable, error) {
	if err := a.access.MaySubmit(); err != nil {
		return web.Executable{}, err
	}
	a.host.Removing.RLock()
	defer a.host.Removing.RUnlock()
	known, err := a.host.Library.Get(digest)
	if err != nil && !programs.Incomplete(err) { // Add would forget that it is kept, and its other platforms
		return web.Executable{}, host.ProgramError(err)
	}
	looked := err == nil && (c.Other || len(known.Jobs) > 0) // one that came for another platform was not asked for its jobs
	if looked && (known.Keep || !c.Keep) && len(c.Others) == 0 {
		return executableOf(known), nil
	}
	e := known
	if !looked {
		if e, err = a.host.Look(ctx, digest, cmp.Or(c.Name, "the file"), c.Other); err != nil {
			return web.Executable{}, err
		}
	}
	if e.Others, err = a.host.Others(e, c.Others, known.Others); err != nil {
		return web.Executable{}, err
	}
	e.Keep, e.Uploaded = c.Keep || known.Keep, a.Clock.Now()
	if err := a.host.Library.Add(e); err != nil {
		return web.Executable{}, host.ProgramError(err)
	}
	a.Log.Info("a program was uploaded", "name", e.Name, "digest", digest, "bytes", e.Size, "weir", e.Weir)
	return executableOf(e), nil
}

// DeleteExecutable implements web.Executables.
func (a *submissions) DeleteExecutable(_ context.Context, digest string) error {
	if err := a.access.MaySubmit(); err != nil {
		return err
	}
	if _, err := a.host.Library.Get(digest); err != nil && !errors.Is(err, checkpoint.ErrDamaged) {
		return host.ProgramError(err)
	}
	err := a.sweeper.DeleteProgram(digest)
	if errors.Is(err, checkpoint.ErrInUse) {
		return web.Conflictf("%v", err)
	}
	return err
}

// runsEverywhere returns an error that names a node whose platform a program has no executable for.
func (a *submissions) runsEverywhere(e programs.Executable) error {
	for _, tm := range a.env.Jobs.TaskManagers() {
		_, err := a.host.Library.For(e.Digest, cmp.Or(tm.Platform, proc.Platform))
		if errors.As(err, new(programs.PlatformError)) {
			return web.Invalidf("%s: %v", observe.MemberOf(tm.ID), err)
		} else if err != nil {
			return host.ProgramError(err)
		}
	}
	return nil
}

// ProgramJob finds the job that somebody wants of a program. Without a name it is the only one.
func (a *submissions) ProgramJob(digest, name string) (registry.Job, error) {
	e, err := a.host.Library.Get(digest)
	if err != nil {
		return registry.Job{}, host.ProgramError(err)
	}
	if err := a.runsEverywhere(e); err != nil {
		return registry.Job{}, err
	}
	var jobs []registry.Job
	var names []string
	for _, j := range e.Jobs {
		jobs, names = append(jobs, jobNamed(j)), append(names, j.Name)
	}
	if name == "" && len(jobs) == 1 {
		return jobs[0], nil
	}
	for _, j := range jobs {
		if j.Name == name {
			return j, nil
		}
	}
	if name == "" {
		return registry.Job{}, web.Invalidf("%s has %d jobs: name one of: %s", e.Name, len(jobs), strings.Join(names, ", "))
	}
	return registry.Job{}, web.Invalidf("%s has no job %q%s; it has %s", e.Name, name, nearest.Hint(name, names, ""),
		strings.Join(names, ", "))
}
