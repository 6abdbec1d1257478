// Package heapgoal has a process collect its garbage less often than Go does by itself, where memory allows. Go starts a collection when
// the heap has grown by as much as was alive: a node that only passes records on has a few megabytes alive, and would collect all the
// time while strings come in; and one that may use ten times of what is alive would not use it.
//
// Who runs a process of a cluster calls Set once. GOMEMLIMIT in the environment says what memory there is. Where state has a memory budget,
// Hold (limit.go) has garbage collected more often instead.
package heapgoal
