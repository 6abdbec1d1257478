// Package parser parses a Flink SQL script into the statements of package ast.
//
// The parser uses minimal lookahead and never backtracks, so its time is linear in the length of the text. It has
// Flink's reserved words (words.go). It also accepts some input that Flink's client refuses: several statements on one
// line, and a last statement without a semicolon.
//
// The lexer cuts the text into tokens, and a recursive-descent parser builds the tree. No name or type is resolved
// here. A query in PostgreSQL's dialect is then lowered: it is rewritten to nodes that the planner knows.
//
// Reading order: parser.go, lexer.go, expr.go, query.go, ddl.go. template.go and postgres.go translate what
// PostgreSQL's clients send.
package parser
