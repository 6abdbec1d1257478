// Package sqlapi adds SQL to a node: queries from the web UI, the preparation of jobs, the SQL gateway, reads of
// materialized tables, and PostgreSQL's protocol.
// It registers itself with package api, so a binary that does not import it has no SQL engine.
//
// [Cluster] extends the node's API. The web UI, the gateway and PostgreSQL's port each run statements in a session with
// the rights of their user. On the leader, two services look after materialized tables: the refresher starts the
// scheduled refreshes, and the keeper detaches a table that fails or slows its shared job.
//
// Sessions run in the node's process. They read through tablereads.go. Statements that change the catalog or control jobs call
// the handlers of the node's API in process (web.Server.InProcess), which authorize and audit them.
package sqlapi
