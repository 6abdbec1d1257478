// Package bind turns the syntax tree of SQL statements into a logical plan. It resolves names and types, decorrelates
// subqueries, and determines whether the output of each node is insert-only or updating. It creates no operators, and
// knows the batch plan version only by logical.Mode.
//
// A Binder takes a statement and the catalog. For each SELECT it binds the FROM clause first, which gives a node and a scope: the
// columns that names can refer to. Each further clause resolves its expressions in that scope, and adds a node above the previous one.
// A subquery in an expression becomes a join.
//
// Start with binder.go, then query.go, select.go and from.go. scope.go resolves names. Subqueries in expressions are in
// subquery.go, correlated.go and domain.go, and functions in workers in remote.go and remotesplit.go. modifiers.go
// refuses what a function does not implement, order.go binds ORDER BY, and inputorder.go keeps that of a subquery for its reader.
//
// Some rewrites happen here and not in package rules, because released plans depend on their working on the syntax
// tree: needs.go and narrow.go prune columns by their names, and joinkeys.go and joinorder.go rewrite joins in batch
// mode.
// revised.go decides which subqueries stay compatible with the state of older releases, and standard.go where PostgreSQL's dialect
// has other results than Flink's. floatkeys.go, varchars.go and spelled.go keep what that dialect knows of a value and the engine's types
// do not.
//
// The files for the clauses have mutually recursive methods of one type, pass: a SELECT binds its FROM and its expressions, and both
// bind queries. Package syntax has the functions that need no binder, and package logical derives the properties of nodes.
package bind
