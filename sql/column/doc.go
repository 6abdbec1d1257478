// Package column defines columnar batches of rows, which travel between the operators of a query. A batch is used by
// one goroutine at a time. Invariants:
//
//	I1  The receiver of a batch may read it until it returns, and must copy values that it keeps. Strings are
//	    ordinary Go strings, and may be kept.
//	I2  Batches may share columns, so a column is never modified: a change creates a new one.
package column
