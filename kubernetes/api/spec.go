package api

import (
	"encoding/json"

	networkingv1 "k8s.io/api/networking/v1"
)

// The values of JobSpec.UpgradeMode.
const (
	Stateless = "stateless"
	Savepoint = "savepoint"
	LastState = "last-state"
)

// DeploymentSpec describes a cluster, with one job or as a session cluster.
type DeploymentSpec struct {
	CommonSpec  `json:",inline"`
	ClusterSpec `json:",inline"`
}

// SessionJobSpec describes a job on a session cluster.
type SessionJobSpec struct {
	CommonSpec `json:",inline"`
	// The WeirDeployment without a job, in the same namespace, that runs this job.
	DeploymentName string `json:"deploymentName" rule:"self == oldSelf;deploymentName cannot be changed: create another WeirSessionJob"`
}

// CommonSpec has the fields of both resources.
type CommonSpec struct {
	// The job. A WeirDeployment without one is a session cluster.
	Job *JobSpec `json:"job,omitempty"`
	// A new value restarts the job according to its upgradeMode, and replaces the pods of a WeirDeployment.
	RestartNonce *int64 `json:"restartNonce,omitempty"`
	// Settings of the nodes, the job and the operator, under Flink's or Weir's keys. They may be nested.
	FlinkConfiguration json.RawMessage `json:"flinkConfiguration,omitempty"`
}

// JobSpec describes a job.
type JobSpec struct {
	// The job's file, as local:///path in the JobManager's container or as an HTTP URL: a .sql file, a .py file, a pipeline
	// file (.yaml) or a Go executable.
	JarURI string `json:"jarURI,omitempty"`
	// A SQL script with one INSERT or one statement set, instead of jarURI.
	SQL string `json:"sql,omitempty"`
	// The name of a job in the executable, or without jarURI in the image's binary.
	EntryClass string `json:"entryClass,omitempty"`
	// The parameters of a Go job, as --name value or name=value, or the arguments of a Python program.
	Args []string `json:"args,omitempty"`
	// The number of subtasks of each operator.
	Parallelism int32 `json:"parallelism,omitempty"`
	// Whether the job should run. The default is running.
	State string `json:"state,omitempty" enum:"running,suspended"`
	// How the job's state is carried over a change of the spec. The default is stateless.
	UpgradeMode string `json:"upgradeMode,omitempty" enum:"stateless,savepoint,last-state"`
	// If present, the old version of the job runs until the new one has caught up.
	BlueGreen *BlueGreenSpec `json:"blueGreen,omitempty"`
	// The savepoint to start from, until the job has a checkpoint of its own.
	InitialSavepointPath string `json:"initialSavepointPath,omitempty"`
	// Allows an upgrade to drop state.
	AllowNonRestoredState bool `json:"allowNonRestoredState,omitempty"`
	// A new value takes a savepoint.
	SavepointTriggerNonce *int64 `json:"savepointTriggerNonce,omitempty"`
	// A new value takes a checkpoint.
	CheckpointTriggerNonce *int64 `json:"checkpointTriggerNonce,omitempty"`
	// A new value discards the job's state and starts it from initialSavepointPath.
	SavepointRedeployNonce *int64 `json:"savepointRedeployNonce,omitempty"`
	// Has no effect: each upgrade starts with the parallelism of the spec.
	AutoscalerResetNonce *int64 `json:"autoscalerResetNonce,omitempty"`
}

// BlueGreenSpec says when the new version of a job has caught up.
type BlueGreenSpec struct {
	// How many more records may be pending at its sources than at those of the old version. The default is 1000.
	MaxPendingRecords *int64 `json:"maxPendingRecords,omitempty"`
	// How far its watermark may be behind that of the old version. The default is 5s.
	MaxWatermarkLag string `json:"maxWatermarkLag,omitempty"`
}

// ClusterSpec has the fields that describe the pods.
type ClusterSpec struct {
	// An image whose entry point is the weir binary.
	Image           string `json:"image,omitempty"`
	ImagePullPolicy string `json:"imagePullPolicy,omitempty" enum:"Always,IfNotPresent,Never"`
	// The service account of the pods. They need no access to the Kubernetes API.
	ServiceAccount string `json:"serviceAccount,omitempty"`
	// Has no effect.
	FlinkVersion string `json:"flinkVersion,omitempty"`
	// Has no effect: the operator always creates the pods.
	Mode string `json:"mode,omitempty" enum:"native,standalone"`
	// Has no effect: set weir.log.level and weir.log.levels.
	LogConfiguration map[string]string `json:"logConfiguration,omitempty"`
	// A template for all pods. The node's container is flink-main-container.
	PodTemplate json.RawMessage `json:"podTemplate,omitempty"`
	JobManager  PodsSpec        `json:"jobManager,omitzero"`
	TaskManager TaskManagerSpec `json:"taskManager,omitzero"`
	// An Ingress for the web UI and the REST API.
	Ingress *IngressSpec `json:"ingress,omitempty"`
}

// PodsSpec describes the pods of one role.
type PodsSpec struct {
	// The number of JobManagers, or the least number of TaskManagers.
	Replicas int32 `json:"replicas,omitempty"`
	// The container's requests and limits.
	Resources json.RawMessage `json:"resources,omitempty"`
	// Flink's older form of resources: cpu, memory and ephemeralStorage.
	Resource json.RawMessage `json:"resource,omitempty"`
	// A template that is merged over spec.podTemplate.
	PodTemplate json.RawMessage `json:"podTemplate,omitempty"`
}

// TaskManagerSpec describes the TaskManager pods.
type TaskManagerSpec struct {
	PodsSpec `json:",inline"`
	// The highest number of TaskManagers. By default there is no limit.
	MaxReplicas int32 `json:"maxReplicas,omitempty"`
}

// IngressSpec describes an Ingress.
type IngressSpec struct {
	// Its host, path or both, in which {{name}} and {{namespace}} are replaced.
	Template    string                    `json:"template"`
	ClassName   string                    `json:"className,omitempty"`
	Annotations map[string]string         `json:"annotations,omitempty"`
	Labels      map[string]string         `json:"labels,omitempty"`
	TLS         []networkingv1.IngressTLS `json:"tls,omitempty"`
}
