package heapgoal

import (
	"errors"
	"syscall"
	"time"
)

// The advice of pages.go holds only for memory that is touched later, but long-lived state is touched while the heap grows. Linux
// converts such memory at 100 MB a minute for the whole machine. So the process itself collapses the small pages of its heap into
// huge ones, where nearly all of them are resident.

const (
	hugePage = 2 << 20 // bytes
	// A heap also grows between collections. So passes follow each collection, at intervals that double from firstPass until idleAfter.
	firstPass = 250 * time.Millisecond
	// A process that works for less than leastWork in firstPass would spend more on collapsing than huge pages save it.
	leastWork = firstPass / 3
	// A collapse stalls the threads that use its memory. The pause after it is collapsePause times as long.
	collapsePause = 4
	// The pause after a pass is passPause times as long as its work, up to longestPause.
	passPause, longestPause = 50, 10 * time.Second
)

// collapser converts the heap to huge pages in the background.
type collapser struct {
	heap func() (from, to uintptr)
	// collapse converts the huge page at an address, if that pays.
	collapse  func(address uintptr) error
	collected chan struct{}        // has an element after a collection
	cpuTime   func() time.Duration // of the process so far
}

// wake never blocks.
func (c *collapser) wake() {
	select {
	case c.collected <- struct{}{}:
	default:
	}
}

// run returns when collected is closed.
func (c *collapser) run() {
	for range c.collected {
		for wait := firstPass; wait < idleAfter; wait *= 2 {
			before := c.cpuTime()
			time.Sleep(firstPass)
			if c.cpuTime()-before >= leastWork {
				time.Sleep(min(passPause*c.pass(), longestPause))
			}
			select {
			case _, open := <-c.collected:
				if !open {
					return
				}
				wait = firstPass
			case <-time.After(wait - firstPass):
			}
		}
	}
}

// pass goes over the heap once, and returns for how long it has worked. It leaves a small heap alone, and one under a budget.
func (c *collapser) pass() (worked time.Duration) {
	began := time.Now()
	from, to := c.heap()
	if to-from < floor/2 {
		return 0
	}
	for at := (from + hugePage - 1) &^ (hugePage - 1); at+hugePage <= to && held.Load() == nil; at += hugePage {
		if err := c.collapse(at); err != nil && !errors.Is(err, syscall.EAGAIN) { // the other pages would fail too
			break
		}
		if took := time.Since(began); took >= time.Millisecond/collapsePause { // a shorter pause is not worth a timer
			worked += took
			time.Sleep(collapsePause * took)
			began = time.Now()
		}
	}
	return worked + time.Since(began)
}
