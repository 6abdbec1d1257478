package web

import (
	"context"
	"net/http"
	"time"
)

// Cluster is what the API needs of the node it runs in. All methods may be called at once from many goroutines, may wait
// for other actors, give up when ctx ends, and return one of the errors of failure.go where it says more than 500.
type Cluster interface {
	Node
	Jobs
	Commands
	Membership
	Actors
	Logs
	Executables
	Watching
}

// Node is this process and the cluster as a whole.
type Node interface {
	// Self tells of this process. It never waits.
	Self() Self
	// Leading returns nil when this process leads; *NotLeader says who does, or that nobody does. It never waits.
	Leading() error
	// Overview counts slots and jobs. Leader only.
	Overview(ctx context.Context) (Overview, error)
	// TaskManagers are those that live, by id. Leader only.
	TaskManagers(ctx context.Context) ([]TaskManager, error)
	// Settings are this node's, by key, secrets left out or hidden.
	Settings(ctx context.Context) ([]Setting, error)
	// Metrics are this process' own, in the format of Prometheus that the Accept header in accept asks for.
	Metrics(ctx context.Context, accept http.Header) (body []byte, contentType string, err error)
}

// Jobs tells of jobs. Leader only, but for Programs and Graph. An unknown id is NotFound.
type Jobs interface {
	// Jobs are all that the cluster remembers, the newest first, without Vertices, Edges, Failures and Config.
	Jobs(ctx context.Context) ([]Job, error)
	// Job is one with all that there is.
	Job(ctx context.Context, id string) (Job, error)
	// Checkpoints of a job; Settings too, for a job that never made one.
	Checkpoints(ctx context.Context, id string) (Checkpoints, error)
	// Follow calls emit, on this goroutine and in order, for each event of the job with a number above after: those that are
	// still remembered, then those to come. It returns nil when the job has ended and all was emitted, else why it stopped:
	// emit's error, or that of ctx.
	Follow(ctx context.Context, id string, after int64, emit func(Event) error) error
	// Programs are the jobs built into this binary, by name.
	Programs(ctx context.Context) ([]Program, error)
	// Graph is what this binary makes of a program with these params and parallelism; the API fills in who says so. Any node
	// answers. Invalid when it makes nothing of it.
	Graph(ctx context.Context, s Submission) (Graph, error)
}

// Commands change jobs. Leader only. An unknown job is NotFound; what its state does not allow is Conflict; arguments that
// cannot be are Invalid. Those that take long return when the work is done: the API calls them in the background.
type Commands interface {
	// Submit starts a job and returns its id as soon as the cluster will not forget it. The same submission with the same Key
	// returns the same id and starts nothing; Unavailable may mean that the job was started.
	Submit(ctx context.Context, s Submission) (id string, err error)
	// Cancel begins to end a job without a savepoint and returns as soon as the cluster will not forget it. Cancelling twice is
	// no error. For a job that has ended, it dismisses the failure.
	Cancel(ctx context.Context, id string) error
	// Stop ends a job with a savepoint and returns where that is, when the job has ended.
	Stop(ctx context.Context, id string, s Stop) (location string, err error)
	// Savepoint makes one under directory ("" is the configured one) and returns where it is, when it is complete.
	Savepoint(ctx context.Context, id, directory string) (location string, err error)
	// Checkpoint makes one at once, and returns its id when it is complete.
	Checkpoint(ctx context.Context, id string) (number int64, err error)
	// Rescale gives the job another parallelism and returns when it runs with it.
	Rescale(ctx context.Context, id string, parallelism int) error
}

// Membership is the gossip's. Any node answers for itself.
type Membership interface {
	// Members are all processes this node knows of, itself included, by name.
	Members(ctx context.Context) ([]Member, error)
	// Keys are the gossip keys in use anywhere, by digest; never the keys themselves.
	Keys(ctx context.Context) (Keyring, error)
	// ChangeKey installs, uses or removes a key on all members and returns what each said. A part that failed is in the result;
	// err is for changes that were refused.
	ChangeKey(ctx context.Context, c KeyChange) (Keyring, error)
}

// Actors are those of this process only; the API asks the other processes itself.
type Actors interface {
	// Actors is the tree, each parent before its children, siblings by PID.
	Actors(ctx context.Context) ([]Actor, error)
	// Actor is one of them. NotFound when no such PID lives in this process.
	Actor(ctx context.Context, pid string) (ActorDetail, error)
	// KillActor breaks one on purpose and returns when it was told so.
	KillActor(ctx context.Context, pid string, k Kill) error
}

// Logs are the recent lines of this process only, oldest first, at most limit.
type Logs interface {
	// JobLog are lines about a job. A job this process never heard of has none: that is no error.
	JobLog(ctx context.Context, id string, limit int) ([]LogLine, error)
	// NodeLog are all lines.
	NodeLog(ctx context.Context, limit int) ([]LogLine, error)
}

// Limits of what is asked of a Cluster.
const (
	// MaxLogLines is the most lines that are asked for at once: what a screen can be searched for.
	MaxLogLines = 10_000
	// MaxParallelism is Flink's: 2^15 key groups.
	MaxParallelism = 1 << 15
	// MaxHang is how long an actor may be made to hang: longer than any lease, short enough to see the end of it.
	MaxHang = 10 * time.Minute
)
