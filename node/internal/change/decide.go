package change

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/scheduler"
)

// This file has the state machine of a change, with a function for each phase. A version is one job in the history of
// upgrades. The new version becomes final at the point after which it is no longer rolled back. An upgrade passes
// through these phases:
//
//	stopping ──> verifying ─────────────────> finishing
//	    └────────────┴──────> rollingBack ────────┘
//
//   - stopping ends the old jobs, and starts the new version.
//   - verifying waits for the new version's first checkpoint, which makes that version final.
//   - rollingBack cancels the new version, and restarts the old jobs.
//   - finishing waits until the leader has loaded and placed the started jobs, and records the outcome.
//
// An upgrade without rollback skips verifying. So does a change of materialized tables, unless its job is bounded. computing then waits
// for the end of that job. In an open change, a non-empty Reason means that the change is to be undone. The zero Action means to wait.

const (
	// stopAttempts is how often a job's master may fail to stop it. One failure may be that of a worker.
	stopAttempts = 2
	// restartAttempts is how often the last version that could run may be refused.
	restartAttempts = 20
	// startPatience is how long an outage may keep the new version from starting, and restartPatience the same for a rollback.
	startPatience, restartPatience = time.Minute, time.Hour
	// placePatience is how long slots stay reserved for a version that does not ask for them.
	placePatience = time.Minute
	// probation is how long a new version with a long checkpoint interval runs before it is asked for a checkpoint. That
	// checkpoint makes it final, so it first gets some time in which to fail.
	probation = 10 * time.Second
	// checkpointPatience is how long a last-state upgrade waits for one more checkpoint, which saves the new version from repeating work.
	checkpointPatience = 5 * time.Second
)

// Job is the observed status of one version.
type Job struct {
	// Recorded is false for a version that has not been started, or that the cluster has forgotten.
	Recorded bool
	// Loaded says that this leader runs it, or is recovering it.
	Loaded bool
	// Ended says that its end is recorded. State may be terminal before that.
	Ended  bool
	State  scheduler.State
	Reason string
	// Outdated says that the metadata was restored from a copy, and that the job had ended after that copy was taken.
	Outdated bool
	// Checkpointed says that it has completed a checkpoint of its own, and may have committed output.
	Checkpointed bool
	// LastCheckpoint is when the newest of them was completed.
	LastCheckpoint flow.Time
	// StoppedAt is the savepoint or checkpoint after which it has read no input; "" if there is none.
	StoppedAt string
	// Interval is that of its checkpoints; 0 for none.
	Interval time.Duration
	// Placed says that the slot pool has served or queued its request.
	Placed bool
}

func (j Job) live() bool { return j.Recorded && !j.Ended }

// runsUnsaved reports whether the job runs, and has completed no checkpoint since a time.
func (j Job) runsUnsaved(since flow.Time) bool {
	return j.live() && j.State == scheduler.Running && j.LastCheckpoint < since
}

func (j Job) status() string { return strings.TrimSuffix(j.State.String()+": "+j.Reason, ": ") }

// Failure describes the attempts at the latest action. It is zero unless they have failed.
type Failure struct {
	Op    Op
	Cause string
	// Refusals counts the failed attempts that no outage explains. For is the time since the first attempt.
	Refusals int
	For      time.Duration
}

// outlasts reports whether the action op has been refused at least attempts times, or has kept failing for patience.
func (f Failure) outlasts(op Op, attempts int, patience time.Duration) bool {
	return f.Op == op && (f.Refusals >= attempts || f.For >= patience)
}

// Observation is the input of Decide that is not replicated. A new leader begins with no Elapsed time and no Failure.
type Observation struct {
	Jobs map[flow.JobID]Job
	Now  flow.Time
	// Elapsed is how long this leader has seen the phase.
	Elapsed time.Duration
	Failure Failure
}

// Op is a kind of action. All may be repeated.
type Op uint8

// The actions. Those from Record on write Action.To, in one command with all their other changes of the metadata.
const (
	Wait       Op = iota
	Stop          // stop Job with a savepoint
	Cancel        // cancel Job
	Checkpoint    // trigger a checkpoint of Job
	Record        // only write the record
	Start         // add the new version, if there is one
	Restart       // add the version Job again, with the id As
	Finish        // first delete the checkpoints and replication slots that no table needs
)

// Action is the next thing to do for a change.
type Action struct {
	Op      Op
	Job, As flow.JobID
	To      metadata.Change
	// Commits says that the new version becomes final, so the same command writes the catalog.
	Commits bool
}

// Decide returns the next action for a change.
func Decide(c metadata.Change, o Observation) Action {
	if c.Ended == 0 && isOutdated(c, o) {
		c.From, c.Unused = "", nil
		return end(c, o, metadata.PhaseFailed, c.Outdated())
	}
	switch c.Phase {
	case metadata.PhaseStopping:
		return stopping(c, o)
	case metadata.PhaseVerifying:
		if c.Bounded {
			return computing(c, o)
		}
		return verifying(c, o)
	case metadata.PhaseRollingBack:
		return rollingBack(c, o)
	case metadata.PhaseFinishing:
		return finishing(c, o)
	default:
		return Action{}
	}
}

// isOutdated reports whether the original cluster has continued the change after the metadata was copied. Continuing it
// from the copy could then repeat output. It ignores a job that had ended before the change began, because a restored
// cluster resumes such jobs.
func isOutdated(c metadata.Change, o Observation) bool {
	return slices.ContainsFunc(c.Jobs(), func(id flow.JobID) bool {
		return o.Jobs[id].Outdated && !slices.Contains(c.Old, metadata.Replaced{Job: id})
	})
}

// Cancelled returns the record of a change that is to be undone. It reports false if the new version is final.
func Cancelled(c metadata.Change, reason string) (metadata.Change, bool) {
	final := c.Reason == "" && c.Phase != metadata.PhaseStopping && c.Phase != metadata.PhaseVerifying
	c.Reason = cmp.Or(c.Reason, reason)
	return step(c, c.Phase), !final
}

func step(c metadata.Change, phase metadata.ChangePhase) metadata.Change {
	c.Step, c.Phase = c.Step+1, phase
	return c
}

func rollBack(c metadata.Change, reason string) Action {
	c.Reason = cmp.Or(c.Reason, reason)
	return Action{Op: Record, To: step(c, metadata.PhaseRollingBack)}
}

func end(c metadata.Change, o Observation, outcome metadata.ChangePhase, reason string) Action {
	c.Reason, c.Ended = reason, o.Now
	return Action{Op: Finish, To: step(c, outcome)}
}

// stopping ends the old jobs, and then starts the new version or rolls back. It ends them even if the change is cancelled, because a
// request to stop cannot be withdrawn.
func stopping(c metadata.Change, o Observation) Action {
	for _, old := range c.Old {
		j := o.Jobs[old.Job]
		switch {
		case c.Mode == metadata.LastState && !c.NoCheckpoint && j.runsUnsaved(c.Began) && o.Elapsed < checkpointPatience:
			return Action{Op: Checkpoint, Job: old.Job}
		case c.Cancels() && j.live():
			return Action{Op: Cancel, Job: old.Job}
		case c.Cancels():
		case j.live() && j.StoppedAt != "":
			return Action{}
		case j.live() && j.State < scheduler.Draining && o.Failure.Op == Stop && o.Failure.Refusals >= stopAttempts:
			return end(c, o, metadata.PhaseRolledBack, o.Failure.Cause)
		case j.live():
			return Action{Op: Stop, Job: old.Job}
		case j.StoppedAt != "" && j.State == scheduler.Failed: // only the old version surely has the sinks that must still commit
			c.From = j.StoppedAt
			return rollBack(c, fmt.Sprintf("job %s has its savepoint, but is %s", old.Job, j.status()))
		case j.StoppedAt == "" || j.State != scheduler.Stopped && j.State != scheduler.Finished:
			c.From = j.StoppedAt
			return end(c, o, metadata.PhaseFailed, fmt.Sprintf("job %s has ended before it could be stopped: it is %s", old.Job, j.status()))
		default:
			c.From = j.StoppedAt
		}
	}
	switch {
	case c.Reason != "" || o.Failure.outlasts(Start, 1, startPatience):
		return rollBack(c, o.Failure.Cause)
	case c.Kind == metadata.ChangeTables && !c.Bounded, c.NoRollback:
		return Action{Op: Start, To: step(c, metadata.PhaseFinishing), Commits: true}
	}
	return Action{Op: Start, To: step(c, metadata.PhaseVerifying)}
}

// verifying makes the new version final once it has a checkpoint or has finished. It rolls back if the change is
// cancelled, or if the version ends or times out first. It triggers a checkpoint if the periodic ones might not come
// before the timeout.
func verifying(c metadata.Change, o Observation) Action {
	j, timeout := o.Jobs[c.Next], time.Duration(c.Timeout)*time.Millisecond
	switch {
	case j.Checkpointed || j.Ended && j.State == scheduler.Finished:
		return keep(c, Action{Op: Record})
	case c.Reason != "" || !j.live():
		return rollBack(c, fmt.Sprintf("job %s is %s", c.Next, j.status()))
	case o.Elapsed >= timeout:
		return rollBack(c, fmt.Sprintf("job %s has no checkpoint after %v (--replace-timeout): it is %s", c.Next, timeout, j.status()))
	case j.State == scheduler.Running && (j.Interval == 0 || o.Elapsed >= timeout/2 || j.Interval > timeout/2 && o.Elapsed >= probation):
		return Action{Op: Checkpoint, Job: c.Next}
	}
	return Action{}
}

// computing waits for a bounded version, however long it takes. Only its end makes output visible, so its checkpoints do not count.
// A cancelled one may still finish, and then stays.
func computing(c metadata.Change, o Observation) Action {
	switch j := o.Jobs[c.Next]; {
	case j.live() && c.Reason != "":
		return Action{Op: Cancel, Job: c.Next}
	case j.live():
		return Action{}
	case j.State != scheduler.Finished:
		return rollBack(c, fmt.Sprintf("job %s is %s", c.Next, j.status()))
	case o.Failure.outlasts(Record, restartAttempts, restartPatience):
		return rollBack(c, "the catalog cannot take the table: "+o.Failure.Cause)
	case c.Reason != "":
		c.Reason, c.Warnings = "", append(slices.Clone(c.Warnings), "the table was computed before the statement could be cancelled")
	}
	return keep(c, Action{Op: Record})
}

// keep extends the action a so that it makes the new version final. The reason for a pending rollback becomes a warning.
func keep(c metadata.Change, a Action) Action {
	if c.Reason != "" {
		c.Warnings = append(slices.Clone(c.Warnings), "the new version stays, because it has completed a checkpoint, and the old one would "+
			"repeat its output. It was about to be rolled back: "+c.Reason)
	}
	c.Reason = ""
	a.To, a.Commits = step(c, metadata.PhaseFinishing), true
	return a
}

// rollingBack cancels the new version, and then restarts the old jobs, one in each step.
//
// The new version may complete a checkpoint while it is being cancelled, and so commit output that the old version
// would repeat (I2). It then becomes final after all, and is restarted under the id c.Again. That does not apply to a
// bounded version, whose checkpoints make no output visible.
func rollingBack(c metadata.Change, o Observation) Action {
	next := o.Jobs[c.Next]
	switch {
	case next.live():
		return Action{Op: Cancel, Job: c.Next}
	case o.Failure.outlasts(Restart, restartAttempts, restartPatience):
		if next.Checkpointed {
			c.From = "" // nobody may resume from there
		}
		return end(c, o, metadata.PhaseFailed, c.Reason+"; and the job cannot be restarted: "+o.Failure.Cause)
	case c.Bounded:
	case next.Checkpointed && next.State == scheduler.Cancelled: // I2
		return keep(c, Action{Op: Restart, Job: c.Next, As: c.Again})
	case next.Checkpointed || next.State == scheduler.Finished:
		return keep(c, Action{Op: Record})
	}
	for _, old := range c.Old {
		if old.Restart != "" && !o.Jobs[old.Restart].Recorded {
			return Action{Op: Restart, Job: old.Job, As: old.Restart, To: step(c, c.Phase)}
		}
	}
	return Action{Op: Record, To: step(c, metadata.PhaseFinishing)}
}

// finishing ends the change once the leader has loaded its live jobs. The change reserves their slots while it is open,
// so it also waits up to placePatience until they have asked for those. The change fails if the last started job has
// failed by then, unless it is a change of tables.
func finishing(c metadata.Change, o Observation) Action {
	unplaced := slices.ContainsFunc(c.Jobs(), func(id flow.JobID) bool { return o.Jobs[id].live() && !o.Jobs[id].Placed })
	unloaded := slices.ContainsFunc(c.Jobs(), func(id flow.JobID) bool { return o.Jobs[id].live() && !o.Jobs[id].Loaded })
	var last flow.JobID
	if len(c.Started) > 0 {
		last = c.Started[len(c.Started)-1]
	}
	switch j := o.Jobs[last]; {
	case j.State == scheduler.Failed && c.Kind != metadata.ChangeTables: // tables have a status of their own, and may be detached
		if j.Checkpointed || last == c.Again || last == c.Next && c.NoRollback {
			c.From = "" // nobody may resume from there
		}
		return end(c, o, metadata.PhaseFailed, strings.TrimPrefix(fmt.Sprintf("%s; job %s is %s", c.Reason, last, j.status()), "; "))
	case unloaded, unplaced && c.Slots > 0 && o.Elapsed < placePatience:
		return Action{}
	case c.Reason != "":
		return end(c, o, metadata.PhaseRolledBack, c.Reason)
	}
	return end(c, o, metadata.PhaseDone, "")
}
