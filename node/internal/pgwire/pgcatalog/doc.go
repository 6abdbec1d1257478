// Package pgcatalog answers the queries with which PostgreSQL's clients read the system catalogs.
//
// Those queries use PostgreSQL's own SQL, and differ with each version of each client. So the package interprets them
// over tables that it derives from a Database. It never reads a user's rows. PostgreSQL's parser needs cgo.
//
// Reading order: lexer.go, parser.go and parseexpr.go read a query. query.go, from.go, select.go and expression.go
// compile it to closures, with value.go and functions.go. database.go, schema.go, types.go and information.go are the
// catalogs. activity.go and times.go are pg_stat_activity.
//
// Inside the package an error is a panic with an *Error. One goroutine uses a Query at a time. Invariants:
//
//	I1  What the package does not know is an error, never an empty result.
//	I2  A query's nesting, steps and memory are bounded.
package pgcatalog
