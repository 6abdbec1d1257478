// Package scratch holds the working data of batch operators: in memory within a budget, and in temporary files beyond it.
// The data is in no checkpoint.
//
// Reading order: pool.go (the budget of a process, and each operator's part of it), log.go (blocks that spill to a file),
// sorter.go (external merge sort), records.go (sorting by binary keys), share.go (the part of one query). Invariants:
//
//	I1  A Pool may be used by any goroutine. A Space, and everything made from it, belongs to one.
//	I2  A file loses its name as soon as it is open, so not even a killed process leaves it behind. Where the operating
//	    system refuses that, Close deletes it.
//	I3  Every Space is granted a minimum of memory, so no operator waits for another.
//	I4  A block that is read from a file has the checksum with which it was written.
package scratch
