package api

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/checkpoint/inspect"
	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/node/internal/leader"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/state/schema"
	"github.com/weirstream/weir/web"
)

// stored answers about what outlives jobs: checkpoints, savepoints, the state in them, and the catalog.
type stored struct {
	*proc.Scope
	meta    *leader.Metadata
	storage *proc.Storage
	owners  *leader.Owners
}

// Objects returns the definitions of the catalog by their keys, as ObjectsUnder does.
func (a *stored) Objects(context.Context) (map[string]string, error) { return a.meta.ReadableObjects() }

// ObjectsUnder implements web.Catalog.
func (a *stored) ObjectsUnder(_ context.Context, key string) (map[string]string, error) {
	return a.meta.ObjectsUnder(key)
}

// IsComputed is metadata.Store.IsComputed.
func (a *stored) IsComputed(key string) bool { return a.meta.Records.IsComputed(key) }

// Kept implements web.KeptCheckpoints.
func (a *stored) Kept(ctx context.Context) ([]web.Kept, error) {
	found, err := checkpoint.Inventory(a.storage.Store)
	if err != nil {
		return nil, err
	}
	uses, err := a.owners.Uses(ctx)
	if err != nil { // the list is still of use, and a removal asks again
		a.Log.Warn("cannot tell which checkpoints are in use", "error", err)
	}
	resumed := a.owners.LastResumed()
	var all []web.Kept
	for _, k := range found {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		w := web.Kept{Job: k.Dir, Number: k.Number, Size: k.Bytes, Location: checkpoint.Directory(k.Dir, k.Newest)}
		w.Resumed = int64(resumed[k.Dir])
		if m, err := checkpoint.Load(a.storage.Store, k.Dir, k.Newest); err == nil { // it is listed even without its name and time
			w.Name, w.Newest = m.Job, int64(m.Completed)
		}
		if j, known := a.meta.Records.Job(flow.JobID(k.Dir)); known {
			w.Name, w.State = registry.ShownName(j), web.JobState(j.State)
		} else if w.Name == registry.SQL {
			w.Name = cmp.Or(leader.LabelOf(a.storage.Store, k.Dir), w.Name)
		}
		if u, used := uses.Within(k.Dir); used {
			w.InUse = u.Why
		}
		all = append(all, w)
	}
	return all, nil
}

// DeleteKept implements web.KeptCheckpoints.
func (a *stored) DeleteKept(ctx context.Context, job string) error {
	if err := checkpoint.CheckName(job); err != nil || strings.Contains(job, "/") {
		return web.Invalidf("%.80q is not a job id: node checkpoints lists them", job)
	}
	j, known := a.meta.Records.Job(flow.JobID(job))
	if ids, err := checkpoint.Latest(a.storage.Store, job); err != nil {
		return err
	} else if len(ids) == 0 && (!known || j.Ended != 0) {
		return web.NotFoundf("the store has no checkpoints of job %s: node checkpoints lists the jobs that have some", job)
	}
	if known && a.mayBecomeTable(j) && !a.isTableJob(job) {
		return web.Conflictf("job %s has just computed a materialized table, which may be about to use its checkpoint: try again later", job)
	}
	return a.removed("the checkpoints of a job are removed", job, a.owners.Remove(ctx, job))
}

// mayBecomeTable reports whether the session that has started a job may still store it in the catalog. It waits for the job's end.
func (a *stored) mayBecomeTable(j metadata.Job) bool {
	const window = 30_000 // milliseconds: longer than an election
	return j.State == scheduler.Finished.String() && a.Clock.Now()-j.Ended < window &&
		strings.HasPrefix(registry.ShownName(j), web.TableJobPrefix)
}

// DiscardKept deletes the checkpoints of a job that has ended: now, or when nobody needs them any more.
func (a *stored) DiscardKept(ctx context.Context, job string) error {
	return a.removed("the checkpoints of a job are removed", job, a.owners.Discard(ctx, job))
}

// HoldCheckpoint keeps a checkpoint from being deleted, until release is called.
func (a *stored) HoldCheckpoint(ctx context.Context, place, why string) (release func(), err error) {
	return a.owners.Hold(ctx, place, why)
}

// removed logs a removal, or makes a conflict of the reason against it.
func (a *stored) removed(what, place string, err error) error {
	if errors.Is(err, checkpoint.ErrInUse) {
		return web.Conflictf("%v", err)
	} else if err == nil {
		a.Log.Info(what, "path", place)
	}
	return err
}

// Backup implements web.Backups.
func (a *stored) Backup(ctx context.Context, keepEarlier bool) ([]byte, error) {
	return a.owners.Backup(ctx, keepEarlier)
}

// ReleaseBackups implements web.Backups.
func (a *stored) ReleaseBackups(_ context.Context, before int64) error {
	return a.owners.ReleaseBackups(flow.Time(before))
}

// RemoveSavepoint implements web.SavepointRemover.
func (a *stored) RemoveSavepoint(ctx context.Context, path string) error {
	place, err := a.storage.RestorePlace(path)
	if err != nil {
		return web.Invalidf("%v", err)
	}
	m, err := checkpoint.LoadAt(a.storage.Store, place)
	switch {
	case errors.Is(err, checkpoint.ErrNotFound):
		return web.NotFoundf("%s is not a savepoint: %v", path, err)
	case err != nil: // the store does not answer, or the savepoint is damaged
		return err
	case !m.Savepoint:
		return web.Invalidf("%s is a checkpoint: node checkpoints remove JOB removes those of a job that has ended", path)
	}
	return a.removed("a savepoint is removed", path, a.owners.Remove(ctx, place))
}

// ReadState implements web.StateReader.
func (a *stored) ReadState(ctx context.Context, id string, q web.StateQuery) (web.StateView, error) {
	var tried metadata.Checkpoint
	var failed error
	for ctx.Err() == nil { // a checkpoint is deleted when the next one is complete, also while it is read
		j, err := a.meta.Find(id)
		if err != nil {
			return web.StateView{}, err
		}
		if len(j.Checkpoints) == 0 {
			return web.StateView{}, web.Conflictf("job %s has no completed checkpoint: node state %s --now takes one", id, id)
		}
		last := j.Checkpoints[len(j.Checkpoints)-1]
		if last == tried {
			return web.StateView{}, web.Conflictf("the last checkpoint of job %s cannot be read: %v", id, failed)
		}
		view, err := a.stateAt(ctx, last, q)
		switch {
		case err == nil:
			return view, nil
		case errors.Is(err, inspect.ErrNoState):
			return view, web.NotFoundf("%v", err)
		case errors.Is(err, inspect.ErrBadKey), errors.Is(err, schema.ErrOpaque):
			return view, web.Invalidf("%v", err)
		}
		tried, failed = last, err
	}
	return web.StateView{}, ctx.Err()
}

var errViewFull = errors.New("the answer is full")

func (a *stored) stateAt(ctx context.Context, c metadata.Checkpoint, q web.StateQuery) (web.StateView, error) {
	view := web.StateView{Checkpoint: int64(c.ID), Completed: int64(c.Completed), Location: c.Path}
	found, err := inspect.OpenIn(a.storage.Store, c.Path, c.Path)
	if err != nil {
		return view, err
	}
	if q.Operator == "" {
		const readBytes = 128 << 20 // for each state: a fraction of a second
		all, err := found.Estimate(readBytes)
		for _, s := range all {
			view.States = append(view.States, web.StoredState{Step: s.Step, Operator: s.Operator, Title: s.Title, Name: s.Name, Format: s.Format,
				Entries: s.Entries, Bytes: s.Bytes, Estimated: s.Estimated})
		}
		return view, err
	}
	size := 0
	found.Decode = sql.DecodeState
	err = found.Lines(q.Operator, q.State, q.Key, func(line []byte) error {
		if size += len(line); len(view.Entries) == q.Limit || size > web.MaxStateBytes {
			return errViewFull
		}
		view.Entries = append(view.Entries, bytes.Clone(line))
		return ctx.Err()
	})
	if view.More = errors.Is(err, errViewFull); view.More {
		return view, nil
	}
	return view, err
}
