// Package tables reads materialized tables on any node. It uses the checkpoint store, never a table's job.
//
// A [Reader] finds a table's job in the catalog, and loads a version: the table as of one checkpoint. The version tells
// whether the table is complete and can be read. A look-up then reads its keys from the state files of their subtasks,
// and a scan reads the files of all subtasks. Another node asks the leader only which checkpoint to read, and
// concurrent reads share that question.
//
// The leader holds a checkpoint against deletion only during a scan, or if the query may return to it, because each
// kept checkpoint makes deleting the others cost more.
//
// Reading order: reader.go, version.go, failedrows.go, definitions.go, places.go, scan.go, lookup.go, pages.go, damage.go, follower.go,
// questions.go. Any goroutine may call a Reader. Invariants:
//
//	I1  All rows of a read are from one checkpoint, which was the latest at some time during that read or its query.
//	I2  Only state that was written as the named table is read, whatever job the catalog names. Package api guards earlier names.
//	I3  No rows are sent from a checkpoint that has only a part of a snapshot or of a transaction.
//	I4  No rows are sent from a checkpoint in which the query of the table, or of one beneath it in its job, fails for a row.
package tables
