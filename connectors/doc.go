// Package connectors defines the interfaces between Weir and external systems: sources, which read splits, and sinks,
// which prepare and commit their output. The built-in connectors are in the subpackages. A custom connector needs only
// this package.
//
// In Flink's terms, [Source], [Enumerator] and [Reader] are the Source, SplitEnumerator and SourceReader of FLIP-27,
// and [Sink], [Writer] and [Committer] those of Sink V2.
//
// To write one, start with [Source] or [Sink], and see examples/connector for a complete example. Package connectortest
// checks a connector against this contract, with a crash at every step.
//
// # Optional interfaces
//
//   - Readers can fill batches directly ([BatchReader]), learn of completed checkpoints ([Acknowledged]), and align
//     watermarks ([Aligned]).
//   - Writers can flush in the background ([Settler]) or at a deadline ([Deferrer]), and learn of commits
//     ([CommitHearer]) and watermarks ([WatermarkHearer]).
//   - A committer can clean up after lost attempts ([Recoverer]), and a sink after a cancelled or failed job
//     ([Cleaner]).
//
// # Concurrency
//
// The job master calls the [Enumerator]. A subtask calls its [Reader] and [Writer], one call at a time, and a helper
// goroutine of the subtask calls the [Committer]. A connector that starts goroutines must stop them in Close.
//
// # Invariants
//
// Other packages cite these by number.
//
//	I1  A split is read by one reader at a time, from its position. Once it is done, it is never assigned again.
//	I2  Position is called between two Polls, and covers everything emitted or rejected so far. A reader opened at
//	    that position continues with the next record, so state and input agree after a restore.
//	I3  A Writer alone never publishes exactly-once output. It becomes visible in Commit, which runs only for
//	    completed checkpoints.
//	I4  The writer of a failed attempt may keep running for a while (a zombie). It may waste space, but it must not
//	    make anything visible or change anything that a later attempt relies on.
//
// # Reading the source
//
// Reading order: contract.go, align.go, cleanup.go, describe.go, fixed.go, letter.go, waves.go, wrap.go. Then read one
// connector from end to end: generator (a source), memory (a source and a sink), or files (both, with exactly-once
// output).
package connectors
