package api

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/node/internal/leader"
	"github.com/weirstream/weir/node/internal/verify"
	"github.com/weirstream/weir/web"
)

// Verify implements web.CheckpointVerifier. Retention waits while it reads.
func (a *stored) Verify(ctx context.Context, target string, progress func(done, total int64)) (web.Verification, error) {
	dir, previous, err := a.verifyTarget(ctx, target)
	if err != nil {
		return web.Verification{}, err
	}
	for _, held := range slices.Compact([]string{dir, cmp.Or(previous, dir)}) {
		release, err := a.owners.Hold(ctx, held, held+" is being verified: try again")
		if err != nil {
			return web.Verification{}, err
		}
		defer release()
	}
	places, err := a.checkpointsIn(dir)
	if previous != "" && !slices.Contains(places, previous) {
		places = append(places, previous)
	}
	if previous != "" && (errors.Is(err, checkpoint.ErrNotFound) || errors.As(err, new(*web.Conflict))) {
		err = nil // the job that fills the table again has no checkpoint
	}
	if errors.Is(err, checkpoint.ErrNotFound) {
		return web.Verification{}, web.NotFoundf("%.256s is no materialized table with a job, and the store has no checkpoint or "+
			"savepoint of that name: node checkpoints lists the jobs that have some", target)
	} else if err != nil {
		return web.Verification{}, err
	}
	return verify.Run(ctx, a.storage.Store, places, progress)
}

// verifyTarget returns the directory that a job id, the name of a materialized table or a path stands for. previous is the
// checkpoint that queries of such a table read while it is filled again; "" for none.
func (a *stored) verifyTarget(ctx context.Context, target string) (dir, previous string, _ error) {
	if j, err := a.meta.Find(target); err == nil { // otherwise it is a table or a path
		return leader.JobDir(j.ID), "", nil
	}
	objects, err := a.meta.Objects(ctx)
	if err != nil {
		return "", "", err
	}
	tables := sql.Tables(objects)
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(tables)), func(name string) bool {
		return name != target && !strings.HasSuffix(name, "."+target)
	})
	if len(names) > 1 {
		return "", "", web.Invalidf("there are the materialized tables %s: give the full name", strings.Join(names, ", "))
	} else if len(names) == 1 {
		jobs := tables[names[0]]
		dir, err = a.tableDirectory(jobs[len(jobs)-1])
		return dir, sql.PreviousRows(objects, names[0]), err
	}
	place, err := a.storage.RestorePlace(target)
	if err == nil && !checkpoint.Outside(place) {
		err = checkpoint.CheckName(place)
	}
	if err != nil {
		return "", "", web.Invalidf("%v", err)
	}
	return place, "", nil
}

// tableDirectory is where the rows of a table are: with its job, or in the checkpoint that the job resumes from.
func (a *stored) tableDirectory(job string) (string, error) {
	if j, known := a.meta.Records.Job(flow.JobID(job)); known && len(j.Checkpoints) == 0 && j.Restore != "" {
		return a.storage.RestorePlace(j.Restore)
	}
	return job, nil
}

// checkpointsIn is checkpoint.Verifier.Find. It adds the newest checkpoint in a job's record, which may be missing as a whole.
func (a *stored) checkpointsIn(dir string) ([]string, error) {
	j, known := a.meta.Records.Job(flow.JobID(dir))
	n := len(j.Checkpoints)
	if known && n == 0 && j.Ended == 0 {
		return nil, web.Conflictf("job %s has no completed checkpoint yet", j.ID)
	}
	ids, err := checkpoint.Latest(a.storage.Store, dir)
	// Those of a job that has ended may have been removed on purpose, but not only the newest.
	lacksNewest := n > 0 && len(ids) > 0 && ids[0] < j.Checkpoints[n-1].ID && leader.KeepsCheckpoints(j)
	if n == 0 || j.Ended != 0 && !lacksNewest && !a.isTableJob(dir) {
		return checkpoint.Verifier{Store: a.storage.Store}.Find(dir)
	}
	places := []string{j.Checkpoints[n-1].Path}
	for _, id := range ids {
		if id < j.Checkpoints[n-1].ID {
			places = append(places, checkpoint.Directory(dir, id))
		}
	}
	return places, err
}

func (a *stored) isTableJob(job string) bool {
	objects, err := a.meta.Objects(a.Ctx)
	return err == nil && TableJobs(objects)[job] != ""
}
