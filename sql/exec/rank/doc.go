// Package rank has the streaming Top-N, deduplication and ORDER BY.
//
// The state of Top-N (topn.go) is the sorted rows of each partition. With append-only input, that is the first N. With
// retractions it is all rows, because any of them may move up. If the planner has proved that updates only move rows up, one
// more than N is enough. An OFFSET without a limit keeps only the skipped rows of append-only input. Deduplication is Top-N with N = 1.
//
// For the two rows with the highest score, without their rank in the result:
//
//	input      state afterwards     output
//	+I a 5     a                    +I a
//	+I b 9     b, a                 +I b
//	+I c 1     b, a, c
//	-D b 9     a, c                 -U b, +U c
//
// With the rank as a column, each row that changes its rank is an update (changes.go). Top-N of a window emits nothing
// until its timer fires, and then each row once. In the code, ranks count from 0.
//
// The result is the ranks [spec.Offset, spec.End), so N is spec.End. spec.Number adds the rank as a column. The rows of
// a partition, called part in the code, are a rowstore.Bag: a list, which gets an index once it is large. A packed row
// is a row encoded as a string, and a sort key is a string whose byte order is the order of the rows.
//
// order.go keeps a small partition in a sorted list and a large one in a B-tree. ttl.go expires the rows after the first N.
// overflow.go moves the last rows of a large partition to pages, so that a checkpoint writes only those that have changed.
// sort.go is ORDER BY in a single subtask: it emits rows as the watermark passes them, or at the end of the input.
//
// observe.go reports retention, traces and pending timers, and statetext.go prints stored state. The invariants of package
// exec apply.
package rank
