package change

import (
	"testing"
	"time"

	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/scheduler"
)

// These are the cases in which no version runs afterwards, and those that are about time, each with its exact action.
func TestDecide(t *testing.T) {
	ended := func(s scheduler.State, at string) Job {
		return Job{Recorded: true, Ended: true, State: s, StoppedAt: at}
	}
	running := func(interval time.Duration) Job {
		return Job{Recorded: true, State: scheduler.Running, Interval: interval}
	}
	stopped := ended(scheduler.Stopped, "savepoint")
	for name, c := range map[string]struct {
		from      metadata.ChangePhase
		old, next Job
		elapsed   time.Duration
		failure   Failure
		op        Op
		to        metadata.ChangePhase
	}{
		"a user cancels the job":        {from: "stopping", old: ended(scheduler.Cancelled, ""), op: Finish, to: "failed"},
		"before its sink has committed": {from: "stopping", old: ended(scheduler.Cancelled, "savepoint"), op: Finish, to: "failed"},
		"a backup lacks its savepoint":  {from: "stopping", old: ended(scheduler.Stopped, ""), op: Finish, to: "failed"},
		"it fails after its savepoint":  {from: "stopping", old: ended(scheduler.Failed, "savepoint"), op: Record, to: "rolling-back"},
		"a short outage":                {from: "stopping", old: stopped, failure: Failure{Op: Start}, op: Start, to: "verifying"},
		"a long outage": {
			from: "stopping", old: stopped, failure: Failure{Op: Start, For: time.Minute}, op: Record, to: "rolling-back",
		},
		"no version starts": {
			from: "rolling-back", old: stopped, failure: Failure{Op: Restart, Refusals: restartAttempts}, op: Finish, to: "failed",
		},
		"an old data directory":     {from: "verifying", next: Job{Recorded: true, Ended: true, Outdated: true}, op: Finish, to: "failed"},
		"the final version fails":   {from: "finishing", next: ended(scheduler.Failed, ""), op: Finish, to: "failed"},
		"the new version finishes":  {from: "verifying", next: ended(scheduler.Finished, ""), op: Record, to: "finishing"},
		"no periodic checkpoints":   {from: "verifying", next: running(0), op: Checkpoint},
		"rare checkpoints at first": {from: "verifying", next: running(time.Hour), elapsed: time.Second},
		"rare checkpoints later":    {from: "verifying", next: running(time.Hour), elapsed: probation, op: Checkpoint},
		"a checkpoint is due soon":  {from: "verifying", next: running(20 * time.Second), elapsed: probation},
	} {
		a := Decide(
			metadata.Change{
				Kind: metadata.ChangeUpgrade, Phase: c.from, Old: []metadata.Replaced{{Job: "a"}}, Next: "b", Timeout: 60_000,
				Started: []flow.JobID{"b"},
			},
			Observation{Jobs: map[flow.JobID]Job{"a": c.old, "b": c.next}, Elapsed: c.elapsed, Failure: c.failure})
		if a.Op != c.op || a.To.Phase != c.to {
			t.Errorf("%s: action %d to %q, want %d to %q", name, a.Op, a.To.Phase, c.op, c.to)
		}
	}
}

func TestLastStateAsksForOneMoreCheckpoint(t *testing.T) {
	c := metadata.Change{
		Kind: metadata.ChangeUpgrade, Mode: metadata.LastState, Phase: metadata.PhaseStopping, Old: []metadata.Replaced{{Job: "a"}}, Began: 100,
	}
	for name, x := range map[string]struct {
		state   scheduler.State
		last    flow.Time
		elapsed time.Duration
		op      Op
	}{
		"an earlier checkpoint": {scheduler.Running, 99, 0, Checkpoint},
		"a fresh one":           {scheduler.Running, 101, 0, Cancel},
		"a slow one":            {scheduler.Running, 99, checkpointPatience, Cancel},
		"none so far":           {scheduler.Running, 0, 0, Checkpoint},
		"a failing job":         {scheduler.Restarting, 99, 0, Cancel},
	} {
		old := Job{Recorded: true, State: x.state, Checkpointed: x.last > 0, LastCheckpoint: x.last}
		if a := Decide(c, Observation{Jobs: map[flow.JobID]Job{"a": old}, Elapsed: x.elapsed}); a.Op != x.op {
			t.Errorf("%s: action %d, want %d", name, a.Op, x.op)
		}
	}
	c.NoCheckpoint = true
	if a := Decide(c, Observation{Jobs: map[flow.JobID]Job{"a": {Recorded: true, State: scheduler.Running}}}); a.Op != Cancel {
		t.Errorf("a version whose output is unwanted gets the action %d", a.Op)
	}
}
