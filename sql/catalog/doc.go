// Package catalog has the tables, views, databases and catalogs that statements name, and changes them as DDL says.
//
// Permanent objects lie in a Store as the text of their CREATE statement: in memory, or in a cluster's replicated record.
// Temporary ones, the current database and the settings belong to a Session.
//
// A [Session] completes a name with the current catalog and database, and resolves it to an [Entry], which is the
// parsed CREATE statement. DDL checks the new entry, and writes its text to the [Store]. An external catalog, such as a
// database server, supplies such texts on demand. The entry of a materialized table also has its [Dataflow], the tables
// that share its job, and each [Input] as it was defined when the table was created.
//
// Read session.go first, then entry.go, define.go, like.go, alter.go, model.go and materialized.go; inputs.go,
// dependents.go and dataflow.go say how materialized tables are connected. serving.go has their indexes, and start.go their START_MODE.
// needed.go protects the definitions that they read. external.go and editable.go have registered types of catalogs.
// One goroutine uses a Session at a time; a Store may serve many.
package catalog
