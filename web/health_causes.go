package web

import "slices"

// runbook is the page of the manual that has a section for each cause.
const runbook = "https://github.com/weirstream/weir/blob/main/docs/operate/alerts.md#"

// cause is a kind of problem.
type cause struct {
	code    string       // Finding.Cause and a label of metrics, so it never changes
	status  HealthStatus // the best that a job or table with it can have
	section string       // of the runbook
	brief   string       // for the job's line in the overview
}

// causes are those below, by code.
var causes = map[string]cause{}

func declareCause(code string, status HealthStatus, section, brief string) cause {
	causes[code] = cause{code, status, section, brief}
	return causes[code]
}

var (
	jobFailed         = declareCause("job_failed", StatusFailed, "a-job-has-failed", "")
	changeFailed      = declareCause("change_failed", StatusFailed, "a-change-has-failed", "")
	changeRolledBack  = declareCause("change_rolled_back", StatusDegraded, "a-change-has-failed", "A change was rolled back")
	changeStuck       = declareCause("change_stuck", StatusStalled, "a-change-is-stuck", "A change is stuck")
	restartLoop       = declareCause("restart_loop", StatusStalled, "a-job-keeps-failing", "It keeps failing")
	noSlots           = declareCause("no_slots", StatusStalled, "a-job-does-not-run", "")
	notRunning        = declareCause("not_running", StatusStalled, "a-job-does-not-run", "")
	sourceUnreachable = declareCause("source_unreachable", StatusStalled, "a-source-cannot-be-read", "A source cannot reach its server")
	sourceBlocked     = declareCause("source_blocked", StatusDegraded, "a-source-cannot-be-read", "A source table is blocked")
	sourceUnchecked   = declareCause("source_unchecked", StatusDegraded, "a-source-cannot-be-read", "A source cannot check its types")
	sinkFailing       = declareCause("sink_failing", StatusStalled, "a-sink-does-not-commit", "A sink does not commit")
	sinkBlocked       = declareCause("sink_blocked", StatusStalled, "a-sink-does-not-commit", "A sink does not commit")
	checkpointsFail   = declareCause("checkpoints_failing", StatusStalled, "checkpoints-do-not-complete", "Checkpoints fail")
	checkpointOverdue = declareCause("checkpoint_overdue", StatusStalled, "checkpoints-do-not-complete", "A checkpoint is overdue")
	diskFull          = declareCause("disk_full", StatusDegraded, "a-disk-is-full", "A disk is full")
	tablesStopped     = declareCause("tables_stopped", StatusDegraded, "a-pipeline-has-stopped-tables", "A table is stopped")
	tableDetached     = declareCause("table_detached", StatusDegraded, "a-table-has-failed", "A table has failed")
	busyNeighbour     = declareCause("busy_neighbour", StatusDegraded, "a-job-waits-for-cpu", "It waits for CPU")
	keySkew           = declareCause("skew", StatusDegraded, "a-key-is-hot", "is busy")
	bottleneck        = declareCause("bottleneck", StatusDegraded, "a-job-lags", "is busy")
	watermarkHeld     = declareCause("watermark_held", StatusDegraded, "the-watermark-is-stalled", "waits for event time")
	watermarkAhead    = declareCause("watermark_ahead", StatusDegraded, "the-watermark-is-in-the-future", "waits for event time")
	lateRecords       = declareCause("late_records", StatusDegraded, "records-are-late", "drops late records")
	lagging           = declareCause("lagging", StatusDegraded, "a-job-lags", "It lags")
	slotRetainsLog    = declareCause("slot_retains_log", StatusDegraded, "a-slot-retains-much-log", "")
	outputDuplicated  = declareCause("output_duplicated", StatusDegraded, "output-may-be-duplicated", "")
	deletesRefused    = declareCause("deletes_refused", StatusDegraded, "checkpoints-cannot-be-deleted", "")
	tableFailed       = declareCause("table_failed", StatusFailed, "a-table-has-failed", "")
	tableUnreadable   = declareCause("table_unreadable", StatusStalled, "a-table-is-stale", "")
	tableStale        = declareCause("table_stale", StatusStalled, "a-table-is-stale", "")
	refreshFailing    = declareCause("refresh_failing", StatusStalled, "a-table-is-stale", "")
)

// is reports whether a finding has one of some causes.
func (f *Finding) is(some ...cause) bool { return slices.Contains(some, causes[f.Cause]) }
