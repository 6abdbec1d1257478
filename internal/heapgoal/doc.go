// Package heapgoal makes garbage collection less frequent than Go's default, as far as memory allows.
//
// Go starts a collection when the heap has doubled. A node that only forwards records has a live heap of a few
// megabytes, so it would collect constantly as strings arrive. And a node with ten times as much memory as its live
// heap would never use it.
//
// A cluster process calls Set once. GOMEMLIMIT in the environment gives the available memory. If state has a memory
// budget, Hold (limit.go) makes collection more frequent instead. Fits (room.go) checks a large allocation beforehand.
// pages.go and collapse.go back the heap with huge pages.
package heapgoal
