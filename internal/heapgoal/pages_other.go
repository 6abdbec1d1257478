//go:build !linux

package heapgoal

func adviseHeap(bool) {}
