package heapgoal

import (
	"fmt"
	"strings"
	"time"
)

// This file asks Linux to back a busy heap with transparent huge pages. Keyed state is read at random, so with small pages much of
// the time goes to TLB misses and page faults. The kernel fills the gaps of a huge page, which reoccupies memory that Go has
// released. So the advice is withdrawn where memory matters more: when idle, near the limit, and under a budget.

// idleAfter is the time without a collection after which a process counts as idle. Go forces one every two minutes.
const idleAfter = 100 * time.Second

// hugePages keeps the advice up to date.
type hugePages struct {
	advise  func(huge bool) // applies to the heap as it is mapped now
	last    time.Time       // of the previous collection
	advised uint64          // the size of the heap when it was advised; 0 while it is not
	refused bool            // the last advice was against huge pages
}

// collected is called after a collection, with the bytes that Go has mapped and may use.
func (p *hugePages) collected(now time.Time, mapped, limit uint64, budgeted bool) {
	var want uint64
	large := mapped >= floor/2
	if now.Sub(p.last) < idleAfter && large && mapped < limit/10*8 && !budgeted {
		want = mapped
	}
	p.last = now
	if want != p.advised || want == 0 && large && !p.refused { // only advice against them stops the collapser
		p.advised, p.refused = want, want == 0
		p.advise(want > 0)
	}
}

// regionAround returns the run of adjacent anonymous, writable mappings that contains an address. maps is /proc/self/maps.
func regionAround(maps string, address uintptr) (from, to uintptr) {
	const anonymousFields = 5
	for line := range strings.Lines(maps) {
		var start, end uintptr
		f := strings.Fields(line)
		if len(f) < anonymousFields || f[1] != "rw-p" || len(f) > anonymousFields && !strings.Contains(line, "Go: heap]") {
			continue
		}
		if _, err := fmt.Sscanf(f[0], "%x-%x", &start, &end); err != nil || start != to && start > address {
			break
		}
		if start != to {
			from = start
		}
		to = end
	}
	if address >= to {
		return 0, 0
	}
	return from, to
}
