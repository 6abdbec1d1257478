package connectors

import "context"

// Cleaner is implemented by sinks whose uncommitted work is harmful if left behind: an open transaction blocks readers,
// and an unfinished upload costs money. While a job runs, its next attempt cleans up (see Recoverer). A Cleaner cleans
// up after a run that has no next attempt.
type Cleaner interface {
	// CleanUp returns nil if the sink, as configured, leaves nothing behind.
	CleanUp() CleanUp
}

// CleanUp discards the uncommitted work of the run w.Run, for all subtasks and all attempts before w.Attempt. It must
// keep what r names. In w, Subtask is 0 and Parallelism is 1.
//
// It runs alongside the job master after the job was cancelled or has failed, and when another job resumes from the
// run's latest checkpoint. It may run more than once. An error is logged, and does not change the job's final state.
type CleanUp func(ctx context.Context, w WriterContext, r Remains) error

// Remains is a sink's state in the checkpoints and savepoints of a run that has ended.
type Remains struct {
	// Checkpoint is the state of all subtasks in the run's latest completed checkpoint, or empty if there is none.
	// CleanUp commits its committables, unless Resumed is set.
	Checkpoint Recovery
	// Saved holds the committables of newer savepoints, oldest first. They must be kept for a job that starts from such
	// a savepoint. If no CleanUp fails, the latest savepoint may become the Checkpoint of a second call, so return an
	// error if its work is lost.
	Saved [][]byte
	// Resumed means that another job resumes from Checkpoint and will commit it. That job does not know the run's
	// savepoints.
	Resumed bool
}

// CleanUpOf returns the CleanUp of a sink, or nil if it has none. A sink that wraps another one should return this from
// its own CleanUp method.
func CleanUpOf[T any](sink Sink[T]) CleanUp {
	if c, ok := sink.(Cleaner); ok {
		return c.CleanUp()
	}
	return nil
}

// Leftover is a transaction or an upload that is still open after all processes of its job have died.
type Leftover struct {
	Name string // for display
	// Commit is true if it belongs to the job's latest checkpoint.
	Commit bool
	// End commits it if Commit is true, and aborts it otherwise.
	End func(ctx context.Context) error
}
