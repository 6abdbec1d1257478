// Package table opens the connector of a table. Connectors register with package connector, and a session has those
// that its binary imports: see connectors/builtin.
//
// The planner calls New, and then Scan or Write on the result.
//
// Reading order: table.go, legacy.go (options of Flink before 1.11). The tests here exercise the connectors
// together with formats and dead letters.
package table
