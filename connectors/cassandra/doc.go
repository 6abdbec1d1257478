// Package cassandra reads and writes Apache Cassandra: [Source] scans a table by token ranges, [Lookup] finds rows by
// key, and [Sink] upserts and deletes.
//
// A record is a struct. An exported field stands for the column in its tag `cql:"name"`, or else for the one with its
// name; "-" omits it. The driver converts the values, and a pointer field can be NULL.
//
// Reading order: cluster.go (sessions and errors), schema.go, row.go, source.go, sink.go, lookup.go.
//
// The job master calls the enumerator, and subtasks call readers and writers. Each split and each writer has one
// goroutine, which its Close stops. A batch of writes or lookups has further ones, which end with it. Invariants:
//
//	I1  The position in a split is the token and the primary key of the last consumed row, never a page and an offset,
//	    so concurrent writes cannot make a scan skip or repeat other rows.
//	I2  Each write of a writer has a greater timestamp than the previous one, and keeps it when it is retried. Writes can
//	    therefore be sent concurrently.
//	I3  A checkpoint completes only after the cluster has acknowledged all writes before it.
package cassandra
