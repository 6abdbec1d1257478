package leader

import (
	"cmp"
	"strings"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/web"
)

// LatestCheckpoint returns the place of the checkpoint that a recovery of a job would restore at least; "" if it has
// none. state is empty for a job that has left the records, and whose checkpoints are still in the store. Across all
// leaders, a later call after ConfirmLeading never returns an older checkpoint.
func (m *Metadata) LatestCheckpoint(storage *proc.Storage, job string) (place string, state web.JobState, err error) {
	if checkpoint.CheckName(job) != nil || strings.Contains(job, "/") {
		return "", "", web.Invalidf("%.80q is not a job id", job)
	}
	j, known := m.Records.Job(flow.JobID(job))
	switch n := len(j.Checkpoints); {
	case n > 0:
		return j.Checkpoints[n-1].Path, web.JobState(j.State), nil
	case known && j.Restore != "":
		place, err = storage.RestorePlace(cmp.Or(OptionsOf(j).LinkedFrom, j.Restore))
		return place, web.JobState(j.State), err
	case known && !IsLost(j):
		return "", web.JobState(j.State), nil
	}
	dir := JobDir(flow.JobID(job))
	ids, err := checkpoint.Latest(storage.Store, dir)
	switch {
	case err != nil:
		return "", "", err
	case len(ids) == 0:
		return "", "", web.NotFoundf("there is no job %s, and the store has no checkpoint of it", job)
	}
	return checkpoint.Directory(dir, ids[0]), "", nil
}
