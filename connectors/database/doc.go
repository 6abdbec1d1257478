// Package database reads and writes tables of PostgreSQL and MySQL (MariaDB too), and looks rows up by their key.
//
//	database.Sink(database.SinkConfig[Stock]{Server: s, Table: "stock", Key: []string{"item"}})      // upserts, by the fields' names
//	database.Source(database.SourceConfig[Stock]{Server: s, Table: "stock", Range: "id", Splits: 8}) // ranges of id, side by side
//	stock, err := database.NewLookup[string, Stock](database.LookupConfig{Server: s, Table: "stock", Key: "item"})
//	stock.Find(ctx, "hat")                                                                           // within stream.Async
//
// Read in this order: server.go (connections, retries), silence.go, dialect.go with dialect_postgres.go and
// dialect_mysql.go, rows.go, spelling.go, describe.go. Writing: writer.go, batch.go (the statements), indexes.go,
// zones.go, exactly.go (the ledger). Reading: scan.go,
// position.go, finder.go. Package jdbc builds on these, and so do sink.go, source.go and lookup.go, which map structs to
// rows with columns.go.
//
// Change data capture has three sources: changes.go (declared columns), changes_shared.go (several of those through one
// slot), and capture.go with capture_describe.go, capture_mark.go and read_rows.go (whole tables and their schemas).
// They share changes_selection.go,
// changes_pattern.go, changes_position.go (the state), changes_split.go (the subtask's side), changes_queue.go and
// follower.go (what both databases share). Snapshots: snapshot.go (chunks and readers), snapshot_page.go, pgsnapshot.go, pgkeyless.go,
// mysqlsnapshot.go, and for their turns with the log turns.go, turns_follower.go, turns_keyless.go, pgturns.go and binlog_turns.go.
// Capture adds capture_recopy.go, capture_progress.go and pggather.go.
// PostgreSQL: pgfollower.go (a session), pgcatalog.go, pgpublication.go, pgprepare.go, pgchecks.go, pgpublish.go, pggaps.go, pgslot.go,
// pgoutput.go, pglookup.go, pglookup_batch.go, pggenerated.go, pgfailover.go,
// and for schema changes pgschema.go, pgrelation.go and pgtypes.go.
// MySQL: binlog.go, binlog_gtid.go (positions and failover), binlog_catalog.go, binlog_rows.go, binlog_columns.go,
// binlog_charsets.go, binlog_spatial.go, binlog_start.go (earlier positions), binlog_shared.go,
// binlog_transaction.go and binlog_outcome.go (rollbacks), binlog_privileges.go, and for DDL binlog_query.go,
// binlog_statements.go, binlog_ddl.go and binlog_tokens.go. Capture
// adds binlog_capture.go, binlog_schema.go, binlog_initial.go, binlog_cascades.go and binlog_keyless.go,
// and for a consumer that is a log binlog_log.go, binlog_log_tables.go, binlog_log_ddl.go and binlog_log_pages.go.
//
// The package is large because change data capture, which is most of it, is public here and uses the unexported connections,
// retries and watchdog of the readers and writers.
//
// Who runs it: the job's master calls the enumerator, subtasks call readers and writers, a helper goroutine of the subtask calls the
// committer, the goroutines of stream.Async call lookups. Readers and lookups start goroutines for single queries, and the
// reader of changes one that follows the log.
//
//	I1  With a Key a statement that runs twice changes nothing the second time.
//	I2  Exactly once: rows are written in the transaction that enters them into the ledger, and an entry is made once.
//	I3  A slot is moved only to the position of a completed checkpoint. A slot that is further than the reader fails the job.
//	I4  No row is emitted before a completed checkpoint has a position in the log.
//	I5  A checkpoint has exactly the events that precede its position. Only a MySQL transaction's rows with a key may repeat,
//	    and not for a log.
//	I6  A checkpoint whose progress is complete has the tables as they were after one transaction, except for looked-up values.
package database
