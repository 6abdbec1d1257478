// Package checkpoint decides when a job's checkpoints are taken and when they are complete, and keeps them in a store.
// It consists of a pure coordinator, a manifest format, and a small file system interface.
//
// In Flink's terms, Coordinator is the CheckpointCoordinator, and a Manifest a CompletedCheckpoint with its _metadata
// file. A savepoint is a checkpoint that is copied, and stop-with-savepoint takes a flow.Stop checkpoint.
//
// # The coordinator
//
// A Coordinator belongs to its job's actor. Only that actor calls it, and never from within an effect. It reads no
// clock and does no I/O: the actor passes the time and events to Handle, and carries out the effects that it returns:
//
//	for _, fx := range c.Handle(clock.Now(), ev) {
//		switch e := fx.(type) {
//		case checkpoint.SendTrigger: // snapshot the enumerators, then send barriers through the sources
//		case checkpoint.WriteManifest: // CreateManifest on a helper goroutine; then ManifestWritten or ManifestFailed
//		case checkpoint.WriteSavepoint: // likewise CreateSavepoint; then SavepointWritten or SavepointFailed
//		case checkpoint.DiscardSavepoint: // RemoveSavepoint on a helper goroutine; no answer
//		case checkpoint.NotifyComplete, checkpoint.NotifyAborted: // to every subtask
//		case checkpoint.Delete: // Remove on a helper goroutine; then FilesDeleted
//		case checkpoint.ScheduleTick: // reset the single alarm; then Tick
//		case checkpoint.Answer: // to the sender of the Trigger
//		case checkpoint.FailJob: // to the job's state machine: restart, between Suspend and Resume
//		case checkpoint.Settled: // continue a restart that was waiting for it
//		case checkpoint.Report: // log, metrics, web UI
//		}
//	}
//
// The effects of one Handle are carried out in order, except that blocking ones run in the background and report back
// as events. Any message may be lost or duplicated. The waiting side resends (Coordinator.Pending lists the subtasks
// that have not answered), and duplicate or late messages are counted and ignored. The example for Coordinator shows a
// complete checkpoint.
//
// A restart has these steps:
//
//  1. Suspend.
//  2. Call Restore. If the result is not settled, wait for Settled.
//  3. Stop the old attempts, and deploy from Restore.
//  4. Resume with the new attempts.
//
// A new JobManager creates a new Coordinator under its own term, with NextID and the checkpoints in the store. It must
// not restore an older checkpoint than the newest in the job's replicated metadata, which records every NotifyComplete.
//
// State is matched by operator UID and key group, never by vertex, so Assign can map a manifest to any job graph.
//
// # Savepoints
//
// A savepoint is the state files of a checkpoint plus a manifest, in a directory of its own that the user may rename or
// move. Its files are copies of those that the subtasks wrote for the checkpoint, made by the store itself if it is a
// Copier. Only for a target outside the store do the subtasks write it directly, which is the way out when the store is
// full.
//
// A savepoint belongs to the user: this package never deletes it, and no restart falls back to it. A savepoint of a job
// that keeps running therefore commits nothing (I8), because a restart from the previous checkpoint would produce that
// output again. A job that stops with a savepoint also writes the same state as its last checkpoint, and commits with
// that. A failure during the commit restores that checkpoint, so the user may move the savepoint at once. If the store
// has no room for that checkpoint, the job does without it (Adopt).
//
// # Damaged checkpoints
//
// A completed checkpoint that turns out to be damaged may already have been committed. Resuming from the previous one
// produces that output again, which is harmless only for a sink that identifies output by content. Therefore:
//
//   - Files are checked before a checkpoint completes (CreateManifest).
//   - A store error or a missing key is retried, and never counts as damage (IsDamage).
//   - What seems damaged is read again after a pause (Reread, DamageReads).
//   - Every fallback is reported.
//   - Fallback can be disabled (Expect.NewestOnly, scheduler.FailOnDamage), which matches Flink.
//
// # Reading the source
//
// For the coordinator, read config.go, plan.go, event.go and effect.go (inputs and outputs), coordinator.go (the life
// of a checkpoint), outcome.go (how it ends), pending.go (the checkpoint in progress), idle.go, backlog.go and savepoint.go. For storage,
// read manifest.go, store.go with fsstore.go, dir.go, memory.go and places.go, layout.go (names, loading), summaries.go,
// verify.go, ended.go, completed.go, shared.go (files of incremental checkpoints), recovery.go and remote.go (opening them), unfinished.go
// (leftovers of killed writers), restore.go (choosing a checkpoint), assign.go (mapping its state to a changed job) and encrypted.go.
//
// Stores are safe for concurrent use; each subtask uploads its state files from its own goroutines. Invariants:
//
//	I1  At most one checkpoint is pending, and ids strictly increase, across restores too.
//	I2  A checkpoint is complete exactly when its manifest has been created, with create-if-absent. Only then are
//	    sinks notified, in id order, and older checkpoints deleted.
//	I3  While a manifest is being written, or may have been written, its checkpoint is neither complete nor
//	    aborted, and the job is not restored.
//	I4  At most Config.Retained completed checkpoints of the current history are kept, always including the last
//	    one. Neither they nor the pending one are deleted while the job is alive.
//	I5  In a checkpoint, every split is in exactly one place: unassigned, or with one reader.
//	I6  Of all writers of the manifest with one id, one wins. A writer that finds a manifest with a term at least
//	    as high as its own has been superseded: it fails, and deletes nothing more.
//	I7  Decode accepts only what Encode wrote, byte for byte.
//	I8  Sinks are notified of a checkpoint only if a restart of this job would restore it or a later one.
//	I9  No periodic checkpoint completes with state from a drain, or between two tries of the job's last checkpoint.
package checkpoint
