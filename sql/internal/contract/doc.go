// Package contract declares what the SQL planner exchanges with sessions, catalogs and connectors. Package plan exports
// its types by aliases, so their fields and methods are public API.
//
// The planner asks a catalog for each table that a statement names, and the table's connector for a source or a sink.
// It tells a source which rows the job uses, so that the source can skip the others.
//
// Start with catalog.go, which has tables and connectors, and settings.go. filter.go is what a source is told of the
// rows that a job uses, and keys.go derives from that which keys it can look up.
package contract
