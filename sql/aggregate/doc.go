// Package aggregate implements the aggregate functions of GROUP BY and windows, such as COUNT, SUM and MIN. Each has an
// accumulator of a fixed Go type, which supports adding rows, retracting them, and merging with another accumulator.
//
// Functions keep all their state in accumulators, and the caller decides where those are stored.
//
// Reading order: aggregate.go, then numbers.go, extreme.go, lists.go, spread.go and distinct.go for the functions.
// ordered.go adds ORDER BY to them. expiry.go applies a time to live to the values in an accumulator.
// counts.go and sets.go let an operator store most of those values elsewhere, and paging.go all values of percentile.go and pagedends.go.
// countstamps.go adds the times of such values. coverage.go counts distinct values over overlapping windows, with tally.go and
// pagedcoverage.go. orderedend.go has ordered FIRST_VALUE and LAST_VALUE under retraction. merger.go merges many accumulators at
// once. scan.go computes the result after each row of a batch. exactsum.go has the sums of floats that can be retracted.
//
// Invariants:
//
//	I1  The zero value of an accumulator represents no rows.
//	I2  Retracting a row that was never added gives a wrong result, but does not panic.
//	I3  Every accumulator can be encoded.
package aggregate
