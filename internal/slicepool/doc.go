// Package slicepool lets the goroutines of a process reuse each other's slices.
//
// An owner that keeps its own spare slices holds its peak memory for good. With a Pool, the memory follows the owners that are busy, and
// the garbage collector frees what none of them has needed for two cycles.
//
//	I1  A slice has one owner at a time: nobody reads or writes it between Put and the Get that returns it.
package slicepool
