//go:build !linux

package heapgoal

func adviseHeap(bool) {}

func startCollapser() func() { return func() {} }
