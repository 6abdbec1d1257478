// Package replica has the records that a pipeline sends to its sink: batches of rows of many tables, in order with the changes of
// those tables. It is the contract between package pipeline and the connectors that can copy a whole database.
//
// A sink that keeps tables passes each [Batch] to a [Lifecycle], which decides when a target is created, emptied,
// copied again or dropped. The sink carries that out through its [Tables]. A [Layout] maps the columns of the source
// tables to those of one target, and follows schema changes as far as the [Policy] allows. A table whose change the
// target cannot take enters the [Stops], and its batches are skipped. A sink that writes messages uses a [Log] in place
// of the Lifecycle.
//
// batch.go has the records, and policy.go says which schema changes a sink applies. lifecycle.go decides what happens to the targets of
// all sinks that keep tables, and layout.go and follow.go to their columns. stops.go stops a table that a target cannot take, group.go
// copies a target of several tables again, archive.go protects the rows that only a target has, keyless.go identifies rows without a key,
// and target.go reads a target back. log.go is the life cycle of logs.
package replica
