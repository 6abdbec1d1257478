// Package replica has the records that a pipeline sends to its sink: batches of rows of many tables, in order with the changes of
// those tables. It is the contract between package pipeline and the connectors that can copy a whole database.
//
// batch.go has the records, and policy.go says which schema changes a sink applies. lifecycle.go decides what happens to the targets of
// all sinks that keep tables, and layout.go and follow.go to their columns. stops.go stops a table that a target cannot take, group.go
// copies a target of several tables again, archive.go protects the rows that only a target has, keyless.go identifies rows without a key,
// and target.go reads a target back. log.go is the life cycle of logs.
package replica
