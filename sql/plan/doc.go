// Package plan turns queries into jobs. It resolves names and types, determines whether each operator's output is
// insert-only or updating, and connects the operators of package exec into a graph.
//
// Start with catalog.go, the planner's interface to tables, and demand.go, which pushes work down into them. upsert.go,
// upsertkey.go and volatile.go plan how changes reach an upsert sink. joinkeys.go and joinorder.go keep joins from
// comparing all pairs of rows. Subqueries in expressions are handled in subquery.go, correlated.go and domain.go;
// revised.go decides which of them stay compatible with the state of older releases.
package plan
