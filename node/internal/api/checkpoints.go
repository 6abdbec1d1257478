package api

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/node/internal/leader"
	"github.com/weirstream/weir/node/internal/observe"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/web"
)

// Checkpoints implements web.Jobs. What this leader saw is told whole; of what earlier ones did, the record of the job
// has the newest that were completed.
func (a *jobs) Checkpoints(_ context.Context, id string) (web.Checkpoints, error) {
	j, err := a.meta.Find(id)
	if err != nil {
		return web.Checkpoints{}, err
	}
	var o leader.JobOptions
	if err := json.Unmarshal(j.Options, &o); err != nil {
		return web.Checkpoints{}, fmt.Errorf("job %s: options: %w", j.ID, err)
	}
	known := a.env.Jobs.Checkpoints(j.ID)
	known.Completed = stillKept(j, known.Completed, o.Checkpointing)
	c := web.Checkpoints{Settings: a.checkpointSettings(o), History: checkpointHistory(j, known)}
	spec, _ := a.env.Jobs.Spec(j.ID) // none for a job that ended long ago, or under an earlier leader
	for i := range c.History {
		h := &c.History[i]
		h.Undeleted = slices.Contains(known.Undeleted.IDs, flow.CheckpointID(h.ID))
		if before, awaited, expired := strings.Cut(h.Cause, ", waiting for "); expired && spec.Graph != nil {
			h.Cause = before + ", waiting for " + withSubtaskNames(awaited, spec.Graph)
		}
		switch {
		case h.Status == web.Failed && c.Failed == nil:
			c.Failed = h
		case h.Status == web.Completed && h.Savepoint && c.Savepoint == nil:
			c.Savepoint = h
		case h.Status == web.Completed && !h.Savepoint && c.Completed == nil:
			c.Completed = h
		}
	}
	c.Counts = web.CheckpointCounts{Restored: known.Restores, Completed: j.Completed, Failed: j.Failed}
	if s := a.env.Jobs.Status(j.ID); s.Attempt > 0 {
		c.Counts.Completed, c.Counts.Failed = s.Completed, s.Failed
	}
	if known.Pending != nil {
		c.Counts.InProgress = 1
	}
	c.Counts.Total = c.Counts.Completed + c.Counts.Failed + int64(c.Counts.InProgress)
	c.Restored = a.restoration(j, known)
	if u := known.Undeleted; len(u.IDs) > 0 {
		c.Undeleted = &web.Undeleted{Number: len(u.IDs), Since: u.Since, Cause: secret.Scrub(u.Cause)}
	}
	return c, nil
}

func (a *jobs) checkpointSettings(o leader.JobOptions) web.CheckpointSettings {
	c := o.Checkpointing
	return web.CheckpointSettings{
		Interval: int64(c.Interval), Timeout: int64(c.Timeout), MinPause: int64(c.MinPause), Tolerable: c.Tolerable, Retained: c.Retained,
		DeleteOnCancel: c.OnCancel == checkpoint.DeleteOnCancel, Storage: a.Set.CheckpointDir,
		Backend:   fmt.Sprint(cmp.Or(o.Backend, a.Set.StateBackend)),
		Unaligned: c.Unaligned, AlignedTimeout: int64(c.AlignedTimeout), IdleInterval: int64(c.IdleInterval),
		BacklogInterval: int64(c.BacklogInterval),
	}
}

// stillKept are the checkpoints that retention has left of those that this leader knows as completed. A leader does not
// know which ones its predecessor has deleted, and it knows none of a job that had ended before.
func stillKept(j metadata.Job, completed []flow.CheckpointID, cfg checkpoint.Config) []flow.CheckpointID {
	if j.Ended != 0 && len(completed) == 0 {
		for _, c := range observe.NewestOf(j.Checkpoints, cfg.Retained) {
			if cfg.OnCancel != checkpoint.DeleteOnCancel || c.Kind == flow.Stop || j.State == scheduler.Failed.String() {
				completed = append(completed, c.ID)
			}
		}
	}
	return observe.NewestOf(slices.Sorted(slices.Values(completed)), cfg.Retained)
}

// checkpointHistory is the newest first.
func checkpointHistory(j metadata.Job, known actors.Checkpoints) []web.Checkpoint {
	all := []web.Checkpoint{}
	seen := map[flow.CheckpointID]bool{}
	if p := known.Pending; p != nil {
		all, seen[p.ID] = append(all, checkpointOf(j, *p, web.InProgress, known)), true
	}
	for _, s := range slices.Backward(known.Newest) {
		status := web.Failed
		if s.Completed {
			status = web.Completed
		}
		all, seen[s.ID] = append(all, checkpointOf(j, s, status, known)), true
	}
	newestFirst := func(a, b web.Checkpoint) int { return cmp.Compare(b.ID, a.ID) }
	slices.SortFunc(all, newestFirst) // a savepoint may be complete after checkpoints that were begun later
	var recorded []web.Checkpoint
	record := func(r metadata.Checkpoint, savepoint bool) {
		if !seen[r.ID] {
			seen[r.ID] = true
			recorded = append(recorded, web.Checkpoint{
				ID: int64(r.ID), Status: web.Completed, Savepoint: savepoint, Stops: r.Kind >= flow.Stop, Triggered: max(r.Started, 0),
				Completed: r.Completed, Size: r.Bytes, Location: r.Path, Discarded: !savepoint && !slices.Contains(known.Completed, r.ID),
			})
		}
	}
	for _, r := range j.Savepoints {
		record(r, true)
	}
	for _, r := range j.Checkpoints {
		record(r, false)
	}
	slices.SortFunc(recorded, newestFirst)
	return append(all, recorded...)
}

func checkpointOf(j metadata.Job, s checkpoint.Stats, status string, known actors.Checkpoints) web.Checkpoint {
	c := web.Checkpoint{
		ID: int64(s.ID), Status: status, Savepoint: s.Savepoint != "", Stops: s.Kind >= flow.Stop, Triggered: s.Started,
		Size: s.Bytes, Shared: s.Shared, Subtasks: s.Subtasks, Acked: s.Acked, Unaligned: s.Unaligned, InFlight: s.InFlight,
	}
	c.Vertices = observe.CheckpointVertices(&s)
	switch status {
	case web.Failed:
		c.Cause, c.FailedAt = secret.Scrub(s.Reason), s.Ended
	case web.Completed:
		c.Completed, c.Location = s.Ended, s.Savepoint
		if !c.Savepoint {
			c.Location = checkpoint.Directory(leader.JobDir(j.ID), s.ID)
			c.Discarded = !slices.Contains(known.Completed, s.ID)
		}
	}
	return c
}

// restoration is what the job goes on from: nil for its beginning.
func (a *jobs) restoration(j metadata.Job, known actors.Checkpoints) *web.Restoration {
	if r := known.Restored; r.ID != 0 {
		return &web.Restoration{ID: int64(r.ID), Time: r.Time, Savepoint: r.Foreign, Location: r.At}
	}
	if spec, ok := a.env.Jobs.Spec(j.ID); ok && spec.Restore != nil {
		return &web.Restoration{ID: int64(spec.Restore.Manifest.ID), Time: j.Submitted, Savepoint: true, Location: spec.Restore.At}
	}
	return nil
}
