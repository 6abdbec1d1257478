package pods

import (
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/weirstream/weir/kubernetes/api"
	"github.com/weirstream/weir/kubernetes/spec"
)

func build(t *testing.T, template string, seeds ...string) *corev1.Pod {
	t.Helper()
	plan, err := spec.Parse("orders", `{"image": "weir", "flinkConfiguration": {"state.checkpoints.dir": "s3://b"},
		"taskManager": {"resource": {"memory": "1000m"}}, "podTemplate": `+template+`}`)
	if err != nil {
		t.Fatal(err)
	}
	d := &api.WeirDeployment{}
	d.Name, d.Namespace = "orders", "shop"
	return New(d, &api.Cluster{ID: "orders-x", Store: "s3://b/shop/orders-x"}, plan.Cluster, TaskManager, 2, seeds, "orders-x-secret")
}

func TestPod(t *testing.T) {
	p := build(t, `{"metadata": {"labels": {"`+RoleLabel+`": "other"}}}`, "10.0.0.1", "fd00::1")
	main := p.Spec.Containers[0]
	for _, want := range []string{"weir.join=10.0.0.1:7946,[fd00::1]:7946", "weir.node.roles=taskmanager", "weir.memory.size=900mb"} {
		if !strings.Contains(strings.Join(main.Args, " "), want) {
			t.Errorf("%v lacks %s", main.Args, want)
		}
	}
	if p.Name != "orders-x-taskmanager-2" || p.Labels[RoleLabel] != TaskManager {
		t.Errorf("%+v", p.ObjectMeta)
	}
	if s := p.Spec.SecurityContext; !*s.RunAsNonRoot || *s.RunAsUser != user || *s.FSGroup != user || *p.Spec.AutomountServiceAccountToken ||
		!*main.SecurityContext.ReadOnlyRootFilesystem || *main.SecurityContext.AllowPrivilegeEscalation {
		t.Errorf("%s", api.JSON(p.Spec))
	}
}

func TestTemplateHasTheLastWord(t *testing.T) {
	p := build(t, `{"spec": {"securityContext": {"runAsNonRoot": true}, "volumes": [{"name": "weir-data", "hostPath": {"path": "/ssd"}}]}}`)
	if s := p.Spec.SecurityContext; s.RunAsUser != nil || s.FSGroup != nil || len(p.Spec.Volumes) != 4 || p.Spec.Volumes[0].HostPath == nil {
		t.Errorf("%s", api.JSON(p.Spec))
	}
}

func TestStatusAfterTrim(t *testing.T) {
	p := build(t, `{}`, "10.0.0.1")
	Trim(p)
	if !Stranded(p, []string{"10.0.0.2"}) || Stranded(p, []string{"10.0.0.2", "10.0.0.1"}) || Stranded(p, nil) {
		t.Error("a pod is stranded exactly if there are JobManagers, and it knows none of them")
	}
	p.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: spec.MainContainer, Ready: true}, {Name: "sidecar"}}
	p.Status.Conditions = []corev1.PodCondition{{Type: corev1.ContainersReady, Status: "False"}, {Type: corev1.PodReady, Status: "False"}}
	if !Ready(p) || Stranded(p, []string{"10.0.0.2"}) {
		t.Error("the sidecar counts")
	}
	if p.Status.Conditions[0].Status = "True"; Ready(p) || !Unreachable(p) {
		t.Error("a pod on a lost machine is ready")
	}
}

func TestClusterThatShrinksFillsItsPods(t *testing.T) {
	for _, c := range []struct {
		settings, taskManager string
		fills                 bool
	}{
		{"", "", true}, {"", `"replicas": 2, "maxReplicas": 3`, true}, {"", `"replicas": 3, "maxReplicas": 3`, false},
		{`, "cluster.evenly-spread-out-slots": true`, "", false}, {`, "taskmanager.load-balance.mode": "SLOTS"`, "", false},
	} {
		plan, err := spec.Parse("orders", `{"image": "weir", "flinkConfiguration": {"state.checkpoints.dir": "s3://b"`+c.settings+
			`}, "taskManager": {`+c.taskManager+`}}`)
		if err != nil {
			t.Fatal(err)
		}
		args := arguments(&api.WeirDeployment{}, &api.Cluster{Store: "s3://b"}, plan.Cluster, JobManager, nil, 0)
		if slices.Contains(args, spreadKey+"=false") != c.fills {
			t.Errorf("%+v: %v", c, args)
		}
	}
}
