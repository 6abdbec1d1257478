package multijoin

import "slices"

// This file notices, while a table loads, that nearly all its rows lack a partner in another table. Later rows then wait from the
// start. Otherwise the first change that leads to them would visit and evict them all, which takes as long as loading them.
//
// Each side keeps a balance, side.misses. An inserted row without a partner raises it, and partners lower it. The side
// is sparse while the balance is above firstTolerance. Inserted rows are then checked at that side before they are
// stored (waiting.go).

// unwatchSides clears stage.watches unless some stage may evict rows at the same side. At any other side, no change
// visits many rows without a partner, so nothing is gained if they wait.
func (o *operator) unwatchSides() {
	for _, s := range o.stages {
		evicts := func(other *stage) bool { return other.evicts == s.watches }
		if s.watches != nil && !slices.ContainsFunc(o.stages, evicts) {
			s.watches = nil
		}
	}
}

// countMiss notes that an inserted row of the side has no partner in target. It ignores the miss until target has
// gained rows, because target may not have begun to load.
func (s *side) countMiss(target *input) {
	if target.hasGrown {
		s.misses = min(s.misses+1, maxTolerance)
	}
}

// countPartners notes that n rows of the side have found a partner, or that n partners have arrived. Each outweighs many misses,
// because it costs that much more to release a row than to store it.
func (s *side) countPartners(n int) { s.misses = max(s.misses-gracePerRow*int64(n), -maxTolerance) }

// isSparse reports whether inserted rows should be checked at the side, although none may wait there yet.
func (s *side) isSparse() bool { return s.misses > firstTolerance }
