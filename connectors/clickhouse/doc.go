// Package clickhouse writes rows to ClickHouse, through its HTTP interface and in the format RowBinary.
//
//	clickhouse.Sink(clickhouse.SinkConfig[Click]{Server: s, Table: "clicks", ExactlyOnce: true}) // appends
//	clickhouse.Sink(clickhouse.SinkConfig[Stock]{Server: s, Table: "stock", Key: []string{"item"}}) // upserts
//
// A writer asks the server for the table's columns, and encodes records into blocks. Each block is one INSERT with a
// deduplication token, so it can be repeated. With ExactlyOnce, the blocks go into the checkpoint, and the committer
// inserts them when it has completed. An upsert is a row with a higher version.
//
// Read in this order: server.go (requests and their errors), describe.go, insert.go (rows to bytes), sink.go, writer.go with
// writer_scattered.go. tables.go and tables_ddl.go are the sink of a pipeline.
//
// Who runs it: subtasks encode the records. The goroutine of a kit.Writer sends them, or with ExactlyOnce that of the committer.
//
//	I1  An INSERT has the same deduplication token and the same bytes whenever it is repeated.
//	I2  A writer's versions are higher than those in the table and in the restored checkpoint when it starts, and than the clock
//	    when their block begins. So it replaces the rows of a writer that has started later.
package clickhouse
