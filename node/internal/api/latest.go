package api

import (
	"context"

	"github.com/weirstream/weir/web"
)

// ConfirmRecords fails unless this node leads. The records then have every change that was complete before the call.
// The index changes with them.
func (a *stored) ConfirmRecords(ctx context.Context) (index uint64, err error) {
	if err := a.meta.ConfirmLeading(ctx); err != nil {
		return 0, err
	}
	return a.meta.Records.Index(), nil
}

// LatestCheckpoint is that of leader.Metadata.
func (a *stored) LatestCheckpoint(job string) (place string, state web.JobState, err error) {
	return a.meta.LatestCheckpoint(a.storage, job)
}
