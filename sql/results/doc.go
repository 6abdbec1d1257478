// Package results displays the result of a statement as a table, a changelog, Flink's tableau, or JSON lines.
//
// Reading order: output.go, folded.go, value.go, table.go, lines.go. An Output is not safe for concurrent use.
package results
