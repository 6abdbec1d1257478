// Package batch implements the operators of bounded Go jobs that need all of their input: sorting and mapping a partition,
// grouping, and joining. They encode their records and keep them in scratch space, which spills to disk.
//
// Reading order: operator.go (what all share), partition.go, groups.go (sort-based grouping), combine.go, timed.go (the
// forms that streaming operators take in batch mode), trace.go. Invariants:
//
//	I1  Results are emitted at the final watermark, and have no timestamp except in timed.go.
//	I2  No partition and no group has to fit in memory.
//	I3  The records of a group keep the order of their arrival.
package batch
