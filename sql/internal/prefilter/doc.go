// Package prefilter lets a decoder skip columns of the rows that a filter downstream drops. Those rows stay in their
// batch, with NULL in the skipped columns, so watermarks, offsets and counts do not change.
//
// Read prefilter.go. The planner makes a Filter, the scan hands it to its reader, and package formats applies it. A
// Filter has no state, so subtasks share it.
//
//	I1  A row that fails the Test is dropped before any operator computes with a deferred column.
//	I2  A decoder skips only work that cannot fail: the same records are rejected with and without a Filter.
package prefilter
