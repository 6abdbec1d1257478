// Package capture is the part of change data capture that does not depend on the database. Package database has its public API.
//
//	database ──> Backend ──> Follower ──> Queue ──> split ──> the job's operators
//	                            │                     │
//	                            └───── Position ──────┴─────> checkpoint
//
// A Backend speaks the protocol of one kind of database, and reads its catalog. The packages postgres and binlog have one each.
//
// The Follower runs on a goroutine of its own. It starts one session of the backend after another. A session connects, compares the
// catalog with the Position, and then alternates between the pending snapshots and the log. Each new session starts from the last
// saved Position, so a lost connection, a schema change and a restore all take the same path.
//
// The Position is all the state of the source: the place in the log, each table with its definition, and the pending snapshots.
// It travels through the bounded Queue in order with the rows. The split, which runs on the source's subtask, emits the rows and gives
// each checkpoint the last Position that it has passed.
//
// Read in this order: event.go and options.go (the contract), position.go, follower.go, queue.go and split.go (the flow above),
// table.go (the state machine of a table), snapshot.go (pages and their readers), and turns.go (when the snapshots and the log are
// read). pace.go lets changes gather in the socket until the job's next wave.
//
// The consumer of the events is of one of three kinds. A mirror holds the present rows, so a new snapshot replaces all of them. An archive
// also keeps the rows that a new snapshot lacks (overwrite.go). A log, such as a topic, must get each change exactly once (log.go).
//
//	I1  A slot is moved only to the position of a completed checkpoint. A slot that is further than the reader fails the job.
//	I2  No row is emitted before a completed checkpoint has a position in the log.
//	I3  A checkpoint has exactly the events that precede its position. Only a MySQL transaction's rows with a key may repeat,
//	    and not if the consumer is a log.
//	I4  A checkpoint that reports neither a pending snapshot nor an open transaction has the tables as they were after one
//	    transaction. The exceptions are the values that the database's log lacks, and that were queried from the table.
package capture
