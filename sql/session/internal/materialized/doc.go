// Package materialized is the connector of materialized tables.
//
// The rows of such a table are the keyed state of the last operator of its job (exec.NewStore). A reader never talks to
// that job: it fetches rows of the latest completed checkpoint.
//
// Reading order: table.go. Each scan of a query or a batch job (snapshot.go) fetches what it needs (pushdown.go,
// joins.go, indexes.go) into a spool (spool.go), and reads that (source.go). A streaming job fetches the table and then its
// changes (follow.go, fetcher.go), and so does SUBSCRIBE (subscription.go). lookup.go serves lookup joins, and
// ranges.go queries that run without a job.
// dataflow.go connects the tables of one job, which read each other's changes and fetch nothing.
// The session's goroutine plans; the goroutines of jobs fetch and read. Invariants:
//
//	I1  All fetches of a table in one query see the same checkpoint: the Fetch of a Snapshot ensures that.
//	I2  No row is emitted before its fetch is complete, so a fetch that breaks off can start again at a newer checkpoint.
//	I3  Fetches never go back in time, and one reader follows a table. So no key returns to an older row.
package materialized
