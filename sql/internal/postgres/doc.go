// Package postgres gives the expressions of PostgreSQL's dialect their meaning: PostgreSQL's value and type, or an error.
//
// It is an allow-list. What no function here knows is refused by name. Where Flink's operator has the same result once the operands have
// one type, as comparisons do, that operator is used, so that the planner still recognizes keys and filters.
//
// The parser turns each construct whose meaning depends on the dialect into an ast.Operation. The binder here binds its
// operands, converts them by PostgreSQL's rules, and chooses the implementation. The result is an ordinary expression
// of package expr.
//
// Read bind.go first, then convert.go, which has the types and casts. operators.go, conditional.go, aggregates.go and frames.go resolve
// the constructs with a syntax of their own, and functions.go those with signatures. The other files implement one kind of value each.
// marked.go introduces json, jsonb and char(n), and plainnumeric.go a source's numeric without a precision.
// ranges.go has ranges, which are text to the engine. spelledcolumns.go and floatkeys.go serve the binder, for the numerics that a subquery
// returns and for floats as keys.
package postgres
