// Package parser parses a Flink SQL script into the statements of package ast.
//
// The parser uses minimal lookahead and never backtracks, so its time is linear in the length of the text. It has
// Flink's reserved words (words.go). It also accepts some input that Flink's client refuses: several statements on one
// line, and a last statement without a semicolon.
//
// Reading order: parser.go, lexer.go, expr.go, query.go, ddl.go. template.go and postgres.go translate what
// PostgreSQL's clients send.
package parser
