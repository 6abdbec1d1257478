// Package heapsize estimates how much heap memory a value keeps alive, by reflection and sampling.
//
// The cost of an estimate does not grow with the value: large slices, maps and blocks of rows are sampled. The caller
// must own the value, so that nothing writes to it meanwhile. Functions, channels, untagged unsafe pointers and structs
// with a lock are not followed, because what they lead to is usually shared.
package heapsize
