package lifecycle

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/kubernetes/api"
	"github.com/weirstream/weir/kubernetes/spec"
	"github.com/weirstream/weir/web"
)

// These tests are named after bugs that were reported for Flink's operators. Package e2e has more.

func stableWorld(t *testing.T, job string) *world {
	w := newWorld(t, job)
	w.await("Stable")
	w.idle(3)
	return w
}

func TestFLINK35857FailedJobResumesFromItsNewestCheckpoint(t *testing.T) {
	w := stableWorld(t, `upgradeMode: savepoint, initialSavepointPath: /initial`)
	w.apply(`flinkConfiguration: {kubernetes.operator.job.restart.failed: true}`)
	w.tick()
	w.last().State = "FAILED"
	w.await("Stable")
	if w.expect("1 1"); w.jobs[0].began != 1000 {
		t.Errorf("the first job has begun at %d", w.jobs[0].began)
	}
}

func TestFLINK28845InitialSavepointOutlivesAFailedFirstDeployment(t *testing.T) {
	for _, mode := range []string{"stateless", "savepoint", "last-state"} {
		w := newWorld(t, `initialSavepointPath: /initial, upgradeMode: `+mode)
		w.apply(`job: {args: [version=fails]}`)
		w.await("JobFailed")
		w.apply(`job: {args: [version=2]}`)
		if w.await("Stable"); w.last().from != "/initial" {
			t.Errorf("%s: it has begun from %q", mode, w.last().from)
		}
	}
}

func TestFLINK30437MissingCheckpointStartsNothing(t *testing.T) {
	w := stableWorld(t, `upgradeMode: last-state, initialSavepointPath: /initial`)
	w.replaceCluster()
	w.files = map[string]snapshot{"/initial": {1, 1000}}
	w.await("StateMissing")
	w.apply(`job: {args: [version=2]}`)
	if w.idle(400); len(w.jobs) != 1 || !strings.Contains(w.status.Error, "savepointRedeployNonce") {
		t.Fatalf("%d jobs: %s", len(w.jobs), w.status.Error)
	}
	w.apply(`job: {savepointRedeployNonce: 1}`)
	if w.await("Stable"); w.last().from != "/initial" {
		t.Errorf("the redeployment has begun from %q", w.last().from)
	}
	w.apply(`job: {args: [version=3]}`)
	if w.await("Stable"); w.last().began != w.jobs[1].count {
		t.Errorf("the nonce was served twice: %+v", w.last())
	}
}

func TestFLINK26577LastStateWithoutUsableCheckpoints(t *testing.T) {
	for _, change := range []func(*world){func(w *world) { w.interval = 0 }, func(w *world) { w.deleteOnCancel = true }} {
		w := newWorld(t, `upgradeMode: stateless`)
		change(w)
		w.await("Stable")
		w.apply(`job: {upgradeMode: last-state, args: [version=2]}`)
		w.await("Stable")
		if w.expect("1 2"); w.jobs[0].State != "STOPPED" {
			t.Errorf("the old job is %s", w.jobs[0].State)
		}
	}
}

func TestFLINK33107RollbackUsesTheNewestUpgradeMode(t *testing.T) {
	w := stableWorld(t, `upgradeMode: stateless`)
	w.apply(`job: {upgradeMode: savepoint, args: [version=fails]}`)
	w.await("RolledBack")
	w.expect("1 fails 1")
}

func TestFLINK32012RollbackOfAVersionThatNeverStarted(t *testing.T) {
	w := stableWorld(t, `upgradeMode: savepoint`)
	w.apply(`job: {args: [version=refused]}`)
	w.await("RolledBack")
	w.expect("1 1")
	w.apply(`job: {savepointTriggerNonce: 1}`) // this is no reason to try that version again
	w.idle(10)
	if w.expect("1 1"); w.status.JobStatus.SavepointInfo.LastSavepoint.Location == "" || w.status.LifecycleState != api.RolledBack {
		t.Errorf("%s", api.JSON(w.status))
	}
}

func TestFLINK35108FinishedJobIsNotRecovered(t *testing.T) {
	for state, reason := range map[web.JobState]string{"FINISHED": "Stable", "FAILED": "JobFailed", "CANCELLED": "JobEnded"} {
		w := stableWorld(t, `upgradeMode: last-state`)
		w.last().State = state
		w.pass()
		w.replaceCluster()
		w.idle(5)
		if w.await(reason); len(w.jobs) != 1 {
			t.Errorf("a %s job was started again", state)
		}
		w.apply(`restartNonce: 1`)
		w.await("Stable")
		w.expect("1 1")
	}
}

func TestFLINK37372FailingSavepointDoesNotLoop(t *testing.T) {
	w := stableWorld(t, `upgradeMode: savepoint`)
	w.stopFails, w.events = true, nil
	w.apply(`job: {args: [version=2]}`)
	w.await("SavepointFailed")
	w.await("RolledBack")
	if w.expect("1"); len(w.events) > 6 || w.status.Operator.Run.Ending != "" {
		t.Errorf("events %v, %+v", w.events, w.status.Operator.Run)
	}
}

func TestFLINK37766DeletionOfAJobThatHasEnded(t *testing.T) {
	w := stableWorld(t, `upgradeMode: savepoint`)
	w.apply(`flinkConfiguration: {kubernetes.operator.job.savepoint-on-deletion: true, kubernetes.operator.job.restart.failed: true}`)
	w.last().State, w.deleting = "FAILED", true
	if w.pass(); !w.status.Operator.Run.Ended() || len(w.jobs) != 1 {
		t.Errorf("%s", api.JSON(w.status))
	}
}

func TestFLINK27804ClusterLostAfterTheSavepoint(t *testing.T) {
	w := stableWorld(t, `upgradeMode: savepoint`)
	w.apply(`job: {args: [version=2]}`)
	if w.pass(); w.last().State != "STOPPED" || w.status.Operator.Run.Final != "" {
		t.Fatalf("the operator should not have seen the savepoint yet: %s", api.JSON(w.status))
	}
	w.replaceCluster()
	w.await("Stable")
	w.expect("1 2")
}

// Pull request 1051 of spotify/flink-on-k8s-operator: a stale status has caused a second stop, whose failure hid the first savepoint.
func TestSpotify1051StaleStatusStopsOnce(t *testing.T) {
	w := stableWorld(t, `upgradeMode: savepoint`)
	stale := *api.Clone(&w.status)
	w.apply(`job: {args: [version=2]}`)
	w.pass()
	w.status = stale
	w.restart()
	w.await("Stable")
	if w.expect("1 2"); w.stops != 1 {
		t.Errorf("the job was stopped %d times", w.stops)
	}
}

// Issue 398 of GoogleCloudPlatform/flink-on-k8s-operator: a job stayed lost if its JobManager went before the first savepoint.
func TestGoogle398JobLostBeforeItsFirstCheckpoint(t *testing.T) {
	w := newWorld(t, `upgradeMode: savepoint, initialSavepointPath: /initial`)
	w.pass()
	w.replaceCluster()
	w.await("Stable")
	if w.expect("1 1"); w.last().from != "/initial" {
		t.Errorf("it has begun from %q", w.last().from)
	}
}

// The savepoint in the status was used for an upgrade although the job had written newer state, which the operator had not seen.
func TestFLINK39270UnseenCheckpointsOutrankTheRecordedSavepoint(t *testing.T) {
	w := stableWorld(t, `upgradeMode: savepoint`)
	w.apply(`job: {args: [version=2]}`)
	w.await("JobStarting")
	w.tick()
	w.tick()
	if w.last().version != "2" || w.status.Operator.Run.Checkpoint != 0 {
		t.Fatalf("the operator should not have seen a checkpoint yet: %s", api.JSON(w.status))
	}
	w.replaceCluster()
	w.apply(`job: {args: [version=3]}`)
	w.await("Stable")
	w.expect("1 2 3")
}

func TestFLINK28755FromStatelessToSavepointMode(t *testing.T) {
	w := stableWorld(t, `upgradeMode: stateless`)
	w.apply(`job: {upgradeMode: savepoint, args: [version=2]}`)
	w.await("Stable")
	w.expect("1 2")
}

func TestWithdrawnRedeploymentKeepsTheState(t *testing.T) {
	w := stableWorld(t, `upgradeMode: savepoint, initialSavepointPath: /initial, savepointRedeployNonce: 1`)
	w.apply(`job: {savepointRedeployNonce: 2}`)
	if w.pass(); w.last().State != "CANCELLED" {
		t.Fatalf("the job is %s", w.last().State)
	}
	w.apply(`job: {savepointRedeployNonce: 1}`)
	w.await("Stable")
	w.expect("1 1")
}

func TestSavepointOfARedeploymentMayLeaveTheSpecAfterwards(t *testing.T) {
	w := stableWorld(t, `upgradeMode: savepoint`)
	w.apply(`job: {savepointRedeployNonce: 1}`)
	w.await("InvalidSpec")
	w.apply(`job: {initialSavepointPath: /typo}`)
	w.await("JobRefused")
	w.apply(`job: {savepointRedeployNonce: null, initialSavepointPath: ""}`)
	w.await("InvalidSpec")
	if w.idle(100); len(w.jobs) != 1 {
		t.Fatalf("a job has begun from %q", w.last().from)
	}
	w.apply(`job: {initialSavepointPath: /initial}`)
	w.await("Stable")
	w.apply(`job: {initialSavepointPath: ""}`)
	if w.await("Stable"); len(w.jobs) != 2 || w.last().from != "/initial" {
		t.Errorf("%d jobs, the last from %q", len(w.jobs), w.last().from)
	}
}

// The third version is first read while the second has no checkpoint to compare it with.
func TestDroppedStateIsFoundAfterTwoChangesInARow(t *testing.T) {
	w := stableWorld(t, `upgradeMode: savepoint`)
	w.apply(`job: {args: [version=2]}`)
	w.await("JobStarting")
	w.apply(`job: {args: [version=drops]}`)
	if w.await("JobRefused"); len(w.jobs) != 2 {
		t.Errorf("there are %d jobs", len(w.jobs))
	}
}

func TestAbsenceOfTheOperatorCausesNoRollback(t *testing.T) {
	w := stableWorld(t, `upgradeMode: savepoint`)
	w.apply(`job: {args: [version=2]}`)
	w.idle(2)
	w.last().history, w.now = nil, w.now.Add(time.Hour)
	w.restart()
	w.await("Stable")
	w.expect("1 2")
}

func TestStatelessUpgradeAndRecovery(t *testing.T) {
	w := stableWorld(t, `initialSavepointPath: /initial`)
	w.replaceCluster()
	w.await("Stable")
	w.expect("1 1") // a failure is no upgrade
	w.apply(`job: {args: [version=2]}`)
	if w.await("Stable"); w.last().from != "" {
		t.Errorf("it has begun from %q", w.last().from)
	}
}

func TestUnconfirmedSubmissionIsWaitedFor(t *testing.T) {
	w := newWorld(t, `upgradeMode: last-state`)
	w.loseSubmission = true
	w.await("SubmitFailed")
	sent := w.now
	w.loseSubmission = false
	w.apply(`job: {args: [version=2]}`)
	w.await("Stable")
	if w.expect("2"); w.now.Sub(sent) < submitWindow {
		t.Errorf("the next job was submitted after %v", w.now.Sub(sent))
	}
}

func TestDroppedStateNeedsConsent(t *testing.T) {
	w := stableWorld(t, `upgradeMode: savepoint`)
	w.apply(`job: {args: [version=drops]}`)
	if w.await("JobRefused"); !strings.Contains(w.status.Error, "Cents") {
		t.Error(w.status.Error)
	}
	w.await("RolledBack")
	w.expect("1")
	w.apply(`job: {allowNonRestoredState: true}`)
	w.await("Stable")
	w.expect("1 drops")
}

func TestNonces(t *testing.T) {
	w := stableWorld(t, `upgradeMode: savepoint, savepointTriggerNonce: 7`)
	for _, change := range []string{`job: {savepointTriggerNonce: 8}`, `job: {savepointTriggerNonce: null}`, `job: {savepointTriggerNonce: 7}`,
		`job: {checkpointTriggerNonce: 1}`, `restartNonce: 1`, `restartNonce: null`} {
		w.apply(change)
		w.await("Stable")
	}
	w.expect("1 1")
	taken := slices.DeleteFunc(w.events, func(reason string) bool { return reason != "Savepoint" })
	if served := w.status.JobStatus.CheckpointInfo.LastCheckpoint.TriggerNonce; len(taken) != 2 || served == nil {
		t.Errorf("%d savepoints, %+v", len(taken), w.status.JobStatus)
	}
}

func TestBlueGreen(t *testing.T) {
	w := stableWorld(t, `upgradeMode: savepoint, blueGreen: {maxPendingRecords: 10}`)
	w.overlapAllowed = true
	w.apply(`job: {args: [version=slow]}`)
	w.await("CatchingUp")
	if w.idle(20); len(w.running()) != 2 {
		t.Fatalf("%d jobs run", len(w.running()))
	}
	w.await("RolledBack")
	w.apply(`job: {args: [version=commits]}`)
	if w.await("RolledBack"); len(w.jobs) != 2 || !strings.Contains(w.status.Error, "sink out of the new version") {
		t.Fatalf("a version that commits should not be submitted: %d jobs, %s", len(w.jobs), w.status.Error)
	}
	w.apply(`job: {args: [version=commits-only-in-a-subtask]}`)
	w.await("RolledBack")
	if running := w.running(); len(running) != 1 || running[0] != w.jobs[0] || len(w.jobs) != 3 {
		t.Fatalf("the first job should run alone: %+v", running)
	}
	w.apply(`job: {args: [version=slow]}`)
	w.await("CatchingUp")
	w.last().pending = 10
	if w.await("Stable"); w.jobs[0].State != "CANCELLED" {
		t.Errorf("the old job is %s", w.jobs[0].State)
	}
	w.commits = true
	w.apply(`flinkConfiguration: {kubernetes.operator.deployment.rollback.enabled: false}, job: {args: [version=2]}`)
	w.idle(400)
	if w.await("BlueGreenRefused"); len(w.jobs) != 4 {
		t.Errorf("there are %d jobs", len(w.jobs))
	}
	// An old version that does not run is replaced in the ordinary way, and the refusal must not keep its successor from starting.
	w.last().State, w.overlapAllowed = "RESTARTING", false
	if w.await("Stable"); w.last().version != "2" || w.last().began != w.jobs[3].count {
		t.Errorf("the last job is %+v", w.last())
	}
}

func TestCaughtUpByWatermarkOrLoad(t *testing.T) {
	at := func(watermark flow.Time, busy float64) web.Job {
		return web.Job{Vertices: []web.Vertex{{Subtasks: []web.Subtask{{Watermark: watermark, Busy: busy}}}}}
	}
	for i, c := range []struct {
		blue, green web.Job
		behind      bool
	}{
		{at(60_000, 0), at(flow.MinTime, 0), true}, {at(60_000, 0), at(54_999, 0), true}, {at(60_000, 1), at(55_000, 1), false},
		{at(flow.MinTime, 0), at(flow.MinTime, 0.95), true}, {at(flow.MinTime, 0), at(flow.MinTime, 0.5), false},
	} {
		if err := behind(c.blue, c.green, &spec.BlueGreen{MaxLag: 5 * time.Second}); (err != nil) != c.behind {
			t.Errorf("case %d: %v", i, err)
		}
	}
}

func TestAJobThatTheMetadataHasLostIsResumed(t *testing.T) {
	w := stableWorld(t, `upgradeMode: savepoint`)
	lost := w.last()
	lost.State, lost.Lost = "FAILED", true
	w.pass()
	w.await("Stable")
	if next := w.last(); next == lost || next.State != "RUNNING" || next.from == "" {
		t.Errorf("the last job is %s, and has begun from %q", next.State, next.from)
	}
}
