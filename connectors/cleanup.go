package connectors

import "context"

// Cleaner is a Sink whose uncommitted work does harm if it stays: a transaction blocks readers, an upload is paid for. While a job
// goes on, its next attempt cleans up (Recoverer). A Cleaner does so for a run that has no next attempt.
type Cleaner interface {
	// CleanUp returns nil if the sink, as it is configured, leaves nothing behind.
	CleanUp() CleanUp
}

// CleanUp discards the uncommitted work of the run w.Run: that of all subtasks, and of all attempts before w.Attempt. It spares what
// r names. w has Subtask 0 and Parallelism 1.
//
// It runs beside the job's master when the job was cancelled or has failed, and when another job resumes from the run's newest
// checkpoint. It may run more than once. An error is logged and does not change how the job ends.
type CleanUp func(ctx context.Context, w WriterContext, r Remains) error

// Remains is what the checkpoints and savepoints of an ended run have of a sink.
type Remains struct {
	// Checkpoint is of the run's newest completed checkpoint, for all subtasks; empty if there is none. CleanUp commits its
	// committables, unless Resumed is set.
	Checkpoint Recovery
	// Saved are the committables of newer savepoints, the oldest first. They stay for the job that starts from such a savepoint.
	// If no CleanUp fails, the newest savepoint may become the Checkpoint of a second call. So return an error if its work is lost.
	Saved [][]byte
	// Resumed says that another job goes on from Checkpoint, and commits it. That job does not know the run's savepoints.
	Resumed bool
}

// CleanUpOf is the CleanUp of a sink; nil if it has none. A sink in front of another one returns it from its own CleanUp method.
func CleanUpOf[T any](sink Sink[T]) CleanUp {
	if c, ok := sink.(Cleaner); ok {
		return c.CleanUp()
	}
	return nil
}

// Leftover is a transaction or an upload that is still open after all processes of its job have died.
type Leftover struct {
	Name string // for people
	// Commit says that the job's newest checkpoint has it.
	Commit bool
	// End commits or aborts it, as Commit says.
	End func(ctx context.Context) error
}
