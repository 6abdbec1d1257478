// Package session runs SQL statements in sequence, like Flink's SQL client. It keeps the settings and the catalog
// between statements, plans queries, and submits jobs to an Engine.
//
// Reading order: session.go, settings.go, query.go, show.go, describe.go, secrets.go. Materialized tables start in
// materialized.go. Those that share a job are in members.go, dataflow.go, dataflowplan.go and slots.go; dependents.go drops
// them; indexes.go indexes them; tablereads.go, tablepins.go, subscribe.go and tablestatus.go read them.
// A Session is not safe for concurrent use.
package session
