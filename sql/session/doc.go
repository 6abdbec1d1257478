// Package session runs SQL statements in sequence, like Flink's SQL client. It keeps the settings and the catalog
// between statements, plans queries, and submits jobs to an Engine.
//
// A [Session] parses each statement, and then acts by its kind:
//
//   - SET changes its [Settings], and DDL its catalog.
//   - A query or an INSERT is planned as a job, which the [Engine] runs. The rows of a query go to the caller's output.
//   - A [Lookup] reads some keys or an index range of a materialized table, without a job.
//   - A statement on materialized tables plans the next job of their dataflow, which is the set of tables that share a
//     job, and drafts their catalog entries. On a cluster, the leader then replaces the job and writes the entries.
//
// Reading order: session.go, settings.go, query.go, show.go, describe.go, secrets.go. Materialized tables start in
// materialized.go. Those that share a job are in members.go, dataflow.go, dataflowplan.go and slots.go; dependents.go drops
// them; indexes.go indexes them; tablereads.go, tablepins.go, subscribe.go and tablestatus.go read them.
// A Session is not safe for concurrent use.
package session
