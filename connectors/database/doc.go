// Package database reads and writes tables of PostgreSQL and MySQL (MariaDB too), and looks rows up by their key.
//
//	database.Sink(database.SinkConfig[Stock]{Server: s, Table: "stock", Key: []string{"item"}})      // upserts, by the fields' names
//	database.Source(database.SourceConfig[Stock]{Server: s, Table: "stock", Range: "id", Splits: 8}) // ranges of id, side by side
//	stock, err := database.NewLookup[string, Stock](database.LookupConfig{Server: s, Table: "stock", Key: "item"})
//	stock.Find(ctx, "hat")                                                                           // within stream.Async
//
// A [DB] is a pool of connections to a [Server], and a dialect writes the SQL for its kind of database. A source's
// enumerator divides a table into ranges, which readers scan. A writer buffers rows in a batch, and writes each batch
// in one transaction. For exactly-once delivery the rows go into the checkpoint instead. The committer then writes them
// together with an entry in the ledger, a table that shows which commits have been applied.
//
// Read in this order: server.go, dialect.go with dialect_postgres.go and
// dialect_mysql.go, rows.go, spelling.go, describe.go. Writing: writer.go, batch.go (the statements), indexes.go,
// zones.go, exactly.go (the ledger). Reading: scan.go,
// position.go, finder.go. Package jdbc builds on these, and so do sink.go, source.go and lookup.go, which map structs to
// rows with columns.go.
//
// Change data capture has three sources: changes.go (declared columns), changes_shared.go (several of those through one
// replication slot), and capture.go (whole tables and their schemas). They configure connectors/internal/capture, which
// has a package for each database.
//
// Who runs it: the job's master calls the enumerator, subtasks call readers and writers, a helper goroutine of the subtask calls the
// committer, the goroutines of stream.Async call lookups. Readers and lookups start goroutines for single queries, and the
// reader of changes one that follows the log.
//
//	I1  With a Key a statement that runs twice changes nothing the second time.
//	I2  Exactly once: rows are written in the transaction that enters them into the ledger, and an entry is made once.
package database
