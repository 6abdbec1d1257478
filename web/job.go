package web

import "github.com/weirstream/weir/flow"

// Times are milliseconds since the epoch, 0 where it has not come to it; durations are milliseconds, sizes bytes.

// JobState is the state of a job in the words of package scheduler: CREATED, WAITING_FOR_SLOTS, DEPLOYING, RUNNING,
// RESTARTING, DRAINING, STOPPING, COMMITTING, CANCELLING, FAILING, FINISHED, STOPPED, CANCELLED, FAILED.
type JobState string

// Terminal reports whether nothing will happen to the job any more.
func (s JobState) Terminal() bool {
	return s == "FINISHED" || s == "STOPPED" || s == "CANCELLED" || s == "FAILED"
}

// Job is one job, running or ended.
type Job struct {
	ID   string `json:"id"`
	Name string `json:"name"`
	// FlinkID is ID in 32 hex digits, as Flink's tools want it. The API fills it in.
	FlinkID string   `json:"flink-id" schema:"hexID"`
	State   JobState `json:"state"`
	// Owner is a user, or group: and the name of a team; "" on a cluster without users.
	Owner string `json:"owner,omitempty"`
	// Author has submitted this version of the job, if that was not its owner.
	Author string `json:"author,omitempty"`
	// Origin is the id of the job's first version, and Version the number of this one. The first has neither.
	Origin  string `json:"origin,omitempty"`
	Version int    `json:"version,omitempty"`
	// ReplacedBy is the id of the job's current version, if this is another one that has ended. Only lists of jobs have it.
	ReplacedBy string `json:"replaced-by,omitempty"`
	// Change is the id of the change in progress that ends or has started this version.
	Change string `json:"change,omitempty"`
	// Reason says why the job waits, restarts or has failed; "" otherwise.
	Reason string `json:"reason,omitempty"`
	// Lost marks a job that has failed only because the metadata lost its record. It can be resumed from its checkpoints.
	Lost        bool      `json:"lost,omitempty"`
	Started     flow.Time `json:"started" schema:"time"`
	Ended       flow.Time `json:"ended" schema:"time"`
	Changed     flow.Time `json:"changed" schema:"time"` // the last change of State
	Parallelism int       `json:"parallelism"`
	// MaxParallelism is the number of key groups.
	MaxParallelism int `json:"max-parallelism"`
	// Attempt is the highest of any region, Restarts how often a region was restored after a failure.
	Attempt  int64 `json:"attempt"`
	Restarts int64 `json:"restarts"`
	// Fingerprint is that of the job's graph.
	Fingerprint string `json:"fingerprint,omitempty"`
	// Tasks counts subtasks by state.
	Tasks TaskCounts `json:"tasks"`
	// Entered says when the job first came into a state, by its name.
	Entered  map[JobState]flow.Time `json:"entered,omitempty"`
	Config   JobConfig              `json:"config"`
	Vertices []Vertex               `json:"vertices,omitempty"` // in topological order
	Edges    []Edge                 `json:"edges,omitempty"`
	Failures []Failure              `json:"failures,omitempty"` // the newest first, bounded by the Cluster
	// Fallback is the latest time that the job went back past a damaged checkpoint.
	Fallback *Fallback `json:"fallback,omitempty"`
	// Progress is there while a bounded job runs, Latency once a checkpoint has completed.
	Progress *InputProgress `json:"progress,omitempty"`
	Latency  *Latency       `json:"latency,omitempty"`
	// Delivery is there while the job has uncommitted records, a failing sink or a replication slot. Lists of jobs leave it out.
	Delivery *Delivery `json:"delivery,omitempty"`
	// Usage is there while subtasks of the job run, also in lists of jobs. Programs that were built with release 0.5 report zeros.
	Usage *JobUsage `json:"usage,omitempty"`
	// TablesRead are the SQL tables that it scans or looks up, as catalog.database.table.
	TablesRead    []string `json:"tables-read,omitempty"`
	TablesWritten []string `json:"tables-written,omitempty"` // those that it writes
	// Table has the catalog, the database and the name of the materialized table that the job is named after. Lists of jobs leave it out.
	Table []string `json:"table,omitempty"`
	// StoppedTables are the tables that a running pipeline no longer copies.
	StoppedTables []PipelineTable `json:"stopped-tables,omitempty"`
}

// TaskCounts counts subtasks by Flink's states.
type TaskCounts struct {
	Created      int `json:"created"`
	Scheduled    int `json:"scheduled"` // wait for a slot
	Deploying    int `json:"deploying"`
	Initializing int `json:"initializing"` // restore their state
	Running      int `json:"running"`
	Finished     int `json:"finished"`
	Canceling    int `json:"canceling"`
	Canceled     int `json:"canceled"`
	Failed       int `json:"failed"`
}

// Total is the number of subtasks.
func (c TaskCounts) Total() int {
	return c.Created + c.Scheduled + c.Deploying + c.Initializing + c.Running + c.Finished + c.Canceling + c.Canceled + c.Failed
}

// JobConfig is how a job was submitted and what it does about failures.
type JobConfig struct {
	RestartStrategy string `json:"restart-strategy"`
	// Params are those the job was submitted with.
	Params map[string]string `json:"params,omitempty"`
	// Program is the job's name in its program; Job.Name may be another one.
	Program string `json:"program,omitempty"`
	// Executable is the digest of the program that has the job; "" is the binary of the nodes.
	Executable string `json:"executable,omitempty"`
	// Settings are those of this job alone.
	Settings map[string]string `json:"settings,omitempty"`
	// RescaledSingly says that some operators have been given a parallelism of their own, which no submission can ask for.
	RescaledSingly bool `json:"rescaled-singly,omitempty"`
	// FromSavepoint is where it was restored from at its submission.
	FromSavepoint string `json:"from-savepoint,omitempty"`
}

// Vertex is a chain of operators that runs as Parallelism subtasks.
type Vertex struct {
	// ID is unique in the job; FlinkID is it in 32 hex digits, filled in by the API.
	ID      string `json:"id"`
	FlinkID string `json:"flink-id" schema:"hexID"`
	Name    string `json:"name"`
	// Title is what people call it, such as "join of orders and customers". Unlike Name, it may change between releases.
	Title string `json:"title,omitempty"`
	// Group is the slot sharing group.
	Group          string    `json:"slot-sharing-group"`
	Parallelism    int       `json:"parallelism"`
	MaxParallelism int       `json:"max-parallelism"`
	Subtasks       []Subtask `json:"subtasks"` // by index
	// Operators are its chain, upstream first; none while no subtask runs.
	Operators []Operator `json:"operators,omitempty"`
	// Titles say what its SQL operators do, such as "aggregate by city". They may change between releases.
	Titles []string `json:"titles,omitempty"`
	// Writes are the tables that it writes, as catalog.database.table.
	Writes []string `json:"writes,omitempty"`
}

// SubtaskState is Flink's: CREATED, SCHEDULED, DEPLOYING, INITIALIZING, RUNNING, FINISHED, CANCELING, CANCELED, FAILED.
type SubtaskState string

// Subtask is one parallel instance, over all its attempts.
type Subtask struct {
	Index   int          `json:"index"`
	State   SubtaskState `json:"state"`
	Attempt int64        `json:"attempt"`
	// TaskManager is the id of where it runs, Host its address; "" while it has no slot.
	TaskManager string    `json:"taskmanager"`
	Host        string    `json:"host"`
	PID         string    `json:"pid,omitempty"`
	Started     flow.Time `json:"started"`
	Ended       flow.Time `json:"ended"`
	// RecordsIn, RecordsOut and the bytes of frames to and from other processes.
	RecordsIn  int64 `json:"records-in"`
	RecordsOut int64 `json:"records-out"`
	BytesIn    int64 `json:"bytes-in"`
	BytesOut   int64 `json:"bytes-out"`
	PerSecond  Rates `json:"per-second"`
	// Recent are the rates of the last seconds.
	Recent Rates `json:"recent"`
	// Written counts the records that its sinks have taken.
	Written          int64   `json:"written,omitempty"`
	WrittenPerSecond float64 `json:"written-per-second,omitempty"`
	// Inbox frames wait, of InboxLimit that can.
	Inbox      int `json:"inbox-frames"`
	InboxLimit int `json:"inbox-limit"`
	// Busy and Backpressured are shares of the recent time, 0 to 1; the rest is idle.
	Busy          float64 `json:"busy"`
	Backpressured float64 `json:"backpressured"`
	// BusyTime and BackpressuredTime are totals in milliseconds.
	BusyTime          int64 `json:"busy-time"`
	BackpressuredTime int64 `json:"backpressured-time"`
	// Watermark is flow.MinTime while none has come, flow.MaxTime at the end of input.
	Watermark   flow.Time `json:"watermark"`
	LateDropped int64     `json:"late-dropped"`
	Rejected    int64     `json:"rejected"`
	// Idle: its event time holds nobody back.
	Idle bool `json:"idle"`
	// Splits that it reads, the least far in event time first, and how many there are beside these.
	Splits     []Split `json:"splits,omitempty"`
	MoreSplits int     `json:"more-splits,omitempty"`
	// Waits are its steps that go by event time.
	Waits []StepWaits `json:"waits,omitempty"`
	// RejectReason is where the first rejected input is, and why; "" for none.
	RejectReason string `json:"reject-reason,omitempty"`
	// HotKeys are the five most frequent keys of its recent records at most, the busiest first. Like RejectReason, they
	// are only for users who may read the job's state or traces.
	HotKeys []HotKey `json:"hot-keys,omitempty"`
	// CostlyKeys has at most one key for each operator. It is only for the same users as HotKeys.
	CostlyKeys []CostlyKey `json:"costly-keys,omitempty"`
	// KeyedStates are its states that have been used. A state without a disk has only Memory: its encoded size in the last checkpoint.
	KeyedStates []KeyedState `json:"keyed-states,omitempty"`
}

// KeyedState is the figures of one state of a subtask, since the attempt began.
type KeyedState struct {
	Operator string `json:"operator"` // its UID
	State    string `json:"state"`
	Memory   int64  `json:"memory-bytes"`
	Disk     int64  `json:"disk-bytes"`
	Pending  int64  `json:"pending-bytes"` // that wait to be written to disk
	Remote   int64  `json:"remote-bytes"`  // bytes that only the checkpoint store has
	Lookups  int64  `json:"lookups"`
	// DiskReads are the look-ups that found their key on disk and not in memory.
	DiskReads int64 `json:"disk-reads"`
}

// HotKey is a key that many records of a subtask have.
type HotKey struct {
	// Key is JSON, cut off.
	Key string `json:"key"`
	// Share of the subtask's records, 0 to 1, in a sample of 512.
	Share float64 `json:"share"`
}

// CostlyKey is a key for which one changed row has made a SQL operator read 10,000 stored rows or more.
type CostlyKey struct {
	// Operator is the name of that operator.
	Operator string `json:"operator"`
	// Key is JSON, cut off. It is [] for an operator without a key.
	Key string `json:"key"`
	// Rows is how many rows the operator has read.
	Rows int64 `json:"rows"`
	// At is when it has read them.
	At flow.Time `json:"at" schema:"time"`
}

// Rates are means of the last minute, a second.
type Rates struct {
	RecordsIn  float64 `json:"records-in"`
	RecordsOut float64 `json:"records-out"`
	BytesIn    float64 `json:"bytes-in"`
	BytesOut   float64 `json:"bytes-out"`
	// Read is the records of a source, before its chain drops or copies any.
	Read float64 `json:"read,omitempty"`
}

// Edge is an exchange between two vertices.
type Edge struct {
	From string `json:"from"`
	To   string `json:"to"`
	// Ship is how records are spread: FORWARD, HASH, REBALANCE, BROADCAST and so on.
	Ship string `json:"ship"`
	// Input is the input of To that it leads to: 1 for the right side of a join.
	Input int `json:"input,omitempty"`
}

// Failure is why a region was restarted, or why the job has failed.
type Failure struct {
	Time flow.Time `json:"time" schema:"time"`
	// Cause is the first line, Stack the rest; both as the process said them.
	Cause       string `json:"cause"`
	Stack       string `json:"stack,omitempty"`
	Region      int    `json:"region"`
	Attempt     int64  `json:"attempt"`
	Task        string `json:"task,omitempty"`       // such as "window (2/4)"
	TaskTitle   string `json:"task-title,omitempty"` // the same with the title of its vertex
	TaskManager string `json:"taskmanager,omitempty"`
	Host        string `json:"host,omitempty"`
}

// Fallback says that a job was restored from an older checkpoint than one that it had committed, so output may be duplicated.
type Fallback struct {
	Time  flow.Time `json:"time" schema:"time"`
	Cause string    `json:"cause"`
}

// Undeleted describes a job's old checkpoints that the store has refused to delete.
type Undeleted struct {
	Number int       `json:"number"`
	Since  flow.Time `json:"since" schema:"time"`
	Cause  string    `json:"cause"`
}

// Checkpoints is all there is to say of a job's.
type Checkpoints struct {
	Settings CheckpointSettings `json:"settings"`
	Counts   CheckpointCounts   `json:"counts"`
	// The latest of their kind; nil for none.
	Completed *Checkpoint  `json:"completed,omitempty"`
	Failed    *Checkpoint  `json:"failed,omitempty"`
	Savepoint *Checkpoint  `json:"savepoint,omitempty"`
	Restored  *Restoration `json:"restored,omitempty"`
	// Undeleted is there while old checkpoints cannot be deleted.
	Undeleted *Undeleted `json:"undeleted,omitempty"`
	// History is the newest first, bounded by the Cluster.
	History []Checkpoint `json:"history"`
}

// CheckpointSettings is how a job makes checkpoints.
type CheckpointSettings struct {
	Interval  int64 `json:"interval"` // 0: only when asked for
	Timeout   int64 `json:"timeout"`
	MinPause  int64 `json:"min-pause"`
	Tolerable int   `json:"tolerable-failures"`
	Retained  int   `json:"retained"`
	// DeleteOnCancel is false where the last checkpoint stays for a later submission.
	DeleteOnCancel bool   `json:"delete-on-cancel"`
	Unaligned      bool   `json:"unaligned"`
	Storage        string `json:"storage"` // where the store is
	Backend        string `json:"backend"` // of keyed state
	// AlignedTimeout is how long a checkpoint stays aligned if Unaligned is set.
	AlignedTimeout int64 `json:"aligned-timeout,omitempty"`
	// IdleInterval replaces a shorter Interval while the job has no work.
	IdleInterval int64 `json:"idle-interval,omitempty"`
	// BacklogInterval replaces a shorter Interval while a source reads a snapshot, or a new job catches up.
	BacklogInterval int64 `json:"backlog-interval,omitempty"`
}

// CheckpointCounts counts a job's checkpoints over all its attempts.
type CheckpointCounts struct {
	Restored   int64 `json:"restored"`
	Total      int64 `json:"total"`
	InProgress int   `json:"in-progress"`
	Completed  int64 `json:"completed"`
	Failed     int64 `json:"failed"`
}

// Statuses of a checkpoint, Flink's words.
const (
	InProgress = "IN_PROGRESS"
	Completed  = "COMPLETED"
	Failed     = "FAILED"
)

// Checkpoint is one checkpoint or savepoint.
type Checkpoint struct {
	ID        int64  `json:"id"`
	Status    string `json:"status" enum:"IN_PROGRESS,COMPLETED,FAILED"` // InProgress, Completed or Failed
	Savepoint bool   `json:"savepoint"`
	// Stops is true for the last one of a job that is stopped or drained.
	Stops     bool      `json:"stops"`
	Triggered flow.Time `json:"triggered" schema:"time"`
	Completed flow.Time `json:"completed" schema:"time"` // of the last acknowledgement; 0 while in progress
	Size      int64     `json:"size"`
	// Shared is how many bytes more an incremental one has in files of earlier ones.
	Shared   int64 `json:"shared,omitempty"`
	Subtasks int   `json:"subtasks"`
	Acked    int   `json:"acknowledged"`
	// Undeleted says that it is no longer retained, but the store has refused to delete it.
	Undeleted bool `json:"undeleted,omitempty"`
	// Unaligned says that barriers could overtake records. InFlight is their size in bytes, before compression.
	Unaligned bool  `json:"unaligned,omitempty"`
	InFlight  int64 `json:"in-flight,omitempty"` // bytes of overtaken records, before compression
	// Location of a completed one.
	Location  string `json:"location,omitempty"`
	Discarded bool   `json:"discarded,omitempty"`
	// Cause of a failed one, and when it failed.
	Cause    string    `json:"cause,omitempty"`
	FailedAt flow.Time `json:"failed-at,omitempty" schema:"time"`
	// Vertices, where they are known.
	Vertices []CheckpointVertex `json:"vertices,omitempty"`
}

// CheckpointVertex is the part of one vertex in a checkpoint.
type CheckpointVertex struct {
	ID       string    `json:"id"`
	Size     int64     `json:"size"`
	Subtasks int       `json:"subtasks"`
	Acked    int       `json:"acknowledged"`
	LastAck  flow.Time `json:"last-acknowledged"`
	InFlight int64     `json:"in-flight,omitempty"` // bytes of overtaken records, before compression
	// Parts are those of subtasks that have acknowledged, by index; of many the last ones, of old checkpoints none.
	Parts []CheckpointPart `json:"parts,omitempty"`
}

// CheckpointPart is the part of one subtask in a checkpoint. Times are milliseconds.
type CheckpointPart struct {
	Index int   `json:"index"`
	Size  int64 `json:"size"`
	// Acked is after how long it acknowledged, Barrier after how long its state was taken.
	Acked   int64 `json:"acked"`
	Barrier int64 `json:"barrier"`
	// Aligned is for how long it waited for the barrier on other inputs, Wrote how long its state took to the store.
	Aligned int64 `json:"aligned"`
	Wrote   int64 `json:"wrote"`
	// Unaligned and InFlight are as in Checkpoint.
	Unaligned bool  `json:"unaligned,omitempty"`
	InFlight  int64 `json:"in-flight,omitempty"` // bytes of overtaken records, before compression
}

// Restoration is what the job was last restored from.
type Restoration struct {
	ID        int64     `json:"id"`
	Time      flow.Time `json:"time" schema:"time"`
	Savepoint bool      `json:"savepoint"`
	Location  string    `json:"location,omitempty"`
}

// Event is something that happened to a job.
type Event struct {
	// Number grows by one per event of a job.
	Number int64     `json:"number"`
	Time   flow.Time `json:"time" schema:"time"`
	// Kind is job, region-failed, region-running, checkpoint, checkpoint-damaged, rescale and so on: lower case, no blanks.
	Kind string `json:"kind"`
	Text string `json:"text"`
}

// Program is a job that is built into the binary.
type Program struct {
	Name   string  `json:"name"`
	Doc    string  `json:"doc"`
	Params []Param `json:"params,omitempty"` // in the order they are declared in
}

// Param is an argument of a Program.
type Param struct {
	Name    string `json:"name"`
	Default string `json:"default"`
	Doc     string `json:"doc"`
}

// Submission asks for a job to be started.
type Submission struct {
	// Program is the name of a job: in the binary of the nodes, or in Executable, the digest of one that was uploaded. Without a name it is
	// the only job of the executable.
	Program    string            `json:"program,omitempty"`
	Executable string            `json:"executable,omitempty"` // the digest of an uploaded program
	Params     map[string]string `json:"params,omitempty"`
	// Parallelism 0 is the job's own.
	Parallelism   int    `json:"parallelism,omitempty" range:"0,32768"`
	FromSavepoint string `json:"from-savepoint,omitempty"`
	// AllowNonRestored starts although state of the savepoint has no operator in the job.
	AllowNonRestored bool `json:"allow-non-restored-state,omitempty"`
	// Settings hold for this job in the place of the nodes': state.backend.type, restart-strategy.* and execution.checkpointing.*, as in a file of
	// settings.
	Settings map[string]string `json:"settings,omitempty"`
	// Detached says that no client waits for the end of the job. It is for the log: a job goes on without its client anyway.
	Detached bool `json:"detached,omitempty"`
	// Key, 32 hex digits of the client's own, makes the submission safe to repeat: with the same key it is the same job, as long
	// as the cluster remembers that. Without one each is a job of its own.
	Key string `json:"key,omitempty" schema:"hexID"`
}

// Stop says how a job is stopped.
type Stop struct {
	// Drain ends the input: all windows fire.
	Drain bool `json:"drain,omitempty"`
	// Directory of the savepoint; "" is the configured one.
	Directory string `json:"savepoint-directory,omitempty"`
}
