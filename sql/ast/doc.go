// Package ast defines the syntax tree of Flink SQL. It represents what was written, without resolving names or types.
// Package parser builds it, and the planner reads it. Nodes are plain data, and each has its position in the text.
//
// Reading order: pos.go, expr.go, query.go, statement.go.
package ast
