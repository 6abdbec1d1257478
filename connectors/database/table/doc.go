// Package table registers the SQL connectors postgres-cdc and mysql-cdc.
//
// Read options.go, cdc.go and rows.go, and then shared.go, which reads several tables through one slot.
// sourcetypes.go finds collations and enums, and typewatch.go notices when they change.
// The planner runs it through package connector. docs/reference/options.md lists the options.
package table
