// Package queries supervises the queries that a node runs for its clients. Each has an actor under the node's root, and all share
// one budget of memory and of temporary disk. The planning of SQL jobs draws on it too. Lookups by key or index do not come here.
//
// Reading order: supervisor.go (the list and the queue), query.go (one query), budget.go (who is ended when the budget is exceeded),
// plans.go (jobs).
//
// Batch operators and large values count their memory as they take it, in a share of a scratch.Pool. A query's actor samples the
// state of all other operators. What neither sees shows in the heap of the process, which working queries check between batches.
//
// Any goroutine may use a Supervisor or a Query. Invariants:
//
//	I1  A query waits only before it is planned, in the order of arrival, and for a limited time. So no two wait for each other.
//	I2  A query that has been canceled counts for admission until it has ended, but no other query is canceled for its memory.
//	I3  The text of a query leaves this package only in Info, without its secrets. It is in no log and no error.
package queries
