//go:build linux

package e2e

import (
	"fmt"
	"os"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/weirstream/weir/kubernetes/api"
	"github.com/weirstream/weir/web"
)

// The leader upgrades a session job and rolls it back, for the operator and for a user. Surplus pods would be removed at once.
func TestChangesByTheLeader(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	d := s.deployment("session", `state.savepoints.dir: $SHARED/savepoints, resourcemanager.taskmanager-timeout: 1 ms`,
		`taskManager: {maxReplicas: 1}`)
	job := s.sessionJob("job", "session", `upgradeMode: savepoint, `+numbers("out", "id"))
	now := job.stable()
	weir := d.weir()
	lastChange := func(count int, phase string) web.Change {
		t.Helper()
		all, err := weir.Changes(s.ctx)
		if err != nil || len(all) != count || all[0].Phase != phase || all[0].Job != now.JobStatus.JobID {
			t.Fatalf("the job is %s, and the changes are %+v: %v", now.JobStatus.JobID, all, err)
		}
		s.checkNumbers("out")
		return all[0]
	}

	now = job.patch(`job: {` + numbers("out", "id + 0 * id") + `}`).resumed(now)
	lastChange(1, web.ChangeDone)
	if !strings.HasPrefix(now.JobStatus.UpgradeSavepointPath, s.shared+"/savepoints/") {
		t.Errorf("the job has resumed from %q", now.JobStatus.UpgradeSavepointPath)
	}

	job.patch(`job: {` + numbers("out", failsAtRunTime) + `}`)
	now = job.awaitReason("RolledBack", "FAILED")
	back := lastChange(2, web.ChangeRolledBack)
	j, err := weir.Job(s.ctx, back.Job)
	if err != nil || j.ID != web.JobID(j.Config.Program, back.ID+"/"+back.Old) {
		t.Fatalf("the operator would not find the checkpoints of job %s without its cluster: %v", back.Job, err)
	}

	withoutSlots := `job: {parallelism: 2, ` + numbers("out", "id") + `}`
	job.patch(`flinkConfiguration: {kubernetes.operator.deployment.readiness.timeout: 10 s}, ` + withoutSlots)
	now = job.awaitReason("RolledBack", "not stable after 10s")
	lastChange(3, web.ChangeRolledBack)

	now = job.patch(`flinkConfiguration: null, job: {parallelism: null, ` + numbers("out", "id + 0 * id") + `}`).stable()
	next := web.Submission{Program: j.Config.Program, Params: j.Config.Params, Settings: j.Config.Settings}
	_, err = weir.BeginChange(s.ctx, web.ChangeRequest{Job: now.JobStatus.JobID, Next: &next})
	s.must(err)
	now = job.resumed(now)
	lastChange(4, web.ChangeDone)

	now = job.patch(`job: {` + numbers("out", "id") + `}`).resumed(now)
	if strings.Contains(d.events(), "ScaleDown") || !strings.Contains(job.events(), "ChangedOutside") {
		t.Error(d.events(), job.events())
	}

	job.patch(withoutSlots).await("verifying", func(status *api.Status) bool {
		return status.Operator.Run.Changing() && status.Operator.Run.Change.Phase == "verifying"
	})
	s.must(plane.client.DeleteAllOf(s.ctx, &corev1.Pod{}, client.InNamespace(s.namespace)))
	d.awaitReason("ClusterLost", "")
	job.patch(`job: {parallelism: null}`).stable()
	s.checkNumbers("out")
	t.Log(job.events())
}

// All versions of the job have one history: it is resumed, and returns to a savepoint, although it deletes its checkpoints.
func TestResumeAndRedeployByTheLeader(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	d := s.deployment("session", `state.savepoints.dir: $SHARED/savepoints,
  execution.checkpointing.externalized-checkpoint-retention: DELETE_ON_CANCELLATION`, `taskManager: {maxReplicas: 1}`)
	job := s.sessionJob("job", "session", `upgradeMode: last-state, `+numbers("out", "id"))
	now := job.stable()
	now = job.patch(`job: {` + numbers("out", "id + 0 * id") + `}`).resumed(now)
	job.patch(`job: {state: suspended}`).awaitReason("Suspended", "")
	job.patch(`job: {state: running}`).resumed(now)
	s.checkNumbers("out")
	now = job.patch(`job: {savepointTriggerNonce: 1}`).await("a savepoint", func(status *api.Status) bool {
		return status.JobStatus.SavepointInfo.LastSavepoint.Location != ""
	})
	savepoint := now.JobStatus.SavepointInfo.LastSavepoint.Location
	now = job.patch(`job: {savepointRedeployNonce: 1, initialSavepointPath: "` + savepoint + `"}`).resumed(now)
	all, err := d.weir().Changes(s.ctx)
	var got []string
	for _, c := range all {
		got = append(got, fmt.Sprintf("%d %s %s %s", c.Version, c.Kind, c.Mode, c.Phase))
	}
	const want = "4 upgrade stateless done, 3 resume  done, 2 upgrade savepoint done"
	if strings.Join(got, ", ") != want || now.JobStatus.UpgradeSavepointPath != savepoint {
		t.Errorf("the job has started from %s after the changes %q: %v", now.JobStatus.UpgradeSavepointPath, got, err)
	}
}

func TestUpgradeOnRelease05(t *testing.T) {
	released := os.Getenv("WEIR_TEST_KUBERNETES") + "/weir-0.5"
	if _, err := os.Stat(released); err != nil {
		t.Skip("needs a Kubernetes control plane and bin/weir-0.5")
	}
	t.Parallel()
	s := newScene(t)
	_, err := shell(fmt.Sprintf("install %q %q", released, plane.bin), "")
	s.must(err)
	d := s.deployment("numbers", ``, `job: {state: suspended, upgradeMode: savepoint, `+numbers("out", "id")+`}`)
	now := d.patch(`image: "weir-0.5:1", job: {state: running}`).stable()
	d.patch(`job: {` + numbers("out", "id + 0 * id") + `}`).resumed(now)
	s.checkNumbers("out")
	if strings.Contains(d.events(), "JobChange") {
		t.Error(d.events())
	}
}
