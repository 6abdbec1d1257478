//go:build linux

package e2e

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/kubernetes/api"
	"github.com/weirstream/weir/kubernetes/pods"
)

// The operator writes the status around each step. It is killed at each of these writes, once before and once after it is stored.
func TestOperatorKilled(t *testing.T) {
	s := newScene(t)
	plane.proxy.victim.Store(&s.namespace)
	defer plane.proxy.victim.Store(nil)
	d := s.deployment("ledger", ``, `job: {entryClass: ledger, upgradeMode: savepoint, `+ledgerArgs("out", 100)+`}`)
	now := d.stable()
	weir := d.weir()
	now = d.patch(`job: {` + ledgerArgs("out", 101) + `}`).resumed(now)
	now = d.patch(`job: {upgradeMode: last-state, ` + ledgerArgs("out", 102) + `}`).resumed(now)
	jobs, err := weir.Jobs(s.ctx)
	if err != nil || len(jobs) != 3 || jobs[0].Started < jobs[1].Ended || jobs[1].Started < jobs[2].Ended {
		t.Errorf("three jobs should have run one after the other: %+v, %v", jobs, err)
	}
	changes, err := weir.Changes(s.ctx)
	if err != nil || len(changes) != 2 {
		t.Errorf("the leader should have made each upgrade once: %+v, %v", changes, err)
	}
	d.patch(`image: "weir:2", job: {upgradeMode: savepoint}`).resumed(now)
	plane.proxy.victim.Store(nil)
	t.Logf("the operator was killed %d times", plane.proxy.kills.Load())
	d.finishLedger("out")
}

// interruptAPIServer stops it until the operator has logged text. It checks that the operators show the outage, and outlast it.
func (s *subject) interruptAPIServer(text string) {
	var operators corev1.PodList
	s.must(plane.client.List(s.ctx, &operators, client.InNamespace("weir-system")))
	processes := func() []int {
		return slices.Sorted(slices.Values(plane.kubelet.signal(0, "weir-system", "weir-operator")))
	}
	before := processes()
	shows := func(readyz int, gauge string) {
		for _, p := range operators.Items {
			if p.DeletionTimestamp == nil {
				s.awaitAnswer("http://"+p.Status.PodIP+":8080/readyz", readyz, "")
				s.awaitAnswer("http://"+p.Status.PodIP+":8080/healthz", http.StatusOK, "")
				s.awaitAnswer("http://"+p.Status.PodIP+":9090/metrics", http.StatusOK, "\nweir_operator_api_server_reachable "+gauge)
			}
		}
	}
	var logged atomic.Bool
	plane.kubelet.listen(func(output string) { logged.CompareAndSwap(false, strings.Contains(output, text)) })
	defer plane.kubelet.listen(nil)

	kill(plane.apiServer)
	shows(http.StatusServiceUnavailable, "0")
	s.must(until(func() error {
		if !logged.Load() {
			return fmt.Errorf("the operator has not logged %q", text)
		}
		return nil
	}))
	s.checkNumbers("out")
	s.checkNumbers("out")
	s.must(startAPIServer())
	shows(http.StatusOK, "1")
	plane.proxy.forbidden.Clear() // an API server refuses requests until it has read the roles
	s.await("told of the outage", func(status *api.Status) bool {
		return meta.IsStatusConditionTrue(status.Conditions, "APIServerReachable")
	})
	if after := processes(); !slices.Equal(before, after) {
		s.Errorf("the operator's processes were %v, and are %v", before, after)
	}
}

func (s *scene) awaitAnswer(url string, status int, text string) {
	s.Helper()
	s.must(until(func() error {
		resp, err := prober.Get(url)
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		if body, err := io.ReadAll(resp.Body); err != nil || resp.StatusCode != status || !strings.Contains(string(body), text) {
			return fmt.Errorf("%s answers %s, want %d and %q: %v", url, resp.Status, status, text, err)
		}
		return nil
	}))
}

func TestAPIServerAway(t *testing.T) {
	s := newScene(t)
	d := s.deployment("numbers", ``, `job: {upgradeMode: savepoint, `+numbers("out", "id")+`}`)
	before := d.stable()
	d.patch(`image: "weir:2"`).await("upgrading", func(*api.Status) bool { return true })
	d.interruptAPIServer("jobs keep running, but no status is updated")
	d.resumed(before)
	s.checkNumbers("out")
}

// An earlier resource of the same name has left a pod and its Secret, and the name of the Ingress is taken.
func TestObjectsOfOthers(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	pod := s.create(`{apiVersion: v1, kind: Pod,
  metadata: {name: old, labels: {` + pods.DeploymentLabel + `: numbers, ` + pods.ClusterLabel + `: numbers-old}},
  spec: {nodeSelector: {machine: none}, securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}},
    containers: [{name: c, image: busybox, securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}}]}}`)
	secret := s.create(`{apiVersion: v1, kind: Secret, metadata: {name: numbers-secret, finalizers: [example.com/hold],
  ownerReferences: [{apiVersion: weirstream.github.io/v1beta1, kind: WeirDeployment, name: numbers, uid: earlier, controller: true}]}}`)
	ingress := s.create(`{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: numbers}, spec: {rules: [{host: a.example.com}]}}`)

	d := s.deployment("numbers", ``, `ingress: {template: b.example.com}, job: {`+numbers("out", "id")+`}`)
	d.awaitReason("OrphanedPods", "delete old")
	s.must(plane.client.Delete(s.ctx, pod))
	d.awaitReason("SecretTerminating", "numbers-secret")
	s.must(plane.client.Patch(s.ctx, secret, client.RawPatch(types.MergePatchType, []byte(`{"metadata": {"finalizers": null}}`))))
	d.awaitReason("KubernetesError", "cannot apply the Ingress")
	d.patch(`ingress: null`).stable()
	s.must(s.get("numbers", ingress))

	// Here the garbage collector does not wait for the finalizer.
	object, _ := d.object()
	s.must(plane.client.Delete(s.ctx, object, client.PropagationPolicy(metav1.DeletePropagationForeground)))
	d.awaitGone()
}

// FLINK-35857: a failed job was restarted from its initial savepoint. FLINK-30437: a job was started empty when its metadata had gone.
func TestNewestStateOrNone(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	job := `upgradeMode: last-state, ` + numbers("out", "id")
	first := s.deployment("first", ``, `job: {`+job+`}`)
	first.stable()
	initial := first.patch(`job: {upgradeMode: savepoint, state: suspended}`).awaitReason("Suspended", "").JobStatus.UpgradeSavepointPath

	d := s.deployment("second", `restart-strategy.type: none`, `job: {initialSavepointPath: `+initial+`-typo, `+job+`}`)
	d.awaitReason("JobRefused", "-typo")
	now := d.patch(`job: {initialSavepointPath: ` + initial + `}`).stable()
	s.checkNumbers("out")
	plane.kubelet.signal(syscall.SIGKILL, s.namespace, now.Operator.Target+"-taskmanager")
	d.awaitReason("JobFailed", "")
	failed := now.JobStatus.JobID
	now = d.patch(`flinkConfiguration: {kubernetes.operator.job.restart.failed: true}`).resumed(now)
	if from := now.JobStatus.UpgradeSavepointPath; !strings.Contains(from, failed+"/chk-") {
		t.Errorf("job %s has failed, and was resumed from %s", failed, from)
	}
	s.checkNumbers("out")

	// The pods and the checkpoints vanish together.
	dir := now.Operator.Run.Directory
	plane.kubelet.signal(syscall.SIGSTOP, s.namespace, "second")
	s.must(os.Rename(dir, dir+".away"))
	for _, p := range s.pods("") {
		s.must(plane.client.Delete(s.ctx, &p, client.GracePeriodSeconds(1)))
	}
	d.awaitReason("StateMissing", dir)
	d.patch(`job: {`+numbers("out", "id + 0 * id")+`}`).awaitReason("StateMissing", dir)
	if jobs, err := d.weir().Jobs(s.ctx); err != nil || len(jobs) > 0 {
		t.Errorf("a job was started without its state: %+v, %v", jobs, err)
	}
	s.must(os.Rename(dir+".away", dir))
	d.resumed(now)
	s.checkNumbers("out")
}

func TestNoCapacity(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.must(addMachine(s.namespace, 2, true))
	const place = `podTemplate: {spec: {nodeSelector: {machine: $NS}, tolerations: [{key: reserved, operator: Exists}]}}`
	d := s.deployment("ledger", `weir.operator.surge.timeout: 2 s`, `jobManager: {`+place+`}, taskManager: {`+place+`},
  job: {entryClass: ledger, parallelism: 2, upgradeMode: last-state, `+ledgerArgs("out", 200)+`}`)
	d.awaitReason("NoCapacity", "Too many pods")
	s.must(addMachine(s.namespace, 3, true))
	now := d.stable()

	// There is no room for a second cluster, so the first makes room.
	d.patch(`image: "weir:2"`).awaitReason("NoCapacity", "Too many pods")
	now = d.resumed(now)
	if waiting := d.patch(`job: {parallelism: 3}`).awaitReason("NoCapacity", ""); waiting.JobStatus.JobID != now.JobStatus.JobID {
		t.Errorf("the job was stopped although its successor has no slots: %+v", waiting.JobStatus)
	}
	d.patch(`job: {parallelism: 2}`).finishLedger("out")
}

// With three JobManagers, the cluster outlives one of them, and is replaced when it loses two.
func TestThreeJobManagers(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	d := s.deployment("numbers", ``, `jobManager: {replicas: 2}, job: {upgradeMode: last-state, `+numbers("out", "id")+`}`)
	before := d.stable()
	s.awaitPods(pods.JobManager, 3)
	s.checkNumbers("out")
	wait.Elapse(2 * time.Second) // the leader gives new members their votes once a second
	leader := s.pods(pods.JobManager)[0]
	s.must(plane.client.Delete(s.ctx, &leader, client.GracePeriodSeconds(0)))
	s.checkNumbers("out")
	s.checkNumbers("out")
	s.awaitPods(pods.JobManager, 3)
	if now := d.stable(); now.JobStatus.JobID != before.JobStatus.JobID {
		t.Errorf("the job was submitted again:\n%s", d.events())
	}
	// If the first is replaced before the second is gone, the loss of the majority shows only as the lack of a leader.
	d.patch(`flinkConfiguration: {weir.operator.leader.timeout: 5 s}`)
	for _, p := range s.pods(pods.JobManager)[1:] {
		s.must(plane.client.Delete(s.ctx, &p, client.GracePeriodSeconds(0)))
	}
	d.resumed(before)
	s.checkNumbers("out")
}

// FLINK-39271: a session job could not be deleted without its cluster. Here the resources, their pods and the secrets go at once.
func TestNamespaceDeleted(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.deployment("session", ``, ``)
	all := []*subject{
		s.sessionJob("job", "session", `upgradeMode: savepoint, `+numbers("job", "id")),
		s.deployment("own", `kubernetes.operator.job.savepoint-on-deletion: true`, `job: {upgradeMode: savepoint, `+numbers("own", "id")+`}`),
	}
	for _, r := range all {
		r.stable()
	}
	_, err := shell(s.expand("kubectl delete namespace $NS --wait=false"), "")
	s.must(err)
	for _, r := range append(all, &subject{s, "WeirDeployment", "session"}) {
		r.awaitGone()
	}
}

func TestSavepointOnDeletion(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	job := `upgradeMode: last-state, ` + numbers("out", "id")
	d := s.deployment("numbers", `kubernetes.operator.job.savepoint-on-deletion: true`, `job: {`+job+`}`)
	d.stable()
	d.delete()
	d.awaitGone()
	_, after, _ := strings.Cut(d.events(), "is STOPPED; its state is in ")
	savepoint, _, _ := strings.Cut(after, "\n")
	s.deployment("numbers", ``, `job: {initialSavepointPath: "`+savepoint+`", `+job+`}`).stable()
	s.checkNumbers("out")
}

// A JobManager whose process is restarted finds its metadata in the pod. One that hangs is replaced with its cluster.
func TestJobManagerDiesAndHangs(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	d := s.deployment("numbers", ``, `job: {upgradeMode: last-state, `+numbers("out", "id")+`}`)
	before := d.stable()
	jobManager := before.Operator.Target + "-jobmanager"
	plane.kubelet.signal(syscall.SIGKILL, s.namespace, jobManager)
	s.checkNumbers("out")
	s.checkNumbers("out")
	if d.stable().JobStatus.JobID != before.JobStatus.JobID {
		t.Errorf("the job was submitted again:\n%s", d.events())
	}
	d.patch(`flinkConfiguration: {weir.operator.leader.timeout: 1 s}`).stable()
	plane.kubelet.signal(syscall.SIGSTOP, s.namespace, jobManager)
	if d.resumed(before); !strings.Contains(d.events(), "no JobManager has been ready") {
		t.Error(d.events())
	}
	s.checkNumbers("out")
}

func TestQuota(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	quota := s.create(`{apiVersion: v1, kind: ResourceQuota, metadata: {name: small}, spec: {hard: {pods: "1"}}}`)
	d := s.deployment("numbers", ``, `job: {`+numbers("out", "id")+`}`)
	d.awaitReason("NoCapacity", "exceeded quota")
	s.must(plane.client.Delete(s.ctx, quota))
	d.stable()
}
