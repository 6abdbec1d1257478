// Package dialect binds the expressions of Flink CDC's transforms. They are SQL's, except where Flink CDC evaluates them as Java does,
// and for the functions that only it has. The results are ordinary expressions of package expr.
//
// Reading order: dialect.go (operators), cast.go, text.go, bytes.go, time.go.
package dialect
