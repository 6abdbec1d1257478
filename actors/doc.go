// Package actors is Weir's runtime: the actors of a process, their mailboxes, and the channels between subtasks.
// Decisions are made by pure state machines in lower packages. An actor feeds them events and carries out their
// effects. docs/internals/actors.md has the supervision tree.
//
// A [Node] is the root of a process. On the leader it runs the JobManager, which assigns task slots and starts a job
// master for each job. The job master deploys its job to the task slots of TaskManagers. Each task slot starts its
// subtasks, which restore their state. A subtask takes frames of records from its [Mailbox], passes them through its
// operators, and sends the results through an [Outbox], which needs the consumer's credit for each frame.
// Acknowledgements of checkpoints and failures return to the job master, which completes the checkpoint or restarts the
// region.
//
// In Flink's terms, the JobManager is the Dispatcher with the ResourceManager, a job's actor the JobMaster, the
// TaskManager a TaskExecutor, and a subtask a Task. Mailbox is the MailboxProcessor, and a channel of an Outbox a
// ResultSubpartition. Package dataplane replaces the Netty shuffle, package control Pekko's RPC, and journal.go with
// the packages consensus and metadata the HA services.
//
// Reading order:
//
//   - messages.go: all messages between actors. extensions.go: how to add one.
//   - mailbox.go and outbox.go: receiving messages, and waiting for credit. outbox_large.go: the bytes of large frames.
//   - waves.go and pacing.go: when open batches are shipped, while a job keeps up and during a backlog.
//   - idle.go and firstbacklog.go: the reports by which a job takes fewer checkpoints.
//   - subtask.go: the actor around operators.TaskRunner. slot.go: the unit of restart.
//   - taskmanager.go, jobmanager.go and node.go: supervision. worker.go: slots in an uploaded program's process.
//   - job.go, job_effects.go, job_checkpoints.go, job_sinks.go and job_sources.go: the job master.
//   - job_rescale.go, jobmanager_rescale.go and standby.go: rescaling, with state that is loaded ahead.
//   - subtask_upload.go: writing a snapshot. subtask_reuse.go: the unchanged file of an idle subtask.
//   - job_unaligned.go and subtask_unaligned.go: unaligned checkpoints.
//   - alignment.go and needs.go: readers that wait for each other.
//   - restorecheck.go: the checks before a job starts from a checkpoint.
//   - env.go, system.go, jobs.go, events.go, stats.go, insight.go, progress.go and failure.go.
//
// A mailbox takes, in this order: system messages, control messages, work that is pending in the subtask, frames of
// lanes that are not held (round robin), polls of the source, and flushes. Pending work, frames and polls wait while
// any output lacks credit. The snapshot of an unaligned checkpoint precedes them, and does not wait for credit.
//
// Packages local and node start a Node. The dispatcher runs the mailboxes, except that Workers (workers.go) run those
// of subtasks. An actor handles one message at a time. Blocking work (uploads, manifests, commits, split discovery)
// runs through Env.Go, and its result comes back as a message. Invariants:
//
//	I1  Only an actor's own goroutine touches its state. The shared data is Mailbox, the credit and free lists of
//	    channels, Jobs, and the counters in Stats.
//	I2  A mailbox takes system messages first, then control messages, then frames. Only frames need credit, so
//	    control messages never wait behind them.
//	I3  A lane holds at most laneCapacity frames, plus the overdrafts of unaligned checkpoints. Any other frame without
//	    credit, or one out of sequence, fails the subtask.
//	I4  A subtask is never restarted alone. Its whole slot is, after all subtasks in it have ended.
//	I5  A message from an attempt other than the deployed one has no effect.
//	I6  A request is repeated until it is answered or obsolete, so a message may arrive any number of times.
//	I7  The failure of a job's actor fails nothing else: a new one recovers from Jobs and the checkpoint store.
package actors
