// Package metadata is the state that jobmanagers replicate: the jobs, their attempt counters, their completed
// checkpoints and their outcomes.
//
// The leader encodes a command with its term, and proposes it to Raft. Each jobmanager then applies it to its [Store],
// which has a [Job] for each job, a [Change] for each replacement of one, and the objects of the catalog. A snapshot of
// the Store replaces the earlier commands in Raft's log.
//
// Reading order: job.go (the records), command.go (the commands and their encoding), state.go (the effect of each
// command), store.go (Store: Apply, Snapshot, and reads), selection.go, change.go (the replacement of a job).
//
// Package consensus calls Apply, Snapshot and Restore from one goroutine; any goroutine may read. The leader proposes
// commands with Do. The package reads no clock: commands carry their own times. Invariants:
//
//	I1  The same commands in the same order produce a byte-identical snapshot on any machine.
//	I2  A command from a term older than the newest one seen has no effect (ErrFenced), so a leader that wakes from
//	    a pause cannot write.
//	I3  Commands are idempotent, so one whose outcome is unknown may be proposed again.
//	I4  Everything is bounded: jobs, checkpoints, savepoints, settings, and each string.
//	I5  Bytes that are not a command of this release are refused and have no effect. For those of a newer release,
//	    the error wraps cluster.ErrNewer.
package metadata
