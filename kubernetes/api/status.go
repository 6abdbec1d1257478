package api

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// Times are milliseconds since 1970, as in Flink's resources.

// The values of Status.LifecycleState. ReconciliationStatus.State is Upgrading, Deployed, RollingBack or RolledBack.
const (
	Created     = "CREATED"
	Upgrading   = "UPGRADING"
	Deployed    = "DEPLOYED"
	Stable      = "STABLE"
	Suspended   = "SUSPENDED"
	RollingBack = "ROLLING_BACK"
	RolledBack  = "ROLLED_BACK"
	Failed      = "FAILED"
	Deleting    = "DELETING"
)

// Status is the status of both resources.
type Status struct {
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// CREATED, UPGRADING, DEPLOYED, STABLE, SUSPENDED, ROLLING_BACK, ROLLED_BACK, FAILED or DELETING.
	LifecycleState string `json:"lifecycleState,omitempty"`
	// What is wrong, if anything is.
	Error string `json:"error,omitempty"`
	// Ready, Running, SpecValid, and after an outage APIServerReachable.
	Conditions []metav1.Condition `json:"conditions,omitempty"`
	// READY, DEPLOYING, ERROR or MISSING.
	JobManagerDeploymentStatus string               `json:"jobManagerDeploymentStatus,omitempty"`
	TaskManager                TaskManagerStatus    `json:"taskManager,omitzero"`
	JobStatus                  JobStatus            `json:"jobStatus,omitzero"`
	ReconciliationStatus       ReconciliationStatus `json:"reconciliationStatus,omitzero"`
	// The operator's record of what it has started. It is not an API: do not edit it.
	Operator Record `json:"operator,omitzero"`
}

// TaskManagerStatus counts the TaskManager pods of the current cluster.
type TaskManagerStatus struct {
	LabelSelector string `json:"labelSelector,omitempty"`
	Replicas      int32  `json:"replicas,omitempty"`
}

// JobStatus describes the job.
type JobStatus struct {
	JobID   string `json:"jobId,omitempty"`
	JobName string `json:"jobName,omitempty"`
	// Flink's name of the job's state, or RECONCILING while it is unknown.
	State string `json:"state,omitempty"`
	// The savepoint or checkpoint that the job resumes from, or has resumed from.
	UpgradeSavepointPath string         `json:"upgradeSavepointPath,omitempty"`
	SavepointInfo        SavepointInfo  `json:"savepointInfo,omitzero"`
	CheckpointInfo       CheckpointInfo `json:"checkpointInfo,omitzero"`
}

// SavepointInfo describes savepoints.
type SavepointInfo struct {
	// The last savepoint that savepointTriggerNonce has asked for.
	LastSavepoint Snapshot `json:"lastSavepoint,omitzero"`
}

// CheckpointInfo describes checkpoints.
type CheckpointInfo struct {
	// The newest checkpoint that the operator has seen.
	LastCheckpoint Snapshot `json:"lastCheckpoint,omitzero"`
}

// Snapshot is a savepoint or checkpoint.
type Snapshot struct {
	Location  string `json:"location,omitempty"`
	TimeStamp int64  `json:"timeStamp,omitempty"`
	// The last value of the trigger nonce that has been served.
	TriggerNonce *int64 `json:"triggerNonce,omitempty"`
}

// ReconciliationStatus says which spec is deployed.
type ReconciliationStatus struct {
	// UPGRADING, DEPLOYED, ROLLING_BACK or ROLLED_BACK.
	State string `json:"state,omitempty"`
	// The time from which the readiness timeout counts.
	ReconciliationTimestamp int64 `json:"reconciliationTimestamp,omitempty"`
	// The last valid spec, as JSON.
	LastReconciledSpec string `json:"lastReconciledSpec,omitempty"`
	// The last spec whose job has completed a checkpoint, as JSON. A rollback returns to it.
	LastStableSpec string `json:"lastStableSpec,omitempty"`
	RollbackReason string `json:"rollbackReason,omitempty"`
}

// Record is all that an operator needs to continue after a crash.
type Record struct {
	// Clusters are those that may have pods, the oldest first. Target is the ID of the one for new jobs.
	Clusters []Cluster `json:"clusters,omitempty"`
	Target   string    `json:"target,omitempty"`
	// MakeRoom says that the target lacks capacity until the other clusters are gone.
	MakeRoom bool `json:"makeRoom,omitempty"`
	// Run is the job. Other is the second job of a blue/green upgrade: first the new version, and after the switch the old one.
	Run   *Run `json:"run,omitempty"`
	Other *Run `json:"other,omitempty"`
	// Restore is the state that Run began with, or that the next one begins with. It is nil until a job has left state behind.
	Restore *Restore `json:"restore,omitempty"`
	Retry   *Retry   `json:"retry,omitempty"`
	// Previous is the last job that has ended, if its cluster may still know it. The next job there continues its history.
	Previous *EndedJob `json:"previous,omitempty"`
	// RedeployNonce is the last JobSpec.SavepointRedeployNonce that has been served.
	RedeployNonce *int64 `json:"redeployNonce,omitempty"`
	// Ingress says that the operator has applied one.
	Ingress bool `json:"ingress,omitempty"`
}

// EndedJob is the ID of a job, and that of its cluster.
type EndedJob struct {
	ID      string `json:"id"`
	Cluster string `json:"cluster"`
}

// The values of Cluster.Phase, in their only order.
const (
	Starting = "Starting"
	Running  = "Running"
	Stopping = "Stopping"
)

// Cluster is a set of pods with one spec. An ID is never used again.
type Cluster struct {
	ID    string `json:"id"`
	Phase string `json:"phase"`
	// Lost says why a Stopping cluster was given up, unless it was simply not needed any more.
	Lost string `json:"lost,omitempty"`
	// Spec is the JSON that its pods are made from, and Version the hash of the part that describes them.
	Spec    string `json:"spec"`
	Version string `json:"version"`
	// Store is its checkpoint directory, which no other cluster writes to. It is empty if checkpoints end with the pod.
	Store      string `json:"store,omitempty"`
	Savepoints string `json:"savepoints,omitempty"`
	// Since when no JobManager has been ready, pods have lacked capacity, and TaskManagers have been surplus.
	DownSince    int64 `json:"downSince,omitempty"`
	CrowdedSince int64 `json:"crowdedSince,omitempty"`
	SurplusSince int64 `json:"surplusSince,omitempty"`
	// Unmanaged are the running jobs of a session cluster that have no WeirSessionJob, as last seen.
	Unmanaged []UnmanagedJob `json:"unmanaged,omitempty"`
}

// UnmanagedJob is a job that was submitted by hand.
type UnmanagedJob struct {
	ID   string `json:"id"`
	Name string `json:"name"`
}

// Lost is the Run.State of a job that its cluster cannot report on any more, and that certainly does not run.
const Lost = "LOST"

// Run is one submission of a job.
type Run struct {
	ID      string `json:"id"`
	Key     string `json:"key"`
	Cluster string `json:"cluster"`
	Version string `json:"version"`
	// State is Weir's state of the job, or Lost. It is empty until the cluster has confirmed the submission, last sent at Sent.
	State  string `json:"state,omitempty"`
	Reason string `json:"reason,omitempty"`
	Sent   int64  `json:"sent,omitempty"`
	// Directory has its checkpoints, and StopDirectory the savepoint that it stops with.
	Directory     string `json:"directory,omitempty"`
	StopDirectory string `json:"stopDirectory,omitempty"`
	// Checkpoint is the ID of the newest checkpoint that was seen. Final is the one to resume from, once the job has ended.
	Checkpoint int64  `json:"checkpoint,omitempty"`
	Final      string `json:"final,omitempty"`
	// Graph describes the stateful operators of a SQL job, as compressed JSON.
	Graph []byte `json:"graph,omitempty"`
	// Ending is the upgrade mode by which the operator ends the job. StopFailed says that its savepoint has failed.
	Ending     string `json:"ending,omitempty"`
	StopFailed bool   `json:"stopFailed,omitempty"`
	Suspended  bool   `json:"suspended,omitempty"`
	// From is the state that the new version of a blue/green upgrade began with.
	From *Restore `json:"from,omitempty"`
	// Change is its replacement by the leader, until that has ended. Declined is a version that the leader is not asked for again.
	Change   *Change `json:"change,omitempty"`
	Declined string  `json:"declined,omitempty"`
	// Redeploy is the savepointRedeployNonce that one of the Heirs has served, if it has run.
	Redeploy *int64 `json:"redeploy,omitempty"`
	// Heirs are the jobs that a lost change may have started, the last first. Their state is newer than this job's.
	Heirs []Run `json:"heirs,omitempty"`
}

// Change is the replacement of a job by the leader of its cluster.
type Change struct {
	ID string `json:"id"`
	// Phase is the leader's. It is empty until the leader has confirmed the request.
	Phase string `json:"phase,omitempty"`
	// Own says that the operator has asked for the change, and Withdrawn that it has asked to undo it.
	Own       bool `json:"own,omitempty"`
	Withdrawn bool `json:"withdrawn,omitempty"`
	// Mode is the upgrade mode by which the old version ends. NoRollback says that the leader keeps a new version that fails.
	Mode       string `json:"mode,omitempty"`
	NoRollback bool   `json:"noRollback,omitempty"`
	// NoCheckpoint says that the old version is cancelled without one more checkpoint.
	NoCheckpoint bool `json:"noCheckpoint,omitempty"`
	// Initial is the initialSavepointPath, if that applies to the new version. Redeploy is the savepointRedeployNonce that it serves.
	Initial  *string `json:"initial,omitempty"`
	Redeploy *int64  `json:"redeploy,omitempty"`
	// Next is the new version.
	Next Run `json:"next"`
}

// Restore is state to start a job from. Without a Path, the job starts empty.
type Restore struct {
	Path string `json:"path,omitempty"`
	// Version and Graph are those of the job that wrote it.
	Version string `json:"version,omitempty"`
	Graph   []byte `json:"graph,omitempty"`
}

// Retry delays the next submission of a version that has failed.
type Retry struct {
	Version string `json:"version"`
	At      int64  `json:"at"`
	Count   int64  `json:"count"`
	Reason  string `json:"reason"`
	Message string `json:"message"`
}

// Changing reports whether the leader may be replacing the job.
func (r *Run) Changing() bool { return r != nil && r.Change != nil }

// Ended reports whether the job certainly does not run, and no change starts another version. It is true for no job at all.
func (r *Run) Ended() bool { return r.Terminal() && !r.Changing() }

// Terminal is Ended for this version alone.
func (r *Run) Terminal() bool {
	if r == nil {
		return true
	}
	switch r.State {
	case "FINISHED", "STOPPED", "CANCELLED", "FAILED", Lost:
		return true
	}
	return false
}

// Cluster returns the cluster with this ID, or nil.
func (r *Record) Cluster(id string) *Cluster {
	for i := range r.Clusters {
		if r.Clusters[i].ID == id {
			return &r.Clusters[i]
		}
	}
	return nil
}

// Uses reports whether one of the jobs may run on this cluster.
func (r *Record) Uses(cluster string) bool {
	return !r.Run.Ended() && r.Run.Cluster == cluster || !r.Other.Ended() && r.Other.Cluster == cluster
}
