package web

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/units"
)

// This file determines how far a job is behind its input.

// muchLog is the size in bytes at which the log that a live job's replication slot retains is reported. It is PostgreSQL's default
// max_wal_size.
const muchLog = 1 << 30

// restartPoint is the time from which a restart would read the input again.
func (j *JobFacts) restartPoint() flow.Time {
	if k := j.Checks.Completed; k != nil {
		return max(k.Triggered, j.Checkpointed)
	}
	return max(j.Started, j.Checkpointed)
}

// lag returns the age in milliseconds of the oldest input of a live job that readers cannot see yet, or UnknownLag. h must already have
// the causes that stall the job. Each estimate is an age as of now, rather than the last measured latency. So the lag grows while the job
// is stuck, and is 0 while its input is idle.
func (j *JobFacts) lag(h *Condition, now flow.Time) int64 {
	lag, sinceCheckpoint := int64(0), int64(max(0, now-j.restartPoint()))
	if j.Checks.Settings.Interval == 0 {
		lag = UnknownLag
	}
	if j.Delivery != nil && j.Delivery.CommitLag > 0 {
		lag = j.Delivery.CommitLag
	}
	if j.UnreadSince != 0 {
		lag = max(lag, int64(now-j.UnreadSince))
	}
	switch {
	case h.Status == StatusStarting:
		return max(lag, int64(now-j.Changed))
	case j.State != "RUNNING" || h.has(restartLoop): // nothing watches the input, so some is assumed
		return max(lag, sinceCheckpoint)
	case !isTableJob(j.Job) || !j.hasReadSince(j.restartPoint()):
		return lag
	case h.has(checkpointsFail, checkpointOverdue):
		return max(lag, sinceCheckpoint)
	}
	// Queries read checkpoints. That of an idle job may be old, but the next one begins within an interval of the first record.
	wait := j.checkpointPause()
	if k := j.pendingCheckpoint(); k != nil {
		wait += int64(now - k.Triggered)
	}
	return max(lag, min(sinceCheckpoint, wait))
}

// heldFor is for how many milliseconds results have waited for an input that holds back the watermark, or UnknownLag if none does.
func (d *Diagnosis) heldFor() int64 {
	held := int64(UnknownLag)
	for _, w := range d.Waits {
		if w.Holder != nil && w.Next != nil {
			held = max(held, int64(d.Now-cmp.Or(w.Holder.Since, d.Job.Changed)))
		}
	}
	return held
}

func (j *JobFacts) hasReadSince(t flow.Time) bool {
	return slices.ContainsFunc(sourcesOf(j.Job), func(v *Vertex) bool { return len(v.Operators) > 0 && v.Operators[0].Emitted > t })
}

// checkpointPause is the longest time in milliseconds that a record rightly waits for a checkpoint to begin.
func (j *JobFacts) checkpointPause() int64 {
	s := &j.Checks.Settings
	return max(s.Interval, s.BacklogInterval, s.MinPause)
}

func (j *JobFacts) pendingCheckpoint() *Checkpoint {
	if i := slices.IndexFunc(j.Checks.History, func(k Checkpoint) bool { return k.Status == InProgress }); i >= 0 {
		return &j.Checks.History[i]
	}
	return nil
}

// excessLag reports a lag that is far more than the wait for a checkpoint. A bounded job has all its input waiting from the start.
func (d *Diagnosis) excessLag(j *JobFacts) *Finding {
	if d.Health.Lag < j.checkpointPause()+int64(slowCommit) || j.Progress != nil || d.Health.Status == StatusStarting {
		return nil
	}
	f := &Finding{Kind: atLimit, Text: "This job lags.", More: d.throughput(), Since: d.Now - flow.Time(d.Health.Lag), Page: "checkpoints"}
	if k := j.pendingCheckpoint(); k != nil && d.Now-k.Triggered >= slowCommit {
		f.More += fmt.Sprintf(" It has waited %s for checkpoint %d: %s. Check the targets of its sinks, and the checkpoint store.",
			spanText(int64(d.Now-k.Triggered)), k.ID, awaitedBy(j.Job, k))
	}
	return f
}

// retainedLog prefers the leader's measurement, because a subtask that is down keeps its last one.
func (j *JobFacts) retainedLog() *int64 {
	switch {
	case j.Slot != nil:
		return &j.Slot.Bytes
	case j.Delivery != nil:
		return j.Delivery.RetainedLog
	}
	return nil
}

func largeSlot(j *JobFacts) *Finding {
	size := j.retainedLog()
	if size == nil || *size < muchLog {
		return nil
	}
	return &Finding{Kind: failed, Text: fmt.Sprintf("This job has a replication slot that retains %s of log.", units.Size(*size)),
		More: "If the job keeps up, look for an old open transaction on the source."}
}
