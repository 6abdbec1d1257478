// Package connector is the registry of SQL connectors, formats, catalogs and dead-letter destinations, and the toolkit
// for writing them. The built-in ones, in the table directories under connectors, use it like any other module.
//
// A package calls Register in an init function. Any binary that imports the package then has the connector:
//
//	CREATE TABLE t (…) WITH ('connector' = 'its-name', …)
//
// Each option is declared once, with its type, default, description, and whether it is secret. Validation, redaction
// and Reference are derived from that declaration. A connector for a message queue calls NewMessages and supplies bytes
// and metadata; it then supports every format, and dead letters. Other connectors build on Gather and Scatter.
//
// The planner calls New, and then Scan or Write on the result. It does so on the session's goroutine, and again on
// every node that runs the job. A constructor should therefore validate its options, but not open connections.
//
// Reading order: registry.go, option.go, options.go and ignored.go; format.go and onerror.go; gather.go and scatter.go;
// messages.go, payload.go and metadata.go; shared.go (TLS, retries, batches); lookup.go; catalog.go; reference.go
// and overview.go; section.go (options outside of SQL).
package connector
