package engine

import (
	"cmp"
	"sync"
	"time"
)

const (
	// unguardedFraction replaces a weir.memory.guard.fail-fraction of 0, which spares only jobs.
	unguardedFraction = 0.9
	// refusalTime is how long the result of a collection is a reason to refuse memory without another collection.
	refusalTime = time.Second
)

// heapRoom decides whether the heap has room for queries. Sizes are in bytes.
type heapRoom struct {
	// A query that finds the heap above high collects the garbage, and fails if more than full is left. 0 is no limit.
	high, full int64
	size       func() int64
	collect    func()

	mu      sync.Mutex // held during a collection; guards all below
	refused time.Time  // when collections last left too little room
	live    int64      // what they left
}

func newHeapRoom(limit int64, failFraction float64, size func() int64, collect func()) *heapRoom {
	high := int64(float64(limit) * cmp.Or(failFraction, unguardedFraction))
	return &heapRoom{high: high, full: high * 8 / 9, size: size, collect: collect}
}

// fits reports whether a query may allocate more bytes, and collects the garbage first if the heap is nearly full. Queries wait during that
// collection, so they cannot outrun the collector. It serves as queries.Config.Fits.
func (r *heapRoom) fits(bytes int64) bool {
	if r.high == 0 || r.size()+bytes <= r.high {
		return true
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.size()+bytes <= r.full {
		return true
	}
	if time.Since(r.refused) < refusalTime && r.live+bytes > r.full {
		return false
	}
	for range 2 { // what is allocated during a collection survives it
		r.collect()
		if r.size()+bytes <= r.full {
			return true
		}
	}
	r.refused, r.live = time.Now(), r.size()
	return false
}
