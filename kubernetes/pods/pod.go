package pods

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/weirstream/weir/kubernetes/api"
	"github.com/weirstream/weir/kubernetes/spec"
)

// The labels of a pod, and the values of RoleLabel.
const (
	DeploymentLabel = api.Group + "/deployment"
	ClusterLabel    = api.Group + "/cluster"
	RoleLabel       = api.Group + "/role"

	JobManager  = "jobmanager"
	TaskManager = "taskmanager"
)

const (
	// SettingsAnnotation holds a pod's settings file, and SeedsAnnotation the addresses that it joins.
	SettingsAnnotation = api.Group + "/settings"
	SeedsAnnotation    = api.Group + "/seeds"

	// SecretKey is the key of the cluster secret in its Secret.
	SecretKey = "secret"
	// RESTPort is the port of the web UI and the API.
	RESTPort = 8081

	gossipPort = "7946"
	// user is the unprivileged user of Weir's image.
	user = 65532
	// memoryShare, in percent of the container's limit, leaves room for what the garbage collector does not manage.
	memoryShare = 90
	// singleSlots is the number of slots of a cluster that is one pod. It cannot grow, so it has more than its jobs will ask for.
	singleSlots = 256

	dataDir, settingsDir, secretDir = "/var/lib/weir", "/etc/weir/settings", "/etc/weir/secret"
)

// SecretName is the name of the Secret with the cluster secret of a deployment, or with the copy of one of its clusters.
func SecretName(of string) string { return of + "-secret" }

// Meta is the metadata of an object that belongs to d, and is deleted with it.
func Meta(d *api.WeirDeployment, name string) metav1.ObjectMeta {
	return metav1.ObjectMeta{
		Name: name, Namespace: d.Namespace,
		Labels: map[string]string{DeploymentLabel: d.Name, "app.kubernetes.io/name": "weir", "app.kubernetes.io/managed-by": "weir-operator"},
		OwnerReferences: []metav1.OwnerReference{{
			APIVersion: api.GroupVersion.String(), Kind: "WeirDeployment", Name: d.Name, UID: d.UID, Controller: new(true),
		}},
	}
}

// Name is the name of a pod. Creating it twice fails, which makes a stale list of pods harmless.
func Name(cluster, role string, index int) string {
	return fmt.Sprintf("%s-%s-%d", cluster, role, index)
}

// New builds a pod of cluster c. It joins the JobManagers with the IP addresses in seeds; without any it founds the cluster.
// secret names the Secret with the cluster secret.
func New(d *api.WeirDeployment, c *api.Cluster, plan *spec.Cluster, role string, index int, seeds []string, secret string) *corev1.Pod {
	t := plan.TaskManager
	if role == JobManager {
		t = plan.JobManager
	}
	pod := &corev1.Pod{ObjectMeta: Meta(d, Name(c.ID, role, index)), Spec: *t.Spec.DeepCopy()}
	pod.Labels = overlay(t.Labels, pod.Labels, map[string]string{ClusterLabel: c.ID, RoleLabel: role})
	pod.Annotations = overlay(t.Annotations, map[string]string{SeedsAnnotation: strings.Join(seeds, ",")})
	pod.Spec.RestartPolicy = corev1.RestartPolicyAlways
	pod.Spec.EnableServiceLinks = cmp.Or(pod.Spec.EnableServiceLinks, new(false))
	pod.Spec.AutomountServiceAccountToken = cmp.Or(pod.Spec.AutomountServiceAccountToken, new(false))

	main := &pod.Spec.Containers[0]
	main.Args = arguments(d, c, plan, role, seeds, main.Resources.Limits.Memory().Value())
	main.Env = slices.DeleteFunc(main.Env, func(v corev1.EnvVar) bool { return v.Name == "POD_IP" })
	main.Env = append([]corev1.EnvVar{
		{Name: "POD_IP", ValueFrom: &corev1.EnvVarSource{FieldRef: &corev1.ObjectFieldSelector{FieldPath: "status.podIP"}}},
		// These also serve commands that are run with kubectl exec.
		{Name: "WEIR_SECRET_FILE", Value: secretDir + "/" + SecretKey},
		{Name: "WEIR_NODE_DATA_DIR", Value: dataDir + "/node"},
	}, main.Env...)
	main.Ports = slices.DeleteFunc(main.Ports, func(p corev1.ContainerPort) bool { return p.Name == "rest" })
	main.Ports = append(main.Ports, corev1.ContainerPort{Name: "rest", ContainerPort: RESTPort})
	main.TerminationMessagePolicy = corev1.TerminationMessageFallbackToLogsOnError
	main.StartupProbe = cmp.Or(main.StartupProbe, probe("health", 1, 120))
	main.ReadinessProbe = cmp.Or(main.ReadinessProbe, probe("ready", 2, 3))
	main.LivenessProbe = cmp.Or(main.LivenessProbe, probe("health", 10, 6))

	mount(pod, "weir-data", dataDir, corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}})
	mount(pod, "weir-tmp", "/tmp", corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}})
	mount(pod, "weir-secret", secretDir, secretVolume(secret))
	settings := secretVolume(SettingsName(c.ID))
	if !plan.FileHasSecrets {
		pod.Annotations[SettingsAnnotation] = plan.File
		field := &corev1.ObjectFieldSelector{FieldPath: "metadata.annotations['" + SettingsAnnotation + "']"}
		items := []corev1.DownwardAPIVolumeFile{{Path: settingsFile, FieldRef: field}}
		settings = corev1.VolumeSource{DownwardAPI: &corev1.DownwardAPIVolumeSource{Items: items}}
	}
	mount(pod, "weir-settings", settingsDir, settings)
	if role == JobManager && plan.JobManagers > 1 {
		spread(&pod.Spec, c.ID)
	}
	restrict(&pod.Spec)
	return pod
}

func secretVolume(name string) corev1.VolumeSource {
	return corev1.VolumeSource{Secret: &corev1.SecretVolumeSource{SecretName: name, DefaultMode: new(int32(0o440))}}
}

func overlay(layers ...map[string]string) map[string]string {
	all := map[string]string{}
	for _, l := range layers {
		maps.Copy(all, l)
	}
	return all
}

func arguments(d *api.WeirDeployment, c *api.Cluster, plan *spec.Cluster, role string, seeds []string, memory int64) []string {
	args := []string{"start", "--config", settingsDir + "/" + settingsFile}
	set := func(key, value string) { args = append(args, "-D", key+"="+value) }
	set("weir.cluster.id", c.ID)
	set("weir.bind-host", "0.0.0.0") // kubectl port-forward connects to the loopback
	set("weir.host", "$(POD_IP)")
	switch {
	case c.Store == "":
		set("taskmanager.numberOfTaskSlots", strconv.Itoa(max(singleSlots, plan.Slots*plan.MinTaskManagers)))
	case role == TaskManager:
		set("taskmanager.numberOfTaskSlots", strconv.Itoa(plan.Slots))
		fallthrough
	default:
		set("weir.node.roles", role)
		set("execution.checkpointing.dir", c.Store)
	}
	if c.Savepoints != "" {
		set("execution.checkpointing.savepoint-dir", c.Savepoints)
	}
	if len(seeds) > 0 {
		addresses := make([]string, len(seeds))
		for i, ip := range seeds {
			addresses[i] = net.JoinHostPort(ip, gossipPort)
		}
		set("weir.join", strings.Join(addresses, ","))
	}
	if service := ServiceName(d.Name); !strings.Contains(plan.File, `"weir.http.hosts"`) {
		set("weir.http.hosts", fmt.Sprintf("%s,%[1]s.%s,%[1]s.%[2]s.svc", service, d.Namespace))
	}
	if memory > 0 && !strings.Contains(plan.File, `"weir.memory.size"`) {
		set("weir.memory.size", strconv.FormatInt(memory/100*memoryShare>>20, 10)+"mb")
	}
	// Placement by load would prefer an empty pod, which is the next to be drained.
	if role == JobManager && plan.MinTaskManagers < plan.MaxTaskManagers && !choosesPlacement(plan) {
		set(spreadKey, "false")
	}
	return args
}

const spreadKey = "cluster.evenly-spread-out-slots"

// choosesPlacement reports whether the spec says how slots are placed.
func choosesPlacement(plan *spec.Cluster) bool {
	return strings.Contains(plan.File, strconv.Quote(spreadKey)) || strings.Contains(plan.File, `"taskmanager.load-balance.mode"`) ||
		slices.ContainsFunc(plan.JobManager.Spec.Containers[0].Env, func(v corev1.EnvVar) bool {
			return v.Name == "WEIR_CLUSTER_EVENLY_SPREAD_OUT_SLOTS" || v.Name == "WEIR_TASKMANAGER_LOAD_BALANCE_MODE"
		})
}

func probe(route string, period, failures int32) *corev1.Probe {
	get := &corev1.HTTPGetAction{Path: "/weir/v1/" + route, Port: intstr.FromInt32(RESTPort), Scheme: corev1.URISchemeHTTPS}
	return &corev1.Probe{ProbeHandler: corev1.ProbeHandler{HTTPGet: get}, PeriodSeconds: period, FailureThreshold: failures, TimeoutSeconds: 5}
}

// mount adds a volume to the main container. The template may supply its own volume under this name, or its own mount at this path.
func mount(pod *corev1.Pod, name, path string, source corev1.VolumeSource) {
	main := &pod.Spec.Containers[0]
	if slices.ContainsFunc(main.VolumeMounts, func(m corev1.VolumeMount) bool { return m.MountPath == path }) {
		return
	}
	main.VolumeMounts = append(main.VolumeMounts, corev1.VolumeMount{Name: name, MountPath: path, ReadOnly: source.EmptyDir == nil})
	if !slices.ContainsFunc(pod.Spec.Volumes, func(v corev1.Volume) bool { return v.Name == name }) {
		pod.Spec.Volumes = append(pod.Spec.Volumes, corev1.Volume{Name: name, VolumeSource: source})
	}
}

// restrict fills in the security settings that the template leaves open (I1).
func restrict(s *corev1.PodSpec) {
	s.SecurityContext = cmp.Or(s.SecurityContext, &corev1.PodSecurityContext{})
	pod := s.SecurityContext
	if pod.RunAsUser == nil && pod.RunAsNonRoot == nil { // runAsNonRoot alone leaves the IDs to the image or to OpenShift
		pod.RunAsUser, pod.RunAsGroup = new(int64(user)), cmp.Or(pod.RunAsGroup, new(int64(user)))
	}
	if pod.RunAsUser != nil {
		pod.FSGroup = cmp.Or(pod.FSGroup, new(int64(user))) // the group that may read the secret
		pod.FSGroupChangePolicy = cmp.Or(pod.FSGroupChangePolicy, new(corev1.FSGroupChangeOnRootMismatch))
		pod.RunAsNonRoot = cmp.Or(pod.RunAsNonRoot, new(*pod.RunAsUser != 0))
	}
	pod.SeccompProfile = cmp.Or(pod.SeccompProfile, &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault})
	for _, containers := range [][]corev1.Container{s.InitContainers, s.Containers} {
		for i := range containers {
			c := &containers[i]
			if c.SecurityContext != nil && c.Name != spec.MainContainer {
				continue
			}
			c.SecurityContext = cmp.Or(c.SecurityContext, &corev1.SecurityContext{})
			own := c.SecurityContext
			own.AllowPrivilegeEscalation = cmp.Or(own.AllowPrivilegeEscalation, own.Privileged, new(false))
			own.Capabilities = cmp.Or(own.Capabilities, &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}})
		}
	}
	main := s.Containers[0].SecurityContext
	main.ReadOnlyRootFilesystem = cmp.Or(main.ReadOnlyRootFilesystem, new(true))
}
