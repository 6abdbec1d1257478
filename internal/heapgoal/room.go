package heapgoal

import (
	"math"
	"runtime"
	"runtime/metrics"
)

// Fits reports whether the heap can take so many more bytes within Most. It collects the garbage before it says no, so
// call it only before large allocations.
func Fits(bytes int64) bool {
	limit := Most()
	fits := func() bool {
		m := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}
		metrics.Read(m)
		return int64(m[0].Value.Uint64()) <= limit-bytes
	}
	if limit == math.MaxInt64 || fits() {
		return true
	}
	runtime.GC()
	return fits()
}
