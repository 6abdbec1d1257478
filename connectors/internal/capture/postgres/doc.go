// Package postgres is the capture.Backend of PostgreSQL. It reads a replication slot with the plugin pgoutput.
//
// A session (follower.go) has one connection for queries and one for replication. It goes through these steps:
//
//  1. It reads the catalog (catalog.go), checks each table (checks.go), and publishes those that pass (publish.go).
//  2. It finds or creates the slot (slot.go), and verifies that this still has the position (failover.go, gaps.go).
//  3. It compares the catalog with the position, and emits the differences (schema.go). The log has no DDL.
//  4. It reads the pending snapshots (snapshot.go, keyless.go) in turns with the log (turns.go).
//  5. It decodes the log (pgoutput.go), and queries the values that the log lacks (lookup.go, postpone.go).
//     overwrite.go handles the changes of a table that waits for a snapshot, if the consumer is an archive.
//
// A change of the catalog ends the session, and the next one adopts it.
//
//	I1  A table is published only after it has passed the checks, so that publishing it makes no write fail.
//	I2  The rows of a query count only if the table still has the definition with which they are emitted.
package postgres
