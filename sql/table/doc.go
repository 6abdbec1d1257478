// Package table bundles the built-in SQL connectors and formats, which every session has. They live in the table
// directories under connectors, and register with package connector. With the build tag weir_lean the bundle is empty,
// and a binary has only those that it imports.
//
// The planner calls New, and then Scan or Write on the result.
//
// Reading order: bundle.go, table.go, legacy.go (options of Flink before 1.11). The tests here exercise the connectors
// together with formats and dead letters.
package table
