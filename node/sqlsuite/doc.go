// Package sqlsuite runs the queries of sql/suite in every configuration. It has only tests, and stands here because it
// starts nodes. "The SQL suite" in docs/internals/hacking.md says how to run it and add a query.
//
// # Configurations
//
//	streaming-1, batch-1          in one subtask
//	streaming-nodes, batch-nodes  as an INSERT, on three nodes in the test's process
//	pebble, runs                  with one byte of memory for state
//	batch-spill                   with one byte of memory, and blocking shuffles
//	restore-heap, restore-pebble  stopped when each source has read half, and restored at another parallelism
//	restore-runs                  the same
//	streaming-no-shortcuts        without chaining, pushdown and local aggregation, one record at a time
//	batch-no-rewrites, batch-v1   with all rules off; with the first batch planner
//	mini-batch                    with mini-batches and two-phase aggregation
//	traced, traced-batch          with traces of the rows, for which each operator must account
//	materialized                  as a materialized table, which another session reads
//	postgres, gateway             through a node's port, in batch and in streaming mode
//
// Each configuration checks that it was really in effect, so that it cannot decay into the default.
//
// # Files
//
// Blank lines separate the blocks of a file:
//
//	answers Flink 2.3
//	include tables.sql
//
//	refused streaming: LEAD needs rows that have not arrived yet
//	query
//	SELECT id, LEAD(id) OVER (ORDER BY id) FROM customers WHERE id > 3
//	----
//	4 | 5
//	5 | NULL
//
// An answer is the final table in any order, "no rows", or "error:" with a part of the message. A string is quoted if
// it is empty or NULL, or has control characters or spaces at an end. The entries of a map are sorted.
//
//	answers SOURCE       where the file's answers come from. They are never Weir's own output
//	include FILE         runs a script of sql/suite, whose tables read sql/suite/data
//	setup                the rest of the block is statements
//	file NAME            the rest of the block is a file in ${DIR}
//	section NAME         forgets the tables, files and opt-outs before it
//	refused NAMES: TEXT  in those configurations the query must fail with that text
//	skip NAMES: REASON   it does not run in them
//	columns a, b         before "query": also checks the names of the columns
//	ordered              likewise, the order of the rows
//	insert-only          likewise, that nothing is retracted
//	approximate          compares ten digits of each fraction
//
// NAMES are configurations, or the groups streaming, batch, parallel and restore. In a block without a query, an
// opt-out holds for the rest of the section.
//
// # Reading the source
//
// Reading order: suite_test.go, cases_test.go, configurations_test.go. Then local_test.go and restore_test.go with
// source_test.go, trace_test.go, cluster_test.go, and clients_test.go. result_test.go turns rows into text.
package sqlsuite
