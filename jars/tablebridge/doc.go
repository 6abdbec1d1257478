// Package tablebridge joins Weir's SQL operators and the operators of jars in one job. It serves the connectors and
// catalogs of ADD JAR, and a Java program's conversions between streams and tables, which are tables with the connector
// 'datastream'.
//
// The planner asks a JVM what such a table can do, and plans a port in place of its source or sink. The JVM then builds
// Flink's graph around the ports, and package jars runs the whole. SqlConnectors.java answers the questions.
//
// Reading order: bridge.go, table.go, rows.go (the ports), lookup.go, catalog.go, host.go (the JVM that answers).
//
// Invariants:
//
//	I1  A job stores the answers with its script, so a node plans it without Java.
//	I2  A question carries all that it depends on, so a session's JVM may end between two statements.
//	I3  No jar is opened before the user's right to run it was checked.
package tablebridge
