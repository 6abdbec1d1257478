// Package sqlengine runs the jobs of SQL sessions, in this process or on a cluster, and serves Flink's SQL gateway
// protocol for them.
//
// [Local] runs every job in this process. [Cluster] submits an INSERT to a cluster, but runs a SELECT in this process,
// where its rows are needed. It also reads materialized tables, and waits while one is filling or the cluster elects a
// leader.
//
// It implements sql/session.Engine and sql/catalog.Store on top of package local and of a cluster client. An engine is
// safe for concurrent use: the sessions of a gateway share one.
package sqlengine
